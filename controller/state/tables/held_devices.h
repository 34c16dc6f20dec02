// Which of one host's numbered resources are in use, and how much of each. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_HELD_DEVICES_H_
#define XCE_CONTROLLER_STATE_TABLES_HELD_DEVICES_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "model/types/allocation.h"

namespace xce::state {

class HeldDevices {
 public:
  // Whether a number identifies a device among those of one resource, or among all GPUs of the host.
  enum class Numbers { kPerResource, kPerHost };

  // These two return by how many the devices in use change. A shared device counts once.
  uint32_t take(const Gres& held);
  uint32_t release(const Gres& held);

  // Whether `wanted` fits into `offered`, of which `used` are in use. If it names its devices, they
  // must be offered and have room. A held device that is no longer offered blocks no other.
  bool has_room(const Gres& wanted, const Gres& offered, uint32_t used, Numbers numbers) const;
  // Up to `count` of the offered devices that are entirely free, the lowest first.
  std::vector<uint32_t> lowest_free(const Gres& offered, uint32_t count, Numbers numbers) const;

 private:
  uint32_t ppm_of(const std::string& name, uint32_t index) const;
  uint64_t ppm_of(const std::string& name, uint32_t index, Numbers numbers) const;

  std::map<std::string, std::map<uint32_t, uint32_t>> ppm_;  // by name and index; never 0
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_HELD_DEVICES_H_
