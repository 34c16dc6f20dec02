#include "slurm/commands/saved_crontab.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <optional>

#include "absl/strings/str_cat.h"
#include "common/base/files.h"
#include "common/base/new_file.h"
#include "xce/config.h"

namespace xce::slurm {
namespace {

// A program that changes its user often keeps the previous user's HOME.
std::optional<std::string> own_home() {
  const char* const home = std::getenv("HOME");
  struct stat info {};
  if (home == nullptr || ::stat(home, &info) != 0 || !S_ISDIR(info.st_mode) ||
      info.st_uid != ::geteuid()) {
    return std::nullopt;
  }
  return home;
}

std::string saved_crontab_path(const std::string& home, uint64_t cluster_id) {
  return absl::StrCat(home, "/.xce-crontab-", absl::Hex(cluster_id, absl::kZeroPad16));
}

}  // namespace

absl::StatusOr<std::string> read_saved_crontab(uint64_t cluster_id) {
  const std::optional<std::string> home = own_home();
  if (!home) return std::string();
  auto table = read_whole_file(saved_crontab_path(*home, cluster_id), XCE_MAX_SCRIPT_BYTES);
  if (absl::IsNotFound(table.status())) return std::string();
  return table;
}

absl::Status save_crontab(uint64_t cluster_id, const std::string& table) {
  if (const auto saved = read_saved_crontab(cluster_id); saved.ok() && *saved == table) {
    return absl::OkStatus();
  }
  const std::optional<std::string> home = own_home();
  if (!home) return absl::FailedPreconditionError("HOME is not a directory that you own");
  const std::string path = saved_crontab_path(*home, cluster_id);
  absl::Status written = table.empty() ? absl::OkStatus() : write_new_file(path, table, 0600);
  if (!table.empty() && written.ok()) return written;
  // After a failed write, the outdated copy must not pass for the crontab.
  if (::unlink(path.c_str()) == 0 || errno == ENOENT || !written.ok()) return written;
  return absl::FailedPreconditionError(
      absl::StrCat("cannot remove ", path, ": ", std::strerror(errno)));
}

}  // namespace xce::slurm
