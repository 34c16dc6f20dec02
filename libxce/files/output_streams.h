// Reads the output of jobs directly from their hosts, with one file stream per host. If the host of
// a job that does not run is away, another one may have the file. Without a stream, as for another
// user's job, an older worker or behind a firewall, the controllers pass the output on. I/O;
// thread-safe.
#ifndef XCE_LIBXCE_FILES_OUTPUT_STREAMS_H_
#define XCE_LIBXCE_FILES_OUTPUT_STREAMS_H_

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "libxce/files/stream.h"
#include "model/types/job.h"

namespace xce::files {

class OutputStreams {
 public:
  OutputStreams();
  ~OutputStreams();
  OutputStreams(const OutputStreams&) = delete;
  OutputStreams& operator=(const OutputStreams&) = delete;

  // As client::output(), of the attempt that `job` describes. The answer names a host only if that
  // has stood in for the job's.
  absl::StatusOr<OutputChunk> read(const CallCluster& call, const Job& job,
                                   const OutputRequest& request);

 private:
  struct Open;
  struct Reading;
  using Clock = std::chrono::steady_clock;
  // Empty: the controllers must be asked.
  using Outcome = absl::StatusOr<std::optional<OutputChunk>>;

  Outcome read_from_own_host(const Reading& reading);
  Outcome read_from_other_hosts(const Reading& reading);
  // Null: there is none. *host is the one that the controllers have chosen, if any.
  absl::StatusOr<std::unique_ptr<Open>> open(const Reading& reading,
                                             const std::vector<std::string>& tried,
                                             std::string* host);
  // Keeps the stream for later, unless it is broken, which sets *broken.
  std::optional<OutputChunk> read_on(std::unique_ptr<Open> stream, const Reading& reading,
                                     bool* broken = nullptr);
  std::unique_ptr<Open> take(const std::string& host);
  void keep(std::unique_ptr<Open> stream);
  bool is_noted(const std::string& fact);
  void note(const std::string& fact, Clock::duration time);

  std::mutex mutex_;                                        // guards the rest
  std::multimap<std::string, std::unique_ptr<Open>> idle_;  // by host
  std::map<std::string, Clock::time_point> notes_;          // what need not be tried, until when
};

}  // namespace xce::files

#endif  // XCE_LIBXCE_FILES_OUTPUT_STREAMS_H_
