#include "libxce/client/workload_json.h"

#include <cstdint>
#include <map>
#include <string>

#include "model/types/host_choice.h"
#include "model/types/host_names.h"

namespace xce::client {
namespace {

// The resources of the hosts for which counts(host) is true.
template <typename Counts>
Json capacity_json(const std::vector<Host>& hosts, const Counts& counts) {
  uint64_t cpus = 0, gpus = 0, memory_mb = 0;
  for (const Host& host : hosts) {
    if (!counts(host)) continue;
    cpus += host.attrs.cpus;
    memory_mb += host.attrs.memory_mb;
    for (const Gres& gres : host.attrs.gres)
      if (is_kind_of(gres.name, "gpu")) gpus += gres.count;
  }
  return {{"cpus", cpus}, {"gpus", gpus}, {"memory_mb", memory_mb}};
}

Json queue_capacities_json(const std::vector<Host>& hosts, const std::vector<Queue>& queues) {
  Json capacities = Json::object();
  std::map<std::string, Json> by_host_list;
  for (const Queue& queue : queues) {
    const auto [capacity, is_new] = by_host_list.try_emplace(queue.hosts);
    if (is_new) {
      const HostNames names = HostNames::parse(queue.hosts).value_or(HostNames());
      capacity->second = capacity_json(hosts, [&](const Host& host) {
        return (host.state == HostState::kUp || host.state == HostState::kDrained) &&
               (queue.hosts.empty() || names.contains(host.attrs.name));
      });
    }
    capacities[queue.name] = capacity->second;
  }
  return capacities;
}

}  // namespace

Json workload_json(const WorkloadPage& workload, const std::vector<Host>& hosts,
                   const std::vector<Queue>& queues) {
  Json by_state = Json::object(), running = Json::array(), pending = Json::array();
  for (const HostState state :
       {HostState::kUp, HostState::kDrained, HostState::kUnreachable, HostState::kGone})
    by_state[name_of(state)] = capacity_json(hosts, [state](const Host& host) {
      return host.state == state && !host.is_changing_power();
    });
  by_state["STARTING"] =
      capacity_json(hosts, [](const Host& host) { return host.instance_of_pool->starting(); });
  by_state["STOPPING"] =
      capacity_json(hosts, [](const Host& host) { return host.instance_of_pool->stopping(); });
  for (const WorkloadRow& row : workload.rows) {
    Json sums = {{"queue", row.queue}, {"account", row.account}, {"jobs", row.jobs}};
    if (row.waiting) {
      sums.update({{"why", name_of(row.why)}, {"oldest_ms", row.oldest_ms}});
      pending.push_back(std::move(sums));
    } else {
      sums.update({{"cpus", row.cpus}, {"gpus", row.gpus}, {"memory_mb", row.memory_mb}});
      sums["measured_gpus"] = static_cast<double>(row.measured_milli_gpus) / 1000;
      sums["busy_gpus"] = static_cast<double>(row.busy_milli_gpus) / 1000;
      running.push_back(std::move(sums));
    }
  }
  Json waits = Json::array();
  for (const StartWaits& one : workload.start_waits)
    waits.push_back({{"queue", one.queue},
                     {"account", one.account},
                     {"counts", one.counts},
                     {"sum_ms", one.sum_ms}});
  return {{"hosts", by_state},      {"queues", queue_capacities_json(hosts, queues)},
          {"running", running},     {"pending", pending},
          {"start_waits", waits},   {"wait_bounds_s", workload.wait_bounds_s},
          {"epoch", workload.epoch}};
}

}  // namespace xce::client
