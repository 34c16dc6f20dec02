// Runs prologs and epilogs so that an interrupted one leaves no process behind.
//
// Each run has a file in DATA/site_runs until its program has exited, or all its processes are
// gone. The file's name is also in the program's environment, and the file names its session. A
// process belongs to the run if it has either, or descends from one that does. Processes that a
// program leaves when it exits, such as a daemon for the job, keep running.
// Thread safe.
#ifndef XCE_WORKER_AGENT_SITE_RUNS_H_
#define XCE_WORKER_AGENT_SITE_RUNS_H_

#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "common/base/site_program.h"

namespace xce::worker {

class SiteRuns {
 public:
  SiteRuns(std::string dir, std::string boot_id)
      : dir_(std::move(dir)), boot_id_(std::move(boot_id)) {}

  // Like run_site_program(), but kills all processes of a program that did not exit normally.
  ProgramEnd run(const std::string& program, std::vector<std::string> env,
                 std::chrono::milliseconds limit, const std::atomic<bool>* stop);
  // Kills the processes of an earlier worker's runs. Call it before the first run().
  void kill_interrupted();
  // A process that SIGKILL has not ended within two seconds and that still exists, or 0.
  pid_t survivor();

 private:
  struct Run {
    std::string mark;
    pid_t session = 0;  // 0: not known
    uint64_t start_ticks = 0;
    uint64_t forks = 0;  // on this machine, until a moment when the session was this run's
  };

  static bool is_marked(const Run& run, pid_t pid);
  static std::vector<pid_t> session_of(const Run& run);
  static std::vector<pid_t> processes_of(const Run& run);
  std::string file_of(const Run& run) const { return dir_ + "/" + run.mark; }
  void write_file(const Run& run) const;
  // Signals the run's processes, and returns one of them. 0: there are none, and its file is gone.
  pid_t kill_once(const Run& run) const;
  void kill_all(const Run& run, std::chrono::steady_clock::time_point until);

  const std::string dir_, boot_id_;
  absl::Mutex mutex_;
  std::vector<Run> surviving_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace xce::worker

#endif  // XCE_WORKER_AGENT_SITE_RUNS_H_
