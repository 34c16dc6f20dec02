#include "worker/gpu/gpu_obstacle.h"

#include "model/codes/devices.h"
#include "model/types/gpu_devices.h"
#include "model/types/gpu_fractions.h"

namespace xce::worker {

CodedText gpu_obstacle(const Alloc& alloc, const Hardware& hardware, bool is_step) {
  for (const Gres& gres : alloc.gres) {
    if (!is_gpu(gres.name)) continue;
    for (size_t i = 0; i < gres.indices.size(); ++i) {
      const DeviceId assigned = device_at(gres, i);
      const GpuDevice* const gpu = gpu_numbered(hardware, gres.indices[i]);
      if (gpu == nullptr) return code::kGpuMissing(gpu_label(gres.indices[i], assigned));
      if (!is_same_gpu(assigned, *gpu))
        return code::kGpuChanged(gpu_label(gpu->number, assigned), gpu_label(*gpu));
      const std::string& evidence = is_step ? gpu->fault : why_out_of_service(*gpu);
      if (!evidence.empty()) return code::kGpuOutOfService(gpu_label(*gpu), evidence);
    }
  }
  return {};
}

}  // namespace xce::worker
