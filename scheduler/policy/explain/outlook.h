// The part of a view from which start times are estimated. PURE.
#ifndef XCE_SCHEDULER_POLICY_EXPLAIN_OUTLOOK_H_
#define XCE_SCHEDULER_POLICY_EXPLAIN_OUTLOOK_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <utility>

#include "scheduler/policy/pass/pass_options.h"
#include "scheduler/policy/view/snapshot.h"

namespace xce::sched {

struct EstimateLimits {
  PassOptions round;
  size_t max_records = 5000;    // of ready jobs in their order, and again of the other waiting jobs
  size_t max_work = 3'000'000;  // of one run, in looks at a host
  int64_t unknown_run_ms = 3'600'000;
  int64_t tick_ms = 1;  // rounds happen only at multiples of this from now
};

// How far a copy without some of the waiting jobs behaves like the original.
struct Horizon {
  std::set<JobId> last_jobs;   // the start of any of these makes way for a job that is missing
  bool lacks_classes = false;  // so it is only good for the first jobs in line
};

class Outlook {
 public:
  // Chooses the waiting jobs. The record of `also` is among them, unless that is 0.
  Outlook(const View& view, int64_t now_ms, const EstimateLimits& limits, JobId also = 0);

  // Reads the next slice of the view. False: it is complete.
  bool read(const View& view) { return snapshot_->read(view); }
  // Call it once, after that.
  std::unique_ptr<View> build() { return std::exchange(snapshot_, nullptr)->build(now_ms_); }
  const Horizon& horizon() const { return horizon_; }

 private:
  int64_t now_ms_;
  Horizon horizon_;
  std::unique_ptr<Snapshot> snapshot_;
};

// Reads it all at once.
Outlook gather_outlook(const View& view, int64_t now_ms, const EstimateLimits& limits);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_EXPLAIN_OUTLOOK_H_
