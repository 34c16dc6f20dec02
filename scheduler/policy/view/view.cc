#include "scheduler/policy/view/view.h"

#include <algorithm>
#include <tuple>

namespace xce::sched {

void View::set_fair_share(int64_t half_life_ms) { usage_.set_half_life(half_life_ms); }

void View::set_order(const OrderSettings& order) {
  order_ = order;
  if (ready().size() == 0) jobs_.waiting().set_by_age(order.weights.age != 0 || order.smallest_first);
}

void View::put_host(const Host& host) {
  if (pool_hosts_.put(host, seen_)) hosts_.put(host, seen_);
}

void View::begin_retake() {
  ++seen_;
  pool_hosts_.begin_retake();
  rules_.begin_retake();
  jobs_.begin_retake();
}

void View::end_retake() {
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
