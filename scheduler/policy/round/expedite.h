// Expedited jobs that lost a host, or hung, start before all other jobs. PURE.
//
// Such a job gets the healthy hosts of its last attempt, and any free hosts as replacements. If
// these are too few, it keeps them for up to kKeepHostsMs, so that no other job starts there.
// Limits, reservations and rack rules apply as usual. On a cluster with racks, a replacement comes
// from the rack of the lost host if possible, and takes its rank.
#ifndef XCE_SCHEDULER_POLICY_ROUND_EXPEDITE_H_
#define XCE_SCHEDULER_POLICY_ROUND_EXPEDITE_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "model/types/command.h"
#include "scheduler/policy/placement/selector.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

inline constexpr int64_t kKeepHostsMs = 600'000;  // from the end of the last attempt

// The expedited jobs that are ready, within their limits, and still keep their hosts.
std::vector<const JobRecord*> jobs_keeping_hosts(const View& view, int64_t now_ms);

// The first part of a round. The hosts of jobs that must wait are held while this object lives.
class ExpeditedStarts {
 public:
  // Unless `starts`, it only holds hosts.
  ExpeditedStarts(View* view, int64_t now_ms, bool starts = true);
  ExpeditedStarts(const ExpeditedStarts&) = delete;
  ExpeditedStarts& operator=(const ExpeditedStarts&) = delete;
  ~ExpeditedStarts();

  // The jobs that were started in the view.
  std::vector<Dispatch> take_dispatches() { return std::move(dispatches_); }
  // Whether it has paused before some jobs, which no other job may pass.
  bool has_more() const { return has_more_; }

 private:
  void place(const JobRecord& job, const Expedited& expedited);
  void keep(const JobRecord& job, std::vector<Offer> offers, const Expedited& expedited);

  View& view_;
  const int64_t now_ms_;
  const bool starts_;
  bool has_more_ = false;
  std::vector<Dispatch> dispatches_;
  std::vector<std::pair<std::string, JobId>> holds_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_ROUND_EXPEDITE_H_
