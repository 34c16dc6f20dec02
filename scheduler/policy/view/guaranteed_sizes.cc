#include "scheduler/policy/view/guaranteed_sizes.h"

#include <algorithm>
#include <optional>
#include <set>

#include "absl/numeric/int128.h"
#include "model/types/gpu_fractions.h"

namespace xce::sched {
namespace {

uint64_t dominant_ppm(uint64_t cpus, uint64_t memory_mb, uint64_t gpu_ppm, const Amounts& total,
                      bool in_gpus) {
  const uint64_t all_ppm =
      uint64_t{in_gpus ? total.gres_count("gpu") : total.cpus} * kWholeDevicePpm;
  const auto share_ppm = [all_ppm](uint64_t part, uint64_t whole) {
    return whole == 0 ? 0
                      : absl::Uint128Low64(absl::uint128(all_ppm) * std::min(part, whole) / whole);
  };
  return std::max(
      {share_ppm(cpus, total.cpus), share_ppm(memory_mb, total.memory_mb), in_gpus ? gpu_ppm : 0});
}

uint64_t share_ppm(const fit::HostNeed& need, const Amounts& total) {
  const uint64_t part_ppm = total.fraction_ppm_for(need);
  const uint64_t gpu_ppm = part_ppm != 0 ? part_ppm : gpus_in(need.gres) * kWholeDevicePpm;
  if (gpu_ppm != 0 && !need.exclusive) return gpu_ppm;
  return dominant_ppm(need.exclusive ? total.cpus : need.cpus,
                      need.all_memory ? total.memory_mb : total.memory_mb_for(need), gpu_ppm, total,
                      uses_gpus(need));
}

uint8_t resource_for(const SiteRules& rules, NameId account, const fit::HostNeed& need) {
  if (!uses_gpus(need)) return Guarantee::kCpus;
  const std::vector<Gres>& types = rules.accounts().find({0, account})->guaranteed_gres;
  for (size_t i = 0; i < types.size(); ++i)
    for (const Gres& asked : need.gres)
      if (asked.name == types[i].name && asked.count == gpus_in(need.gres))
        return static_cast<uint8_t>(Guarantee::kFirstType + i);
  return Guarantee::kGpus;
}

}  // namespace

Guarantee guarantee_for(const SiteRules& rules, NameId account, const ClassKey& key) {
  std::optional<uint8_t> common;
  key.each_part([&](const fit::HostNeed& need, uint32_t /*hosts*/) {
    const uint8_t resource = resource_for(rules, account, need);
    common = common.value_or(resource) == resource ? resource : uint8_t{Guarantee::kNone};
  });
  return {account, *common};
}

uint64_t amount_ppm(const SiteRules& rules, const Guarantee& guarantee) {
  if (guarantee.resource == Guarantee::kNone) return 0;
  const Association& account = *rules.accounts().find({0, guarantee.account});
  const uint64_t amount =
      guarantee.resource == Guarantee::kCpus ? account.guaranteed_cpus
      : guarantee.resource == Guarantee::kGpus
          ? account.guaranteed_gpus
          : account.guaranteed_gres[guarantee.resource - Guarantee::kFirstType].count;
  return amount * kWholeDevicePpm;
}

const GuaranteedSizes::Allowed& GuaranteedSizes::allowed_for(const ClassKey& key,
                                                             uint32_t part) const {
  constexpr size_t kMostCached = 10'000;
  const std::pair now(hosts_.changes(), rules_.index());
  if (std::exchange(allowed_at_, now) != now || allowed_.size() > kMostCached) allowed_.clear();
  const bool chooses =
      key.terms && (key.terms->choice || !key.terms->reservation.empty() || key.parts() != 0);
  const auto [it, is_new] =
      allowed_.try_emplace({key.queue, chooses ? key.terms->number : 0, part});
  Allowed& allowed = it->second;
  if (!is_new) return allowed;
  Where where = where_of(rules_, hosts_, key, nullptr);
  if (key.parts() != 0) where = where.of_part(part);
  std::map<uint32_t, std::pair<uint64_t, uint64_t>> racks;
  std::set<std::pair<uint32_t, uint32_t>> kinds_in_racks;
  for (const auto& [name, host] : hosts_.hosts()) {
    if (!host.joined) continue;
    racks[host.rack].first += host.total.cpus;
    racks[host.rack].second += host.total.gres_count("gpu");
    if (!(chooses ? where.allows(host) : where.is_in_queue(host))) continue;
    ++allowed.hosts;
    kinds_in_racks.emplace(host.kind, host.rack);
  }
  for (const auto& [kind, rack] : kinds_in_racks) {
    if (allowed.kinds.empty() || allowed.kinds.back() != kind) allowed.kinds.push_back(kind);
    auto& [cpus, gpus] = allowed.largest_racks[kind];
    cpus = std::max(cpus, racks[rack].first);
    gpus = std::max(gpus, racks[rack].second);
  }
  return allowed;
}

// Tasks are taken to fill as few hosts as they can, unless they are to spread.
uint64_t GuaranteedSizes::on_kind_ppm(const Demand& key, const Allowed& allowed, uint32_t kind,
                                      uint32_t most_hosts) const {
  const Amounts& total = hosts_.total_of(kind);
  const uint64_t room = key.tasks_in(total, total, true);
  if (room == 0) return 0;
  const Shape* const shape = key.shape();
  uint64_t hosts = key.nodes, tasks = 0;
  if (shape != nullptr) {
    tasks = shape->tasks;
    hosts = std::max<uint64_t>(hosts, tasks == 0 || shape->spread
                                          ? std::min(shape->max_nodes, most_hosts)
                                          : (tasks + room - 1) / room);
  }
  if (key.racks.exclusive) {
    const auto [cpus, gpus] = allowed.largest_racks.at(kind);
    const uint64_t racks = key.racks.max_racks != 0 && key.racks.max_racks_until_ms == 0
                               ? std::min<uint64_t>(hosts, key.racks.max_racks)
                               : hosts;
    return std::max<uint64_t>(racks * (uses_gpus(key.need) ? gpus : cpus) * kWholeDevicePpm, 1);
  }
  if (tasks <= hosts) return std::max<uint64_t>(hosts * share_ppm(key.need, total), 1);
  const auto each = static_cast<uint32_t>(tasks / hosts);
  const uint64_t larger = tasks % hosts;
  return std::max<uint64_t>(larger * share_ppm(key.of(each + 1), total) +
                                (hosts - larger) * share_ppm(key.of(each), total),
                            1);
}

uint64_t GuaranteedSizes::largest_ppm(const ClassKey& key, uint32_t held_hosts) const {
  const auto most_ppm = [&](const Demand& asks, uint32_t part) {
    const Allowed& allowed = allowed_for(key, part);
    uint32_t most_hosts = allowed.hosts;
    if (key.shape() != nullptr)
      most_hosts = std::min(most_hosts, std::max(held_hosts, host_limit_of(rules_, key)));
    uint64_t ppm = 0;
    for (const uint32_t kind : allowed.kinds)
      ppm = std::max(ppm, on_kind_ppm(asks, allowed, kind, most_hosts));
    return ppm == 0 ? UINT64_MAX : ppm;
  };
  uint64_t sum_ppm = key.parts() == 0 ? most_ppm(key, 0) : 0;
  for (uint32_t part = 0; part < key.parts(); ++part)
    sum_ppm = saturating_add(sum_ppm, most_ppm(key.part(part), part));
  return sum_ppm;
}

uint64_t GuaranteedSizes::running_ppm(const ClassKey& key, const std::vector<Alloc>& footprint,
                                      bool* is_known) const {
  const bool in_gpus = uses_gpus(key.need) || key.gpus() != 0;
  uint64_t ppm = 0;
  for (const Alloc& alloc : footprint) {
    const uint64_t gpu_ppm = gres_ppm_in(alloc.gres, "gpu");
    const auto host = hosts_.hosts().find(alloc.host);
    if (in_gpus && gpu_ppm != 0) {
      ppm += gpu_ppm;
    } else if (host != hosts_.hosts().end() && host->second.attrs != nullptr) {
      ppm += dominant_ppm(alloc.cpus, alloc.memory_mb, gpu_ppm, host->second.total, in_gpus);
    } else {
      *is_known = false;
      ppm += in_gpus ? gpu_ppm : uint64_t{alloc.cpus} * kWholeDevicePpm;
    }
  }
  if (key.shape() == nullptr) return ppm;
  return std::min(ppm, largest_ppm(key, static_cast<uint32_t>(footprint.size())));
}

}  // namespace xce::sched
