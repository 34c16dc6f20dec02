#include "e2e/sim/planning/host_checks.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "e2e/sim/planning/reservations.h"

namespace xce::planning {
namespace {

// The highest price, and the highest weight.
std::pair<uint64_t, uint32_t> cost_of(const World& world, const Placement& placement) {
  std::pair<uint64_t, uint32_t> cost;
  for (const Alloc& alloc : placement) {
    cost.first = std::max(cost.first, world.find(alloc.host)->price_micros);
    cost.second = std::max(cost.second, world.find(alloc.host)->weight);
  }
  return cost;
}

// The hosts of the job's reservations that earlier jobs wait for, and that begin before it ends.
HostSet awaited_hosts(const Situation& now, const Waiter& job) {
  HostSet hosts;
  for (const Waiter* other = now.line.data(); other != &job; ++other) {
    const Reservation* const named = named_reservation(now.world, *other);
    if (named == nullptr || named->start_ms <= now.world.time_ms ||
        !is_member(now.world, job, *named) ||
        !is_in_force(*named, now.world.time_ms, plus(now.world.time_ms, job.limit_ms())))
      continue;
    for (const Machine* const host : now.world.machines)
      if (covers_host(*named, host->name)) hosts.set(host->number);
  }
  return hosts;
}

}  // namespace

void check_choice_of_hosts(const Situation& now, const Tenant& started, const Claimants& claimants,
                           Findings* findings) {
  const auto job = absl::c_find_if(now.line, [&](const Waiter& one) {
    return one.job == started.job && one.queue == started.queue;
  });
  if (job == now.line.end()) return;
  const HostSet awaited = awaited_hosts(now, *job);
  const bool takes_awaited =
      (hosts_blocked_by(now.world, started.spec(), started.placement) & awaited).any();
  const std::pair<uint64_t, uint32_t> cost = cost_of(now.world, started.placement);
  if (!takes_awaited && cost.first == 0 && cost.second == kDefaultHostWeight) return;
  const JobOptions& options = started.spec().options;
  const std::optional<OwedRoom> room = room_owed_to(now, *job, claimants);
  const bool has_several_hosts = started.placement.size() > 1 || options.exclusive_racks;
  if (!room ||
      now.exempts(Exemption::kHostRange,
                  options.spread || (options.tasks == 0 && options.total_gpus.empty() &&
                                     options.max_nodes > started.spec().nodes)) ||
      now.exempts(Exemption::kStartedHosts, now.has_pool && has_several_hosts))
    return;
  for (const Placement& other : placements(room->world.avoiding(awaited), started)) {
    if (!now.rules.covers(now.world, started, other)) continue;
    const std::string who = absl::StrCat("job ", started.id, " fits on ", other[0].host);
    if (takes_awaited) return findings->push_back({"takes an awaited reservation", who});
    if (cost_of(now.world, other).first < cost.first)
      return findings->push_back({"cheaper hosts are free", who});
    if (cost_of(now.world, other) < cost)
      return findings->push_back({"lighter hosts are free", who});
  }
}

void check_allocation(const Situation& now, const Tenant& started, Findings* findings) {
  uint64_t gpus = 0;
  bool has_whole_hosts = true;
  for (const Alloc& alloc : started.placement) {
    for (const Gres& gres : alloc.gres) gpus += gres.count;
    has_whole_hosts = has_whole_hosts && alloc.cpus == now.world.find(alloc.host)->cpus;
  }
  if (started.queue->exclusive && !has_whole_hosts) {
    findings->push_back({"shares a host in an exclusive queue", absl::StrCat("job ", started.id)});
  }
  const int64_t least_ms = int64_t{started.spec().options->min_time_s} * 1000;
  if (started.shortened_ms != 0 &&
      (least_ms == 0 || started.shortened_ms < least_ms ||
       started.shortened_ms > Request{started.job, started.queue}.limit_ms())) {
    findings->push_back({"gets a wrong time limit", absl::StrCat("job ", started.id)});
  }
  for (const Gres& total : started.spec().options->total_gpus) {
    if (gpus < total.count || (gpus > total.count && !started.queue->exclusive)) {
      findings->push_back({"wrong total of GPUs", absl::StrCat("job ", started.id)});
    }
  }
}

void check_counted_reservations(const Situation& now, Findings* findings) {
  for (const Reservation* const reservation : now.world.reservations) {
    if (reservation->host_count == 0) continue;
    // A pool starts a reserved host when a job needs it.
    const auto works = [&](const std::string& host) { return now.with_pool.find(host) != nullptr; };
    const auto working = static_cast<size_t>(absl::c_count_if(reservation->hosts, works));
    const size_t possible =
        std::min<size_t>(reservation->host_count, now.with_pool.machines.size());
    if (reservation->hosts.size() != reservation->host_count ||
        (!reservation->maintenance && working != possible)) {
      findings->push_back({"reservation lacks hosts", reservation->name});
    }
  }
}

}  // namespace xce::planning
