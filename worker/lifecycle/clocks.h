// The clocks of a host, for the state machines that have none of their own. PURE.
#ifndef XCE_WORKER_LIFECYCLE_CLOCKS_H_
#define XCE_WORKER_LIFECYCLE_CLOCKS_H_

#include <cstdint>

namespace xce::worker {

class Clocks {
 public:
  virtual ~Clocks() = default;
  // For intervals and deadlines.
  virtual int64_t monotonic_ms() const = 0;
  // For leases: it also counts the time that the machine sleeps.
  virtual int64_t boot_ms() const = 0;
  // Milliseconds since the epoch, for reports.
  virtual int64_t wall_ms() const = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_CLOCKS_H_
