#include "scheduler/pipeline/scheduler_session.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "scheduler/pipeline/calendar_time.h"
#include "scheduler/pipeline/job_pages.h"

namespace xce::sched {
namespace {

constexpr int kHelloDeadlineMs = 1000;

int64_t steady_now_ms() {
  return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

}  // namespace

using Lock = std::lock_guard<std::mutex>;

SchedulerSession::SchedulerSession(client::Link* link, SharedView* shared,
                                   const SessionOptions& options, Clock now_ms, Handlers handlers,
                                   LogFn log)
    : link_(link),
      shared_(shared),
      options_(options),
      now_ms_(std::move(now_ms)),
      handlers_(std::move(handlers)),
      log_(std::move(log)),
      reflector_(link, this, options.hello_ms) {}

void SchedulerSession::run() {
  link_->attach(&reflector_);
  reflector_.run();
}

void SchedulerSession::rejoin() {
  Lock lock(mutex_);
  current_ = false;
  rejoin_ = true;
  reflector_.rejoin();
}

// ---- the active scheduler

void SchedulerSession::scheduler_is(const SchedulerChanged& changed) {
  Lock lock(mutex_);
  newest_epoch_ = std::max(newest_epoch_, changed.epoch);
  if (active_ && newest_epoch_ > epoch_) {
    active_ = false;
    log_(XCE_LOG_INFO, absl::StrCat("scheduler '", changed.name, "' is now active (epoch ",
                                    changed.epoch, "); this scheduler is standing by"));
  }
  if (!changed.name.empty()) {
    // Somebody has taken the place that was vacant: joining would take it from them.
    if (changed.epoch > epoch_ && !rejoin_) reflector_.cancel_rejoin();
  } else if (changed.epoch >= newest_epoch_ && !active_) {
    // Else that nobody is active is old news, or about this one, which was only slow: it goes on.
    reflector_.rejoin();
  }
}

std::optional<uint64_t> SchedulerSession::deciding_epoch() const {
  Lock lock(mutex_);
  // Limits on running jobs need every start of earlier schedulers. The starts of this epoch are in
  // the view from the moment they are decided.
  if (!active_ || !current_ || shared_->epoch < epoch_) return std::nullopt;
  return epoch_;
}

bool SchedulerSession::may_publish(uint64_t epoch) const {
  Lock lock(mutex_);
  return active_ && epoch == epoch_;
}

bool SchedulerSession::active() const {
  Lock lock(mutex_);
  return active_;
}

uint64_t SchedulerSession::epoch() const {
  Lock lock(mutex_);
  return epoch_;
}

bool SchedulerSession::standing_by() const {
  Lock lock(mutex_);
  return !active_ && current_;
}

bool SchedulerSession::overtaken() const {
  Lock lock(mutex_);
  return newest_epoch_ > epoch_;
}

bool SchedulerSession::is_log_outdated() const {
  Lock lock(mutex_);
  return lost_position_ != 0;
}

// ---- in step

// Indexes, epochs and attempt numbers can be compared only within one cluster, so nothing that was
// learned from another one is kept.
void SchedulerSession::follow_cluster(const xce_hello_t& hello) {
  if (hello.cluster_id == 0) return;
  const uint64_t before = std::exchange(cluster_id_, hello.cluster_id);
  if (before == 0 || before == cluster_id_) return;
  log_(XCE_LOG_WARN, absl::StrCat("the controllers now belong to cluster ", cluster_id_,
                                  " instead of ", before, "; discarding the scheduler's state"));
  forget_cluster();
  reflector_.rejoin();
  Lock lock(mutex_);
  lost_position_ = 0;
}

void SchedulerSession::forget_cluster() {
  {
    Lock lock(mutex_);
    active_ = current_ = false;
    epoch_ = newest_epoch_ = 0;
    cursor_ = EventCursor();
    cursor_.pause();
  }
  past_taken_ = false;
  shared_->call([&] { shared_->discard(); });
}

int SchedulerSession::hello(bool* joined) {
  xce_hello_t hello = {};
  const int64_t asked_ms = steady_now_ms();
  const int rc = link_->hello(&hello, kHelloDeadlineMs);
  *joined = hello.joined;
  if (rc >= 0) follow_cluster(hello);
  if (rc >= 0 && clock_watch_.has_stepped(hello.server_ms, asked_ms, steady_now_ms())) {
    // The view holds times that were computed from the old clock, such as the ends of delays.
    log_(XCE_LOG_WARN, "the cluster's clock was set; loading the cluster state again");
    forget_cluster();
    reflector_.rejoin();
  }
  if (rc < 0 || !standing_by()) return rc;
  ClusterStatus cluster;
  if (link_->cluster_status(&cluster) >= 0 && cluster.scheduler.empty()) {
    log_(XCE_LOG_INFO, "no scheduler is active; this scheduler is taking over");
    rejoin();
  }
  return 0;
}

int SchedulerSession::join(Index* revision) {
  bool can_resume;
  Index position;
  uint64_t known_epoch;
  {
    Lock lock(mutex_);
    current_ = rejoin_ = false;
    position = cursor_.position();
    known_epoch = newest_epoch_;
    can_resume = cursor_.can_resume();
  }
  Result answer;
  int rc = can_resume ? pause_events() : 0;  // a join skips to the newest event
  if (rc >= 0) rc = link_->write(Join{Role::kScheduler, {}, 0, 0}, &answer);
  if (rc >= 0 && (answer.revision < position || answer.epoch < known_epoch))
    forget_cluster();  // it has another log
  if (rc >= 0) {
    shared_->call([&] { shared_->view.set_primary_term(answer.term); });
  }
  Lock lock(mutex_);
  if (rc < 0) {
    rejoin_ = true;
    return rc;
  }
  // The current log may be shorter than an outdated one that has grown meanwhile.
  if (lost_position_ != 0 && answer.revision >= lost_position_) {
    lost_position_ = 0;
  } else if (lost_position_ == 0 && answer.revision < position) {
    lost_position_ = position;
    log_(XCE_LOG_WARN,
         "the controllers have an older state than before; no pool starts or stops a host until "
         "they have their current data or this scheduler is restarted");
  }
  ++joins_;
  *revision = answer.revision;
  cursor_.joined(answer.revision);
  const bool as_before = active_ && epoch_ == answer.epoch;
  epoch_ = answer.epoch;
  active_ = answer.active && newest_epoch_ <= answer.epoch;
  newest_epoch_ = std::max(newest_epoch_, answer.epoch);
  log_(XCE_LOG_INFO, absl::StrCat(active_ ? "active" : "standby", " scheduler, epoch ",
                                  answer.epoch, as_before ? " (as before)" : ""));
  return 0;
}

int SchedulerSession::take_state(Index) {
  bool can_resume;
  {
    Lock lock(mutex_);
    if (cursor_.following()) return 0;  // the last load began after the gap
    can_resume = cursor_.can_resume();
  }
  if (!can_resume) return load_state();
  const uint64_t generation = link_->generation();
  if (const int rc = resume_events(); rc < 0) return rc;
  // On a new connection, the reflector joins and calls this again.
  if (link_->generation() != generation) return 0;
  std::unique_lock<std::mutex> lock(mutex_);
  const bool resumed = cursor_.following();
  lock.unlock();
  if (!resumed) return load_state();
  ++resumes_;
  handlers_.synced();
  log_(XCE_LOG_INFO, "resumed following the cluster's events; no reload is needed");
  return 0;
}

int SchedulerSession::pause_events() {
  if (const int rc = link_->unsubscribe(); rc < 0) return rc;
  Lock lock(mutex_);
  cursor_.pause();
  return 0;
}

// Subscribes from the cursor's position. A primary that lacks those events answers with a gap.
int SchedulerSession::resume_events() {
  if (const int rc = link_->unsubscribe(); rc < 0) return rc;
  Index from;
  {
    Lock lock(mutex_);
    cursor_.resume();
    from = cursor_.position();
  }
  int rc = link_->subscribe(from);
  // The gap follows the reply to the subscription, so wait for one more reply.
  xce_hello_t hello = {};
  if (rc >= 0) rc = link_->hello(&hello, kHelloDeadlineMs);
  if (rc < 0) return rc;
  link_->await_pushes();
  follow_cluster(hello);
  Lock lock(mutex_);
  cursor_.confirm(cluster_id_);
  return 0;
}

int SchedulerSession::load_state() {
  const int64_t began_ms = now_ms_();
  uint64_t epoch;
  {
    Lock lock(mutex_);
    cursor_.begin_load(cluster_id_);
    epoch = epoch_;
  }
  shared_->call([&] {
    ++shared_->retake;
    shared_->view.begin_retake();
  });
  std::vector<Host> hosts;
  std::vector<Queue> queues;
  std::vector<Reservation> reservations;
  std::vector<Policy> policies;
  int rc = link_->hosts(&hosts);
  if (rc >= 0) rc = link_->queues(&queues);
  if (rc >= 0) rc = link_->reservations(&reservations);
  if (rc >= 0) rc = link_->policies(&policies);
  if (rc < 0) return rc;
  for (const Policy& policy : policies) handlers_.loaded(policy);
  shared_->call([&] {
    for (const Host& host : hosts) shared_->view.put_host(host);
    for (const Queue& queue : queues) shared_->view.put_queue(queue);
    for (const Reservation& each : reservations) shared_->view.put_reservation(each);
    for (const Policy& policy : policies) shared_->view.put_policy(policy);
  });
  JobFilter alive;
  alive.states = kAliveStates;
  alive.limit = options_.page_rows;
  size_t rows = 0;
  for (JobPages pages(link_, JobPages::Of::kState, alive, log_); pages.more();) {
    std::vector<Job> page;
    rc = pages.next(&page);
    if (rc < 0) return rc;
    rows += page.size();
    for (Job& job : page) begin_by_calendar(&job);
    shared_->call([&] {
      for (const Job& job : page) shared_->view.put_job(job);
    });
  }
  // A job that ended between the two lists is in neither, so read what it cost.
  const bool budgets = std::any_of(policies.begin(), policies.end(),
                                   [](const Policy& one) { return !budgets_of(one).empty(); });
  policies.clear();
  if (budgets && (rc = link_->policies(&policies)) < 0) return rc;
  shared_->call([&] {
    for (const Policy& policy : policies) shared_->view.put_policy(policy);
    shared_->view.end_retake();
    shared_->reach_epoch(epoch);
  });
  {
    Lock lock(mutex_);
    cursor_.end_load();
  }
  take_past();
  handlers_.synced();
  log_(XCE_LOG_INFO,
       absl::StrCat("loaded the cluster state: ", rows, " job records, ", hosts.size(), " hosts, ",
                    queues.size(), " queues in ", now_ms_() - began_ms, " ms"));
  return 0;
}

// What ended before this scheduler came: for fair share, and for how long jobs usually run. The
// newest first; a read that fails is not repeated, since this only improves guesses.
void SchedulerSession::take_past() {
  if (past_taken_) return;
  past_taken_ = true;
  JobFilter filter;
  filter.descending = true;
  filter.limit = options_.page_rows;
  std::vector<Job> past;
  while (past.size() < options_.past_jobs) {
    client::JobPage page;
    if (link_->history(filter, &page) < 0) break;
    past.insert(past.end(), page.jobs.begin(), page.jobs.end());
    filter.after_id = page.next_after_id;
    if (filter.after_id == 0) break;
  }
  shared_->call([&] {
    // Averages move with the newest: these come last.
    for (auto job = past.rbegin(); job != past.rend(); ++job) shared_->view.put_past(*job);
  });
}

void SchedulerSession::in_step(Index) {
  {
    Lock lock(mutex_);
    current_ = cursor_.following();  // else take_state() is called again at once
  }
  ready_ = true;
  handlers_.replan();
}

void SchedulerSession::event(Index revision, Push push) {
  if (auto* event = std::get_if<Event>(&push)) {
    if (const auto* changed = std::get_if<SchedulerChanged>(event)) {
      scheduler_is(*changed);
      if (changed->name.empty()) return;  // not from the log, so it may overtake other events
    }
    {
      Lock lock(mutex_);
      if (!cursor_.accept(revision)) return;
    }
    if (auto* job = std::get_if<Job>(event)) begin_by_calendar(job);
    handlers_.event(revision, std::move(*event));
  } else if (const auto* gap = std::get_if<Gap>(&push)) {
    Lock lock(mutex_);
    current_ = false;
    cursor_.gap(gap->revision);
  } else if (auto* question = std::get_if<SchedAdmin>(&push)) {
    handlers_.question(std::move(*question));
  } else {
    handlers_.replan();  // somebody has asked for it
  }
}

}  // namespace xce::sched
