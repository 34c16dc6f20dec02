// Divides the checker's rules. Safety must never fail: limits, rights, double booking, needless
// victims, broken promises and starvation. A miss in quality is only counted. PURE.
#ifndef XCE_E2E_SIM_PLANNING_GRADES_H_
#define XCE_E2E_SIM_PLANNING_GRADES_H_

#include <cstdint>
#include <map>
#include <string>

#include "e2e/sim/planning/situation.h"

namespace xce::planning {

// A rule is about safety unless grades.cc lists it as quality.
bool breaks_safety(const Finding& finding);

// Counts the sites that break each rule.
class Tally {
 public:
  // `findings` has at most one of each kind.
  void add_site(const Findings& findings);

  uint64_t sites() const { return sites_; }
  uint64_t unsafe_sites() const { return unsafe_sites_; }
  uint64_t sites_with_misses() const { return sites_with_misses_; }
  uint64_t sites_with(const std::string& kind) const;
  // One line for each group of quality rules with its rate, and one for each broken rule.
  std::string text() const;

 private:
  uint64_t sites_ = 0, unsafe_sites_ = 0, sites_with_misses_ = 0;
  std::map<std::string, uint64_t> sites_by_kind_, sites_by_group_;
};

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_GRADES_H_
