#include "submission/layout/job_variables.h"

#include <algorithm>
#include <initializer_list>

namespace xce::layout {
namespace {

bool begins_with_any(std::string_view entry, std::initializer_list<std::string_view> prefixes) {
  return std::any_of(prefixes.begin(), prefixes.end(), [entry](std::string_view prefix) {
    return entry.substr(0, prefix.size()) == prefix;
  });
}

bool sets(const std::vector<std::string>& env, const std::string& name) {
  const std::string prefix = name + "=";
  return std::any_of(env.begin(), env.end(), [&prefix](const std::string& entry) {
    return begins_with_any(entry, {prefix});
  });
}

}  // namespace

bool describes_heterogeneous_job(std::string_view entry) {
  const std::string_view name = entry.substr(0, entry.find('='));
  return begins_with_any(entry, {"SLURM_HET_SIZE=", "SLURM_PACK_SIZE="}) ||
         (begins_with_any(name, {"SLURM_", "XCE_"}) &&
          (name.find("_HET_GROUP_") != name.npos || name.find("_PACK_GROUP_") != name.npos));
}

bool describes_slurm_job(std::string_view entry) {
  if (describes_heterogeneous_job(entry)) return true;
  constexpr std::string_view kSlurm = "SLURM_";
  if (!begins_with_any(entry, {kSlurm})) {
    return begins_with_any(entry, {"SLURMD_", "XCE_CPUS_PER_TASK="});
  }
  return begins_with_any(entry.substr(kSlurm.size()),
                         {"ARRAY_",      "CLUSTER_",  "CPUS_",     "DISTRIBUTION=",
                          "EXPORT_ENV=", "GPU_BIND=", "HINT=",     "THREADS_PER_CORE=",
                          "GPUS",        "GTIDS=",    "JOB",       "LAUNCH_",
                          "LOCALID=",    "MEM_PER_",  "NNODES=",   "NODE",
                          "NPROCS=",     "NTASKS",    "PRIO_",     "PROCID=",
                          "OVERCOMMIT=", "RESTART_",  "SRUN_",     "STEP",
                          "SUBMIT_",     "TASK",      "TOPOLOGY_", "WORKING_CLUSTER=",
                          "TRES_"});
}

bool is_of_slurm_job(const std::vector<std::string>& env) { return sets(env, "SLURM_JOB_ID"); }

void set_cpus_in_tres(uint64_t cpus, std::vector<std::string>* env) {
  for (std::string& entry : *env) {
    if (entry.rfind("SLURM_TRES_PER_TASK=", 0) != 0) continue;
    for (size_t at = entry.find('='); at != std::string::npos; at = entry.find(',', at + 1)) {
      if (entry.compare(at + 1, 4, "cpu=") != 0 && entry.compare(at + 1, 4, "cpu:") != 0) continue;
      const size_t number = at + 5;
      const size_t end = std::min(entry.find(',', number), entry.size());
      entry.replace(number, end - number, std::to_string(cpus));
    }
  }
}

void drop_task_variables(std::vector<std::string>* env) {
  const bool of_task = sets(*env, "XCE_RANK");
  const bool has_ranks = sets(*env, kRankVariables);
  if (!of_task && !has_ranks) return;
  const auto is_inherited = [&](const std::string& entry) {
    if (begins_with_any(entry, {"XCE_RANK", "XCE_LOCAL_RANK=", "XCE_TASKS="})) return true;
    if (begins_with_any(entry, {"PMI_FD=", "PMI_RANK=", "PMI_SIZE=", "PMIX_"})) {
      return of_task && !begins_with_any(entry, {"PMIX_MCA_"});
    }
    return has_ranks &&
           begins_with_any(entry, {"RANK=", "LOCAL_RANK=", "WORLD_SIZE=", "LOCAL_WORLD_SIZE=",
                                   "MASTER_ADDR=", "MASTER_PORT="});
  };
  env->erase(std::remove_if(env->begin(), env->end(), is_inherited), env->end());
}

}  // namespace xce::layout
