#include "libxce/fit/parts.h"

#include <algorithm>
#include <string>
#include <utility>

#include "libxce/codes/parts.h"
#include "libxce/model/gpu_fractions.h"
#include "libxce/model/host_choice.h"
#include "libxce/model/saturating.h"

namespace xce::fit {
namespace {

constexpr size_t kMaxFeatureBytes = 256;

uint32_t capped(uint64_t amount) {
  return static_cast<uint32_t>(std::min<uint64_t>(amount, UINT32_MAX));
}

uint32_t hosts_of(const std::vector<JobPart>& parts) {
  uint64_t hosts = 0;
  for (const JobPart& part : parts) hosts += part.nodes;
  return capped(hosts);
}

CodedText check_part(const JobPart& part, size_t number) {
  if (part.nodes == 0 || part.cpus == 0) return code::kPartIsEmpty(number);
  if (fraction_ppm_in(part.gres) != 0 || shards_in(part.gres) != 0)
    return code::kPartSharesGpu(number);
  if (part.features.size() > kMaxFeatureBytes)
    return code::kPartHasInvalidFeatures(
        number, "they are longer than " + std::to_string(kMaxFeatureBytes) + " bytes");
  const absl::StatusOr<FeatureRule> rule = FeatureRule::parse(part.features);
  if (!rule.ok()) return code::kPartHasInvalidFeatures(number, rule.status().message());
  if (rule->ways() != 1) return code::kPartHasInvalidFeatures(number, "a part cannot use [ ]");
  return {};
}

CodedText check_whole_job(const JobSpec& spec) {
  const JobOptions& options = spec.options;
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
  const uint64_t cpus = tasks * spec.cpus;
  totals->cpus += cpus;
  totals->memory_mb =
      saturating_add(totals->memory_mb, options.memory_per_cpu_mb != 0
                                            ? saturating_multiply(cpus, options.memory_per_cpu_mb)
                                            : saturating_multiply(nodes, spec.memory_mb));
  for (const auto& [list, times] :
       {std::pair(&spec.gres.get(), nodes), {&options.task_gres, tasks}})
    for (const Gres& gres : *list)
      totals->gres.push_back({gres.name, capped(gres.count * times), {}, gres.fraction_ppm});
}

}  // namespace

void count_hosts_of_parts(JobSpec* spec) {
  if (has_parts(*spec) && spec->nodes <= 1) spec->nodes = hosts_of(spec->options->parts);
}

CodedText check_parts(const JobSpec& spec) {
  const std::vector<JobPart>& parts = spec.options->parts;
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
  for (const JobPart& part : spec.options->parts) {
    JobSpec& alone = all.emplace_back(spec);
    alone.nodes = part.nodes;
    alone.cpus = part.cpus;
    alone.memory_mb = part.memory_mb;
    alone.gres = part.gres;
    JobOptions options = common;
    options.features = part.features;
    if (part.memory_mb != 0) {
      options.memory_per_cpu_mb = 0;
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
    spec.cpus = std::max(spec.cpus, parts[i].cpus);
    spec.memory_mb = std::max(spec.memory_mb, parts[i].memory_mb);
    most.insert(most.end(), parts[i].gres.begin(), parts[i].gres.end());
    if (!parts[i].features.empty())
      options.features += (options.features.empty() ? "" : "|") + parts[i].features;
  }
  std::sort(most.begin(), most.end(), [](const Gres& a, const Gres& b) {
    return a.name != b.name ? a.name < b.name : a.count > b.count;
  });
  const auto have_one_name = [](const Gres& a, const Gres& b) { return a.name == b.name; };
  most.erase(std::unique(most.begin(), most.end(), have_one_name), most.end());
  spec.gres = std::move(most);
  spec.options = std::move(options);
  return spec;
}

Totals totals_of(const JobSpec& spec) {
  Totals totals;
  if (!has_parts(spec)) add(spec, &totals);
  for (const JobSpec& part : parts_of(spec)) add(part, &totals);
  return totals;
}

}  // namespace xce::fit
