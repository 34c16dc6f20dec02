#include "controller/state/operations/jobs/admission/racks.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <numeric>
#include <set>
#include <string>
#include <string_view>

#include "controller/state/operations/jobs/admission/host_search.h"
#include "controller/state/operations/jobs/admission/job_shape.h"
#include "controller/state/operations/site/possible_hosts.h"
#include "model/codes/racks.h"
#include "model/types/host_choice.h"
#include "model/types/rack_rules.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

constexpr uint64_t kWorkPerRack = 4;

using HostCounts = std::map<std::string_view, uint32_t>;  // by rack or group

// `most`: 0 for all.
uint64_t sum_of_largest(const HostCounts& counts, uint32_t most) {
  std::vector<uint32_t> sorted;
  for (const auto& [name, count] : counts) sorted.push_back(count);
  std::sort(sorted.begin(), sorted.end(), std::greater<>());
  if (most != 0 && most < sorted.size()) sorted.resize(most);
  return std::accumulate(sorted.begin(), sorted.end(), uint64_t{0});
}

// Checks each limit separately, so it can err only towards true.
bool may_hold(const HostCounts& racks, const RackRules& rules, uint32_t hosts) {
  std::map<std::string_view, HostCounts> groups;
  for (const auto& [rack, count] : racks) {
    const uint32_t usable = rules.spread ? std::min(count, rules.segment) : count;
    groups[group_of(rack, rules.within_level)][rack] =
        usable - usable % std::max(1U, rules.segment);
  }
  return std::any_of(groups.begin(), groups.end(), [&](const auto& group) {
    HostCounts counted;
    for (const auto& [rack, count] : group.second)
      counted[group_of(rack, rules.counted_level)] += count;
    return sum_of_largest(group.second, rules.max_racks) >= hosts &&
           sum_of_largest(counted, rules.max_groups) >= hosts;
  });
}

bool has_locations(const Tables& tables) {
  const auto& hosts = tables.hosts.all();
  bool found = std::any_of(hosts.begin(), hosts.end(), [&tables](const auto& entry) {
    tables.count_progress();
    return !entry.second.location.empty();
  });
  if (found || tables.policies.topology().empty()) return found;
  each_possible_host(tables, [&found](const HostAttrs& /*host*/, std::string_view location) {
    found = !location.empty();
    return found ? Look::kDone : Look::kUnsuitable;
  });
  return found || tables.work.is_spent();
}

// A job holds a rack only while one of the hosts that it got there is still in that rack.
bool is_held_exclusively(const Tables& tables, const std::string& rack) {
  const auto is_still_there = [&](const Alloc& alloc) {
    const Host* const host = alloc.location.get() == rack ? tables.hosts.find(alloc.host) : nullptr;
    return host != nullptr && host->location == rack;
  };
  for (auto it = tables.rack_holders.lower_bound({rack, 0});
       it != tables.rack_holders.end() && it->first == rack; ++it) {
    const Allocation& allocs = tables.jobs.find(it->second)->allocs;
    if (std::any_of(allocs.begin(), allocs.end(), is_still_there)) return true;
  }
  return false;
}

bool are_racks_available(const Tables& tables, const std::vector<std::string_view>& locations,
                         bool exclusive) {
  if (!exclusive && tables.rack_holders.empty()) return true;
  const std::set<std::string_view> racks(locations.begin(), locations.end());
  if (!exclusive) {
    return std::none_of(racks.begin(), racks.end(), [&tables](std::string_view rack) {
      return is_held_exclusively(tables, std::string(rack));
    });
  }
  const auto& hosts = tables.hosts.all();
  return std::none_of(hosts.begin(), hosts.end(), [&racks](const auto& entry) {
    return entry.second.running_jobs != 0 && racks.count(entry.second.location) != 0;
  });
}

// check_size() reserves room for the longest host names, but not for long locations too.
bool has_room_for_locations(const Job& job, const std::vector<Alloc>& allocs,
                            const std::vector<std::string_view>& locations) {
  size_t added = 0, names = 0;
  for (const std::string_view location : locations) added += location.size();
  for (const Alloc& alloc : allocs) names += alloc.host.size();
  if (added + names <= allocs.size() * kMaxHostName) return true;
  Job placed = job;
  placed.allocs = allocs;
  return encoded_bytes(placed, true) + added <= kMaxJobBytes;
}

}  // namespace

void settle_exclusive_racks(const Tables& tables, JobSpec& spec) {
  if (!spec.options->exclusive_racks || !spec.options->slurm ||
      tables.meanings.current != Compatibility::k04 || has_locations(tables))
    return;
  JobOptions options = spec.options;
  options.exclusive_racks = false;
  spec.options = std::move(options);
}

Result check_rack_request(const Tables& tables, const JobSpec& spec) {
  const JobOptions& options = spec.options;
  if (!has_rack_options(options)) return {};
  if (spec.step) return refuse(code::kRackOptionsOnStep());
  const uint32_t most = most_hosts(spec), fewest = std::max(1U, spec.nodes);
  if (CodedText why = check_rack_options(options, fewest, most); !why.empty()) return refuse(why);
  const std::vector<uint32_t>& sizes = tables.policies.topology().block_sizes;
  if (!sizes.empty() && std::min(options.segment, fewest) > sizes[0])
    return refuse(code::kSegmentExceedsBlock(options.segment, sizes[0]));
  if (options.exclusive_racks && !has_locations(tables)) return refuse(code::kNoRacksToReserve());
  return {};
}

CodedText rack_shortage(const Tables& tables, const JobSpec& spec, const HostChoice& choice) {
  const JobOptions& options = spec.options;
  const std::vector<uint32_t>& sizes = tables.policies.topology().block_sizes;
  if (spec.nodes <= 1 || !options.parts.empty() || (sizes.empty() && !has_rack_options(options)))
    return {};
  HostSearch search(tables, choice, spec);
  HostCounts racks;
  auto rack = racks.end();  // of the previous host, which is mostly the same
  each_possible_host(tables, [&](const HostAttrs& host, std::string_view location) {
    if (!search.allows(host) || search.room_on(host) == 0) return Look::kUnsuitable;
    if (rack == racks.end() || rack->first != location) {
      spend_on_search(tables, 1);
      rack = racks.try_emplace(location).first;
    }
    ++rack->second;
    return Look::kSuitable;
  });
  const uint32_t max_racks = options.max_racks_wait_s == 0 ? options.max_racks : 0;
  const auto may_fit = [&](uint32_t hosts) {
    return !spend_on_search(tables, 1 + kWorkPerRack * racks.size()) ||
           may_hold(racks, rack_rules_for(options, hosts, max_racks, sizes), hosts);
  };
  uint32_t fewest = spec.nodes;
  while (!fills_segments(options, fewest)) ++fewest;
  if (may_fit(fewest)) return {};
  // Just above a block size, a job may span more blocks.
  for (const uint32_t size : sizes)
    if (size >= fewest && size < most_hosts_in_queue(tables, spec) && may_fit(size + 1)) return {};
  return code::kRacksTooSmall(fewest, racks.size(), sum_of_largest(racks, 1));
}

bool racks_permit(const Tables& tables, const Job& job, const std::vector<Alloc>& allocs,
                  int64_t now_ms) {
  std::vector<std::string_view> locations;
  locations.reserve(allocs.size());
  for (const Alloc& alloc : allocs) {
    tables.count_progress();
    locations.emplace_back(tables.hosts.find(alloc.host)->location);
  }
  const JobOptions& options = job.spec.options;
  const RackRules rules =
      rack_rules_for(options, static_cast<uint32_t>(allocs.size()), max_racks_at(job, now_ms),
                     tables.policies.topology().block_sizes);
  return (!options.parts.empty() || meets(rules, locations)) &&
         are_racks_available(tables, locations, options.exclusive_racks) &&
         has_room_for_locations(job, allocs, locations);
}

void hold_racks(Tables& tables, const Job& job) {
  if (!job.spec.options->exclusive_racks) return;
  for (const Alloc& alloc : job.allocs) tables.rack_holders.emplace(alloc.location.get(), job.id);
}

// The job may have lost hosts, so its allocation no longer names all of its racks.
void release_racks(Tables& tables, const Job& job) {
  if (!job.spec.options->exclusive_racks) return;
  for (auto it = tables.rack_holders.begin(); it != tables.rack_holders.end();)
    it = it->second == job.id ? tables.rack_holders.erase(it) : std::next(it);
}

}  // namespace xce::state
