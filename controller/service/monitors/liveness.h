// Hosts whose worker has been silent for longer than the grace time. PURE: the caller gives the
// time. Soft state of a primary: a new primary counts anew, because a worker may have been talking
// to the old one until a moment ago.
#ifndef XCE_CONTROLLER_SERVICE_MONITORS_LIVENESS_H_
#define XCE_CONTROLLER_SERVICE_MONITORS_LIVENESS_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "model/types/host.h"

namespace xce::service {

// From the end of a lease until its jobs have surely stopped, on a slow machine. A shepherd of
// release 0.7 needs 5 s of this to kill its job.
inline constexpr uint64_t kFenceMs = 10'000;

class Liveness {
 public:
  explicit Liveness(uint64_t grace_ms) : grace_ms_(grace_ms) {}

  // Workers wait up to so long before they connect again, and may then queue as long: both are added
  // to the grace time. With a spread, no host that has yet to come back is lost while others are
  // still arriving: it may stand in the same queue.
  void set_spread(uint64_t spread_ms) { spread_ms_ = spread_ms; }
  // Every host counts as heard now.
  void restart(uint64_t now_ms);
  // A request of that host's worker came.
  void heard(std::string_view host, uint64_t now_ms);
  // Its worker is running, but does not join. The host is lost, but never gone.
  void refused(const std::string& host, uint64_t now_ms) { refused_ms_[host] = now_ms; }
  // A worker with a new data directory can join only once the host is gone.
  void lost_data(const std::string& host, uint64_t now_ms) { lost_data_ms_[host] = now_ms; }
  // Hosts to give up: up or drained, silent for the grace time, and not named in the last grace
  // time. When the previous call is long ago, this process was stopped and heard nobody: then
  // everything counts anew.
  std::vector<std::string> lost(const std::map<std::string, Host>& hosts, uint64_t now_ms);

  // Unreachable hosts whose leases have run out for certain: silent for kFenceMs longer than a
  // lease (and a tenth of it, for clocks of different rates), and not named in the last grace time.
  // To be called after lost(), which notices when this process was stopped.
  //
  // No lease outlasts this: it counts from before a hello was sent, and a hello is answered after a
  // barrier only, so each that an earlier primary gave began before this one's own beginning.
  // Silence before `not_before_ms` does not count, unless the host has since lost its data, so that
  // its jobs cannot continue anyway.
  std::vector<std::string> gone(const std::map<std::string, Host>& hosts, uint64_t now_ms,
                                uint64_t not_before_ms = 0);

  // When counting began.
  uint64_t since_ms() const { return since_ms_; }
  // The time of the host's last request, even a refused join, or since_ms() if there was none.
  uint64_t last_heard(const std::string& host) const;
  // Whether a request of the host came at or after that time.
  bool heard_since(const std::string& host, uint64_t time_ms) const {
    const auto heard = heard_ms_.find(host);
    return heard != heard_ms_.end() && heard->second >= time_ms;
  }

 private:
  uint64_t last_heartbeat(const std::string& host) const;

  const uint64_t grace_ms_;
  uint64_t spread_ms_ = 0;
  uint64_t since_ms_ = 0;
  uint64_t looked_ms_ = 0;
  uint64_t arriving_until_ms_ = 0;  // shortly after a host was last heard for the first time
  absl::btree_map<std::string, uint64_t, std::less<>> heard_ms_;
  std::map<std::string, uint64_t, std::less<>> named_ms_, refused_ms_, lost_data_ms_;
  std::map<std::string, uint64_t, std::less<>> gone_ms_;  // when gone() last named them
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_MONITORS_LIVENESS_H_
