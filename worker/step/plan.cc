#include "worker/step/plan.h"

#include <algorithm>
#include <cstdio>
#include <numeric>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"
#include "submission/layout/job_variables.h"
#include "model/types/host_names.h"
#include "model/types/rack_rules.h"

namespace xce::worker {
namespace {

using absl::InvalidArgumentError;
using absl::StrCat;

constexpr size_t kMaxCores = 16384;

std::string text_of(const Variables& variable, const char* name) {
  const char* value = variable(name);
  return value == nullptr ? "" : value;
}

// Where the value of an option is kept as text, or null.
std::string* text_option(const std::string& name, Plan* plan) {
  if (name == "--order") return &plan->order;
  if (name == "--limits") return &plan->limits;
  if (name == "--prolog") return &plan->prolog;
  return name == "--epilog" ? &plan->epilog : nullptr;
}

// The GPUs that are near any processor of the n-th task; all of them if none is.
std::string closest_gpus(const Plan& plan, const std::vector<std::string>& all, size_t task) {
  const std::vector<uint32_t> cores = cores_of(plan, task);
  std::vector<std::string> own;
  for (size_t i = 0; i < std::min(all.size(), plan.gpu_cores.size()); ++i) {
    const std::vector<uint32_t>& near = plan.gpu_cores[i];
    if (std::find_first_of(near.begin(), near.end(), cores.begin(), cores.end()) != near.end())
      own.push_back(all[i]);
  }
  return absl::StrJoin(own.empty() ? all : own, ",");
}

// The entries of a list of GPUs that the n-th task here gets.
std::string gpus_of_task(const Plan& plan, const std::string& list, size_t task) {
  const std::vector<std::string> all = absl::StrSplit(list, ',', absl::SkipEmpty());
  if (!plan.gpu_cores.empty()) return closest_gpus(plan, all, task);
  std::vector<std::string> own;
  for (size_t i = task * plan.gpus; i < std::min(all.size(), (task + 1) * plan.gpus); ++i)
    own.push_back(all[i]);
  if (plan.gpus != 0) return absl::StrJoin(own, ",");
  const auto count = static_cast<uint32_t>(all.size());
  // A list counts among the step's GPUs. One that names none of them leaves the task the first.
  for (const uint32_t i : plan.gpu_binding.of_task(static_cast<uint32_t>(task), count))
    if (i < count) own.push_back(all[i]);
  if (own.empty() && count != 0) own.push_back(all[0]);
  return absl::StrJoin(own, ",");
}

absl::Status read_option(const std::string& option, Plan* plan) {
  const size_t equals = std::min(option.find('='), option.size());
  const std::string name = option.substr(0, equals), value = option.substr(equals);
  char more = 0;
  if (std::string* const text = text_option(name, plan); text != nullptr && !value.empty()) {
    *text = value.substr(1);
  } else if ((name == "--gpu-bind" || name == "--cpu-bind") && !value.empty()) {
    const auto binding = xce::layout::Binding::parse(value.substr(1));
    if (!binding) return InvalidArgumentError(option + ": invalid binding");
    (name == "--gpu-bind" ? plan->gpu_binding : plan->cpu_binding) = *binding;
  } else if (option == "--keep-sizes") {
    plan->keep_sizes = true;
  } else if (option == "--sort-hosts") {
    plan->sort_hosts = true;
  } else if (option == "--remap-root") {
    plan->remap_root = true;
  } else if (option == "--hold") {
    plan->hold = true;
  } else if (option == "--label") {
    plan->label = true;
  } else if (option == "--no-bind") {
    plan->bind = false;
  } else if (name == "--pty") {
    plan->pty = std::sscanf(value.c_str(), "=%ux%u%c", &plan->rows, &plan->columns, &more) == 2;
    if (!plan->pty) return InvalidArgumentError(option + ": expected ROWSxCOLUMNS, such as 24x80");
  } else if (name == "--gpus") {
    if (std::sscanf(value.c_str(), "=%u%c", &plan->gpus, &more) != 1)
      return InvalidArgumentError(option + ": expected a number");
  } else if (name == "--mpi" && (value == "=none" || value == "=pmi" || value == "=pmix")) {
    plan->mpi = value == "=pmix" ? Plan::kPmix : value == "=pmi" ? Plan::kPmi : Plan::kNone;
  } else {
    return InvalidArgumentError("unknown option " + option);
  }
  return absl::OkStatus();
}

// The tasks are counted for each host of the job, also for those that the step is not on.
absl::Status read_hosts(const Variables& variable, Plan* plan) {
  const std::string text = text_of(variable, "XCE_STEP_TASKS");
  const auto counts = stream::parse_counts(text.empty() ? "1" : text);
  if (!counts)
    return InvalidArgumentError(
        StrCat("invalid XCE_STEP_TASKS '", text, "'; expected a list such as 2(x3),1"));
  size_t host = 0;
  if (counts->size() > 1 && !absl::SimpleAtoi(text_of(variable, "XCE_HOST_INDEX"), &host))
    return InvalidArgumentError("XCE_HOST_INDEX must be set to this host's index in the step");
  if (host >= counts->size() || (*counts)[host] == 0)
    return InvalidArgumentError(StrCat("XCE_STEP_TASKS has no tasks for host ", host));
  std::vector<std::string> names = absl::StrSplit(text_of(variable, "XCE_NODELIST"), ',');
  names.resize(counts->size());
  std::vector<uint32_t> here;
  for (size_t i = 0; i < counts->size(); ++i) {
    if ((*counts)[i] == 0) continue;
    if (i == host) plan->place = static_cast<uint32_t>(here.size());
    here.push_back((*counts)[i]);
    plan->hosts.push_back(names[i]);
  }
  const bool cyclic = !text_of(variable, "XCE_STEP_CYCLIC").empty();
  auto ranks = stream::Layout::ordered(here, cyclic, plan->order);
  if (!ranks) return InvalidArgumentError("--order does not match XCE_STEP_TASKS");
  plan->layout = *std::move(ranks);
  return absl::OkStatus();
}

// "0,8,2-3": neighbours stand beside one another.
std::vector<uint32_t> read_cores(const std::string& text) {
  std::vector<uint32_t> out;
  for (const std::string& part : std::vector<std::string>(absl::StrSplit(text, ','))) {
    uint32_t first = 0, last = 0;
    const int read = std::sscanf(part.c_str(), "%u-%u", &first, &last);
    if (read == 1) last = first;
    for (uint32_t core = first; read > 0 && core <= last && out.size() < kMaxCores; ++core)
      out.push_back(core);
  }
  return out;
}

}  // namespace

absl::StatusOr<Plan> read_plan(const std::vector<std::string>& arguments,
                               const Variables& variable) {
  Plan plan;
  const auto dashes = std::find(arguments.begin(), arguments.end(), "--");
  for (auto option = arguments.begin(); option != dashes; ++option)
    RETURN_IF_ERROR(read_option(*option, &plan));
  if (dashes != arguments.end()) plan.command.assign(dashes + 1, arguments.end());
  if (!plan.hold && (plan.command.empty() || plan.command[0].empty()))
    return InvalidArgumentError(
        "missing command; put it after --, as in xce_step --label -- hostname");
  const std::string link = text_of(variable, plan.hold ? stream::kHoldLink : stream::kStepLink);
  if (!link.empty() && !(plan.meeting = stream::parse_meeting(link)))
    return InvalidArgumentError(
        StrCat("invalid address in the environment variable ",
               plan.hold ? stream::kHoldLink : stream::kStepLink));
  if (!plan.meeting && (plan.hold || plan.pty))
    return InvalidArgumentError(
        "--hold and --pty work only when xce_step is started by a command such as srun or salloc");
  plan.slurm = variable("SLURM_JOB_ID") != nullptr;
  if (!plan.hold) RETURN_IF_ERROR(read_hosts(variable, &plan));
  // The step has an id on each host, one after another. Ranks meet only under the same name.
  uint64_t id = 0;
  if (absl::SimpleAtoi(text_of(variable, "XCE_STEP_ID"), &id)) id -= plan.place;
  plan.name = StrCat(text_of(variable, "XCE_JOB_ID"), ".", id);
  plan.cores = read_cores(text_of(variable, "XCE_CORES"));
  if (text_of(variable, "XCE_GPU_BIND") == "closest")
    for (const absl::string_view list : absl::StrSplit(text_of(variable, "XCE_GPU_CORES"), ';'))
      plan.gpu_cores.push_back(read_cores(std::string(list)));
  // Without the command that started them, the hosts have no way to one another. One task needs
  // nobody, and a program that it starts without the socket of PMI would miss that. But libpmi2
  // needs the socket even then, so a user can ask for it.
  const bool alone = plan.mpi == Plan::kPmi && plan.layout.tasks() == 1 &&
                     variable("XCE_PMI_REQUESTED") == nullptr;
  if (alone || (!plan.meeting && plan.hosts.size() > 1)) plan.mpi = Plan::kNone;
  if (const char* const host = variable("XCE_RANK_HOST")) plan.addressed_host = host;
  return plan;
}

std::vector<uint32_t> cores_of(const Plan& plan, size_t task) {
  if (plan.cpu_binding.is_list()) return plan.cpu_binding.of_task(static_cast<uint32_t>(task), 0);
  const size_t each = plan.bind ? plan.cores.size() / plan.ranks().size() : 0;
  const auto first = plan.cores.begin() + static_cast<std::ptrdiff_t>(each * task);
  return {first, first + static_cast<std::ptrdiff_t>(each)};
}

// "0,1" for "4,7".
static std::string positions_in(const std::string& list) {
  if (list.empty()) return "";
  std::string positions = "0";
  const auto commas = std::count(list.begin(), list.end(), ',');
  for (int position = 1; position <= commas; ++position) positions += StrCat(",", position);
  return positions;
}

Settings settings_of(const Plan& plan, const Variables& variable, size_t task) {
  const std::vector<uint32_t>& ranks = plan.ranks();
  const std::string rank = StrCat(ranks[task]), local = StrCat(task), place = StrCat(plan.place),
                    tasks = StrCat(plan.layout.tasks()), hosts = StrCat(plan.layout.hosts());
  Settings out = {{"XCE_RANK", rank},
                  {"XCE_LOCAL_RANK", local},
                  {"XCE_TASKS", tasks},
                  {"XCE_HOST_INDEX", place}};
  for (const char* name :
       {"CUDA_VISIBLE_DEVICES", "ROCR_VISIBLE_DEVICES", "SLURM_STEP_GPUS", "XCE_GPU_UUIDS",
        "XCE_GPU_PCI_ADDRESSES"}) {
    const bool binds = plan.gpus != 0 || plan.gpu_binding.binds() || !plan.gpu_cores.empty();
    if (!binds || variable(name) == nullptr) continue;
    const std::string own = gpus_of_task(plan, variable(name), task);
    out.emplace_back(name, own);
    if (std::string(name) == "ROCR_VISIBLE_DEVICES")
      out.emplace_back("HIP_VISIBLE_DEVICES", positions_in(own));
  }
  if (variable(xce::layout::kRankVariables) != nullptr) {
    const char* master =
        plan.layout.hosts() == 1 ? "127.0.0.1" : plan.hosts[plan.layout.host_of(0)].c_str();
    if (plan.addressed_host == master && variable("MASTER_ADDR") != nullptr)
      master = variable("MASTER_ADDR");
    out.insert(out.end(),
               {{"RANK", rank},
                {"LOCAL_RANK", local},
                {"WORLD_SIZE", tasks},
                {"LOCAL_WORLD_SIZE", StrCat(ranks.size())},
                {"MASTER_ADDR", master}});
  }
  if (!plan.slurm) return out;
  std::vector<uint32_t> listed(plan.hosts.size()), counts;
  std::iota(listed.begin(), listed.end(), 0);
  if (plan.sort_hosts)
    std::sort(listed.begin(), listed.end(), [&plan](uint32_t a, uint32_t b) {
      return precedes_in_network(plan.hosts[a], plan.hosts[b]);
    });
  std::vector<std::string> names;
  for (const uint32_t host : listed) {
    names.push_back(plan.hosts[host]);
    counts.push_back(static_cast<uint32_t>(plan.layout.ranks(host).size()));
  }
  const std::string per_host = fold(counts);
  const Settings slurm = {{"SLURM_PROCID", rank},
                          {"SLURM_LOCALID", local},
                          {"SLURM_NODEID", place},
                          {"SLURM_STEP_NUM_TASKS", tasks},
                          {"SLURM_STEP_NUM_NODES", hosts},
                          {"SLURM_STEP_NODELIST", fold(names)},
                          {"SLURM_STEP_TASKS_PER_NODE", per_host},
                          {"SLURM_GTIDS", absl::StrJoin(ranks, ",")}};
  out.insert(out.end(), slurm.begin(), slurm.end());
  if (plan.keep_sizes) return out;
  out.insert(out.end(), {{"SLURM_NTASKS", tasks},
                         {"SLURM_NPROCS", tasks},
                         {"SLURM_NNODES", hosts},
                         {"SLURM_TASKS_PER_NODE", per_host}});
  return out;
}

}  // namespace xce::worker
