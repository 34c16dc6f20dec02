// The GPUs of a simulated host, and what its worker knows about them.
#ifndef XCE_E2E_SIM_FAULT_SIM_HOSTS_SIMULATED_GPUS_H_
#define XCE_E2E_SIM_FAULT_SIM_HOSTS_SIMULATED_GPUS_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "model/types/host.h"

namespace xce::sim {

class SimulatedGpus {
 public:
  // One card for each GPU in `host.gres`.
  explicit SimulatedGpus(const HostAttrs& host);

  // The cards get their numbers in another order, as may happen in a reboot.
  void renumber();
  // Each card gets the name of the resource that lists its number.
  void rename(const std::vector<Gres>& resources);
  // The card that a program opens if it is given this number.
  const std::string& uuid_of(uint32_t number) const { return hardware_.gpus.at(number).uuid; }
  // The worker notices that a card has failed, or works again.
  void set_failed(const std::string& uuid, bool failed);
  // The same for a warning, which harms no program.
  void set_warned(const std::string& uuid, bool warned);

  // These two stand in for those of worker/gpu/gpu_inventory.h.
  void announce(HostAttrs* host);
  std::optional<CodedText> obstacle_to(const Alloc& alloc, bool is_step) const;
  // `on_change` is called when the last announcement has become wrong. It may be empty.
  void worker_started(std::function<void()> on_change);

 private:
  void note_change();

  Hardware hardware_;
  bool announced_ = false;
  std::function<void()> on_change_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_HOSTS_SIMULATED_GPUS_H_
