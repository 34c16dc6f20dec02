#include "worker/agent/request_variables.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>

#include "model/fit/parts.h"
#include "model/types/host_choice.h"
#include "submission/hetjob/variables.h"
#include "submission/layout/job_variables.h"

namespace xce::worker {
namespace {

// The variables of an environment as numbers. 0 means that a variable is not set.
class NumericVariables {
 public:
  explicit NumericVariables(std::vector<std::string>* env) : env_(env) {}

  uint64_t get(const std::string& name) const {
    const auto entry = find(name + "=");
    return entry == env_->end() ? 0 : std::strtoull(entry->c_str() + name.size() + 1, nullptr, 10);
  }

  void set(const std::string& name, uint64_t value) {
    if (const auto entry = find(name + "="); entry != env_->end()) env_->erase(entry);
    if (value != 0) env_->push_back(name + "=" + std::to_string(value));
  }

  void update(const std::string& name, uint64_t value) {
    if (value != 0 && get(name) != 0) set(name, value);
  }

 private:
  std::vector<std::string>::iterator find(const std::string& prefix) const {
    return std::find_if(env_->begin(), env_->end(), [&prefix](const std::string& entry) {
      return entry.rfind(prefix, 0) == 0;
    });
  }

  std::vector<std::string>* env_;
};

uint64_t requested_gpus(const std::vector<Gres>& resources) {
  uint64_t gpus = 0;
  for (const Gres& gres : resources) gpus += is_kind_of(gres.name, "gpu") ? gres.count : 0;
  return gpus;
}

// Whether the request has the memory that --mem-per-gpu would give it.
bool has_memory_per_gpu(const JobSpec& request, uint64_t per_gpu_mb) {
  if (request.options->memory_per_gpu_mb == per_gpu_mb) return true;
  const uint64_t cpus = std::max(request.cpus, 1U);
  const uint64_t per_task_mb = per_gpu_mb * requested_gpus(request.options->task_gres);
  return request.memory_mb == per_gpu_mb * requested_gpus(request.gres) &&
         request.options->memory_per_cpu_mb == (per_task_mb + cpus - 1) / cpus;
}

void refresh_memory(const JobSpec& request, uint64_t threads, NumericVariables* variables) {
  const uint64_t old_per_cpu_mb = variables->get("SLURM_MEM_PER_CPU");
  const uint64_t per_gpu_mb = variables->get("SLURM_MEM_PER_GPU");
  const uint64_t per_thread_mb = request.options->memory_per_cpu_mb;
  if (per_gpu_mb != 0 && has_memory_per_gpu(request, per_gpu_mb)) return;
  const bool submitted = old_per_cpu_mb + per_gpu_mb + variables->get("SLURM_MEM_PER_NODE") != 0;
  if (!submitted && per_thread_mb != 0) return;  // like the queue's default: see tell_slurm()
  variables->set("SLURM_MEM_PER_GPU", 0);
  variables->set("SLURM_MEM_PER_NODE", per_thread_mb == 0 ? request.memory_mb : 0);
  if ((old_per_cpu_mb + threads - 1) / threads != per_thread_mb) {  // the request was rounded up
    variables->set("SLURM_MEM_PER_CPU", per_thread_mb * threads);
  }
}

void refresh_cpus_and_memory(const JobSpec& request, std::vector<std::string>* env) {
  NumericVariables variables(env);
  // With one thread per core, Slurm's variables count cores, while the request counts threads.
  const uint64_t task_threads = variables.get("XCE_CPUS_PER_TASK");
  if (task_threads != 0 && variables.get("SLURM_CPUS_PER_GPU") != 0) {  // the ratio is unknown
    if (request.options->memory_per_cpu_mb == 0) refresh_memory(request, 1, &variables);
    return;
  }
  const uint64_t task_cpus = std::max<uint64_t>(variables.get("SLURM_CPUS_PER_TASK"), 1);
  const uint64_t threads = std::max<uint64_t>(task_threads / task_cpus, 1);
  const uint64_t cpus = std::max<uint64_t>(request.cpus / threads, 1);
  layout::set_cpus_in_tres(cpus, env);
  variables.update("SLURM_CPUS_PER_TASK", cpus);
  variables.update("XCE_CPUS_PER_TASK", request.cpus);
  refresh_memory(request, threads, &variables);
}

// The variables of one part that refresh_cpus_and_memory() uses, without their suffix.
std::vector<std::string> sizes_of_part(const std::string& suffix,
                                       const std::vector<std::string>& env) {
  std::vector<std::string> sizes;
  for (const std::string name :
       {"SLURM_CPUS_PER_TASK", "XCE_CPUS_PER_TASK", "SLURM_CPUS_PER_GPU", "SLURM_TRES_PER_TASK",
        "SLURM_MEM_PER_NODE", "SLURM_MEM_PER_CPU", "SLURM_MEM_PER_GPU"}) {
    const std::string prefix = name + suffix + "=";
    const auto last = std::find_if(env.rbegin(), env.rend(), [&prefix](const std::string& entry) {
      return entry.rfind(prefix, 0) == 0;
    });
    if (last != env.rend()) sizes.push_back(name + last->substr(prefix.size() - 1));
  }
  return sizes;
}

// Changes only values: which variables a part has depends on the imitated release of Slurm.
void refresh_part(const JobSpec& part, size_t number, std::vector<std::string>* env) {
  std::vector<std::string> suffixes = hetjob::names_for_part("", number);
  const std::vector<std::string> submitted = sizes_of_part(suffixes.front(), *env);
  std::vector<std::string> refreshed = submitted;
  refresh_cpus_and_memory(part, &refreshed);
  if (number == 0) suffixes.emplace_back();  // the plain names describe the first part
  for (const std::string& before : submitted) {
    const size_t equals = before.find('=');
    for (const std::string& after : refreshed) {
      if (after == before || after.compare(0, equals + 1, before, 0, equals + 1) != 0) continue;
      for (const std::string& suffix : suffixes)
        std::replace(env->begin(), env->end(), std::string(before).insert(equals, suffix),
                     std::string(after).insert(equals, suffix));
    }
  }
}

}  // namespace

void refresh_request_variables(const JobSpec& request, std::vector<std::string>* env) {
  if (!request.options->slurm || request.step != nullptr) return;
  const std::vector<JobSpec> parts = fit::parts_of(request);
  for (size_t number = 0; number < parts.size(); ++number) refresh_part(parts[number], number, env);
  if (!parts.empty()) return;
  if (request.options->tasks != 0) {
    NumericVariables variables(env);
    variables.set("SLURM_NTASKS", request.options->tasks);
    variables.set("SLURM_NPROCS", request.options->tasks);
  }
  refresh_cpus_and_memory(request, env);
}

}  // namespace xce::worker
