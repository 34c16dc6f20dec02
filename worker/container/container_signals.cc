#include "worker/container/container_signals.h"

#include <unistd.h>

#include <csignal>
#include <string>

#include "worker/common/process_tree.h"

namespace xce::worker {

bool runtime_must_not_get(pid_t pid, int signal) {
  if (signal == SIGKILL || signal == SIGSTOP || signal == SIGCONT) return false;
  const std::string words = read_small_file("/proc/" + std::to_string(pid) + "/cmdline", 4096);
  const std::string first = words.substr(0, words.find('\0'));
  const std::string name = first.substr(first.rfind('/') + 1);
  return first.rfind("Apptainer runtime parent", 0) == 0 || name == "squashfuse" ||
         name == "squashfuse_ll" || name == "fuse-overlayfs" || name == "fuse2fs";
}

void signal_group_once(pid_t leader, int signal) {
  if (!runtime_must_not_get(leader, signal)) {
    kill(-leader, signal);
    return;
  }
  for (const pid_t pid : descendants(leader))  // the FUSE servers have groups of their own
    signal_process(pid, signal, [&] { return getpgid(pid) == leader; });
}

}  // namespace xce::worker
