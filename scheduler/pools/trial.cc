#include "scheduler/pools/trial.h"

#include <utility>

namespace xce::sched {

// A job whose room is being vacated needs no further host, so it counts as started there.
void PoolTrial::start_preemptors(const std::vector<Claim>& claims) {
  Plan plan;
  for (const Claim& claim : claims) {
    const ClassKey* const key = key_of(view_, claim);
    if (key == nullptr) continue;
    std::vector<Alloc> allocs;
    for (const Share& share : hosts_of(view_, *key, claim).hosts) {
      allocs.push_back(HostPool::likely_alloc_of(key->of(share), *share.host));
    }
    const JobId first = view_.find(claim.job)->id;  // the tasks of a record start in their order
    view_.claims().erase(claim.job);
    view_.start_locally(first, std::move(allocs), view_.now_ms(), claim.queue);
    plan.dispatches.push_back(*view_.find(first)->planned);
  }
  note(std::move(plan));
}

void PoolTrial::run() {
  for (bool more = true; more && !is_full();) {
    const size_t placed_before = placed().size();
    Pass pass(&view_, view_.now_ms(), options_.round);
    Plan plan;
    while (!pass.has_ended() && !is_cancelled() &&
           placed_before + plan.dispatches.size() < options_.max_jobs) {
      plan.append(pass.step());
    }
    pass.stop();
    more = plan.more && plan.has_decisions();
    note(std::move(plan));
    if (pass.state() == nullptr) return;
    std::vector<Claim> vacating;
    for (const Claim* const claim : pass.state()->claims.of_kind(Claim::kPreemption)) {
      if (claim->from_ms <= view_.now_ms()) vacating.push_back(*claim);
    }
    start_preemptors(vacating);
  }
}

}  // namespace xce::sched
