#include "cli/commands/backup/backup_directory.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstring>
#include <ctime>
#include <filesystem>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "common/base/crc32c.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"

namespace xce::cli {
namespace {

absl::Status directory_error(const char* verb, const std::string& path, int error = errno) {
  return absl::FailedPreconditionError(
      absl::StrCat("cannot ", verb, " ", path, ": ", std::strerror(error)));
}

std::string utc_stamp() {
  std::timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  std::tm utc{};
  gmtime_r(&now.tv_sec, &utc);
  return absl::StrFormat("%04d%02d%02dT%02d%02d%02d.%03dZ", utc.tm_year + 1900, utc.tm_mon + 1,
                         utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec, now.tv_nsec / 1'000'000);
}

bool has_checksum(const std::string& path, uint32_t expected) {
  const UniqueFd fd(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string buffer(size_t{1} << 20, '\0');
  for (uint32_t crc = 0; fd;) {
    const ssize_t got = read(fd.get(), buffer.data(), buffer.size());
    if (got <= 0) return got == 0 && crc == expected;
    crc = crc32c(crc, {buffer.data(), static_cast<size_t>(got)});
  }
  return false;
}

}  // namespace

BackupDirectory::BackupDirectory(std::string path) : path_(std::move(path)) {
  while (path_.size() > 1 && path_.back() == '/') path_.pop_back();
  std::array<char, 256> name{};
  gethostname(name.data(), name.size() - 1);
  host_ = name.data();
}

std::string BackupDirectory::partial_path() const {
  return path_of(absl::StrCat(partial_prefix(), getpid()));
}

absl::StatusOr<std::vector<std::string>> BackupDirectory::regular_files() const {
  std::vector<std::string> names;
  std::error_code error, ignored;
  for (std::filesystem::directory_iterator at(path_, error), end; !error && at != end;
       at.increment(error)) {
    if (is_regular_file(at->symlink_status(ignored))) names.push_back(at->path().filename());
  }
  if (error) return directory_error("read", path_, error.value());
  return names;
}

absl::Status BackupDirectory::prepare() const {
  std::error_code error;
  std::filesystem::create_directories(path_, error);
  if (error) return directory_error("create the directory", path_, error.value());
  ASSIGN_OR_RETURN(const std::vector<std::string> names, regular_files());
  for (const std::string& name : names) {
    absl::string_view rest = name;
    pid_t writer = 0;
    if (absl::ConsumePrefix(&rest, partial_prefix()) &&
        absl::SimpleAtoi(rest.substr(0, rest.find('.')), &writer) && writer > 0 &&
        kill(writer, 0) != 0 && errno == ESRCH)
      unlink(path_of(name).c_str());
  }
  return absl::OkStatus();
}

absl::Status BackupDirectory::check_room(uint64_t bytes) const {
  struct statvfs disk {};
  if (statvfs(path_.c_str(), &disk) != 0) return directory_error("examine", path_);
  const uint64_t free = uint64_t{disk.f_bavail} * disk.f_frsize;
  const uint64_t reserve =
      std::min(uint64_t{1} << 30, uint64_t{disk.f_blocks} * disk.f_frsize / 20);
  if (disk.f_blocks == 0 || free >= bytes + reserve) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      path_, " has ", free >> 10, " KiB free, but the backup needs ", (bytes >> 10) + 1,
      " KiB and must leave ", reserve >> 10, " KiB; free some space, or use another directory"));
}

absl::StatusOr<BackupName> BackupDirectory::publish(const std::string& cluster, uint64_t index,
                                                    uint32_t crc) const {
  BackupName name{utc_stamp(), backup_series(host_, cluster), index, crc};
  const std::string path = path_of(file_name_of(name));
  if (rename(partial_path().c_str(), path.c_str()) != 0) return directory_error("write", path);
  RETURN_IF_ERROR(sync_directory_of(path));
  return name;
}

absl::StatusOr<Rotation> BackupDirectory::rotate(const BackupName& latest, uint32_t keep) const {
  const auto is_intact = [this](const BackupName& name) {
    return has_checksum(path_of(file_name_of(name)), name.crc);
  };
  if (!is_intact(latest))
    return absl::DataLossError(path_of(file_name_of(latest)) + " differs from what was written");
  ASSIGN_OR_RETURN(const std::vector<std::string> names, regular_files());
  Rotation rotation = plan_rotation(names, latest, keep, is_intact);
  for (const std::string& name : rotation.expired)
    if (unlink(path_of(name).c_str()) != 0 && errno != ENOENT)
      return directory_error("delete the old backup", path_of(name));
  return rotation;
}

absl::StatusOr<std::optional<int64_t>> BackupDirectory::newest_time_s() const {
  std::optional<int64_t> newest;
  if (access(path_.c_str(), F_OK) != 0 && errno == ENOENT) return newest;
  ASSIGN_OR_RETURN(const std::vector<std::string> names, regular_files());
  for (const std::string& name : names) {
    struct stat info {};
    if (parse_backup_name(name) && stat(path_of(name).c_str(), &info) == 0)
      newest = std::max<int64_t>(newest.value_or(0), info.st_mtime);
  }
  return newest;
}

}  // namespace xce::cli
