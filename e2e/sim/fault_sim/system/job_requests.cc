// Submissions, and requests about one job.
#include <csignal>

#include "absl/strings/str_cat.h"
#include "e2e/sim/fault_sim/system/job_maker.h"
#include "e2e/sim/fault_sim/system/requests.h"
#include "e2e/sim/fault_sim/system/signal_checks.h"
#include "model/types/attempt_numbers.h"
#include "model/types/job_queues.h"
#include "xce/errnox.h"

namespace xce::sim {
namespace {

constexpr size_t kMostJobs = 40;  // jobs also submit jobs

// Whether the submit filter has rejected this user for the whole of a call.
bool was_banned(const Caller& caller, uint64_t call_began) {
  const auto ban = caller.scene.banned_since.find(caller.client.who().user);
  return ban != caller.scene.banned_since.end() && ban->second < call_began;
}

std::string submit_job(Caller& caller) {
  const std::string& user = caller.client.who().user;
  JobSpec spec = make_job(caller.scene.setup, caller.random, user, caller.job);
  if (caller.scene.setup.has_roles && !caller.random.one_in(3))
    spec.account = std::string(one_of(caller.random, kDelegatedAccounts));
  const uint64_t began = caller.scene.world.now();
  Result result;
  const int status = caller.write(spec, &result);
  if (status >= 0 && was_banned(caller, began))
    caller.scene.findings.broken(Rule::kAdmission, "job ", result.job, " passed the submit filter");
  return with_outcome(
      absl::StrCat("submit", status >= 0 ? absl::StrCat(" job ", result.job) : "", describe(spec),
                   " (", Behaviour::of(caller.scene.setup, spec).describe(), ")"),
      status);
}

// Repeats a submission from another client, with a submit key or with an operation key.
std::string submit_twice(Caller& caller) {
  Scene& scene = caller.scene;
  const Identity& who = caller.client.who();
  JobSpec spec = make_job(scene.setup, caller.random, who.user, 0);
  const std::string key = absl::StrCat(secret_of(who.user), "-", spec.name);
  const bool by_submit_key = caller.random.one_in(2);
  if (by_submit_key) spec.submit_key = key;
  const auto submit = [&](const JobSpec& what) -> JobId {
    UserClient again(&scene.clients, Process::current(), kLoginHost, who, kCommandDeadlineMs);
    xce_op_id_t id;
    if (!by_submit_key && xce_op_id_of_key(key.c_str(), &id) == 0)
      xcecli_set_op_id(again.context(), &id);
    Result result;
    if (client::write(again.context(), what, &result) >= 0) return result.job;
    xce_error_t error;
    xcecli_last_error(&error);
    return error.status == -E_XCE_DUP_JOB && error.same_body ? error.job : 0;
  };
  const JobId first = submit(spec);
  Process::sleep(caller.random.below(2 * kSecond));
  const JobId second = submit(spec);
  if (first != 0 && second != 0 && first != second)
    scene.findings.broken(Rule::kKeys, "one key gave the jobs ", first, " and ", second);
  JobSpec different = spec;
  different.name += "-changed";
  if (first != 0 && submit(different) != 0)
    scene.findings.broken(Rule::kKeys, "a different request was accepted with the key of job ",
                          first);
  return absl::StrCat("submit job ", std::max(first, second), " twice with one key", describe(spec),
                      " (", Behaviour::of(scene.setup, spec).describe(), ")");
}

std::string choose_change(Caller& caller, JobControl* control) {
  Random& random = caller.random;
  JobSpec& to = control->modify;
  switch (random.below(6)) {
    case 0:
      control->modify_mask = bit_of(JobChange::queue);
      to.queue = one_of(random, kQueueNames);
      if (random.one_in(3)) set_queues({to.queue, one_of(random, kQueueNames)}, &to);
      return " --queue " + to.queue +
             (to.options->queues.empty() ? "" : "," + to.options->queues.back());
    case 1:
      control->modify_mask = bit_of(JobChange::cpus);
      to.cpus = static_cast<uint32_t>(random.between(1, caller.scene.setup.cpus));
      return absl::StrCat(" --cpus ", to.cpus);
    case 2:
      control->modify_mask = bit_of(JobChange::memory_mb);
      to.memory_mb = random.between(100, 900);
      return absl::StrCat(" --memory ", to.memory_mb);
    case 3:
      if (control->action == JobAction::kModify && caller.job % 2 == 0 &&
          caller.scene.setup.has(Feature::kAccounts)) {
        control->modify_mask = bit_of(JobChange::account);
        to.account = std::string(kUnknownAccount);
        return absl::StrCat(" --account ", kUnknownAccount);
      }
      control->modify_mask = bit_of(JobChange::priority);
      to.priority = static_cast<int32_t>(random.below(3)) - 1;
      return absl::StrCat(" --priority ", to.priority);
    default:
      control->modify_mask = bit_of(JobChange::time_limit_s);
      to.time_limit_s = static_cast<uint32_t>(random.between(2, random.one_in(2) ? 10 : 70));
      return absl::StrCat(" --time ", to.time_limit_s);
  }
}

// A checkpoint, progress or a failed task, for the current attempt or an earlier one.
std::string choose_report(Caller& caller, JobControl* control) {
  constexpr JobAction kReports[] = {JobAction::kCheckpoint, JobAction::kProgress,
                                    JobAction::kTaskFailed};
  const Job* const job = caller.scene.state.job(caller.job);
  const uint32_t newest = job == nullptr ? 1 : std::max(1U, attempt_number(*job));
  control->action = one_of(caller.random, kReports);
  control->attempt = static_cast<uint32_t>(caller.random.between(1, newest));
  if (control->action == JobAction::kCheckpoint)
    control->checkpoint = "/saved/" + secret_of(caller.client.who().user);
  const bool is_own = job != nullptr && job->spec.user == caller.client.who().user;
  if (control->action == JobAction::kCheckpoint &&
      (caller.is_admin() || (caller.may_have_role() && !is_own)))
    control->checkpoint = "/saved";
  if (control->action == JobAction::kTaskFailed) control->failure = TaskFailure{"n1", 0, 0, 1, 0};
  return absl::StrCat(" for attempt ", control->attempt);
}

JobAction action_of(EventKind kind) {
  switch (kind) {
    case EventKind::kSuspend: return JobAction::kSuspend;
    case EventKind::kResume: return JobAction::kResume;
    case EventKind::kHold: return JobAction::kHold;
    case EventKind::kRelease: return JobAction::kRelease;
    case EventKind::kRequeue: return JobAction::kRequeue;
    case EventKind::kRequeueHold: return JobAction::kRequeueHold;
    case EventKind::kModify: return JobAction::kModify;
    default: return JobAction::kKill;
  }
}

std::string control_job(Caller& caller, EventKind kind, Sender sender) {
  JobControl control;
  control.ids = {caller.job};
  control.action = action_of(kind);
  std::string details;
  const Job* const job = caller.scene.state.job(caller.job);
  const bool reruns = kind == EventKind::kRequeue && job != nullptr && is_ended(job->state);
  if (kind == EventKind::kModify || (reruns && caller.random.one_in(3)))
    details = choose_change(caller, &control);
  if (kind == EventKind::kReport) details = choose_report(caller, &control);
  control.lend_cpus = kind == EventKind::kSuspend && caller.job % 3 != 0;
  if (control.lend_cpus) details = " and lend its CPUs";
  if (kind == EventKind::kSignal) {
    control.signal =
        static_cast<uint32_t>(caller.random.between(kFirstUserSignal, kLastUserSignal));
    // Several in a row can overtake a worker.
    for (; control.signal > kFirstUserSignal && caller.random.one_in(2); --control.signal)
      caller.write(control);
  }
  if (kind == EventKind::kKill && caller.random.one_in(4)) control.signal = SIGKILL;
  if (control.signal != 0) details = absl::StrCat(" --signal ", control.signal);
  if (kind == EventKind::kKill && control.signal == 0 && caller.is_admin() && caller.job % 2 == 0 &&
      job != nullptr && has_hosts(job->state)) {
    control.failure = TaskFailure{job->allocs.hosts().back()};
    details = absl::StrCat(" because ", control.failure->host, " is set down");
  }
  const uint64_t began = caller.scene.world.now();
  const bool in_job = sender == Sender::kJob || sender == Sender::kSignalHandler;
  const bool twice = !in_job && caller.random.one_in(4);
  if (twice) details += " twice with one key";
  const bool is_tried = !twice && control.action < JobAction::kRequeueHold &&
                        caller.random.one_in(kind == EventKind::kRequeue ? 2 : 5);
  const int status = twice      ? control_twice(caller, control)
                     : is_tried ? control_after_dry_run(caller, control, &details)
                                : caller.write(control);
  if (status > 0 && kind == EventKind::kRequeue && was_banned(caller, began))
    caller.scene.findings.broken(Rule::kAdmission, "the requeue of job ", caller.job,
                                 " passed the submit filter");
  return with_outcome(absl::StrCat(name_of(kind), " job ", caller.job, details), status);
}

std::string start_step(Caller& caller) {
  const char* const args[] = {"/bin/work"};
  const Job* const job = caller.scene.state.job(caller.job);
  const std::string owner = job == nullptr ? caller.client.who().user : job->spec.user;
  const int status = caller.random.one_in(4)
                         ? xcecli_runtask(caller.client.context(), caller.job, args, 1)
                         : caller.write(make_step(caller.random, owner, caller.job));
  return with_outcome(absl::StrCat("start a step in job ", caller.job), status);
}

}  // namespace

int Caller::write(const Op& op, Result* result) {
  return client::write(client.context(), op, result);
}

std::string with_outcome(const std::string& request, int status) {
  if (status >= 0) return request;
  xce_error_t error;
  xcecli_last_error(&error);
  return absl::StrCat(request, " [", error.message, "]");
}

std::string send_request(Caller& caller, EventKind kind, Sender sender) {
  const bool submits = kind == EventKind::kSubmit || kind == EventKind::kSubmitTwice;
  if (submits && caller.scene.history.jobs.size() >= kMostJobs) return "";
  const bool about_job =
      group_of(kind) == EventGroup::kJobRequest && !submits && kind != EventKind::kRead;
  if (about_job && caller.job == 0) return "";
  caller.scene.report.coverage.requests.emplace(name_of(kind), sender);
  if (group_of(kind) == EventGroup::kAdminRequest) return send_admin_request(caller, kind);
  if (group_of(kind) == EventGroup::kAccessRequest) return send_access_request(caller, kind);
  switch (kind) {
    case EventKind::kSubmit: return submit_job(caller);
    case EventKind::kSubmitTwice: return submit_twice(caller);
    case EventKind::kStep: return start_step(caller);
    case EventKind::kRead: return send_read(caller);
    default: return control_job(caller, kind, sender);
  }
}

}  // namespace xce::sim
