#include "scheduler/policy/round/conservative.h"

#include <algorithm>

namespace xce::sched {
namespace {

// What looking at a host's whole future costs, in looks at what it has now.
constexpr size_t kLooksOfPlan = 4;

}  // namespace

void ConservativePlan::note(JobId id, const Plan::Slot& slot) {
  const auto note_host = [&](const HostSlot* host) {
    auto& first = first_on_.try_emplace(host->number, slot.starts_ms, id).first->second;
    if (slot.starts_ms < first.first) first = {slot.starts_ms, id};
  };
  for (const Share& share : slot.hosts) note_host(share.host);
  std::for_each(slot.vacated.begin(), slot.vacated.end(), note_host);
  size_ += slot.hosts.empty() ? 0 : 1;
}

bool ConservativePlan::add(const Candidate& job, const Where& where, size_t* looks) {
  const ClassKey& key = *job.key;
  if (!plan_) plan_.emplace(view_.hosts(), now_ms_);
  *looks +=
      (key.shape() == nullptr ? 1 + 2 * key.parts() : 3) * kLooksOfPlan * plan_->profiles().size();
  const int64_t duration_ms = view_.duration_ms(key);
  const Plan::Slot slot = plan_->find(key, where, duration_ms);
  if (slot.starts_ms == kNever) {
    note(job.id, plan_->drain_for(key, where, duration_ms));
    return false;
  }
  plan_->reserve(slot, key, duration_ms);
  note(job.id, slot);
  limits_.add(job, where, {slot.hosts, 0, slot.vacated}, slot.starts_ms);
  if (key.licenses() != nullptr) with_licenses_.push_back(job);
  return true;
}

JobId ConservativePlan::blocker_on(const HostSlot& host, const Need& need,
                                   int64_t duration_ms) const {
  const auto first = first_on_.find(host.number);
  return first == first_on_.end() || plan_->permits(host, need, duration_ms) ? 0
                                                                             : first->second.second;
}

JobId ConservativePlan::blocker_before(const HostSlot& host, int64_t ends_ms) const {
  const auto first = first_on_.find(host.number);
  return first == first_on_.end() || (ends_ms != 0 && ends_ms <= first->second.first)
             ? 0
             : first->second.second;
}

JobId ConservativePlan::blocker_of_licenses(const Candidate& asking, int64_t duration_ms) const {
  const ClassKey& key = *asking.key;
  for (const Candidate& job : with_licenses_)
    if (share_a_resource(*job.key->licenses(), *key.licenses()))
      return job.id == asking.id || plan_->permits_licenses(key, duration_ms) ? 0 : job.id;
  return 0;
}

void ConservativePlan::use(const ClassKey& key, const Selection& hosts, int64_t duration_ms) {
  if (plan_) plan_->reserve({now_ms_, hosts.hosts, hosts.vacated}, key, duration_ms);
}

}  // namespace xce::sched
