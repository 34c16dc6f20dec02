// seff: how much of its CPUs and memory a job used.
#include <string>
#include <vector>

#include "frontend/session/terminal.h"
#include "slurm/commands.h"
#include "slurm/display/array_ids.h"
#include "slurm/display/attempt_rows.h"
#include "slurm/display/show.h"

namespace xce::slurm {
namespace {

int run_seff(const Given& given) {
  constexpr const char* kLoadJobs = "slurm_load_jobs";
  if (given.words.size() != 1) return complain("specify exactly one job ID");
  const auto refs = parse_steps(given.words[0]);
  if (!refs.ok() || refs->size() != 1 || !refs->front().step.empty())
    return complain("Invalid job id: " + given.words[0]);
  const auto session = connect();
  if (!session.ok()) return complain(kLoadJobs, session.status());
  auto facts = read_facts(**session);
  if (!facts.ok()) return complain(kLoadJobs, facts.status());
  std::vector<Job> jobs;  // of an array, the first and the unfinished tasks
  const absl::Status status = read_jobs(**session, {}, *refs, false, [&](const Job& job) {
    if (jobs.empty() || (job.array_id != 0 && !is_ended(job.state))) jobs.push_back(job);
  });
  if (!status.ok()) return complain(kLoadJobs, status);
  if (jobs.empty()) {
    cli::write_all(2, "Job not found.\n");
    return 2;
  }
  facts->array_heirs = find_array_heirs(jobs, *refs);
  order_named_array(*refs, *facts, /*last_first=*/false, &jobs);
  jobs.resize(1);
  const auto records = read_steps(**session, jobs, true);
  if (!records.ok()) return complain(kLoadJobs, records.status());
  cli::print(efficiency_report(jobs.front(), *records, *facts));
  return 0;
}

}  // namespace

Command seff() {
  Command command{"seff", {}, run_seff};
  command.words = "JOBID";
  return command;
}

}  // namespace xce::slurm
