#include "scheduler/policy/round/user_budgets.h"

namespace xce::sched {

bool UserBudgets::charge(NameId user, size_t looks) {
  // Each user has one try at least, which many users take from the first half.
  const size_t half = limits_.max_tries / 2;
  const size_t in_order = std::max(half - std::min(half, ready_.lines().size() - 1), half / 4);
  const bool is_shared = all_.tries >= in_order || all_.looks >= limits_.max_looks / 2;
  ++all_.tries;
  all_.looks += looks;
  if (!is_shared) return true;
  if (second_half_.empty())
    for (const auto& [line, heads] : ready_.lines()) second_half_.try_emplace(line.member.user);
  Spent& own = second_half_[user];
  ++own.tries;
  own.looks += looks;
  return own.tries < limits_.max_tries / 2 / second_half_.size() &&
         own.looks <= limits_.max_looks / 2 / second_half_.size();
}

}  // namespace xce::sched
