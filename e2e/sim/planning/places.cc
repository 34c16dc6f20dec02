#include "e2e/sim/planning/places.h"

#include <algorithm>
#include <map>
#include <set>

namespace xce::planning {
namespace {

using CardCounts = std::map<std::string, int64_t>;  // by type; "gpu" is the sum

// The whole cards that are free, less those of the places.
CardCounts cards_left(const Machine& host, const Vacancy& left,
                      const std::vector<const SetAside*>& places, Case assumed) {
  CardCounts cards;
  for (uint32_t card = 0; card < host.cards; ++card) {
    const int64_t free = left.cards_ppm[card] == kOne ? 1 : 0;
    cards[host.card_types[card]] += free;
    cards["gpu"] += free;
  }
  for (const SetAside* const place : places) {
    int64_t named = 0, all = 0;
    for (const Gres& gres : place->share.gres) {
      const bool is_part = gres.fraction_ppm != 0 || gres.name == "shard";
      if (is_part && assumed == Case::kBest) continue;
      const int64_t count = is_part ? 1 : gres.count;
      if (gres.name != "gpu" && gres.name != "shard") {
        cards[gres.name] -= count;
        named += count;
      }
      all = std::max({all, named, count});
    }
    for (auto& [type, count] : cards) {
      if (type == "gpu" || assumed == Case::kWorst) count -= type == "gpu" ? all : all - named;
    }
  }
  return cards;
}

// Reduces `room` to what is also free at another time, at which the running jobs leave `left`.
void narrow(const Machine& host, Vacancy left, const std::vector<const SetAside*>& places,
            Case assumed, Vacancy* room) {
  uint64_t cpus = 0;
  bool has_cards = false;
  for (const SetAside* const place : places) {
    cpus += place->share.cpus;
    left.memory_mb -= std::min(left.memory_mb, place->share.memory_mb);
    has_cards = has_cards || !place->share.gres.empty();
    room->is_idle = false;
    if (assumed == Case::kWorst) {
      room->planned_until_ms = std::max(room->planned_until_ms, place->end_ms);
    }
    room->is_closed = room->is_closed || place->is_exclusive;
  }
  room->cpus = std::min(room->cpus, left.cpus - std::min(left.cpus, cpus));
  room->memory_mb = std::min(room->memory_mb, left.memory_mb);
  if (assumed == Case::kWorst) room->planned_cpus = std::max(room->planned_cpus, cpus);
  if (!has_cards) return;
  CardCounts cards = cards_left(host, left, places, assumed);
  for (uint32_t card = 0; card < host.cards; ++card) {
    uint64_t& free_ppm = room->cards_ppm[card];
    const bool stays = free_ppm == kOne ? cards["gpu"] > 0 && cards[host.card_types[card]]-- > 0
                                        : assumed == Case::kBest;
    if (!stays) free_ppm = 0;
  }
}

}  // namespace

std::vector<Placement> placements_beside(const World& world, const Request& job,
                                         const Places& places, Case assumed) {
  const int64_t end_ms = plus(world.time_ms, job.longest_ms());
  std::set<int64_t> times = {world.time_ms};
  for (const SetAside& place : places) {
    if (world.time_ms < place.from_ms && place.from_ms < end_ms) times.insert(place.from_ms);
  }
  Vacancies room = vacancies_of(world);
  for (const int64_t time_ms : times) {
    World later = world.at(time_ms);
    std::map<std::string, std::vector<const SetAside*>> by_host;
    for (const SetAside& place : places) {
      if (time_ms < place.from_ms || place.end_ms <= time_ms) continue;
      // A job uses only one of its places.
      std::vector<const SetAside*>& there = by_host[place.share.host];
      const auto is_own = [&place](const SetAside* other) { return other->job == place.job; };
      if (assumed == Case::kWorst || std::none_of(there.begin(), there.end(), is_own)) {
        there.push_back(&place);
      }
    }
    for (const SetAside* const place : by_host[""]) {
      later.licenses -= std::min<uint32_t>(later.licenses, place->share.gres.at(0).count);
    }
    if (!has_licenses(later, job)) return {};
    const Vacancies left = vacancies_of(later);
    for (const Machine* const host : world.machines) {
      narrow(*host, left.at(host->name), by_host[host->name], assumed, &room.at(host->name));
    }
  }
  return placements_in(room, world, job);
}

}  // namespace xce::planning
