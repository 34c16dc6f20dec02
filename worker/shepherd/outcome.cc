#include "worker/shepherd/outcome.h"

#include <signal.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <cstring>
#include <utility>

#include "libxce/base/detached.h"

namespace xce::worker {
namespace {

constexpr char kNotOpened[] =
    "the job never started because it got stuck opening its input or output file (check for a FIFO "
    "with no reader or an unreachable file server)";
constexpr char kNoSessionYet[] =
    "the job never started because it got stuck opening its PAM session, input file or output file "
    "(check for a hung PAM module, a FIFO with no reader or an unreachable file server)";

// "" or, when the file system of that output file is full, "cannot write FILE: No space left on
// device". `root`: for a writer who may use what is reserved for root.
std::string full_disk_message(const std::string& file, bool root) {
  struct statvfs fs;
  if (file.empty() || statvfs(file.c_str(), &fs) != 0) return "";
  if (fs.f_blocks == 0 || (root ? fs.f_bfree : fs.f_bavail) > 0)
    return "";  // devices such as /dev/null have no blocks at all
  return "cannot write " + file +
         ": No space left on device; free some disk space or submit with another output file";
}

// A file server that is away does not keep the job from its end.
std::string full_disk(const ShepherdSpec& spec, const std::string& out, const std::string& err) {
  if (out == "/dev/null" && err == out) return "";
  const bool root = spec.run_as ? spec.uid == 0 : geteuid() == 0;
  return call_within(std::chrono::seconds(1),
                     [out, err, root] {
                       const std::string full = full_disk_message(out, root);
                       return full.empty() && err != out ? full_disk_message(err, root) : full;
                     })
      .value_or("");
}

void set(Why why, std::string message, StatusExit* exit) {
  exit->why = static_cast<uint32_t>(why);
  exit->message = std::move(message);
}

void add(const std::string& words, std::string* message) {
  if (!message->empty()) *message += "; ";
  *message += words;
}

// The outcome and its words, once exit code and signal are known.
void decide(const ShepherdSpec& spec, const Course& course, const JobCgroup& cgroup,
            const std::string& out, const std::string& err, StatusExit* exit) {
  if (course.lost != nullptr) {
    exit->outcome = "LOST";
    set(Why::kHostLost, course.lost, exit);
  } else if (course.timed_out) {
    exit->outcome = "TIMEOUT";
    set(Why::kTimeLimit,
        "ended at its time limit of " + std::to_string(spec.job.spec.time_limit_s) + " s", exit);
  } else if (course.over_memory ||
             (!course.killed && cgroup.killed_for_memory() &&
              (spec.job.spec.step == nullptr || exit->exit_signal == SIGKILL))) {
    exit->outcome = "FAILED";
    set(Why::kMemory,
        !course.over_memory && cgroup.host_ran_out_of_memory()
            ? "killed because host " + spec.host + " ran out of memory"
            : "used more than its " + std::to_string(spec.job.spec.memory_mb) +
                  " MiB of memory; request more with --memory",
        exit);
  } else if (course.over_processes) {
    exit->outcome = "FAILED";
    set(Why::kProcesses,
        "exceeded this host's limit of " + std::to_string(spec.max_processes) +
            " processes per job",
        exit);
  } else if (course.killed ||
             (course.user_signal != 0 && exit->exit_signal == course.user_signal)) {
    exit->outcome = "KILLED";
  } else if (const std::string full = full_disk(spec, out, err); !full.empty()) {
    exit->outcome = "FAILED";
    set(Why::kExitCode, full, exit);
  } else {
    exit->outcome = exit->exit_code == 0 ? "COMPLETED" : "FAILED";
    if (exit->exit_signal != 0) {
      set(Why::kSignal,
          "ended by signal " + std::to_string(exit->exit_signal) + " (" +
              strsignal(static_cast<int>(exit->exit_signal)) + ")",
          exit);
    } else if (exit->exit_code != 0) {
      set(Why::kExitCode, "", exit);
    }
    if (exit->exit_code != 0 && cgroup.refused_a_process())
      add("the job reached this host's limit of " + std::to_string(spec.max_processes) +
              " processes per job",
          &exit->message);
  }
}

}  // namespace

void tell_outcome(const ShepherdSpec& spec, const Course& course, const JobCgroup& cgroup,
                  const std::string& stdout_file, const std::string& stderr_file,
                  StatusExit* exit) {
  if (WIFSIGNALED(course.wait_status)) {
    exit->exit_signal = static_cast<uint32_t>(WTERMSIG(course.wait_status));
    exit->exit_code = 128 + WTERMSIG(course.wait_status);
  } else {
    exit->exit_code = WEXITSTATUS(course.wait_status);
  }
  decide(spec, course, cgroup, stdout_file, stderr_file, exit);
  if (!course.opened) add(spec.pam_service.empty() ? kNotOpened : kNoSessionYet, &exit->message);
  if (course.stuck) add("some of the job's processes could not be killed", &exit->message);
}

}  // namespace xce::worker
