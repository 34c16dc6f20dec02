// Why the shepherd works as it does. docs/internals/execution.md describes leases and the guard.
//
// A slow disk must not delay a pause. Extending a lease therefore needs no disk access, and a
// shepherd syncs its files only after its job has ended. Opening a job's output files can block, so
// the lease is checked both before and after.
//
// The shepherd and the guard have different process names, so `pkill` hits only one of them. A PID
// namespace would be safer than a guard, but it needs root and changes the job's process IDs.
//
// The shepherd does not use the faster `vfork`, because the user's process would then share memory
// with a process of root.
//
// A signal for the whole job reaches each step through the step's own shepherd, so `srun` must not
// forward it as well. The script's shepherd therefore marks such a signal, by sending the job's ID
// as its `sigqueue` value.
#include "worker/lifecycle/shepherding.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "model/codes/worker.h"
#include "model/types/verdicts.h"
#include "worker/lifecycle/guarding.h"

namespace xce::worker {
namespace {

constexpr int64_t kSweepMs = 20;       // between two rounds of SIGKILL
constexpr int64_t kGiveUpMs = 30'000;  // of SIGKILL without effect: processes stuck in the kernel
constexpr int64_t kCloseMs = 500;      // for closing the PAM session of a killed job
constexpr int64_t kBriefMs = 100;      // after a job that ends sooner, the shepherd takes another
constexpr int64_t kLookMs = 500;       // between two looks at the lease and at what the job uses
constexpr int64_t kPausedLookMs = 25;  // between two looks at a lease that has expired
constexpr int64_t kStopWaitMs = 2000;  // from SIGTSTP to SIGSTOP, as in Slurm
// Between two signals from the controllers. The kernel merges and reorders those that a process has
// not taken yet, and a shell's `wait` forgets all but one. A paused job takes none, so they wait.
constexpr int64_t kSignalGapMs = 100;
constexpr int64_t kOverdueLeaseMs = 10'000;  // see may_outlast_job()
constexpr int64_t kMaxWaitMs = 1'000'000;

// 0 if the word is missing or not a number.
uint32_t number_at(const std::vector<std::string>& words, size_t index) {
  uint32_t number = 0;
  return index < words.size() && absl::SimpleAtoi(words[index], &number) ? number : 0;
}

}  // namespace

StatusExit exit_of(const ShepherdedJob::StartFailure& failure, int64_t time_ms) {
  StatusExit exit;
  exit.time_ms = time_ms;
  exit.message = failure.message;
  exit.outcome = failure.host_at_fault ? "PENDING" : "FAILED";
  if (failure.host_at_fault) return exit;
  exit.exit_code = failure.exit_code;
  exit.why = static_cast<uint32_t>(Why::kLaunch);
  return exit;
}

// The worker does not wait for this sync, because it syncs its own copy before it reports it.
void record_end(ShepherdedJob* job, const Status& records) {
  job->append_status(records);
  job->notify_worker();
  job->sync_status();
}

Shepherding::Shepherding(ShepherdSpec spec, ShepherdedJob* job, const Clocks* clocks)
    : spec_(std::move(spec)), job_(job), clocks_(clocks), start_ms_(now_ms()) {
  if (spec_.job.spec.step != nullptr) earliest_s_ = earliest_timeout_s(spec_.job);
  set_limit(spec_.job.spec.time_limit_s);
  if (job_->needs_polling()) measure_at_ = start_ms_ + kLookMs;
  if (watches_lease()) lease_look_at_ = start_ms_ + kLookMs;
}

bool Shepherding::run(bool reusable) {
  while (!done() && !course_.stuck) {
    const ShepherdedJob::Wakeup wakeup = job_->wait(timeout_ms());
    // A job that has ended keeps its own result, whatever orders have arrived. A job whose lease
    // has expired must not get the signals of other orders and timers.
    take_signals(wakeup);
    reap();
    if (!done()) keep_leases();
    if (wakeup.orders) read_orders();
    if (wakeup.request) take_request(*wakeup.request);
    look_at_start();
    on_time();
  }
  return finish(reusable);
}

int64_t Shepherding::timeout_ms() const {
  const int64_t signal_at = queued_signals_.empty() || paused_ ? kNever : next_signal_at_;
  const int64_t deadline_ms =
      std::min({signal_at, warn_at_, limit_at_, kill_at_, sweep_at_, give_up_at_, measure_at_,
                lease_look_at_, stop_at_, notice_ends_at_});
  return deadline_ms == kNever ? -1 : std::clamp<int64_t>(deadline_ms - now_ms(), 0, kMaxWaitMs);
}

// Users' kills arrive as orders. SIGTERM means that the host or the guard is going away.
void Shepherding::take_signals(const ShepherdedJob::Wakeup& wakeup) {
  if (wakeup.hangup && spec_.leased()) set_paused(true);
  if (!wakeup.terminate) return;
  const bool was_running = !terminating_ && !first_ended_;
  // A shutdown may signal all processes at once, so an exit that is seen only now can be its effect.
  const bool may_share_signal = was_running && !wakeup.guard_died;
  if (!may_share_signal && !poll_script() && course_.end.code == 0 && verdict_ == Verdict::kNone)
    return;
  if (wakeup.guard_died) course_.lost = code::kGuardKilled();
  if (course_.lost.empty() && was_running) course_.lost = code::kShepherdTerminated();
  stop_for_host(spec_.host);
}

void Shepherding::take_request(const stream::StopRequest& request) {
  if (poll_script() && !terminating_) {
    if (request.kind == stream::StopKind::kTimeLimit) stop_at_time_limit();
    if (request.kind == stream::StopKind::kHostLost) {
      course_.lost = code::kStoppedWithStep(request.host);
      stop_for_host(request.host);
    }
  }
  const bool undecided = verdict_ == Verdict::kNone && !first_ended_ && !terminating_;
  job_->answer(undecided ? stream::StopKind::kNone : stop_kind());
}

// ---- start and end ------------------------------------------------------------------------------

void Shepherding::look_at_start() {
  const ShepherdedJob::Start start = job_->look_at_start();
  course_.opened = job_->opened_files();
  if (start == ShepherdedJob::Start::kRuns) record_start();
  if (start == ShepherdedJob::Start::kAsks) {
    asks_to_start_ = true;
    if (!terminating_) keep_leases();
  }
  if (!terminating_ && !paused_ && std::exchange(asks_to_start_, false)) job_->allow_start();
}

void Shepherding::record_start() {
  started_ = true;
  start_ms_ = first_ended_ ? end_ms_ : now_ms();
  set_limit(spec_.job.spec.time_limit_s);
  Status records;
  records.started = job_->describe_start(/*alive=*/!first_ended_);
  records.started->time_ms = clocks_->wall_ms();
  if (done())
    last_records_ = std::move(records);
  else
    publish(records);
}

// There is no sync, because the shepherd must not wait for a disk while its job runs. After a power
// cut, the worker's journal shows that the attempt was launched. A write can block too, so it gets
// a thread if the shepherd has a deadline to keep.
void Shepherding::publish(const Status& records) {
  if (timeout_ms() >= 0) return job_->publish_in_background(records);
  job_->append_status(records);
  job_->notify_worker();
}

void Shepherding::reap() {
  const ShepherdedJob::Reaped reaped = job_->reap();
  none_left_ = reaped.none_left;
  if (reaped.first) {
    first_ended_ = true;
    course_.end = *reaped.first;
    end_ms_ = now_ms();
    look_at_start();
    if (ended_before_kill()) course_.killed = false;
  }
  if (!first_ended_) return;
  limit_at_ = warn_at_ = notice_ends_at_ = kNever;
  // What the job left running ends with it. After a kill, it may use the rest of the grace period.
  if (!done() && kill_at_ == kNever && sweep_at_ == kNever) start_sweep();
}

// Returns whether the first process still runs. Every stop begins with this, so that a script that
// has exited keeps its result, however long ago that was.
bool Shepherding::poll_script() {
  if (!first_ended_) reap();
  return !first_ended_;
}

// Whether a step's tasks had already ended when SIGKILL was sent. This is common, because a script
// that exits right after its last step ends the job, and that kills the job's steps.
bool Shepherding::ended_before_kill() const {
  const JobSpec& spec = spec_.job.spec;
  return killed_outright_ && spec.step != nullptr && spec.options->launch == xce::Launch::kTasks &&
         course_.opened && course_.end.code != 128 + kSigKill;
}

bool Shepherding::finish(bool reusable) {
  if (const auto failure = job_->start_failure(); failure && !terminating_) {
    last_records_.exit = exit_of(*failure, clocks_->wall_ms());
    record_end(job_, last_records_);
    return false;
  }
  StatusExit& exit = last_records_.exit.emplace();
  exit.time_ms = clocks_->wall_ms();
  if (!first_ended_) end_ms_ = now_ms();
  job_->describe_exit(spec_, course_, &exit);
  exit.wall_ms = static_cast<uint64_t>(end_ms_ - start_ms_);
  const bool brief = now_ms() - start_ms_ < kBriefMs;
  record_end(job_, last_records_);
  return reusable && brief && !terminating_ && !spec_.leased();
}

// ---- timers -------------------------------------------------------------------------------------

void Shepherding::on_time() {
  const int64_t now = now_ms();
  if (!paused_ && now >= next_signal_at_) pass_on_next();
  keep_limits(now);
  if (now >= stop_at_) {
    stop_at_ = kNever;
    if (!terminating_) signal_all(kSigStop);
  }
  if (now >= notice_ends_at_ && poll_script()) terminate();
  if (now_ms() >= kill_at_) start_sweep();
  if (now >= sweep_at_) {
    sweep_at_ = now + kSweepMs;
    signal_all(kSigKill);
  }
  if (now >= give_up_at_) course_.stuck = true;
}

void Shepherding::keep_limits(int64_t now_ms) {
  if (now_ms >= warn_at_) {
    warn_at_ = kNever;
    warned_ = true;
    if (gets_slurm_signals() && !suspended_) signal_part(kSigCont, spec_.job.spec.options->warn_to);
    signal_part(spec_.job.spec.warn_signal, spec_.job.spec.options->warn_to);
  }
  if (now_ms >= limit_at_) {
    limit_at_ = warn_at_ = kNever;
    if (poll_script() && !terminating_) stop_at_time_limit();
  }
  if (terminating_ || first_ended_) measure_at_ = kNever;
  if (now_ms < measure_at_) return;
  measure_at_ = now_ms + kLookMs;
  const ShepherdedJob::Excess excess = job_->measure();
  course_.over_memory = excess.memory;
  course_.over_processes = excess.processes;
  if (excess.memory || excess.processes) start_sweep();
}

// A restore brings back an earlier limit. If that is shorter, the present one stays, because ending
// the job could not be undone. A limit that the job never had was set after the restore.
uint32_t Shepherding::limit_for(uint32_t ordered_s, uint64_t restore_id) {
  const uint32_t present_s = spec_.job.spec.time_limit_s;
  earlier_limits_s_.insert(present_s);
  if (std::exchange(limit_restore_id_, restore_id) != restore_id &&
      earlier_limits_s_.count(ordered_s) != 0)
    outdated_limit_s_ = ordered_s;
  if (outdated_limit_s_ != ordered_s) outdated_limit_s_.reset();
  if (!outdated_limit_s_ || ordered_s == 0) return ordered_s;
  return present_s == 0 ? 0 : std::max(present_s, ordered_s);
}

// The limit counts from the job's start, also when it is changed later.
void Shepherding::set_limit(uint32_t seconds) {
  const bool changed = std::exchange(spec_.job.spec.time_limit_s, seconds) != seconds;
  limit_changed_ = limit_changed_ || (changed && started_);
  limit_at_ = warn_at_ = overdue_at_ = kNever;
  if (seconds == 0 || terminating_ || clock_stopped_) return;
  const int64_t end_ms =
      start_ms_ + (int64_t{seconds} + clock_stopped_s_) * 1000 + lease_paused_ms_;
  if (may_outlast_job() && earliest_s_ > seconds) overdue_at_ = end_ms;
  if (paused_) return;
  limit_at_ = end_ms + std::max<int64_t>(int64_t{earliest_s_} - seconds, 0) * 1000;
  if (spec_.job.spec.warn_signal == 0 || warned_) return;
  // A program that starts inside the warning period would die before it could handle the signal.
  if (seconds <= spec_.job.spec.warn_before_s && !limit_changed_) return;
  warn_at_ = std::max(start_ms_, end_ms - int64_t{spec_.job.spec.warn_before_s} * 1000);
}

// ---- leases -------------------------------------------------------------------------------------

// A script's step without tasks has no srun that would end it with the script. Past the limit that
// it has inherited, its job is either out of time or has a new limit, and only the controllers know
// which. So it then runs only while its worker is in contact with them.
bool Shepherding::may_outlast_job() const {
  const Job& job = spec_.job;
  return job.spec.step != nullptr && job.by_verdict &&
         job.spec.options->launch == xce::Launch::kProgram;
}

int64_t Shepherding::lease_left_ms() {
  lease_ = job_->read_lease().value_or(lease_);
  int64_t expiry_ms = spec_.leased() ? lease_.expiry_ms(spec_.short_lease_ms()) : kNever;
  if (now_ms() >= overdue_at_ && !terminating_)
    expiry_ms = std::min(expiry_ms, lease_.confirmed_ms + kOverdueLeaseMs);
  return expiry_ms - clocks_->boot_ms();
}

// Pauses the job while its lease has expired, also during a grace period.
void Shepherding::keep_leases() {
  if (!watches_lease()) return;
  const int64_t left_ms = lease_left_ms();
  if (paused_) read_orders();  // the worker orders its kills before it renews the lease
  if (!paused_ && left_ms <= 0) note_own_stops();
  set_paused(left_ms <= 0 || (paused_ && abandoned_));
  lease_look_at_ = now_ms() + (paused_ ? kPausedLookMs : std::min(kLookMs, left_ms));
}

// A user or the job itself may have stopped some processes. Once the guard may have paused the job,
// they cannot be told from the others.
void Shepherding::note_own_stops() {
  job_->note_stopped_processes();
  keeps_own_stops_ =
      clocks_->boot_ms() < lease_.expiry_ms(spec_.short_lease_ms()) + kShepherdFirstMs;
}

void Shepherding::set_paused(bool paused) {
  if (paused == paused_) return;
  paused_ = paused;
  const bool keeps_stops = !paused && std::exchange(keeps_own_stops_, false);
  if (paused || terminating_ || (!suspended_ && !keeps_stops))
    signal_all(paused ? kSigStop : kSigCont);
  else if (!suspended_)
    job_->continue_other_processes();
  if (first_ended_) return;
  if (paused && !clock_stopped_) paused_at_ms_ = now_ms();
  if (!paused) count_pause();
  set_limit(spec_.job.spec.time_limit_s);
}

// The controllers learn only of whole seconds.
void Shepherding::count_pause() {
  const std::optional<int64_t> since_ms = std::exchange(paused_at_ms_, std::nullopt);
  if (!since_ms || !started_) return;
  const int64_t earlier_s = lease_paused_ms_ / 1000;
  lease_paused_ms_ += now_ms() - std::max(*since_ms, start_ms_);
  Status records;
  records.lease_paused_s = static_cast<uint32_t>(lease_paused_ms_ / 1000);
  if (records.lease_paused_s != earlier_s) publish(records);
}

// Another attempt may run already, so a job whose lease has expired is never continued.
void Shepherding::abandon() {
  abandoned_ = true;
  if (spec_.leased() && (spec_.short_lease_ms() != 0 || lease_left_ms() <= 0)) set_paused(true);
  if (kill_at_ != kNever) kill_at_ = std::min(kill_at_, now_ms() + grace_left_ms());
}

int64_t Shepherding::grace_left_ms() const {
  if (!abandoned_) return spec_.grace_ms();
  return paused_ ? 0 : std::min<int64_t>(spec_.kill_wait_ms, spec_.grace_ms());
}

// ---- orders and signals -------------------------------------------------------------------------

void Shepherding::read_orders() {
  orders_ += job_->read_orders();
  for (size_t end = orders_.find('\n'); end != std::string::npos; end = orders_.find('\n')) {
    const std::string order = orders_.substr(0, end);
    orders_.erase(0, end + 1);
    obey(order);
  }
}

// See orders.h.
void Shepherding::obey(const std::string& order) {
  const std::vector<std::string> words = absl::StrSplit(order, ' ');
  const std::string& verb = words.front();
  const uint32_t argument = number_at(words, 1);
  if (verb == "with-steps") {
    with_steps_ = true;
  } else if (verb == "notice") {
    notice_s_ = argument;
  } else if (verb == "earliest") {
    earliest_s_ = argument;
  } else if (verb == "only-gpu") {
    fault_.only_gpu = true;
  } else if (verb == "cause") {
    cause_ = static_cast<StopCause>(argument);
    if (words.size() > 3 && !words[3].empty()) fault_ = {words[3]};
    if (number_at(words, 2) != 0) abandon();
  } else if (first_ended_) {  // other processes of the job may still be in their grace period
    if (order == "kill 9") start_sweep();
  } else if (verb == "kill" && words.size() > 3) {
    const uint32_t number = number_at(words, 2);
    uint64_t restore_id = 0;
    if (words.size() > 4 && absl::SimpleAtoi(words[4], &restore_id) &&
        std::exchange(signals_restore_id_, restore_id) != restore_id)
      signals_ = 0;
    if (number <= signals_) return;  // a restarted worker repeats some
    signals_ = number;
    queued_signals_.push_back({number, argument, static_cast<SignalTo>(number_at(words, 3))});
    if (!paused_ && now_ms() >= next_signal_at_) pass_on_next();
  } else if (verb == "kill" && words.size() > 1) {
    kill_job(argument);
  } else if (verb == "limit" && words.size() > 1) {
    if (clock_stopped_) own_stops_ms_ += now_ms() - stopped_at_ms_;
    stopped_at_ms_ = now_ms();
    // A restored cluster does not know the pauses after its backup.
    uint64_t restore_id = 0;
    const bool restored = words.size() > 5 && absl::SimpleAtoi(words[5], &restore_id);
    const int64_t own_s = restored ? (own_stops_ms_ + 999) / 1000 : 0;
    clock_stopped_s_ = std::max(number_at(words, 3), static_cast<uint32_t>(own_s));
    clock_stopped_ = number_at(words, 4) != 0;
    set_limit(limit_for(words.size() > 2 ? number_at(words, 2) : argument, restore_id));
  } else if (order == "suspend" || order == "resume") {
    set_suspended(order == "suspend");
  }
}

void Shepherding::kill_job(uint32_t signal) {
  const uint32_t notice_s = std::exchange(notice_s_, 0);
  while (!queued_signals_.empty()) pass_on_next();  // a stop does not wait for them
  if (!poll_script()) {
    if (signal == kSigKill && !done()) start_sweep();
  } else if (signal == kSigKill) {
    course_.killed = course_.killed || !course_.timed_out;
    if (!terminating_) killed_outright_ = true;
    give_verdict(/*in_notice=*/false);
    start_sweep();
    if (cause_ != StopCause::kNone) announce();
  } else if (signal != 0) {
    course_.user_signal = signal;
    signal_all(signal);
  } else if (!terminating_) {
    if (notice_s != 0 && started_ && !suspended_) return give_notice(notice_s);
    course_.killed = !course_.timed_out;
    terminate();
  }
}

// The steps of a job have their own shepherds, which get the order too. A job that consists of tasks
// without a script counts as a step.
void Shepherding::signal_part(uint32_t signal, SignalTo to) {
  const JobSpec& spec = spec_.job.spec;
  if (is_ssh_step(spec_.job)) return;  // a signal for the application would end the logins
  if (to == SignalTo::kSteps && spec.step == nullptr && spec.options->launch != xce::Launch::kTasks)
    return;
  if (to != SignalTo::kScript) return signal_all(signal);
  if (!paused_ || signal != kSigCont) job_->signal_script(signal);
}

void Shepherding::pass_on_next() {
  if (first_ended_) queued_signals_.clear();
  if (queued_signals_.empty()) return;
  const NumberedSignal next = queued_signals_.front();
  queued_signals_.pop_front();
  next_signal_at_ = now_ms() + kSignalGapMs;
  pass_on(next.signal, next.to);
}

// Delivers a signal from the controllers. Unless it is for the script alone, the steps get it too.
void Shepherding::pass_on(uint32_t signal, SignalTo to) {
  const JobSpec& spec = spec_.job.spec;
  // A batch script of Slurm's that dies from the signal has failed, unless that would retry it.
  const bool is_script = spec.step == nullptr && spec.options->launch == xce::Launch::kProgram;
  if (!is_script || !gets_slurm_signals() || spec.recovery->retries != 0)
    course_.user_signal = signal;
  const bool is_forwarded = signal != kSigKill && signal != kSigCont;
  if (spec.step == nullptr && to == SignalTo::kAll && is_forwarded)
    return job_->signal_beside_steps(signal);
  signal_part(signal, to);
}

bool Shepherding::gets_slurm_signals() const {
  return spec_.job.spec.options->slurm && !is_ssh_step(spec_.job);
}

void Shepherding::set_suspended(bool suspended) {
  if (terminating_ || suspended == suspended_) return;
  suspended_ = suspended;
  const bool warns = suspended && gets_slurm_signals();
  stop_at_ = warns ? now_ms() + kStopWaitMs : kNever;
  signal_all(warns ? kSigTstp : suspended ? kSigStop : kSigCont);
  Status records;
  records.changes = {{suspended, clocks_->wall_ms()}};
  publish(records);
}

// ---- stops --------------------------------------------------------------------------------------

// What the stop of this step means for its job, or what the stop of this script means for srun.
stream::StopKind Shepherding::stop_kind() const {
  const JobSpec& spec = spec_.job.spec;
  if (verdict_ == Verdict::kNone) return stream::StopKind::kOther;
  if (cause_ == StopCause::kHostLost && (spec.step == nullptr || !spec.recovery->no_kill))
    return stream::StopKind::kHostLost;
  return course_.timed_out && spec.step == nullptr ? stream::StopKind::kTimeLimit
                                                   : stream::StopKind::kOther;
}

// To be called after poll_script(), and before the first signal of a stop. It does not wait for the
// disk, because only this process can record the end, and without that record the attempt is lost.
void Shepherding::give_verdict(bool in_notice) {
  if (verdict_ == Verdict::kStopping) return;
  verdict_ = in_notice ? Verdict::kInNotice : Verdict::kStopping;
  if (spec_.job.spec.step != nullptr) return job_->mark_tasks(stop_kind());
  if (!spec_.job.by_verdict) return;
  Status records;
  records.stops = {{clocks_->wall_ms(), static_cast<uint32_t>(cause_), fault_.host, in_notice}};
  job_->publish_in_background(records);
}

// The controllers signal the steps once they have this verdict. A script gets no signal, so it keeps
// its own result if it exits now, and the controllers decide whether that counts.
void Shepherding::give_notice(uint32_t notice_s) {
  if (verdict_ != Verdict::kNone) return;  // a restarted worker repeats the order
  notice_ends_at_ = now_ms() + int64_t{notice_s} * 1000;
  give_verdict(/*in_notice=*/true);
  if (spec_.job.spec.options->launch != xce::Launch::kTasks) return;
  course_.killed = true;
  signal_all(kSigTerm);
}

// A job that has had a notice of preemption stays preempted.
void Shepherding::stop_at_time_limit() {
  if (verdict_ == Verdict::kNone) {
    course_.timed_out = true;
    cause_ = StopCause::kTimeLimit;
  }
  terminate();
}

void Shepherding::stop_for_host(const std::string& host) {
  cause_ = StopCause::kHostLost;
  fault_ = {host};
  // An expedited job gets SIGKILL at once, so no SIGSTOP need precede its verdict.
  if (spec_.short_lease_ms() != 0) paused_ = true;
  abandon();
  kill_job(0);
}

void Shepherding::announce() {
  if (std::exchange(announced_, true) || spec_.job.spec.step != nullptr || first_ended_) return;
  job_->announce_stop(spec_, cause_, fault_);
}

void Shepherding::terminate() {
  if (verdict_ == Verdict::kInNotice) course_.killed = true;
  notice_ends_at_ = kNever;
  give_verdict(/*in_notice=*/false);
  const int64_t grace_ms = grace_left_ms();
  // Slurm does not wake a suspended job to end it, because other jobs may have its CPUs.
  const bool stays_stopped =
      clock_stopped_ && gets_slurm_signals() && spec_.job.spec.recovery->grace_s == 0;
  if (grace_ms == 0 || stays_stopped) {
    start_sweep();
    return announce();
  }
  terminating_ = true;
  kill_at_ = now_ms() + grace_ms;
  announce();
  if (gets_slurm_signals()) signal_all(kSigCont);
  job_->signal_stop(with_steps_);
  if (!gets_slurm_signals()) signal_all(kSigCont);  // a stopped process would not notice
}

void Shepherding::start_sweep() {
  terminating_ = true;
  kill_at_ = notice_ends_at_ = kNever;
  job_->kill_cgroup();
  signal_all(kSigKill);
  if (sweep_at_ != kNever) return;
  sweep_at_ = now_ms() + kSweepMs;
  give_up_at_ = now_ms() + kGiveUpMs;
}

void Shepherding::signal_all(uint32_t signal) {
  if (paused_ && signal == kSigCont) {
    keeps_own_stops_ = false;  // the end of the pause sends it
    return;
  }
  job_->signal_all(signal, /*spare_session=*/now_ms() < give_up_at_ - kGiveUpMs + kCloseMs);
}

}  // namespace xce::worker
