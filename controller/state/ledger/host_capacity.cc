#include "controller/state/ledger/host_capacity.h"

#include <algorithm>
#include <set>

#include "controller/state/ledger/host_history.h"
#include "model/types/gpu_fractions.h"
#include "model/types/reservation.h"

namespace xce::state {
namespace {

// A worker may claim any size. This keeps the sums of all hosts within 64 bits.
constexpr uint64_t kMaxAmountPerHost = UINT32_MAX;

// What reservations keep of a host.
struct ReservedShare {
  report::CapacityPart part = report::kReserved;
  bool whole = false;
  uint64_t cpus = 0;
};

ReservedShare reserved_share(const std::vector<Reservation>& in_force, const std::string& host) {
  ReservedShare share;
  for (const Reservation& reservation : in_force) {
    if (!reserves_host(reservation, host)) continue;
    if (reservation.maintenance) share.part = report::kMaintenance;
    share.whole = share.whole || reservation.cpus == 0;
    share.cpus += reservation.cpus;
  }
  return share;
}

// Jobs take the reserved CPUs of a host last.
CapacityParts divided(uint64_t total, uint64_t used, uint64_t reserved, HostCondition condition,
                      report::CapacityPart reserved_part) {
  CapacityParts parts{};
  total = std::min(total, kMaxAmountPerHost);
  if (condition == HostCondition::kDown) {
    parts[report::kDown] = total;
  } else if (condition == HostCondition::kStarting || condition == HostCondition::kStopping) {
    parts[report::kPowering] = total;
  } else {
    parts[report::kAllocated] = std::min(used, total);
    const uint64_t free = total - parts[report::kAllocated];
    if (condition != HostCondition::kUp) {
      parts[report::kDrained] = free;
    } else {
      parts[reserved_part] = std::min(reserved, free);
      parts[report::kIdle] = free - parts[reserved_part];
    }
  }
  return parts;
}

uint64_t gpus_named(const std::vector<Gres>& all, const std::string& name) {
  uint64_t count = 0;
  for (const Gres& gres : all)
    if (name == "gpu" ? is_gpu(gres.name) : gres.name == name) count += gres.count;
  return count;
}

}  // namespace

HostCapacity::HostCapacity(const std::map<std::string, Queue>& queues) : is_blank_(false) {
  for (const auto& [name, queue] : queues) {
    queues_[name] = {queue.hosts, queue.billing_weights,
                     HostNames::parse(queue.hosts).value_or(HostNames()),
                     BillingWeights::parse(queue.billing_weights).value_or(BillingWeights())};
  }
}

bool HostCapacity::knows(const Queue& queue) const {
  const auto found = queues_.find(queue.name);
  return found != queues_.end() && found->second.hosts_text == queue.hosts &&
         found->second.weights_text == queue.billing_weights;
}

void HostCapacity::set_reservations(const std::map<std::string, Reservation>& reservations,
                                    int64_t now_ms) {
  in_force_.clear();
  reserved_since_ms_ = now_ms;
  reserved_until_ms_ = INT64_MAX;
  for (const auto& [name, reservation] : reservations) {
    const Occurrence next = Timetable(reservation).next(now_ms);
    if (next.end_ms <= now_ms) continue;
    const bool has_begun = next.start_ms <= now_ms;
    if (has_begun) in_force_.push_back(reservation);
    reserved_until_ms_ = std::min(reserved_until_ms_, has_begun ? next.end_ms : next.start_ms);
  }
}

const HostCapacity::Groups::value_type* HostCapacity::group_of(const Host& host) {
  Group group{host.instance_of_pool->pool, ""};
  Prices prices;
  std::set<std::string_view> weights;
  for (const auto& [name, queue] : queues_) {
    if (!queue.hosts_text.empty() && !queue.hosts.contains(host.attrs.name)) continue;
    group.second += (group.second.empty() ? "" : ",") + name;
    if (weights.insert(queue.weights_text).second) prices.of_queues.push_back(&queue.weights);
  }
  return &*groups_.try_emplace(std::move(group), std::move(prices)).first;
}

HostCapacity::Slices HostCapacity::slices_of(const Host& host, bool exclusive,
                                             const Prices& prices) const {
  const HostAttrs& has = host.attrs;
  const HostCondition condition = condition_of(host);
  const ReservedShare reserved = reserved_share(in_force_, has.name);
  Slices slices;
  const auto add = [&](std::string resource, uint64_t total, uint64_t used, uint64_t kept = 0) {
    if (total == 0) return;
    slices.emplace_back(std::move(resource),
                        divided(total, exclusive ? total : used, reserved.whole ? total : kept,
                                condition, reserved.part));
  };
  add("cpu", has.cpus, host.used_cpus, reserved.cpus);
  add("mem", has.memory_mb, host.used_memory_mb);
  add("node", 1, host.running_jobs);
  add("gres/gpu", gpus_named(has.gres, "gpu"), gpus_named(host.used_gres, "gpu"));
  for (const Gres& gres : has.gres) {
    if (is_gpu(gres.name) && gres.name != "gpu")
      add("gres/" + gres.name, gres.count, gpus_named(host.used_gres, gres.name));
  }
  // A host's billing is the highest among its queues.
  std::pair<uint64_t, uint64_t> billing;  // of all that it has, and of what is in use
  for (const BillingWeights* const weights : prices.of_queues) {
    const uint64_t hosts = std::min<uint64_t>(host.running_jobs, 1);
    billing =
        std::max(billing, {weights->of(has.cpus, has.memory_mb, 1, has.gres)[Resources::kBilling],
                           weights->of(host.used_cpus, host.used_memory_mb, hosts,
                                       host.used_gres)[Resources::kBilling]});
  }
  add("billing", billing.first, billing.second);
  return slices;
}

void HostCapacity::add_changes(const Share& share, bool subtracts) {
  for (const auto& [resource, parts] : share.slices) {
    CapacityParts& sums = changes_[&share.group->first][resource];
    for (size_t part = 0; part < parts.size(); ++part)
      sums[part] += subtracts ? 0 - parts[part] : parts[part];
  }
}

void HostCapacity::count(const Host& host, bool exclusive) {
  Share& share = shares_[host.attrs.name];
  add_changes(share, /*subtracts=*/true);
  if (share.group == nullptr || share.group->first.first != host.instance_of_pool->pool)
    share.group = group_of(host);
  share.slices = slices_of(host, exclusive, share.group->second);
  add_changes(share, /*subtracts=*/false);
}

void HostCapacity::forget(const std::string& host) {
  if (const auto share = shares_.extract(host)) add_changes(share.mapped(), /*subtracts=*/true);
}

CapacityRates HostCapacity::take_changes() {
  CapacityRates rates;
  for (const auto& [group, resources] : changes_) {
    for (const auto& [resource, parts] : resources) {
      if (parts != CapacityParts{})
        rates[{LedgerBook::kCapacity, {group->first, group->second, resource}}] = parts;
    }
  }
  changes_.clear();
  return rates;
}

}  // namespace xce::state
