// Kills the processes of attempts that no shepherd supervises, or that the worker has no record of.
// They are found by the mark in their environment, or by their cgroup. PURE; not thread safe.
#ifndef XCE_WORKER_LIFECYCLE_REMAINS_H_
#define XCE_WORKER_LIFECYCLE_REMAINS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "worker/lifecycle/clocks.h"
#include "worker/lifecycle/job_host.h"
#include "worker/lifecycle/lifecycle.h"

namespace xce::worker {

class Remains {
 public:
  // The time between two rounds of SIGKILL.
  static constexpr int64_t kRoundMs = 10;

  Remains(JobHost* host, const Clocks* clocks) : host_(host), clocks_(clocks) {}

  // Stops every job for which `is_known` is false, and waits up to 9 s for its processes to end.
  // Such jobs ran while the data directory was removed. `warn` gets lines for the log.
  void kill_orphans(const std::function<bool(Key)>& is_known,
                    const std::function<void(const std::string&)>& warn);

  // Notes an attempt whose shepherd is dead. `why` becomes the message of its report.
  void add(Key key, CodedText why);
  bool empty() const { return dying_.empty(); }
  // Kills the processes of those attempts, and returns the attempts that are over. It does not
  // wait, because a process that waits for a file server may take long to end.
  std::vector<Vanished> sweep();

 private:
  struct Dying {
    CodedText why;
    int64_t until_ms = 0;  // then it is reported, whatever is left: that has received SIGKILL
  };

  JobHost* const host_;
  const Clocks* const clocks_;
  std::map<Key, Dying> dying_;
  int64_t next_round_ms_ = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_REMAINS_H_
