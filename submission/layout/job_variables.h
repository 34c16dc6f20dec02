// Environment variables that describe the job or task in which a process runs. A job that is
// submitted from there must not inherit them. PURE.
#ifndef XCE_SUBMISSION_LAYOUT_JOB_VARIABLES_H_
#define XCE_SUBMISSION_LAYOUT_JOB_VARIABLES_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace xce::layout {

// Set in a job that asked for RANK and its companions, so that xce_step sets them for each task.
inline constexpr char kRankVariables[] = "XCE_RANK_VARIABLES";

// Whether an entry, NAME=VALUE, is one of Slurm's that describe a job or one of its steps.
bool describes_slurm_job(std::string_view entry);

// Whether it is one of those that a heterogeneous job has in addition.
bool describes_heterogeneous_job(std::string_view entry);

// Whether `env` was taken inside a Slurm job.
bool is_of_slurm_job(const std::vector<std::string>& env);

// Changes the CPUs in SLURM_TRES_PER_TASK, a list such as "cpu=4,gres/gpu=1", if it has any.
void set_cpus_in_tres(uint64_t cpus, std::vector<std::string>* env);

// The output file of a batch job without --output.
constexpr const char* default_output(bool array) {
  return array ? "slurm-%A_%a.out" : "slurm-%j.out";
}

// Removes the rank variables and the connections to MPI, if `env` was taken inside a task.
void drop_task_variables(std::vector<std::string>* env);

}  // namespace xce::layout

#endif  // XCE_SUBMISSION_LAYOUT_JOB_VARIABLES_H_
