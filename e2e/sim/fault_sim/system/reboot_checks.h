// The hosts' reboot program, and the rule `reboot`.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_REBOOT_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_REBOOT_CHECKS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "e2e/sim/fault_sim/system/host_faults.h"
#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// What every request of a run asks for.
inline uint32_t reboots_at_once(const Setup& setup) { return setup.hosts % 2 == 0 ? 1 : 2; }

class RebootChecks {
 public:
  RebootChecks(Scene* scene, HostFaults* faults) : scene_(*scene), faults_(*faults) {}

  // After the reference state has applied the entry.
  void applied(const Entry& entry, const state::Applied& applied);
  // Reboots the host, does nothing, or returns a failure.
  std::string run_program(const std::string& host, Index order, const std::string& boot_id);

 private:
  void check_issued(const Host& host);
  void check_idle(const std::string& host);

  Scene& scene_;
  HostFaults& faults_;
  std::map<std::string, size_t> requests_, troubles_;   // by host
  std::map<std::string, std::set<std::string>> boots_;  // in which each host ran the program
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_REBOOT_CHECKS_H_
