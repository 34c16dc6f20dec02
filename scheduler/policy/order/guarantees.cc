#include "scheduler/policy/order/guarantees.h"

#include <algorithm>

namespace xce::sched {
namespace {

uint64_t least_ppm(uint64_t cpus, uint64_t gpu_ppm) {
  return gpu_ppm != 0 ? gpu_ppm : saturating_multiply(cpus, kWholeDevicePpm);
}

}  // namespace

const std::vector<Entitlement>& Guarantees::guarantors_of(NameId account) const {
  const auto [it, is_new] = guarantors_.try_emplace(account);
  std::vector<Entitlement>& all = it->second;
  if (!is_new) return all;
  view_.rules().accounts().each_up({0, account}, [&](const Member& who, const Association*) {
    for (Entitlement& below : all) ++below.depth;
    if (view_.rules().has_guarantee(who.account)) all.push_back({who.account, 1});
  });
  return all;
}

uint64_t Guarantees::room_ppm(const Guarantee& guarantee) const {
  const uint64_t used_ppm = view_.usage().guaranteed_ppm(guarantee) +
                            (claims_ == nullptr ? 0 : claims_->guaranteed(guarantee).now_ppm);
  const uint64_t all_ppm = amount_ppm(view_.rules(), guarantee);
  return all_ppm - std::min(all_ppm, used_ppm);
}

Entitlement Guarantees::entitlement_of(const ClassKey& key,
                                       const std::function<bool(const Guarantee&)>& is_kept) const {
  if (!view_.rules().has_guarantees()) return {};
  for (const Entitlement& each : guarantors_of(key.account)) {
    const Guarantee guarantee = guarantee_for(view_.rules(), each.account, key);
    const uint64_t room = room_ppm(guarantee);
    if (least_ppm(key.cpus(), key.gpu_ppm()) <= room &&
        view_.usage().sizes().waiting_ppm(key) <= room && !is_kept(guarantee))
      return each;
  }
  return {};
}

int Guarantees::Rooms::most_depth(const Head& head) const {
  for (const Level& level : levels)
    if (least_ppm(head.cpus, head.gpu_ppm) <= (head.gpu_ppm != 0 ? level.gpu_ppm : level.cpu_ppm))
      return level.depth;
  return 0;
}

int Guarantees::Rooms::most_depth(const LineBounds& line) const {
  for (const Level& level : levels) {
    if (line.least_cpu_ppm <= level.cpu_ppm || line.least_gpu_ppm <= level.gpu_ppm) {
      return level.depth;
    }
  }
  return 0;
}

Guarantees::Rooms Guarantees::rooms_of(NameId account) const {
  Rooms rooms;
  if (!view_.rules().has_guarantees()) return rooms;
  for (const Entitlement& each : guarantors_of(account)) {
    const size_t types = view_.rules().accounts().find({0, each.account})->guaranteed_gres.size();
    Rooms::Level level{each.depth, room_ppm({each.account, Guarantee::kCpus})};
    for (size_t resource = Guarantee::kGpus; resource < Guarantee::kFirstType + types; ++resource)
      level.gpu_ppm =
          std::max(level.gpu_ppm, room_ppm({each.account, static_cast<uint8_t>(resource)}));
    if (level.cpu_ppm != 0 || level.gpu_ppm != 0) rooms.levels.push_back(level);
  }
  return rooms;
}

bool Guarantees::awaits(const ClassKey& key, const Guarantee& guarantee) const {
  if (guarantee_for(view_.rules(), guarantee.account, key).resource != guarantee.resource)
    return false;
  const uint64_t size_ppm = view_.usage().sizes().waiting_ppm(key);
  return size_ppm <= amount_ppm(view_.rules(), guarantee) && size_ppm > room_ppm(guarantee);
}

bool Guarantees::is_claimed(JobId id) const {
  const Claim* const claim = claims_ == nullptr ? nullptr : claims_->complete_claim_of(id);
  return claim != nullptr && claim->guaranteed_ppm != 0;
}

bool Guarantees::is_needed_later(const Guarantee& guarantee, const ClassKey& key) const {
  const uint64_t later_ppm = claims_ == nullptr ? 0 : claims_->guaranteed(guarantee).later_ppm;
  return later_ppm != 0 &&
         saturating_add(later_ppm, view_.usage().sizes().waiting_ppm(key)) > room_ppm(guarantee);
}

std::vector<const JobRecord*> Guarantees::protected_among(
    const std::vector<const JobRecord*>& victims, const ClassKey& by, bool is_part) const {
  if (!view_.rules().has_guarantees()) return {};
  std::map<Guarantee, std::vector<const JobRecord*>> counted;
  for (const JobRecord* const victim : victims)
    for (const Entitlement& each : guarantors_of(victim->key.account))
      counted[guarantee_for(view_.rules(), each.account, victim->key)].push_back(victim);
  for (auto& [guarantee, jobs] : counted) {
    uint64_t left_ppm = view_.usage().guaranteed_ppm(guarantee), smallest_ppm = UINT64_MAX;
    for (const JobRecord* const job : jobs) {
      if (job->preemptions == kManyPreemptions && job->id == view_.usage().spared_job(guarantee))
        return {job};
      left_ppm -= std::min(left_ppm, job->guaranteed_ppm);
      smallest_ppm = std::min(smallest_ppm, job->guaranteed_ppm);
    }
    const uint64_t all_ppm = amount_ppm(view_.rules(), guarantee);
    if (all_ppm == 0 || left_ppm + smallest_ppm > all_ppm) continue;
    const bool replaces_them =
        is_within(by.account, guarantee.account) &&
        guarantee_for(view_.rules(), guarantee.account, by).resource == guarantee.resource &&
        (saturating_add(is_part ? 0 : left_ppm, view_.usage().sizes().waiting_ppm(by)) <= all_ppm ||
         is_covered_below(by, guarantee.account));
    if (!replaces_them) return std::move(jobs);
  }
  return {};
}

bool Guarantees::falls_short_without(const JobRecord& job) const {
  if (!view_.rules().has_guarantees()) return false;
  const std::vector<Entitlement>& above = guarantors_of(job.key.account);
  return std::any_of(above.begin(), above.end(), [&](const Entitlement& each) {
    const Guarantee guarantee = guarantee_for(view_.rules(), each.account, job.key);
    const uint64_t all_ppm = amount_ppm(view_.rules(), guarantee);
    return all_ppm != 0 && view_.usage().guaranteed_ppm(guarantee) < all_ppm + job.guaranteed_ppm;
  });
}

std::optional<Guarantees::Excess> Guarantees::excess_of(const ClassKey& key) const {
  const auto is_kept = [](const Guarantee&) { return false; };
  if (!view_.rules().has_guarantees() || entitlement_of(key, is_kept).account != 0)
    return std::nullopt;
  for (const Entitlement& each : guarantors_of(key.account)) {
    const Guarantee guarantee = guarantee_for(view_.rules(), each.account, key);
    const Excess excess{guarantee, amount_ppm(view_.rules(), guarantee),
                        view_.usage().guaranteed_ppm(guarantee),
                        view_.usage().sizes().waiting_ppm(key)};
    if (excess.amount_ppm != 0 && excess.counted_ppm != UINT64_MAX) return excess;
  }
  return std::nullopt;
}

bool Guarantees::is_covered_below(const ClassKey& key, NameId ancestor) const {
  for (const Entitlement& each : guarantors_of(key.account)) {
    if (each.account == ancestor) break;
    if (view_.usage().sizes().waiting_ppm(key) <=
        room_ppm(guarantee_for(view_.rules(), each.account, key)))
      return true;
  }
  return false;
}

bool Guarantees::is_within(NameId account, NameId ancestor) const {
  const std::vector<Entitlement>& above = guarantors_of(account);
  return std::any_of(above.begin(), above.end(),
                     [ancestor](const Entitlement& each) { return each.account == ancestor; });
}

}  // namespace xce::sched
