#include "controller/state/operations/jobs/steps/failed_tasks.h"

#include <algorithm>
#include <csignal>  // pure: only for the number of SIGTERM
#include <string>
#include <utility>
#include <vector>

#include "controller/state/operations/jobs/admission/fitting.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/tables/roles.h"
#include "model/codes/jobs.h"
#include "model/types/host_names.h"
#include "model/types/reservation.h"

namespace xce::state {
namespace {

constexpr size_t kMaxAvoidedHosts = 8;

// Returns whether the failure was the first of an attempt that nobody is stopping.
bool record_failure(ApplyContext& context, const Job& step, TaskFailure failure) {
  Job* const job = running_owner(context.tables, step);
  if (job == nullptr || job->desired == Desired::kKill || !job->attempts->first_failure.empty()) {
    return false;
  }
  failure.host = step.allocs.front().host;
  failure.step = step.spec.step->number;
  edit_attempts(*job, [&failure](AttemptLog& log) { log.first_failure = std::move(failure); });
  context.touch(*job);
  return true;
}

// Whether the attempt lasted into the second in which the warning of its time limit was due.
bool ran_until_warning(const JobSpec& spec, const Attempt& attempt) {
  if (spec.warn_signal == 0 || spec.time_limit_s <= spec.warn_before_s || attempt.start_ms == 0)
    return false;
  const int64_t run_ms =
      attempt.end_ms - attempt.start_ms - static_cast<int64_t>(attempt.suspended_ms);
  return (run_ms + 999) / 1000 >= spec.time_limit_s - spec.warn_before_s;
}

// The host on which the attempt failed, or "". A lack of memory or time is not a host's fault.
std::string suspect_host(const Tables& tables, const JobSpec& spec, const Attempt& attempt) {
  if (attempt.state != JobState::kFailed || attempt.why == Why::kMemory) return "";
  if (tables.follows(rule::kWarnedAttempts) && ran_until_warning(spec, attempt)) return "";
  if (!attempt.first_failure.empty()) return attempt.first_failure->host;
  return attempt.host_count == 1 ? attempt.hosts : "";
}

// The hosts that cannot take the job now, apart from being busy.
std::vector<std::string> unusable_hosts(const Tables& tables, const JobSpec& spec) {
  const auto reservation = tables.reservations.find(spec.options->reservation);
  std::vector<std::string> names;
  for (const auto& [name, host] : tables.hosts.all()) {
    tables.count_progress();
    const bool outside =
        reservation != tables.reservations.end() && !reserves_host(reservation->second, name);
    if (outside || host.state != HostState::kUp || !host.attrs.fault.empty()) names.push_back(name);
  }
  return names;
}

bool fits_without(const Tables& tables, JobSpec spec, const std::vector<std::string>& hosts) {
  JobOptions options = spec.options;
  const auto wanted = HostNames::parse(options.wanted_hosts);
  if (!wanted.ok() || wanted->contains(hosts.back())) return false;
  options.refused_hosts += (options.refused_hosts.empty() ? "" : ",") + fold(hosts);
  spec.options = std::move(options);
  return check_hosts(tables, spec, /*must_fit=*/true).status == 0 && !tables.work.is_spent();
}

}  // namespace

Result take_task_failure(ApplyContext& context, const Command& command, const JobControl& control) {
  const Identity& who = command.who;
  const Job* const step =
      control.ids.size() == 1 ? context.tables.jobs.find(control.ids[0]) : nullptr;
  if (!context.tables.follows(rule::kFailedTasks) || step == nullptr ||
      step->spec.step == nullptr || step->allocs.empty() || control.failure->exit_code == 0) {
    return refuse(code::kInvalidTaskFailure());
  }
  if (!has_right_for(context.tables, who, authz::Right::kJobContents, step->spec)) {
    return refuse(denial_for_job(context.tables, absl::StrCat(step->id),
                                 code::kTaskFailureNeedsOwner(step->id, step->spec.user)));
  }
  if (control.attempt != step->spec.step->attempt) {
    return refuse(code::kTaskFailureAttemptStale(step->id, control.attempt));
  }
  Result result;
  result.count = record_failure(context, *step, control.failure) ? 1 : 0;
  return result;
}

void note_step_failure(ApplyContext& context, const Job& step) {
  if (!context.tables.follows(rule::kFailedTasks) || step.state != JobState::kFailed ||
      step.array_id == 0 || step.spec.options->launch != Launch::kProgram ||
      step.exit_signal == SIGTERM) {
    return;
  }
  record_failure(context, step, {"", step.array_index, 0, step.exit_code, step.exit_signal});
}

void avoid_failed_hosts(ApplyContext& context, Job& job) {
  const Tables& tables = context.tables;
  const std::vector<Attempt>& earlier = job.attempts->earlier;
  if (!tables.follows(rule::kFailedTasks) || earlier.empty() ||
      suspect_host(tables, job.spec, earlier.back()).empty())
    return;
  std::vector<std::string> suspects;
  for (auto attempt = earlier.rbegin(); attempt != earlier.rend(); ++attempt) {
    const std::string host = suspect_host(tables, job.spec, *attempt);
    if (suspects.size() < kMaxAvoidedHosts && tables.hosts.find(host) != nullptr &&
        std::count(suspects.begin(), suspects.end(), host) == 0)
      suspects.push_back(host);
  }
  const int64_t for_ms = earlier.back().host_count > 1 ? kAvoidAfterTaskMs : kAvoidAfterScriptMs;
  avoid_hosts(context, job, suspects,
              std::max(context.now_ms, job.spec.options->begin_ms) + for_ms);
}

void avoid_hosts(ApplyContext& context, Job& job, const std::vector<std::string>& hosts,
                 int64_t until_ms) {
  const Tables& tables = context.tables;
  std::vector<std::string> excluded = unusable_hosts(tables, job.spec);
  std::vector<std::string> avoided;
  for (const std::string& host : hosts) {
    if (std::count(avoided.begin(), avoided.end(), host) != 0) continue;
    excluded.push_back(host);
    if (!fits_without(tables, job.spec, excluded)) break;
    avoided.push_back(host);
  }
  if (avoided.empty()) return;
  std::sort(avoided.begin(), avoided.end());
  context.tables.jobs.set_avoided(job, {fold(avoided), until_ms});
}

bool stop_avoiding_if_due(ApplyContext& context, JobId id) {
  Job& job = context.tables.jobs.at(id);
  if (job.attempts->avoided.empty() || context.now_ms < job.attempts->avoided->until_ms) {
    return false;
  }
  context.tables.jobs.set_avoided(job, {});
  context.touch(job);
  return true;
}

}  // namespace xce::state
