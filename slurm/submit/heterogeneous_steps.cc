#include "slurm/submit/heterogeneous_steps.h"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "common/base/status_macros.h"
#include "model/fit/host_need.h"
#include "model/fit/parts.h"
#include "model/stream/layout.h"
#include "model/types/host_names.h"
#include "model/types/rack_rules.h"
#include "slurm/submit/part_inheritance.h"
#include "slurm/submit/steps.h"
#include "submission/hetjob/step_parts.h"
#include "submission/hetjob/variables.h"
#include "submission/layout/job_variables.h"
#include "submission/slurm/environment.h"
#include "submission/slurm/part_options.h"
#include "submission/slurm/sizes.h"

namespace xce::slurm {
namespace {

using SrunParts = std::vector<SrunPart>;

constexpr size_t kMaxRankOrderBytes = 100'000;  // it becomes one argument of a program

// `groups` is the number of the job's parts, or 0 if it is not heterogeneous.
absl::Status check_srun_parts(const SrunParts& parts, size_t groups) {
  const auto input_of = [](const cli::TaskRun& run) {
    return std::tie(run.input, run.input_rank, run.in, run.append);
  };
  for (const SrunPart& part : parts) {
    if (groups == 0 && part.given.has("het-group"))
      return absl::InvalidArgumentError("--het-group needs a heterogeneous job");
    if (groups != 0 && part.group >= groups)
      return absl::InvalidArgumentError(
          absl::StrCat("Attempt to run a job step with het group value of ", part.group,
                       ", but the job allocation has maximum value of ", groups - 1));
    if (input_of(part.tasks) != input_of(parts.front().tasks))
      return absl::InvalidArgumentError("--input and --open-mode must be the same in all parts");
    if (parts.size() > 1 && part.given.has("bcast"))
      return absl::InvalidArgumentError("--bcast cannot be used with several parts; use sbcast");
  }
  return absl::OkStatus();
}

bool has_batch_script(const Job& job) { return job.spec.options->launch != Launch::kHold; }

HostNames hosts_named_by(const SrunPart& part) {
  return HostNames::parse(part.given.text("nodelist")).value_or(HostNames());
}

// How many hosts must be left for the part, apart from those that it names.
size_t unnamed_hosts_for(const SrunPart& part) {
  const auto typed = request_of(part.given, {}, /*typed_only=*/true);
  if (!typed.ok()) return 0;
  const size_t hosts = std::max(typed->min_nodes, 1U);
  return hosts - std::min(hosts, typed->nodelist.size());
}

// An ordinary job with only the hosts that the part with this number may use. The earlier parts must
// have been placed.
absl::StatusOr<Job> hosts_left_for(const Job& job, const SrunParts& parts, size_t number) {
  std::set<std::string> taken;
  for (size_t i = 0; i < number; ++i)
    taken.insert(parts[i].tasks.places->hosts.begin(), parts[i].tasks.places->hosts.end());
  std::vector<HostNames> of_later;
  size_t kept = 0;
  for (size_t i = number + 1; i < parts.size(); ++i) {
    of_later.push_back(hosts_named_by(parts[i]));
    kept += unnamed_hosts_for(parts[i]);
  }
  const HostNames own = hosts_named_by(parts[number]);
  const bool only_named = !own.empty() && !parts[number].given.typed("nodes");
  std::vector<Alloc> left;
  for (auto alloc = job.allocs.get().rbegin(); alloc != job.allocs.get().rend(); ++alloc) {
    const auto names_it = [&alloc](const HostNames& names) { return names.contains(alloc->host); };
    if (taken.count(alloc->host) != 0) continue;
    if (!names_it(own)) {
      if (only_named || std::any_of(of_later.begin(), of_later.end(), names_it)) continue;
      if (kept != 0) {
        --kept;
        continue;
      }
    }
    left.push_back(*alloc);
  }
  if (left.empty() || left.size() < unnamed_hosts_for(parts[number]))
    return absl::InvalidArgumentError(
        absl::StrCat("each part of a step needs hosts of its own, and too few of the job's ",
                     job.allocs.size(), " are left for part ", number));
  Job smaller = job;
  smaller.allocs = std::vector<Alloc>(left.rbegin(), left.rend());
  return smaller;
}

// The sizes in an ordinary job's variables are those of all its hosts.
Given without_sizes_of_job(const Given& given) {
  Given own = given.without_inherited("ntasks").without_inherited("nodes");
  for (const char* const option : {"ntasks", "nodes", "nodelist", "ntasks-per-node"})
    if (own.typed(option)) return own;
  own.add("ntasks", "1");
  return own;
}

using Environment = std::vector<std::string>;

// `entry` lacks the SLURM_ of its name.
void override_variable(const std::string& entry, Environment* env) {
  put_variable(absl::StrCat(hetjob::kOverridePrefix, "SLURM_", entry), env);
}

void override_hosts(const std::vector<std::string>& hosts, Environment* env) {
  for (const char* const name : {"JOB_NODELIST=", "NODELIST="})
    override_variable(name + fold(hosts), env);
  override_variable(absl::StrCat("JOB_NUM_NODES=", hosts.size()), env);
}

// The tasks see these hosts as those of their job. `view` is null unless that is heterogeneous.
Environment environment_on_hosts(const Allocation& allocs, const Job* view,
                                 const cli::TaskRun& tasks) {
  Environment env = tasks.step.body->env;
  std::vector<uint32_t> cpus;
  for (const Alloc& alloc : allocs) cpus.push_back(alloc.cpus);
  put_variable("SLURM_JOB_CPUS_PER_NODE=" + fold(cpus), &env);
  if (view != nullptr) {
    override_hosts(allocs.hosts(), &env);
    override_variable(absl::StrCat("NNODES=", allocs.size()), &env);
    override_variable("JOB_PARTITION=" + view->spec.queue, &env);
  }
  if (tasks.allocation != nullptr) {
    for (const std::string& entry : tasks.allocation->variables())
      if (layout::describes_heterogeneous_job(entry)) env.push_back(entry);
  }
  return env;
}

// Lists of the beginnings of entries.
// clang-format off
constexpr const char* kMemoryVariables[] = {
    "SLURM_MEM_PER_NODE=", "SLURM_MEM_PER_CPU=", "SLURM_MEM_PER_GPU="};
constexpr const char* kGpuVariables[] = {"SLURM_GPUS=", "SLURM_GPUS_PER_NODE="};
constexpr const char* kTasksPerNodeVariable[] = {"SLURM_NTASKS_PER_NODE="};
constexpr const char* kPartVariablesOfOwnJob[] = {
    "XCE_", "SLURM_HET_SIZE=", "SLURM_PACK_SIZE=", "SLURM_GPU", "SLURM_TRES_"};
constexpr const char* kVariablesThatPartsShare[] = {
    "SLURM_CPUS_PER_TASK=", "SLURM_NTASKS_PER_NODE=", "SLURM_DISTRIBUTION=", "SLURM_JOB_NAME=",
    "XCE_SET_SLURM_JOB_PARTITION="};
// clang-format on
using Beginnings = absl::Span<const char* const>;

bool begins_with_one_of(const std::string& entry, Beginnings beginnings) {
  for (const char* const beginning : beginnings)
    if (absl::StartsWith(entry, beginning)) return true;
  return false;
}

void remove_variables(Beginnings names, Environment* env) {
  const auto is_named = [names](const std::string& e) { return begins_with_one_of(e, names); };
  env->erase(std::remove_if(env->begin(), env->end(), is_named), env->end());
}

void copy_variables(Beginnings names, const Environment& from, Environment* to, bool replace) {
  for (const std::string& entry : from)
    if (begins_with_one_of(entry, names)) put_variable(entry, to, replace);
}

// Leaves only the variables about requests that Slurm 24.11 gives tasks in a heterogeneous job.
void select_request_variables(const Job& job, const SrunPart& part, bool alone, Environment* env) {
  const bool batch = has_batch_script(job);
  if (!alone) remove_variables(kGpuVariables, env);
  if (!alone || batch) remove_variables(kMemoryVariables, env);
  copy_variables(batch ? Beginnings(kMemoryVariables) : kTasksPerNodeVariable, part.inherited, env,
                 /*replace=*/false);
  if (part.tasks.allocation == nullptr) return;
  for (std::string& entry : *env) {
    if (layout::describes_heterogeneous_job(entry) &&
        !begins_with_one_of(entry, kPartVariablesOfOwnJob))
      entry.insert(0, hetjob::kHiddenPrefix);
  }
}

// Gives each part's tasks their environment. `seen` has the hosts of the groups that the step uses.
void describe_job_to_tasks(const Job& job, const std::vector<Job>& views, std::vector<Alloc> seen,
                           SrunParts* parts) {
  const bool sorts = !views.empty() && parts->size() > 1;
  std::vector<std::string> used;
  for (const SrunPart& part : *parts)
    used.insert(used.end(), part.tasks.places->hosts.begin(), part.tasks.places->hosts.end());
  if (sorts) {
    std::map<std::string, uint32_t, NetworkOrder> cpus;
    for (const Alloc& alloc : std::exchange(seen, {})) cpus[alloc.host] = alloc.cpus;
    for (const auto& [host, count] : cpus) seen.push_back({host, count});
  }
  if (parts->size() > 1) std::sort(used.begin(), used.end(), NetworkOrder());
  const Allocation allocs = std::move(seen);
  std::vector<Environment> all;
  for (SrunPart& part : *parts) {
    const Job* const view = views.empty() ? nullptr : &views[part.group];
    Environment env = environment_on_hosts(allocs, view, part.tasks);
    override_hosts(used, &env);
    if (view != nullptr) select_request_variables(job, part, parts->size() == 1, &env);
    // Slurm's srun sets these for one part after the other, and starts the first part last.
    if (!all.empty()) copy_variables(kVariablesThatPartsShare, all.back(), &env, false);
    if (part.tasks.allocation != nullptr)
      put_variable("SLURM_JOB_NAME=" + parts->back().tasks.step.name, &env);
    if (sorts) part.tasks.step_options.emplace_back("--sort-hosts");
    all.push_back(std::move(env));
  }
  if (all.size() > 1) copy_variables(kVariablesThatPartsShare, all.back(), &all[0], true);
  for (size_t i = 0; i < all.size(); ++i) {
    JobSpec& step = (*parts)[i].tasks.step;
    step.body = std::make_shared<const JobBody>(JobBody{"", step.body->args, std::move(all[i])});
  }
}

// One host of the whole step.
struct PartHost {
  const Alloc* alloc;  // the job's
  size_t part, index;  // in the part's lists
};

// In the order of the job, as xce_step numbers them.
std::vector<PartHost> hosts_of_parts(const Job& job, const SrunParts& parts) {
  std::map<std::string, PartHost> by_name;
  for (size_t part = 0; part < parts.size(); ++part) {
    const std::vector<std::string>& names = parts[part].tasks.places->hosts;
    for (size_t index = 0; index < names.size(); ++index)
      by_name[names[index]] = {nullptr, part, index};
  }
  std::vector<PartHost> hosts;
  for (const Alloc& alloc : job.allocs)
    if (const auto found = by_name.find(alloc.host); found != by_name.end())
      hosts.push_back({&alloc, found->second.part, found->second.index});
  return hosts;
}

// For stream::Layout::ordered: the ranks of one part after the other, each in its own order.
absl::StatusOr<std::string> rank_order_of(const SrunParts& parts,
                                          const std::vector<PartHost>& hosts) {
  std::vector<stream::Layout> layouts;
  std::vector<uint32_t> first_ranks = {0};
  for (const SrunPart& part : parts) {
    const cli::TaskRun& run = part.tasks;
    auto layout = stream::Layout::ordered(run.places->tasks, run.cyclic, run.order);
    if (!layout || first_ranks.back() + layout->tasks() > stream::kMaxTasks)
      return absl::InvalidArgumentError(
          absl::StrCat("a step can have at most ", stream::kMaxTasks, " tasks"));
    first_ranks.push_back(first_ranks.back() + layout->tasks());
    layouts.push_back(*std::move(layout));
  }
  std::vector<uint32_t> by_rank(first_ranks.back());
  for (uint32_t place = 0; place < hosts.size(); ++place)
    for (const uint32_t rank : layouts[hosts[place].part].ranks(hosts[place].index))
      by_rank[first_ranks[hosts[place].part] + rank] = place;
  std::string order = std::is_sorted(by_rank.begin(), by_rank.end()) ? "" : fold(by_rank);
  if (order.size() <= kMaxRankOrderBytes) return order;
  return absl::InvalidArgumentError("the order of the ranks is too irregular; use -m block");
}

// A step has one number of CPUs per task, and one way of sharing them. If the parts differ in these,
// it takes all of the job's CPUs on its hosts, or shares them if any part does.
void merge_cpus_of_parts(const SrunParts& parts, Step* step, uint32_t* cpus) {
  const JobSpec& first = parts.front().tasks.step;
  for (const SrunPart& part : parts) {
    const JobSpec& own = part.tasks.step;
    if (own.step->share == StepShare::kNone || step->share == StepShare::kNone)
      step->share = StepShare::kNone;
    else if (own.step->share != first.step->share || own.cpus != first.cpus)
      step->share = StepShare::kWhole;
    *cpus = std::min(*cpus, own.cpus);
  }
}

// Likewise it has one type of GPU. That matters only on hosts where the job also has other types.
absl::StatusOr<std::string> gpu_type_of_parts(const SrunParts& parts,
                                              const std::vector<PartHost>& hosts) {
  std::set<std::string> types;
  bool matters = false;
  for (const PartHost& host : hosts) {
    const std::string& type = parts[host.part].tasks.step.step->gpu_type;
    const uint64_t all = fit::count_of_kind(host.alloc->gres, "gpu");
    if (all != 0) types.insert(type);
    matters =
        matters || (!type.empty() && fit::count_of_kind(host.alloc->gres, "gpu:" + type) != all);
  }
  if (!matters) return std::string();
  if (types.size() == 1) return *types.begin();
  return absl::InvalidArgumentError("a step can ask for only one type of GPU");
}

// Fills in the step's lists. Those of GPUs and memory stay empty unless a part has one.
void merge_lists_of_parts(const SrunParts& parts, const std::vector<PartHost>& hosts, Step* step) {
  bool has_gpus = false, has_memory = false;
  for (const SrunPart& part : parts) {
    has_gpus = has_gpus || !part.tasks.step.step->gpus.empty();
    has_memory = has_memory || !part.tasks.step.step->memory_mb.empty();
    step->part_hosts.push_back(fold(part.tasks.places->hosts));
  }
  for (const PartHost& host : hosts) {
    const Step& own = *parts[host.part].tasks.step.step;
    step->hosts.push_back(host.alloc->host);
    step->tasks.push_back(own.tasks[host.index]);
    const auto all_gpus = static_cast<uint32_t>(fit::count_of_kind(host.alloc->gres, "gpu"));
    if (has_gpus) step->gpus.push_back(own.gpus.empty() ? all_gpus : own.gpus[host.index]);
    if (has_memory)
      step->memory_mb.push_back(own.memory_mb.empty() ? 0 : own.memory_mb[host.index]);
  }
}

// `run` and `step` are those of the first part, and become those of all.
absl::Status merge_parts(const Job& job, const SrunParts& parts, cli::TaskRun* run, Step* step) {
  const std::vector<PartHost> hosts = hosts_of_parts(job, parts);
  ASSIGN_OR_RETURN(run->order, rank_order_of(parts, hosts));
  ASSIGN_OR_RETURN(step->gpu_type, gpu_type_of_parts(parts, hosts));
  step->hosts.clear();
  step->tasks = step->gpus = step->memory_mb = {};
  merge_lists_of_parts(parts, hosts, step);
  merge_cpus_of_parts(parts, step, &run->step.cpus);
  run->cyclic = step->cyclic = step->movable = false;
  run->places = cli::TaskPlaces{step->hosts, step->tasks};
  std::vector<hetjob::StepPart> packed;
  for (const SrunPart& part : parts) {
    const JobSpec& own = part.tasks.step;
    packed.push_back(
        {cli::options_of_tasks(part.tasks), own.body->args, own.body->env, own.work_dir});
  }
  run->bind = true;
  run->gpus_per_task = 0;
  run->step_options.clear();
  run->step.body = std::make_shared<const JobBody>(
      JobBody{"", packed.front().command, hetjob::pack_step_parts(packed)});
  return absl::OkStatus();
}

// `first_id` is the job's. In a heterogeneous job, %j is the ID of the task's part.
std::vector<cli::PartFiles> files_of_parts(const SrunParts& parts, JobId first_id, bool own_ids) {
  std::vector<cli::PartFiles> files;
  uint32_t rank = 0;
  for (const SrunPart& part : parts) {
    const cli::TaskRun& run = part.tasks;
    files.push_back({rank, first_id + (own_ids ? part.group : 0), run.step.name, run.out, run.err,
                     run.out_rank, run.err_rank});
    for (const uint32_t tasks : run.places->tasks) rank += tasks;
  }
  return files;
}

// Places each part, and returns their warnings.
absl::StatusOr<std::vector<std::string>> place_each_part(const Job& job,
                                                         const std::vector<Job>& views,
                                                         SrunParts* parts) {
  std::vector<std::string> warnings;
  std::vector<Alloc> seen = views.empty() ? job.allocs.get() : std::vector<Alloc>();
  for (size_t i = 0; i < parts->size(); ++i) {
    SrunPart& part = (*parts)[i];
    ASSIGN_OR_RETURN(const Job own, views.empty() ? hosts_left_for(job, *parts, i)
                                                  : absl::StatusOr<Job>(views[part.group]));
    std::string inherited;
    if (!views.empty() && part.tasks.allocation == nullptr) {
      RETURN_IF_ERROR(check_inherited_memory(has_batch_script(job), *parts, i));
      inherited = inherit_task_count(has_batch_script(job), &part);
    }
    const Given given = views.empty() ? without_sizes_of_job(part.given) : part.given;
    const auto more = place_in(own, given, part.around, &part.tasks);
    if (!more.ok() && !inherited.empty())
      return absl::InvalidArgumentError(absl::StrCat(more.status().message(), " (het group ",
                                                     part.group, " inherits ", inherited,
                                                     "; give it --ntasks)"));
    RETURN_IF_ERROR(more.status());
    warnings.insert(warnings.end(), more->begin(), more->end());
    if (views.empty()) continue;
    for (const Alloc& alloc : own.allocs) seen.push_back(alloc);
  }
  describe_job_to_tasks(job, views, std::move(seen), parts);
  return warnings;
}

}  // namespace

absl::StatusOr<std::vector<SrunPart>> parts_by_group(const std::vector<Given>& typed,
                                                     std::vector<std::string>* warnings) {
  ASSIGN_OR_RETURN(std::vector<Given> complete, complete_parts(typed, warnings));
  std::map<uint32_t, Given> by_group;
  for (auto i = static_cast<uint32_t>(complete.size()); i-- > 0;) {
    Given& given = complete[i];
    if (given.words.empty() && i + 1 < complete.size()) {
      given.words = complete[i + 1].words;
      if (complete[i + 1].has("multi-prog")) given.add("multi-prog");
    }
    ASSIGN_OR_RETURN(
        const std::vector<uint32_t> groups,
        parse_het_groups(given.has("het-group") ? given.text("het-group") : absl::StrCat(i)));
    for (const uint32_t group : groups)
      if (!by_group.emplace(group, given).second)
        return absl::InvalidArgumentError("Duplicate het groups in single srun not supported");
  }
  SrunParts parts;
  for (auto& [group, given] : by_group) parts.push_back({group, std::move(given)});
  return parts;
}

absl::StatusOr<std::vector<std::string>> place_parts(const Job& job, std::vector<SrunPart> parts,
                                                     cli::TaskRun* run) {
  const std::vector<Job> views = fit::views_of_parts(job);
  RETURN_IF_ERROR(check_srun_parts(parts, views.size()));
  if (views.empty() && parts.size() == 1) {
    *run = parts.front().tasks;
    return place_in(job, parts.front().given, parts.front().around, run);
  }
  if (job.allocs.empty()) return absl::InvalidArgumentError("the job is not running");
  ASSIGN_OR_RETURN(std::vector<std::string> warnings, place_each_part(job, views, &parts));
  *run = parts.front().tasks;
  Step step = *run->step.step;
  if (parts.size() > 1) RETURN_IF_ERROR(merge_parts(job, parts, run, &step));
  step.job = job.id;
  step.never_waits = false;  // each part has its own hosts
  run->step.step = std::make_shared<const Step>(std::move(step));
  run->job = job;
  run->part_files = files_of_parts(parts, job.id, !views.empty());
  return warnings;
}

}  // namespace xce::slurm
