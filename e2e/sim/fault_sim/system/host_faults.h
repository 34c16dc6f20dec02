// Faults of compute hosts. Several may hold on one host at once, each for its own duration.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_HOST_FAULTS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_HOST_FAULTS_H_

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// From a fifth of a second to the seed's longest fault; short and long ones are equally likely.
uint64_t fault_duration(const Setup& setup, Random& random);

class HostFaults {
 public:
  explicit HostFaults(Scene* scene) : scene_(*scene) {}

  // Hits a host of `job` if it has one. Returns a description.
  std::string cause(EventKind kind, Random& random, JobId job);
  // What the site's fencing program does.
  void power_cycle(const std::string& host, uint64_t duration);
  void restart_worker(const std::string& host, uint64_t downtime) {
    hold(host, kWorkerDown, downtime);
  }
  // Whether an instance has the name of this host of a pool. Faults hold for all its instances.
  void set_present(const std::string& host, bool present);

  // When the last fault ends that is not permanent.
  uint64_t end_time() const { return end_time_; }
  // Hosts that never work again.
  const std::set<std::string>& dead() const { return dead_; }

 private:
  enum Condition { kOff, kWorkerDown, kFrozen, kUnplugged, kSlowDisk, kHungDisk, kConditions };

  void hit(EventKind kind, const std::string& host, Random& random, uint64_t duration, bool most);
  void hold(const std::string& host, Condition condition, uint64_t duration, bool most = false);
  void fail_gpu(const std::string& host, Random& random, uint64_t duration);
  void delay_start(const std::string& host);
  void apply_conditions(const std::string& name);

  Scene& scene_;
  std::map<std::string, std::array<int, kConditions>> conditions_;  // faults that cause each
  std::set<std::string> dead_, absent_;
  uint64_t end_time_ = 0;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_HOST_FAULTS_H_
