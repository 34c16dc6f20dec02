#include "controller/new_data_dir.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "common/base/data_dir.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"
#include "controller/consensus/log/data_dir.h"
#include "controller/consensus/log/file_system.h"

namespace xce {
namespace {

constexpr char kPackagedUser[] = "xce-controller";
constexpr char kLockName[] = "lock";

absl::Status cannot(const char* verb, const std::string& what) {
  return absl::FailedPreconditionError(
      absl::StrCat("cannot ", verb, " ", what, ": ", std::strerror(errno)));
}

// Whether a user could have created a part of the path, as below /tmp, to receive the backup's data.
bool may_be_planted(const std::string& path) {
  std::error_code ignored;
  std::filesystem::path part;
  bool parent_is_open = false;
  for (const std::filesystem::path& name : std::filesystem::absolute(path, ignored)) {
    part /= name;
    struct stat info {};
    if (lstat(part.c_str(), &info) != 0 || (parent_is_open && info.st_uid != 0)) return true;
    parent_is_open = stat(part.c_str(), &info) != 0 || (info.st_mode & S_IWOTH) != 0;
  }
  return false;
}

// systemd does the same when it first starts the controller.
absl::Status create_packaged_dir() {
  const passwd* const user = getpwnam(kPackagedUser);
  if (user == nullptr) return absl::OkStatus();
  const mode_t mask = umask(S_IWGRP | S_IWOTH);  // other daemons use the parent directory
  const bool is_roots = make_data_dir(kPackagedDataDir, controller_data_dir()).empty();
  umask(mask);
  std::vector<std::string> names;
  if (!is_roots || consensus::posix_file_system()->list(kPackagedDataDir, &names) < 0 ||
      std::any_of(names.begin(), names.end(), consensus::is_controller_data))
    return absl::OkStatus();
  return chown(kPackagedDataDir, user->pw_uid, user->pw_gid) == 0
             ? absl::OkStatus()
             : cannot("change the owner of", kPackagedDataDir);
}

absl::Status become_owner(const std::string& path) {
  if (path == kPackagedDataDir) RETURN_IF_ERROR(create_packaged_dir());
  struct stat info {};
  if (stat(path.c_str(), &info) != 0 || info.st_uid == 0 || may_be_planted(path))
    return absl::OkStatus();  // make_data_dir() refuses another user's directory
  const passwd* const user = getpwuid(info.st_uid);
  const gid_t group = user != nullptr ? user->pw_gid : info.st_gid;
  if ((user != nullptr ? initgroups(user->pw_name, group) : setgroups(0, nullptr)) != 0 ||
      setgid(group) != 0 || setuid(info.st_uid) != 0)
    return cannot("become the owner of", path);
  return absl::OkStatus();
}

absl::StatusOr<std::string> move_aside(const std::string& path, std::vector<std::string> names) {
  consensus::FileSystem* const files = consensus::posix_file_system();
  const std::string lock_path = absl::StrCat(path, "/", kLockName);
  const UniqueFd lock(open(lock_path.c_str(), O_RDWR | O_CLOEXEC));
  if (!lock) return cannot("open", lock_path);
  if (files->lock(lock.get()) < 0)
    return absl::FailedPreconditionError(absl::StrCat(
        path, " is in use by a running controller. Stop it first: systemctl stop xce-controller"));
  std::string aside =
      absl::StrCat(path, "/", consensus::kReplacedPrefix,
                   absl::FormatTime("%Y%m%dT%H%M%SZ", absl::Now(), absl::UTCTimeZone()), "-XXXXXX");
  if (mkdtemp(aside.data()) == nullptr) return cannot("create a directory in", path);
  // After an interruption, the lock still marks the directory as a controller's.
  std::partition(names.begin(), names.end(), [](const auto& name) { return name != kLockName; });
  for (const std::string& name : names) {
    const std::string from = absl::StrCat(path, "/", name);
    if (rename(from.c_str(), absl::StrCat(aside, "/", name).c_str()) != 0)
      return cannot("move", from);
  }
  RETURN_IF_ERROR(consensus::sync_directory(files, aside));
  RETURN_IF_ERROR(consensus::sync_directory(files, path));
  return absl::StrCat(
      "Moved the previous data to ", aside,
      ". Keep its audit.jsonl*, and delete the rest once the cluster works again.\n");
}

}  // namespace

DataDirKind controller_data_dir() {
  const std::string replaced = absl::StrCat(consensus::kReplacedPrefix, "*");
  DataDirKind kind;
  kind.title = "a controller's data directory";
  kind.option = "--data-dir";
  kind.marks = {{"identity", "log"}};
  for (const char* name : {"identity", "log", "snapshots", "history", "applying", replaced.c_str()})
    kind.marks.push_back({kLockName, name});
  kind.unmarked = {kLockName, replaced};
  return kind;
}

absl::Status enter_data_dir(const std::string& path) {
  if (geteuid() == 0) RETURN_IF_ERROR(become_owner(path));
  const std::string unsafe = make_data_dir(path, controller_data_dir());
  return unsafe.empty() ? absl::OkStatus() : absl::FailedPreconditionError(unsafe);
}

absl::StatusOr<std::string> make_empty_data_dir(const std::string& path, bool replace) {
  RETURN_IF_ERROR(enter_data_dir(path));
  std::vector<std::string> all, names;
  if (const int error = consensus::posix_file_system()->list(path, &all); error < 0)
    return consensus::file_error(error, "list", path);
  std::copy_if(all.begin(), all.end(), std::back_inserter(names), consensus::is_controller_data);
  if (names.empty()) return "";
  if (std::find(names.begin(), names.end(), kLockName) == names.end())
    return absl::FailedPreconditionError(
        absl::StrCat(path, " is not empty: it contains ", names.front(),
                     ", and is not a controller's data directory. Use another --data-dir"));
  if (!replace)
    return absl::FailedPreconditionError(absl::StrCat(
        path,
        " is not empty: it contains a controller's data. Add --replace-data to move that data "
        "aside, or use another --data-dir"));
  return move_aside(path, std::move(names));
}

}  // namespace xce
