// The TCP port of a job with JobOptions::free_port.
//
// The job binds the port itself, some time after it was found free. The ports therefore lie below
// those that Linux picks for outgoing connections, and a shepherd holds an abstract socket with the
// port's number, which keeps all other shepherds of the machine from choosing it.
#ifndef XCE_WORKER_SHEPHERD_FREE_PORT_H_
#define XCE_WORKER_SHEPHERD_FREE_PORT_H_

#include <cstdint>

#include "common/base/unique_fd.h"

namespace xce::worker {

inline constexpr uint16_t kFirstFreePort = 10000, kLastFreePort = 19999;

struct FreePort {
  uint16_t number = 0;  // 0: none is free
  UniqueFd claim;
};

// Consecutive jobs get different ports, so that a late request for one does not reach the next.
FreePort claim_free_port(uint64_t job);

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_FREE_PORT_H_
