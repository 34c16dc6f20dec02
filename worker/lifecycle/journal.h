// The durable record of what a host has launched and what it has to report. The implementation is
// worker/agent/outbox.h, which documents each function. PURE.
#ifndef XCE_WORKER_LIFECYCLE_JOURNAL_H_
#define XCE_WORKER_LIFECYCLE_JOURNAL_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "model/types/command.h"
#include "worker/lifecycle/lifecycle.h"

namespace xce::worker {

class Journal {
 public:
  struct LaunchState {
    std::string boot_id;  // of the boot it was launched in
    bool start_reported = false, suspend_reported = false;
  };

  virtual ~Journal() = default;
  virtual void add_launch(Key key, const std::string& boot_id) = 0;
  virtual void add_report(Report report) = 0;
  virtual absl::Status commit() = 0;
  virtual void keep_reserve() = 0;
  virtual std::vector<Key> confirm(uint64_t seq) = 0;
  virtual void rebase(uint64_t applied) = 0;
  virtual void mark_inherited() = 0;
  virtual uint64_t confirmed() const = 0;
  virtual std::map<Key, LaunchState> launches() const = 0;
  virtual std::vector<Report> unconfirmed_finals() const = 0;
  virtual std::vector<Report> unconfirmed_site_failures() const = 0;
  virtual std::set<Key> unconfirmed_gpu_usage() const = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_JOURNAL_H_
