// A copy of a view that another thread can change. PURE.
//
// It is read in slices, so that the view need not be locked for long. The view may change between
// them. The copy is then slightly off, which only affects estimates and one plan for pools.
#ifndef XCE_SCHEDULER_POLICY_VIEW_SNAPSHOT_H_
#define XCE_SCHEDULER_POLICY_VIEW_SNAPSHOT_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

class Snapshot {
 public:
  // It has all running jobs, the waiting records with a job in `chosen`, and the first `most_unready` of those
  // that are not ready. Without `chosen` it has all ready ones.
  Snapshot(std::optional<std::set<JobId>> chosen, size_t most_unready)
      : chosen_(std::move(chosen)), unready_left_(most_unready) {}

  // For a plan for pools: all running jobs, and the first `most_per_class` ready records of each
  // class.
  static Snapshot for_pools(size_t most_per_class);

  // Reads the next slice. False: the snapshot is complete.
  bool read(const View& view);
  // Does not need the original. Call it once.
  std::unique_ptr<View> build(int64_t now_ms);

 private:
  enum class Part : uint8_t { kJobs, kHosts, kPolicies, kRest };

  bool read_jobs(const View& view);
  bool read_hosts(const View& view);
  bool read_policies(const View& view);
  void read_rest(const View& view);
  bool takes(const JobRecord& record, bool is_bounded);
  void separate_terms(ClassKey* key);

  const std::optional<std::set<JobId>> chosen_;
  size_t unready_left_;
  std::optional<size_t> most_per_class_;
  absl::btree_map<size_t, size_t> taken_per_class_;  // by ClassKeyHash, which spares copies of keys
  Part part_ = Part::kJobs;
  JobId next_job_ = 0;
  std::string last_name_;                                   // of a host or a policy
  std::map<uint64_t, std::shared_ptr<const Terms>> terms_;  // by number

  std::deque<JobRecord> jobs_;
  std::deque<Host> hosts_;
  std::deque<Policy> policies_;
  std::vector<Queue> queues_;
  std::vector<Reservation> reservations_;
  DependencyTracker::History history_;
  std::map<JobId, Expedited> expedited_;
  JobId last_id_ = 0;
  std::unique_ptr<View> view_ = std::make_unique<View>();  // takes the small parts at once
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_VIEW_SNAPSHOT_H_
