#include "submission/layout/job_layout.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/fit/total_gpus.h"
#include "model/types/gpu_fractions.h"
#include "model/types/host_names.h"

namespace xce::layout {
namespace {

using absl::InvalidArgumentError;

// How many hosts there are from the lowest to the highest number at the end of these names. 0 if
// the names differ in more than that number.
uint64_t span_of(const std::vector<std::string>& hosts) {
  std::set<std::string> prefixes;
  std::set<uint32_t> numbers;
  for (const std::string& host : hosts) {
    const size_t digits = host.find_last_not_of("0123456789") + 1;
    uint32_t number = 0;
    if (!absl::SimpleAtoi(host.substr(digits), &number)) return 0;
    prefixes.insert(host.substr(0, digits));
    numbers.insert(number);
  }
  return prefixes.size() == 1 ? uint64_t{*numbers.rbegin()} - *numbers.begin() + 1 : 0;
}

// Derives the options that others imply, and refuses contradictions.
class JobSettler {
 public:
  JobSettler(Request request, uint32_t most_gpus) : r_(std::move(request)), most_gpus_(most_gpus) {}

  absl::StatusOr<JobLayout> run(JobSpec* spec, JobOptions* options) {
    const bool has_task_count = r_.tasks != 0;
    RETURN_IF_ERROR(check_exclusions());
    if (r_.drops_node_sizes) {
      out_.warnings.push_back(
          absl::StrCat("--nodes lists sizes with gaps; using only the smallest, ", r_.min_nodes));
    }
    RETURN_IF_ERROR(check_tasks_for_gpus());
    RETURN_IF_ERROR(settle_named_hosts());
    RETURN_IF_ERROR(settle_contiguous_hosts());
    RETURN_IF_ERROR(settle_hosts_by_gpus());
    RETURN_IF_ERROR(settle_tasks());
    RETURN_IF_ERROR(share_total_gpus());
    room_for_several_ = r_.min_cpus / cpus_per_task() > 1;
    tasks_follow_gpus_ = has_task_count && total() != 0 && r_.tasks % total() == 0;
    RETURN_IF_ERROR(lower_min_cpus(has_task_count));
    fill_hosts_and_tasks(spec, options);
    options->tasks_given = has_task_count && options->tasks_per_host != 0;
    fill_resources(spec, options);
    if (has_total_gpus_) fill_total_gpus(options);
    return out_;
  }

 private:
  uint32_t total() const { return count_of(r_.gpus); }
  uint32_t per_node() const { return count_of(r_.gpus_per_node); }
  uint32_t per_task() const { return count_of(r_.gpus_per_task); }
  uint32_t nodes() const { return std::max(r_.min_nodes, 1U); }

  absl::Status check_exclusions() const {
    if (r_.cpus_per_gpu != 0 && r_.cpus_per_task != 0) {
      return InvalidArgumentError("--cpus-per-gpu is mutually exclusive with --cpus-per-task");
    }
    if (r_.tasks_per_gpu != 0 && (per_task() != 0 || r_.tasks_per_node != 0)) {
      return InvalidArgumentError(
          "--ntasks-per-gpu is mutually exclusive with --gpus-per-task and --ntasks-per-node");
    }
    const bool has_gpus = total() + per_node() + per_task() != 0;
    if (r_.tasks_per_gpu != 0 && !has_gpus && r_.tasks + r_.min_nodes == 0) {
      return InvalidArgumentError("--ntasks-per-gpu also requires a GPU count or a task count");
    }
    if (r_.memory == Request::kPerGpu && !has_gpus && r_.tasks_per_gpu == 0) {
      return InvalidArgumentError("--mem-per-gpu needs a request for GPUs");
    }
    const bool one_task_per_node = r_.min_nodes != 0 && r_.cpus_per_task == 0;
    if (per_task() != 0 && total() + r_.tasks + r_.tasks_per_node == 0 && !one_task_per_node) {
      return InvalidArgumentError("--gpus-per-task needs --ntasks or --gpus");
    }
    return absl::OkStatus();
  }

  absl::Status check_tasks_for_gpus() const {
    if (per_task() == 0 || r_.tasks != 0) return absl::OkStatus();
    if (r_.min_nodes == 0 && total() == 0 && !r_.of_srun) {
      return InvalidArgumentError("--gpus-per-task needs --ntasks, --nodes or --gpus");
    }
    if (r_.min_nodes == 0 || r_.tasks_per_node != 0) return absl::OkStatus();
    if (per_node() <= per_task() && total() <= product(r_.max_nodes, per_task())) {
      return absl::OkStatus();
    }
    return InvalidArgumentError(
        "--nodes means one task per node, which cannot use all the GPUs with this --gpus-per-task; "
        "add --ntasks or --ntasks-per-node");
  }

  absl::Status lower_min_cpus(bool has_task_count) {
    if (r_.overcommit || r_.distribution.hosts == Distribution::kArbitrary) return absl::OkStatus();
    if (r_.exclusive != Request::kShared) return absl::OkStatus();
    if (r_.tasks_per_node != 0 && r_.min_cpus > product(r_.tasks_per_node, cpus_per_task())) {
      return InvalidArgumentError("--mincpus is more than the tasks of one node can use");
    }
    r_.min_cpus = has_task_count ? 0 : r_.min_cpus - r_.min_cpus % cpus_per_task();
    return absl::OkStatus();
  }

  absl::Status settle_named_hosts() {
    if (r_.distribution.hosts == Distribution::kArbitrary) {
      if (r_.nodelist.empty()) {
        return InvalidArgumentError("--distribution=arbitrary needs --nodelist or SLURM_HOSTFILE");
      }
      if (r_.tasks != 0 && r_.tasks < r_.nodelist.size()) r_.nodelist.resize(r_.tasks);
      if (r_.tasks > r_.nodelist.size()) {
        return InvalidArgumentError("--distribution=arbitrary needs a host for each task");
      }
      r_.tasks = static_cast<uint32_t>(r_.nodelist.size());
      const std::multiset<std::string> all(r_.nodelist.begin(), r_.nodelist.end());
      for (auto it = all.begin(); it != all.end(); it = all.upper_bound(*it)) {
        const auto here = static_cast<uint32_t>(all.count(*it));
        if (!r_.overcommit) r_.min_cpus = std::max(r_.min_cpus, product(here, cpus_per_task()));
      }
    }
    std::set<std::string> seen;
    for (std::string& host : r_.nodelist) {
      if (seen.insert(host).second) named_.push_back(std::move(host));
    }
    auto count = static_cast<uint32_t>(named_.size());
    if (r_.distribution.hosts == Distribution::kArbitrary) r_.min_nodes = r_.max_nodes = count;
    if (r_.max_nodes != 0 && count > r_.max_nodes) {
      const std::string excess =
          absl::StrCat("--nodelist has ", count, " hosts, but --nodes allows only ", r_.max_nodes);
      out_.warnings.push_back(excess + "; ignoring the extra hosts at the end of the list");
      named_.resize(count = r_.max_nodes);
    }
    r_.min_nodes = std::max(r_.min_nodes, count);
    if (r_.tasks != 0 && r_.tasks < r_.min_nodes) {
      out_.warnings.push_back(absl::StrCat("can't run ", r_.tasks, " processes on ", r_.min_nodes,
                                           " nodes, setting nnodes to ", r_.tasks));
      r_.min_nodes = r_.max_nodes = r_.tasks;
      if (named_.size() > r_.tasks) named_.resize(r_.tasks);
    }
    return absl::OkStatus();
  }

  // The job also gets the hosts between those that it names.
  absl::Status settle_contiguous_hosts() {
    if (!r_.contiguous || named_.size() < 2) return absl::OkStatus();
    const uint64_t span = span_of(named_);
    const auto exceeds = [span](uint32_t limit) { return limit != 0 && span > limit; };
    if (span == 0 || exceeds(r_.max_nodes) || exceeds(r_.tasks) || exceeds(kMaxTasks)) {
      return InvalidArgumentError("--contiguous cannot be satisfied with the hosts in --nodelist");
    }
    r_.min_nodes = std::max(r_.min_nodes, static_cast<uint32_t>(span));
    return absl::OkStatus();
  }

  // --ntasks-per-node counts for each host that --gpus needs.
  void add_hosts_for_total_gpus() {
    if (r_.tasks != 0 || r_.max_nodes != 0 || per_task() != 0) return;
    if (r_.tasks_per_node == 0 || most_gpus_ == 0) return;
    const uint32_t hosts = std::max(divide_up(total(), most_gpus_), nodes());
    if (hosts > nodes()) r_.min_nodes = r_.max_nodes = hosts;
  }

  absl::Status settle_hosts_by_gpus() {
    if (per_task() > per_node() && per_node() != 0) {
      return InvalidArgumentError(
          "--gpus-per-task is larger than the number of GPUs requested per node");
    }
    if (total() == 0) return absl::OkStatus();
    if (total() < r_.min_nodes) return InvalidArgumentError("--gpus is less than --nodes");
    if (per_node() == 0) {
      add_hosts_for_total_gpus();
      return absl::OkStatus();
    }
    const uint32_t hosts = total() / per_node();
    if (total() % per_node() != 0 || hosts < r_.min_nodes ||
        (r_.max_nodes != 0 && hosts > r_.max_nodes) || (r_.tasks != 0 && hosts > r_.tasks)) {
      return InvalidArgumentError(
          "--gpus conflicts with the number of GPUs requested per node; --gpus must be that number "
          "multiplied by the number of nodes");
    }
    r_.min_nodes = r_.max_nodes = hosts;
    return absl::OkStatus();
  }

  absl::Status settle_tasks() {
    if (r_.tasks == 0 && r_.tasks_per_node != 0) {
      r_.tasks = product(nodes(), r_.tasks_per_node);
      tasks_follow_hosts_ = r_.max_nodes > nodes() && total() == 0;
      // Otherwise the scheduler could spread these tasks over more hosts, with fewer on each.
      const bool may_spread = r_.max_nodes == 0 || r_.tasks_per_socket != 0;
      if (may_spread && total() == 0 && !tasks_follow_hosts_) r_.max_nodes = nodes();
    }
    if (per_task() != 0 && total() != 0) {
      if (total() % per_task() != 0 || (r_.tasks != 0 && r_.tasks != total() / per_task())) {
        return InvalidArgumentError(
            "--gpus must equal the number of tasks multiplied by --gpus-per-task");
      }
      r_.tasks = total() / per_task();
      r_.gpus.reset();
    }
    if (per_task() != 0 && r_.tasks == 0) {
      r_.tasks = product(nodes(), std::max(per_node() / per_task(), 1U));
    }
    if (r_.tasks_per_gpu != 0) settle_tasks_per_gpu();
    if (per_task() != 0 && per_node() != 0) {  // the tasks use the node's GPUs
      const uint32_t fit = per_node() / per_task();
      if (r_.tasks_per_node != 0 && r_.tasks_per_node != fit) {
        return InvalidArgumentError(
            "the number of GPUs requested per node must equal --ntasks-per-node multiplied by "
            "--gpus-per-task");
      }
      if (r_.tasks < fit) {
        return InvalidArgumentError(
            "more GPUs are requested per node than the tasks can use; request fewer GPUs per node, "
            "or increase --ntasks or --gpus-per-task");
      }
      r_.tasks_per_node = out_.tasks_per_node = fit;
      r_.gpus_per_task.reset();
    }
    if (r_.tasks > kMaxTasks) {
      return InvalidArgumentError(
          absl::StrCat("too many tasks: a job is limited to ", kMaxTasks, " tasks"));
    }
    out_.tasks = tasks_follow_hosts_ ? 0 : r_.tasks;
    return absl::OkStatus();
  }

  void settle_tasks_per_gpu() {
    if (total() + per_node() == 0) {
      const uint32_t gpus = r_.tasks != 0 ? divide_up(r_.tasks, r_.tasks_per_gpu) : nodes();
      r_.gpus = std::vector{Gres{"gpu", std::max(gpus, nodes())}};
    }
    const uint32_t gpus = total() != 0 ? total() : product(nodes(), per_node());
    if (r_.tasks == 0) r_.tasks = product(gpus, r_.tasks_per_gpu);
    if (per_node() != 0) r_.tasks_per_node = product(per_node(), r_.tasks_per_gpu);
  }

  // Whether the scheduler can divide the total among at least `least` and at most `most` hosts.
  bool keeps_total_gpus(uint32_t least, uint32_t most) const {
    const bool has_shards = shards_in(r_.other_gres) != 0;
    if (r_.is_part || r_.gpus->size() != 1 || most == 1 || least == total() ||
        total() > fit::kMaxTotalGpus || has_shards || r_.overcommit ||
        (r_.tasks_per_node | r_.tasks_per_socket) != 0 ||
        r_.distribution.hosts == Distribution::kArbitrary) {
      return false;
    }
    return r_.tasks % total() == 0;
  }

  // A total stays one, or becomes a number per task or per host.
  absl::Status share_total_gpus() {
    if (total() == 0 || per_node() != 0) return absl::OkStatus();
    const auto divides = [this](uint32_t parts) {
      return std::all_of(r_.gpus->begin(), r_.gpus->end(),
                         [parts](const Gres& gres) { return gres.count % parts == 0; });
    };
    const auto divided = [this](uint32_t parts) {
      std::vector<Gres> each = *r_.gpus;
      for (Gres& gres : each) gres.count = divide_up(gres.count, parts);
      return each;
    };
    const bool even_hosts = r_.min_nodes != 0 && r_.min_nodes == r_.max_nodes && divides(nodes());
    if (r_.tasks != 0 && !even_hosts && !r_.overcommit && divides(r_.tasks) &&
        (most_gpus_ == 0 || total() / r_.tasks <= most_gpus_)) {
      r_.gpus_per_task = divided(r_.tasks);
      return absl::OkStatus();
    }
    uint32_t most = r_.max_nodes != 0 ? r_.max_nodes : total();
    if (r_.tasks != 0) most = std::min(most, r_.tasks);
    uint32_t least = std::max(nodes(), most_gpus_ == 0 ? 1 : divide_up(total(), most_gpus_));
    if (r_.tasks_per_node != 0) least = std::max(least, divide_up(r_.tasks, r_.tasks_per_node));
    if (least > std::min(most, total())) {
      return InvalidArgumentError(
          absl::StrCat("--gpus=", total(), " does not fit on ", std::min(most, total()), " nodes"));
    }
    has_total_gpus_ = keeps_total_gpus(least, most);
    if (has_total_gpus_) {
      r_.min_nodes = least;
      return absl::OkStatus();
    }
    uint32_t hosts = least;
    while (hosts < std::min(most, 2 * least) && !divides(hosts)) ++hosts;
    if (!divides(hosts)) hosts = least;
    r_.gpus_per_node = divided(hosts);
    r_.min_nodes = r_.max_nodes = hosts;
    if (r_.tasks_per_gpu != 0) r_.tasks_per_node = product(per_node(), r_.tasks_per_gpu);
    if (!divides(hosts)) {
      out_.warnings.push_back(absl::StrCat("--gpus=", total(),
                                           " cannot be divided evenly among the nodes; allocating ",
                                           per_node(), " GPUs on each of ", hosts, " nodes"));
    }
    return absl::OkStatus();
  }

  uint32_t cpus_per_task() const {
    const uint32_t cpus = r_.cpus_per_gpu != 0 && per_task() != 0
                              ? product(r_.cpus_per_gpu, per_task())
                              : std::max(r_.cpus_per_task, 1U);
    return product(cpus, r_.threads_per_cpu);
  }

  void fill_hosts_and_tasks(JobSpec* spec, JobOptions* options) {
    spec->nodes = nodes();
    spec->cpus = cpus_per_task();
    options->max_nodes = r_.use_min_nodes && r_.tasks == 0 ? nodes() : r_.max_nodes;
    options->wanted_hosts = fold(named_);
    options->refused_hosts = r_.exclude;
    options->contiguous = r_.contiguous;
    options->min_cpus = r_.min_cpus;
    spec->exclusive = r_.exclusive != Request::kShared;
    options->whole_hosts = r_.exclusive == Request::kWholeHosts;
    if (r_.overcommit || tasks_follow_hosts_) {  // the scheduler sees one task per host
      const uint32_t each =
          r_.tasks_per_node != 0 ? r_.tasks_per_node : divide_up(r_.tasks, nodes());
      if (r_.overcommit && r_.tasks_per_node != 0 && r_.max_nodes == 0) {
        spec->nodes = std::max(nodes(), divide_up(r_.tasks, r_.tasks_per_node));
      }
      if (r_.tasks_per_socket != 0 && r_.tasks_per_node > r_.tasks_per_socket) {
        options->min_sockets =
            std::max(options->min_sockets, divide_up(r_.tasks_per_node, r_.tasks_per_socket));
      }
      if (out_.tasks != 0) options->max_nodes = std::min(options->max_nodes, out_.tasks);
      if (!r_.overcommit) options->min_cpus = std::max(r_.min_cpus, product(each, spec->cpus));
      if (per_task() == 0) return;
      r_.gpus_per_node = std::exchange(r_.gpus_per_task, std::nullopt);
      for (Gres& gres : *r_.gpus_per_node) gres.count = product(gres.count, each);
      return;
    }
    // --ntasks-per-node is a maximum, and the tasks are spread evenly below it.
    if (const uint32_t each = r_.tasks_per_node;
        each != 0 && r_.tasks > 1 && (r_.tasks % each != 0 || r_.tasks < product(nodes(), each))) {
      r_.tasks_per_node = divide_up(r_.tasks, std::max(nodes(), divide_up(r_.tasks, each)));
    }
    options->tasks = r_.tasks;
    options->tasks_per_host = r_.tasks_per_node;
    options->tasks_per_socket = r_.tasks_per_socket;
    // A range of nodes takes as many as there are.
    options->spread = r_.spread || (r_.tasks != 0 && r_.max_nodes > nodes() && !r_.use_min_nodes);
    const bool in_blocks = r_.distribution.hosts == Distribution::kDefault ||
                           r_.distribution.hosts == Distribution::kBlock;
    // Filling the first host would leave the CPUs of --mincpus unused on the others.
    options->fill_hosts =
        r_.tasks > 1 && in_blocks && !r_.spread && !room_for_several_ && !tasks_follow_gpus_;
  }

  void fill_resources(JobSpec* spec, JobOptions* options) const {
    std::vector<Gres> gres = r_.other_gres;
    for (const Gres& gpus : r_.gpus_per_node.value_or(std::vector<Gres>())) gres.push_back(gpus);
    spec->gres = std::move(gres);
    options->task_gres = r_.gpus_per_task.value_or(std::vector<Gres>());
    const uint32_t gpu_cpus = product(product(per_node(), r_.cpus_per_gpu), r_.threads_per_cpu);
    options->min_cpus = std::max(options->min_cpus, gpu_cpus);
    options->all_memory = r_.memory != Request::kDefaultMemory && r_.memory_mb == 0;
    if (r_.memory == Request::kPerNode) spec->memory_mb = r_.memory_mb;
    if (r_.memory == Request::kPerCpu) {
      options->memory_per_cpu_mb = divide_up(r_.memory_mb, r_.threads_per_cpu);
    }
    if (r_.memory != Request::kPerGpu) return;
    spec->memory_mb = uint64_t{r_.memory_mb} * per_node();
    const uint64_t of_task = std::min<uint64_t>(uint64_t{r_.memory_mb} * per_task(), UINT32_MAX);
    options->memory_per_cpu_mb = divide_up(of_task, spec->cpus);
  }

  void fill_total_gpus(JobOptions* options) const {
    options->total_gpus = *r_.gpus;
    options->cpus_per_gpu = product(r_.cpus_per_gpu, r_.threads_per_cpu);
    if (r_.memory == Request::kPerGpu) options->memory_per_gpu_mb = r_.memory_mb;
    options->spread = r_.spread;
    options->fill_hosts = false;
  }

  Request r_;
  const uint32_t most_gpus_;
  std::vector<std::string> named_;   // the hosts of --nodelist, each once
  bool tasks_follow_hosts_ = false;  // --ntasks-per-node on a range of nodes
  bool tasks_follow_gpus_ = false;   // each of --gpus has the same number of tasks
  bool room_for_several_ = false;    // in the CPUs of --mincpus, as it was given
  bool has_total_gpus_ = false;      // which the scheduler divides
  JobLayout out_;
};

}  // namespace

absl::StatusOr<JobLayout> lay_out_job(Request request, uint32_t most_gpus, JobSpec* spec,
                                      JobOptions* options) {
  return JobSettler(std::move(request), most_gpus).run(spec, options);
}

}  // namespace xce::layout
