#include "model/container/container_store.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"

namespace xce {
namespace {

// The store's parent is shared with other users, who could have made a directory of that name.
bool is_own_directory(const std::string& dir) {
  struct stat info {};
  return lstat(dir.c_str(), &info) == 0 && S_ISDIR(info.st_mode) && info.st_uid == geteuid();
}

// Root in a container can fill directories that lack the permission for it.
void make_directories_writable(const std::string& top) {
  namespace fs = std::filesystem;
  std::error_code error;
  for (fs::recursive_directory_iterator file(top, error);
       file != fs::recursive_directory_iterator(); file.increment(error)) {
    if (!file->is_symlink(error) && file->is_directory(error))
      fs::permissions(file->path(), fs::perms::owner_all, fs::perm_options::add, error);
  }
}

}  // namespace

absl::Status container_error(const std::string& what, int error) {
  return absl::FailedPreconditionError(absl::StrCat(what, ": ", std::strerror(error)));
}

std::string container_store(const std::string& container_dir) {
  return absl::StrCat(container_dir, "/xce-containers-", geteuid());
}

absl::Status make_own_directory(const std::string& dir) {
  if (mkdir(dir.c_str(), 0700) != 0 && errno != EEXIST)
    return container_error("cannot create " + dir, errno);
  if (is_own_directory(dir)) return absl::OkStatus();
  return absl::PermissionDeniedError(dir + " is not a directory owned by the job's user");
}

std::vector<std::string> container_names(const std::string& store) {
  namespace fs = std::filesystem;
  std::vector<std::string> names;
  if (!is_own_directory(store)) return names;
  std::error_code error;
  for (fs::directory_iterator dir(store, error); dir != fs::directory_iterator();
       dir.increment(error)) {
    const std::string name = dir->path().filename();
    if (name.front() != '.' && fs::is_directory(dir->path() / "rootfs", error))
      names.push_back(name);
  }
  std::sort(names.begin(), names.end());
  return names;
}

absl::StatusOr<UniqueFd> lock_container(const std::string& store, const std::string& name,
                                        bool create) {
  const std::string dir = absl::StrCat(store, "/", name);
  const std::string path = dir + "/lock";
  RETURN_IF_ERROR(make_own_directory(store));
  while (true) {  // again if the container was removed during the wait
    if (create) RETURN_IF_ERROR(make_own_directory(dir));
    UniqueFd lock(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (!lock && errno == ENOENT && !create)
      return absl::NotFoundError("there is no container named " + name);
    struct stat held {};
    struct stat current {};
    if (!lock || flock(lock.get(), LOCK_EX) != 0 || fstat(lock.get(), &held) != 0)
      return container_error("cannot lock " + dir, errno);
    if (stat(path.c_str(), &current) == 0 && current.st_ino == held.st_ino) return lock;
  }
}

absl::Status remove_container(const std::string& store, const std::string& name) {
  const std::string dir = absl::StrCat(store, "/", name);
  std::string removed = store + "/.removed-XXXXXX";
  if (mkdtemp(removed.data()) == nullptr || rename(dir.c_str(), removed.c_str()) != 0)
    return container_error("cannot remove " + dir, errno);
  make_directories_writable(removed);
  std::error_code error;
  std::filesystem::remove_all(removed, error);
  return error ? container_error("cannot remove " + removed, error.value()) : absl::OkStatus();
}

std::vector<std::string> find_programs(const std::string& name, const std::string& dirs) {
  std::vector<std::string> found;
  for (const auto dir : absl::StrSplit(dirs, ':', absl::SkipEmpty())) {
    const std::string path = absl::StrCat(dir, "/", name);
    std::error_code error;
    if (access(path.c_str(), X_OK) == 0 && std::filesystem::is_regular_file(path, error))
      found.push_back(path);
  }
  return found;
}

absl::StatusOr<std::string> find_container_runtime(const std::string& runtime,
                                                   const std::string& path) {
  if (absl::StrContains(runtime, '/')) {
    if (access(runtime.c_str(), X_OK) == 0) return runtime;
  } else if (auto found = find_programs(runtime, path + ":/usr/local/bin:/usr/bin");
             !found.empty()) {
    return found.front();
  }
  return absl::NotFoundError(absl::StrCat(
      "the container runtime ", runtime,
      " was not found; an administrator can install Apptainer or set container_runtime"));
}

}  // namespace xce
