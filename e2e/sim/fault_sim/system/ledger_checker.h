// Checks the usage ledger against two accounts of its own. One adds up, second by second, what the
// hosts had allocated. The ledger must not exceed it, and must equal it for running attempts. The
// other is the true time for which the scripts ran, which the ledger must cover. Corrections change
// both.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_LEDGER_CHECKER_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_LEDGER_CHECKER_H_

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

class LedgerChecker {
 public:
  explicit LedgerChecker(Scene* scene) : scene_(*scene) {}

  // After the reference state has applied an entry, and the History has recorded it.
  void applied(const state::Applied& applied, const std::vector<const AttemptFacts*>& released);
  // Before that, for each correction that the entry has made.
  void corrected(const LedgerCorrection& correction);

 private:
  static constexpr std::array kResources{"cpu", "mem", "node", "gres/gpu", "wall"};
  using Amounts = std::array<uint64_t, kResources.size()>;
  static constexpr size_t kGpus = 3;  // which a Holding has in millionths
  static constexpr uint64_t kPpm = 1'000'000;
  using Key = std::array<std::string, 3>;  // account, user, queue

  struct Holding {  // of one attempt
    Key key;
    Amounts least{}, most{}, sum{};  // per second, and the sum of `most`
    uint64_t held_s = 0, shortest_limit_s = UINT64_MAX;
    uint64_t ran_s = 0;         // in true time, if nothing disturbed it
    uint64_t unmeasured_s = 0;  // held beyond the run time that was reported after an outage
    size_t hosts = 0;
    std::string first_host;
    std::set<std::string> placed_on;  // including the hosts that it has lost
    bool was_unreachable = false;     // its first host
    bool open = false, paused = false;
  };

  void pass(uint64_t seconds);
  // A host of the job's racks that came or went in this entry counts only for the `most`.
  Amounts blocked_by(const Job& job, const Holding& holding, bool most) const;
  void job_changed(const Job& job);
  void follow_boots(uint64_t seconds);
  uint64_t unmeasured_seconds(const Job& job) const;
  void note_true_time(const AttemptFacts& attempt);
  void compare();

  Scene& scene_;
  std::map<std::pair<JobId, uint32_t>, Holding> holdings_;
  std::map<Key, std::array<int64_t, kResources.size()>> corrections_;
  struct Boot {  // of a host that was started for a job
    Key key;
    Amounts rates{}, sum{};
  };
  std::map<std::string, Boot> boots_;   // by the instance's key
  std::set<std::string> hosts_before_;  // this entry, unless they were gone
  int64_t now_s_ = 0;                   // without the steps of the clock
  bool complete_ = true;                // no attempt began before the ledger did
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_LEDGER_CHECKER_H_
