#include "e2e/sim/fault_sim/system/racks.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"

namespace xce::sim {
namespace {

constexpr char kLargeRack[] = "spine/rack1";

int large_rack_size(const Setup& setup) { return std::max(1, setup.hosts * 2 / 3); }

std::set<std::string> racks_of(const Job& job) {
  std::set<std::string> racks;
  for (const Alloc& alloc : job.allocs) racks.insert(alloc.location);
  return racks;
}

std::string broken_rule(const Scene& scene, const Job& job) {
  const JobOptions& options = job.spec.options;
  const size_t racks = racks_of(job).size(), hosts = job.allocs.size();
  if (options.max_racks != 0 && options.max_racks_wait_s == 0 && racks > options.max_racks)
    return "too many racks";
  for (size_t place = 1; options.segment != 0 && place < hosts; ++place)
    if (place % options.segment != 0 &&
        !(job.allocs[place].location == job.allocs[place - 1].location))
      return "a segment in two racks";
  if (options.spread_segments && racks * options.segment < hosts) return "two segments in one rack";
  // Only the large rack keeps its hosts when the topology changes.
  if (racks_of(job).count(kLargeRack) == 0) return "";
  for (const auto& [id, other] : scene.history.jobs) {
    const Job* const record = scene.state.job(id);
    if (id != job.id && record != nullptr && has_hosts(record->state) && !record->spec.step &&
        (options.exclusive_racks || record->spec.options->exclusive_racks) &&
        racks_of(*record).count(kLargeRack) != 0)
      return absl::StrCat("an exclusive rack that it shares with job ", id);
  }
  return "";
}

}  // namespace

std::string own_location_of(const Setup& setup, int host) {
  return setup.has(Feature::kRacks) && host <= large_rack_size(setup) ? kLargeRack : "";
}

Topology make_topology(const Setup& setup, uint64_t choice) {
  Topology topology;
  const char* const location = choice % 2 == 0 ? "spine/rack2" : "spine/rack3";
  topology.racks = {{location, absl::StrCat("n[1-", setup.hosts, "]")}};
  if (!setup.pools.empty()) {  // the planner knows only the topology's racks
    const int large = large_rack_size(setup);
    topology.racks = {{kLargeRack, absl::StrCat("n[1-", large, "]")},
                      {location, absl::StrCat("n[", large + 1, "-", setup.hosts, "]")}};
  }
  if (choice % 3 == 2) topology.block_sizes = {static_cast<uint32_t>(large_rack_size(setup))};
  return topology;
}

void add_rack_options(uint64_t choice, uint32_t hosts, JobOptions* options) {
  switch (choice % 16) {
    case 0: options->max_racks = 1; break;
    case 1: options->max_racks = options->max_racks_wait_s = 1; break;
    case 2: options->segment = hosts % 2 == 0 ? 2 : 1; break;
    case 3:
      options->segment = 1;
      options->spread_segments = options->consolidate_segments = true;
      break;
    case 4: options->exclusive_racks = true; break;
    default: break;
  }
}

std::vector<std::string> rack_of(const Setup& setup, const std::string& host) {
  std::vector<std::string> rack;
  for (int number = 1; !own_location_of(setup, number).empty(); ++number)
    rack.push_back(absl::StrCat("n", number));
  const auto own = std::find(rack.begin(), rack.end(), host);
  if (own == rack.end()) return {host};
  std::iter_swap(rack.begin(), own);
  return rack;
}

bool fits_in_racks(const Setup& setup, const JobSpec& spec, const std::set<std::string>& dead) {
  uint32_t large = 0, small = 0;
  for (int number = 1; number <= setup.hosts; ++number)
    if (dead.count(absl::StrCat("n", number)) == 0)
      ++(own_location_of(setup, number).empty() ? small : large);
  const JobOptions& options = spec.options;
  if (options.max_racks == 1 && options.max_racks_wait_s == 0)
    return std::max(large, small) >= spec.nodes;
  const uint32_t segment = std::max(1U, std::min(options.segment, spec.nodes));
  const auto usable = [&](uint32_t hosts) {
    return (options.spread_segments ? std::min(hosts, segment) : hosts) / segment * segment;
  };
  return usable(large) + usable(small) >= spec.nodes;
}

void check_racks(Scene& scene, const Job& job) {
  if (const std::string what = broken_rule(scene, job); !what.empty())
    scene.findings.broken(Rule::kRacks, "job ", job.id, " starts with ", what);
}

}  // namespace xce::sim
