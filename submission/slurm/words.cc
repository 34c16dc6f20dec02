#include "submission/slurm/words.h"

#include <string_view>

#include "model/codes/coded_status.h"
#include "model/codes/pools.h"
#include "model/codes/reasons.h"
#include "model/codes/scheduler.h"
#include "model/codes/site.h"
#include "model/codes/unfenced.h"
#include "model/codes/worker.h"

namespace xce::slurm {
namespace {

struct StateWords {
  const char* word;
  const char* short_word;
};
// In the order of JobState.
constexpr StateWords kStates[kJobStates] = {
    {"PENDING", "PD"},  {"PENDING", "PD"},   {"CONFIGURING", "CF"}, {"RUNNING", "R"},
    {"SUSPENDED", "S"}, {"COMPLETED", "CD"}, {"FAILED", "F"},       {"CANCELLED", "CA"},
    {"TIMEOUT", "TO"},  {"NODE_FAIL", "NF"},
};

StateWords words_of(const Job& job) {
  if (has_hosts(job.state) && job.desired == Desired::kKill && job.spec.step == nullptr &&
      job.attempts->notice_s == 0)
    return {"COMPLETING", "CG"};
  if (is_in_prolog(job)) return {"RUNNING", "R"};
  if (job.state == JobState::kFailed && job.why == Why::kMemory) return {"OUT_OF_MEMORY", "OOM"};
  if (job.state == JobState::kKilled && job.why == Why::kDeadline) return {"DEADLINE", "DL"};
  if (job.state == JobState::kKilled && job.attempts->stop == StopCause::kPreempted)
    return {"PREEMPTED", "PR"};
  // A script that requeues its own job may exit before the signal reaches it.
  const bool exited = job.state == JobState::kCompleted || job.state == JobState::kFailed;
  if ((exited || job.state == JobState::kKilled) && job.attempts->stop == StopCause::kRequeued)
    return {"REQUEUED", "RQ"};
  if (is_ended(job.state) && has_failed_prolog(job)) return {"CANCELLED", "CA"};
  return kStates[static_cast<int>(job.state)];
}

// Of jobs that ended before XCE 0.3, which tell no reason.
Why why_of(const Job& job) {
  if (is_completing(job)) return job.attempts->outcome_why;
  if (has_hosts(job.state) && job.attempts->stop == StopCause::kTimeLimit) return Why::kTimeLimit;
  if (is_ended(job.state) && has_failed_prolog(job)) return Why::kNone;
  if (job.why != Why::kNone) return job.why;
  if (job.reason.is(code::kWaitingForPredecessor, code::kWaitingForOwnRun)) return Why::kDependency;
  if (job.reason.is(code::kWaitingForEarlierSteps)) return Why::kNone;
  switch (job.state) {
    case JobState::kHeld: return job.admin_hold ? Why::kHeldByAdmin : Why::kHeld;
    case JobState::kFailed: return job.exit_signal != 0 ? Why::kSignal : Why::kExitCode;
    case JobState::kTimeout: return Why::kTimeLimit;
    case JobState::kLost: return Why::kHostLost;
    default: return Why::kNone;
  }
}

const char* queue_limit_word(const CodedText& reason) {
  if (reason.is(code::kOverJobTimeLimit)) return "PartitionTimeLimit";
  return reason.is(code::kOverJobHostLimit) ? "PartitionNodeLimit" : "QOSMaxJobsPerUserLimit";
}

const char* no_host_word(const Job& job) {
  if (job.reason.is(code::kHostsUnavailableBehindJobs)) return "Priority";
  return waits_for_queue_hosts(job) || job.reason.is(code::kHostsUnavailableBehindTasks)
             ? "Resources"
             : "ReqNodeNotAvail";
}

// The endings of Slurm's words for limits, by the placeholder in a code's row and its `resource`.
constexpr struct {
  std::string_view placeholder, resource;
  const char* ending;
  const char* qos_ending = nullptr;  // if it differs
} kLimitEndings[] = {
    {"{budget}", "cpu", "CPUMinutesLimit"},   {"{budget}", "mem", "MemMinutes", "MemoryMinutes"},
    {"{budget}", "node", "NodeMinutesLimit"}, {"{budget}", "billing", "BillingMinutes"},
    {"{budget}", "gpu", "GRESMinutes"},       {"{budget}", "wall", "WallLimit"},
    {"{total}", "cpu", "CpuLimit"},           {"{total}", "gpu", "GRES"},
    {"{total}", "node", "NodeLimit"},         {"{total}", "mem", "MemLimit"},
    {"{per_user}", "cpu", "CpuPerUserLimit"}, {"{per_user}", "gpu", "GRESPerUser"},
    {"{per_job}", "cpu", "CpuPerJobLimit"},   {"{per_job}", "mem", "MemPerJob", "MemoryPerJob"},
    {"{per_job}", "gpu", "GRESPerJob"},       {"{per_user}", "node", "NodePerUserLimit"},
    {"{per_user}", "mem", "MemoryPerUser"},   {"{per_account}", "job", "JobsPerAccount"},
    {"{per_account}", "cpu", "CpuPerAccount"}, {"{per_account}", "gpu", "GRESPerAccount"},
    {"{per_account}", "node", "NodePerAccount"}, {"{per_account}", "mem", "MemoryPerAccount"},
    {"{job_budget}", "cpu", "CpuMinutesPerJobLimit"},
    {"{job_budget}", "mem", "MemMinutesPerJob", "MemoryMinutesPerJob"},
    {"{job_budget}", "node", "NodeMinutesPerJob"},
    {"{job_budget}", "billing", "BillingMinutesPerJob"},
    {"{job_budget}", "gpu", "GRESMinutesPerJob"},
    {"{job_budget}", "wall", "WallDurationPerJobLimit"},
};

// Slurm has a word for each limit. The row of the reason's code has one for accounts and one for QOS.
std::string limit_word(const Job& job) {
  const bool account = job.why == Why::kAccountLimit;
  const char* const otherwise = account ? "AssocGrpJobsLimit" : "QOSGrpJobsLimit";
  const CodeRow* const row = find_code(job.reason.code());
  const std::string_view both = row == nullptr ? "" : row->slurm;
  const size_t space = both.find(' ');
  if (space == std::string_view::npos) return otherwise;
  const std::string word = word_for_resource(
      account ? both.substr(0, space) : both.substr(space + 1), argument_of(job.reason, "resource"));
  return word.empty() ? otherwise : word;
}

}  // namespace

std::string word_for_resource(std::string_view word, std::string_view resource) {
  const size_t open = word.find('{');
  if (open == std::string_view::npos) return std::string(word);
  if (resource.rfind("gres/", 0) == 0) resource = "gpu";  // all have the same words
  const bool of_qos = word.rfind("QOS", 0) == 0;
  for (const auto& limit : kLimitEndings) {
    if (limit.placeholder != word.substr(open) || limit.resource != resource) continue;
    return std::string(word.substr(0, open)) +
           (of_qos && limit.qos_ending != nullptr ? limit.qos_ending : limit.ending);
  }
  return "";
}

bool is_in_prolog(const Job& job) {
  return job.state == JobState::kStarting && job.reason.is(code::kWaitingForProlog);
}

bool has_failed_prolog(const Job& job) { return job.reason.is(code::kPrologFailed); }

const char* state_word(const Job& job) { return words_of(job).word; }
const char* short_state_word(const Job& job) { return words_of(job).short_word; }

std::string reason_word(const Job& job) {
  if (job.reason.is(code::kHeldReservationGone))
    return "Reservation " + std::string(argument_of(job.reason, "reservation")) + " was deleted";
  switch (why_of(job)) {
    case Why::kHeld: return "JobHeldUser";
    case Why::kHeldByAdmin: return "JobHeldAdmin";
    case Why::kRequeuedHeld: return "JobHoldMaxRequeue";
    case Why::kBegin: return "BeginTime";
    case Why::kDependency: return "Dependency";
    case Why::kNeverDependency: return "DependencyNeverSatisfied";
    case Why::kResources:  // which includes hosts that a pool is starting
      return job.reason.is(code::kWaitingForPoolRetry) ? "ReqNodeNotAvail" : "Resources";
    case Why::kPriority: return "Priority";
    case Why::kArrayLimit: return "JobArrayTaskLimit";
    case Why::kQueueStopped:
      return job.reason.is(code::kWaitingForInactiveQueue) ? "PartitionInactive" : "PartitionDown";
    case Why::kQueueLimit: return queue_limit_word(job.reason);
    case Why::kAccountLimit:
    case Why::kQosLimit: return limit_word(job);
    case Why::kLicense: return "Licenses";
    case Why::kReservation:
      if (job.reason.is(code::kHostsReservedForMaintenance))
        return "ReqNodeNotAvail, Reserved for maintenance";
      if (job.reason.is(code::kHostsReservedUntil, code::kHostsReservedFrom))
        return "ReqNodeNotAvail, May be reserved for other job";
      return "Reservation";
    case Why::kNoHost: return no_host_word(job);
    case Why::kExitCode:
    case Why::kProcesses: return "NonZeroExitCode";
    case Why::kSignal:
    case Why::kLaunch: return "JobLaunchFailure";
    case Why::kTimeLimit: return "TimeLimit";
    case Why::kDeadline: return "DeadLine";
    case Why::kMemory: return "OutOfMemory";
    case Why::kHostLost: return "NodeDown";
    default: return "None";
  }
}

bool waits_for_queue_hosts(const Job& job) {
  return job.why == Why::kNoHost &&
         job.reason.is(code::kNoHostAcceptingJobs, code::kQueueHostsUnavailable);
}

std::string specific_refusal_words(const absl::Status& status) {
  const CodedText refusal = coded_text_of(status);
  if (refusal.is(code::kQueueAccessDenied))
    return "User's group not permitted to use this partition";
  const CodeRow* const row = find_code(refusal.code());
  return row == nullptr ? "" : row->slurm;
}

std::string refusal_words(const absl::Status& status, Why why) {
  switch (why) {
    case Why::kQueueStopped: return "Required partition not available (inactive or drain)";
    case Why::kQueueLimit:
    case Why::kAccountLimit:
    case Why::kQosLimit:
      return "Job violates accounting/QOS policy (job submit limit, user's size and/or time "
             "limits)";
    case Why::kBadQueue: return "Invalid partition name specified";
    case Why::kBadTime: return "Requested time limit is invalid (missing or exceeds some limit)";
    case Why::kDeadline: return "Job cannot finish by its deadline";
    case Why::kBadNodes: return "Node count specification invalid";
    case Why::kBadHost: return "Invalid node name specified";
    case Why::kBadFeature: return "Invalid feature specification";
    case Why::kNoHost:
    case Why::kBadResources: return "Requested node configuration is not available";
    case Why::kBadReservation: return "Requested reservation is invalid";
    case Why::kBadDependency: return "Job dependency problem";
    case Why::kBadArray: return "Invalid job array specification";
    case Why::kBadAccount: return "Invalid account or account/partition combination specified";
    case Why::kBadQos: return "Invalid qos specification";
    default: break;
  }
  switch (status.code()) {
    case absl::StatusCode::kUnavailable:
      return "Unable to contact slurm controller (connect failure)";
    case absl::StatusCode::kNotFound: return "Invalid job id specified";
    case absl::StatusCode::kPermissionDenied: return "Access/permission denied";
    default: return std::string(status.message());
  }
}

}  // namespace xce::slurm
