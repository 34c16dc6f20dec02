// See slurm_variables.h. PURE.
#include "worker/shepherd/slurm_variables.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string_view>
#include <utility>

#include "model/fit/parts.h"
#include "submission/hetjob/variables.h"
#include "submission/layout/task_counts.h"
#include "model/types/gpu_fractions.h"
#include "model/types/host_names.h"
#include "worker/shepherd/own_variables.h"

namespace xce::worker {
namespace {

std::string shards_here(const ShepherdSpec& spec) {
  for (const Alloc& alloc : spec.job.allocs)
    if (alloc.host == spec.host && shards_in(alloc.gres) != 0)
      return std::to_string(shards_in(alloc.gres));
  return "";
}

// "": there is none.
using Variables = std::vector<std::pair<std::string, std::string>>;

std::string joined(const std::vector<uint32_t>& numbers) {
  std::string text;
  for (const uint32_t number : numbers) text += (text.empty() ? "" : ",") + std::to_string(number);
  return text;
}

// The groups from the top down, and then the host: "spine1.rack7.n3" and "switch.switch.node".
std::pair<std::string, std::string> topology_address(const ShepherdSpec& spec) {
  if (spec.job.spec.options->launch == Launch::kHold) return {};
  std::string address = own_location(spec), pattern;
  if (!address.empty()) address += '/';
  for (char& c : address) {
    if (c == '/') pattern += "switch.";
    c = c == '/' ? '.' : c == '.' ? '_' : c;
  }
  return {address + spec.host, pattern + "node"};
}

// Of the script's process, and of a step's first one: it may start others, which it tells more.
Variables of_process(const ShepherdSpec& spec) {
  const Job& job = spec.job;
  const Step* const step = job.spec.step.get();
  const std::vector<std::string> hosts = hosts_of(job);
  const std::string id = std::to_string(step ? step->job : job.id), list = fold(hosts),
                    count = std::to_string(hosts.size()),
                    number = step ? std::to_string(step->number) : "",
                    place = std::to_string(std::find(hosts.begin(), hosts.end(), spec.host) -
                                           hosts.begin());
  const std::string& qos = job.spec.options->qos;
  const bool array = job.array_id != 0;
  const auto [address, pattern] = topology_address(spec);
  return {{"SLURM_JOB_ID", id},
          {"SLURM_JOBID", id},
          {"SLURM_STEP_ID", number},
          {"SLURM_STEPID", number},
          {"SLURM_JOB_USER", job.spec.user},
          {"SLURM_JOB_UID", std::to_string(job.spec.uid)},
          {"SLURM_JOB_GID", std::to_string(job.spec.gid)},
          {"SLURM_JOB_PARTITION", job.spec.queue},
          {"SLURM_JOB_ACCOUNT", job.spec.account},
          {"SLURM_JOB_QOS", qos.empty() ? "normal" : qos},
          {"SLURM_JOB_NODELIST", list},
          {"SLURM_NODELIST", list},
          {"SLURM_JOB_NUM_NODES", count},
          {"SLURM_NNODES", count},
          {"SLURMD_NODENAME", spec.host},
          {"SLURM_TOPOLOGY_ADDR", address},
          {"SLURM_TOPOLOGY_ADDR_PATTERN", pattern},
          {"SLURM_CPUS_ON_NODE", std::to_string(job.spec.cpus)},
          {"SLURM_NODEID", place},
          {"SLURM_PROCID", "0"},
          {"SLURM_LOCALID", "0"},
          {"SLURM_GTIDS", "0"},
          {"SLURM_TASK_PID", ""},  // only the process knows it
          {step ? "SLURM_STEP_GPUS" : "SLURM_JOB_GPUS", joined(spec.gpus)},
          {"SLURM_GPUS_ON_NODE", spec.gpus.empty() ? "" : std::to_string(spec.gpus.size())},
          {"SLURM_SHARDS_ON_NODE", shards_here(spec)},
          {"SLURM_ARRAY_JOB_ID", array ? std::to_string(job.array_id) : ""},
          {"SLURM_ARRAY_TASK_ID", array ? std::to_string(job.array_index) : ""}};
}

std::string submitted(const std::vector<std::string>& env, const std::string& name) {
  for (const std::string& entry : env)
    if (entry.compare(0, name.size() + 1, name + "=") == 0) return entry.substr(name.size() + 1);
  return "";
}

// How many tasks a job would run on each host, when its CPUs do not follow from its tasks.
std::vector<uint32_t> slots_of(const std::vector<uint32_t>& cpus,
                               const std::vector<std::string>& env) {
  const auto number = [&env](const char* name) {
    const auto value = std::strtoull(submitted(env, name).c_str(), nullptr, 10);
    return static_cast<uint32_t>(std::min<uint64_t>(value, 1'000'000));
  };
  const uint32_t per_host = number("SLURM_NTASKS_PER_NODE");
  if (per_host != 0 && number("SLURM_NTASKS") <= per_host * cpus.size() &&
      number("SLURM_NTASKS") % per_host == 0)
    return std::vector<uint32_t>(cpus.size(), per_host);
  layout::Distribution distribution;
  distribution.plane = number("SLURM_DIST_PLANESIZE");
  const uint32_t per_task = std::max(number("SLURM_CPUS_PER_TASK"), number("XCE_CPUS_PER_TASK"));
  return layout::task_slots(cpus, number("SLURM_NTASKS"), per_task, per_host, distribution);
}

Variables of_job(const Job& job, const std::vector<std::string>& env) {
  std::vector<uint32_t> tasks, cpus;
  for (const Alloc& alloc : job.allocs) {
    tasks.push_back(std::max(alloc.tasks, 1u));
    cpus.push_back(alloc.cpus);
  }
  const JobOptions& options = job.spec.options;
  if (options.whole_hosts || options.min_cpus != 0 || !submitted(env, "SLURM_OVERCOMMIT").empty())
    tasks = slots_of(cpus, env);
  return {{"SLURM_JOB_NAME", job.spec.name},
          {"SLURM_JOB_RESERVATION", options.reservation},
          {"SLURM_JOB_SEGMENT_SIZE", options.segment == 0 ? "" : std::to_string(options.segment)},
          {"SLURM_TASKS_PER_NODE", fold(tasks)},
          {"SLURM_JOB_CPUS_PER_NODE", fold(cpus)},
          {"SLURM_RESTART_COUNT", job.starts == 0 ? "" : std::to_string(job.starts)}};
}

void replace_variables(const Variables& all, std::vector<std::string>* env) {
  for (const auto& [name, value] : all) {
    const std::string begin = name + "=";
    env->erase(std::remove_if(
                   env->begin(), env->end(),
                   [&](const std::string& e) { return e.compare(0, begin.size(), begin) == 0; }),
               env->end());
    if (!value.empty()) env->push_back(begin + value);
  }
}

// What only the allocation says about each part. `env` has what was requested for them.
Variables of_parts(const std::vector<Job>& parts, const std::vector<std::string>& env) {
  Variables all = {{"SLURM_HET_SIZE", std::to_string(parts.size())},
                   {"SLURM_PACK_SIZE", std::to_string(parts.size())}};
  for (size_t number = 0; number < parts.size(); ++number) {
    const Job& part = parts[number];
    const std::string id = std::to_string(part.id), list = fold(part.allocs.hosts()),
                      count = std::to_string(part.allocs.size());
    const std::string& qos = part.spec.options->qos;
    Variables own = of_job(part, hetjob::environment_of_part(env, number));
    own.insert(own.end(), {{"SLURM_JOB_ID", id},
                           {"SLURM_JOBID", id},
                           {"SLURM_JOB_NODELIST", list},
                           {"SLURM_NODELIST", list},
                           {"SLURM_JOB_NUM_NODES", count},
                           {"SLURM_NNODES", count},
                           {"SLURM_JOB_PARTITION", part.spec.queue},
                           {"SLURM_JOB_ACCOUNT", part.spec.account},
                           {"SLURM_JOB_QOS", qos.empty() ? "normal" : qos}});
    for (const auto& [name, value] : own) {
      if (value.empty() || name == "SLURM_RESTART_COUNT") continue;
      for (std::string& of_part : hetjob::names_for_part(name, number))
        all.emplace_back(std::move(of_part), value);
    }
  }
  return all;
}

// Takes out the values that a command has asked for: see hetjob::kOverridePrefix.
Variables take_overrides(std::vector<std::string>* env) {
  const std::string prefix = std::string(hetjob::kOverridePrefix) + "SLURM_";
  constexpr size_t kNameAt = std::string_view(hetjob::kOverridePrefix).size();
  Variables overrides;
  for (std::string& entry : std::exchange(*env, {})) {
    const size_t equals = entry.find('=');
    if (entry.compare(0, prefix.size(), prefix) == 0 && equals != std::string::npos)
      overrides.emplace_back(entry.substr(kNameAt, equals - kNameAt), entry.substr(equals + 1));
    else
      env->push_back(std::move(entry));
  }
  return overrides;
}

void tell_of_heterogeneous_job(const ShepherdSpec& spec, std::vector<std::string>* env) {
  const std::vector<Job> parts = fit::views_of_parts(spec.job);
  const Variables all = of_parts(parts, *env);
  const auto is_here = [&spec](const Job& part) {
    return std::any_of(part.allocs.begin(), part.allocs.end(),
                       [&spec](const Alloc& alloc) { return alloc.host == spec.host; });
  };
  const auto own = std::find_if(parts.begin(), parts.end(), is_here);
  ShepherdSpec here = spec;
  here.job = own == parts.end() ? parts.front() : *own;
  here.job.spec.cpus = spec.job.spec.cpus;  // those on this host
  tell_slurm(here, env);
  replace_variables(all, env);
  replace_variables(take_overrides(env), env);
}

}  // namespace

void tell_slurm(const ShepherdSpec& spec, std::vector<std::string>* env) {
  if (fit::is_heterogeneous(spec.job.spec)) return tell_of_heterogeneous_job(spec, env);
  Variables all = of_process(spec);
  if (spec.job.spec.step != nullptr)
    for (auto& variable : take_overrides(env)) all.push_back(std::move(variable));
  if (spec.job.spec.step == nullptr)
    for (auto& variable : of_job(spec.job, *env)) all.push_back(std::move(variable));
  const auto per_host =
      std::strtoull(submitted(*env, "SLURM_NTASKS_PER_NODE").c_str(), nullptr, 10);
  if (spec.job.spec.step == nullptr && per_host != 0 && submitted(*env, "SLURM_NTASKS").empty()) {
    for (const char* name : {"SLURM_NTASKS", "SLURM_NPROCS"})  // on a range of nodes
      all.emplace_back(name, std::to_string(per_host * spec.job.allocs.size()));
  }
  const JobOptions& options = spec.job.spec.options;
  if (spec.job.spec.step == nullptr && options.launch == Launch::kProgram) {
    all.emplace_back("HOSTNAME", spec.host);
    const bool has_memory = !submitted(*env, "SLURM_MEM_PER_CPU").empty() ||
                            !submitted(*env, "SLURM_MEM_PER_GPU").empty();
    if (!has_memory && options.memory_per_cpu_mb != 0)  // the queue's default
      all.emplace_back("SLURM_MEM_PER_CPU", std::to_string(options.memory_per_cpu_mb));
  }
  replace_variables(all, env);
}

void set_slurm_times(const Job& job, int64_t start_s, std::vector<std::string>* env) {
  if (job.spec.step != nullptr) return;
  constexpr uint32_t kYearS = 365 * 86400;  // Slurm's end of a job without a limit
  const uint32_t limit_s = job.spec.time_limit_s;
  const int64_t end_s = start_s + (limit_s == 0 || limit_s == UINT32_MAX ? kYearS : limit_s);
  replace_variables({{"SLURM_JOB_START_TIME", std::to_string(start_s)},
                     {"SLURM_JOB_END_TIME", std::to_string(end_s)}},
                    env);
}

}  // namespace xce::worker
