#include "worker/shepherd/own_variables.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "model/types/packed_step.h"
#include "submission/layout/job_variables.h"
#include "submission/layout/port_argument.h"
#include "submission/sheet/sheet_rows.h"
#include "worker/shepherd/host_addresses.h"

namespace xce::worker {
namespace {

// Below the ports that Linux picks for outgoing connections.
constexpr uint64_t kFirstMasterPort = 20000;
constexpr uint64_t kMasterPorts = 12000;
constexpr uint64_t kMasterPortsPerJob = 101;  // has no common factor with kMasterPorts

void replace_variable(const std::string& name, const std::string& value,
                      std::vector<std::string>* env) {
  const auto is_old = [&name](const std::string& entry) { return entry.rfind(name + "=", 0) == 0; };
  env->erase(std::remove_if(env->begin(), env->end(), is_old), env->end());
  env->push_back(name + "=" + value);
}

// Of the first host on which a step has tasks. Only a numeric address depends on it: xce_step
// corrects a name.
size_t first_place_of(const Job& job, size_t hosts) {
  if (job.spec.step == nullptr || host_addresses_of(job).empty()) return 0;
  const auto step = unpacked(job.spec.step);
  for (size_t place = 0; place < std::min(hosts, step->tasks.size()); ++place)
    if (step->tasks[place] != 0) return place;
  return 0;
}

// Slurm's commands have removed the outer job's variables already, and have added some for this job.
bool replaces_outer_slurm_variables(const ShepherdSpec& spec) {
  return !spec.job.spec.options->slurm && layout::is_of_slurm_job(spec.env);
}

}  // namespace

std::vector<std::string> submitted_environment(const ShepherdSpec& spec) {
  std::vector<std::string> env = with_own_row(spec.env, spec.job.array_index);
  layout::drop_task_variables(&env);
  if (replaces_outer_slurm_variables(spec)) {
    env.erase(std::remove_if(env.begin(), env.end(), layout::describes_slurm_job), env.end());
  }
  return env;
}

bool gets_slurm_variables(const ShepherdSpec& spec) {
  return spec.job.spec.options->slurm || replaces_outer_slurm_variables(spec);
}

void add_rank_variables(const ShepherdSpec& spec, std::vector<std::string>* env) {
  const Job& job = spec.job;
  if (!job.spec.options->rank_variables) return;
  const Step* const step = job.spec.step.get();
  const uint64_t slot =
      step == nullptr ? job.id * kMasterPortsPerJob : step->job * kMasterPortsPerJob + step->number;
  const std::vector<std::string> hosts = hosts_of(job);
  replace_variable(layout::kRankVariables, "1", env);
  replace_variable("MASTER_PORT", std::to_string(kFirstMasterPort + slot % kMasterPorts), env);
  if (hosts.size() > 1) {
    const std::string& first = hosts[first_place_of(job, hosts.size())];
    replace_variable("MASTER_ADDR", address_of_host(job, first), env);
    if (step != nullptr && !host_addresses_of(job).empty())
      replace_variable("XCE_RANK_HOST", first, env);  // for xce_step
    return;  // a script is not one of the tasks that it will start
  }
  replace_variable("MASTER_ADDR", "127.0.0.1", env);
  for (const char* name : {"RANK", "LOCAL_RANK"}) replace_variable(name, "0", env);
  for (const char* name : {"WORLD_SIZE", "LOCAL_WORLD_SIZE"}) replace_variable(name, "1", env);
}

void set_port(uint16_t port, ShepherdSpec* spec) {
  AttemptLog log = spec->job.attempts;
  log.port = port;
  spec->job.attempts = std::move(log);
}

void add_port_variable(const ShepherdSpec& spec, std::vector<std::string>* env) {
  if (const uint16_t port = spec.job.attempts->port; port != 0)
    replace_variable("PORT", std::to_string(port), env);
}

std::vector<std::string> arguments_with_port(const ShepherdSpec& spec) {
  std::vector<std::string> args = spec.args;
  if (spec.job.attempts->port != 0) expand_port(spec.job.attempts->port, &args);
  return args;
}

std::string own_location(const ShepherdSpec& spec) {
  for (const Alloc& alloc : spec.job.allocs)
    if (alloc.host == spec.host) return alloc.location;
  return "";
}

}  // namespace xce::worker
