#include "controller/state/operations/commands/control.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/state/operations/commands/control_request.h"
#include "controller/state/operations/commands/effects.h"
#include "controller/state/operations/commands/orders.h"
#include "controller/state/operations/commands/revival.h"
#include "controller/state/operations/commands/submit.h"
#include "controller/state/operations/jobs/admission/admission.h"
#include "controller/state/operations/jobs/admission/base_release_0_4.h"
#include "controller/state/operations/jobs/admission/card_types.h"
#include "controller/state/operations/jobs/admission/dependency_cycles.h"
#include "controller/state/operations/jobs/admission/enlargement.h"
#include "controller/state/operations/jobs/admission/given_tasks.h"
#include "controller/state/operations/jobs/admission/mistakes.h"
#include "controller/state/operations/jobs/admission/total_gpus.h"
#include "controller/state/operations/jobs/attempts/after_end.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/attempts.h"
#include "controller/state/operations/jobs/attempts/lost_hosts.h"
#include "controller/state/operations/jobs/attempts/moves.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/jobs/attempts/recovery.h"
#include "controller/state/operations/jobs/attempts/signals.h"
#include "controller/state/operations/jobs/steps/failed_tasks.h"
#include "controller/state/operations/jobs/steps/steps.h"
#include "controller/state/operations/site/charges.h"
#include "controller/state/operations/site/limits.h"
#include "controller/state/operations/site/queues.h"
#include "controller/state/tables/denial.h"
#include "controller/state/tables/roles.h"
#include "model/codes/access.h"
#include "model/codes/bounded_work.h"
#include "model/codes/jobs.h"
#include "model/codes/parts.h"
#include "model/codes/reasons.h"
#include "model/codes/requeues.h"
#include "model/codes/rights.h"
#include "model/codes/service.h"
#include "model/fit/parts.h"
#include "model/types/job_queues.h"
#include "model/types/size.h"
#include "model/types/verdicts.h"
#include "submission/sheet/sheet_rows.h"

namespace xce::state {
namespace controls {
namespace {

constexpr uint32_t kPriority = bit_of(JobChange::priority);
constexpr uint32_t kTimeLimit = bit_of(JobChange::time_limit_s);
constexpr uint32_t kName = bit_of(JobChange::name);
constexpr uint32_t kQueue = bit_of(JobChange::queue);
constexpr uint32_t kMemory = bit_of(JobChange::memory_mb);
constexpr uint32_t kMemoryPerCpu = bit_of(JobChange::memory_per_cpu_mb);
constexpr uint32_t kHolders = bit_of(JobChange::account) | bit_of(JobChange::qos);
constexpr uint32_t kFirstChanges = kPriority | kTimeLimit | kName | kQueue;  // of release 0.2
constexpr uint32_t kChanges03 = (bit_of(JobChange::max_nodes) << 1) - 1;
// What else of a job can be changed while it runs.
constexpr uint32_t kWhileRunning = kPriority | kTimeLimit | kName | bit_of(JobChange::comment) |
                                   bit_of(JobChange::array_limit) |
                                   bit_of(JobChange::admin_comment);
constexpr uint32_t kInParts = bit_of(JobChange::nodes) | bit_of(JobChange::max_nodes) |
                              bit_of(JobChange::cpus) | bit_of(JobChange::memory_mb) |
                              bit_of(JobChange::gres) | bit_of(JobChange::features);
// These decide which files the job writes as its owner.
constexpr uint32_t kFileNames = kName | bit_of(JobChange::stdout_path) |
                                bit_of(JobChange::stderr_path) | bit_of(JobChange::work_dir);
constexpr uint32_t kSignalKill = 9;
constexpr uint32_t kSignalContinue = 18;
constexpr size_t kMaxChecked = 500;
constexpr size_t kMaxCheckedAsUnit = 10'000;
constexpr size_t kMaxRefusalsTold = 3;

const Orders& orders(const Request& request) {
  return request.follows(rule::kHoldFlags) ? kOrders : kOrdersOf04;
}

// A user with an administrator's token can still requeue their own job without that token.
bool kills_as_administrator(const Request& request, const Job& job) {
  return request.follows(rule::kHoldFlags) && is_administrator(request) &&
         request.command.who.user != job.spec.user;
}

// Of the person who asks; see Job::ended_by.
uint32_t ender(const Identity& who) {
  return who.role == Role::kUser || !who.user.empty() ? who.uid + 1 : 0;
}

bool all_hosts_unreachable(const ApplyContext& context, const Job& job) {
  return std::all_of(job.allocs.begin(), job.allocs.end(), [&](const Alloc& alloc) {
    const Host* host = context.tables.hosts.find(alloc.host);
    return host == nullptr || host->state >= HostState::kUnreachable;
  });
}

Verdict signal(const Request& request, const Tasks& of) {
  if (is_waiting(of.job.state)) return refused(of, code::kCannotSignalWaitingJob);
  if (request.control.signal == kSignalContinue ||
      !owners_have_rights_of_04(request.context.tables))
    if (Verdict no = check_admin_suspend(request, of); no.status) return no;
  const bool has_steps = !request.context.tables.jobs.steps_of(of.first).empty();
  const SignalTo to = request.control.signal_to;
  // Steps are told by control_steps; tasks without a script are what steps are elsewhere.
  if (to == SignalTo::kSteps && !of.job.spec.step && of.job.spec.options->launch != Launch::kTasks)
    return has_steps ? changed() : unchanged(code::kJobHasNoSteps(label(of)));
  if (request.is_dry()) return changed();
  send_signal(request.context, own(request, of), request.control.signal, to);
  return changed();
}

// Stops a running job or step. What runs on unreachable hosts ends at once.
Verdict cancel(const Request& request, Job& job, bool requeue_dropped) {
  const bool admin = kills_as_administrator(request, job);
  // The owner cannot give a job a grace period that an administrator's order has denied it.
  const bool denied = job.admin_suspend || (job.admin_kill && job.kill_signal == kSignalKill);
  const uint32_t signal = denied && !admin ? kSignalKill : request.control.signal;
  // If the controllers are stopping a run of a recurring job, a user's kill still ends the series.
  const bool ends_series = request.follows(rule::kSeriesContinues) && job.ended_by == 0 &&
                           request.ender != 0 && !job.spec.options->calendar.empty();
  if (job.attempts->stop == StopCause::kCancelled && job.kill_signal == signal &&
      !requeue_dropped && !ends_series && (!admin || job.admin_kill))
    return unchanged();
  job.admin_kill = job.admin_kill || admin;
  job.desired = Desired::kKill;
  job.ended_by = request.ender;
  job.kill_signal = signal;
  job.reason = request.reason(code::kBeingKilledByUser);
  stop_attempt(request.context, job, StopCause::kCancelled);
  abandon_cancelled(request.context, job);
  return changed();
}

Verdict kill(const Request& request, const Tasks& of) {
  if (is_ended(of.job.state))
    return unchanged(code::kJobAlreadyEnded(label(of), name_of(of.job.state)));
  // Before 0.8, a signal for the whole job ended one that was waiting.
  if (is_event(request) && (request.follows(rule::kPendingSignals) || !is_waiting(of.job.state) ||
                            request.control.signal_to != SignalTo::kAll))
    return signal(request, of);
  if (request.is_dry()) return changed();
  if (is_waiting(of.job.state)) {  // why it waited, it keeps
    Job& job = own(request, of);
    job.ended_by = request.ender;
    job.admin_kill = kills_as_administrator(request, job);
    end_job(request.context, job, JobState::kKilled, request.context.now_ms,
            request.reason(code::kKilledWhileWaiting));
    return changed();
  }
  const bool dropped = request.context.tables.requeue_wanted.erase(of.first) != 0;
  const uint32_t signal = request.control.signal;
  Job& job = own(request, of);
  job.why = Why::kNone;
  if (request.context.tables.follows(rule::kAttempts)) return cancel(request, job, dropped);
  // Nobody else can end a job whose host is gone for good. Should the host come back, its worker
  // finds that the job has ended and kills what still runs.
  if (signal == 0 && all_hosts_unreachable(request.context, job)) {
    const std::string host = job.allocs.front().host;
    job.desired = Desired::kKill;
    job.ended_by = request.ender;
    end_job(request.context, job, JobState::kKilled, request.context.now_ms,
            code::kKilledOnUnreachableHost(request.who, host));
    return changed();
  }
  if (job.desired == Desired::kKill && job.kill_signal == signal && !dropped) return unchanged();
  job.desired = Desired::kKill;
  job.ended_by = request.ender;
  job.kill_signal = signal;
  job.reason = request.reason(code::kBeingKilledByUser);
  request.context.touch(job);
  return changed();
}

// Whether every asked for modification is right for the job; nothing is changed unless all are.
Verdict check_modify(const Request& request, const Tasks& of) {
  const Job& job = of.job;
  const uint32_t mask = request.control.modify_mask;
  const JobSpec& to = request.control.modify;
  if (is_ended(job.state)) return refused(of, code::kCannotModifyEndedJob);
  if ((mask & bit_of(JobChange::array_limit)) &&
      (job.array_id == 0 || !request.control.whole_array))
    return refused(code::kArrayLimitNeedsWholeArray());
  if ((mask & bit_of(JobChange::admin_comment)) && !may_exceed_limits(request))
    return refused(code::kAdminCommentChangeNeedsAdmin());
  if ((mask & kQueue) && !is_waiting(job.state)) return refused(of, code::kCannotMoveStartedJob);
  if ((mask & ~kWhileRunning) && (!is_waiting(job.state) || job.spec.step))
    return refused(of, code::kChangeNeedsWaitingJob);
  if ((!job.spec.options->parts.empty() && (mask & kInParts)) ||
      (job.spec.options->heterogeneous && (mask & kMemoryPerCpu)) ||
      ((mask & (kQueue | kMemoryPerCpu)) && fit::has_part_queues(job.spec)))
    return refused(code::kPartsCannotBeModified(label(of)));
  const std::string& name = mask & kQueue ? to.queue : job.spec.queue;
  const auto queue = request.context.tables.queues.find(name);
  if (queue == request.context.tables.queues.end())
    return refused_without_why(refuse(code::kNoSuchQueue(name)));
  // From 0.5 on, admit() checks this.
  const bool check_move = name != job.spec.queue && !request.follows(rule::kAdmitOnEveryRoute);
  if (check_move && !queue->second.open)
    return refused_without_why(refuse(code::kQueueClosed(name)));
  if (check_move) {
    if (Result r = check_grace(queue->second, job.spec); r.status) return refused_without_why(r);
    if (Result r = check_access(queue->second, request.command.who, job.spec.user); r.status)
      return refused_without_why(r);
    if (Result r = check_pending(request.context.tables, queue->second, job.spec.user, of.count);
        r.status)
      return refused_without_why(r);
  }
  // admit() checks the time limit of a job that waits in several queues.
  const bool several = waits_in_queues(job) || ((mask & kQueue) && !to.options->queues.empty());
  const uint32_t max_s = several ? 0 : queue->second.max_time_s;
  const uint32_t time_s = mask & kTimeLimit ? to.time_limit_s : job.spec.time_limit_s;
  if ((mask & (kTimeLimit | kQueue)) && max_s && (time_s == 0 || time_s > max_s) &&
      !may_exceed_limits(request)) {
    return refused(time_s == 0 ? code::kNewTimeUnlimited(name, max_s, label(of))
                               : code::kNewTimeOverQueueLimit(name, max_s, label(of), time_s));
  }
  const uint32_t old_s = job.spec.time_limit_s;
  const bool more = old_s != 0 && (time_s == 0 || time_s > old_s);
  if ((mask & kTimeLimit) && more && !is_waiting(job.state) && !may_exceed_limits(request))
    return refused(code::kMoreTimeNeedsAdmin(label(of)));
  if ((mask & kPriority) && to.priority > std::max(0, job.spec.priority) &&
      !may_exceed_limits(request) && request.follows(rule::kPrivilegedPriority))
    return refused(code::kPriorityChangeNeedsAdmin(to.priority, label(of)));
  return {};
}

bool needs_admission(const Request& request, const Job& job) {
  const uint32_t mask = request.control.modify_mask;
  if (mask & ~kWhileRunning) return request.follows(rule::kJobChangesOf03);
  return request.follows(rule::kAdmitOnEveryRoute) && (mask & kTimeLimit) &&
         is_waiting(job.state) && !job.spec.step;
}

Result check_size_with(Job job, const JobSpec& spec) {
  job.spec = spec;
  return check_size(job);
}

// Call after a change. An administrator may give a job more time than its queue allows.
void note_who_set_time_limit(const Request& request, Job& job) {
  const bool admin = may_exceed_limits(request);
  if (request.follows(rule::kAdminTimeLimit) && !job.spec.step &&
      (request.control.modify_mask & (kTimeLimit | kQueue)) &&
      admin != job.attempts->admin_time_limit)
    edit_attempts(job, [admin](AttemptLog& log) { log.admin_time_limit = admin; });
}

// The job's request after the change, without the values that the change makes obsolete.
JobSpec changed_spec(const Request& request, const Job& job) {
  const uint32_t mask = request.control.modify_mask;
  JobSpec spec = with_changes(job.spec, request.control.modify, mask);
  drop_replaced_totals(mask, spec);
  if (mask & bit_of(JobChange::requeue)) settle_requeue_flag(request.context.tables, spec);
  if (spec.step != nullptr && (mask & kTimeLimit) && request.follows(rule::kOwnStepLimits)) {
    auto step = std::make_shared<Step>(*spec.step);
    step->own_time_limit_s = spec.time_limit_s;
    spec.step = std::move(step);
  }
  if (!request.follows(rule::kTasksFollowNodes)) return spec;
  if ((mask & (kMemory | kMemoryPerCpu)) == kMemoryPerCpu && spec.options->memory_per_cpu_mb != 0)
    spec.memory_mb = 0;
  settle_changed_tasks(request.context.tables, job, request.control, spec);
  return spec;
}

// The checks of a submission that only a change of a job that is going to wait can break.
Result settle_changed_job(const Request& request, const Tasks& of, JobSpec& spec) {
  const Tables& tables = request.context.tables;
  if (!request.follows(rule::kCheckChangedJobs) || has_hosts(of.job.state) || spec.step) return {};
  if ((request.control.modify_mask & bit_of(JobChange::dependencies)) &&
      waits_for_itself(tables, spec, of.job, of.first, of.count))
    return refuse(code::kCircularDependency(label(of)));
  return spec.time_limit_s == of.job.spec.time_limit_s ? Result() : settle_warning(tables, spec);
}

// Applies the request limit `bytes` to a change. Small requests are exempt, so that users at their
// limit can still make ordinary changes.
Result check_growth(const Request& request, const JobSpec& before, const JobSpec& spec) {
  constexpr size_t kFreeBytes = 16 << 10;
  if (!request.follows(rule::kCheckEnlargedJobs)) return {};
  const size_t bytes = encoded_bytes(spec, false);
  const size_t counted = request.follows(rule::kDependencyMemory) ? spec.dependencies.size() : 0;
  if (bytes + counted * kDependencyBytes <= kFreeBytes) return {};
  const size_t earlier_bytes = encoded_bytes(before, false);
  const size_t dependencies = counted - std::min(counted, before.dependencies.size());
  if (bytes <= earlier_bytes && dependencies == 0) return {};
  return check_limits(request.context.tables, request.command.who, spec.user,
                      {0, bytes - std::min(bytes, earlier_bytes), dependencies});
}

// For an admitted change. Refuses to enlarge a job that has more time than its queue allows, and
// takes a raised priority from an enlarged one. A success may have a message.
Result end_exceptions(const Request& request, const Tasks& of, JobSpec& spec) {
  const bool has_own_time = of.job.attempts->admin_time_limit;
  if (!request.follows(rule::kCheckEnlargedJobs) || (spec.priority <= 0 && !has_own_time) ||
      may_exceed_limits(request) || !is_waiting(of.job.state) || spec.step ||
      !is_enlarged(of.job.spec, spec, request.control.modify_mask))
    return {};
  const Queue* const queue = queue_with_less_time(request.context.tables, spec);
  if (has_own_time && queue != nullptr) {
    const uint32_t max_s = queue->max_time_s, time_s = spec.time_limit_s;
    return refuse(time_s == 0
                      ? code::kNewTimeUnlimited(queue->name, max_s, label(of))
                      : code::kNewTimeOverQueueLimit(queue->name, max_s, label(of), time_s));
  }
  Result result;
  if (spec.priority > 0) result.message = code::kRaisedPriorityLost(label(of), spec.priority);
  spec.priority = std::min(spec.priority, 0);
  return result;
}

Verdict modify(const Request& request, const Tasks& of) {
  const uint32_t mask = request.control.modify_mask;
  Verdict verdict = check_modify(request, of);
  if (verdict.status) return verdict;
  JobSpec spec = changed_spec(request, of.job);
  if (mask & bit_of(JobChange::begin_ms)) wait_for_calendar(request.context.now_ms, spec);
  if (request.follows(rule::kJobChangesOf03) && (mask & ~kWhileRunning)) {
    if (++*request.checked > kMaxChecked)
      return refused(code::kTooManyJobsToModify(kMaxChecked, label(of)));
    if (Result r = check_change(request.context.tables, spec, &request.workers_release); r.status)
      return refused(r);
  }
  if (Result r = settle_changed_job(request, of, spec); r.status) return refused(r);
  Result admitted;
  if (needs_admission(request, of.job)) {
    const bool counts = (mask & kHolders) || request.follows(rule::kAdmitOnEveryRoute);
    const Admission admission{Route::kModify, request.command.who, counts ? of.count : 0,
                              &of.job.spec};
    admitted = admit_next(request, of, admission, spec);
    if (admitted.status) return refused(admitted);
  }
  if (request.follows(rule::kAdmitOnEveryRoute) && (mask & ~kWhileRunning)) {
    if (Result r = check_size_with(of.job, spec); r.status) return refused(r);
    if (Result r = check_growth(request, of.job.spec, spec); r.status) return refused(r);
  }
  const Result ended = end_exceptions(request, of, spec);
  if (ended.status) return refused(ended);
  CodedText notice = ended.message;
  if (request.follows(rule::kCheckEnlargedJobs) && !admitted.message.empty())
    notice = extended(notice, admitted.message);
  if (request.is_dry()) return {true, 0, std::move(notice)};
  Job& job = own(request, of);
  if (mask & kTimeLimit) keep_charge_so_far(request.context, job);
  request.context.tables.jobs.set_spec(job, std::move(spec));
  if (request.follows(rule::kCheckDecisions)) ++job.version;
  if (mask & bit_of(JobChange::dependencies))
    job.eligible_ms = job.spec.dependencies.empty() && job.state == JobState::kPending
                          ? request.context.now_ms
                          : 0;
  if ((mask & ~kFirstChanges) && job.state == JobState::kPending) {  // the scheduler tells anew
    job.why = why_waits(job.spec, request.context.now_ms);
    job.reason.clear();
  }
  note_who_set_time_limit(request, job);
  if ((mask & kTimeLimit) && has_hosts(job.state)) {
    limit_steps(request.context, job);
    outdate_budget_decisions(request.context, job.spec);
  }
  request.context.touch(job);
  return {true, 0, std::move(notice)};
}

// Gives the job the script, arguments and variables of the request.
Result replace_body(const Request& request, const Tasks& of, Job& job) {
  if (!request.control.script.empty() && job.spec.body->script.empty())
    return refuse(code::kRequeueHasNoScript(label(of)));
  if (request.old_body != job.spec.body) {
    request.old_body = job.spec.body;
    request.new_body = changed_body(*job.spec.body, request.control);
    if (!request.is_dry())
      request.new_body = request.context.tables.interner.share(std::move(request.new_body));
  }
  // The tasks of an array count their sheet once, so it must stay the same.
  if (sheet_in(request.new_body->env) != sheet_in(job.spec.body->env))
    return refuse(code::kRequeueVariableInvalid());
  job.spec.body = request.new_body;
  if (Result r = check_size(job); r.status) return r;
  const Tables& tables = request.context.tables;
  return check_limits(tables, request.command.who, job.spec.user, tables.jobs.live().use_of(job));
}

// One of the job's queues must have hosts for what it now requests.
Result check_changed_fit(const Tables& tables, const JobSpec& before, JobSpec spec) {
  if (!tables.follows(rule::kRefusedMistakes)) return {};
  std::vector<std::string> queues = spec.options->queues;
  if (queues.empty()) queues.push_back(spec.queue);
  Result refusal;
  for (const std::string& queue : queues) {
    if (tables.queues.count(queue) == 0) continue;
    spec.queue = queue;
    Result result = check_against_hosts(tables, &before, spec);
    if (result.status == 0) return result;
    if (refusal.status == 0) refusal = std::move(result);
  }
  return refusal;
}

// From 0.5 on, a requeue can change what a finished job requests. A refusal changes nothing.
Verdict requeue_with_changes(const Request& request, const Tasks& of) {
  constexpr uint32_t kResources = kMemory | kMemoryPerCpu | kTimeLimit | bit_of(JobChange::cpus);
  constexpr uint32_t kOfUnit = kResources | kInParts | kQueue | bit_of(JobChange::tasks) |
                               bit_of(JobChange::wanted_hosts) | bit_of(JobChange::refused_hosts);
  const uint32_t mask = request.control.modify_mask;
  const bool is_unit = request.control.precondition != 0, has_body = changes_body(request.control);
  if ((mask == 0 && !has_body) || !request.follows(rule::kRequeueWithChanges))
    return orders(request).requeue(request, of);
  if (is_unit && (mask & ~kOfUnit)) return refused(code::kRequeueChangeUnsupported());
  if (!is_unit && (mask & ~kResources)) return refused(code::kRequeueChangeNotAllowed());
  if (!is_ended(of.job.state)) return refused(of, code::kRequeueChangeNeedsEndedJob);
  if (const size_t most = is_unit ? kMaxCheckedAsUnit : kMaxChecked; ++*request.checked > most)
    return refused(code::kTooManyJobsToRequeue(most));
  Job waiting = of.job;
  waiting.state = JobState::kPending;
  if (Verdict no = check_modify(request, {waiting, of.first, of.count}); no.status) return no;
  Job modified = of.job;
  modified.spec = changed_spec(request, of.job);
  if (Result r = has_body ? replace_body(request, of, modified) : Result(); r.status)
    return refused(r);
  if (Result r = check_change(request.context.tables, modified.spec, &request.workers_release);
      r.status)
    return refused(r);
  if (Result r = settle_changed_job(request, of, modified.spec); r.status) return refused(r);
  if (Result r = check_changed_fit(request.context.tables, of.job.spec, modified.spec); r.status)
    return refused(r);
  // This admits the request of `modified`, and then gives it to the stored job.
  Verdict verdict = orders(request).requeue(request, {modified, of.first, of.count});
  if (!verdict.status && !request.is_dry())
    note_who_set_time_limit(request, request.context.tables.jobs.at(of.first));
  return verdict;
}

// A job that waits for a requeued one needs no change, but the scheduler must judge it again.
Verdict keep_waiting(const Request& request, const Tasks& of) {
  if (request.is_dry()) return unchanged();
  Job& record = request.context.tables.jobs.at(of.job.id);
  ++record.version;
  request.context.touch(record);
  return unchanged();
}

// What is done to a running job is done to the commands that run in it.
void control_steps(const Request& request, const Job& job) {
  if (!has_hosts(job.state) || request.is_dry()) return;
  const IdSet steps = request.context.tables.jobs.steps_of(job.id);  // a copy: some may end here
  for (const JobId id : steps) {
    const Tasks step = all_of(request.context.tables.jobs.at(id));
    switch (request.control.action) {
      case JobAction::kKill:
        if (is_event(request)
                ? request.control.signal_to != SignalTo::kScript && has_hosts(step.job.state)
                : request.control.signal == 0 && !lacks_verdict(job))
          kill(request, step);
        break;
      case JobAction::kSuspend:  // which is refused for a job that is being stopped
        if (!job.by_verdict || job.desired != Desired::kKill) orders(request).suspend(request, step);
        break;
      case JobAction::kResume: orders(request).resume(request, step); break;
      default: break;
    }
  }
}

Verdict check_owner(const Request& request, const Tasks& of) {
  const Tables& tables = request.context.tables;
  const Identity& who = request.command.who;
  const JobSpec& job = of.job.spec;
  if (!has_right_for(tables, who, authz::Right::kControlJobs, job))
    return refused(
        denial_for_job(tables, label(of), code::kControlNeedsJobOwner(label(of), job.user)));
  const uint32_t mask = request.control.modify_mask;
  const bool has_body = changes_body(request.control);
  if ((mask == 0 && !has_body) || has_right_for(tables, who, authz::Right::kJobContents, job))
    return {};
  if ((mask & kFileNames) || has_body)
    return refused(authz::role_required(authz::Right::kJobContents));
  if ((mask & bit_of(JobChange::account)) &&
      !has_right_for(tables, who, authz::Right::kControlJobs,
                     with_changes(job, request.control.modify, mask)))
    return refused(code::kJobAccountNotCoordinated(label(of)));
  return {};
}

// Tasks that are taken out of an array are records of their own, and what is left on either side of
// them. What waits anew counts anew.
Verdict check_room(const Request& request, const Tasks& of) {
  const Job& job = of.job;
  const JobAction action = request.control.action;
  const Tables& tables = request.context.tables;
  if (is_event(request) && request.follows(rule::kPendingSignals))
    return refused(check_room_for_signal(tables, job, request.control.signal_to, label(of)));
  uint64_t more = (of.first > job.id) + (of.first + of.count < job.id + job.tasks);
  if (is_ended(job.state))
    more = action == JobAction::kRequeue || action == JobAction::kRequeueHold;
  else if (more > 0 && action == JobAction::kKill)
    --more;
  if (more == 0) return {};
  const auto check = action == JobAction::kKill && request.follows(rule::kCancelAtLimit)
                         ? check_cancel_limits
                         : check_limits;
  return refused_without_why(
      check(tables, request.command.who, job.spec.user, tables.jobs.live().use_of(job, more)));
}

// Such a kill or requeue names a host in JobControl::failure, which older controllers ignore.
bool sets_host_down(const Request& request) {
  const JobControl& control = request.control;
  return !control.failure->host.empty() && request.follows(rule::kHostsSetDown) &&
         (control.action == JobAction::kKill || control.action == JobAction::kRequeue);
}

// The job may have left the host since the caller listed it.
Verdict lose_with_host(const Request& request, const Tasks& of) {
  if (!has_right(request.command.who, authz::Right::kHosts))
    return refused(code::kHostControlNeedsAdmin());
  const std::string& name = request.control.failure->host;
  const auto is_there = [&name](const Alloc& alloc) { return alloc.host == name; };
  if (of.job.spec.step || !has_hosts(of.job.state) ||
      std::none_of(of.job.allocs.begin(), of.job.allocs.end(), is_there))
    return unchanged();
  if (!request.is_dry())
    set_host_down_for(request.context, own(request, of), *request.context.tables.hosts.find(name));
  return changed();
}

Verdict act_on(const Request& request, const Tasks& of) {
  if (sets_host_down(request)) return lose_with_host(request, of);
  if (request.is_downstream && is_waiting(of.job.state)) return keep_waiting(request, of);
  if (Verdict no = check_room(request, of); no.status) return no;
  control_steps(request, of.job);
  switch (request.control.action) {
    case JobAction::kKill: return kill(request, of);
    case JobAction::kSuspend: return orders(request).suspend(request, of);
    case JobAction::kResume: return orders(request).resume(request, of);
    case JobAction::kHold: return orders(request).hold(request, of);
    case JobAction::kRelease: return orders(request).release(request, of);
    case JobAction::kRequeue:
    case JobAction::kRequeueHold: return requeue_with_changes(request, of);
    case JobAction::kModify: return modify(request, of);
    case JobAction::kNotified:
    case JobAction::kCheckpoint:
    case JobAction::kProgress:
    case JobAction::kConfirmHosts:
    case JobAction::kHung:
    case JobAction::kTaskFailed: break;
  }
  return refused(code::kUnknownJobAction());
}

// The records of an array share their dependencies, but each changed record is sized and sent with
// all of them. A kill is never refused for that, because it changes each record only once.
Verdict control_one(const Request& request, const Tasks& of) {
  constexpr size_t kFreeDependencies = 200;
  if (request.control.action == JobAction::kKill) return act_on(request, of);
  request.context.count_progress();
  const size_t dependencies = of.job.spec.dependencies.size();
  if (dependencies <= kFreeDependencies) return act_on(request, of);
  WorkBudget& work = request.context.tables.work;
  if (work.is_spent()) return refused(code::kTooMuchAdmissionWork(label(of)));
  Verdict verdict = act_on(request, of);
  if (verdict.changed) work.spend(dependencies - kFreeDependencies);
  return verdict;
}

// On an id without a job in the state.
Verdict of_none(JobAction action, JobId id, const JobTable& jobs) {
  if (id == 0 || id >= jobs.next_id()) return refused(code::kNoSuchJob(id));
  if (const Job* const whole = jobs.find_by_part(id))
    return refused(code::kIdNamesPart(id, whole->id));
  if (action == JobAction::kKill) return unchanged(code::kJobAlreadyArchived(id));
  return refused(code::kJobArchived(id));
}

// Gathers the verdicts on several jobs into one result, which has the code of the first message.
class Sum {
 public:
  void add(Verdict verdict, uint32_t tasks) {
    if (verdict.changed) result_.count += tasks;
    denied_ = denied_ || is_denial(verdict.status, verdict.message);
    if (verdict.status == 0) {
      good_ = true;
    } else if (first_status_ == 0) {
      first_status_ = verdict.status;
      first_why_ = verdict.why;
    }
    if (verdict.message.empty()) return;
    if (++told_ > kMaxRefusalsTold) return;
    result_.message = extended(result_.message, verdict.message);
  }
  // Counts a verdict like one that was added, unless its message is still needed.
  bool add_repeated() {
    if (told_ < kMaxRefusalsTold) return false;
    ++told_;
    return true;
  }
  bool has_refusal() const { return first_status_ != 0; }
  bool has_denial() const { return denied_; }
  Result result() {
    if (told_ > kMaxRefusalsTold)
      result_.message =
          extended(result_.message, absl::StrCat("and ", told_ - kMaxRefusalsTold, " more"));
    if (!good_) result_.status = first_status_;
    if (!good_) result_.why = first_why_;
    return std::move(result_);
  }

 private:
  Result result_;
  bool good_ = false, denied_ = false;
  int first_status_ = 0;
  Why first_why_ = Why::kNone;
  size_t told_ = 0;
};

// For tasks that the caller may not control, and for IDs without a job.
void pass_over(const Request& request, JobId first, uint32_t tasks, Verdict verdict, Sum& sum) {
  if (request.is_dry()) request.effects->add_unseen(first, tasks, verdict);
  sum.add(std::move(verdict), tasks);
}

void add_verdict(const Request& request, const Tasks& of, Verdict verdict, Sum& sum) {
  if (request.is_dry()) request.effects->add(request, of, verdict);
  sum.add(std::move(verdict), of.count);
}

// Controls the tasks of one record that have consecutive IDs from `next` on. Returns the next ID.
const JobId* control_record(const Request& request, const JobId* next, const JobId* end,
                            const ArchivedJobs* archived, Sum& sum) {
  const JobTable& jobs = request.context.tables.jobs;
  const Job* job = jobs.find(*next);
  const ArchivedJobs::Record* const old = job || !archived ? nullptr : archived->find(*next);
  if (old != nullptr) job = &old->job;
  if (job == nullptr) {
    pass_over(request, *next, 1, of_none(request.control.action, *next, jobs), sum);
    return next + 1;
  }
  Tasks tasks{*job, *next++, 1};
  for (; next != end && *next == tasks.first + tasks.count && job->stands_for(*next); ++next)
    ++tasks.count;
  if (Verdict no = check_owner(request, tasks); no.status) {
    pass_over(request, tasks.first, tasks.count, std::move(no), sum);
  } else if (old != nullptr && !old->obstacle.empty()) {
    add_verdict(request, tasks, refused(old->obstacle), sum);
  } else if (old != nullptr && !request.is_dry()) {
    sum.add(control_one(request, {revive(request.context, *job), tasks.first, tasks.count}),
            tasks.count);
  } else {
    add_verdict(request, tasks, control_one(request, tasks), sum);
  }
  return next;
}

void control_tasks(const Request& request, const std::vector<JobId>& ids, Sum& sum) {
  const JobId* const end = ids.data() + ids.size();
  for (const JobId* next = ids.data(); next != end;)
    next = control_record(request, next, end, nullptr, sum);
}

std::vector<JobId> sorted_once(std::vector<JobId> ids) {
  std::sort(ids.begin(), ids.end());
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  return ids;
}

// Requeues jobs with their dependents, in the order of their IDs. A limit can still refuse one that
// the dry run has accepted. The later ones may need its output, so they are then left alone.
void requeue_unit(const Request& request, const std::vector<JobId>& selected, Sum& sum) {
  const ArchivedJobs archived(request.context.tables, request.command.who, request.control);
  JobControl unchanged;
  unchanged.action = request.control.action;
  const Request later{request.context, request.command, unchanged,       request.who,
                      request.ender,   request.checked, request.effects, /*is_downstream=*/true};
  std::vector<JobId> all = request.control.downstream;
  all.insert(all.end(), selected.begin(), selected.end());
  all = sorted_once(std::move(all));
  const auto is_named = [&selected](JobId id) {
    return std::binary_search(selected.begin(), selected.end(), id);
  };
  for (const JobId *next = all.data(), *const last = next + all.size(); next != last;) {
    const bool are_selected = is_named(*next);
    const JobId* const end =
        std::find_if(next, last, [&](JobId id) { return is_named(id) != are_selected; });
    while (next != end) {
      if (sum.has_refusal() && !request.is_dry())
        return sum.add({false, 0, code::kRequeueInterrupted(*next)}, 0);
      next = control_record(are_selected ? request : later, next, end, &archived, sum);
    }
  }
}

// The array that an id belongs to, or the id itself. Its task may have departed: ids of an array
// are consecutive, from its own on.
JobId array_of(const JobTable& jobs, JobId id) {
  if (const Job* job = jobs.find(id)) return job->array_id != 0 ? job->array_id : id;
  const auto next = jobs.all().upper_bound(id);
  const JobId array = next == jobs.all().end() ? 0 : jobs.row(*next).array_id;
  return array != 0 && array < id ? array : id;
}

// The records with these IDs, which mostly follow each other. A row of a step may be null.
std::vector<std::pair<JobId, Job*>> records_with(const JobTable& jobs, const IdSet& ids) {
  std::vector<std::pair<JobId, Job*>> records;
  records.reserve(ids.size());
  auto next = jobs.all().end();
  for (const JobId id : ids) {
    if (next == jobs.all().end() || next->first != id) next = jobs.all().find(id);
    records.emplace_back(id, next->second);
    ++next;
  }
  return records;
}

// All kept tasks of the arrays that the ids belong to; an id of no array stands for itself.
void control_arrays(const Request& request, const std::vector<JobId>& ids, Sum& sum) {
  JobTable& jobs = request.context.tables.jobs;
  std::set<JobId> arrays;
  std::vector<JobId> others;
  for (const JobId id : ids) {
    const JobId array = array_of(jobs, id);
    if (jobs.of_array(array).empty())
      others.push_back(id);
    else
      arrays.insert(array);
  }
  // These leave all ended tasks alone, with the same status and a message.
  const JobAction action = request.control.action;
  const bool same_for_ended =
      action == JobAction::kKill || (request.follows(rule::kHoldFlags) &&
                                     (action == JobAction::kHold || action == JobAction::kRelease));
  for (const JobId array : arrays) {
    const auto records = records_with(jobs, jobs.of_array(array));  // a copy: they change
    const Tasks first = all_of(jobs.at(records.front().first));
    // All tasks have the same owner, but a coordinator's rights depend on each task's account.
    const bool checks_each = request.command.who.site_role == SiteRole::kCoordinator;
    if (Verdict no = checks_each ? Verdict() : check_owner(request, first); no.status) {
      pass_over(request, first.first, first.count, std::move(no), sum);
      continue;
    }
    bool seen_ended = false;
    for (const auto& [id, record] : records) {
      Job& job = record != nullptr ? *record : jobs.at(id);
      const Tasks tasks{job, job.id, job.tasks, &job};
      if (Verdict no = checks_each ? check_owner(request, tasks) : Verdict(); no.status) {
        pass_over(request, tasks.first, tasks.count, std::move(no), sum);
        continue;
      }
      if (same_for_ended && is_ended(tasks.job.state) && std::exchange(seen_ended, true) &&
          !request.is_dry() && sum.add_repeated())
        continue;
      add_verdict(request, tasks, control_one(request, tasks), sum);
    }
  }
  control_tasks(request, others, sum);
}

// The jobs that one id of a control request named: itself, or the unarchived tasks of its array.
std::vector<JobId> named_jobs_0_1(const JobTable& jobs, JobId id, bool whole_array) {
  if (!whole_array) return {id};
  const Job* const job = jobs.find(id);
  const JobId array = job != nullptr && job->array_id != 0 ? job->array_id : id;
  std::vector<JobId> ids;
  for (auto it = jobs.all().lower_bound(array);
       it != jobs.all().end() && jobs.row(*it).array_id == array; ++it)
    ids.push_back(it->first);
  if (ids.empty()) ids.push_back(id);
  return ids;
}

// Release 0.1 took the ids one by one, in their order and as often as they were given.
void control_in_order(const Request& request, Sum& sum) {
  const JobTable& jobs = request.context.tables.jobs;
  for (const JobId named : request.control.ids)
    for (const JobId id : named_jobs_0_1(jobs, named, request.control.whole_array))
      control_tasks(request, {id}, sum);
}

bool is_variable(const std::string& entry) {
  const size_t equals = entry.find('=');
  return equals != 0 && equals != std::string::npos;
}

// With `effects`, this changes nothing.
Result apply_control(ApplyContext& context, const Command& command, const JobControl& control,
                     Effects* effects) {
  if (control.ids.empty()) return refuse(code::kNoJobSpecified());
  const bool is_unit = is_unit_requeue(control);
  if (!is_unit && (changes_body(control) || !control.downstream.empty()))
    return refuse(code::kRequeueNeedsPrecondition());
  if (!std::all_of(control.variables.begin(), control.variables.end(), is_variable))
    return refuse(code::kRequeueVariableInvalid());
  if (command.filter_rejected) return refuse(code::kFilterRejected(command.filter_message));
  if (control.action == JobAction::kNotified) return take_notification(context, command, control);
  if (control.action == JobAction::kTaskFailed) return take_task_failure(context, command, control);
  if (is_about_attempt(control.action)) return control_attempt(context, command, control);
  const uint32_t known = !context.tables.follows(rule::kJobChangesOf03)   ? kFirstChanges
                         : !context.tables.follows(rule::kJobChangesOf04) ? kChanges03
                                                                          : kAllChanges<JobChange>;
  if (control.action == JobAction::kModify &&
      ((control.modify_mask & ~known) || control.modify_mask == 0)) {
    return refuse(known == kFirstChanges ? code::kChangeNotAllowed() : code::kChangeUnsupported());
  }
  const bool bounded = context.tables.follows(rule::kBoundedSizes);
  const size_t name_bytes = bounded ? kMaxNameBytes : kMaxTextBytes;
  if (control.action == JobAction::kModify && control.modify.name.size() > name_bytes)
    return refuse(code::kFieldTooLong("name", name_bytes));
  if (std::max(control.modify.comment.size(), control.modify.options->admin_comment.size()) >
          kMaxTextBytes &&
      bounded)
    return refuse(code::kFieldTooLong("comment", kMaxTextBytes));
  if (control.signal > 64) return refuse(code::kNoSuchSignal(control.signal));
  const std::vector<JobId> ids = sorted_once(control.ids);
  Sum sum;
  size_t checked = 0;
  const Request request{
      context, command, control, words_for(command.who, context.tables.version), ender(command.who),
      &checked, effects};
  if (!request.follows(rule::kArrayRecords))
    control_in_order(request, sum);
  else if (is_unit)
    requeue_unit(request, ids, sum);
  else if (control.whole_array)
    control_arrays(request, ids, sum);
  else
    control_tasks(request, ids, sum);
  context.denied_a_job = sum.has_denial();
  return sum.result();
}

Result apply_settled(ApplyContext& context, const Command& command, const JobControl& control,
                     Effects* effects) {
  if (!(control.modify_mask & bit_of(JobChange::gres)))
    return apply_control(context, command, control, effects);
  JobControl settled = control;
  settle_card_types(context.tables, settled.modify);
  return apply_control(context, command, settled, effects);
}

}  // namespace
}  // namespace controls

JobSpec with_changes(const JobSpec& spec, const JobSpec& to, uint32_t mask) {
  using controls::kMemory, controls::kMemoryPerCpu;
  JobSpec out = spec;
  JobOptions options = spec.options;
#define XCE_TAKE(member) \
  if (mask & bit_of(JobChange::member)) out.member = to.member;
#define XCE_TAKE_OPTION(member) \
  if (mask & bit_of(JobChange::member)) options.member = to.options->member;
  XCE_JOB_CHANGES(XCE_TAKE, XCE_TAKE_OPTION)
#undef XCE_TAKE
#undef XCE_TAKE_OPTION
  if (mask & bit_of(JobChange::queue)) {
    // A job that had several queues still gets its defaults when it starts.
    const bool keeps_list = !options.queues.empty() && to.options->queues.empty();
    options.queues = keeps_list ? std::vector<std::string>{to.queue} : to.options->queues;
  }
  if (mask & bit_of(JobChange::name))
    for (JobPart& part : options.parts) part.name.clear();
  if (mask & (kMemory | kMemoryPerCpu)) options.all_memory = false;
  if ((mask & kMemory) && !(mask & kMemoryPerCpu)) options.memory_per_cpu_mb = 0;
  out.options = std::move(options);
  // Only jobs that passed a submit filter have this limit, and the filter has judged the new one.
  const uint64_t limit_mb = to.recovery->retry_memory_limit_mb;
  if (limit_mb != 0 && spec.recovery->retry_memory_limit_mb != 0)
    set_retry_memory_limit(limit_mb, &out);
  return out;
}

bool renews_retry_limit(const JobControl& control) {
  return control.ids.size() == 1 &&
         (control.modify_mask & (controls::kMemory | controls::kMemoryPerCpu)) != 0;
}

bool is_unit_requeue(const JobControl& control) {
  return control.precondition != 0 && !control.whole_array &&
         (control.action == JobAction::kRequeue || control.action == JobAction::kRequeueHold);
}

bool is_selected(const JobControl& control, const Job& record) {
  if (!is_unit_requeue(control)) return true;
  const auto first = std::lower_bound(control.ids.begin(), control.ids.end(), record.id);
  return first != control.ids.end() && record.stands_for(*first);
}

Result preview_control(ApplyContext& context, const Command& command, const JobControl& control,
                       ChangePreview* preview) {
  if (control.action > JobAction::kRequeueHold) return refuse(code::kUnknownJobAction());
  const WorkBudget work = context.tables.work;
  controls::Effects effects;
  Result result = controls::apply_settled(context, command, control, &effects);
  context.tables.work = work;
  *preview = std::move(effects).finish();
  return preview->effects.empty() && !control.ids.empty() ? result : Result();
}

Result control_jobs(ApplyContext& context, const Command& command, const JobControl& control) {
  if (control.precondition != 0 && !command.filter_rejected) {
    ChangePreview preview;
    const Result tried = preview_control(context, command, control, &preview);
    if (tried.status != 0) return tried;
    if (preview.digest != control.precondition) return refuse(code::kPreconditionFailed());
    if (control.ids.empty()) return {};  // as the dry run has said
  }
  return controls::apply_settled(context, command, control, nullptr);
}

}  // namespace xce::state
