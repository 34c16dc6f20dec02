#include "scheduler/trace_sim/machine.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "model/types/gpu_fractions.h"

namespace xce::sched {

std::vector<TraceHost> equal_hosts(uint32_t count, uint32_t cpus, uint32_t gpus) {
  std::vector<TraceHost> hosts(count);
  for (uint32_t i = 0; i < count; ++i) {
    hosts[i].name = absl::StrCat("n", i + 1);
    hosts[i].cpus = cpus;
    if (gpus != 0) hosts[i].gres.push_back({"gpu", gpus});
  }
  return hosts;
}

void add_copies(size_t count, std::vector<TraceHost>* hosts) {
  const size_t originals = hosts->size();
  for (size_t i = 0; i < count; ++i) {
    TraceHost copy = (*hosts)[i % originals];
    const std::string suffix = absl::StrCat("-copy", i / originals + 1);
    copy.name += suffix;
    if (!copy.location.empty()) copy.location += suffix;
    hosts->push_back(std::move(copy));
  }
}

void put_into_racks(uint32_t rack_size, std::vector<TraceHost>* hosts) {
  for (size_t i = 0; i < hosts->size(); ++i) {
    (*hosts)[i].location = absl::StrCat("rack", i / rack_size + 1);
  }
}

double gpu_amount(const std::vector<Gres>& gres) {
  double amount = 0;
  for (const Gres& each : gres) {
    if (is_gpu(each.name)) amount += 1.0 * each.count * held_ppm(each) / kWholeDevicePpm;
  }
  return amount;
}

Machine::Machine(std::vector<TraceHost> hosts, uint32_t units_per_cpu)
    : hosts_(std::move(hosts)), units_per_cpu_(units_per_cpu) {
  std::map<std::string_view, size_t> racks;
  for (const TraceHost& host : hosts_) {
    positions_.emplace(host.name, positions_.size());
    ++racks[host.location];
    cpu_units_ += uint64_t{host.cpus} * units_per_cpu;
    gpus_ += gpu_amount(host.gres);
    most_gpus_per_host_ =
        std::max(most_gpus_per_host_, static_cast<uint32_t>(gpu_amount(host.gres)));
  }
  for (const auto& [location, size] : racks) rack_sizes_.push_back(size);
  std::sort(rack_sizes_.rbegin(), rack_sizes_.rend());
}

size_t Machine::position_of(const std::string& name) const {
  const auto found = positions_.find(name);
  return found == positions_.end() ? hosts_.size() : found->second;
}

Host Machine::record_of(size_t position, bool with_location) const {
  const TraceHost& from = hosts_[position];
  Host host;
  host.attrs.name = from.name;
  host.attrs.cpus = from.cpus * units_per_cpu_;
  host.attrs.memory_mb = from.memory_mb;
  host.attrs.gres = from.gres;
  host.attrs.features = from.features;
  host.weight = from.weight;
  if (with_location) host.location = from.location;
  return host;
}

JobSpec Machine::spec_of(const TraceJob& job) const {
  JobSpec spec = job.request == nullptr ? JobSpec() : *job.request;
  if (job.gpus != 0) {
    spec.nodes = (job.gpus + most_gpus_per_host_ - 1) / most_gpus_per_host_;
    spec.gres = std::vector<Gres>{{"gpu", (job.gpus + spec.nodes - 1) / spec.nodes}};
  } else if (job.request == nullptr && hosts_.size() == 1) {
    spec.cpus = job.cpus;
  } else if (job.request == nullptr) {
    JobOptions options;
    options.tasks = job.cpus;
    spec.options = std::move(options);
  }
  spec.user = job.user < 0 ? "nobody" : std::to_string(job.user);
  spec.account = job.group < 0 ? "" : absl::StrCat("group", job.group);
  spec.queue = "default";
  spec.time_limit_s = static_cast<uint32_t>(std::min<int64_t>(job.estimate_s, UINT32_MAX));
  return spec;
}

bool Machine::is_on_fewest_racks(const std::vector<Alloc>& allocs) const {
  if (allocs.size() == 1 || racks() == 1) return true;
  std::set<std::string_view> used;
  for (const Alloc& alloc : allocs) used.insert(hosts_[position_of(alloc.host)].location);
  size_t fewest = 0;
  for (size_t room = 0; room < allocs.size(); ++fewest) room += rack_sizes_[fewest];
  return used.size() <= fewest;
}

}  // namespace xce::sched
