// How busy the GPUs of an attempt were over time. PURE. client.capnp documents the fields.
#ifndef XCE_MODEL_TYPES_GPU_USAGE_H_
#define XCE_MODEL_TYPES_GPU_USAGE_H_

#include <cstdint>
#include <vector>

#include "model/types/members.h"

namespace xce {

struct GpuUsage {
  XCE_MEMBERS(GpuUsage);
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_GPU_USAGE_H_
