#include "scheduler/policy/shares/fair_tree.h"

#include <algorithm>

namespace xce::sched {

FairTree::FairTree(const FairShare& usage, const Accounts& accounts, int64_t now_ms)
    : usage_(usage), accounts_(accounts), now_ms_(now_ms) {
  if (accounts_.empty()) return;
  usage_.each(now_ms_, [this](const Member& who, double unit_s) {
    accounts_.each_up(
        who, [&](const Member& each, const Association*) { used_[each].decayed_s += unit_s; });
  });
}

void FairTree::charge(const Member& who, double unit_s) {
  if (!usage_.on()) return;
  if (accounts_.empty()) {
    used_[Member{who.user, 0}].charged_s += unit_s;
    return;
  }
  accounts_.each_up(
      who, [&](const Member& each, const Association*) { used_[each].charged_s += unit_s; });
}

double FairTree::used(const Member& who) const {
  const auto it = used_.find(who);
  return it == used_.end() ? 0 : it->second.decayed_s + it->second.charged_s;
}

FairTree::Rank FairTree::rank(const Member& who) const {
  Rank rank;
  if (!usage_.on()) return rank;
  if (accounts_.empty()) {
    rank.push_back(usage_.usage_of_user(who.user, now_ms_) + used(Member{who.user, 0}));
    return rank;
  }
  accounts_.each_up(who, [&](const Member& each, const Association* association) {
    if (association != nullptr && association->parent_shares) return;
    const uint32_t shares = association == nullptr ? 1 : std::max<uint32_t>(association->shares, 1);
    rank.push_back(used(each) / shares);
  });
  std::reverse(rank.begin(), rank.end());
  return rank;
}

}  // namespace xce::sched
