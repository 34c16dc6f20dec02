// How busy the GPUs of an attempt were over time. PURE. client.capnp documents the fields.
#ifndef XCE_LIBXCE_MODEL_GPU_USAGE_H_
#define XCE_LIBXCE_MODEL_GPU_USAGE_H_

#include <cstdint>
#include <vector>

#include "libxce/model/members.h"

namespace xce {

struct GpuUsage {
  XCE_MEMBERS(GpuUsage);
};

}  // namespace xce

#endif  // XCE_LIBXCE_MODEL_GPU_USAGE_H_
