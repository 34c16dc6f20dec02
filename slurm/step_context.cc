#include "slurm/step_context.h"

#include <vector>

#include "common/base/status_macros.h"

namespace xce::slurm {

absl::Status add_step_context(cli::Session& session, const Job& job, const Given& given,
                              Surroundings* around) {
  const bool may_leave_out_hosts =
      given.has("jobid") && job.allocs.size() > 1 &&
      (given.typed("nodes") || given.typed("ntasks") || given.has("distribution"));
  if (!may_leave_out_hosts) return absl::OkStatus();
  JobFilter filter;
  filter.steps = Steps::kOnly;
  filter.steps_of = {job.id};
  filter.descending = true;
  filter.limit = 1;
  return session.all_jobs(filter, [around](const Job& row) {
    if (!row.allocs.empty())
      around->last_step_host = row.allocs.back().host;
    else if (row.spec.step != nullptr && !row.spec.step->hosts.empty())
      around->last_step_host = row.spec.step->hosts.back();
    return false;
  });
}

absl::Status apply_queue_defaults(cli::Session& session, const Job& job, const Given& given,
                                  cli::TaskRun* tasks) {
  // Both settings are about the other tasks, so a step with one task saves the request.
  const bool is_alone = tasks->places && tasks->places->tasks == std::vector<uint32_t>{1};
  if (is_alone || (given.has("kill-on-bad-exit") && given.has("wait"))) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto queues,
                   session.read<std::vector<Queue>>("cannot list queues", client::queues));
  for (const Queue& queue : queues) {
    if (queue.name != job.spec.queue) continue;
    if (!given.has("kill-on-bad-exit")) tasks->end_all_on_failure = queue.kill_on_bad_exit;
    if (!given.has("wait")) tasks->wait_s = queue.wait_time_s;
  }
  return absl::OkStatus();
}

}  // namespace xce::slurm
