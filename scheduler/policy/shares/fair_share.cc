#include "scheduler/policy/shares/fair_share.h"

#include <algorithm>
#include <cmath>

namespace xce::sched {

double FairShare::decay(int64_t ms) const {
  return std::exp2(-static_cast<double>(ms) / static_cast<double>(half_life_ms_));
}

double FairShare::accrued(int64_t ms) const {
  const double half_lives = static_cast<double>(ms) / static_cast<double>(half_life_ms_);
  const double mean_life_s = static_cast<double>(half_life_ms_) / 1000.0 / std::log(2.0);
  return -mean_life_s * std::expm1(-half_lives * std::log(2.0));
}

double FairShare::value(const Used& used, int64_t at_ms) const {
  const int64_t passed_ms = std::max<int64_t>(at_ms - used.at_ms, 0);
  return used.unit_s * decay(passed_ms) + static_cast<double>(used.thousandths) / 1000 * accrued(passed_ms);
}

// More (or fewer) units are held since time_ms, which may lie before what is known.
void FairShare::change(const Member& who, double units, int64_t time_ms) {
  if (!on()) return;
  const int64_t thousandths = std::llround(units * 1000);
  time_ms = std::max(time_ms, ledger_ms_);  // the ledger has counted the time before
  auto [it, fresh] = members_.try_emplace(who);
  Used& used = it->second;
  if (fresh) used.at_ms = time_ms;
  if (time_ms > used.at_ms) {
    used.unit_s = value(used, time_ms);
    used.at_ms = time_ms;
  } else {
    used.unit_s += static_cast<double>(thousandths) / 1000 * accrued(used.at_ms - time_ms);
  }
  used.thousandths += thousandths;
  // Sums of rounded numbers: what is nothing must not be a little less.
  used.unit_s = std::max(used.unit_s, 0.0);
}

void FairShare::set_usage(const std::map<Member, double>& usage, int64_t at_ms) {
  if (!on()) return;
  ledger_ms_ = at_ms;
  for (auto& [who, used] : members_) used = {0, at_ms, used.thousandths};
  for (const auto& [who, unit_s] : usage) {
    Used& used = members_[who];
    used = {unit_s, at_ms, used.thousandths};
  }
}

void FairShare::start(const Member& who, double units, int64_t from_ms) {
  change(who, units, from_ms);
}

void FairShare::end(const Member& who, double units, int64_t until_ms) {
  change(who, -units, until_ms);
}

double FairShare::usage(const Member& who, int64_t now_ms) const {
  auto it = members_.find(who);
  return it == members_.end() ? 0 : value(it->second, now_ms);
}

double FairShare::usage_of_user(NameId user, int64_t now_ms) const {
  double sum = 0;
  for (auto it = members_.lower_bound(Member{user, 0}); it != members_.end(); ++it) {
    if (it->first.user != user) break;
    sum += value(it->second, now_ms);
  }
  return sum;
}

}  // namespace xce::sched
