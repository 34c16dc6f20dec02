// Starting the job's first process: fork, the switch to the job's user, files opened, exec, and
// words for whatever goes wrong. For a single-threaded process.
#ifndef XCE_WORKER_SHEPHERD_START_JOB_H_
#define XCE_WORKER_SHEPHERD_START_JOB_H_

#include <poll.h>
#include <sys/types.h>

#include <string>
#include <vector>

#include "worker/shepherd/job_cgroup.h"
#include "worker/common/job_files.h"

namespace xce::worker {

// The job's environment: what was submitted, XCE_... variables, gpus (gpus.h), and PATH where none
// was submitted.
std::vector<std::string> job_environment(const ShepherdSpec& spec, const std::string& job_dir,
                                         bool gpus_ruled);

// Becomes the user of the job for good, with that user's groups, and makes sure of it. On failure
// errno tells.
bool become_user(const ShepherdSpec& spec);

// Where a job reads and writes, absolute.
struct JobPaths {
  std::string in, out, err;
};

// What the job's first process executes.
struct JobCommand {
  std::string program;
  std::vector<std::string> args, env;
  JobPaths paths;
};
JobCommand command_of(const ShepherdSpec& spec, const std::string& job_dir, bool gpus_ruled);

// Settings of the calling process that a job must not inherit.
std::vector<int> changed_signals();  // those that are ignored or caught
bool has_oom_protection();

// What the job's first process needs from its fork to its exec.
struct FirstProcess {
  const ShepherdSpec& spec;
  const std::string job_dir;
  const bool gpus_ruled;                        // by a control group
  std::vector<std::string> cgroup_procs;        // JobCgroup::procs_files, unless it is in them
  const pid_t parent;                           // it ends with that one
  const int socket;                             // to the shepherd
  const bool asks = true;                       // it waits for JobStart::allow() before its exec
  const std::vector<int> signals_to_reset = changed_signals();
  const bool oom_protected = has_oom_protection();
  // Prepared before the fork, because every page that a new process touches costs a fault.
  JobCommand command = command_of(spec, job_dir, gpus_ruled);
};

// For the process itself: enters the control groups, becomes the job's user, opens its files, asks
// for leave, and executes the job's program.
[[noreturn]] void become_job(FirstProcess&& process);
// For xce_pam_session: ends, and the job with it, with PAM's reason (255 bytes of it).
[[noreturn]] void refuse_session(int socket, const std::string& reason);

// The job's first process, from its fork to its exec. It opens a PAM session where one is
// configured (pam_session.cc, which then stays between the shepherd and the job), enters the
// control groups, becomes the job's user and opens the job's files, which may take for ever: a FIFO
// without a reader, a file server that is away. So the caller waits for it beside all else that may
// happen. If the job has a lease, which may have expired meanwhile, the process asks for permission
// before the exec. So do jobs with a PAM session or a container, because the shepherd cannot stop
// those with a plain signal while they start. Other jobs save that round trip.
class JobStart {
 public:
  enum class Step {
    kOpening,  // it is busy with the above
    kAsks,     // everything is open; allow() lets it go on. Only if it has to ask
    kRuns,     // it is the job's program now
    kFailed,   // it ends; error() says why
  };

  // Forks the process. Afterwards pid() is 0 when that failed. With `must_ask`, any job asks.
  JobStart(const ShepherdSpec& spec, const std::string& job_dir, const JobCgroup& cgroup,
           bool must_ask);
  ~JobStart();
  JobStart(const JobStart&) = delete;
  JobStart& operator=(const JobStart&) = delete;

  pid_t pid() const { return pid_; }  // leads a session of its own
  // -1 when look() will have no more news.
  int fd() const { return fd_; }
  // What to poll for such news. The hang-up at the exec is reported without being requested.
  pollfd events() const { return {fd_, static_cast<int16_t>(asks_ ? POLLIN : 0), 0}; }
  Step look();
  void allow();
  bool opened() const { return opened_; }  // its files, as far as look() has seen

  // Of a process that runs, or that failed after having opened them.
  const std::string& stdout_file() const { return stdout_file_; }
  const std::string& stderr_file() const { return stderr_file_; }
  const Rare<OutputStart>& output_start() const { return output_start_; }
  const CodedText& error() const { return error_; }  // what is wrong and what to do about it
  int exit_code() const { return exit_code_; }  // as of a shell: 126 cannot be run, 127 not found
  bool host_at_fault() const { return host_at_fault_; }  // every job would fail here

 private:
  void fail(CodedText error, int exit_code);

  const ShepherdSpec& spec_;
  const bool asks_;
  JobPaths paths_;
  std::string program_;
  pid_t pid_ = 0;
  int fd_ = -1;
  bool opened_ = false, allowed_ = false, host_at_fault_ = false;
  std::string stdout_file_, stderr_file_;
  CodedText error_;
  Rare<OutputStart> output_start_;
  int exit_code_ = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_START_JOB_H_
