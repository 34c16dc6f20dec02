#include "controller/state/operations/site/reservation_overlaps.h"

#include <bitset>
#include <cstddef>
#include <map>
#include <string_view>
#include <utility>

#include "controller/state/operations/site/reservations.h"
#include "model/types/reservation.h"

namespace xce::state {
namespace {

using Positions = std::bitset<kMaxReservations>;

class HostIndex {
 public:
  HostIndex(const Tables& tables, const std::vector<Reservation>& added) : tables_(tables) {
    for (size_t i = 0; i < added.size(); ++i) {
      everywhere_[i] = added[i].all_hosts;
      for (const std::string& host : added[i].hosts) {
        tables.count_progress();
        by_host_[host].set(i);
      }
    }
  }

  // The added reservations that may have a host in common with this one.
  Positions sharing_with(const Reservation& reservation) const {
    if (reservation.all_hosts) return Positions().set();
    Positions sharing = everywhere_;
    for (const std::string& host : reservation.hosts) {
      tables_.count_progress();
      if (const auto found = by_host_.find(host); found != by_host_.end()) sharing |= found->second;
    }
    return sharing;
  }

 private:
  const Tables& tables_;
  std::map<std::string_view, Positions> by_host_;
  Positions everywhere_;
};

}  // namespace

std::optional<Overlap> find_overlap(const Tables& tables, std::vector<const Reservation*> kept,
                                    const std::vector<Reservation>& added) {
  const HostIndex index(tables, added);
  std::vector<std::optional<Positions>> sharing(kept.size() + added.size());
  for (size_t i = 0; i < added.size(); ++i) {
    for (size_t k = 0; k < kept.size(); ++k) {
      if (sharing[k] && !(*sharing[k])[i]) continue;
      tables.count_progress();
      if (!Timetable(*kept[k]).meets(Timetable(added[i]), tables.now_ms)) continue;
      if (!sharing[k]) sharing[k] = index.sharing_with(*kept[k]);
      if (!(*sharing[k])[i]) continue;
      if (std::optional<std::string> host = contested_host(*kept[k], added[i], tables.now_ms))
        return Overlap{&added[i], kept[k], *std::move(host)};
    }
    kept.push_back(&added[i]);
  }
  return std::nullopt;
}

}  // namespace xce::state
