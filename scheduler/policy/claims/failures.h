// The requests for which a pass has found no room. A request for as much or more need not be
// tried, as long as no room is made. PURE.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_FAILURES_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_FAILURES_H_

#include <cstddef>
#include <vector>

#include "scheduler/policy/view/job_index.h"

namespace xce::sched {

class Failures {
 public:
  void note(const ClassKey& key, const Where& where);
  bool covers(const ClassKey& key) const;

 private:
  struct Failure {
    Demand asks;
    bool only_there = false;  // says nothing about jobs that may run elsewhere, or with other terms
    bool by_racks = false;    // says nothing about other numbers of hosts, or other rack options
  };
  static bool implies(const Failure& failed, const Demand& asks);
  static constexpr size_t kMost = 32;
  std::vector<Failure> smallest_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_FAILURES_H_
