#include "scheduler/policy/view/view.h"

#include <algorithm>
#include <tuple>

namespace xce::sched {

namespace {

// Whether the event only reports a decision of this scheduler, or a part of its course.
bool is_expected(const JobRecord& known, const Job& job) {
  if (known.place == Place::kReady) {  // such as the rest of an array
    return job.state == JobState::kPending && job.id == known.id &&
           std::max<uint32_t>(job.tasks, 1) == known.tasks && job.version == known.version;
  }
  if (known.place != Place::kHolding || is_waiting(job.state) || is_ended(job.state)) return false;
  return known.planned || is_leaving(known) ||
         (known.state == JobState::kStarting && job.state == JobState::kRunning &&
          job.desired != Desired::kKill);
}

// What a round reads of a host's record. Each start causes an event that changes none of it.
auto facts_of(const View& view, const std::string& name) {
  static const auto* const kUnknown = new HostSlot;
  const auto found = view.hosts().hosts().find(name);
  const HostSlot& host = found == view.hosts().hosts().end() ? *kUnknown : found->second;
  const Host* const of_pool = view.pool_hosts().find(name);
  return std::tuple(host.joined, host.joined_term, host.state, host.drained, host.extra_weight,
                    view.hosts().changes(),
                    of_pool != nullptr && of_pool->instance_of_pool->starting());
}

}  // namespace

void View::set_fair_share(int64_t half_life_ms) { usage_.set_half_life(half_life_ms); }

void View::set_order(const OrderSettings& order) {
  const bool counts_anew = order.guarantees_count_only_gpus != order_.guarantees_count_only_gpus;
  order_ = order;
  usage_.sizes().set_only_gpus(order.guarantees_count_only_gpus);
  if (counts_anew) {
    jobs_.count_again();
    for (const auto& [line, heads] : ready().lines()) heads.bounds.reset();
  }
  if (ready().size() == 0) jobs_.waiting().set_by_age(order.weights.age != 0 || order.smallest_first);
}

void View::put_job(const Job& job) {
  const JobRecord* const known = find(job.id);
  const bool confirms = known != nullptr && is_expected(*known, job);
  const size_t ready_before = ready().size();
  if (sweep_.is_open && known != nullptr && known->version != job.version) {
    known->each_key([&](const ClassKey& key) {  // it may ask for something else now
      sweep_.visited.erase({job.id, key.queue});
      sweep_.kept.erase({job.id, key.queue});
    });
  }
  jobs_.put_job(job);
  news_ += confirms && ready().size() == ready_before ? 0 : 1;
}

void View::put_host(const Host& host) {
  const auto before = facts_of(*this, host.attrs.name);
  if (pool_hosts_.put(host, seen_)) hosts_.put(host, seen_);
  news_ += facts_of(*this, host.attrs.name) == before ? 0 : 1;
}

void View::put_policy(const Policy& policy) {
  // A start on a pool's host changes the pool's status. Rounds read only its price.
  const Policy* const known =
      policy.kind == PolicyKind::kPool ? rules_.policy(key_of(policy)) : nullptr;
  news_ += known != nullptr && known->pool->price_micros == policy.pool->price_micros ? 0 : 1;
  rules_.put_policy(policy);
}

void View::release_parked(int64_t now_ms) {
  const size_t ready_before = ready().size();
  jobs_.release_parked(now_ms);
  news_ += ready().size() == ready_before ? 0 : 1;
}

void View::begin_retake() {
  ++seen_;
  pool_hosts_.begin_retake();
  rules_.begin_retake();
  jobs_.begin_retake();
}

void View::end_retake() {
  ++news_;
  jobs_.end_retake();
  hosts_.remove_unseen(seen_);
  for (const std::string& name : pool_hosts_.end_retake(seen_)) hosts_.remove(name);
  rules_.end_retake();
}

void View::imagine_host(Host host) {
  host.state = HostState::kUp;
  hosts_.put(host, seen_);
}

void View::forget_imagined_host(const std::string& name) {
  hosts_.set_price_rank(name, 0);
  if (const Host* const starting = pool_hosts_.find(name))
    hosts_.put(*starting, seen_);
  else
    hosts_.remove(name);
}

uint32_t View::starting_hosts(JobId id) const {
  const auto it = starting_hosts_.find(id);
  return it == starting_hosts_.end() ? 0 : it->second;
}

void View::put_past(const Job& job) {
  if (!jobs_.tracker().knows(job.id)) usage_.put_past(job);
}

void View::set_now(int64_t now_ms) {
  jobs_.set_now(now_ms);
  if (rules_.settle()) jobs_.count_again();
  jobs_.follow_hosts();
}

Where View::where(const ClassKey& key, size_t* looks) const {
  return where_of(rules_, hosts_, key, looks);
}

const HostSlot* View::awaited_host(const std::vector<Share>& shares) const {
  for (const Share& share : shares)
    if (!has_joined_primary(*share.host)) return share.host;
  return nullptr;
}

int64_t View::overdue_after_ms() const {
  return std::min<int64_t>(order_.overdue_after_s, jobs_.longest_limit_s()) * 1000;
}

bool View::is_overdue(JobId id, int64_t now_ms) const {
  const JobRecord* const job = find(id);
  return job != nullptr && now_ms - job->eligible_ms >= overdue_after_ms();
}

int64_t View::latest_end_ms(const ClassKey& key, int64_t start_ms) const {
  int64_t stop_ms = later(start_ms, duration_ms(key));
  if (const HostReservation* named = reservation(key))
    stop_ms = std::min(stop_ms, named->times.next(start_ms).end_ms);
  return stop_ms == kNever ? 0 : stop_ms + int64_t{key.grace_s} * 1000;
}

double View::usage_of(const std::string& user, int64_t now_ms) const {
  const NameId id = names_.known(user);
  return id == 0 && !user.empty() ? 0 : usage_.fair_share().usage_of_user(id, now_ms);
}

}  // namespace xce::sched
