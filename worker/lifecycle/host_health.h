// Whether this host can start jobs at all. What every job needs (room in the data directory, a new
// process) and the host does not have is no job's fault: the host says so and drains itself, rather
// than to fail one job after the other. PURE; not thread safe: the supervisor's.
#ifndef XCE_WORKER_LIFECYCLE_HOST_HEALTH_H_
#define XCE_WORKER_LIFECYCLE_HOST_HEALTH_H_

#include <cstdint>
#include <functional>
#include <string>

#include "model/types/coded_text.h"

namespace xce::worker {

class HostHealth {
 public:
  struct Options {
    uint64_t min_free_mb = 32;  // in the data directory; from a quarter more on all is well again
    int64_t retry_ms = 10000;   // after a failure that nothing can be measured of
    // Free MiB for this process in the file system of a path. Required.
    std::function<uint64_t(const std::string&)> free_mb;
  };

  HostHealth(std::string data_dir, Options options);

  // "": it can. Otherwise why not, in words.
  const CodedText& fault() const { return fault_; }
  // Looks again. To be called now and then, and before something is started. `of_site`: why the
  // site's own programs say that it cannot, or "". `of_survivors`: JobHost::survivors_fault().
  void look(int64_t now_ms, const std::string& of_site = "", const CodedText& of_survivors = {});
  // Whether the fault prevents a launch. Steps use only what their job already has, so they start
  // despite a process that cannot be killed, or a failed health check.
  bool prevents_launch(bool is_step) const;
  // Something that every job needs has failed: `why`.
  void failed(CodedText why, int64_t now_ms);

 private:
  const std::string data_dir_;
  const Options options_;
  CodedText fault_, failure_;
  int64_t failure_until_ms_ = 0;
  bool full_ = false;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_HOST_HEALTH_H_
