// Measures the CPU time of each turn of an event loop. Thread: the loop's.
#ifndef XCE_CONTROLLER_TURN_METER_H_
#define XCE_CONTROLLER_TURN_METER_H_

#include <uv.h>

#include <optional>

#include "common/base/histogram.h"

namespace xce::service {

class TurnMeter {
 public:
  explicit TurnMeter(uv_loop_t* loop);
  // The loop must turn once more before this object is destroyed.
  void close();

  const Histogram& seconds() const { return seconds_; }

 private:
  void end_turn();

  uv_prepare_t before_wait_;
  std::optional<double> used_s_;  // by the thread, at the end of the last turn
  Histogram seconds_{{0.001, 0.005, 0.01, 0.015, 0.02, 0.03, 0.05, 0.1, 0.2, 0.5, 1}};
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_TURN_METER_H_
