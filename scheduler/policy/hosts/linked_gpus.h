// Which of a host's free GPUs a job gets. PURE.
#ifndef XCE_SCHEDULER_POLICY_HOSTS_LINKED_GPUS_H_
#define XCE_SCHEDULER_POLICY_HOSTS_LINKED_GPUS_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "model/types/hardware.h"

namespace xce::sched {

// Picks `count` of the GPU numbers in `free`, which is sorted and has at least that many. It
// prefers, in this order: the most links among the picked GPUs, the fewest NUMA nodes, the fewest
// links to GPUs that stay free, the fullest NUMA nodes, and the lowest numbers. The result is sorted.
std::vector<uint32_t> pick_linked_gpus(const Hardware& hardware, std::vector<uint32_t> free,
                                       size_t count);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_HOSTS_LINKED_GPUS_H_
