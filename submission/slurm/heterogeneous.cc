#include "submission/slurm/heterogeneous.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/fit/host_need.h"
#include "model/fit/parts.h"
#include "model/types/host_choice.h"
#include "submission/hetjob/variables.h"
#include "submission/layout/request.h"
#include "submission/slurm/part_options.h"

namespace xce::slurm {
namespace {

// Each part as if it were a job of its own.
using PartRequests = std::vector<Submission>;

// Enough for a job that is submitted from within one with the most parts.
constexpr size_t kMaxVariablesOfPart = 4096;

absl::Status check_options_of_part(const Given& part) {
  for (const char* const option : {"ntasks-per-socket", "spread-job"})
    if (part.has(option))
      return absl::InvalidArgumentError(
          absl::StrCat("--", option,
                       " cannot be used in a heterogeneous job; use --nodes or --ntasks-per-node"));
  if (!absl::StartsWithIgnoreCase(part.text("distribution"), "arbitrary")) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "--distribution=arbitrary and SLURM_HOSTFILE cannot be used in a heterogeneous job");
}

// In Slurm 24.11, a later part inherits --mem even if it has --mem-per-cpu.
absl::Status check_memory_of_parts(const std::vector<Given>& parts) {
  bool has_mem = false;
  for (const Given& part : parts) {
    if (has_mem && part.has("mem-per-cpu"))
      return absl::InvalidArgumentError(
          "--mem and --mem-per-cpu are mutually exclusive, and later parts inherit --mem; use the "
          "same option in all parts");
    has_mem = has_mem || part.has("mem");
  }
  return absl::OkStatus();
}

// How many of the part's tasks each suitable host can hold, the most first.
std::vector<uint32_t> rooms_for_part(const Submission& part, const Surroundings& around) {
  const auto queue = std::find_if(around.queues.begin(), around.queues.end(), [&](const Queue& q) {
    return part.queues.empty() ? q.is_default : q.name == part.queues.front();
  });
  const Queue own = queue == around.queues.end() ? Queue() : *queue;
  JobSpec spec = part.spec;
  JobOptions options = spec.options;
  if (spec.memory_mb == 0 && options.memory_per_cpu_mb == 0)
    options.memory_per_cpu_mb = own.default_memory_per_cpu_mb;
  spec.options = std::move(options);
  const HostChoice choice = HostChoice::of(spec, own).value_or(HostChoice());
  HostJudge judge(choice);
  const fit::HostNeed first = fit::host_need_of(spec, 1);
  const fit::TaskNeed each = fit::task_need_of(spec);
  std::vector<uint32_t> rooms;
  for (const Host& host : around.hosts) {
    if (judge.ways_of(host.attrs).none()) continue;
    const fit::Amounts all = fit::Amounts::of(host.attrs);
    rooms.push_back(fit::tasks_in(first, each, all, all, /*idle=*/true));
  }
  std::sort(rooms.begin(), rooms.end(), std::greater<>());
  return rooms;
}

// If no number is enough, the controllers refuse the job.
uint32_t hosts_for_part(const Submission& part, const Surroundings& around) {
  const JobOptions& options = part.spec.options;
  uint32_t least = part.spec.nodes;
  if (options.tasks <= least) return least;
  if (options.tasks_per_host != 0)
    least = std::max(least, layout::divide_up(options.tasks, options.tasks_per_host));
  const uint32_t most = options.max_nodes != 0 ? options.max_nodes : options.tasks;
  if (least >= most) return most;
  const std::vector<uint32_t> rooms = rooms_for_part(part, around);
  for (uint32_t hosts = least; hosts <= std::min<size_t>(most, rooms.size()); ++hosts) {
    const uint32_t each = options.tasks / hosts, fuller = options.tasks % hosts;
    if (rooms[hosts - 1] >= each && (fuller == 0 || rooms[fuller - 1] > each)) return hosts;
  }
  return least;
}

// The job's own queues are those of the parts that name none.
absl::Status settle_part_queues(const PartRequests& asked, Submission* job, JobOptions* options) {
  const auto is_like_first = [&asked](const Submission& part) {
    return part.queues == asked.front().queues;
  };
  if (std::all_of(asked.begin(), asked.end(), is_like_first)) return absl::OkStatus();
  for (size_t i = 0; i < asked.size(); ++i) {
    const std::vector<std::string>& queues = asked[i].queues;
    if (queues.size() > 1)
      return absl::InvalidArgumentError(
          "a heterogeneous job can have a list of partitions only if all its parts have that list");
    if (queues.empty())
      job->queues.clear();
    else
      options->parts[i].queue = queues.front();
  }
  return absl::OkStatus();
}

// --exclusive and --mem=0 are options of the whole job.
void settle_whole_hosts(const PartRequests& asked, Submission* job, JobOptions* options) {
  bool shares_hosts = false, has_no_memory = false;
  for (const Submission& part : asked) {
    const JobOptions& own = part.spec.options;
    job->spec.exclusive = job->spec.exclusive || part.spec.exclusive;
    options->whole_hosts = options->whole_hosts || own.whole_hosts;
    options->exclusive_racks = options->exclusive_racks || own.exclusive_racks;
    options->all_memory = options->all_memory || own.all_memory;
    shares_hosts = shares_hosts || !part.spec.exclusive;
    has_no_memory = has_no_memory ||
                    (!own.all_memory && own.memory_per_cpu_mb == 0 && part.spec.memory_mb == 0);
  }
  if (job->spec.exclusive && shares_hosts)
    job->warnings.emplace_back("--exclusive applies to all parts");
  if (options->all_memory && has_no_memory)
    job->warnings.emplace_back("--mem=0 also applies to the parts that request no memory");
}

bool describes_request_of_part(const std::string& entry) {
  for (const char* const prefix :
       {"SLURM_NTASKS", "SLURM_NPROCS=", "SLURM_CPUS_PER_", "XCE_CPUS_PER_TASK=", "SLURM_MEM_PER_",
        "SLURM_GPU", "SLURM_TRES_PER_TASK=", "SLURM_OVERCOMMIT=", "SLURM_DIST",
        "SLURM_HINT=", "SLURM_THREADS_PER_CORE="})
    if (absl::StartsWith(entry, prefix)) return true;
  return false;
}

// Only the first part's environment is kept. The others need the variables that describe a request
// or stand for an option.
Surroundings surroundings_of_later_parts(Surroundings around) {
  const auto is_unused = [](const std::string& entry) {
    const std::string name = entry.substr(0, entry.find('='));
    return !describes_request_of_part(entry) && !absl::StartsWith(name, "PYXIS_CONTAINER_") &&
           !absl::StartsWith(name, "PYXIS_NO_CONTAINER_") && !absl::EndsWith(name, "_WAIT4SWITCH");
  };
  std::vector<std::string>& env = around.environment;
  env.erase(std::remove_if(env.begin(), env.end(), is_unused), env.end());
  return around;
}

// In Slurm's salloc, the plain variables have the tasks of all parts, if each part has a number,
// and the last --ntasks-per-node.
void add_sizes_of_salloc(const PartRequests& asked, const std::vector<Given>& parts,
                         std::vector<std::string>* env) {
  const auto set = [env](const char* name, const std::string& value) {
    env->push_back(absl::StrCat(hetjob::kOverridePrefix, name, "=", value));
  };
  uint64_t tasks = 0;
  bool counts_all = true;
  for (size_t part = 0; part < parts.size(); ++part) {
    const uint32_t own = asked[part].spec.options->tasks;
    tasks += own;
    counts_all = counts_all && own != 0;
    constexpr char kPerNode[] = "SLURM_NTASKS_PER_NODE";
    if (parts[part].has("ntasks-per-node"))
      set(kPerNode, parts[part].text("ntasks-per-node"));
    else  // a value that other options imply follows, and replaces this one
      env->push_back(hetjob::kHiddenPrefix + hetjob::names_for_part(kPerNode, part)[0] + "=");
  }
  if (!counts_all) return;
  for (const char* const name : {"SLURM_NTASKS", "SLURM_NPROCS"}) set(name, absl::StrCat(tasks));
}

// The first part's environment, and the variables that say what each part has asked for.
std::vector<std::string> environment_with_parts(const PartRequests& asked,
                                                const std::vector<Given>& parts) {
  const bool batch = !asked.front().spec.body->script.empty();
  std::vector<std::string> env;
  if (!batch) add_sizes_of_salloc(asked, parts, &env);
  for (const std::string& entry : asked.front().spec.body->env)
    if (!absl::StartsWith(entry, "SLURM_CPUS_PER_TASK=")) env.push_back(entry);  // as in Slurm
  for (size_t part = 0; part < asked.size(); ++part) {
    const bool hides_tasks =
        batch && parts[part].has("ntasks-per-node") && !parts[part].has("ntasks");
    for (const std::string& entry : asked[part].spec.body->env) {
      const size_t equals = entry.find('=');
      if (equals == std::string::npos || !describes_request_of_part(entry)) continue;
      std::string plain = entry.substr(0, equals);
      if (hides_tasks && (plain == "SLURM_NTASKS" || plain == "SLURM_NPROCS"))
        plain.insert(0, hetjob::kHiddenPrefix);
      for (const std::string& name : hetjob::names_for_part(plain, part))
        env.push_back(name + entry.substr(equals));
    }
  }
  return env;
}

// Clears what the parts ask for.
void clear_sizes(JobSpec* spec, JobOptions* options) {
  spec->nodes = spec->cpus = 1;
  spec->memory_mb = 0;
  spec->gres.clear();
  options->tasks = options->tasks_per_host = options->max_nodes = 0;
  options->min_cpus = options->memory_per_cpu_mb = 0;
  options->spread = options->fill_hosts = options->tasks_given = false;
  options->task_gres.clear();
  options->features.clear();
  options->wanted_hosts.clear();
}

absl::Status check_hosts_are_distinct(const std::vector<JobPart>& parts) {
  std::set<std::string> named;
  for (const JobPart& part : parts) {
    ASSIGN_OR_RETURN(const HostNames wanted, HostNames::parse(part.wanted_hosts));
    for (const std::string& host : wanted.expand(part.nodes))
      if (!named.insert(host).second)
        return absl::InvalidArgumentError(
            absl::StrCat("two parts require host ", host, ", but parts cannot share a host"));
  }
  return absl::OkStatus();
}

absl::StatusOr<Submission> join_parts(const PartRequests& asked, const Surroundings& around,
                                      std::vector<std::string> env) {
  Submission job = asked.front();
  JobOptions options = job.spec.options;
  clear_sizes(&job.spec, &options);
  options.heterogeneous = true;
  job.warnings.clear();
  for (const Submission& alone : asked) {
    JobPart& part = options.parts.emplace_back(fit::as_part(alone.spec));
    part.nodes = hosts_for_part(alone, around);
    if (alone.spec.name != job.spec.name) part.name = alone.spec.name;
    for (const std::string& warning : alone.warnings)
      if (std::count(job.warnings.begin(), job.warnings.end(), warning) == 0)
        job.warnings.push_back(warning);
  }
  RETURN_IF_ERROR(settle_part_queues(asked, &job, &options));
  settle_whole_hosts(asked, &job, &options);
  job.spec.options = std::move(options);
  JobBody body = *job.spec.body;
  body.env = std::move(env);
  job.spec.body = std::make_shared<const JobBody>(std::move(body));
  fit::count_hosts_of_parts(&job.spec);
  if (const CodedText why = fit::check_parts(job.spec); !why.empty())
    return absl::InvalidArgumentError(why.text());
  RETURN_IF_ERROR(check_hosts_are_distinct(job.spec.options->parts));
  return job;
}

}  // namespace

absl::StatusOr<Submission> heterogeneous_submission_of(const Given& given,
                                                       const Surroundings& around, Program program,
                                                       Why* refused) {
  if (given.has("array")) {
    *refused = Why::kBadArray;
    return absl::InvalidArgumentError("a heterogeneous job cannot be an array");
  }
  std::vector<std::string> warnings;
  std::vector<Given> parts = given.parts();
  if (absl::Status memory = check_memory_of_parts(parts); !memory.ok()) {
    *refused = Why::kBadResources;
    return memory;
  }
  if (program.has_typed_parts) pass_options_to_first_part(&parts);
  ASSIGN_OR_RETURN(parts, complete_parts(parts, &warnings, /*passes_memory_per_cpu=*/false));
  const Surroundings later = surroundings_of_later_parts(around);
  if (later.environment.size() > kMaxVariablesOfPart)
    return absl::InvalidArgumentError(
        absl::StrCat("a heterogeneous job can have at most ", kMaxVariablesOfPart,
                     " variables that describe its request, such as SLURM_GPUS"));
  PartRequests asked;
  for (const Given& part : parts) {
    RETURN_IF_ERROR(check_options_of_part(part));
    Surroundings own = asked.empty() ? around : later;
    own.is_part = true;
    ASSIGN_OR_RETURN(asked.emplace_back(), submission_of(part, own, program, refused));
    if (program.script.empty()) continue;
    program.script = "#";  // only the first part's script and arguments are kept
    program.args.clear();
  }
  ASSIGN_OR_RETURN(Submission job, join_parts(asked, around, environment_with_parts(asked, parts)));
  job.warnings.insert(job.warnings.end(), warnings.begin(), warnings.end());
  return job;
}

}  // namespace xce::slurm
