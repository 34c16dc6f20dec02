#include "model/fit/parts.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "model/codes/parts.h"
#include "model/fit/total_gpus.h"
#include "model/types/gpu_fractions.h"
#include "model/types/host_choice.h"
#include "model/types/host_list_bounds.h"
#include "model/types/saturating.h"

namespace xce::fit {
namespace {

constexpr size_t kMaxPartTextBytes = 256;

uint32_t capped(uint64_t amount) {
  return static_cast<uint32_t>(std::min<uint64_t>(amount, UINT32_MAX));
}

uint32_t hosts_of(const std::vector<JobPart>& parts) {
  uint64_t hosts = 0;
  for (const JobPart& part : parts) hosts += part.nodes;
  return capped(hosts);
}

bool names_each_host(const JobPart& part) {
  constexpr size_t kMostNamed = 1024;  // so that 128 lists are quick to expand
  const absl::StatusOr<HostNames> names = HostNames::parse(part.wanted_hosts);
  const size_t most = size_t{part.nodes} + 1;
  return names.ok() && part.nodes <= kMostNamed && is_cheap_to_search(*names) &&
         names->expansion_work(most) <= kMaxVisitsPerName * kMostNamed &&
         names->expand(most).size() == part.nodes;
}

// What is wrong with the part's tasks and texts, or nothing.
std::string fault_of(const JobPart& part) {
  if (part.tasks != 0 && part.tasks < part.nodes) return "it has fewer tasks than hosts";
  for (const std::string* const text : {&part.name, &part.queue, &part.wanted_hosts})
    if (text->size() > kMaxPartTextBytes || text->find('\0') != std::string::npos)
      return "its name, queue and list of hosts must each be a text of at most " +
             std::to_string(kMaxPartTextBytes) + " bytes";
  if (part.queue.find(',') != std::string::npos) return "it can have only one queue";
  if (!part.wanted_hosts.empty() && !names_each_host(part))
    return "a list of required hosts must name exactly as many hosts as it has, at most 1024";
  return "";
}

CodedText check_part(const JobPart& part, size_t number) {
  if (part.nodes == 0 || part.cpus == 0) return code::kPartIsEmpty(number);
  for (const std::vector<Gres>* const list : {&part.gres, &part.task_gres})
    if (fraction_ppm_in(*list) != 0 || shards_in(*list) != 0) return code::kPartSharesGpu(number);
  if (const std::string fault = fault_of(part); !fault.empty())
    return code::kPartIsInvalid(number, fault);
  if (part.features.size() > kMaxPartTextBytes)
    return code::kPartHasInvalidFeatures(
        number, "they are longer than " + std::to_string(kMaxPartTextBytes) + " bytes");
  const absl::StatusOr<FeatureRule> rule = FeatureRule::parse(part.features);
  if (!rule.ok()) return code::kPartHasInvalidFeatures(number, rule.status().message());
  if (rule->ways() != 1) return code::kPartHasInvalidFeatures(number, "a part cannot use [ ]");
  return {};
}

// The IDs of its parts and their places in the allocation must stay as they are.
CodedText check_heterogeneous(const JobSpec& spec) {
  if (!has_parts(spec)) return code::kInvalidHeterogeneousJob("needs parts");
  if (!spec.array.empty()) return code::kInvalidHeterogeneousJob("cannot be an array");
  if (spec.recovery->no_kill)
    return code::kInvalidHeterogeneousJob("cannot keep running without a lost host (--no-kill)");
  return {};
}

CodedText check_whole_job(const JobSpec& spec) {
  const JobOptions& options = spec.options;
  const bool has_queue = has_part_queues(spec);
  for (const auto& [is_set, resource] : {
           std::pair(spec.nodes != hosts_of(options.parts), "hosts"),
           {options.max_nodes != 0 && options.max_nodes != spec.nodes, "hosts"},
           {spec.cpus > 1 || options.min_cpus != 0, "CPUs"},
           {spec.memory_mb != 0, "memory"},
           {!spec.gres.empty() || !options.task_gres.empty(), "GPUs and other generic resources"},
           {!options.features.empty(), "features"},
       })
    if (is_set) return code::kRequestBelongsInParts(resource);
  for (const auto& [is_set, option] : {
           std::pair((options.tasks | options.tasks_per_host | options.tasks_per_socket) != 0,
                     "a number of tasks"),
           {options.spread || options.contiguous || options.fill_hosts, "a distribution of tasks"},
           {!options.wanted_hosts.empty(), "a list of required hosts"},
           {!options.preferred_features.empty(), "preferred features"},
           {(options.max_racks | options.segment) != 0 || options.exclusive_racks,
            "options about racks"},
           {has_queue && !options.queues.empty(), "both a list of queues and a queue per part"},
           {spec.recovery->expedite, "expedited restarts"},
           {spec.recovery->retry_memory_percent != 0, "more memory for retries"},
           {spec.step != nullptr, "another job around it"},
       })
    if (is_set) return code::kOptionConflictsWithParts(option);
  return {};
}

void add(const JobSpec& spec, Totals* totals) {
  const JobOptions& options = spec.options;
  const uint64_t nodes = std::max(spec.nodes, 1U);
  const uint64_t tasks = options.tasks != 0 ? options.tasks : nodes;
  const uint64_t gpus = total_gpus_of(options);
  const uint64_t cpus = std::max(tasks * spec.cpus, gpus * options.cpus_per_gpu);
  totals->cpus += cpus;
  const uint64_t memory_mb = options.memory_per_gpu_mb != 0 ? gpus * options.memory_per_gpu_mb
                             : options.memory_per_cpu_mb != 0
                                 ? saturating_multiply(cpus, options.memory_per_cpu_mb)
                                 : saturating_multiply(nodes, spec.memory_mb);
  totals->memory_mb = saturating_add(totals->memory_mb, memory_mb);
  for (const auto& [list, times] :
       {std::pair(&spec.gres.get(), nodes), {&options.task_gres, tasks}, {&options.total_gpus, 1}})
    for (const Gres& gres : *list)
      totals->gres.push_back({gres.name, capped(gres.count * times), {}, gres.fraction_ppm});
}

// What the part's first host has, which has the most tasks.
JobPart first_host_of(const JobPart& part) {
  const uint64_t tasks = tasks_on_host(part, 0);
  JobPart host{1, std::max(capped(tasks * part.cpus), part.min_cpus), part.memory_mb, part.gres};
  if (part.memory_per_cpu_mb != 0) host.memory_mb = uint64_t{part.memory_per_cpu_mb} * host.cpus;
  std::map<std::string, uint32_t> of_tasks;
  for (const Gres& each : part.task_gres) of_tasks[each.name] = capped(tasks * each.count);
  for (Gres& gres : host.gres) {
    const auto same = of_tasks.extract(gres.name);
    if (!same.empty()) gres.count = capped(uint64_t{gres.count} + same.mapped());
  }
  for (const auto& [name, count] : of_tasks) host.gres.push_back({name, count});
  return host;
}

const std::string& queue_of_part(const JobPart& part, const JobSpec& spec) {
  return part.queue.empty() ? spec.queue : part.queue;
}

}  // namespace

JobPart as_part(const JobSpec& alone) {
  const JobOptions& options = alone.options;
  JobPart part{alone.nodes, alone.cpus, alone.memory_mb, alone.gres, options.features};
  part.tasks = options.tasks;
  part.memory_per_cpu_mb = options.memory_per_cpu_mb;
  part.min_cpus = options.min_cpus;
  part.task_gres = options.task_gres;
  part.wanted_hosts = options.wanted_hosts;
  return part;
}

void count_hosts_of_parts(JobSpec* spec) {
  if (has_parts(*spec) && spec->nodes <= 1) spec->nodes = hosts_of(spec->options->parts);
}

CodedText check_parts(const JobSpec& spec) {
  const std::vector<JobPart>& parts = spec.options->parts;
  if (spec.options->heterogeneous) {
    if (CodedText why = check_heterogeneous(spec); !why.empty()) return why;
  }
  if (parts.empty()) return {};
  if (parts.size() > kMaxParts) return code::kTooManyParts(kMaxParts);
  for (size_t i = 0; i < parts.size(); ++i)
    if (CodedText why = check_part(parts[i], i + 1); !why.empty()) return why;
  return check_whole_job(spec);
}

std::vector<JobSpec> parts_of(const JobSpec& spec) {
  std::vector<JobSpec> all;
  if (!has_parts(spec)) return all;
  JobOptions common = spec.options;
  common.parts.clear();
  common.max_nodes = 0;
  common.heterogeneous = false;
  for (const JobPart& part : spec.options->parts) {
    JobSpec& alone = all.emplace_back(spec);
    alone.nodes = part.nodes;
    alone.cpus = part.cpus;
    alone.memory_mb = part.memory_mb;
    alone.gres = part.gres;
    alone.queue = queue_of_part(part, spec);
    if (!part.name.empty()) alone.name = part.name;
    JobOptions options = common;
    options.features = part.features;
    options.wanted_hosts = part.wanted_hosts;
    options.min_cpus = part.min_cpus;
    options.task_gres = part.task_gres;
    options.tasks = part.tasks;
    if (part.tasks != 0) {
      options.max_nodes = part.nodes;
      options.tasks_per_host = tasks_on_host(part, 0);
    }
    if (part.memory_mb != 0 || part.memory_per_cpu_mb != 0) {
      options.memory_per_cpu_mb = part.memory_per_cpu_mb;
      options.all_memory = false;
    }
    alone.options = std::move(options);
  }
  return all;
}

JobSpec with_largest_part(JobSpec spec) {
  count_hosts_of_parts(&spec);
  std::vector<Gres> most = spec.gres;
  JobOptions options = spec.options;
  const std::vector<JobPart>& parts = options.parts;
  // A longer list is refused.
  for (size_t i = 0; i < std::min(parts.size(), kMaxParts); ++i) {
    const JobPart host = first_host_of(parts[i]);
    spec.cpus = std::max(spec.cpus, host.cpus);
    spec.memory_mb = std::max(spec.memory_mb, host.memory_mb);
    most.insert(most.end(), host.gres.begin(), host.gres.end());
    if (!parts[i].features.empty())
      options.features += (options.features.empty() ? "" : "|") + parts[i].features;
  }
  std::sort(most.begin(), most.end(), [](const Gres& a, const Gres& b) {
    return a.name != b.name ? a.name < b.name : a.count > b.count;
  });
  const auto have_one_name = [](const Gres& a, const Gres& b) { return a.name == b.name; };
  most.erase(std::unique(most.begin(), most.end(), have_one_name), most.end());
  spec.gres = std::move(most);
  if (options.queues.empty() && parts.size() <= kMaxParts) options.queues = queues_of_parts(spec);
  spec.options = std::move(options);
  return spec;
}

bool has_part_queues(const JobSpec& spec) {
  const std::vector<JobPart>& parts = spec.options->parts;
  return std::any_of(parts.begin(), parts.end(),
                     [](const JobPart& part) { return !part.queue.empty(); });
}

std::vector<std::string> queues_of_parts(const JobSpec& spec) {
  const std::vector<JobPart>& parts = spec.options->parts;
  const auto is_elsewhere = [&spec](const JobPart& part) {
    return queue_of_part(part, spec) != spec.queue;
  };
  std::vector<std::string> queues;
  if (std::none_of(parts.begin(), parts.end(), is_elsewhere)) return queues;
  for (const JobPart& part : parts) {
    const std::string& queue = queue_of_part(part, spec);
    if (std::find(queues.begin(), queues.end(), queue) == queues.end()) queues.push_back(queue);
  }
  return queues;
}

std::vector<JobSpec> split_by_queue(const JobSpec& spec) {
  std::vector<JobSpec> all;
  for (const std::string& queue : queues_of_parts(spec)) {
    JobOptions options = spec.options;
    options.parts.clear();
    options.max_nodes = 0;
    for (const JobPart& part : spec.options->parts)
      if (queue_of_part(part, spec) == queue) options.parts.emplace_back(part).queue.clear();
    JobSpec& in_queue = all.emplace_back(spec);
    in_queue.queue = queue;
    in_queue.nodes = hosts_of(options.parts);
    in_queue.options = std::move(options);
  }
  return all;
}

std::vector<Alloc> allocs_as_placed(const Job& job) {
  const std::vector<Alloc>& dropped = job.attempts->dropped_allocs;
  const std::vector<uint32_t>& places = job.attempts->dropped_places;
  std::vector<Alloc> all;
  auto kept = job.allocs.begin();
  for (size_t i = 0; i < std::min(dropped.size(), places.size()); ++i) {
    while (all.size() < places[i] && kept != job.allocs.end()) all.push_back(*kept++);
    all.push_back(dropped[i]);
  }
  while (kept != job.allocs.end()) all.push_back(*kept++);
  return all;
}

std::vector<std::vector<std::string>> hosts_of_parts(const Job& job) {
  const std::vector<JobPart>& parts = job.spec.options->parts;
  const std::vector<uint32_t>& dropped = job.attempts->dropped_places;
  std::vector<std::vector<std::string>> hosts(parts.size());
  if (parts.empty() || job.allocs.size() + dropped.size() != job.spec.nodes) return hosts;
  size_t rank = 0, skipped = 0;
  for (const Alloc& alloc : job.allocs) {
    for (; skipped < dropped.size() && dropped[skipped] == rank; ++skipped) ++rank;
    hosts[part_of_rank(parts, rank++)].push_back(alloc.host);
  }
  return hosts;
}

std::vector<Job> views_of_parts(const Job& job) {
  std::vector<Job> views;
  if (!is_heterogeneous(job.spec)) return views;
  // A worker's copy for the prolog may list the dropped hosts already.
  const std::vector<Alloc> allocs =
      job.allocs.size() < job.spec.nodes ? allocs_as_placed(job) : job.allocs.get();
  size_t first = 0;  // place in the allocation
  for (JobSpec& part : parts_of(job.spec)) {
    JobOptions options = part.options;
    options.heterogeneous = true;  // so that the options are never empty
    options.part_number = static_cast<uint8_t>(views.size());
    options.part_count = static_cast<uint8_t>(job.spec.options->parts.size());
    options.tasks_per_host = 0;  // nobody has asked for it
    if (!views.empty()) options.licenses.clear();
    Job& view = views.emplace_back(job);
    view.id += options.part_number;
    view.allocs.clear();
    for (size_t place = first; place < std::min(first + part.nodes, allocs.size()); ++place)
      view.allocs.push_back(allocs[place]);
    first += part.nodes;
    view.spec = std::move(part);
    view.spec.options = std::move(options);
  }
  return views;
}

Totals totals_of(const JobSpec& spec) {
  Totals totals;
  if (!has_parts(spec)) add(spec, &totals);
  for (const JobSpec& part : parts_of(spec)) add(part, &totals);
  return totals;
}

}  // namespace xce::fit
