// Chooses a host for a file stream that is not bound to one: an upload, or the files of a job that
// does not run. A stream reaches only hosts on which its user may run jobs. PURE.
#ifndef XCE_CONTROLLER_SERVICE_READS_STREAM_HOSTS_H_
#define XCE_CONTROLLER_SERVICE_READS_STREAM_HOSTS_H_

#include <cstdint>
#include <functional>
#include <string>

#include "controller/state/state.h"

namespace xce::service {

// Whether the host's worker can serve this user.
bool offers_streams(const Host& host, const std::string& user);

struct StreamSearch {
  Identity who;                  // with the groups
  std::string queue;             // whose hosts come first; empty: the default queue
  const JobSpec* job = nullptr;  // the user's job in `queue`, or null
  std::string after;             // hosts are taken in turn, beginning behind this name
  int64_t now_ms = 0;
};

// The first host that `accept` takes, or null. One that is in service comes before a drained one.
const Host* find_stream_host(const state::State& state, const StreamSearch& search,
                             const std::function<bool(const Host&)>& accept);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_STREAM_HOSTS_H_
