#include "scheduler/policy/pass/preemptors.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace xce::sched {
namespace {

constexpr size_t kWorkOfOffer = 16;

bool is_due_earlier(const Candidate& a, const Candidate& b) {
  return std::tie(a.room_due_ms, a.id) < std::tie(b.room_due_ms, b.id);
}

}  // namespace

Refusal refusal_with(const Claim& claim, int64_t now_ms) {
  if (claim.kind == Claim::kJoining) return {Refusal::kHosts};
  return {
      claim.from_ms > now_ms ? Refusal::kMinRunTime : Refusal::kRoomIsMade, 0, {}, claim.from_ms};
}

Preemptors::Preemptors(PassState* state)
    : state_(*state),
      view_(state->view),
      room_maker_(view_, state->rights, state->guarantees(), &state->schedule, state->now_ms),
      limit_room_(&view_, &state->rights, &state->guarantees(), &state->schedule) {
  for (auto it = view_.claims().begin(); it != view_.claims().end();) {
    const Claim& claim = it->second;
    const ClassKey* const key = key_of(view_, claim);
    if (key != nullptr && claim.is_firm()) {
      unserved_.emplace_back(state_.out_of_turn(claim.job, *key)).room_due_ms = claim.start_ms;
    }
    it = key == nullptr ? view_.claims().erase(it) : std::next(it);
  }
  std::sort(unserved_.begin(), unserved_.end(), is_due_earlier);
}

bool Preemptors::may_preempt() const {
  return state_.rights.any() && !has_no_more_rights_ && work_ <= state_.options.most_work();
}

// Turns the entitlement that has put the job in its place into the one with which it may preempt.
void Preemptors::limit_entitlement(Candidate* job) {
  if (job->entitlement.account == 0 || state_.claims.of_kind(Claim::kPreemption).empty()) return;
  job->entitlement =
      state_.walk.ranking().entitlement_to_preempt(*job->key, job->id, job->eligible_ms);
}

std::optional<Proposal> Preemptors::find_victims(const Candidate& job, const Where* where) {
  if (room_maker_.is_hopeless(job)) return std::nullopt;
  size_t& other_work = state_.schedule.work();
  const size_t offers = room_maker_.offers(), work_before = other_work;
  std::optional<Proposal> way;
  if (where != nullptr) way = room_maker_.propose(job, *where, &state_.plan.held_back);
  if (!way && (where == nullptr || where->is_filtered() || where->allowance() != nullptr ||
               job.key->licenses() != nullptr)) {
    way = limit_room_.propose(job);
  }
  work_ += kWorkOfOffer * (room_maker_.offers() - offers) +
           (std::exchange(other_work, work_before) - work_before);
  return way;
}

Refusal Preemptors::make_room(Candidate job, const Where* where) {
  if (!may_preempt()) return {};
  if (!state_.rights.can_preempt(job)) {
    // The order begins with the guarantees, and continues with the priorities of the queues.
    has_no_more_rights_ = job.turn != kBeforeAll && !view_.rules().has_preempting_qos() &&
                          job.key->need.owner.reservation == 0;
    return {};
  }
  limit_entitlement(&job);
  if (!state_.rights.can_preempt(job)) return {};
  std::optional<Proposal> way = find_victims(job, where);
  if (way && !way->victims.empty() && way->time_ms <= state_.now_ms) {
    state_.evict(job, *way);
    has_evicted_ = true;
    way->victims.clear();
    job.turn = kBeforeAll;
    job.room_due_ms = way->start_ms;
    view_.claims()[job.id] = make_claim(view_, Claim::kPreemption, job, *way);
  }
  // The next pass need not search again for the jobs that have preempted, so it gets further.
  if (has_evicted_ && work_ > state_.options.most_work()) state_.end_for_new_order();
  if (!way) return {};
  state_.claim(Claim::kPreemption, job, *way);
  return refusal_with(*state_.claims.complete_claim_of(job.id), state_.now_ms);
}

std::optional<Proposal> Preemptors::find_later_victims(Candidate job, const Where& where,
                                                       int64_t before_ms) {
  if (state_.options.backfill == Backfill::kNone || !state_.rights.any() ||
      state_.claims.complete_claim_of(job.id) != nullptr) {
    return std::nullopt;
  }
  limit_entitlement(&job);
  if (!state_.rights.can_preempt(job)) return std::nullopt;
  RoomMaker room_maker(view_, state_.rights, state_.guarantees(), &state_.schedule, state_.now_ms);
  std::optional<Proposal> way = room_maker.propose_before(job, where, before_ms);
  state_.schedule.promises().count_work(kWorkOfOffer * room_maker.offers());
  return way;
}

bool Preemptors::serve_before(Candidate next) {
  if (unserved_.empty()) return false;
  limit_entitlement(&next);
  const auto waits = [&](const Candidate& job) {
    const NameId account = job.entitlement.account;
    const bool is_protected =
        account != 0 && !state_.guarantees().is_within(next.key->account, account);
    return !is_protected && state_.rights.right_of(next, *job.key) != PreemptionRights::kNone;
  };
  const auto served = std::stable_partition(unserved_.begin(), unserved_.end(), waits);
  if (served == unserved_.end()) return false;
  std::deque<Candidate> due(served, unserved_.end());
  unserved_.erase(served, unserved_.end());

  const size_t starts = state_.plan.dispatches.size();
  while (!due.empty() && state_.plan.dispatches.size() == starts) {
    const Candidate job = due.front();
    due.pop_front();
    serve(job, &due);
  }
  if (state_.plan.dispatches.size() == starts) return view_.rules().has_guarantees();
  // The start can change which job is next, and which of these are protected from it.
  const auto returned = unserved_.insert(unserved_.end(), due.begin(), due.end());
  std::inplace_merge(unserved_.begin(), returned, unserved_.end(), is_due_earlier);
  return true;
}

// A task that gets another task's claim instead returns to `due`, at the place of that claim.
void Preemptors::serve(Candidate job, std::deque<Candidate>* due) {
  LastingClaims& lasting = view_.claims();
  const auto own = lasting.find(job.id);
  if (own == lasting.end() || state_.claims.complete_claim_of(job.id) != nullptr) return;
  if (job.entitlement.account != 0) state_.update_entitlement(&job);

  Schedule& schedule = state_.schedule;
  Proposal claimed{hosts_of(view_, *job.key, own->second), {}, state_.now_ms};
  const bool has_hosts = !claimed.hosts.hosts.empty();
  std::optional<Proposal> way;
  if (has_hosts && !schedule.check_limits(job)) {
    way = room_maker_.confirm(job, schedule.where_of(job), claimed);
  }
  const bool may_start = way && is_free(job, way->hosts);
  claimed.start_ms = job.room_due_ms;
  if (has_hosts && !way) way = limit_room_.confirm(job, claimed);
  if (!way) {
    lasting.erase(own);
    return;
  }
  if (!may_start) return state_.claim(Claim::kPreemption, job, *way);

  // The tasks of a record start in their order, so the first one takes this task's room.
  Candidate first = job;
  first.id = view_.find(job.id)->id;
  const auto of_first = lasting.find(first.id);
  if (first.id == job.id || of_first == lasting.end() || !of_first->second.is_firm()) {
    lasting.erase(own);
    return state_.start(first, way->hosts);
  }
  Claim& passed = own->second = of_first->second;
  passed.job = job.id;
  state_.start(first, way->hosts);
  state_.plan.more = true;
  job.key = state_.keep(*key_of(view_, passed));
  job.room_due_ms = passed.start_ms;
  due->insert(std::upper_bound(due->begin(), due->end(), job, is_due_earlier), job);
}

// Whether the job can start there now, without delaying one whose room is due earlier.
bool Preemptors::is_free(const Candidate& job, const Selection& hosts) const {
  const int64_t now_ms = state_.now_ms, until_ms = later(now_ms, view_.duration_ms(*job.key));
  const int64_t ends_ms = view_.latest_end_ms(*job.key, now_ms);
  const auto has_room = [&](const Share& share) {
    const Need need = job.key->of(share);
    return share.host->fits_now(need) && !share.host->excludes_now(need, now_ms, until_ms) &&
           state_.claims.blocker_on(*share.host, need, {job, now_ms, ends_ms, true, {}}) == 0;
  };
  return view_.awaited_host(hosts.hosts) == nullptr &&
         std::all_of(hosts.vacated.begin(), hosts.vacated.end(), std::mem_fn(&HostSlot::idle)) &&
         std::all_of(hosts.hosts.begin(), hosts.hosts.end(), has_room);
}

}  // namespace xce::sched
