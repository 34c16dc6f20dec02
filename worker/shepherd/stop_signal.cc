#include "worker/shepherd/stop_signal.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "model/stream/stop_mark.h"
#include "worker/common/proc_field.h"
#include "worker/common/process_tree.h"
#include "worker/container/container_signals.h"

namespace xce::worker {

// The claim is a lock on a directory that only the step's user and root can open, and that
// disappears with the step.
bool StopClaim::take(pid_t step) {
  const std::string path = "/proc/" + std::to_string(step) + "/fd";
  UniqueFd directory(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory) return true;
  if (flock(directory.get(), LOCK_EX | LOCK_NB) != 0) return errno != EWOULDBLOCK;
  lock_ = std::move(directory);
  return true;
}

// A signal to a whole group cannot have a mark, which an srun among the tasks needs.
void stop_task_groups(const std::set<pid_t>& tasks) {
  std::vector<pid_t> members;
  for (const pid_t task : tasks)
    if (!runtime_must_not_get(task, SIGTERM)) members.push_back(task);
  const auto is_member = [&tasks](pid_t pid) { return tasks.count(getpgid(pid)) != 0; };
  for (const pid_t pid : all_pids())
    if (tasks.count(pid) == 0 && is_member(pid)) members.push_back(pid);
  for (const pid_t pid : members) {
    // A task with a terminal may not have created its group yet.
    const auto is_it = [&] { return tasks.count(pid) != 0 || is_member(pid); };
    signal_process(pid, SIGTERM, is_it, stream::kStopMark);
  }
}

bool is_stopped_by_step(pid_t pid, pid_t step) {
  const auto status = [](pid_t of, const char* label) {
    return proc_field(read_small_file("/proc/" + std::to_string(of) + "/status"), label);
  };
  if (status(getpgid(pid), "PPid:") != static_cast<uint64_t>(step)) return false;
  const std::optional<uint64_t> sender = status(step, "Uid:");
  return sender == 0U || sender == status(pid, "Uid:");
}

}  // namespace xce::worker
