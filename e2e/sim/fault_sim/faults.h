// The faults of a run: which kinds, when, for how long, from the seed. Each run has a mixture of
// its own, so that rare combinations come about.
#ifndef XCE_E2E_SIM_FAULT_SIM_FAULTS_H_
#define XCE_E2E_SIM_FAULT_SIM_FAULTS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "e2e/sim/fault_sim/machine.h"
#include "e2e/sim/fault_sim/network.h"
#include "e2e/sim/fault_sim/simulation.h"

namespace xce::sim {

class Faults {
 public:
  enum Kind {
    kKill,
    kKillAt,  // in the middle of some operation on its disk
    kPower,
    kPowerAll,
    kPause,
    kIsolate,
    kCutOne,
    kCutOneWay,
    kDelay,
    kReset,
    kSlowDisk,
    kBadDisk,
    kClock,
    kTransfer,
    kRefuse,
    kKinds
  };
  static constexpr uint64_t kLongest = 4 * kSecond;  // that a fault lasts

  Faults(World* world, Network* network, std::vector<std::unique_ptr<Machine>>* machines);

  // Plans one fault after the other from `from` to `until`; several may hold at once. Returns their
  // number. Those that `options` includes take place, and add a line to *story.
  size_t plan(uint64_t from, uint64_t until, const RunOptions& options,
              std::vector<std::string>* story);
  // One fault now, whose details follow from `seed`. Returns what it is, or "" if it does not apply.
  std::string cause(Kind kind, uint64_t seed);
  // Ends all of them: links heal, disks work, every node runs.
  void end_all();

 private:
  void cause(Kind kind);
  void hit(Kind kind, Machine* machine);
  void cut(Kind kind, Machine* machine);
  void bad_disk(Machine* machine);
  void start_later(Machine* machine);
  Machine* any();
  Machine* primary();
  uint64_t some_time() { return random_.between(50, random_.one_in(3) ? 4000 : 900) * kMs; }

  World* const world_;
  Network* const network_;
  std::vector<std::unique_ptr<Machine>>* const machines_;
  Random random_;
  bool over_ = false;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_FAULTS_H_
