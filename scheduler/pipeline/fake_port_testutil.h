// A recording fake of the controllers: answers as told, remembers what was asked, and applies
// starts to its own jobs.
#ifndef XCE_SCHEDULER_PIPELINE_FAKE_PORT_TESTUTIL_H_
#define XCE_SCHEDULER_PIPELINE_FAKE_PORT_TESTUTIL_H_

#include <xce/errnox.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "libxce/client/reflector.h"
#include "scheduler/policy/view/ranges.h"

namespace xce::sched {

struct JoinAnswer {
  Index revision = 0;
  uint64_t epoch = 0;
  bool active = false;
};

class FakePort : public client::Link {
 public:
  // ---- the test's side
  void add_host(const std::string& name, uint32_t cpus) {
    Lock lock(mutex_);
    Host& host = hosts_[name];
    host.attrs.name = name;
    host.attrs.cpus = cpus;
    host.attrs.memory_mb = 1000;
    host.modify_index = ++revision_;
  }
  // A waiting job, pushed to the sink when there is one.
  void submit(JobId id, uint32_t cpus = 1, std::vector<Dependency> dependencies = {}) {
    Job job;
    job.id = id;
    job.spec.cpus = cpus;
    job.spec.user = "ann";
    job.spec.queue = "default";
    job.spec.dependencies = std::move(dependencies);
    change(job);
  }
  // An array whose tasks wait as one record.
  void submit_array(JobId id, uint32_t tasks, std::vector<Dependency> dependencies = {}) {
    Job job;
    job.id = job.array_id = id;
    job.tasks = tasks;
    job.spec.user = "ann";
    job.spec.queue = "default";
    job.spec.dependencies = std::move(dependencies);
    change(job);
  }
  void end(JobId id, JobState state = JobState::kCompleted) {
    Job job = get(id);
    job.state = state;
    change(job);
  }
  void change(Job job) {
    {
      Lock lock(mutex_);
      job.modify_index = ++revision_;
      jobs_[job.id] = job;
    }
    push(Event(job));
  }
  void push(Push push) {
    client::Reflector* to;
    Index revision;
    {
      Lock lock(mutex_);
      to = reflector_;
      revision = revision_;
      const auto* const event = std::get_if<Event>(&push);
      if (keeps_events_ && event != nullptr) {
        events_.emplace_back(revision, *event);
        if (!subscribed_) return;
      }
    }
    if (to != nullptr) to->push(revision, std::move(push));
  }
  // From now on, events reach only a subscribed connection and are kept for subscribe(), and a join
  // has its own revision. Without this, every subscription gets a gap.
  void keep_events() {
    Lock lock(mutex_);
    keeps_events_ = true;
  }
  // As a restarted controller does.
  void forget_events() {
    Lock lock(mutex_);
    events_.clear();
    gone_ = revision_;
  }
  // Events are no longer delivered, but the scheduler has not noticed yet.
  void lose_connection() {
    Lock lock(mutex_);
    subscribed_ = false;
  }
  // subscribe() delivers nothing; deliver() does, up to a revision.
  void delay_events() {
    Lock lock(mutex_);
    delays_events_ = true;
  }
  void deliver(Index until = UINT64_MAX) {
    Lock lock(mutex_);
    while (next_event_ < events_.size() && events_[next_event_].first <= until) {
      const std::pair<Index, Event> event = events_[next_event_++];
      lock.unlock();
      reflector_->push(event.first, event.second);
      lock.lock();
    }
    subscribed_ = next_event_ == events_.size();
  }
  void fail_subscriptions(int n) {
    Lock lock(mutex_);
    subscription_failures_ = n;
  }
  void put_silently(Job job) {
    Lock lock(mutex_);
    job.modify_index = ++revision_;
    jobs_[job.id] = job;
  }
  void put_history(const Job& job) {
    Lock lock(mutex_);
    old_.push_back(job);
  }
  void put_ledger(const LedgerPage& page) {
    Lock lock(mutex_);
    ledger_ = page;
  }
  // The job alone, also when it is one of a record's tasks.
  Job get(JobId id) {
    Lock lock(mutex_);
    return take_out(id);
  }
  // Starts of more jobs in one command are refused.
  void refuse_commands(size_t items) {
    Lock lock(mutex_);
    most_items_ = items;
  }
  // As the controllers do, refuses a placement on CPUs that other jobs hold.
  void refuse_overcommitment() {
    Lock lock(mutex_);
    checks_cpus_ = true;
  }
  // Pages of more rows are refused, and those with this job.
  void refuse_pages(size_t rows, JobId job) {
    Lock lock(mutex_);
    most_rows_ = rows;
    unreadable_ = job;
  }
  // The results of the next publishes (dispatch and pend_reasons), then success.
  void fail_next(std::vector<int> results) {
    Lock lock(mutex_);
    results_.insert(results_.end(), results.begin(), results.end());
  }
  // The next dispatches are done and then answered so, as when a controller dies before it answers.
  void fail_after(std::vector<int> results) {
    Lock lock(mutex_);
    after_.insert(after_.end(), results.begin(), results.end());
  }
  std::map<JobId, Job> all_jobs() {
    Lock lock(mutex_);
    return jobs_;
  }
  void always_fail(int result) {
    Lock lock(mutex_);
    always_ = result;
    changed_.notify_all();
  }
  // Item status for the next dispatch or eviction of this job.
  void refuse_next(JobId id, int status) {
    Lock lock(mutex_);
    refuse_[id] = status;
  }
  // So many publishes get through a closed gate.
  void let_pass(int n) {
    Lock lock(mutex_);
    passes_ += n;
    changed_.notify_all();
  }
  // Publishes wait until opened.
  void set_gate(bool open) {
    Lock lock(mutex_);
    open_ = open;
    changed_.notify_all();
  }
  void fail_joins(int n) {
    Lock lock(mutex_);
    join_failures_ = n;
  }
  // Another connection, of which the hook tells or (made by a call without an answer) does not.
  void reconnect(bool hook = true) {
    client::Reflector* to;
    {
      Lock lock(mutex_);
      ++generation_;
      subscribed_ = false;
      to = reflector_;
    }
    if (hook && to != nullptr) to->connected();
  }

  struct Call {
    uint64_t epoch = 0;
    std::vector<JobId> jobs;
    int result = 0;
  };
  std::vector<Call> calls() {
    Lock lock(mutex_);
    return calls_;
  }
  std::vector<JobId> dispatched() {  // that were accepted, in order
    Lock lock(dispatch_mutex_);
    return dispatched_;
  }
  std::vector<OutputChunk> answers() {  // to administrators
    Lock lock(mutex_);
    return answers_;
  }
  std::map<JobId, std::string> reasons() {
    Lock lock(mutex_);
    return reasons_;
  }
  std::map<JobId, int64_t> estimated() {
    Lock lock(mutex_);
    return estimates_;
  }
  int estimate_messages() {
    Lock lock(mutex_);
    return estimate_messages_;
  }
  void add_queue(Queue queue) {
    Lock lock(mutex_);
    queue.modify_index = ++revision_;
    queues_.push_back(queue);
  }
  void add_reservation(Reservation reservation) {
    Lock lock(mutex_);
    reservation.modify_index = ++revision_;
    reservations_.push_back(reservation);
  }
  std::vector<Policy> all_policies() {
    Lock lock(mutex_);
    return policies_;
  }
  int joins() {
    Lock lock(mutex_);
    return joins_;
  }
  int states_taken() {
    Lock lock(mutex_);
    return states_taken_;
  }
  int waiting_at_gate() {
    Lock lock(mutex_);
    return at_gate_;
  }

  JoinAnswer answer{1, 7, true};
  std::function<void()> during_join;    // called once
  std::function<void()> after_join;     // called once
  std::function<void()> before_answer;  // to a question for single jobs; called once
  std::string active = "me";
  std::atomic<uint64_t> cluster_id{1};

  // ---- the scheduler's side
  void attach(client::Reflector* reflector) override {
    Lock lock(mutex_);
    reflector_ = reflector;
  }
  int hello(xce_hello_t* out, int) override {
    out->joined = joined_generation_ == generation_;
    out->cluster_id = cluster_id;
    return 0;
  }
  int unsubscribe() override {
    lose_connection();
    return 0;
  }
  int subscribe(Index from) override {
    Lock lock(mutex_);
    if (subscription_failures_ > 0) {
      --subscription_failures_;
      return -E_XCE_NOT_READY;
    }
    if (!keeps_events_ || from < gone_) {
      subscribed_ = true;
      const Gap gap{revision_};
      lock.unlock();
      push(gap);
      return 0;
    }
    next_event_ = 0;
    while (next_event_ < events_.size() && events_[next_event_].first <= from) ++next_event_;
    if (delays_events_) return 0;
    lock.unlock();
    deliver();
    return 0;
  }
  int write(const Op& op, Result* result) override {
    if (std::holds_alternative<Join>(op)) return join(result);
    if (const auto* reasons = std::get_if<PendReasons>(&op))
      return pend_reasons(reasons->epoch, reasons->items);
    if (const auto* change = std::get_if<PolicyControl>(&op)) {
      Policy policy = change->policy;
      {
        Lock lock(mutex_);
        policy.modify_index = ++revision_;
        policies_.push_back(policy);
      }
      push(Event(policy));
      return 0;
    }
    const auto& all = std::get<Dispatches>(op);
    return all.items.empty() ? evict(all.epoch, all.evictions, &result->item_status)
                             : dispatch(all.epoch, all.items, &result->item_status);
  }
  int join(Result* out) {
    if (during_join) std::exchange(during_join, nullptr)();
    Lock lock(mutex_);
    ++joins_;
    if (join_failures_ > 0) {
      --join_failures_;
      return -E_XCE_NOT_READY;
    }
    joined_generation_ = generation_.load();
    out->revision = answer.revision;
    out->epoch = answer.epoch;
    out->active = answer.active;
    if (!keeps_events_) return 0;
    out->revision = ++revision_;
    if (std::exchange(epoch_, answer.epoch) != answer.epoch)
      events_.emplace_back(revision_, SchedulerChanged{epoch_, "me"});
    subscribed_ = true;
    lock.unlock();
    if (after_join) std::exchange(after_join, nullptr)();
    return 0;
  }
  bool has_room_for(const std::vector<Alloc>& allocs) const {
    for (const Alloc& wanted : allocs) {
      uint32_t cpus = wanted.cpus;
      for (const auto& [id, job] : jobs_)
        for (const Alloc& held : job.allocs)
          if (has_hosts(job.state) && held.host == wanted.host) cpus += held.cpus;
      if (cpus > hosts_.at(wanted.host).attrs.cpus) return false;
    }
    return true;
  }
  int dispatch(uint64_t epoch, const std::vector<Dispatch>& items, std::vector<int>* item_status) {
    Call call;
    call.epoch = epoch;
    for (const Dispatch& item : items) call.jobs.push_back(item.job);
    int result = next(call);
    if (result < 0) return result;
    if (items.size() > most_items_) return -EMSGSIZE;
    item_status->assign(items.size(), 0);
    for (size_t i = 0; i < items.size(); ++i) {
      Lock dispatching(dispatch_mutex_);
      Job job;
      {
        Lock lock(mutex_);
        auto it = refuse_.find(items[i].job);
        if (it != refuse_.end()) {
          (*item_status)[i] = it->second;
          refuse_.erase(it);
          continue;
        }
        job = take_out(items[i].job);
        if (items[i].attempt <= job.attempt || job.state != JobState::kPending) {
          const bool again = items[i].attempt == job.attempt && items[i].allocs == job.allocs;
          (*item_status)[i] = again ? 0 : E_XCE_STALE;
          continue;
        }
        if (checks_cpus_ && !has_room_for(items[i].allocs)) {
          (*item_status)[i] = E_XCE_STALE;
          continue;
        }
        dispatched_.push_back(items[i].job);
      }
      job.state = JobState::kStarting;
      job.attempt = items[i].attempt;
      job.allocs = items[i].allocs;
      change(job);
    }
    Lock lock(mutex_);
    if (after_.empty()) return 0;
    result = after_.front();
    after_.pop_front();
    return result;
  }
  int evict(uint64_t epoch, const std::vector<Eviction>& items, std::vector<int>* item_status) {
    Call call;
    call.epoch = epoch;
    for (const Eviction& item : items) call.jobs.push_back(item.job);
    const int result = next(call);
    if (result < 0) return result;
    for (const Eviction& item : items) {  // stopped at once
      Lock lock(mutex_);
      const auto refusal = refuse_.extract(item.job);
      lock.unlock();
      item_status->push_back(refusal ? refusal.mapped() : 0);
      if (refusal) continue;
      Job job = get(item.job);
      job.state = JobState::kPending;
      job.allocs.clear();
      change(job);
    }
    return 0;
  }
  int estimates(const EstimateList& estimates) override {
    Lock lock(mutex_);
    ++estimate_messages_;
    for (const Estimate& item : estimates.items) estimates_[item.job] = item.start_ms;
    return 0;
  }
  int pend_reasons(uint64_t epoch, const std::vector<PendReason>& items) {
    Call call;
    call.epoch = epoch;
    const int result = next(call);
    if (result < 0) return result;
    Lock lock(mutex_);
    std::vector<Job> ended;
    for (const PendReason& item : items) {
      reasons_[item.job] = item.reason;
      if (!item.hopeless) continue;
      ended.push_back(jobs_[item.job]);
      ended.back().state = JobState::kKilled;
    }
    lock.unlock();
    for (const Job& job : ended) change(job);
    return 0;
  }
  int jobs(const JobFilter& filter, client::JobPage* out) override {
    if (filter.to_notify) return 0;  // no job here asks for a notification
    Lock lock(mutex_);
    std::vector<Job>* const rows = &out->jobs;
    if (filter.ids.empty() && filter.after_id == 0 && filter.array_id == 0) ++states_taken_;
    for (const auto& [id, job] : jobs_) {
      if (filter.array_id != 0 && job.array_id != filter.array_id) continue;
      if (id <= filter.after_id ||
          (filter.states != 0 && (filter.states >> static_cast<int>(job.state) & 1) == 0))
        continue;
      const bool asked = std::any_of(filter.ids.begin(), filter.ids.end(),
                                     [&job = job](JobId id) { return job.stands_for(id); });
      if (!filter.ids.empty() && !asked) continue;
      if (filter.limit != 0 && rows->size() == filter.limit) {
        out->next_after_id = rows->back().id;
        break;
      }
      rows->push_back(job);
      if (rows->size() > most_rows_ || id == unreadable_) return -E_XCE_INVALID;
    }
    lock.unlock();
    if (!filter.ids.empty() && before_answer) std::exchange(before_answer, nullptr)();
    return 0;
  }
  int history(const JobFilter& filter, client::JobPage* out) override {
    Lock lock(mutex_);
    for (const Job& job : old_) {
      if (filter.states != 0 && (filter.states >> static_cast<int>(job.state) & 1) == 0) continue;
      const bool asked = std::count(filter.ids.begin(), filter.ids.end(), job.id) > 0;
      const bool all = filter.ids.empty() && filter.array_id == 0;
      if (asked || all || (filter.array_id != 0 && filter.array_id == job.array_id))
        out->jobs.push_back(job);
    }
    return 0;
  }
  int ledger(const LedgerQuery&, LedgerPage* out) override {
    Lock lock(mutex_);
    *out = ledger_;
    return ledger_.now_ms == 0 ? -ENOSYS : 0;
  }
  int hosts(std::vector<Host>* out) override {
    Lock lock(mutex_);
    for (const auto& [name, host] : hosts_) out->push_back(host);
    return 0;
  }
  int reservations(std::vector<Reservation>* out) override {
    Lock lock(mutex_);
    *out = reservations_;
    return 0;
  }
  int queues(std::vector<Queue>* out) override {
    Lock lock(mutex_);
    *out = queues_;
    return 0;
  }
  int policies(std::vector<Policy>* out) override {
    Lock lock(mutex_);
    *out = policies_;
    return 0;
  }
  int answer_output(const OutputChunk& answer) override {
    Lock lock(mutex_);
    answers_.push_back(answer);
    return 0;
  }
  int cluster_status(ClusterStatus* out) override {
    Lock lock(mutex_);
    out->scheduler = active;
    return 0;
  }
  uint64_t generation() override { return generation_; }
  std::string last_error() override { return "as the test wishes"; }

 private:
  using Lock = std::unique_lock<std::mutex>;

  // The job gets a record of its own, if it has none. What is left of its record stays.
  Job take_out(JobId id) {
    auto it = place_of(jobs_, id);
    if (it == jobs_.end()) return jobs_[id];
    const Job record = it->second;
    const auto before = static_cast<uint32_t>(id - record.id), after = record.tasks - before - 1;
    if (before > 0) it->second = xce::part_of(record, record.id, before);
    if (after > 0) jobs_[id + 1] = xce::part_of(record, id + 1, after);
    return jobs_[id] = xce::part_of(record, id, 1);
  }

  int next(Call call) {
    Lock lock(mutex_);
    ++at_gate_;
    changed_.wait(lock, [this] { return open_ || always_ != 0 || passes_ > 0; });
    --at_gate_;
    if (!open_ && passes_ > 0)
      --passes_;
    else
      call.result = always_;
    if (call.result == 0 && !results_.empty()) {
      call.result = results_.front();
      results_.pop_front();
    }
    calls_.push_back(call);
    return call.result;
  }

  std::mutex mutex_;
  std::mutex dispatch_mutex_;  // a job is in dispatched_ only once its record has changed
  std::condition_variable changed_;
  std::map<std::string, Host> hosts_;
  std::map<JobId, Job> jobs_;
  LedgerPage ledger_;
  std::vector<Job> old_;
  std::map<JobId, int> refuse_;
  std::map<JobId, std::string> reasons_;
  std::map<JobId, int64_t> estimates_;
  std::vector<Queue> queues_;
  std::vector<Reservation> reservations_;
  std::vector<Policy> policies_;
  std::deque<int> results_, after_;
  std::vector<Call> calls_;
  std::vector<JobId> dispatched_;
  std::vector<OutputChunk> answers_;
  Index revision_ = 1;
  client::Reflector* reflector_ = nullptr;
  std::atomic<uint64_t> generation_{1}, joined_generation_{0};
  int always_ = 0, joins_ = 0, join_failures_ = 0, states_taken_ = 0, at_gate_ = 0, passes_ = 0;
  int estimate_messages_ = 0;
  size_t most_rows_ = SIZE_MAX, most_items_ = SIZE_MAX;
  bool checks_cpus_ = false;
  JobId unreadable_ = 0;
  bool open_ = true;
  std::vector<std::pair<Index, Event>> events_;
  size_t next_event_ = 0;  // for deliver()
  Index gone_ = 0;         // events up to here are forgotten
  uint64_t epoch_ = 0;
  int subscription_failures_ = 0;
  bool keeps_events_ = false, delays_events_ = false, subscribed_ = false;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_FAKE_PORT_TESTUTIL_H_
