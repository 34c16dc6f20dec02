// One run of a cluster from a seed: the real daemons, users, faults, then peace, and the question
// whether everything is as promised. docs/internals/simulator.md describes the kinds of run.
#ifndef XCE_E2E_SIM_FAULT_SIM_SIMULATION_H_
#define XCE_E2E_SIM_FAULT_SIM_SIMULATION_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "e2e/sim/fault_sim/coverage.h"

namespace xce::sim {

// The rule of the checks in oracle.h and ack_checker.h. The others are in system/findings.h.
inline constexpr char kConsensusRule[] = "consensus";

struct RunOptions {
  bool print = false;  // a line for each thing that happens, on standard output
  // Only these of the seed's planned events take place, by their numbers. Empty: all do.
  std::optional<std::vector<size_t>> events;
  // The run ends when this rule is broken. "": when any is. Others are only listed in the report.
  std::string stop_at_rule;

  bool includes(size_t event) const {
    return !events || std::count(events->begin(), events->end(), event) != 0;
  }
};

// Not "Report": that is what a worker sends (model/types), in the namespace around this one.
struct RunReport {
  std::string wrong;                          // what ended the run; empty: nothing did
  std::string rule;                           // that `wrong` breaks
  std::map<std::string, std::string> broken;  // the first breach of each rule
  size_t planned_events = 0;
  std::vector<std::string> story;  // the cluster, and the planned events that took place
  Coverage coverage;
  uint64_t hash = 0;  // of the events, the log and the state: equal for equal seeds
  uint64_t events = 0;
  uint64_t writes = 0;            // that the log holds
  uint64_t reads_and_writes = 0;  // answered
  uint64_t terms = 0;
  uint64_t scheduler_resumes = 0;
  uint64_t member_changes = 0;  // requests that came to an end
  // Answers to a snapshot of an old term that reached its sender after a re-election.
  uint64_t stale_snapshot_answers = 0;
  uint64_t bare_majorities = 0;  // that made progress while the other controllers were down
  uint64_t successors = 0;    // new primaries that workers followed over a spare connection
  uint64_t attempts = 0;      // that executed
  uint64_t restarts = 0;      // attempts that executed after an earlier one
  uint64_t stale_writes = 0;  // from attempts that had ended; all were refused
  double simulated_s = 0;
  double healed_ms = 0;  // from the end of the faults until all nodes were equal
};

// Dense faults of the controllers under a heavy load of requests.
RunReport simulate_controllers(uint64_t seed, const RunOptions& options = {});
// Every kind of request and fault, on every kind of machine (system/).
RunReport simulate_system(uint64_t seed, const RunOptions& options = {});
// The same, with pools whose faulty provider starts most hosts.
RunReport simulate_pools(uint64_t seed, const RunOptions& options = {});
// The same without pools, but with roles, private data and tokens.
RunReport simulate_roles(uint64_t seed, const RunOptions& options = {});
// Restores, empty controllers, clock steps and reconfigured workers (disasters/).
RunReport simulate_disasters(uint64_t seed, const RunOptions& options = {});

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SIMULATION_H_
