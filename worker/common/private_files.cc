#include "worker/common/private_files.h"

#include <fcntl.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>

namespace xce::worker {
namespace {

// The IDs change only for this thread. With each change, the kernel also clears the thread's
// parent-death signal and the process's dumpable flag, so both are restored.
int open_as(uid_t uid, gid_t gid, const std::string& path) {
  static const int kDumpable = prctl(PR_GET_DUMPABLE);  // before any thread has changed it
  const pid_t parent = getppid();
  int death_signal = 0;
  prctl(PR_GET_PDEATHSIG, &death_signal);

  const int own_gid = setfsgid(gid);
  const int own_uid = setfsuid(uid);
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  setfsuid(own_uid);
  setfsgid(own_gid);

  prctl(PR_SET_DUMPABLE, kDumpable);
  prctl(PR_SET_PDEATHSIG, death_signal);
  if (death_signal != 0 && getppid() != parent) kill(getpid(), death_signal);
  return fd;
}

}  // namespace

int open_private_file(pid_t pid, const std::string& name) {
  const std::string path = "/proc/" + std::to_string(pid) + "/" + name;
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd >= 0 || (errno != EACCES && errno != EPERM) || geteuid() != 0) return fd;
  struct stat file = {};
  if (stat(path.c_str(), &file) != 0 || file.st_uid == 0) return -1;
  return open_as(file.st_uid, file.st_gid, path);
}

}  // namespace xce::worker
