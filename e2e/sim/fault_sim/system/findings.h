// The rules that a run must keep, and the record of those that it broke.
// e2e/sim/fault_sim/README.md says which guarantee each rule checks.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_FINDINGS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_FINDINGS_H_

#include <string>

#include "absl/strings/str_cat.h"
#include "e2e/sim/fault_sim/simulation.h"
#include "e2e/sim/fault_sim/world.h"

namespace xce::sim {

#define XCE_RULES(F)                      \
  F(kKeys, "keys")                        \
  F(kEvents, "events")                    \
  F(kPrimary, "primary")                  \
  F(kClusterTime, "cluster-time")         \
  F(kStartsOnce, "starts-once")           \
  F(kOverlap, "overlap")                  \
  F(kSuccessor, "successor")              \
  F(kEpilog, "epilog")                    \
  F(kGpus, "gpus")                        \
  F(kStaleSignal, "stale-signal")         \
  F(kStaleWrite, "stale-write")           \
  F(kResult, "result")                    \
  F(kHosts, "hosts")                      \
  F(kHealthyJob, "healthy-job")           \
  F(kCompletedJob, "completed-job")       \
  F(kUnaskedRestart, "unasked-restart")   \
  F(kOwedRestart, "owed-restart")         \
  F(kRecoveryTime, "recovery-time")       \
  F(kReboot, "reboot")                    \
  F(kRemovedHost, "removed-host")         \
  F(kLaunch, "launch")                    \
  F(kJoinedHost, "joined-host")           \
  F(kTimeLimit, "time-limit")             \
  F(kUserHold, "user-hold")               \
  F(kAdminOrder, "admin-order")           \
  F(kAdmission, "admission")              \
  F(kPermission, "permission")            \
  F(kDelegation, "delegation")            \
  F(kTokens, "tokens")                    \
  F(kServices, "services")                \
  F(kLimit, "limit")                      \
  F(kBudget, "budget")                    \
  F(kCharge, "charge")                    \
  F(kLedger, "ledger")                    \
  F(kPrecedence, "precedence")            \
  F(kPreemption, "preemption")            \
  F(kPlan, "plan")                        \
  F(kRacks, "racks")                      \
  F(kPrivacy, "privacy")                  \
  F(kGpuUsage, "gpu-usage")               \
  F(kIdleGpus, "idle-gpus")               \
  F(kImex, "imex")                        \
  F(kCodes, "codes")                      \
  F(kNotice, "notice")                    \
  F(kInstanceOnce, "instance-once")       \
  F(kInstanceRecord, "instance-record")   \
  F(kPoolMaximum, "pool-maximum")         \
  F(kForeignInstance, "foreign-instance") \
  F(kBusyHost, "busy-host")               \
  F(kNeedlessStart, "needless-start")     \
  F(kCredential, "credential")            \
  F(kFalseOutage, "false-outage")         \
  F(kPoolCost, "pool-cost")               \
  F(kPoolSpending, "pool-spending")       \
  F(kPoolSettles, "pool-settles")         \
  F(kRestore, "restore")                  \
  F(kJobIds, "job-ids")                   \
  F(kSettings, "settings")                \
  F(kNoProcess, "no-process")             \
  F(kStrayProcess, "stray-process")       \
  F(kSignals, "signals")                  \
  F(kCalendar, "calendar")                \
  F(kEarlyRepeat, "early-repeat")         \
  F(kDeadDependency, "dead-dependency")   \
  F(kDelays, "delays")                    \
  F(kHistory, "history")                  \
  F(kJobsEnd, "jobs-end")                 \
  F(kResourcesFree, "resources-free")

#define XCE_RULE(rule, name) rule,
enum class Rule { XCE_RULES(XCE_RULE) };
#undef XCE_RULE
#define XCE_RULE_NAME(rule, name) name,
inline constexpr const char* kRuleNames[] = {XCE_RULES(XCE_RULE_NAME)};
#undef XCE_RULE_NAME

class Findings {
 public:
  Findings(World* world, const RunOptions* options, RunReport* report)
      : world_(world), options_(options), report_(report) {}

  // The parts are joined into the description.
  template <typename... Parts>
  void broken(Rule rule, const Parts&... parts) {
    add(kRuleNames[static_cast<size_t>(rule)], absl::StrCat(parts...));
  }
  // While the simulation is being torn down, nothing that happens counts.
  void close() { closed_ = true; }

 private:
  void add(const std::string& rule, const std::string& what) {
    if (closed_ || world_->is_wrong() || !report_->broken.emplace(rule, what).second) return;
    if (!options_->stop_at_rule.empty() && options_->stop_at_rule != rule)
      return world_->tell("BROKEN: " + rule + ": " + what);
    report_->rule = rule;
    world_->wrong(what);
  }

  World* const world_;
  const RunOptions* const options_;
  RunReport* const report_;
  bool closed_ = false;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_FINDINGS_H_
