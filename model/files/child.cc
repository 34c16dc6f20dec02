#include "model/files/child.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <filesystem>
#include <system_error>

#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"
#include "model/files/content.h"

namespace xce::files {
namespace {

absl::Status read_from_start(int fd, std::string* bytes) {
  lseek(fd, 0, SEEK_SET);
  return read_pieces(fd, "a program's output", [bytes](std::string_view piece) {
    bytes->append(piece);
    return absl::OkStatus();
  });
}

}  // namespace

absl::StatusOr<pid_t> start_child(const std::vector<std::string>& args,
                                  const std::vector<int>& fds) {
  // With higher numbers, none of them is overwritten before its turn.
  std::vector<UniqueFd> copies;
  for (const int fd : fds) {
    copies.emplace_back(fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, fds.size()));
    if (fd >= 0 && !copies.back()) return file_error("start", args[0]);
  }
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  for (size_t i = 0; i < copies.size(); ++i)
    if (copies[i]) posix_spawn_file_actions_adddup2(&actions, copies[i].get(), static_cast<int>(i));
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
  std::vector<std::string> words = args;
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  pid_t pid = 0;
  const int error = posix_spawnp(&pid, argv[0], &actions, &attributes, argv.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&actions);
  if (error == 0) return pid;
  errno = error;
  return file_error("start", args[0]);
}

absl::StatusOr<ChildEnd> run_child(const std::vector<std::string>& args, const std::string& input,
                                   int socket) {
  const UniqueFd in(memfd_create("input", MFD_CLOEXEC));
  const UniqueFd out(memfd_create("output", MFD_CLOEXEC));
  const UniqueFd errors(memfd_create("errors", MFD_CLOEXEC));
  if (!in || !out || !errors || !write_all(in.get(), input) || lseek(in.get(), 0, SEEK_SET) != 0)
    return file_error("start", args[0]);
  ASSIGN_OR_RETURN(const pid_t pid, start_child(args, {in.get(), out.get(),
                                                       socket < 0 ? errors.get() : -1, socket}));
  int status = 0;
  if (TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) < 0) return file_error("wait for", args[0]);
  ChildEnd end;
  end.exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  RETURN_IF_ERROR(read_from_start(out.get(), &end.output));
  RETURN_IF_ERROR(read_from_start(errors.get(), &end.errors));
  return end;
}

absl::StatusOr<std::string> find_xce_files() {
  std::error_code error;
  const std::string dir = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  for (const char* place :
       {"/../libexec/xce/xce_files", "/xce_files", "/../worker/files/xce_files"})
    if (access((dir + place).c_str(), X_OK) == 0) return dir + place;
  return absl::NotFoundError("xce_files is not installed in " + dir + "/../libexec/xce");
}

}  // namespace xce::files
