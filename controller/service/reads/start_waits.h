// Counts how long jobs waited until they were dispatched, by queue and account. The counts are not
// replicated: each primary begins at zero. PURE. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_READS_START_WAITS_H_
#define XCE_CONTROLLER_SERVICE_READS_START_WAITS_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/state.h"

namespace xce::service {

class StartWaitTable {
 public:
  // Beyond this many pairs of queue and account, jobs are counted under kOther.
  static constexpr size_t kMaxPairs = 2000;
  static constexpr char kOther[] = "(other)";

  // Counts the jobs that an entry has dispatched. `state` has just applied that entry.
  void observe(uint64_t term, const Entry& entry, const std::vector<Result>& results,
               const state::State& state);
  // Fills in all of the page but its rows.
  void report(uint64_t term, WorkloadPage* page) const;

 private:
  void count(const Job& job, int64_t now_ms);

  uint64_t term_ = 0;  // in which the counts were made
  std::map<std::pair<std::string, std::string>, StartWaits> waits_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_START_WAITS_H_
