#include "scheduler/policy/claims/freed_cards.h"

#include <algorithm>
#include <utility>

namespace xce::sched {

Room FreedRoom::on(const HostSlot& host) const {
  Room room(host, claims, job, time_ms, until_ms);
  for (const JobRecord* const victim : victims) room.remove(victim->id);
  return room;
}

std::optional<std::vector<Gres>> freed_cards(const FreedRoom& freed, const HostSlot& host,
                                             const Need& need) {
  if (!host.has_mixed_gpus() || need.exclusive || !uses_gpus(need)) return std::nullopt;
  const Room room = freed.on(host);
  if (!room.fits(need)) return std::nullopt;
  return room.choose(need);
}

void choose_freed_cards(const View& view, const ClassKey& key, const FreedRoom& freed,
                        std::vector<Share>* hosts) {
  if (view.hosts().gpu_choices().empty() || !has_limits_by_type(view, key)) return;
  for (Share& share : *hosts) {
    const Need need = key.of(share);
    if (!accepts_any_gpu(need)) continue;
    if (const std::optional<std::vector<Gres>> cards = freed_cards(freed, *share.host, need)) {
      share.gpu_choice = view.hosts().gpu_choices().giving(*cards);
    }
  }
}

std::optional<JobUse> use_of_freed_cards(const View& view, const ClassKey& key,
                                         const std::vector<Share>& hosts, const FreedRoom& freed) {
  const auto is_mixed = [](const Share& share) { return share.host->has_mixed_gpus(); };
  if (std::none_of(hosts.begin(), hosts.end(), is_mixed) || !has_limits_by_type(view, key)) {
    return std::nullopt;
  }
  std::vector<Alloc> allocs;
  bool differs = false;
  for (const Share& share : hosts) {
    const Need need = key.of(share);
    Alloc& alloc = allocs.emplace_back(HostPool::likely_alloc_of(need, *share.host));
    std::optional<std::vector<Gres>> cards = freed_cards(freed, *share.host, need);
    if (!cards) continue;
    differs = differs || normal_gres(*cards) != normal_gres(alloc.gres);
    alloc.gres = *std::move(cards);
  }
  return differs ? std::optional(view.usage().use_of(key, allocs)) : std::nullopt;
}

bool are_freed_cards_covered(const View& view, const ClassKey& key, const std::vector<Share>& hosts,
                             const FreedRoom& freed, const UseOfHolder& used) {
  const std::optional<JobUse> use = use_of_freed_cards(view, key, hosts, freed);
  return !use || !limit_for(view, key, *use, used);
}

}  // namespace xce::sched
