#include "e2e/sim/fault_sim/system/launch_checks.h"

#include <algorithm>
#include <string>
#include <variant>

#include "model/codes/worker.h"

namespace xce::sim {
namespace {

bool could_ever_fail(const Scene& scene, const std::string& host) {
  return scene.troubles.any(Trouble::kCannotLaunch, host, 0);
}

// Whether the job asks only for a share of any one host.
bool fits_any_equal_host(const Scene& scene, const Job& job) {
  const JobOptions& options = job.spec.options;
  return job.allocs.size() == 1 && job.allocs.front().gres.empty() && options.parts.empty() &&
         options.features.empty() && options.wanted_hosts.empty() &&
         options.refused_hosts.empty() && options.reservation.empty() &&
         !scene.setup.has(Feature::kRacks) && scene.state.queues().at(job.spec.queue).hosts.empty();
}

void check_failed_job(Scene& scene, const Job& job) {
  const std::string& name = job.allocs.front().host;
  const auto& hosts = scene.state.hosts();
  const auto& attempts = scene.history.jobs.at(job.id).attempts;
  const bool failed_elsewhere =
      std::any_of(attempts.begin(), attempts.end(), [&](const auto& each) {
        const std::string& first = each.second.hosts.front();
        return first != name && each.second.script() == nullptr && could_ever_fail(scene, first);
      });
  if (failed_elsewhere || !fits_any_equal_host(scene, job)) return;
  const HostAttrs& own = hosts.at(name).attrs;
  for (const auto& [other, host] : hosts) {
    if (other != name && host.state == HostState::kUp && host.attrs.cpus >= own.cpus &&
        host.attrs.memory_mb >= own.memory_mb)
      scene.findings.broken(Rule::kLaunch, "job ", job.id, " failed to start on ", name,
                            ", and was not tried on ", other);
  }
}

}  // namespace

// Events show only the sum of an entry's commands, so a job is not checked if there are several.
void check_launches(Scene& scene, const Entry& entry, const state::Applied& applied) {
  const Notify* const notify =
      entry.commands.size() == 1 ? std::get_if<Notify>(&entry.commands.front().op) : nullptr;
  for (const Event& event : applied.events) {
    const auto* const host = std::get_if<Host>(&event);
    if (host != nullptr && host->launch_drain_end_ms != 0 &&
        !could_ever_fail(scene, host->attrs.name))
      scene.findings.broken(Rule::kLaunch, host->attrs.name, " is drained, but can start jobs");
    const auto* const job = std::get_if<Job>(&event);
    if (job == nullptr || notify == nullptr || !job->reason.is(code::kWorkDirUnusable)) continue;
    if (is_waiting(job->state)) scene.report.coverage.count(Situation::kTriedElsewhere);
    const bool is_reported =
        std::any_of(notify->items.begin(), notify->items.end(), [job](const Report& report) {
          return report.job == job->id && report.why == Why::kLaunch;
        });
    if (is_reported && job->state == JobState::kFailed && job->desired != Desired::kKill)
      check_failed_job(scene, *job);
  }
}

}  // namespace xce::sim
