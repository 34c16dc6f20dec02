// Details of promises, beyond docs/admin/scheduling.md:
// - A promise outlasts the job's reservation, because running jobs may end early. A promise on
//   hosts that are reserved for others binds only from the end of that reservation, and later jobs
//   get promises there too. If the job's limits cover no other hosts, it keeps no part of them
//   until then.
// - Jobs that end before a promise may use its part of a limit. A job that waits for a limit has a
//   promise only if that limit is free by the time its hosts are.
// - A pending reason names no latest start if the job follows another's turn on its hosts, has
//   several hosts of which a pool may stop one, or is behind a job that waits for both reserved and
//   other hosts.
// - With `conservative`, only the first job's promise counts on preemption, and only its pending
//   reason names a latest start. Later places can move when an earlier job gets other hosts.
#include "scheduler/policy/claims/promises.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "scheduler/policy/claims/absence.h"
#include "scheduler/policy/claims/schedule.h"
#include "scheduler/policy/limits/idle_cluster.h"
#include "scheduler/policy/placement/first_slot.h"

namespace xce::sched {
namespace {

// A host's whole future costs four units.
size_t work_of_search(const View& view, const ClassKey& key) {
  return 4 * view.hosts().hosts().size() * (key.shape() == nullptr ? 1 + 2 * key.parts() : 3);
}

// A host may not rejoin, and a pool may stop one that is idle while the job waits for its others.
bool may_lose_hosts(const View& view, const Claim& claim) {
  return std::any_of(claim.hosts.begin(), claim.hosts.end(), [&](const Claim::Host& host) {
    return !view.has_joined_primary(view.hosts().hosts().at(host.name)) ||
           (claim.hosts.size() > 1 && view.pool_hosts().find(host.name) != nullptr);
  });
}

// Whether the promise begins after one of an earlier job on the same host. It lapses when its job
// could no longer be gone before that one begins.
bool follows_promise(const View& view, const ClaimTable& claims, const Claim& claim) {
  for (const Claim::Host& host : claim.hosts) {
    for (const HostClaim& each : claims.on(view.hosts().hosts().at(host.name))) {
      if (each.claim->job == claim.job) break;
      if (!each.claim->is_firm() && each.claim->start_ms <= claim.start_ms) return true;
    }
  }
  return false;
}

// Whether other reservations keep the job off these hosts until its own one is over.
bool misses_reservation(const View& view, const ClassKey& key, const Selection& hosts) {
  const HostReservation* const named = view.reservation(key);
  return named != nullptr &&
         named->times.is_over(unreserved_ms(hosts, key, view.now_ms(), view.duration_ms(key)));
}

// Returns the time of the promise that an earlier pass has left in the view, or 0.
int64_t take_earlier_promise(View* view, const Candidate& job) {
  const auto earlier = view->claims().find(job.id);
  if (earlier == view->claims().end() || earlier->second.is_firm() ||
      earlier->second.queue != job.key->queue) {
    return 0;
  }
  const int64_t start_ms = view->claims().extract(earlier).mapped().start_ms;
  return start_ms == kNever ? 0 : start_ms;
}

}  // namespace

void Promises::settle() {
  if (waiting_.empty() || is_settling_) return;  // making a promise asks the schedule too
  is_settling_ = true;
  for (; !waiting_.empty(); waiting_.pop_front()) {
    const Waiting& next = waiting_.front();
    if (view_.find(next.job.id)->place != Place::kReady) continue;  // it started in another queue
    if (next.is_limited) {
      settle_limited(next, take_earlier_promise(&view_, next.job));
    } else {
      settle_one(next);
    }
  }
  is_settling_ = false;
}

void Promises::settle_one(const Waiting& waiting) {
  const Candidate& job = waiting.job;
  const int64_t earlier_ms = take_earlier_promise(&view_, job);
  if (work_ > most_work_ ||
      (has_searched_ && open_hosts_.are_too_few(*job.key, waiting.where, &work_)) ||
      !has_licenses_to_spare(job)) {
    return;
  }
  work_ += work_of_search(view_, *job.key);
  make(waiting, open_to(job, waiting.where), earlier_ms);
}

// Only the searches that fail count, because the number of promises has a bound of its own.
bool Promises::plan(const Candidate& job, const Where& where) {
  settle();
  const int64_t earlier_ms = take_earlier_promise(&view_, job);
  if (work_ > most_work_) return false;
  make({job, where}, where, earlier_ms);
  const Claim* last = nullptr;
  for (const Claim* const claim : schedule_.claims().of(job.id)) {
    if (!claim->is_firm() && claim->queue == job.key->queue) last = claim;
  }
  if (last == nullptr) work_ += work_of_search(view_, *job.key);
  return last != nullptr && last->is_dated();
}

void Promises::add_limited(const Candidate& job) {
  waiting_.push_back({job, view_.where(*job.key), /*is_limited=*/true});
}

// When the job would have hosts without its limits. 0: now, or the time is not known. Most of these
// searches lead to no promise, so they have a smaller bound of their own.
int64_t Promises::hosts_free_ms(const Waiting& waiting) {
  const Candidate& job = waiting.job;
  if (work_of_limited_ > most_work_ / 16) return 0;
  work_of_limited_ += work_of_search(view_, *job.key);
  const int64_t free_ms = first_slot(schedule_.claims().future_for(job), *job.key,
                                     plans_all_ ? waiting.where : open_to(job, waiting.where),
                                     view_.duration_ms(*job.key))
                              .starts_ms;
  return free_ms == kNever || free_ms <= view_.now_ms() ? 0 : free_ms;
}

void Promises::settle_limited(const Waiting& limited, int64_t earlier_ms) {
  Candidate job = limited.job;
  if (has_searched_ && open_hosts_.are_too_few(*job.key, limited.where, &work_of_limited_)) return;
  const int64_t promised_ms = std::max(earlier_ms, hosts_free_ms(limited));
  if (promised_ms == 0) return;
  std::multimap<int64_t, const JobRecord*> ending;
  const std::vector<const JobRecord*> sharers = sharers_of(view_, *job.key);
  work_of_limited_ += kWorkOfLimits * sharers.size();
  for (const JobRecord* const other : sharers) {
    const int64_t ends_ms = view_.jobs().latest_end_ms(*other);
    if (ends_ms != 0 && ends_ms <= promised_ms) ending.emplace(ends_ms, other);
  }
  Absence ended(&view_, &schedule_.limit_use());
  for (const auto& [ends_ms, other] : ending) {
    ended.add(*other, /*leaves=*/false);
    if (schedule_.check_limits(job) || work_ > most_work_) continue;
    job.not_before_ms = std::max(ends_ms, view_.now_ms() + 1);
    const Waiting waiting{job, schedule_.where_of(job)};
    if (plans_all_) {
      plan(job, waiting.where);
    } else {
      settle_one(waiting);
    }
    if (!schedule_.claims().has(job.id, Claim::kPromise)) continue;
    // Only a promise that began within the job's limits outlasts the pass.
    if (earlier_ms == 0) take_earlier_promise(&view_, job);
    return;
  }
}

// A distant promise leaves its hosts open to a job that would be gone in time.
Where Promises::open_to(const Candidate& job, const Where& where) {
  if (first() == 0) return where;
  const int64_t now_ms = view_.now_ms(), ends_ms = view_.latest_end_ms(*job.key, now_ms);
  const auto leaves_in_time = [&claims = schedule_.claims(), job, now_ms,
                               ends_ms](const HostSlot& host) {
    const auto is_firm = [](const HostClaim& each) { return each.claim->is_firm(); };
    return std::all_of(claims.on(host).begin(), claims.on(host).end(), is_firm) ||
           claims.blocker_on(host, job.key->need, {job, now_ms, ends_ms, false, {}}) == 0;
  };
  if (!job.key->racks.exclusive) return open_hosts_.narrow(*job.key, where).only(leaves_in_time);
  // The job needs all hosts of its racks.
  const Where open = open_hosts_.narrow(*job.key, Where()).only(leaves_in_time);
  std::set<uint32_t> closed;
  for (const auto& [name, host] : view_.hosts().hosts()) {
    if (host.usable() && !open.allows(host)) closed.insert(host.rack);
  }
  return where.only(
      [closed = std::move(closed)](const HostSlot& host) { return closed.count(host.rack) == 0; });
}

void Promises::make(const Waiting& waiting, const Where& among, int64_t earlier_ms) {
  const Candidate& job = waiting.job;
  has_searched_ = true;
  const LaterRoom::Answer answer = schedule_.later_room().propose(job, among);
  // Only the hosts show what an exclusive job counts against its limits.
  if (answer.refusal.rule == Refusal::kLimit && job.not_before_ms == 0) {
    return settle_limited({job, view_.where(*job.key), /*is_limited=*/true}, earlier_ms);
  }
  if (answer.refusal.rule == Refusal::kLimit ||
      misses_reservation(view_, *job.key, answer.way.hosts)) {
    return;
  }
  if (answer.refusal.rule == Refusal::kHosts) return keep_licenses(waiting);

  const int64_t start_ms = answer.refusal ? kNever : answer.way.start_ms;
  std::optional<Proposal> preempting;
  if (!plans_all_ || first() == 0) preempting = find_victims_(job, among, start_ms);
  if (preempting && preempting->victims.empty()) preempting.reset();
  if (!preempting && answer.refusal) return;
  if (!schedule_.keep_earliest_queue(job, preempting ? preempting->start_ms : start_ms)) return;

  if (preempting) record(waiting, *preempting);
  if (answer.refusal || (preempting && !plans_all_ && !view_.rules().has_guarantees())) return;
  if (start_ms == kNever) keep_licenses(waiting);
  record(waiting, answer.way);
}

void Promises::record(const Waiting& waiting, const Proposal& way) {
  const Candidate& job = waiting.job;
  const ClassKey& key = *job.key;
  schedule_.claim_promise(job, waiting.where, way);
  // The next pass needs only the time.
  Claim lasting = make_claim(view_, Claim::kPromise, job, {{}, {}, way.time_ms, way.start_ms});
  if (const auto known = view_.claims().find(job.id);
      known == view_.claims().end() || !known->second.is_firm()) {
    view_.claims()[job.id] = std::move(lasting);
  }

  const int64_t now_ms = view_.now_ms(), duration_ms = view_.duration_ms(key);
  if (plans_all_ || unreserved_ms(way.hosts, key, now_ms, duration_ms) > now_ms) return;
  open_hosts_.close(way.hosts);
  // A job that needs particular hosts, or may wait for ever, does not keep others from a promise.
  if ((key.shape() == nullptr || key.shape()->wanted == 0) &&
      (way.start_ms != kNever || !view_.is_overdue(job.id, now_ms))) {
    open_hosts_.take(key, waiting.where, way.time_ms, later(way.time_ms, duration_ms));
  }
}

JobId Promises::first() const {
  const ClaimTable::Claims& all = schedule_.claims().of_kind(Claim::kPromise);
  return all.empty() ? 0 : all.front()->job;
}

int64_t Promises::latest_start_ms(JobId id) const {
  if (plans_all_ && id != first()) return 0;  // an earlier job may yet choose its hosts
  int64_t start_ms = 0;
  for (const Claim* const claim : schedule_.claims().of(id)) {
    if (claim->is_firm() || claim->queue != view_.find(id)->key.queue) continue;
    const bool is_sure = claim->is_dated() && !may_lose_hosts(view_, *claim) &&
                         !follows_promise(view_, schedule_.claims(), *claim);
    start_ms = is_sure ? claim->start_ms : 0;
  }
  return start_ms;
}

bool Promises::is_behind(const ClassKey& key, const Where& where) {
  return first() != 0 && !plans_all_ && open_hosts_.are_too_few(key, where, &schedule_.work());
}

// Whether no claim needs the job's licenses now.
bool Promises::has_licenses_to_spare(const Candidate& job) const {
  const Need* const licenses = job.key->licenses();
  const int64_t now_ms = view_.now_ms();
  return licenses == nullptr ||
         schedule_.claims().blocker_on(view_.hosts().licenses(), *licenses,
                                       {job, now_ms, now_ms + 1, true, {}}) == 0;
}

// Sets the job's licenses aside until an unknown time, if it could use them now.
void Promises::keep_licenses(const Waiting& waiting) {
  const Candidate& job = waiting.job;
  if (job.key->licenses() != nullptr && has_licenses_to_spare(job) &&
      fits_idle_cluster(view_, *job.key, waiting.where, &work_)) {
    schedule_.claim(Claim::kLicenses, job, {{}, {}, view_.now_ms(), kNever});
  }
}

}  // namespace xce::sched
