// Schedulers get no host list for a step on 16 or more hosts.
#include "controller/push/job_digest.h"

#include <memory>
#include <utility>

#include "submission/layout/job_hosts.h"
#include "submission/sheet/sheet_rows.h"

namespace xce::push {

bool may_launch(const Job& job) {
  return job.state == JobState::kStarting && job.desired != Desired::kKill;
}

Job without_step_lists(Job step) {
  const Step& from = *step.spec.step;
  Step kept{from.job,         {},          from.attempt, from.array_id,
            from.array_index, from.number, {},           from.share};
  kept.own_time_limit_s = from.own_time_limit_s;
  step.spec.step = std::make_shared<const Step>(std::move(kept));
  return step;
}

Job without_other_rows(Job job) {
  if (job.spec.body == nullptr || job.spec.options->sheet_columns.empty()) return job;
  const JobBody& body = *job.spec.body;
  job.spec.body = std::make_shared<const JobBody>(
      JobBody{body.script, body.args, with_own_row(body.env, job.array_index)});
  return job;
}

Job digest_of(Job job) {
  job.spec.body = nullptr;
  job.spec.options =
      job.attempts->job_hosts.empty() ? JobOptions() : layout::options_for_site(job.spec.options);
  job.spec.dependencies.clear();
  if (job.allocs.size() > 1) job.allocs = {job.allocs.front()};
  if (job.spec.step != nullptr) job = without_step_lists(std::move(job));
  if (!job.attempts->earlier.empty() || !job.attempts->kept_hosts.empty() ||
      job.attempts->lent_cpus.size() > 1 || !job.attempts->gpu_usage.empty() ||
      !job.attempts->dropped_places.empty() || !job.attempts->assumed_allocs.empty()) {
    AttemptLog log = job.attempts;
    log.earlier.clear();
    log.kept_hosts.clear();
    log.gpu_usage.clear();
    log.dropped_allocs.clear();
    log.dropped_places.clear();
    log.assumed_allocs.clear();
    if (!log.lent_cpus.empty()) log.lent_cpus.resize(1);  // workers ask only whether it lends
    job.attempts = std::move(log);
  }
  return job;
}

const Alloc* alloc_beyond_digest(const Job& job, size_t place) {
  return place != 0 && place < job.allocs.size() ? &job.allocs[place] : nullptr;
}

Job digest_at(Job digest, const Job& job, size_t place) {
  if (const Alloc* const own = alloc_beyond_digest(job, place)) digest.allocs.push_back(*own);
  return digest;
}

}  // namespace xce::push
