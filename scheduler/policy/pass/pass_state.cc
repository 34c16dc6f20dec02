#include "scheduler/policy/pass/pass_state.h"

#include <algorithm>
#include <set>
#include <utility>

#include "model/codes/order.h"

namespace xce::sched {
namespace {

constexpr int64_t kConfirmEvictionMs = 40'000;

std::set<JobId> jobs_on(const Selection& hosts) {
  std::set<JobId> ids;
  for (const HostSlot* const host : hosts.all_hosts()) {
    for (const auto& [id, hold] : host->holds) ids.insert(id);
  }
  return ids;
}

bool share_a_license(const ClassKey& a, const ClassKey& b) {
  return a.licenses() != nullptr && b.licenses() != nullptr &&
         share_a_resource(*a.licenses(), *b.licenses());
}

}  // namespace

PassState::PassState(View* of, const PassOptions& with, FindLaterVictims find_victims)
    : view(*of),
      now_ms(view.now_ms()),
      options(with),
      claims(view, now_ms),
      walk(view, now_ms, {}, &claims),
      rights(view, guarantees()),
      schedule(&view, &claims, {options.backfill, options.max_reservations, options.most_work()},
               std::move(find_victims)) {}

Candidate PassState::out_of_turn(JobId id, const ClassKey& key) {
  Candidate job{id, keep(key)};
  job.eligible_ms = view.find(id)->eligible_ms;
  update_entitlement(&job);
  return job;
}

void PassState::update_entitlement(Candidate* job) {
  job->entitlement = {};
  walk.ranking().standing(*job->key, job->id, job->eligible_ms, &job->entitlement);
}

bool PassState::outlasts_promise(const Candidate& job, const Selection& hosts) const {
  const int64_t ends_ms = view.latest_end_ms(*job.key, now_ms);
  const auto is_outlasted = [ends_ms](const HostClaim& each) {
    return !each.claim->is_firm() && (ends_ms == 0 || each.claim->from_ms < ends_ms);
  };
  return std::any_of(hosts.hosts.begin(), hosts.hosts.end(), [&](const Share& share) {
    return std::any_of(claims.on(*share.host).begin(), claims.on(*share.host).end(), is_outlasted);
  });
}

// Whether a start has used up the guarantee that put a job with a promise in its place.
bool PassState::has_lost_entitlement(NameId started_account) {
  const auto has_lost = [&](const Claim* claim) {
    const NameId account = claim->entitlement.account;
    if (account == 0 || !guarantees().is_within(started_account, account)) return false;
    Candidate job{claim->job, key_of(view, *claim)};
    job.eligible_ms = view.find(job.id)->eligible_ms;
    update_entitlement(&job);
    return job.entitlement.depth < claim->entitlement.depth;
  };
  const ClaimTable::Claims& promises = claims.of_kind(Claim::kPromise);
  return std::any_of(promises.begin(), promises.end(), has_lost);
}

void PassState::spare_victims_of(JobId id) {
  const auto is_of_other = [id](const Eviction& each) { return each.for_job != id; };
  const auto own = std::stable_partition(held_evictions.begin(), held_evictions.end(), is_of_other);
  if (own == held_evictions.end()) return;
  for (auto it = own; it != held_evictions.end(); ++it) view.undo_eviction(it->job, it->attempt);
  held_evictions.erase(own, held_evictions.end());
  schedule.note_new_ends();
  end_for_new_order();
}

void PassState::start(const Candidate& job, const Selection& hosts, uint32_t lowered_s) {
  const ClassKey& key = *job.key;
  std::vector<Alloc> allocs;
  allocs.reserve(hosts.hosts.size());
  for (const Share& share : hosts.hosts) {
    allocs.push_back(HostPool::alloc_of(key.of(share), *share.host));
  }
  if (schedule.promises().first() != 0) ++plan.backfilled;
  // Another job is now the first on its hosts or under its limits. A preemptor gets its room
  // whatever has been promised there.
  if (claims.has(job.id, Claim::kPromise) || claims.has(job.id, Claim::kLimits) ||
      (job.room_due_ms != 0 && outlasts_promise(job, hosts))) {
    end_for_new_order();
  }
  if (claims.complete_claim_of(job.id) != nullptr) walk.note_release();
  schedule.start(job, hosts);
  spare_victims_of(job.id);
  view.claims().erase(job.id);
  walk.charge(key, allocs);
  view.start_locally(job.id, std::move(allocs), now_ms, key.queue, lowered_s);
  plan.dispatches.push_back(*view.find(job.id)->planned);
  if (has_lost_entitlement(key.account)) end_for_new_order();
}

void PassState::evict(const Candidate& job, const Proposal& way) {
  const std::set<JobId> in_the_way = jobs_on(way.hosts);
  std::vector<Eviction>& evictions =
      view.find(job.id)->queue_keys != nullptr ? held_evictions : plan.evictions;
  for (const JobRecord* const victim : way.victims) {
    const bool is_for_limit =
        in_the_way.count(victim->id) == 0 && !share_a_license(*job.key, victim->key);
    const CodedText reason = is_for_limit ? code::kPreemptedForLimit(job.id)
                                          : rights.reason(job, rights.right_of(job, victim->key));
    evictions.push_back(Eviction{victim->id, victim->attempt, reason, job.id});
    // Jobs that were passed or sifted out may be entitled now.
    if (guarantees().falls_short_without(*victim)) end_for_new_order();
    view.evict_locally(victim->id, now_ms + kConfirmEvictionMs);
  }
  ++evictors;
  walk.note_release();
  schedule.note_new_ends();
}

void PassState::claim(Claim::Kind kind, const Candidate& job, const Proposal& way) {
  schedule.claim(kind, job, way);
  walk.note_claim(*job.key);
}

void PassState::stop() {
  has_ended_ = true;
  for (const Eviction& held : std::exchange(held_evictions, {})) {
    view.undo_eviction(held.job, held.attempt);
    view.claims().erase(held.for_job);
  }
}

void PassState::end() {
  has_ended_ = true;
  plan.held_back = plan.held_back || schedule.closed_by() != 0;
  plan.evictions.insert(plan.evictions.end(), held_evictions.begin(), held_evictions.end());
  held_evictions.clear();
}

}  // namespace xce::sched
