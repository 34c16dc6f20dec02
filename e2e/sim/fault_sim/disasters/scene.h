// What all parts of a disaster run share.
#ifndef XCE_E2E_SIM_FAULT_SIM_DISASTERS_SCENE_H_
#define XCE_E2E_SIM_FAULT_SIM_DISASTERS_SCENE_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "e2e/sim/fault_sim/disasters/facts.h"
#include "e2e/sim/fault_sim/disasters/plan.h"
#include "e2e/sim/fault_sim/hosts/compute_host.h"
#include "e2e/sim/fault_sim/machine.h"
#include "e2e/sim/fault_sim/os/user_client.h"
#include "e2e/sim/fault_sim/system/findings.h"

namespace xce::sim::disasters {

inline constexpr HostId kLoginHost = 100, kFirstSchedulerHost = 150, kFirstComputeHost = 200;
inline constexpr int kCommandDeadlineMs = 5000;
inline constexpr uint32_t kHostGpus = 2;
inline constexpr const char* kQueues[] = {"default", "other"};
inline constexpr char kEveryMinute[] = "* * * * *";
inline constexpr char kLeapDay[] = "0 3 29 2 *";  // 106 days after the simulation begins

inline Identity job_owner() { return user_named("ann", 1000); }
inline Identity administrator() { return user_named("root", 0); }

// The controllers' disks from one founding or restore, with their own log. All clusters of a run
// have the same addresses, and at most one of them runs.
struct Cluster {
  enum class Origin { kFirst, kRestore, kEmptyDisks };

  Cluster(World* world, Origin how) : origin(how), oracle(world), acks(world) {}

  const state::State& state() const { return oracle.model(); }
  // Whether the site's jobs are in it.
  bool is_genuine() const { return origin != Origin::kEmptyDisks; }

  const Origin origin;
  Oracle oracle;
  AckChecker acks;
  std::vector<std::unique_ptr<Machine>> machines;
  std::map<JobId, Job> records;                  // each job and step, as of its newest event
  std::vector<ApiToken> tokens, revoked_tokens;  // as it has acknowledged them
};

struct Outage {  // during which a worker cannot renew its lease
  uint64_t from = 0, until = kNever;
  bool power_cut = false;  // of all controllers, which then have only their wall clocks
};

struct Scene {
  World& world;
  Network& network;
  Clients& clients;
  const Plan& plan;
  Findings& findings;
  RunReport& report;
  Facts facts = {};
  std::map<std::string, std::unique_ptr<ComputeHost>> hosts = {};
  Cluster* cluster = nullptr;  // that runs, or ran last
  std::vector<Outage> outages = {};
  std::vector<uint64_t> steps_back = {};  // when the clocks were set back
  int disasters = 0;                      // that are going on
  uint64_t calm_from = 0;                 // when the last fault has had its effect
  int64_t largest_step_ms = 0;            // of the clocks so far, in either direction
  std::vector<uint64_t> step_back_sizes = {};
  bool restored = false;                         // so far
  bool closing = false;                          // jobs are to end soon
  std::function<void()> on_next_exit = nullptr;  // of a script

  void disturb(uint64_t duration) { calm_from = std::max(calm_from, world.now() + duration); }
  bool calm() const { return disasters == 0 && world.now() >= calm_from; }
};

template <typename Choices>
const auto& one_of(Random& random, const Choices& choices) {
  return choices[random.below(std::size(choices))];
}

}  // namespace xce::sim::disasters

#endif  // XCE_E2E_SIM_FAULT_SIM_DISASTERS_SCENE_H_
