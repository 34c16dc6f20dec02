// What jobs owe to budgets and to fair share, summed tick by tick. PURE.
#ifndef XCE_E2E_SIM_PLANNING_BILLS_H_
#define XCE_E2E_SIM_PLANNING_BILLS_H_

#include <map>
#include <string>
#include <utility>

#include "e2e/sim/planning/situation.h"

namespace xce::planning {

// Decayed billing units times seconds, by account and user.
using ShareUsage = std::map<std::pair<std::string, std::string>, double>;

// What a GPU counts for fair share in a queue without billing weights.
uint64_t gpu_price(const state::State& state);

class Bills {
 public:
  // Charges the running jobs for the next tick.
  void add_tick(const Situation& now);
  // The ledger, from which a new scheduler reads the usage, has whole seconds.
  void round_usage();
  const ShareUsage& usage() const { return usage_; }
  // A start is charged a minute, which orders the jobs until the end of its pass.
  void charge_start(const Situation& now, const Tenant& started);
  void end_pass() { charges_.clear(); }
  ShareUsage usage_with_charges() const;
  // Compares the accounts' charges. That of each attempt is rounded up.
  void check(const Situation& now, uint64_t attempts, Findings* findings) const;

 private:
  std::map<std::pair<std::string, std::string>, double> owed_s_;  // by account and resource
  ShareUsage usage_, charges_;
};

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_BILLS_H_
