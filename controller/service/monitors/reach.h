// Whether the hosts can reach the primary, as each controller sees it. PURE: the caller gives the
// time.
//
// A worker says hello to the primary every second. One that cannot reach it asks the standbys for
// it, again and again. So when more hosts ask at a standby than the primary hears of, the network
// between them and the primary is broken, and the standby does better in its role: else healthy
// hosts would end their jobs with their leases. A host counts as cut off only while the primary
// does not hear of it, so nobody can take a healthy primary's role away by asking for it; and each
// hand-over leads to a controller that more hosts reach, so the role does not go round.
#ifndef XCE_CONTROLLER_SERVICE_MONITORS_REACH_H_
#define XCE_CONTROLLER_SERVICE_MONITORS_REACH_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "absl/container/btree_map.h"
#include "model/types/host.h"

namespace xce::service {

// A primary keeps its role for so long at least: what the standbys remember of the time before is
// forgotten by then.
inline constexpr uint64_t kStaysMs = 10000;

class Reach {
 public:
  using Hosts = std::map<std::string, Host>;

  // A host's worker has said hello here. Names of no host are not kept.
  void came(const Hosts& hosts, const std::string& name, uint64_t now_ms);

  // In a large cluster workers say hello more seldom, and come back later: by up to so much.
  void set_spread(uint64_t spread_ms) { spread_ms_ = spread_ms; }

  struct Count {
    size_t hosts = 0;    // that there are
    size_t heard = 0;    // of those, said hello here in the last 3 s
    size_t cut_off = 0;  // of a standby: have come back for at least 2 s, without joining
  };
  Count count(const Hosts& hosts, uint64_t now_ms);

  // Whether a primary leaves its role to a standby that says that so many hosts are cut off.
  static bool better_there(const Count& here, size_t cut_off) {
    return std::min(cut_off, here.hosts - here.heard) > here.heard;
  }

 private:
  struct Visits {  // of one host, without a long pause between them
    uint64_t first_ms = 0;
    uint64_t last_ms = 0;
    int64_t joined_ms = 0;  // the host's, at first_ms; a later join shows it reached the primary
  };
  absl::btree_map<std::string, Visits> visits_;
  uint64_t spread_ms_ = 0;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_MONITORS_REACH_H_
