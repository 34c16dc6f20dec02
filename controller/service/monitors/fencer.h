// Asks the site whether a silent host is dead, or has it powered off.
#ifndef XCE_CONTROLLER_SERVICE_MONITORS_FENCER_H_
#define XCE_CONTROLLER_SERVICE_MONITORS_FENCER_H_

#include <cstdint>
#include <string>
#include <vector>

namespace xce::service {

struct FenceRequest {
  std::string host;
  uint64_t started_ms = 0;  // monotonic
};

// Thread: the consensus thread. Neither function may block.
class Fencer {
 public:
  virtual ~Fencer() = default;
  virtual void start(const FenceRequest& request) = 0;
  // The requests that succeeded since the last call: nothing that ran on their hosts still runs.
  virtual std::vector<FenceRequest> take_confirmed() = 0;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_MONITORS_FENCER_H_
