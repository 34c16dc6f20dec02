// The cluster's time: what the primary writes into the log's entries, and tells daemons. PURE.
//
// No machine's clock is believed by itself. The time runs on evenly, on the monotonic clock of
// the leader, within what a majority of the controllers' clocks say: with three of them that is
// the middle one, so a wrong one does not count. Of two that disagree nobody can tell which is
// right, and the time runs on evenly between them. docs/internals/consensus.md
#ifndef XCE_CONTROLLER_SERVICE_TIME_CLUSTER_CLOCK_H_
#define XCE_CONTROLLER_SERVICE_TIME_CLUSTER_CLOCK_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace xce::service {

// now_ms is the monotonic clock in all of these; other times are milliseconds since the epoch.
class ClusterClock {
 public:
  ClusterClock(int64_t time_ms, uint64_t now_ms) { follow(time_ms, now_ms); }

  int64_t time_ms(uint64_t now_ms) const { return ahead_ms_ + static_cast<int64_t>(now_ms); }
  // Another primary's entry says what time it is.
  void follow(int64_t time_ms, uint64_t now_ms);
  // clocks: of the voting controllers that are heard, this one included; voters: how many there
  // are. Fewer than a majority change nothing. The time catches up with expected_ms if the clocks
  // allow that, because an entry or a clock reading that came late has left it behind.
  void agree(std::vector<int64_t> clocks, size_t voters, uint64_t now_ms, int64_t expected_ms = 0);
  // A majority's clocks were known at least once, and no old entry has set the time back since.
  bool agreed() const { return agreed_; }
  // Whether the last call of agree() had a majority, whose clocks show about this time now.
  bool is_present(int64_t time_ms, uint64_t now_ms) const;
  // As is_present(), but of two clocks that disagree, only the later one counts.
  bool is_latest(int64_t time_ms, uint64_t now_ms) const;

 private:
  int64_t ahead_ms_ = 0;  // of the monotonic clock
  bool agreed_ = false;
  struct Range {
    int64_t low_ms, high_ms;
  };
  std::optional<Range> majority_;  // how far its clocks are ahead of the monotonic clock
};

struct NodeClock {
  uint64_t id = 0;
  int64_t clock_ms = 0;
};
// The controllers whose clocks are wrong, in words with a way out; empty: there are none.
std::string wrong_clocks(const std::vector<NodeClock>& clocks, int64_t time_ms);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_TIME_CLUSTER_CLOCK_H_
