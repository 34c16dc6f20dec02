#include "scheduler/policy/view/view.h"

#include <algorithm>

#include "scheduler/policy/view/terms_cache.h"

namespace xce::sched {

void View::set_fair_share(int64_t half_life_ms) {
  usage_.set_half_life(half_life_ms);
  if (usage_.fair_share().on()) jobs_.waiting().set_by_member();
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
  if (rules_.settle()) usage_.count_again(jobs_.records());
}

Where View::where(const ClassKey& key, size_t* looks) const {
  const auto queue = rules_.queues().find(key.queue);
  const Terms* const of_queue =
      queue == rules_.queues().end() ? nullptr : queue->second.hosts.get();
  return hosts_.where(key, judge_hosts(hosts_, key.terms.get(), looks),
                      judge_hosts(hosts_, of_queue, looks));
}

bool View::is_overdue(JobId id, int64_t now_ms) const {
  const JobRecord* const job = find(id);
  const int64_t after_s = std::min<int64_t>(order_.overdue_after_s, jobs_.longest_limit_s());
  return job != nullptr && now_ms - job->eligible_ms >= after_s * 1000;
}

double View::usage_of(const std::string& user, int64_t now_ms) const {
  const NameId id = names_.known(user);
  return id == 0 && !user.empty() ? 0 : usage_.fair_share().usage_of_user(id, now_ms);
}

}  // namespace xce::sched
