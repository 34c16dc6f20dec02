#include "controller/state/operations/jobs/admission/doubtful_requests.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "controller/state/compat/rules.h"
#include "controller/state/operations/jobs/admission/host_search.h"
#include "controller/state/operations/jobs/admission/job_shape.h"
#include "controller/state/operations/jobs/admission/shards.h"
#include "controller/state/operations/site/possible_hosts.h"
#include "model/codes/fractions.h"
#include "model/codes/racks.h"
#include "model/types/gpu_fractions.h"
#include "model/types/host_choice.h"
#include "model/types/rack_rules.h"

namespace xce::state {
namespace {

// Whether `hosts` hosts that include these, counted by rack, could meet the rules.
bool may_include(const std::map<std::string_view, uint32_t>& named, RackRules rules,
                 uint32_t hosts) {
  std::vector<std::string_view> racks;
  uint64_t segments = 0;
  for (const auto& [rack, count] : named) {
    racks.push_back(rack);
    if (rules.segment == 0) continue;
    if (rules.spread && count > rules.segment) return false;
    segments += (count + rules.segment - 1) / rules.segment;
  }
  if (segments * rules.segment > hosts) return false;
  rules.segment = 0;  // the other rules do not depend on the number of hosts in a rack
  return meets(rules, racks);
}

// Judges by the largest number of hosts that the job accepts, which has the loosest rules.
CodedText rack_warning(const Tables& tables, const JobSpec& spec, const HostChoice& choice) {
  const JobOptions& options = spec.options;
  uint32_t hosts = most_hosts_in_queue(tables, spec);
  if (!fills_segments(options, hosts)) hosts -= hosts % options.segment;
  const uint32_t max_racks = options.max_racks_wait_s == 0 ? options.max_racks : 0;
  const RackRules rules =
      rack_rules_for(options, hosts, max_racks, tables.policies.topology().block_sizes);
  if (options.wanted_hosts.empty() || rules.allows_any_hosts()) return {};
  std::map<std::string_view, uint32_t> named;
  each_possible_host(tables, [&](const HostAttrs& host, std::string_view location) {
    if (spend_on_search(tables, 1 + choice.wanted().search_work()) &&
        choice.wanted().contains(host.name))
      ++named[location];
    return Look::kUnsuitable;
  });
  if (may_include(named, rules, hosts)) return {};
  return code::kRequiredHostsBreakRackRules(named.size());
}

// Only in old logs does such a job fit on that host.
CodedText shard_warning(const Tables& tables, const JobSpec& spec, const HostChoice& choice) {
  if (tables.meanings.current != Compatibility::k04) return {};
  const uint32_t shards = shards_on_one_gpu(spec);
  if (shards == 0) return {};
  HostSearch search(tables, choice, spec);
  const bool uses_only_named = !choice.wanted().empty() && most_hosts(spec) == 1;
  CodedText warning;
  each_possible_host(tables, [&](const HostAttrs& host, std::string_view /*location*/) {
    if (!search.allows(host) || search.room_on(host) == 0) return Look::kUnsuitable;
    if (uses_only_named && !choice.wanted().contains(host.name)) return Look::kUnsuitable;
    const uint32_t per_gpu = shards_per_gpu(host.gres);
    if (per_gpu == 0 || shards <= per_gpu) return Look::kSuitable;
    warning = code::kShardsExceedGpu(shards, host.name, per_gpu);
    return Look::kDone;
  });
  return warning;
}

}  // namespace

CodedText doubtful_request_warning(const Tables& tables, const JobSpec& spec) {
  const JobOptions& options = spec.options;
  const bool asks_for_shards = shards_in(spec.gres) != 0 || shards_in(options.task_gres) != 0;
  if (!tables.follows(rule::kDoubtfulRequests) || !options.parts.empty() ||
      (!asks_for_shards && options.wanted_hosts.empty()))
    return {};
  const auto queue = tables.queues.find(spec.queue);
  if (queue == tables.queues.end()) return {};
  const auto choice = tables.choices.of(spec, queue->second);
  if (!choice.ok()) return {};
  const CodedText of_racks = rack_warning(tables, spec, *choice);
  return of_racks.empty() ? shard_warning(tables, spec, *choice) : of_racks;
}

}  // namespace xce::state
