#include "e2e/sim/fault_sim/system/log_observer.h"

#include <algorithm>
#include <csignal>
#include <utility>
#include <variant>

#include "controller/service/request.h"
#include "e2e/sim/fault_sim/system/code_checks.h"
#include "e2e/sim/fault_sim/system/gpu_checks.h"
#include "e2e/sim/fault_sim/system/job_maker.h"
#include "e2e/sim/fault_sim/system/outcome_checks.h"
#include "e2e/sim/fault_sim/system/service_checks.h"
#include "e2e/sim/fault_sim/system/signal_checks.h"
#include "model/accounting/inheritance.h"
#include "model/codes/gpu_usage.h"
#include "model/types/attempt_numbers.h"
#include "model/types/attempts.h"
#include "model/types/job_queues.h"
#include "model/types/pauses.h"
#include "model/types/reservation.h"
#include "model/types/verdicts.h"
#include "xce/errnox.h"

namespace xce::sim {
namespace {

template <typename... Kinds>
bool is_one_of_ops(const Op& op) {
  return (std::holds_alternative<Kinds>(op) || ...);
}

SiteRole role_in(const Scene& scene, const Command& command) {
  if (command.who.user == kAdministrator) return SiteRole::kAdministrator;
  const auto found = scene.acted_as.find(&command);
  return found == scene.acted_as.end() ? SiteRole::kUser : found->second;
}

bool is_requeue(JobAction action) {
  return action == JobAction::kRequeue || action == JobAction::kRequeueHold;
}

// Notes whose reservation is over. If an entry of ticks has removed it, they must be stopping.
void check_reservation_ends(Scene& scene, const Entry& entry, const state::Applied& applied) {
  const auto is_tick = [](const Command& one) { return std::holds_alternative<Tick>(one.op); };
  const auto is_removal = [](const Event& one) {
    return std::holds_alternative<ReservationRemoved>(one);
  };
  const bool expired = std::all_of(entry.commands.begin(), entry.commands.end(), is_tick) &&
                       std::any_of(applied.events.begin(), applied.events.end(), is_removal);
  const auto& all = scene.state.reservations();
  for (auto& [id, job] : scene.history.jobs) {
    AttemptFacts* const attempt = job.open_attempt();
    if (attempt == nullptr || attempt->spec.options->reservation.empty()) continue;
    const auto named = all.find(attempt->spec.options->reservation);
    if (named == all.end() || !Timetable(named->second).is_active(scene.state.now_ms()))
      attempt->reservation_ended = true;
    const Job* const record = scene.state.job(id);
    if (expired && record != nullptr && has_hosts(record->state) &&
        record->desired != Desired::kKill)
      scene.findings.broken(Rule::kTimeLimit, attempt->name(), " outlives its reservation");
  }
}

void check_step_limit(Scene& scene, const Job& step) {
  const uint32_t limit_s = step.spec.time_limit_s;
  if (step.spec.name == kShortStepName && (limit_s == 0 || limit_s > kShortStepLimitS))
    scene.findings.broken(Rule::kTimeLimit, "step ", step.id, " asked for ", kShortStepLimitS,
                          " s, but has a limit of ", limit_s, " s");
  const Job* const job = scene.state.job(step.spec.step->job);
  if (step.state == JobState::kTimeout && step.by_verdict &&
      step.spec.step->own_time_limit_s == 0 && job != nullptr &&
      job->attempt == step.spec.step->attempt && lacks_verdict(*job))
    scene.findings.broken(Rule::kHealthyJob, "step ", step.id, " times out before its script");
}

// A recurring job whose attempt has just ended has a successor, unless a user has killed it.
void check_series(Scene& scene, const AttemptFacts& attempt) {
  const auto& jobs = scene.history.jobs;
  if (attempt.spec.options->calendar.empty() || attempt.signalled ||
      !is_ended(jobs.at(attempt.job).record.state))
    return;
  if (std::none_of(jobs.upper_bound(attempt.job), jobs.end(), [&attempt](const auto& later) {
        return later.second.record.spec.name == attempt.spec.name;
      }))
    scene.findings.broken(Rule::kCalendar, "the series of job ", attempt.job,
                          " ends although nobody killed it");
}

void count_placement(Scene& scene, const Job& job) {
  Coverage& coverage = scene.report.coverage;
  const auto is_pooled = [&](const Alloc& alloc) { return scene.pooled.count(alloc.host) != 0; };
  if (std::count_if(job.allocs.begin(), job.allocs.end(), is_pooled) > 1)
    coverage.count(Situation::kWidePoolJob);
  const JobOptions& options = job.spec.options;
  const size_t hosts = job.allocs.size();
  if (hosts == 0) return;  // the same entry has ended it
  if (job.allocs.front().imex_channel != 0) coverage.count(Situation::kImexChannel);
  if (options.max_racks != 0 && hosts > 1) coverage.count(Situation::kMaxRacks);
  if (options.segment != 0 && hosts > options.segment) coverage.count(Situation::kSegments);
  if (!options.parts.empty()) coverage.count(Situation::kParts);
  if (options.heterogeneous) coverage.count(Situation::kHeterogeneous);
  if (options.exclusive_racks) coverage.count(Situation::kExclusiveRacks);
  if (!options.queues.empty() && job.spec.queue != options.queues.front())
    coverage.count(Situation::kOtherQueue);
}

}  // namespace

void LogObserver::applied(const Entry& entry, const state::Applied& applied) {
  check_reason_codes(scene_.findings, applied);
  changes_ = {};
  for (size_t i = 0; i < entry.commands.size(); ++i) {
    if (std::count(applied.repeated.begin(), applied.repeated.end(), i) != 0) continue;
    note_coverage(entry.commands[i].op);
    check_origin(entry.commands[i], applied.results[i]);
    if (applied.results[i].status == 0) accepted(entry.commands[i], applied.results[i]);
  }
  check_reservation_ends(scene_, entry, applied);
  check_services(scene_, applied);
  for (const Event& event : applied.events) {
    const auto* const record = std::get_if<Job>(&event);
    if (record != nullptr && record->spec.step) {
      check_step_limit(scene_, *record);
      scene_.history.jobs.at(record->spec.step->job).has_steps = true;
    }
    if (record == nullptr || record->spec.step) continue;
    for (uint32_t task = 0; task < record->tasks; ++task)
      job_changed(record->tasks == 1 ? *record : part_of(*record, record->id + task, 1));
  }
  if (const int64_t before_ms = std::exchange(cluster_time_ms_, scene_.state.now_ms());
      cluster_time_ms_ < before_ms)
    scene_.findings.broken(Rule::kClusterTime, "cluster time goes back by ",
                           before_ms - cluster_time_ms_, " ms");
  for (const AttemptFacts* const attempt : changes_.released) check_series(scene_, *attempt);
  check_failed_gpus(scene_);
  ledger_.applied(applied, changes_.released);
  const uint64_t charged_before_s = std::exchange(charged_cpu_s_, charged_cpu_s(scene_));
  if (changes_.rules) return;  // the state no longer shows the rules that held for each command
  for (const auto& [id, decided] : changes_.admitted) {
    const Job& record = scene_.history.jobs.at(id).record;
    if (!record.admin_hold && changes_.by_admin.count(id) == 0)
      check_admitted(scene_, record, decided);
    if (decided.requeued && record.spec.priority > 0 && changes_.by_admin.count(id) == 0)
      scene_.findings.broken(Rule::kAdmission, "job ", id,
                             " keeps its priority in a user's requeue");
    if (decided.account && changes_.by_admin.empty() && !changes_.unlimited)
      check_job_count(scene_, record);
  }
  for (const JobId id : changes_.placed)
    if (changes_.by_admin.count(id) == 0) check_placement(scene_, scene_.history.jobs.at(id));
  check_charge(scene_, changes_.released, charged_cpu_s_ - charged_before_s);
}

void LogObserver::note_coverage(const Op& op) {
  Coverage& coverage = scene_.report.coverage;
  if (std::holds_alternative<Tick>(op))
    coverage.operations.insert(static_cast<int>(service::OpCode::kTick));
  else if (std::holds_alternative<HostLost>(op))
    coverage.operations.insert(static_cast<int>(service::OpCode::kHostLost));
  else if (const auto* const job = std::get_if<JobControl>(&op))
    coverage.job_actions.insert(static_cast<int>(job->action));
  else if (const auto* const queue = std::get_if<QueueControl>(&op))
    coverage.queue_actions.insert(static_cast<int>(queue->action));
  else if (const auto* const host = std::get_if<HostControl>(&op))
    coverage.host_actions.insert(static_cast<int>(host->action));
  else if (const auto* const reservation = std::get_if<ReservationControl>(&op))
    coverage.reservation_actions.insert(static_cast<int>(reservation->action));
}

void LogObserver::check_origin(const Command& command, const Result& result) {
  const auto origin = scene_.history.clients_in_jobs.find(Clients::client_of_write(command.op_seq));
  if (origin == scene_.history.clients_in_jobs.end()) return;
  const auto [id, attempt] = origin->second;
  if (result.status == E_XCE_STALE) ++scene_.report.stale_writes;
  if (result.status != 0) return;
  const JobFacts& job = scene_.history.jobs.at(id);
  if (const uint32_t newest = job.attempts.rbegin()->first; attempt != newest)
    scene_.findings.broken(Rule::kStaleWrite, "a write of attempt ", attempt, " of job ", id,
                           " is accepted after attempt ", newest, " was placed");
  else if (job.record.state == JobState::kLost)
    scene_.findings.broken(Rule::kStaleWrite, "a write of job ", id,
                           " is accepted after the job has ended as LOST");
}

// ---- commands -----------------------------------------------------------------------------------

void LogObserver::accepted(const Command& command, const Result& result) {
  const Op& op = command.op;
  const bool by_user = command.who.role == Role::kUser;
  if (const auto* const spec = std::get_if<JobSpec>(&op); spec != nullptr && !spec->step) {
    if (spec->options->defines_service) return;
    const JobId first = result.job + (command.own_array_id ? 1 : 0);
    for (JobId id = first; id < first + result.count; ++id) {
      scene_.history.jobs[id].user_hold = spec->hold;
      scene_.history.jobs[id].touched_by_admin = command.who.user == kAdministrator;
      if (command.who.user != kAdministrator) changes_.admitted[id] = {true, true, true};
    }
    if (command.who.with_roles && role_in(scene_, command) == SiteRole::kAdministrator)
      changes_.unlimited = true;
  } else if (const auto* const control = std::get_if<JobControl>(&op); control != nullptr) {
    if (!by_user) return;
    for (const JobId id : control->ids) accepted_control(command, *control, id, result);
    accepted_downstream(command, *control, result);
  } else if (const auto* const dispatches = std::get_if<Dispatches>(&op)) {
    for (const Eviction& eviction : dispatches->evictions) check_eviction(scene_, eviction);
    for (size_t i = 0; i < dispatches->items.size(); ++i)
      if (result.item_status[i] == 0) placed(dispatches->items[i]);
  } else if (const auto* const correction = std::get_if<LedgerCorrection>(&op)) {
    if (result.count != 0) ledger_.corrected(*correction);
    changes_.rules = true;
  } else if (by_user && is_one_of_ops<QueueControl, PolicyControl, ConfigChange, ReservationControl,
                                      HostControl, LimitControl>(op)) {
    changes_.rules = true;
  }
}

void LogObserver::accepted_downstream(const Command& command, const JobControl& control,
                                      const Result& result) {
  const auto is_in = [](const std::vector<JobId>& ids, JobId id) {
    return std::count(ids.begin(), ids.end(), id) != 0;
  };
  for (const JobId id : control.downstream) {
    const Job& record = scene_.history.jobs.at(id).record;
    if (is_waiting(record.state)) {
      changes_.requeued.insert(id);  // an earlier command of the entry may have started it
    } else {
      accepted_control(command, {{id}, control.action}, id, result);
      scene_.report.coverage.count(Situation::kDownstream);
    }
    for (const Dependency& on : record.spec.dependencies) {
      if (on.kind == DependencyKind::kAfterOk &&
          (is_in(control.ids, on.job) || is_in(control.downstream, on.job)))
        awaited_[id].insert(on.job);
    }
  }
}

void LogObserver::accepted_control(const Command& command, const JobControl& control, JobId id,
                                   const Result& result) {
  const auto found = scene_.history.jobs.find(id);
  if (found == scene_.history.jobs.end() || found->second.record.id == 0) return;
  JobFacts& job = found->second;
  const Identity& who = command.who;
  const SiteRole role = role_in(scene_, command);
  const bool admin = role >= SiteRole::kOperator;
  // check_roles() knows which jobs a coordinator may change.
  if (role == SiteRole::kUser && who.user != job.record.spec.user && result.count != 0)
    scene_.findings.broken(Rule::kPermission, who.user, " changed job ", id, " of another user");
  const AttemptFacts* const attempt = job.open_attempt();
  if (control.action == JobAction::kCheckpoint &&
      (attempt == nullptr || attempt->count != control.attempt))
    scene_.findings.broken(Rule::kStaleWrite, "attempt ", control.attempt, " of job ", id,
                           " stores a checkpoint although it is not running");
  if (control.modify.account.get() == kUnknownAccount && result.count != 0 &&
      job.record.spec.account.get() != kUnknownAccount &&
      scene_.state.policies().count(association_key(job.record.spec.account)) != 0)
    scene_.findings.broken(Rule::kAdmission, "job ", id, " moves to an unknown account");
  job.changed = scene_.world.now();
  accepted_order(job, control, admin);
  if (control.action == JobAction::kKill && control.signal >= kFirstUserSignal &&
      result.count != 0 && job.open_attempt() != nullptr)
    job.open_attempt()->signals_sent.push_back(static_cast<int>(control.signal));
  if (is_requeue(control.action)) changes_.requeued.insert(id);
  if (is_requeue(control.action)) awaited_.erase(id);
  if (admin) {
    changes_.by_admin.insert(id);
    job.touched_by_admin = job.touched_by_admin || control.modify_mask != 0;
  } else if (is_requeue(control.action) && is_ended(job.record.state)) {
    changes_.admitted[id] = {true, true, true, true, who.user != job.record.spec.user};
  } else if (control.action == JobAction::kModify && is_waiting(job.record.state)) {
    Decided& decided = changes_.admitted[id];
    const JobSpec &from = job.record.spec, &to = control.modify;
    const auto stays = [&](const char* name) {
      return names_queue(from, name) && names_queue(to, name);
    };
    const bool moves = (control.modify_mask & bit_of(JobChange::queue)) != 0 &&
                       std::none_of(std::begin(kQueueNames), std::end(kQueueNames), stays);
    const bool sets_time = (control.modify_mask & bit_of(JobChange::time_limit_s)) != 0 &&
                           (from.options->queues.empty() || from.time_limit_s != to.time_limit_s);
    decided.queue = decided.queue || moves;
    decided.time_limit = decided.time_limit || moves || sets_time;
  }
}

void LogObserver::accepted_order(JobFacts& job, const JobControl& control, bool admin) {
  AttemptFacts none;
  AttemptFacts& attempt = job.open_attempt() != nullptr ? *job.open_attempt() : none;
  switch (control.action) {
    case JobAction::kKill:
      attempt.host_set_down = attempt.host_set_down || !control.failure.empty();
      if (!control.failure.empty()) return;
      attempt.signalled = true;
      if (control.signal != 0 && control.signal != SIGKILL) return;
      attempt.cancelled = scene_.world.now();
      job.admin_kill = job.admin_kill || (admin && &attempt != &none);
      return;
    case JobAction::kHold: (admin ? job.admin_hold : job.user_hold) = true; return;
    case JobAction::kRelease:
      job.released_early = job.released_early || job.record.awaits_earlier_run;
      job.user_hold = false;
      job.admin_hold = job.admin_hold && !admin;
      return;
    case JobAction::kSuspend:
      attempt.suspended = true;
      job.admin_suspension = job.admin_suspension || admin;
      return;
    case JobAction::kResume: job.admin_suspension = job.admin_suspension && !admin; return;
    case JobAction::kRequeue:
    case JobAction::kRequeueHold:
      attempt.requeued = true;
      job.user_hold = control.action == JobAction::kRequeueHold;
      if (admin) job.admin_hold = job.admin_suspension = job.admin_kill = false;
      return;
    default: return;
  }
}

void LogObserver::placed(const Dispatch& dispatch) {
  JobFacts& job = scene_.history.jobs.at(dispatch.job);
  const auto [it, fresh] = job.attempts.try_emplace(dispatch.attempt);
  if (!fresh) return;
  AttemptFacts& attempt = it->second;
  attempt.job = dispatch.job;
  attempt.number = dispatch.attempt;
  attempt.count = dispatch.attempt - job.given_back;
  attempt.signals_sent = std::exchange(job.signals_owed, {});
  attempt.signalled = !attempt.signals_sent.empty();
  if (attempt.signalled) scene_.report.coverage.count(Situation::kMovedSignal);
  attempt.spec = scene_.state.job(dispatch.job)->spec;
  attempt.placed = scene_.world.now();
  attempt.shortest_limit_s = attempt.longest_limit_s = attempt.spec.time_limit_s;
  for (const Alloc& alloc : dispatch.allocs) {
    attempt.hosts.push_back(alloc.host);
    attempt.cpus += alloc.cpus;
  }
  if (!dispatch.queue.empty() && has_hosts(scene_.state.job(dispatch.job)->state) &&
      attempt.spec.queue != dispatch.queue)
    scene_.findings.broken(Rule::kAdmission, "job ", dispatch.job, " was placed in queue ",
                           dispatch.queue, ", but runs in ", attempt.spec.queue);
  for (const JobId input : awaited_[dispatch.job])
    scene_.findings.broken(Rule::kEarlyRepeat, "job ", dispatch.job, " starts before job ", input,
                           ", with which it was requeued, has completed");
  if (job.admin_hold)
    scene_.findings.broken(Rule::kAdminOrder, "job ", dispatch.job,
                           " starts although an administrator holds it");
  else if (job.user_hold)
    scene_.findings.broken(Rule::kUserHold, "job ", dispatch.job, " starts although it is held");
  count_placement(scene_, *scene_.state.job(dispatch.job));
  changes_.placed.insert(dispatch.job);
  scene_.on_moment(Moment::kPlaced, dispatch.job);
}

// ---- records ------------------------------------------------------------------------------------

void LogObserver::job_changed(const Job& record) {
  JobFacts& job = scene_.history.jobs[record.id];
  const Job before = std::exchange(job.record, record);
  const bool is_new = before.id == 0, was_open = job.open_attempt() != nullptr;
  if (is_new || before.state != record.state || before.reason != record.reason)
    scene_.world.tell(absl::StrCat("job ", record.id, " attempt ", record.attempt, " is ",
                                   name_of(record.state), " ", record.reason.text()));
  if (record.reason.is(code::kWaitingForImexChannel) && before.reason != record.reason)
    scene_.report.coverage.count(Situation::kImexWait);
  if (is_new) check_successor(record);
  if (was_open) attempt_changed(job, *job.open_attempt());
  if (!was_open && before.attempts->assumed_ms != 0 && record.attempts->assumed_ms == 0 &&
      is_ended(record.state) && !record.allocs.empty())
    check_late_result(scene_, job.attempts.rbegin()->second, record);
  const bool requeued = changes_.requeued.count(record.id) != 0;
  if (is_ended(before.state) && !is_ended(record.state) && !requeued)
    scene_.findings.broken(Rule::kUnaskedRestart, "job ", record.id, " was ", name_of(before.state),
                           ", and is ", name_of(record.state), " although nobody requeued it");
  if (is_ended(record.state)) job.signals_owed.clear();
  if (record.state == JobState::kCompleted)
    for (auto& [id, inputs] : awaited_) inputs.erase(record.id);
  if (is_ended(record.state) && record.state != JobState::kKilled) job.admin_hold = false;
  if (record.state == JobState::kPending && (is_new || before.state != record.state)) {
    job.changed = scene_.world.now();
    scene_.on_moment(Moment::kPending, record.id);
  }
}

void LogObserver::attempt_changed(JobFacts& job, AttemptFacts& attempt) {
  const Job& record = job.record;
  const uint64_t now = scene_.world.now();
  const uint64_t stopped_at = std::exchange(attempt.clock_stopped_at, is_paused(record) ? now : 0);
  if (stopped_at != 0) attempt.clock_stopped_for += now - stopped_at;
  if (stopped_at == 0 && is_paused(record)) ++attempt.clock_stops;
  if (attempt.decided == 0 && (is_completing(record) || !has_hosts(record.state)))
    attempt.decided = now;
  if (has_hosts(record.state)) {
    note_gpus(attempt, record);
    if (record.desired == Desired::kKill && record.attempts->notice_s == 0)
      attempt.notice_ended = true;
    if (record.attempt == attempt.number) check_hosts_of_parts(scene_, attempt, record);
    const uint32_t limit_s = record.spec.time_limit_s;
    attempt.shortest_limit_s =
        attempt.shortest_limit_s == 0 ? limit_s : std::min(attempt.shortest_limit_s, limit_s);
    if (attempt.longest_limit_s != 0)
      attempt.longest_limit_s = std::max(attempt.longest_limit_s, limit_s);
    if (record.desired == Desired::kKill && attempt.stop_ordered == 0) {
      attempt.stop_ordered = now;
      scene_.on_moment(Moment::kStopping, record.id);
    }
    if (record.desired == Desired::kRun && (job.admin_suspension || job.admin_kill))
      scene_.findings.broken(Rule::kAdminOrder, "job ", record.id,
                             " continues although an administrator has stopped it");
    return;
  }
  attempt.released = now;
  if (const std::vector<Attempt> all = attempts_of(record);
      all.empty() || attempt_id(all.back()) != attempt.number) {
    ++job.given_back;
    job.signals_owed = attempt.signals_sent;
  }
  changes_.released.push_back(&attempt);
  // If the same entry requeued the job, that may have been after its end.
  const bool undone = job.admin_kill || (job.admin_suspension && attempt.requeued);
  if (undone && record.state == JobState::kPending && changes_.requeued.count(record.id) == 0)
    scene_.findings.broken(Rule::kAdminOrder, "job ", record.id,
                           " is pending again although an administrator has stopped it");
  job.admin_kill = job.admin_suspension = false;
  check_outcome(scene_, attempt, record);
  scene_.on_moment(Moment::kEnded, record.id);
}

void LogObserver::check_successor(const Job& record) {
  if (record.spec.options->calendar.empty()) return;
  for (auto& [id, other] : scene_.history.jobs) {
    if (id >= record.id || other.record.spec.name != record.spec.name) continue;
    scene_.history.jobs.at(record.id).touched_by_admin = other.touched_by_admin;
    const Execution* const script =
        other.attempts.empty() ? nullptr : other.attempts.rbegin()->second.script();
    if (script != nullptr && script->running() && record.state == JobState::kPending)
      scene_.findings.broken(Rule::kSuccessor, "job ", record.id,
                             " may start while its previous run, ", "job ", id, ", still runs on ",
                             script->host);
  }
}

}  // namespace xce::sim
