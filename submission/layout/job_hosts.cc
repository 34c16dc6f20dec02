#include "submission/layout/job_hosts.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "model/types/host_names.h"
#include "model/types/packed_step.h"

namespace xce::layout {
namespace {

// A digest has no body, but it can get an empty one on its way.
bool has_all_allocations(const Job& record) {
  const JobBody* const body = record.spec.body.get();
  return body != nullptr && (!body->script.empty() || !body->args.empty());
}

// Empty if the short form is missing, or if a host's name looks like a pattern.
std::vector<Alloc> unfold_allocations(const Job& digest, const std::string& host) {
  const JobHosts& folded = digest.attempts->job_hosts;
  const size_t count = folded.count;
  const std::vector<std::string> names = unfold_hosts(folded.names, count);
  const std::vector<uint32_t> cpus = unfold_counts(folded.cpus, count);
  const std::vector<uint32_t> tasks = unfold_counts(folded.tasks, count);
  const auto own = std::find_if(digest.allocs.begin(), digest.allocs.end(),
                                [&host](const Alloc& alloc) { return alloc.host == host; });
  if (names.size() != count || cpus.size() != count || tasks.size() != count ||
      own == digest.allocs.end() || std::find(names.begin(), names.end(), host) == names.end()) {
    return {};
  }
  std::vector<Alloc> allocs;
  allocs.reserve(count);
  for (size_t i = 0; i < count; ++i) {
    allocs.push_back(names[i] == host ? *own : Alloc{names[i], cpus[i], 0, {}, tasks[i]});
  }
  return allocs;
}

}  // namespace

JobHosts fold_hosts(const Allocation& allocs) {
  std::vector<uint32_t> cpus;
  std::vector<uint32_t> tasks;
  for (const Alloc& alloc : allocs) {
    cpus.push_back(alloc.cpus);
    tasks.push_back(alloc.tasks);
  }
  JobHosts folded{static_cast<uint32_t>(allocs.size()), fold(allocs.hosts()), fold(cpus),
                  fold(tasks)};
  if (folded.names.size() + folded.cpus.size() + folded.tasks.size() > kMaxJobHostsBytes) return {};
  return folded;
}

JobOptions options_for_site(const JobOptions& options) {
  JobOptions kept;
  kept.features = options.features;
  kept.launch = options.launch;
  kept.licenses = options.licenses;
  kept.memory_per_cpu_mb = options.memory_per_cpu_mb;
  kept.min_cpus = options.min_cpus;
  kept.qos = options.qos;
  kept.reservation = options.reservation;
  kept.segment = options.segment;
  kept.tasks = options.tasks;
  kept.whole_hosts = options.whole_hosts;
  kept.heterogeneous = options.heterogeneous;
  if (options.heterogeneous) kept.parts = options.parts;
  return kept;
}

std::optional<Job> job_for_site(const Job& record, const std::string& host) {
  Job job = record;
  if (!has_all_allocations(record)) job.allocs = unfold_allocations(record, host);
  if (job.allocs.empty()) return std::nullopt;
  job.spec.body = nullptr;
  job.spec.dependencies.clear();
  job.spec.options = options_for_site(record.spec.options);
  job.attempts.clear();
  if (job.start_ms != 0 && job.starts != 0) --job.starts;
  return job;
}

}  // namespace xce::layout
