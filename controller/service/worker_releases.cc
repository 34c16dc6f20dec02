#include "controller/service/worker_releases.h"

#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "controller/state/compat/rules.h"
#include "libxce/codes/jobs.h"
#include "libxce/model/worker_release.h"

namespace xce::service {
namespace {

bool has_requested_limits(const JobOptions& options) {
  return !options.resource_limits.empty() && !has_inherited_limits(options);
}

// The scheduler chooses hosts by the same rule (scheduler/policy/view_terms.cc).
WorkerRelease needed_worker(const JobSpec& spec, bool has_checkpoint) {
  if (const WorkerRelease needed = worker_release_for(spec); needed.version != 0) return needed;
  if (has_requested_limits(spec.options)) return {state::kVersion04, "resource limits"};
  return has_checkpoint ? WorkerRelease{state::kVersion04, "checkpoints"} : WorkerRelease();
}

}  // namespace

bool has_inherited_limits(const JobOptions& options) {
  const std::string& limits = options.resource_limits;
  return options.slurm && absl::StartsWith(limits, "AS=") &&
         std::count(limits.begin(), limits.end(), '=') == 10;
}

CodedText older_worker_refusal(const state::State& state, const JobSpec& spec) {
  // The rules of 0.4 check containers. A step depends only on the hosts of its job.
  const bool is_unchecked = has_requested_limits(spec.options) ||
                            (state.version() == state::kVersion04 &&
                             (spec.options->login_environment || spec.recovery->grace_s != 0));
  if (!is_unchecked || spec.step != nullptr) return {};
  const WorkerRelease needed = needed_worker(spec, /*has_checkpoint=*/false);
  for (const auto& [name, host] : state.hosts()) {
    if (host.state == HostState::kGone || needed.is_met_by(host.attrs)) continue;
    const std::string release = version_text(needed.version);
    return code::kWorkerTooOld(needed.options, release, name, host.attrs.version);
  }
  return {};
}

void void_placements_on_older_workers(const state::State& state, Dispatches* dispatches) {
  for (Dispatch& item : dispatches->items) {
    const Job* const job = state.job(item.job);
    if (job == nullptr || !is_waiting(job->state)) continue;
    const WorkerRelease needed = needed_worker(job->spec, !job->attempts->checkpoint.empty());
    if (needed.version == 0) continue;
    for (const Alloc& alloc : item.allocs) {
      const auto host = state.hosts().find(alloc.host);
      if (host == state.hosts().end() || needed.is_met_by(host->second.attrs)) continue;
      item.attempt = 0;  // attempts count from 1
    }
  }
}

}  // namespace xce::service
