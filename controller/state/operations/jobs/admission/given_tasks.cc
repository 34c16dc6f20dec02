#include "controller/state/operations/jobs/admission/given_tasks.h"

#include <cstdint>
#include <utility>

#include "controller/state/tables/tables.h"

namespace xce::state {
namespace {

bool has_tasks_of_its_hosts(const JobSpec& spec) {
  return spec.options->tasks == uint64_t{spec.options->tasks_per_host} * spec.nodes;
}

void set_tasks_given(const Tables& tables, bool given, JobSpec& spec) {
  given = given && spec.options->tasks != 0 && spec.options->tasks_per_host != 0;
  if (!tables.follows(rule::kGivenTasks) || given == spec.options->tasks_given) return;
  JobOptions options = spec.options;
  options.tasks_given = given;
  spec.options = std::move(options);
}

}  // namespace

// Slurm's commands derive the tasks themselves, so only they know.
void note_given_tasks(const Tables& tables, JobSpec& spec) {
  set_tasks_given(tables, spec.options->tasks_given || !spec.options->slurm, spec);
}

void settle_changed_tasks(const Tables& tables, const Job& job, const JobControl& control,
                          JobSpec& spec) {
  const JobSpec& before = job.spec;
  if ((control.modify_mask & bit_of(JobChange::tasks)) != 0) {
    // scontrol also sends the tasks that it has derived from the new number of hosts.
    const JobOptions& sent = control.modify.options;
    set_tasks_given(tables, sent.tasks_given || !sent.slurm || before.options->tasks_given, spec);
    return;
  }
  // A job that was submitted before 0.7 does not record it, so an equal number counts as implied.
  if (spec.nodes == before.nodes || before.options->tasks_given ||
      tables.keeps(job, KeptMeaning::kTaskCount) || !has_tasks_of_its_hosts(before))
    return;
  JobOptions options = spec.options;
  options.tasks = 0;  // admission derives them again
  spec.options = std::move(options);
}

}  // namespace xce::state
