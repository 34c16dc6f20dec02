// The disk and the processes of a host, as the worker's supervision (supervision.h) uses them. The
// real one is worker/agent/local_host.h; the simulator has another. An implementation makes no
// decisions. Any function may block for as long as a disk does.
//
// PURE. All functions belong to the supervisor's thread, except where noted.
#ifndef XCE_WORKER_LIFECYCLE_JOB_HOST_H_
#define XCE_WORKER_LIFECYCLE_JOB_HOST_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "worker/lifecycle/job_records.h"
#include "worker/lifecycle/lease.h"
#include "worker/lifecycle/lifecycle.h"
#include "worker/lifecycle/prologs.h"
#include "worker/lifecycle/site_programs.h"

namespace xce::worker {

struct StatusWritten {  // a shepherd says so; this event may be lost
  Key key;
};
struct WatchedEnded {  // the process that was passed to JobHost::watch()
  Key key;
};
struct LaunchAnswer {  // to JobHost::ask_for_shepherd()
  Key key;
  int32_t pid = 0;  // of the shepherd; 0: none was started
  bool launched_before = false;
  std::string error;
};
struct LauncherExited {};
struct LaunchesUnblocked {};  // a user lookup or one of the site's programs has finished
using HostEvent =
    std::variant<StatusWritten, WatchedEnded, LaunchAnswer, LauncherExited, LaunchesUnblocked>;

// What a job has of this host. 0: not known.
struct HeldResources {
  uint32_t cpus = 0;
  uint64_t memory_mb = 0;
  const std::set<Key>* lenders = nullptr;  // jobs whose CPUs it may use
};

struct Preparation {
  enum class Result : uint8_t {
    kReady,
    kWait,         // for a user lookup, a prolog or a scan of the GPUs
    kHostFault,    // the host cannot start any job
    kDeviceFault,  // a device that was assigned to this job is missing or faulty
    kRefused,      // the host does not run jobs of this user
  };
  Result result = Result::kReady;
  CodedText message = {};
};

// A job for which an earlier worker process ran the prolog or made a temporary directory.
struct PreparedJob {
  Key job;
  bool script_is_elsewhere = false;
};

// A process that carries the mark of a job of this data directory.
struct JobProcess {
  int32_t pid = 0;
  std::string mark;  // "17.2"
  Key key;           // job 0 if the mark is invalid
};

class JobHost : public SitePrograms {
 public:
  // Creates the data directory's layout and starts the launcher. Before all other calls.
  virtual absl::Status open() = 0;
  // Waits for events, for wake(), or until the time has passed.
  virtual std::vector<HostEvent> wait(int64_t timeout_ms) = 0;
  // From any thread.
  virtual void wake() = 0;
  // Why the health check says that this host should start no jobs, or "".
  virtual std::string site_fault() = 0;
  // See Prologs.
  virtual bool owes_epilog(Key job) = 0;
  virtual std::vector<SiteFailure> take_site_failures() = 0;

  // ---- the lease that the shepherds read
  // Returns what an earlier worker process left. Before the next two.
  virtual std::optional<Lease> read_lease() = 0;
  // Puts it into memory that the shepherds share. It never blocks. From any one thread at a time.
  virtual void share_lease(const Lease& lease) = 0;
  // Writes it to a file, for shepherds without that memory and for the next worker process.
  virtual absl::Status write_lease(const Lease& lease) = 0;

  // ---- job directories (worker/common/job_files.h)
  // Does all that precedes the shepherd: user lookup, prolog, CPU binding, the job's directory.
  // `job` is the attempt itself, or the job of a step.
  virtual Preparation prepare(const Launch& launch, Key job, HeldResources held) = 0;
  // The job could not start. take_launch_repair() is called at regular intervals, and returns true
  // once when what such a job lacked is available again.
  virtual void watch_failed_launch(const JobSpec& /*job*/, const CodedText& /*error*/) {}
  virtual bool take_launch_repair() { return false; }
  // For the environment of the jobs that are prepared from now on.
  virtual void set_cluster_id(uint64_t /*id*/) {}
  // Undoes prepare(), except for the directory.
  virtual void release(Key key) = 0;
  virtual void remove(Key key) = 0;
  virtual std::vector<Key> scan() = 0;
  virtual absl::StatusOr<ShepherdSpec> read_spec(Key key) = 0;
  virtual Status read_status(Key key) = 0;
  // Whether the attempt's status file exists.
  virtual bool launched(Key key) = 0;
  // Whether its shepherd or guard holds the lock of that file.
  virtual bool alive(Key key) = 0;
  // False: the shepherd does not listen yet, or any more.
  virtual bool send(const Order& order) = 0;

  // ---- what an earlier worker process left
  virtual std::vector<PreparedJob> restore_prologs() { return {}; }
  virtual std::vector<PreparedJob> restore_private_tmp() { return {}; }
  virtual void remove_private_tmp(Key /*job*/) {}
  virtual void restore_binding(Key /*key*/, const ShepherdSpec& /*spec*/) {}

  // ---- the launcher
  // Asking twice starts one shepherd. ResourceExhausted: ask again later. Unavailable: the launcher
  // has exited.
  virtual absl::Status ask_for_shepherd(Key key) = 0;
  virtual absl::Status restart_launcher() = 0;
  // To be called at regular intervals. Returns true if it has killed an unresponsive launcher.
  virtual bool kill_silent_launcher() { return false; }

  // ---- processes
  // Asks for WatchedEnded, which comes only if the host can afford it. False: the process is gone.
  virtual bool watch(Key key, int32_t pid) = 0;
  virtual void unwatch(Key key) = 0;
  // Sends SIGTERM to the watched process. False: none is watched.
  virtual bool terminate_watched(Key key) = 0;
  // Whether the shepherd's PID still belongs to the process that wrote this record in this boot.
  virtual bool is_same_shepherd(const StatusStarted& started) = 0;
  // Sends SIGKILL to the Unix session of the job's first process.
  virtual void kill_session(const StatusStarted& started) = 0;
  // Sends SIGKILL to the attempt's cgroups. Returns whether they had any process.
  virtual bool kill_cgroups(Key key) = 0;
  // Records the attempt's processes that SIGKILL has not ended, as a shepherd does when it gives up.
  virtual void note_survivors(Key /*key*/) {}
  // Names such a process for as long as one exists, with the code process_cannot_be_killed.
  virtual CodedText survivors_fault() { return {}; }
  virtual std::vector<JobProcess> job_processes() = 0;
  virtual void kill(const JobProcess& process) = 0;
  // 0: it has no shepherd any more.
  virtual int32_t shepherd_of(const JobProcess& process) = 0;
  virtual void terminate_shepherd(const JobProcess& process, int32_t shepherd) = 0;
  virtual void sleep_ms(int64_t ms) = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_JOB_HOST_H_
