// See lifecycle.h. PURE.
#include "worker/lifecycle/lifecycle.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "model/codes/devices.h"
#include "model/codes/reasons.h"
#include "model/codes/restores.h"
#include "model/codes/worker.h"
#include "model/types/packed_step.h"
#include "model/types/pauses.h"
#include "model/types/verdicts.h"

namespace xce::worker {
namespace {

constexpr size_t kMaxTombstones = 65536;
constexpr uint32_t kSignalKill = 9;
// A worker of 0.7 has added this too, and a shepherd ignores a number below the last one.
constexpr uint32_t kRestoredSignalNumbers = 1 << 16;

std::string words(Key key) {
  return "job " + std::to_string(key.job) + " (attempt " + std::to_string(key.attempt) + ")";
}

Report report_of(Key key, NotifyKind kind, int64_t time_ms) {
  Report report;
  report.kind = kind;
  report.job = key.job;
  report.attempt = key.attempt;
  report.time_ms = time_ms;
  return report;
}

// Returns an attempt to the queue whose number a restored cluster has used again.
Report report_reused_number(Key key, const std::string& host, int64_t time_ms) {
  Report report = report_of(key, NotifyKind::kFail, time_ms);
  report.outcome = JobState::kPending;
  report.message = code::kAttemptNumberReused(host);
  return report;
}

const Alloc* part_on(const std::string& host, const Job& job) {
  const auto it = std::find_if(job.allocs.begin(), job.allocs.end(),
                               [&host](const Alloc& alloc) { return alloc.host == host; });
  return it == job.allocs.end() ? nullptr : &*it;
}

}  // namespace

Key job_of_step(const Job& job) {
  const Step* const step = job.spec.step.get();
  return step == nullptr ? Key() : Key{step->job, step->attempt};
}

std::vector<Action> Lifecycle::step(const Event& event, int64_t now_ms) {
  Actions out;
  std::visit([&](const auto& e) { on(e, now_ms, &out); }, event);
  for (Action& action : out) {
    auto* const send = std::get_if<Send>(&action);
    const LocalJob* const local = send ? find({send->report.job, send->report.attempt}) : nullptr;
    if (local != nullptr) send->report.inherited = local->inherited;
  }
  for (const Key key : left_) forget(key);
  left_.clear();
  return out;
}

bool Lifecycle::set_cluster(uint64_t id) {
  if (id == 0 || id == cluster_id_) return false;
  const uint64_t previous = std::exchange(cluster_id_, id);
  for (auto& [key, local] : jobs_) {
    if (local.cluster_id == 0) local.cluster_id = previous;
    local.inherited = local.cluster_id != 0 && local.cluster_id != id;
  }
  if (previous != 0) on(ControllersReset{}, 0, nullptr);
  return previous != 0;
}

const LocalJob* Lifecycle::find(Key key) const {
  auto it = jobs_.find(key);
  return it == jobs_.end() ? nullptr : &it->second;
}

bool Lifecycle::is_new(const Job& job) const {
  return has_hosts(job.state) && part_on(host_, job) != nullptr &&
         newest_seen(job.id) < job.attempt;
}

uint32_t Lifecycle::newest_seen(JobId job) const {
  auto tombstone = tombstones_.find(job);
  uint32_t newest = tombstone == tombstones_.end() ? 0 : tombstone->second;
  for (auto it = jobs_.lower_bound(Key{job, 0}); it != jobs_.end() && it->first.job == job; ++it) {
    if (!it->second.inherited) newest = std::max(newest, it->first.attempt);
  }
  return newest;
}

void Lifecycle::on(const Observed& event, int64_t now_ms, Actions* out) {
  const Job& job = event.job;
  disown_older(job, out);
  const Key key{job.id, job.attempt};
  auto it = jobs_.find(key);
  if (it == jobs_.end()) return observe_unknown(job, now_ms, out);
  LocalJob* const local = &it->second;
  // A restore leaves no attempt STARTING, so this is a new one.
  if (local->inherited && job.state == JobState::kStarting) return displace(key, local, now_ms, out);
  if (has_hosts(job.state)) local->inherited = false;
  observe_known(key, local, job, out);
}

// Both attempts would share a directory. The old one is killed, and the new one is returned to the
// queue, where it gets another number.
void Lifecycle::displace(Key key, LocalJob* local, int64_t now_ms, Actions* out) {
  local->inherited = false;
  local->displaced = local->start_reported = true;
  const bool has_process = local->phase != Phase::kEnded && local->phase != Phase::kElsewhere;
  orphan({key, "a restored cluster has used its number again", true}, local, out);
  if (!has_process) out->push_back(Send{report_reused_number(key, host_, now_ms)});
}

// What still runs here of earlier attempts has been given up by the controller.
void Lifecycle::disown_older(const Job& job, Actions* out) {
  for (auto it = jobs_.lower_bound(Key{job.id, 0});
       it != jobs_.end() && it->first < Key{job.id, job.attempt}; ++it) {
    orphan({it->first, "a newer attempt " + std::to_string(job.attempt) + " exists", true},
           &it->second, out);
  }
}

void Lifecycle::observe_known(Key key, LocalJob* local, const Job& job, Actions* out) {
  if (job.modify_index != 0 && job.modify_index < local->modify_index)
    return;  // overtaken by a newer record
  local->modify_index = job.modify_index;
  if (local->phase == Phase::kEnded) return;
  if (!has_hosts(job.state)) {
    orphan({key, std::string("the controller reports the job as ") + name_of(job.state),
            is_waiting(job.state)},
           local, out);
    return;
  }
  if (is_completing(job)) return orphan({key, "its attempt has ended", true}, local, out);
  // The job only waits for its steps, and may restart at any moment.
  if (job.attempts->outcome != JobState::kPending && local->phase != Phase::kElsewhere)
    return orphan({key, "the controllers have given up its script", true}, local, out);
  if (local->orphan) return;
  take_in(job, local);
  align_limit(key, local, out);
  align_signal(key, local, out);
  align(key, local, out);
}

void Lifecycle::take_in(const Job& job, LocalJob* local) {
  if (job.attempts->lease_ms != 0 || job.attempts->unconfirmed)
    urgent_.insert({job.id, job.attempt});
  local->leased = job.spec.requeue;
  local->cause = job.attempts->stop;
  // At a time limit, the controllers stop the steps only after the script, so srun must pass the
  // SIGTERM on. See stop_steps_with_script().
  local->stops_with_steps = !job.spec.step && local->cause != StopCause::kNone &&
                            !job.reason.is(code::kBeingKilledTimeLimit);
  local->fault = {job.attempts->lost_host, job.reason.is(code::kBeingKilledGpuFailed)};
  local->wanted = job.desired;
  local->wanted_signal = job.kill_signal;
  local->wanted_notice_s = job.attempts->notice_s;
  local->wanted_limit_s = job.spec.time_limit_s;
  if (job.spec.step != nullptr && local->earliest_s != earliest_timeout_s(job)) {
    local->earliest_s = earliest_timeout_s(job);
    local->ordered_limit_s.reset();
  }
  // The shepherd has measured the pauses for its lease itself.
  local->wanted_stops = {finished_pauses_s(job) - job.attempts->lease_paused_s, is_paused(job)};
  lenders_.erase({job.id, job.attempt});
  if (!job.attempts->lent_cpus.empty()) lenders_.insert({job.id, job.attempt});
  // Each restore has its own cluster ID.
  const uint64_t restore_id =
      job.attempts->restored_ms == 0 ? 0 : std::max<uint64_t>(cluster_id_, 1);
  if (std::exchange(local->restore_id, restore_id) != restore_id) {
    local->ordered_signals = 0;
    local->ordered_limit_s.reset();  // the shepherd must learn which limit the backup has
  }
  local->restored_signals = job.attempts->restored_signals;
  local->signals = pending_signals(job);
  local->confirms_signals = !local->signals.empty();
  // Of the signals from before cluster version 0.8, only the last is on record.
  if (local->signals.empty() && job.signals > local->restored_signals)
    local->signals = {{job.signals, job.signal, job.signal_to}};
  const Alloc* const part = part_on(host_, job);
  if (part == nullptr || job.spec.step != nullptr) return;
  local->cpus = part->cpus;
  local->memory_mb = part->memory_mb;
}

void Lifecycle::observe_unknown(const Job& job, int64_t now_ms, Actions* out) {
  if (!is_new(job)) return;  // an old record, or one that we have finished already
  const Key key{job.id, job.attempt};
  LocalJob local;
  local.modify_index = job.modify_index;
  if (is_completing(job)) {  // a step of it may have run the prolog here
    local.phase = Phase::kElsewhere;
    return observe_known(key, &jobs_.emplace(key, local).first->second, job, out);
  }
  take_in(job, &local);
  if (job.allocs.front().host != host_) {  // a job of many hosts runs from its first one
    local.phase = Phase::kElsewhere;
    jobs_.emplace(key, local);
    return;
  }
  local.part_of = job_of_step(job);
  if (job.state != JobState::kStarting) {
    Report report = report_of(key, NotifyKind::kFail, now_ms);
    report.outcome = JobState::kLost;
    report.why = Why::kHostLost;
    report.message = code::kAttemptUnknownToWorker(host_);
    out->push_back(Note{true, words(key) + " should be running on this host, but the worker has no "
                                           "record of it; reporting it as lost"});
    end(key, &jobs_.emplace(key, local).first->second, report, out);
    return;
  }
  const bool too_late = local.part_of.job != 0 && has_ended(local.part_of);
  if (job.desired == Desired::kKill || too_late) {
    Report report = report_of(key, NotifyKind::kFail, now_ms);
    report.outcome = JobState::kKilled;
    report.message = too_late ? code::kJobEndedBeforeStepLaunch() : code::kKilledBeforeLaunch();
    end(key, &jobs_.emplace(key, local).first->second, report, out);
    return;
  }
  local.ordered_limit_s = job.spec.time_limit_s;
  XCE_CHECK(jobs_.count(key) == 0);  // an attempt is launched at most once
  jobs_.emplace(key, local);
  Launch launch{key, job};
  launch.job.spec.step = unpacked(job.spec.step);
  out->push_back(std::move(launch));
}

void Lifecycle::on(const Disowned& event, int64_t, Actions* out) {
  auto it = jobs_.find(event.key);
  if (it != jobs_.end()) orphan(event, &it->second, out);
}

void Lifecycle::orphan(const Disowned& event, LocalJob* local, Actions* out) {
  const Key key = event.key;
  if (local->orphan || local->phase == Phase::kEnded) return;
  if (local->phase == Phase::kElsewhere) {
    local->phase = Phase::kEnded;
    left_.push_back(key);
    abandon_steps(key, out);
    return release(key, {}, out);
  }
  local->orphan = true;
  local->wanted = Desired::kKill;
  // A signal handler must not run beside the next attempt.
  local->wanted_signal = event.superseded ? kSignalKill : 0;
  out->push_back(Note{
      true, words(key) + " is no longer assigned to this host (" + event.why + "); killing it"});
  abandon(key, local, out);
  if (event.superseded) abandon_steps(key, out);
}

void Lifecycle::abandon_steps(Key job, Actions* out) {
  for (const auto& [key, step] : jobs_)
    if (step.part_of == job && step.phase != Phase::kEnded) remains_.insert(key);
  end_steps(job, out);
}

// Unlike other orders to kill, this one is sent even during a grace period, which it ends.
void Lifecycle::abandon(Key key, LocalJob* local, Actions* out) {
  remains_.insert(key);
  local->ordered = Desired::kKill;
  local->ordered_signal = local->wanted_signal;
  Order order;
  order.key = key;
  order.signal = local->wanted_signal;
  order.cause = local->cause != StopCause::kNone ? local->cause : StopCause::kHostLost;
  order.fault = local->cause != StopCause::kNone ? local->fault : HostFault{host_};
  order.abandoned = true;
  out->push_back(order);
}

// The steps of a job that was stopped have its grace period, too.
void Lifecycle::stop_steps(Key job, Actions* out) {
  for (auto& [key, local] : jobs_) {
    if (!(local.part_of == job) || local.phase == Phase::kEnded) continue;
    if (local.wanted == Desired::kKill && local.wanted_signal == kSignalKill) continue;
    local.wanted = Desired::kKill;
    local.wanted_signal = 0;
    align(key, &local, out);
  }
}

// The steps of a job end with it, whether or not a controller is there to say so.
void Lifecycle::end_steps(Key job, Actions* out) {
  for (auto& [key, local] : jobs_) {
    if (!(local.part_of == job) || local.orphan || local.phase == Phase::kEnded) continue;
    local.orphan = true;
    local.wanted = Desired::kKill;
    local.wanted_signal = kSignalKill;
    out->push_back(Note{
        false, "killing " + words(key) + ": it is a step of " + words(job) + ", which has ended"});
    align(key, &local, out);
  }
}

void Lifecycle::release(Key key, Key part_of, Actions* out) {
  const bool is_step = part_of.job != 0;
  if (is_step) out->push_back(Release{key});
  const Key job = is_step ? part_of : key;
  const bool busy = std::any_of(jobs_.begin(), jobs_.end(), [job](const auto& item) {
    return item.second.part_of == job && item.second.phase != Phase::kEnded;
  });
  if (!busy && has_ended(job)) out->push_back(Release{job});
}

bool Lifecycle::has_ended(Key key) const {
  const LocalJob* local = find(key);
  return local != nullptr ? local->phase == Phase::kEnded : newest_seen(key.job) >= key.attempt;
}

void Lifecycle::align(Key key, LocalJob* local, Actions* out) {
  // A job that opens its files may never start: it can be ended before. All else waits for the
  // start.
  const bool started = local->phase == Phase::kRunning || local->phase == Phase::kSuspended;
  if (!started && (local->phase != Phase::kLaunching || local->wanted != Desired::kKill)) return;
  const bool notice_ends = local->ordered_notice_s != 0 && local->wanted_notice_s == 0 &&
                           local->wanted == Desired::kKill;
  if (local->wanted == local->ordered && !notice_ends &&
      (local->wanted != Desired::kKill || local->wanted_signal == local->ordered_signal)) {
    return;
  }
  // An order to end is final: a later "run" cannot take it back. SIGKILL ends its grace period.
  const bool ending = local->ordered == Desired::kKill && local->ordered_signal == 0 && !notice_ends;
  if (ending && (local->wanted != Desired::kKill || local->wanted_signal != kSignalKill)) return;
  Order order;
  order.key = key;
  switch (local->wanted) {
    case Desired::kKill:
      order.control = Control::kKill;
      order.signal = local->wanted_signal;
      order.cause = local->cause;
      order.fault = local->fault;
      order.with_steps = local->stops_with_steps;
      order.notice_s = local->ordered_notice_s = local->wanted_notice_s;
      break;
    case Desired::kSuspend: order.control = Control::kSuspend; break;
    case Desired::kRun: order.control = Control::kResume; break;
  }
  // After a signal that was not meant to end the job, "run" and nothing stopped is no order.
  const bool nothing_to_resume =
      order.control == Control::kResume && local->ordered != Desired::kSuspend;
  local->ordered = local->wanted;
  local->ordered_signal = local->wanted_signal;
  if (!nothing_to_resume) out->push_back(order);
}

// A time limit may be changed while the job runs.
void Lifecycle::align_limit(Key key, LocalJob* local, Actions* out) {
  if (local->phase != Phase::kRunning && local->phase != Phase::kSuspended) return;
  if (local->orphan || local->modify_index == 0) return;  // nothing of it was observed yet
  if (local->ordered_limit_s == local->wanted_limit_s &&
      local->ordered_stops == local->wanted_stops)
    return;
  local->ordered_stops = local->wanted_stops;
  local->ordered_limit_s = local->wanted_limit_s;
  Order order;
  order.key = key;
  order.control = Control::kLimit;
  order.time_limit_s = local->wanted_limit_s;
  order.stops = local->wanted_stops;
  order.earliest_s = local->earliest_s;
  order.restore_id = local->restore_id;
  out->push_back(order);
}

// A signal is an event, not a wish: one that was ordered is over, whatever became of it.
void Lifecycle::align_signal(Key key, LocalJob* local, Actions* out) {
  if (local->phase != Phase::kRunning && local->phase != Phase::kSuspended) return;
  if (local->orphan) return;
  for (const NumberedSignal& each : local->signals) {
    if (each.number <= local->ordered_signals) continue;
    local->ordered_signals = each.number;
    Order order;
    order.key = key;
    order.control = Control::kSignal;
    order.signal = each.signal;
    order.to = each.to;
    // The shepherd may have had a signal of the backup, so that keeps its number.
    order.restore_id = each.number > local->restored_signals ? local->restore_id : 0;
    order.number = each.number + (order.restore_id != 0 ? kRestoredSignalNumbers : 0);
    order.confirms = local->confirms_signals ? each.number : 0;
    out->push_back(order);
  }
}

void Lifecycle::on(const Found& event, int64_t now_ms, Actions* out) {
  LocalJob local;
  local.phase = event.phase;
  local.start_reported = event.start_reported;
  local.stdout_file = event.stdout_file;
  local.stderr_file = event.stderr_file;
  local.part_of = event.part_of;
  local.leased = event.leased;
  local.output_start = event.output_start;
  local.port = event.port;
  local.cluster_id = event.cluster_id;
  if (event.phase == Phase::kSuspended) local.ordered = local.wanted = Desired::kSuspend;
  LocalJob* added = &jobs_.emplace(event.key, local).first->second;
  if (event.phase == Phase::kRunning || event.phase == Phase::kSuspended) {
    report_start(event.key, added, event.started_ms != 0 ? event.started_ms : now_ms, out);
    const bool suspended = event.phase == Phase::kSuspended;
    if (suspended != event.suspend_reported) {
      Report report =
          report_of(event.key, suspended ? NotifyKind::kStop : NotifyKind::kResumed, now_ms);
      report.outcome = suspended ? JobState::kSuspended : JobState::kRunning;
      out->push_back(Send{report});
    }
  }
  if (event.part_of.job != 0 && has_ended(event.part_of)) end_steps(event.part_of, out);
}

void Lifecycle::report_start(Key key, LocalJob* local, int64_t time_ms, Actions* out) {
  if (local->start_reported) return;
  local->start_reported = true;
  Report report = report_of(key, NotifyKind::kStart, time_ms);
  report.outcome = JobState::kRunning;
  report.stdout_file = local->stdout_file;
  report.stderr_file = local->stderr_file;
  report.output_start = local->output_start;
  report.port = local->port;
  out->push_back(Send{report});
}

void Lifecycle::on(const Started& event, int64_t, Actions* out) {
  auto it = jobs_.find(event.key);
  if (it == jobs_.end() || it->second.phase != Phase::kLaunching) return;
  LocalJob* local = &it->second;
  local->phase = Phase::kRunning;
  local->stdout_file = event.stdout_file;
  local->stderr_file = event.stderr_file;
  local->output_start = event.output_start;
  local->port = event.port;
  report_start(event.key, local, event.time_ms, out);
  align_limit(event.key, local, out);
  align_signal(event.key, local, out);
  align(event.key, local, out);
}

void Lifecycle::on(const Suspended& event, int64_t, Actions* out) {
  auto it = jobs_.find(event.key);
  if (it == jobs_.end() || it->second.phase != Phase::kRunning) return;
  it->second.phase = Phase::kSuspended;
  Report report = report_of(event.key, NotifyKind::kStop, event.time_ms);
  report.outcome = JobState::kSuspended;
  out->push_back(Send{report});
}

void Lifecycle::on(const Resumed& event, int64_t, Actions* out) {
  auto it = jobs_.find(event.key);
  if (it == jobs_.end() || it->second.phase != Phase::kSuspended) return;
  it->second.phase = Phase::kRunning;
  Report report = report_of(event.key, NotifyKind::kResumed, event.time_ms);
  report.outcome = JobState::kRunning;
  out->push_back(Send{report});
}

// The number of an orphan may belong to another attempt.
void Lifecycle::on(const Stopping& event, int64_t, Actions* out) {
  const LocalJob* const local = find(event.key);
  if (local == nullptr || local->phase == Phase::kEnded || local->orphan) return;
  Report report = report_of(event.key, NotifyKind::kStopping, event.verdict.time_ms);
  report.stop_cause = static_cast<StopCause>(event.verdict.cause);
  report.stop_host = event.verdict.host;
  report.in_notice = event.verdict.in_notice;
  out->push_back(Send{report});
}

void Lifecycle::on(const LeasePauseEnded& event, int64_t now_ms, Actions* out) {
  const LocalJob* const local = find(event.key);
  if (local == nullptr || local->phase == Phase::kEnded || local->orphan) return;
  Report report = report_of(event.key, NotifyKind::kLeasePause, now_ms);
  report.lease_paused_s = event.total_s;
  out->push_back(Send{report});
}

void Lifecycle::on(const Signalled& event, int64_t now_ms, Actions* out) {
  const LocalJob* const local = find(event.key);
  if (local == nullptr || local->phase == Phase::kEnded || local->orphan) return;
  Report report = report_of(event.key, NotifyKind::kSignalled, now_ms);
  report.signals = event.number;
  out->push_back(Send{report});
}

void Lifecycle::end(Key key, LocalJob* local, Report report, Actions* out) {
  if (local->displaced) report = report_reused_number(key, host_, report.time_ms);
  XCE_CHECK(local->phase != Phase::kEnded);  // an attempt has one final report
  const bool stopped = report.outcome == JobState::kKilled ||
                       report.outcome == JobState::kTimeout || local->ordered_notice_s != 0;
  const bool in_grace = stopped && !local->orphan && local->wanted_signal != kSignalKill;
  local->phase = Phase::kEnded;
  remains_.erase(key);
  report.job = key.job;
  report.attempt = key.attempt;
  report.stdout_file = local->stdout_file;
  report.stderr_file = local->stderr_file;
  out->push_back(Send{std::move(report)});
  if (in_grace) {
    stop_steps(key, out);
  } else {
    end_steps(key, out);
  }
  release(key, local->part_of, out);
}

void Lifecycle::on(const Exited& event, int64_t, Actions* out) {
  auto it = jobs_.find(event.key);
  if (it == jobs_.end() || it->second.phase == Phase::kEnded) return;
  // A shepherd that ended without having started anything could not start the job: that is a
  // failure, not an end.
  const bool ran = it->second.phase != Phase::kLaunching;
  Report report =
      report_of(event.key, ran ? NotifyKind::kFinish : NotifyKind::kFail, event.time_ms);
  report.outcome = event.outcome;
  report.exit_code = event.exit_code;
  report.exit_signal = event.exit_signal;
  report.usage = event.usage;
  report.why = event.why;
  report.message = event.message;
  end(event.key, &it->second, std::move(report), out);
}

void Lifecycle::on(const Vanished& event, int64_t, Actions* out) {
  auto it = jobs_.find(event.key);
  if (it == jobs_.end() || it->second.phase == Phase::kEnded) return;
  Report report = report_of(event.key, NotifyKind::kFail, event.time_ms);
  report.outcome = event.outcome;
  report.message = event.message;
  if (event.outcome == JobState::kLost) report.why = Why::kHostLost;
  out->push_back(Note{true, words(event.key) + ": " + event.message.text()});
  end(event.key, &it->second, std::move(report), out);
}

void Lifecycle::on(const GivenBack& event, int64_t, Actions* out) {
  auto it = jobs_.find(event.key);
  if (it == jobs_.end() || it->second.phase != Phase::kLaunching) return;
  Report report = report_of(event.key, NotifyKind::kFail, event.time_ms);
  report.outcome = JobState::kPending;
  report.why = event.why;
  report.message = event.message;
  out->push_back(
      Note{true, words(event.key) + " was returned to the queue: " + event.message.text()});
  end(event.key, &it->second, std::move(report), out);
}

void Lifecycle::on(const NotLaunched& event, int64_t, Actions*) {
  auto it = jobs_.find(event.key);
  if (it == jobs_.end() || it->second.phase != Phase::kLaunching) return;
  jobs_.erase(it);
  remains_.erase(event.key);
  urgent_.erase(event.key);
  lenders_.erase(event.key);
}

void Lifecycle::on(const FinalConfirmed& event, int64_t, Actions* out) {
  auto it = jobs_.find(event.key);
  if (it == jobs_.end() || it->second.phase != Phase::kEnded) return;
  forget(event.key);
  out->push_back(Remove{event.key});
}

void Lifecycle::on(const ControllersReset&, int64_t, Actions*) {
  tombstones_.clear();
  tombstone_order_.clear();
  for (auto& [key, local] : jobs_) local.modify_index = 0;
}

void Lifecycle::forget(Key key) {
  // Nothing would stop or report an attempt that is forgotten while it runs.
  XCE_CHECK(find(key) == nullptr || find(key)->phase == Phase::kEnded);
  const auto removed = jobs_.extract(key);
  urgent_.erase(key);
  lenders_.erase(key);
  if (removed && removed.mapped().inherited) return;  // its number means nothing in this cluster
  auto [it, added] = tombstones_.emplace(key.job, key.attempt);
  if (!added) {
    it->second = std::max(it->second, key.attempt);
    return;
  }
  tombstone_order_.push_back(key.job);
  if (tombstone_order_.size() > kMaxTombstones) {
    tombstones_.erase(tombstone_order_.front());
    tombstone_order_.pop_front();
  }
}

}  // namespace xce::worker
