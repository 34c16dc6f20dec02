// The devices of a host, and where they are attached. PURE. client.capnp documents the fields.
#ifndef XCE_MODEL_TYPES_HARDWARE_H_
#define XCE_MODEL_TYPES_HARDWARE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/types/members.h"

namespace xce {

inline constexpr int32_t kUnknownNumaNode = -1;

struct GpuDevice {
  XCE_MEMBERS(GpuDevice);
};

struct NetworkCard {
  XCE_MEMBERS(NetworkCard);
};

struct Hardware {
  XCE_MEMBERS(Hardware);
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_HARDWARE_H_
