// Connects a command outside the cluster to xce_step on one host, through the API server, again and
// again. I/O; for a poll loop of one thread.
#ifndef XCE_FRONTEND_LAUNCH_LINK_DIALER_H_
#define XCE_FRONTEND_LAUNCH_LINK_DIALER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "common/base/unique_fd.h"
#include "model/stream/turn.h"

namespace xce::cli {

class LinkDialer {
 public:
  // `take` gets each stream that has reached the host.
  LinkDialer(std::string request, std::function<void(UniqueFd)> take)
      : request_(std::move(request)), take_(std::move(take)) {}

  // Call it in each turn in which the host has no connection.
  void join(stream::Turn* turn);
  // Why the last attempt has failed. Unless it is Unavailable, no other follows.
  const absl::Status& failure() const { return failure_; }
  // Whether attempts have failed for several seconds. True once for each such time.
  bool take_outage();

 private:
  void read_answer();
  void fail(absl::Status why);

  const std::string request_;
  const std::function<void(UniqueFd)> take_;
  UniqueFd fd_;  // awaits the answer
  std::string answer_;
  absl::Status failure_;
  int64_t dial_at_ms_ = 0, failing_since_ms_ = 0;
  bool has_reported_ = false;
};

}  // namespace xce::cli

#endif  // XCE_FRONTEND_LAUNCH_LINK_DIALER_H_
