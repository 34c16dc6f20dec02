#include "scheduler/policy/round/promises.h"

#include <algorithm>
#include <set>
#include <vector>

#include "scheduler/policy/round/idle_cluster.h"
#include "scheduler/policy/round/schedule.h"

namespace xce::sched {
namespace {

// What looking at a host's whole future costs, in looks at what it has now.
constexpr size_t kLooksOfFuture = 4;

size_t looks_of_search(const View& view, const ClassKey& key) {
  return kLooksOfFuture * view.hosts().hosts().size() *
         (key.shape() == nullptr ? 1 + 2 * key.parts() : 3);
}

// A host may not rejoin, and a pool may stop one that is idle while the job waits for its others.
bool may_lose_hosts(const View& view, const std::vector<Share>& hosts) {
  const auto is_of_pool = [&view](const Share& share) {
    return view.pool_hosts().find(share.host->name) != nullptr;
  };
  return view.awaited_host(hosts) != nullptr ||
         (hosts.size() > 1 && std::any_of(hosts.begin(), hosts.end(), is_of_pool));
}

// Whether other reservations keep the job off these hosts until its own one is over.
bool misses_reservation(const View& view, const ClassKey& key, const Selection& hosts,
                        int64_t now_ms) {
  const HostReservation* const named = view.reservation(key);
  return named != nullptr &&
         named->times.is_over(unreserved_ms(hosts, key, now_ms, view.duration_ms(key)));
}

}  // namespace

// It may have started in another of its queues.
bool Promises::waits(const Candidate& job) const {
  const JobRecord* const record = view_.find(job.id);
  return record != nullptr && record->place == Place::kReady;
}

bool Promises::settle() {
  if (waiting_.empty() || is_settling_) return true;  // making a promise asks the schedule too
  is_settling_ = true;
  for (; !waiting_.empty(); waiting_.pop_front()) {
    const Waiting& next = waiting_.front();
    if (sweep_.allows(next.job, SweepPart::kPromiseLooks)) {
      settle_one(next);
    } else if (sweep_.is_paused()) {
      break;
    }
  }
  is_settling_ = false;
  for (const Waiting& open : waiting_) sweep_.leave_open(open.job);
  return waiting_.empty();
}

void Promises::settle_one(const Waiting& waiting) {
  const Candidate& job = waiting.job;
  if (const KeptClaims* const kept = sweep_.recall(job, SweepPart::kPromiseLooks)) {
    if (kept->promised_hosts.empty()) {
      if (kept->has_licenses) keep_licenses(job, waiting.where);
      return;
    }
    if (!waits(job) || renew(waiting, *kept)) return;
  }
  size_t looks = 0;
  const bool is_hopeless =
      has_searched_ && open_hosts_.are_too_few(*job.key, waiting.where, &looks);
  sweep_.spend(SweepPart::kPromiseLooks, looks);
  if (is_hopeless || !waits(job) || keeper_of_licenses(job) != 0) return;
  sweep_.spend(SweepPart::kPromiseLooks, looks_of_search(view_, *job.key));
  schedule_.count_work(view_.hosts().hosts().size());
  make(waiting, open_to(job, waiting.where));
}

// A search could find other hosts or another time, now that later jobs have started.
bool Promises::renew(const Waiting& waiting, const KeptClaims& kept) {
  const Candidate& job = waiting.job;
  if (!sweep_.is_undisturbed()) {
    const Where same_hosts = only_on(kept.promised_hosts, waiting.where);
    return make(waiting, plans_all_ ? same_hosts : open_to(job, same_hosts));
  }
  has_searched_ = true;
  sweep_.keep(job).promised_hosts = kept.promised_hosts;
  if (kept.has_licenses) keep_licenses(job, waiting.where);
  for (const KeptPromise& promise : kept.promises) {
    Proposal way{{promise.hosts, 0, promise.vacated}, {}, promise.time_ms, promise.start_ms};
    for (const JobId id : promise.victims) way.victims.push_back(view_.find(id));
    record(waiting, way);
  }
  return true;
}

bool Promises::plan(const Candidate& job, const Where& where) {
  plans_all_ = true;
  const Waiting waiting{job, where};
  const KeptClaims* const kept = sweep_.recall(job, SweepPart::kLooks);
  if (kept == nullptr || kept->promised_hosts.empty() || !renew(waiting, *kept)) {
    schedule_.looks() += looks_of_search(view_, *job.key);
    make(waiting, where);
  }
  const auto made = latest_starts_ms_.find({job.id, job.key->queue});
  return made != latest_starts_ms_.end() && made->second != kNever;
}

// A distant promise leaves its hosts open to a job that would be gone in time.
Where Promises::open_to(const Candidate& job, const Where& where) {
  if (first_ == 0) return where;
  const int64_t ends_ms = view_.latest_end_ms(*job.key, now_ms_);
  const auto leaves_in_time = [this, job, ends_ms](const HostSlot& host) {
    const auto& claims = schedule_.claims().on(host);
    return std::all_of(claims.begin(), claims.end(), std::mem_fn(&RoomClaim::is_firm)) ||
           schedule_.claims().blocker_on(host, job.key->need, {job, now_ms_, ends_ms, false, {}}) ==
               0;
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

bool Promises::make(const Waiting& waiting, const Where& among) {
  const Candidate& job = waiting.job;
  has_searched_ = true;
  const LaterRoom::Answer answer = schedule_.later_room().propose(job, among);
  if (answer.refusal.rule == Refusal::kLimit) return false;
  if (misses_reservation(view_, *job.key, answer.way.hosts, now_ms_)) return false;
  if (answer.refusal.rule == Refusal::kHosts) {
    keep_licenses(job, waiting.where);
    return false;
  }
  const bool may_preempt = !plans_all_ || first_ == 0;
  const int64_t start_ms = answer.refusal ? kNever : answer.way.start_ms;
  const bool has_victims = may_preempt && make_with_victims(waiting, among, start_ms);
  if (answer.refusal) return has_victims;
  remember(job, answer.way.hosts);
  if (has_victims && !plans_all_ && !view_.rules().has_guarantees()) return true;
  if (start_ms == kNever) keep_licenses(job, waiting.where);
  record(waiting, answer.way);
  return true;
}

bool Promises::make_with_victims(const Waiting& waiting, const Where& among, int64_t before_ms) {
  size_t looks = 0;
  const std::optional<Proposal> way = find_victims_(waiting.job, among, before_ms, &looks);
  if (sweep_.recall(waiting.job, SweepPart::kPromiseLooks) == nullptr) {
    sweep_.spend(SweepPart::kPromiseLooks, looks);
  }
  if (!way || way->victims.empty()) return false;
  remember(waiting.job, way->hosts);
  record(waiting, *way);
  return true;
}

void Promises::remember(const Candidate& job, const Selection& hosts) {
  const std::vector<uint32_t> numbers = numbers_of(hosts);
  std::vector<uint32_t>& kept = sweep_.keep(job).promised_hosts;
  kept.insert(kept.end(), numbers.begin(), numbers.end());
}

void Promises::record(const Waiting& waiting, const Proposal& way) {
  const Candidate& job = waiting.job;
  const ClassKey& key = *job.key;
  schedule_.claim_later(job, waiting.where, way);
  KeptPromise kept{way.hosts.hosts, way.hosts.vacated, {}, way.time_ms, way.start_ms};
  for (const JobRecord* const victim : way.victims) kept.victims.push_back(victim->id);
  sweep_.keep(job).promises.push_back(std::move(kept));
  if (first_ == 0) first_ = job.id;
  jobs_.push_back(job);
  latest_starts_ms_[{job.id, key.queue}] =
      way.start_ms != kNever && may_lose_hosts(view_, way.hosts.hosts) ? 0 : way.start_ms;
  const int64_t duration_ms = view_.duration_ms(key);
  if (plans_all_ || unreserved_ms(way.hosts, key, now_ms_, duration_ms) > now_ms_) return;
  open_hosts_.close(numbers_of(way.hosts));
  // A job that needs particular hosts, or may wait for ever, does not keep others from a promise.
  if ((key.shape() == nullptr || key.shape()->wanted == 0) &&
      (way.start_ms != kNever || !view_.is_overdue(job.id, now_ms_))) {
    open_hosts_.take(key, waiting.where, way.time_ms, later(way.time_ms, duration_ms));
  }
}

int64_t Promises::latest_start_ms(JobId id) const {
  if (plans_all_ && id != first_) return 0;  // an earlier job may yet choose its hosts
  const auto made = latest_starts_ms_.find({id, view_.find(id)->key.queue});
  return made == latest_starts_ms_.end() || made->second == kNever ? 0 : made->second;
}

bool Promises::is_behind(const ClassKey& key, const Where& where) {
  return first_ != 0 && !plans_all_ && open_hosts_.are_too_few(key, where, &schedule_.looks());
}

// ---- licenses

// Sets the job's licenses aside until an unknown time, if it could use them now.
void Promises::keep_licenses(const Candidate& job, const Where& where) {
  if (job.key->licenses() == nullptr || keeper_of_licenses(job) != 0) return;
  size_t looks = 0;
  if (fits_idle_cluster(view_, *job.key, where, &looks)) {
    kept_licenses_.push_back(job);
    sweep_.keep(job).has_licenses = true;
  }
  sweep_.spend(SweepPart::kPromiseLooks, looks);
}

void Promises::book_licenses(const Candidate& job) {
  if (job.key->licenses() != nullptr) kept_licenses_.push_back(job);
}

JobId Promises::keeper_of_licenses(const Candidate& job) const {
  if (job.key->licenses() == nullptr) return 0;
  for (const Gres& license : job.key->licenses()->gres) {
    uint64_t count = license.count;
    JobId first = 0;
    for (const Candidate& kept : kept_licenses_) {
      if (kept.id == job.id || kept.turn > job.turn || !waits(kept)) continue;
      for (const Gres& own : kept.key->licenses()->gres) {
        if (own.name != license.name) continue;
        count += own.count;
        if (first == 0) first = kept.id;
      }
    }
    if (first != 0 && count > view_.hosts().licenses().free.gres_count(license.name)) return first;
  }
  return 0;
}

}  // namespace xce::sched
