#include "submission/layout/step_layout.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/fit/partitioned_cards.h"
#include "model/types/host_choice.h"
#include "model/types/host_names.h"
#include "submission/layout/job_layout.h"

namespace xce::layout {
namespace {

constexpr char kTooFewCpus[] = "More processors requested than permitted";
constexpr char kTooFewGpus[] = "Invalid generic resource (gres) specification";
constexpr size_t kMaxOrderBytes = 100'000;  // it becomes one argument of a program

std::string too_few_tasks(uint32_t tasks, uint32_t nodes) {
  return absl::StrCat("can't run ", tasks, " processes on ", nodes, " nodes, setting nnodes to ",
                      tasks);
}

class StepSettler {
 public:
  StepSettler(Request all, const Request& typed, const Job& job)
      : r_(std::move(all)), typed_(typed), job_(job) {}

  absl::StatusOr<StepLayout> run() {
    RETURN_IF_ERROR(settle_gpu_options());
    RETURN_IF_ERROR(find_candidates());
    if (r_.distribution.hosts == Distribution::kArbitrary) {
      RETURN_IF_ERROR(place_as_listed());
    } else {
      RETURN_IF_ERROR(settle_sizes());
      tasks_by_cpus_ = r_.tasks == 0 && r_.cpus_per_task != 0;
      if (r_.distribution.pack) settle_packing();
      RETURN_IF_ERROR(place());
    }
    RETURN_IF_ERROR(give_gpus());
    RETURN_IF_ERROR(give_cpus());
    RETURN_IF_ERROR(give_memory());
    finish();
    return out_;
  }

 private:
  uint32_t cpus_per_task() const { return std::max(r_.cpus_per_task, 1U); }

  uint32_t gpus_on(const Alloc& host) const {
    uint32_t count = 0;
    for (const Gres& gres : host.gres) count += is_kind_of(gres.name, gpu_kind_) ? gres.count : 0;
    return count;
  }

  bool is_exact() const {
    const bool exclusive = r_.exclusive != Request::kShared && !r_.step_gets_allocation;
    return !r_.whole && (r_.exact || exclusive || r_.cpus_per_task != 0 || r_.cpus_per_gpu != 0);
  }

  uint32_t usable_cpus(const Alloc& host) const {
    const auto place = static_cast<size_t>(&host - &job_.allocs.front());
    if (place >= r_.free_cpus.size()) return host.cpus;
    return is_exact() || r_.free_cpus[place] == host.cpus ? r_.free_cpus[place] : 0;
  }

  // How many tasks fit on a host.
  uint32_t room_on(const Alloc& host) const {
    uint32_t room = usable_cpus(host) / cpus_per_task();
    if (r_.overcommit && (room != 0 || !tasks_by_cpus_)) room = kMaxTasks;
    if (r_.tasks_per_node != 0) room = std::min(room, r_.tasks_per_node);
    const uint32_t per_task = count_of(r_.gpus_per_task);
    return per_task == 0 ? room : std::min(room, gpus_on(host) / per_task);
  }

  bool overcommits_freely() const {
    return r_.overcommit && r_.tasks_per_node == 0 && count_of(r_.gpus_per_task) == 0 &&
           r_.distribution.hosts != Distribution::kPlane;
  }

  // Whether the step's own --gpus is its number of tasks times the job's --gpus-per-task.
  bool total_agrees_with_gpus_per_task() const {
    const uint32_t total = count_of(typed_.gpus), per_task = count_of(r_.gpus_per_task);
    if (total == 0 || per_task == 0 || typed_.gpus_per_node) return false;
    return r_.tasks == 0 ? total % per_task == 0 : total == product(r_.tasks, per_task);
  }

  // GPU options on the command line replace those that the job has left in the environment.
  absl::Status settle_gpu_options() {
    inherited_per_task_ = count_of(r_.gpus_per_task);
    inherited_per_gpu_ = r_.tasks_per_gpu;
    const bool wants_none = typed_.gpus_per_node && typed_.gpus_per_node->empty();
    const bool keeps_gpus = wants_none && r_.cpus_per_gpu != 0;
    if (keeps_gpus) {  // --cpus-per-gpu needs them, and overrides --gres=none
      if (r_.gpus) return absl::InvalidArgumentError("--cpus-per-gpu contradicts --gres=none");
      r_.gpus_per_node.reset();
    } else if (typed_.asks_for_gpus()) {
      if (!total_agrees_with_gpus_per_task()) r_.gpus_per_task = typed_.gpus_per_task;
      r_.gpus = typed_.gpus;
      r_.gpus_per_node = typed_.gpus_per_node;
      r_.tasks_per_gpu = typed_.tasks_per_gpu;
    }
    const bool is_settled = keeps_gpus || r_.asks_for_gpus();
    for (const Gres& gres : is_settled ? std::vector<Gres>() : job_.spec.gres.get()) {
      if (!is_kind_of(gres.name, "gpu")) continue;  // the job's --gres is in no variable
      if (!r_.gpus_per_node) r_.gpus_per_node.emplace();
      r_.gpus_per_node->push_back(gres);
    }
    fit::OfferedCards cards;
    for (const Alloc& host : job_.allocs) cards.add(host.gres);
    std::set<std::string> kinds;
    for (const auto& option : {r_.gpus, r_.gpus_per_node, r_.gpus_per_task}) {
      for (const Gres& gres : option.value_or(std::vector<Gres>()))
        kinds.insert(cards.resource_for(gres.name));
    }
    kinds.erase("gpu");
    if (kinds.size() == 1) gpu_kind_ = *kinds.begin();
    if (kinds.size() > 1 && typed_.asks_for_gpus()) {
      return absl::InvalidArgumentError("a step can ask for only one type of GPU");
    }
    const auto suits = [this](const Alloc& host) { return suits_step(host); };
    const bool is_possible = job_.spec.options->parts.empty()
                                 ? has_other_gres(job_.allocs.front())
                                 : std::any_of(job_.allocs.begin(), job_.allocs.end(), suits);
    return is_possible ? absl::OkStatus() : absl::InvalidArgumentError(kTooFewGpus);
  }

  bool has_other_gres(const Alloc& host) const {
    return std::all_of(typed_.other_gres.begin(), typed_.other_gres.end(), [&](const Gres& wanted) {
      return std::any_of(host.gres.begin(), host.gres.end(), [&wanted](const Gres& gres) {
        return is_kind_of(gres.name, wanted.name) && gres.count >= wanted.count;
      });
    });
  }

  // In a job with parts, a step uses only the hosts that have what it asks for.
  bool suits_step(const Alloc& host) const {
    const bool needs_gpus = count_of(typed_.gpus) + count_of(typed_.gpus_per_task) != 0;
    return has_other_gres(host) &&
           gpus_on(host) >= std::max(count_of(typed_.gpus_per_node), needs_gpus ? 1U : 0U);
  }
  bool is_left_out(const Alloc& host) const {
    if (job_.spec.options->parts.empty()) return false;
    return !suits_step(host) || (host.memory_mb != 0 && host.memory_mb < typed_.memory_mb);
  }

  absl::Status find_candidates() {
    ASSIGN_OR_RETURN(const HostNames excluded, HostNames::parse(r_.exclude));
    if (r_.relative && (!r_.nodelist.empty() || !r_.exclude.empty())) {
      return absl::InvalidArgumentError("--relative excludes --nodelist and --exclude");
    }
    const bool limited = typed_.max_nodes != 0 && r_.distribution.hosts != Distribution::kArbitrary;
    for (const std::string& host : r_.nodelist) {
      if (limited && named_.size() == typed_.max_nodes && named_.count(host) == 0) {
        out_.warnings.emplace_back(
            "--nodelist has more hosts than --nodes allows; ignoring the extra hosts at the end of "
            "the list");
        break;
      }
      named_.insert(host);
    }
    size_t found = 0;
    for (size_t i = r_.relative.value_or(0); i < job_.allocs.size(); ++i) {
      if (excluded.contains(job_.allocs[i].host) || is_left_out(job_.allocs[i])) continue;
      if (!r_.free_cpus.empty() && room_on(job_.allocs[i]) == 0) continue;
      hosts_.push_back(&job_.allocs[i]);
      found += named_.count(job_.allocs[i].host);
    }
    const uint32_t least = std::clamp(typed_.min_nodes, 1U, r_.tasks != 0 ? r_.tasks : UINT32_MAX);
    if (!r_.free_cpus.empty() && hosts_.size() < std::min(r_.min_nodes, r_.tasks))
      return absl::InvalidArgumentError("too few hosts have free CPUs");
    if (r_.relative && hosts_.size() < least) {
      return absl::InvalidArgumentError(
          absl::StrCat("--relative and --nodes option incompatible with count of allocated nodes (",
                       *r_.relative, "+", least, ">", job_.allocs.size(), ")"));
    }
    if (!r_.relative) begin_behind_last_step();
    if (found == named_.size() && !hosts_.empty()) return absl::OkStatus();
    return absl::InvalidArgumentError("Requested node configuration is not available");
  }

  void begin_behind_last_step() {
    const auto last = std::find_if(job_.allocs.begin(), job_.allocs.end(),
                                   [this](const Alloc& a) { return a.host == r_.last_step_host; });
    if (last == job_.allocs.end()) return;
    std::stable_partition(hosts_.begin(), hosts_.end(),
                          [&last](const Alloc* host) { return host > &*last; });
  }

  absl::Status settle_sizes() {
    const auto available = static_cast<uint32_t>(hosts_.size());
    const auto named = static_cast<uint32_t>(named_.size());
    if (typed_.min_nodes == 0) r_.min_nodes = r_.max_nodes = 0;  // the job's, as far as available
    nodes_ = r_.max_nodes == 0 ? available : std::clamp(available, r_.min_nodes, r_.max_nodes);
    if (r_.tasks != 0 && r_.tasks < nodes_) {
      if (r_.tasks < std::max(r_.min_nodes, named)) {
        out_.warnings.push_back(too_few_tasks(r_.tasks, nodes_));
      }
      nodes_ = r_.tasks;
    }
    if (nodes_ > available) {
      return absl::InvalidArgumentError(
          absl::StrCat("Only allocated ", available, " nodes asked for ", nodes_));
    }
    if (r_.tasks_per_node == 0) return absl::OkStatus();
    const uint32_t most = product(nodes_, r_.tasks_per_node);
    if (r_.distribution.pack && r_.min_nodes == 0 && !r_.overcommit && !r_.of_srun) {
      // The option can determine the number of tasks, but it limits no host.
      out_.keeps_tasks_per_node = r_.tasks <= r_.tasks_per_node;
      if (r_.tasks == 0) r_.tasks = most;
      r_.tasks_per_node = 0;
      return absl::OkStatus();
    }
    if (r_.tasks == 0) r_.tasks = most;
    out_.keeps_tasks_per_node = r_.tasks <= most;
    if (r_.tasks > most && !r_.of_srun) {  // the layout of srun's own job has warned already
      out_.warnings.push_back(absl::StrCat("can't honor --ntasks-per-node set to ",
                                           r_.tasks_per_node, " with ", r_.tasks, " tasks on ",
                                           nodes_, " nodes"));
    }
    if (r_.tasks != most) r_.tasks_per_node = 0;
    return absl::OkStatus();
  }

  uint32_t least_nodes() const {
    return std::max({r_.min_nodes, static_cast<uint32_t>(named_.size()), 1U});
  }

  // Packing takes as many hosts as the tasks fill. --nodes is only a minimum then.
  void settle_packing() {
    if (r_.tasks == 0) r_.tasks = default_tasks(choose_hosts(false));
    if (r_.overcommit) {  // no host is ever full, so the step uses all of them
      nodes_ = std::min(nodes_, r_.tasks);
      r_.distribution.pack = overcommits_freely();
      return;
    }
    std::vector<const Alloc*> order = hosts_;
    std::stable_partition(order.begin(), order.end(),
                          [this](const Alloc* host) { return named_.count(host->host) != 0; });
    // Slurm leaves hosts out only if the job has the same number of CPUs on each.
    const bool even = std::all_of(job_.allocs.begin(), job_.allocs.end(), [this](const Alloc& a) {
      return a.cpus == job_.allocs.front().cpus;
    });
    const uint32_t least = std::min(even ? least_nodes() : nodes_, r_.tasks);
    uint64_t room = 0;
    for (nodes_ = 0; nodes_ < order.size() && (nodes_ < least || room < r_.tasks); ++nodes_) {
      room += room_on(*order[nodes_]);
    }
  }

  // The named hosts and then the first ones, or else those with the most room.
  std::vector<const Alloc*> choose_hosts(bool by_room) const {
    std::vector<const Alloc*> chosen = hosts_;
    std::stable_sort(chosen.begin(), chosen.end(), [&](const Alloc* a, const Alloc* b) {
      return std::pair(named_.count(a->host), by_room ? room_on(*a) : 0) >
             std::pair(named_.count(b->host), by_room ? room_on(*b) : 0);
    });
    chosen.resize(nodes_);
    std::sort(chosen.begin(), chosen.end());  // they point into one vector
    return chosen;
  }

  uint32_t default_tasks(const std::vector<const Alloc*>& hosts) const {
    const uint32_t total = count_of(r_.gpus), per_task = count_of(r_.gpus_per_task);
    if (total != 0 && per_task != 0) return std::max(total / per_task, nodes_);
    uint32_t by_cpus = 0, gpus = 0;
    for (const Alloc* host : hosts) {
      by_cpus += std::max(host->cpus / product(cpus_per_task(), r_.threads_per_cpu), 1U);
      gpus += r_.gpus_per_node ? count_of(r_.gpus_per_node) : gpus_on(*host);
    }
    if (r_.tasks_per_gpu != 0)
      return std::max(product(total != 0 ? total : gpus, r_.tasks_per_gpu), nodes_);
    return r_.cpus_per_task != 0 && per_task == 0 ? by_cpus : nodes_;
  }

  absl::Status place() {
    for (const bool by_room : {false, true}) {
      std::vector<const Alloc*> chosen = choose_hosts(by_room);
      const uint32_t tasks = r_.tasks != 0 ? r_.tasks : default_tasks(chosen);
      std::vector<uint32_t> room;
      room.reserve(chosen.size());
      for (const Alloc* host : chosen) room.push_back(room_on(*host));
      if (tasks > kMaxTasks || std::count(room.begin(), room.end(), 0) != 0 ||
          std::accumulate(room.begin(), room.end(), uint64_t{0}) < tasks) {
        continue;
      }
      hosts_ = std::move(chosen);
      if (overcommits_freely()) {  // tasks share CPUs only after every CPU has one
        for (size_t i = 0; i < room.size(); ++i) room[i] = hosts_[i]->cpus;
      }
      out_.step.tasks = count_tasks(room, tasks, r_.distribution);
      r_.tasks = tasks;
      return absl::OkStatus();
    }
    if (std::exchange(r_.tasks_per_node, 0) != 0 && place().ok()) {
      out_.warnings.emplace_back(
          "can't honor --ntasks-per-node with the resources allocated to the job; ignoring the "
          "option");
      return absl::OkStatus();
    }
    return absl::InvalidArgumentError(count_of(r_.gpus_per_task) == 0
                                          ? kTooFewCpus
                                          : "More processors or GPUs requested than permitted");
  }

  absl::Status place_as_listed() {
    if (typed_.tasks != 0 && typed_.tasks < r_.nodelist.size()) r_.nodelist.resize(typed_.tasks);
    if (r_.nodelist.empty() || typed_.tasks > r_.nodelist.size()) {
      return absl::InvalidArgumentError("--distribution=arbitrary needs a host for each task");
    }
    named_ = {r_.nodelist.begin(), r_.nodelist.end()};
    nodes_ = static_cast<uint32_t>(named_.size());
    hosts_ = choose_hosts(false);
    std::map<std::string, uint32_t> places;
    for (const Alloc* host : hosts_) places.emplace(host->host, places.size());
    std::vector<uint32_t> order;
    out_.step.tasks.resize(nodes_);
    for (const std::string& host : r_.nodelist) ++out_.step.tasks[order.emplace_back(places[host])];
    r_.tasks = static_cast<uint32_t>(order.size());
    out_.order = fold(order);
    if (out_.order.size() <= kMaxOrderBytes) return absl::OkStatus();
    return absl::InvalidArgumentError(
        "the host list of --distribution=arbitrary is too long, even in compressed form");
  }

  // The job's --gpus-per-task or --ntasks-per-gpu still binds the tasks if the step has exactly the
  // GPUs for that.
  void keep_inherited_binding(const std::vector<uint32_t>& gpus) {
    if (!out_.gpu_binding.empty()) return;
    bool per_task = inherited_per_task_ != 0, per_gpu = inherited_per_gpu_ != 0;
    for (size_t i = 0; i < gpus.size(); ++i) {
      per_task = per_task && gpus[i] == product(out_.step.tasks[i], inherited_per_task_);
      per_gpu = per_gpu && out_.step.tasks[i] == product(gpus[i], inherited_per_gpu_);
    }
    if (per_gpu) out_.gpu_binding = absl::StrCat("single:", inherited_per_gpu_);
    if (per_task) out_.gpu_binding = absl::StrCat("per_task:", inherited_per_task_);
  }

  absl::Status give_gpus() {
    uint32_t per_task = count_of(r_.gpus_per_task);
    if (per_task != 0) out_.gpu_binding = absl::StrCat("per_task:", per_task);
    if (r_.tasks_per_gpu != 0) out_.gpu_binding = absl::StrCat("single:", r_.tasks_per_gpu);
    std::vector<uint32_t> has, gets;
    has.reserve(hosts_.size());
    for (const Alloc* host : hosts_) has.push_back(gpus_on(*host));
    const uint32_t total = count_of(r_.gpus);
    const bool too_few = total != 0 && total < nodes_ && typed_.gpus;
    if (too_few) {
      if (r_.gpus_per_node || per_task != 0) return absl::InvalidArgumentError(kTooFewGpus);
      per_task = inherited_per_task_;
      out_.warnings.push_back(absl::StrCat(
          "--gpus is less than the number of nodes; ",
          per_task != 0 ? "using the job's --gpus-per-task" : "some nodes get no GPU"));
    }
    if (r_.gpus_per_node) {
      gets.assign(nodes_, count_of(r_.gpus_per_node));
    } else if (per_task != 0) {
      for (const uint32_t tasks : out_.step.tasks) gets.push_back(product(tasks, per_task));
    } else if (r_.gpus || r_.gpus_per_task) {
      gets = count_tasks(has, total == 0 || too_few ? total : std::max(total, nodes_), {});
    } else {
      return absl::OkStatus();
    }
    for (size_t i = 0; i < gets.size(); ++i) {
      if (gets[i] > has[i] && typed_.asks_for_gpus())
        return absl::InvalidArgumentError(kTooFewGpus);
      gets[i] = std::min(gets[i], has[i]);
    }
    keep_inherited_binding(gets);
    // Steps that merely inherit all the job's GPUs share them instead of waiting for each other.
    if (gets == has && !typed_.asks_for_gpus() && per_task == 0) return absl::OkStatus();
    out_.step.gpus = std::move(gets);
    out_.step.gpu_type = gpu_kind_.substr(std::min<size_t>(gpu_kind_.size(), 4));
    return absl::OkStatus();
  }

  uint32_t step_gpus_on(size_t place) const {
    return out_.step.gpus.empty() ? gpus_on(*hosts_[place]) : out_.step.gpus[place];
  }

  absl::Status give_cpus() {
    out_.step.share = r_.overlap || r_.overcommit ? StepShare::kNone
                      : is_exact()                ? StepShare::kExact
                                                  : StepShare::kWhole;
    uint32_t wanted = cpus_per_task(), fits = kMaxTasks;
    for (size_t i = 0; i < hosts_.size(); ++i) {
      const uint32_t tasks = out_.step.tasks[i];
      fits = std::min(fits, hosts_[i]->cpus / tasks);
      if (r_.cpus_per_task != 0) continue;
      wanted = std::max(wanted, divide_up(product(r_.cpus_per_gpu, step_gpus_on(i)), tasks));
    }
    const uint32_t needed = typed_.cpus_per_gpu != 0 ? wanted : cpus_per_task();
    if (needed > fits && !r_.overcommit) return absl::InvalidArgumentError(kTooFewCpus);
    out_.cpus = std::max(std::min(product(wanted, r_.threads_per_cpu), fits), needed);
    return absl::OkStatus();
  }

  // Only a request on the command line reserves memory.
  absl::Status give_memory() {
    if (typed_.memory_mb == 0) return absl::OkStatus();
    std::vector<uint32_t> memory_mb;
    for (size_t i = 0; i < hosts_.size(); ++i) {
      if (hosts_[i]->memory_mb == 0) return absl::OkStatus();  // the job has no limit
      const uint64_t times =
          typed_.memory == Request::kPerNode ? 1
          : typed_.memory == Request::kPerGpu
              ? step_gpus_on(i)
              : std::min(product(out_.step.tasks[i], cpus_per_task()), hosts_[i]->cpus);
      if (times * typed_.memory_mb > std::min<uint64_t>(hosts_[i]->memory_mb, UINT32_MAX)) {
        return absl::InvalidArgumentError("Memory required by task is not available");
      }
      memory_mb.push_back(static_cast<uint32_t>(times * typed_.memory_mb));
    }
    out_.step.memory_mb = std::move(memory_mb);
    return absl::OkStatus();
  }

  void finish() {
    for (const Alloc* host : hosts_) out_.step.hosts.push_back(host->host);
    const Distribution& distribution = r_.distribution;
    out_.step.cyclic = distribution.hosts == Distribution::kCyclic;
    if (distribution.plane != 0) out_.order = absl::StrCat("plane=", distribution.plane);
    const bool in_blocks = r_.tasks > nodes_ || tasks_by_cpus_;
    out_.distribution = !distribution.text.empty() ? distribution.text
                        : in_blocks                ? "block"
                                                   : "cyclic";
    out_.step.movable = nodes_ < job_.allocs.size() && named_.empty() && r_.exclude.empty() &&
                        !r_.relative && out_.step.share != StepShare::kNone;
    out_.step.never_waits =
        has_range_ && job_.allocs.size() > 1 && !r_.relative && out_.step.share != StepShare::kNone;
  }

  Request r_;
  const Request& typed_;
  const Job& job_;
  // The layout then depends on what is free when the step starts.
  const bool has_range_ =
      r_.min_nodes < r_.max_nodes && r_.distribution.hosts != Distribution::kArbitrary;
  std::string gpu_kind_ = "gpu";
  std::set<std::string> named_;
  std::vector<const Alloc*> hosts_;  // the candidates, and after placement the step's
  uint32_t nodes_ = 0;
  uint32_t inherited_per_task_ = 0;  // --gpus-per-task, before other GPU options replace it
  uint32_t inherited_per_gpu_ = 0;   // likewise --ntasks-per-gpu
  bool tasks_by_cpus_ = false;       // only --cpus-per-task determines the number of tasks
  StepLayout out_;
};

}  // namespace

absl::StatusOr<StepLayout> lay_out_step(const Request& all, const Request& typed, const Job& job) {
  if (job.allocs.empty()) return absl::InvalidArgumentError("the job is not running");
  // A part of a heterogeneous job may inherit fewer tasks than it has hosts. This acts like -N.
  const bool has_few_tasks = all.tasks != 0 && all.tasks < all.min_nodes;
  const bool recounts =
      typed.tasks == 0 && (typed.min_nodes != 0 || has_few_tasks) && all.tasks_per_node != 0;
  if (!recounts) return StepSettler(all, typed, job).run();
  // --nodes times --ntasks-per-node replaces the job's number of tasks.
  Request recounted = all, own = typed;
  recounted.tasks = 0;
  if (has_few_tasks) own.min_nodes = recounted.min_nodes = recounted.max_nodes = all.tasks;
  ASSIGN_OR_RETURN(StepLayout placed, StepSettler(std::move(recounted), own, job).run());
  if (has_few_tasks) placed.warnings.push_back(too_few_tasks(all.tasks, all.min_nodes));
  return placed;
}

absl::StatusOr<StepLayout> lay_out_only_step(Request request, const Job& job) {
  JobSpec spec;
  JobOptions options;
  request.of_srun = true;
  ASSIGN_OR_RETURN(const JobLayout sizes, lay_out_job(request, 0, &spec, &options));
  const bool tasks_choose_nodes = request.min_nodes == 0 && request.nodelist.empty();
  // The allocation has settled the hosts and the memory, and that the GPUs are there.
  if (request.distribution.hosts != Distribution::kArbitrary) request.nodelist.clear();
  request.min_nodes = request.max_nodes = static_cast<uint32_t>(job.allocs.size());
  request.memory_mb = 0;
  request.relative.reset();
  const bool has_size =
      request.tasks + request.tasks_per_node + request.cpus_per_task + request.cpus_per_gpu != 0;
  request.whole = !has_size || request.exclusive == Request::kShared;
  if (request.tasks_per_node == 0) request.tasks = sizes.tasks;
  if (request.exclusive == Request::kShared) {
    request.gpus.reset();
    request.gpus_per_node.reset();
  }
  Request typed;
  typed.tasks = request.tasks;
  if (request.distribution.pack) typed.min_nodes = request.min_nodes;  // no host stays idle
  ASSIGN_OR_RETURN(StepLayout layout, lay_out_step(request, typed, job));
  if (tasks_choose_nodes) layout.keeps_tasks_per_node = request.tasks_per_node != 0;
  return layout;
}

}  // namespace xce::layout
