#include "worker/shepherd/stop_notice.h"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <array>

#include "common/base/unique_fd.h"
#include "worker/shepherd/mounts.h"
#include "worker/shepherd/start_job.h"

namespace xce::worker {
namespace {

constexpr int kNoticeWaitMs = 200;

const char* slurm_cause(StopCause cause) {
  switch (cause) {
    case StopCause::kNone:
    case StopCause::kCancelled: return "";
    case StopCause::kPreempted: return " DUE TO PREEMPTION";
    case StopCause::kRequeued:
    case StopCause::kHung: return " DUE TO JOB REQUEUE";
    case StopCause::kHostLost: return " DUE TO NODE FAILURE, SEE SLURMCTLD LOG FOR DETAILS";
    case StopCause::kTimeLimit: return " DUE TO TIME LIMIT";
  }
  return "";
}

std::string native_cause(const JobSpec& spec, StopCause cause, const HostFault& fault) {
  switch (cause) {
    case StopCause::kNone:
    case StopCause::kCancelled: return "it was cancelled";
    case StopCause::kPreempted: return "it was preempted";
    case StopCause::kRequeued: return "it was requeued";
    case StopCause::kHung:
      return "it reported no progress for " + std::to_string(spec.recovery->progress_timeout_s) +
             " s";
    case StopCause::kHostLost:
      if (fault.only_gpu) return "a GPU of host " + fault.host + " failed";
      return fault.host.empty() ? "a host was lost" : "host " + fault.host + " was lost";
    case StopCause::kTimeLimit:
      return "it reached its time limit of " + std::to_string(spec.time_limit_s) + " s";
  }
  return "";
}

[[noreturn]] void write_notice(const ShepherdSpec& spec, const std::string& path,
                               const std::string& line) {
  if (!spec.private_tmp.empty() && !enter_private_tmp(spec.private_tmp)) _exit(1);
  if (!become_user(spec)) _exit(1);
  const int fd = open(path.c_str(), O_WRONLY | O_APPEND | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
  _exit(fd >= 0 && write(fd, line.data(), line.size()) >= 0 ? 0 : 1);
}

}  // namespace

std::string stop_notice(const ShepherdSpec& spec, StopCause cause, const HostFault& fault,
                        const std::tm& now) {
  std::array<char, 32> time{};
  std::strftime(time.data(), time.size(), "%Y-%m-%dT%H:%M:%S", &now);
  const std::string id = std::to_string(spec.job.id);
  if (spec.job.spec.options->slurm)
    return "slurmstepd: error: *** JOB " + id + " ON " + spec.host + " CANCELLED AT " +
           time.data() + slurm_cause(cause) + " ***\n";
  return "xce: stopping job " + id + " at " + time.data() + ": " +
         native_cause(spec.job.spec, cause, fault) + "\n";
}

std::string memory_notice(const ShepherdSpec& spec) {
  if (spec.job.spec.options->slurm) return "slurmstepd: error: Exceeded job memory limit\n";
  return "xce: job " + std::to_string(spec.job.id) + " ran out of memory\n";
}

void append_notice(const ShepherdSpec& spec, const std::string& path, const std::string& line) {
  std::array<int, 2> ends{};
  if (path.empty() || path == "/dev/null" || pipe2(ends.data(), O_CLOEXEC) != 0) return;
  const UniqueFd ended(ends[0]);
  UniqueFd held_by_child(ends[1]);
  if (fork() == 0) {
    // The shepherd's descriptors, among them its status file, must not be open in a user's process.
    for (int fd = 0; fd < 256; ++fd)
      if (fd != held_by_child.get()) close(fd);
    write_notice(spec, path, line);
  }
  held_by_child.reset();
  pollfd wait = {ended.get(), POLLIN, 0};
  poll(&wait, 1, kNoticeWaitMs);
}

}  // namespace xce::worker
