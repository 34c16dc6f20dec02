#include "e2e/sim/planning/host_checks.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace xce::planning {
namespace {

uint32_t highest_weight(const World& world, const Placement& placement) {
  uint32_t weight = 0;
  for (const Alloc& alloc : placement) weight = std::max(weight, world.find(alloc.host)->weight);
  return weight;
}

}  // namespace

void check_weights_of_hosts(const Situation& now, const Tenant& started, Findings* findings) {
  if (now.site.weights.empty() || now.line.front().job != started.job ||
      now.exempts("a range of hosts takes all that are free",
                  started.spec().options->max_nodes > started.spec().nodes) ||
      now.exempts("victims are stopping", now.has_leaving_jobs())) {
    return;
  }
  const uint32_t weight = highest_weight(now.world, started.placement);
  const auto is_lighter = [&](const Placement& other) {
    return highest_weight(now.world, other) < weight;
  };
  if (absl::c_any_of(placements(now.world, started), is_lighter)) {
    findings->push_back({"lighter hosts fit", absl::StrCat("job ", started.id)});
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
  for (const Gres& total : started.spec().options->total_gpus) {
    if (gpus < total.count || (gpus > total.count && !started.queue->exclusive)) {
      findings->push_back({"wrong total of GPUs", absl::StrCat("job ", started.id)});
    }
  }
}

void check_counted_reservations(const Situation& now, Findings* findings) {
  for (const Reservation* const reservation : now.world.reservations) {
    if (reservation->host_count == 0) continue;
    const auto works = [&](const std::string& host) { return now.world.find(host) != nullptr; };
    const auto working = static_cast<size_t>(absl::c_count_if(reservation->hosts, works));
    const size_t possible = std::min<size_t>(reservation->host_count, now.world.machines.size());
    if (reservation->hosts.size() != reservation->host_count ||
        (!reservation->maintenance && working != possible)) {
      findings->push_back({"reservation lacks hosts", reservation->name});
    }
  }
}

}  // namespace xce::planning
