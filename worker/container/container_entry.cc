#include "worker/container/container_entry.h"

#include <sys/mman.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/base/argv.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"
#include "model/container/container_store.h"
#include "worker/common/process_tree.h"

namespace xce::worker {
namespace {

// The descriptors whose numbers precede the command.
enum EntryDescriptor : size_t { kEntryMounts, kEntryRoot, kEntryChanges, kEntryDescriptors };

void apply_environment_changes(int fd) {
  const std::string text = read_small_file(absl::StrCat("/proc/self/fd/", fd));
  for (const auto change : absl::StrSplit(text, '\0', absl::SkipEmpty())) {
    const size_t end = change.find('=');
    const std::string name(change.substr(0, end));
    if (end == std::string::npos) {
      unsetenv(name.c_str());
    } else {
      setenv(name.c_str(), std::string(change.substr(end + 1)).c_str(), 1);
    }
  }
}

absl::Status enter_and_run(std::vector<std::string> words) {
  std::array<int, kEntryDescriptors> fds{};
  for (size_t i = 0; i < fds.size(); ++i)
    if (words.size() <= fds.size() || !absl::SimpleAtoi(words[i], &fds[i]))
      return absl::InvalidArgumentError("expected three descriptors and a command");
  words.erase(words.begin(), words.begin() + kEntryDescriptors);
  apply_environment_changes(fds[kEntryChanges]);
  RETURN_IF_ERROR(enter_container(fds[kEntryMounts], fds[kEntryRoot]));
  for (const int fd : fds) close(fd);
  execv(words.front().c_str(), argv_of(&words).data());
  return container_error("cannot run " + words.front() + " in the container", errno);
}

}  // namespace

absl::StatusOr<std::vector<std::string>> entry_prefix(const RunningContainer& container,
                                                      const std::vector<std::string>& changes) {
  // Other users can read a command line, and an image's variables may be secret.
  const UniqueFd file(memfd_create("xce-environment", MFD_CLOEXEC));
  if (!file || !write_all(file.get(), absl::StrJoin(changes, std::string(1, '\0'))))
    return container_error("cannot save the container's environment", errno);
  std::error_code error;  // this program may also be xce_pam_session
  const auto dir = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  std::vector<std::string> words = {dir / "xce_shepherd", kEnterContainerCommand};
  for (const int fd : {container.mounts.get(), container.root.get(), file.get()}) {
    const int inherited = dup(fd);
    if (inherited < 0) return container_error("cannot keep the container open", errno);
    words.push_back(std::to_string(inherited));
  }
  return words;
}

int enter_container_main(std::vector<std::string> words) {
  const absl::Status failure = enter_and_run(std::move(words));
  write_all(2, absl::StrCat("FATAL: ", failure.message(), "\n"));
  return 1;
}

}  // namespace xce::worker
