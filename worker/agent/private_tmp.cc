#include "worker/agent/private_tmp.h"

#include <spdlog/spdlog.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <random>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/detached.h"
#include "common/base/site_program.h"
#include "worker/common/job_files.h"
#include "worker/shepherd/mounts.h"

namespace xce::worker {
namespace {

constexpr char kElsewhereMarker[] = "/elsewhere";
constexpr char kTrashPrefix[] = "xce-trash.";
constexpr std::chrono::hours kDeletionLimit{1};

bool exists(const std::string& path) { return access(path.c_str(), F_OK) == 0; }

bool make_directory(const std::string& path, mode_t mode) {
  return (mkdir(path.c_str(), mode) == 0 || errno == EEXIST) && chmod(path.c_str(), mode) == 0;
}

bool mount_shm(const std::string& dir) {
  const std::string shm = dir + kPrivateShm;
  struct stat outer {};
  struct stat inner {};
  if (mkdir(shm.c_str(), 0700) != 0 && errno != EEXIST) return false;
  if (stat(dir.c_str(), &outer) != 0 || stat(shm.c_str(), &inner) != 0) return false;
  return outer.st_dev != inner.st_dev ||
         mount("tmpfs", shm.c_str(), "tmpfs", MS_NOSUID | MS_NODEV, "mode=1777") == 0;
}

// A job chooses the depth and size of the tree. rm copes with any, and follows no symbolic link.
void delete_in_background(const std::string& path) {
  const bool started = run_detached([path] {
    const ProgramEnd end =
        run_site_command({"/bin/rm", "-rf", "--one-file-system", path}, "", {}, kDeletionLimit);
    if (!end.failure.empty()) spdlog::warn("cannot delete {}: {}", path, end.failure);
  });
  if (!started) spdlog::warn("cannot delete {} now; will retry when the worker restarts", path);
}

}  // namespace

std::string PrivateTmp::dir(Key job) const {
  return parent_.empty() ? "" : absl::StrCat(parent_, "/job.", dir_name(job.job, job.attempt));
}

absl::Status PrivateTmp::create(Key job, bool script_is_elsewhere) {
  if (parent_.empty()) return absl::OkStatus();
  const std::string path = dir(job);
  if (make_directory(path, 0700) &&
      (!script_is_elsewhere || make_directory(path + kElsewhereMarker, 0700)) &&
      make_directory(path + kPrivateTmp, 01777) && mount_shm(path))
    return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("cannot create the job's private /tmp in ", path, ": ", std::strerror(errno)));
}

void PrivateTmp::remove(Key job) {
  const std::string path = dir(job);
  if (parent_.empty() || !exists(path)) return;
  umount2((path + kPrivateShm).c_str(), MNT_DETACH | UMOUNT_NOFOLLOW);  // not mounted after a boot
  const std::string trash = absl::StrCat(parent_, "/", kTrashPrefix, dir_name(job.job, job.attempt),
                                         ".", std::random_device()());
  delete_in_background(std::rename(path.c_str(), trash.c_str()) == 0 ? trash : path);
}

std::vector<PrivateTmp::Entry> PrivateTmp::scan() {
  std::vector<Entry> entries;
  if (parent_.empty()) return entries;
  std::error_code error;
  for (const auto& file : std::filesystem::directory_iterator(parent_, error)) {
    const std::string path = file.path().string(), name = file.path().filename().string();
    Key job;
    if (absl::StartsWith(name, kTrashPrefix)) {
      delete_in_background(path);
    } else if (absl::StartsWith(name, "job.") &&
               parse_dir_name(name.substr(4), &job.job, &job.attempt)) {
      entries.push_back({job, exists(path + kElsewhereMarker)});
    }
  }
  return entries;
}

}  // namespace xce::worker
