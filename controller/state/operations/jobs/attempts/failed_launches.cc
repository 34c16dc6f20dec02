#include "controller/state/operations/jobs/attempts/failed_launches.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/operations/jobs/admission/fitting.h"
#include "controller/state/operations/jobs/admission/personal_hosts.h"
#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/failing_hosts.h"
#include "controller/state/operations/jobs/attempts/moves.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/site/charges.h"
#include "model/fit/containers.h"
#include "model/types/host_names.h"
#include "model/types/reservation.h"

namespace xce::state {
namespace {

std::vector<std::string> hosts_that_failed(const std::vector<FailedLaunch>& failures) {
  std::vector<std::string> names;
  names.reserve(failures.size());
  for (const FailedLaunch& failure : failures) names.push_back(failure.host);
  std::sort(names.begin(), names.end());
  return names;
}

bool array_has_started(const Tables& tables, const Job& job) {
  constexpr size_t kMaxRecords = 256;  // tasks start in order, so the first ones tell
  if (job.array_id == 0) return false;
  size_t records = 0;
  for (const JobId id : tables.jobs.of_array(job.array_id)) {
    if (tables.jobs.find(id)->starts != 0) return true;
    if (++records == kMaxRecords) break;
  }
  return false;
}

// Broken hosts are always free, so a job is likely to meet a second one. A host's failure
// therefore does not count while there is evidence against it, or other tasks of the array start.
bool job_is_at_fault(const Tables& tables, const Job& job, const std::vector<std::string>& failed) {
  if (failed.size() >= kMaxFailedLaunches) return true;
  const auto is_trusted = [&tables](const std::string& name) {
    const Host* const host = tables.hosts.find(name);
    return host != nullptr && host->launch_evidence.empty();
  };
  return std::count_if(failed.begin(), failed.end(), is_trusted) >= 2 &&
         !array_has_started(tables, job);
}

// Whether the host is in service, or can be expected back without an administrator's help.
bool is_worth_waiting_for(const Host& host) {
  if (host.is_changing_power() || host.reboot->issued()) return true;
  return !host.drained && host.state != HostState::kGone && host.launch_drain_end_ms == 0;
}

bool fits_on_other_hosts(const Tables& tables, JobSpec spec, std::vector<std::string> excluded) {
  const auto reservation = tables.reservations.find(spec.options->reservation);
  const bool has_container = fit::needs_container_runtime(spec.options);
  for (const auto& [name, host] : tables.hosts.all()) {
    tables.count_progress();
    const bool outside =
        reservation != tables.reservations.end() && !reserves_host(reservation->second, name);
    if (outside || !is_worth_waiting_for(host) || is_for_another_user(host.attrs, spec) ||
        (has_container && !fit::has_container_runtime(host.attrs)))
      excluded.push_back(name);
  }
  // A full pool starts no other host while the job's tries keep its present ones in use.
  for (const Pool* const pool : tables.policies.pools()) {
    if (pool->status.hosts < pool->max_hosts) continue;
    for (const std::string& name : tables.policies.hosts_of_pool(pool->name)) {
      tables.count_progress();
      if (tables.hosts.find(name) == nullptr) excluded.push_back(name);
    }
  }
  JobOptions options = spec.options;
  options.refused_hosts += (options.refused_hosts.empty() ? "" : ",") + fold(excluded);
  spec.options = std::move(options);
  return check_hosts(tables, spec, /*must_fit=*/true).status == 0;
}

}  // namespace

bool try_another_host(ApplyContext& context, Job& job, CodedText* reason) {
  Tables& tables = context.tables;
  if (!tables.follows(rule::kFailedLaunches) || job.spec.step) return false;
  const std::string name = job.allocs.front().host;
  tables.hosts.find(name)->last_launch_failed = true;  // releasing the job touches the host
  cancel_charge(context, job);

  std::vector<FailedLaunch> failures = job.attempts->failed_launches;
  const auto is_here = [&name](const FailedLaunch& failure) { return failure.host == name; };
  failures.erase(std::remove_if(failures.begin(), failures.end(), is_here), failures.end());
  const std::string earlier_hosts = fold(hosts_that_failed(failures));
  failures.push_back({name, *reason});
  const std::vector<std::string> failed = hosts_that_failed(failures);

  if (job_is_at_fault(tables, job, failed) || !fits_on_other_hosts(tables, job.spec, failed)) {
    if (earlier_hosts.empty()) return false;
    edit_attempts(job, [](AttemptLog& log) { log.failed_launches.clear(); });
    *reason = bounded_reason(
        tables, reason->with_text(reason->text() + "; it also failed on " + earlier_hosts));
    return false;
  }
  edit_attempts(job, [&failures](AttemptLog& log) { log.failed_launches = std::move(failures); });
  give_back(context, job, *reason);  // with its own code, by which private details are hidden
  tables.jobs.set_avoided(job, {fold(failed), context.now_ms + kAvoidAfterLaunchMs});
  kill_steps(context, job);
  return true;
}

void note_launch(ApplyContext& context, Job& job) {
  if (job.spec.step) return;  // a step has no other host to try
  const std::string& name = job.allocs.front().host;
  clear_launch_evidence(context, *context.tables.hosts.find(name));
  if (job.attempts->failed_launches.empty()) return;
  for (const FailedLaunch& failure : job.attempts->failed_launches) {
    if (Host* const host = context.tables.hosts.find(failure.host))
      add_launch_evidence(context, *host, {job.id, job.spec.uid, name, failure.reason.code()});
  }
  edit_attempts(job, [](AttemptLog& log) { log.failed_launches.clear(); });
}

void forgive_failed_launches(ApplyContext& context, Host& host) {
  clear_launch_evidence(context, host);
  JobTable& jobs = context.tables.jobs;
  const auto is_here = [&host](const FailedLaunch& each) { return each.host == host.attrs.name; };
  std::vector<JobId> avoiding;
  for (const auto& [due_ms, id] : jobs.by_latest_start()) {
    context.count_progress();
    const std::vector<FailedLaunch>& failures = jobs.find(id)->attempts->failed_launches;
    if (std::any_of(failures.begin(), failures.end(), is_here)) avoiding.push_back(id);
  }
  for (const JobId id : avoiding) {
    Job& job = jobs.at(id);
    std::vector<FailedLaunch> others = job.attempts->failed_launches;
    others.erase(std::remove_if(others.begin(), others.end(), is_here), others.end());
    edit_attempts(job, [&others](AttemptLog& log) { log.failed_launches = others; });
    const int64_t until_ms = job.attempts->avoided->until_ms;
    jobs.set_avoided(job, others.empty() || until_ms == 0
                              ? AvoidedHosts()
                              : AvoidedHosts{fold(hosts_that_failed(others)), until_ms});
    context.touch(job);
  }
}

}  // namespace xce::state
