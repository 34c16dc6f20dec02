// Opens file streams (model/files/protocol.h). The user's end always dials. I/O; any thread.
#ifndef XCE_LIBXCE_FILES_STREAM_H_
#define XCE_LIBXCE_FILES_STREAM_H_

#include <xce/client.h>

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "common/base/unique_fd.h"
#include "model/types/push.h"
#include "model/types/request.h"

namespace xce::files {

// Runs a call of libxce, and turns its failure into an error with that failure's code
// (model/codes/coded_status.h): ResourceExhausted for E_XCE_BUSY, Unavailable without a primary.
using CallCluster = std::function<absl::Status(const std::function<int(xcecli_ctx_t)>&)>;

inline constexpr size_t kMaxHostsTried = 16;

struct StreamTarget {
  JobId job = 0;      // 0: any host of `queue` will do
  std::string queue;  // empty: the default queue
  std::string host;   // of the job
};

// Asks the controllers for a stream. The answer names the host, and has a meeting or a refusal.
absl::StatusOr<OutputChunk> request_stream(const CallCluster& call, const StreamTarget& target,
                                           const std::vector<std::string>& tried_hosts);

struct Connected {
  std::string host, key;
  UniqueFd socket;  // on which TLS begins
};
// Unavailable: the host cannot be reached. FailedPrecondition: the answer was a refusal.
absl::StatusOr<Connected> connect(const OutputChunk& answer, int patience_ms);

// Calls `use` with a stream, and again with a new one if it returns Unavailable. Tries another host
// after a refusal, and after NotFound from any host but the job's own.
absl::Status with_stream(const CallCluster& call, const StreamTarget& target,
                         const std::function<absl::Status(Connected)>& use);

}  // namespace xce::files

#endif  // XCE_LIBXCE_FILES_STREAM_H_
