// Starts an xce_files for each file stream that the controllers grant (model/files/protocol.h), and
// tells it whether its job runs. Thread-safe.
#ifndef XCE_WORKER_AGENT_FILE_STREAMS_H_
#define XCE_WORKER_AGENT_FILE_STREAMS_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <list>
#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "common/base/unique_fd.h"
#include "model/types/push.h"
#include "worker/agent/job_store.h"

namespace xce::worker {

class FileStreams {
 public:
  struct Options {
    std::string host;
    std::string upload_dir;  // "": in each user's home directory
    uint64_t upload_limit_mb = 0;
    uint32_t upload_days = 0;
    JobSettings jobs;  // a stream has the rights that its user's jobs would have
    std::function<bool(JobId)> is_running;
  };

  explicit FileStreams(Options options);
  ~FileStreams();
  FileStreams(const FileStreams&) = delete;
  FileStreams& operator=(const FileStreams&) = delete;

  // Returns a meeting without an address, or a refusal. It may wait for the name services.
  OutputChunk open(const OutputQuery& query);

 private:
  struct Stream {
    pid_t pid = 0;
    UniqueFd control;
    std::string user;
    JobId job = 0;
    bool job_runs = true;  // as it was last told
    int64_t opened_ms = 0;
  };

  // Adds the user's part of the settings, or returns why this host refuses the user.
  CodedText add_user(const OutputQuery& query, std::vector<std::string>* settings) const;
  absl::Status start(const OutputQuery& query, const std::string& settings, int listener)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void reap() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void watch();

  const Options options_;
  absl::Mutex mutex_;
  absl::CondVar changed_;
  std::list<Stream> streams_ ABSL_GUARDED_BY(mutex_);
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread watcher_;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_FILE_STREAMS_H_
