// Decides whether the GPUs of an allocation are the host's cards, and in service. PURE.
#ifndef XCE_WORKER_GPU_GPU_OBSTACLE_H_
#define XCE_WORKER_GPU_GPU_OBSTACLE_H_

#include "model/types/allocation.h"
#include "model/types/coded_text.h"
#include "model/types/hardware.h"

namespace xce::worker {

// Why nothing can start in `alloc`, or nothing. An allocation without identities, such as one
// that release 0.4 stored, is checked by number alone. A warning does not keep a step from the GPUs
// that its job already has.
CodedText gpu_obstacle(const Alloc& alloc, const Hardware& hardware, bool is_step);

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_GPU_OBSTACLE_H_
