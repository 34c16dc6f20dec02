// An attempt is inherited if it was launched under another cluster ID (docs/internals/restores.md).
//
// An inherited attempt may start steps and record checkpoints only if the backup contained it. The
// backup must also come from the cluster that launched the attempt, or from a restore of that
// cluster. A named container stays with its job through any number of restores.
//
// If a backup is restored twice, a new attempt can get the same ID as an inherited one. Only the
// new attempt can be `STARTING`, because a restore leaves no job in that state. A worker that sees
// this kills the inherited attempt, and returns the new one to the queue. The controllers ignore
// inherited reports about a `STARTING` job.
#include "controller/state/operations/jobs/attempts/replaced_attempts.h"

#include "controller/state/operations/jobs/attempts/attempt_log.h"
#include "controller/state/operations/jobs/attempts/pausing.h"
#include "model/codes/restores.h"

namespace xce::state {
namespace {

// Its time limit and its bill stop, as for an administrator's suspension.
void suspend_until_resumed(ApplyContext& context, Job& job) {
  if (!has_hosts(job.state) || job.desired != Desired::kRun) return;
  edit_attempts(job, [](AttemptLog& log) { log.may_be_replaced = true; });
  begin_pause(context, job);
  job.desired = Desired::kSuspend;
  job.reason = code::kRestoredSuspended();
  context.touch(job);
}

}  // namespace

void suspend_replaceable_attempts(ApplyContext& context, const Join& join) {
  JobTable& jobs = context.tables.jobs;
  const IdSet ids = jobs.of_host(join.host.name);  // a copy, because editing a step can change it
  for (const JobId id : ids) {
    const Job& found = *jobs.find(id);
    if (!found.attempts->may_be_replaced || found.spec.step || found.desired != Desired::kRun)
      continue;
    Job& job = jobs.at(id);
    if (join.lease_expired || job.attempts->lease_ms != 0) {  // a short lease outlasts no restore
      suspend_until_resumed(context, job);
      const IdSet steps = jobs.steps_of(id);
      for (const JobId step : steps) suspend_until_resumed(context, jobs.at(step));
    } else if (job.allocs.front().host == join.host.name) {
      edit_attempts(job, [](AttemptLog& log) { log.may_be_replaced = false; });
      context.touch(job);
    }
  }
}

}  // namespace xce::state
