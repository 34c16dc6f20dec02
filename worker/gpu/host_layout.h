// Where a host's PCI devices are attached, as hwloc finds it in sysfs. Thread-safe.
#ifndef XCE_WORKER_GPU_HOST_LAYOUT_H_
#define XCE_WORKER_GPU_HOST_LAYOUT_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "model/types/hardware.h"

namespace xce::worker {

struct HostLayout {
  std::map<std::string, int32_t> numa_nodes;  // by card; see card_address()
  std::vector<NetworkCard> network_cards;     // those with RDMA first, then by PCI address
};

// Reads this machine, or the one that hwloc's variable HWLOC_XMLFILE names. It loads no vendor's
// library. The result is empty if hwloc fails.
HostLayout read_host_layout();

}  // namespace xce::worker

#endif  // XCE_WORKER_GPU_HOST_LAYOUT_H_
