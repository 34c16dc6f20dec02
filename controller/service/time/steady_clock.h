// Steady time is cluster time without its steps. The primary writes the difference into each entry,
// so that the state machine can tell a step of the clocks from time that has passed.
// docs/internals/consensus.md explains it. PURE.
#ifndef XCE_CONTROLLER_SERVICE_TIME_STEADY_CLOCK_H_
#define XCE_CONTROLLER_SERVICE_TIME_STEADY_CLOCK_H_

#include <cstdint>
#include <optional>

namespace xce::service {

// now_ms is the monotonic clock in all of these.
class SteadyClock {
 public:
  // anchor_ms: what anchor_ms() was in an earlier process, since this machine booted.
  explicit SteadyClock(std::optional<int64_t> anchor_ms = std::nullopt) : anchor_ms_(anchor_ms) {}

  // Steady time minus monotonic time, if it is known.
  std::optional<int64_t> anchor_ms() const { return anchor_ms_; }
  // These two are for the primary's entries: see log.capnp.
  int64_t offset_ms() const { return offset_ms_; }
  int64_t serving_since_ms() const { return serving_since_ms_; }
  // The primary's cluster time if the clocks have not stepped again; 0 if it is unknown.
  int64_t expected_ms(uint64_t now_ms) const;
  // The size of a step back that awaits confirmation, or 0. Until then, cluster time ignores it.
  int64_t unconfirmed_ms() const { return leads_ && behind_since_ms_ ? behind_ms_ : 0; }
  // Whether the clock has stepped so recently that daemons may not have noticed it.
  bool has_just_stepped(uint64_t now_ms) const;
  // Corrects the time of a worker's report that arrives at cluster time `time_ms`, if the worker
  // has evidently not noticed the last step forward.
  int64_t corrected_ms(int64_t reported_ms, int64_t time_ms, uint64_t now_ms) const;

  // Another primary's entry has been applied. fresh: it was written just now.
  void follow(int64_t steady_ms, bool fresh, uint64_t now_ms);
  void drop_anchor() { anchor_ms_.reset(); }
  // This controller has become the primary. The arguments are those of the log's last entry.
  void lead(int64_t time_ms, int64_t offset_ms);
  void step_down() { leads_ = false; }
  // Takes the cluster time that a majority's clocks have just confirmed.
  void measure(int64_t time_ms, uint64_t now_ms);

 private:
  std::optional<int64_t> anchor_ms_;
  bool leads_ = false;
  int64_t logged_ms_ = 0;  // the steady time of the last entry before lead()
  int64_t offset_ms_ = 0, serving_since_ms_ = 0;
  int64_t last_step_ms_ = 0, behind_ms_ = 0;
  std::optional<uint64_t> stepped_at_ms_;
  std::optional<uint64_t> behind_since_ms_;  // a small step back awaits confirmation
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_TIME_STEADY_CLOCK_H_
