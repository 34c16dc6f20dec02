#include "worker/agent/job_tmp.h"

#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/base/detached.h"
#include "common/base/site_program.h"
#include "worker/common/job_files.h"

namespace xce::worker {
namespace {

constexpr char kElsewhereSuffix[] = ".elsewhere";
constexpr char kDeletingPrefix[] = "deleting.";

// "" if there is no such link.
std::string linked_directory(const std::string& link) {
  std::error_code error;
  return std::filesystem::read_symlink(link, error).string();
}

// A job chooses the depth and size of the tree. rm copes with any, and follows no symbolic link.
void delete_tree_and_link(const std::string& directory, const std::string& link) {
  constexpr std::chrono::hours kLimit{1};
  run_detached([directory, link, kLimit] {
    if (geteuid() != 0) run_site_command({"/bin/chmod", "-R", "u+rwX", directory}, "", {}, kLimit);
    const ProgramEnd end =
        run_site_command({"/bin/rm", "-rf", "--one-file-system", directory}, "", {}, kLimit);
    if (end.failure.empty())
      unlink(link.c_str());
    else
      spdlog::warn("cannot delete {}: {}; will retry when the worker restarts", directory,
                   end.failure);
  });
}

}  // namespace

std::string JobTmp::link_of(const PreparedJob& job) const {
  return absl::StrCat(links_, "/", dir_name(job.job.job, job.job.attempt),
                      job.script_is_elsewhere ? kElsewhereSuffix : "");
}

absl::StatusOr<std::string> JobTmp::create(const PreparedJob& job, const ShepherdSpec& spec) {
  const std::string link = link_of(job);
  if (std::string known = linked_directory(link); !known.empty()) {
    // The job may have deleted it, and another user may then have taken its name.
    struct stat found {};
    if (lstat(known.c_str(), &found) == 0 && S_ISDIR(found.st_mode) &&
        found.st_uid == (spec.run_as ? spec.uid : geteuid()))
      return known;
    unlink(link.c_str());
  }
  std::string path = absl::StrCat(parent_, "/xce-", job.job.job, "-XXXXXX");
  const auto failure = [this] {
    return absl::UnavailableError(absl::StrCat("cannot create the job's TMPDIR in ", parent_, ": ",
                                               std::strerror(errno),
                                               "; start xcecd with a writable TMPDIR"));
  };
  if (mkdtemp(path.data()) == nullptr) return failure();
  const auto add_link = [&] { return symlink(path.c_str(), link.c_str()) == 0; };
  if ((add_link() || (mkdir(links_.c_str(), 0700) == 0 && add_link())) &&
      (!spec.run_as || lchown(path.c_str(), spec.uid, spec.gid) == 0))
    return path;
  absl::Status status = failure();
  rmdir(path.c_str());
  return status;
}

void JobTmp::remove_linked(const std::string& link) const {
  const std::string directory = linked_directory(link);
  if (directory.empty()) return;
  if (rmdir(directory.c_str()) == 0 || errno == ENOENT || errno == ENOTDIR) {
    unlink(link.c_str());
    return;
  }
  const std::string renamed =
      absl::StrCat(links_, "/", kDeletingPrefix, directory.substr(directory.rfind('/') + 1));
  delete_tree_and_link(directory, std::rename(link.c_str(), renamed.c_str()) == 0 ? renamed : link);
}

void JobTmp::remove(Key job) {
  for (const bool script_is_elsewhere : {false, true})
    remove_linked(link_of({job, script_is_elsewhere}));
}

std::vector<PreparedJob> JobTmp::scan() {
  std::vector<PreparedJob> jobs;
  std::error_code error;
  for (const auto& file : std::filesystem::directory_iterator(links_, error)) {
    const std::string whole_name = file.path().filename().string();
    absl::string_view name = whole_name;
    PreparedJob job;
    job.script_is_elsewhere = absl::ConsumeSuffix(&name, kElsewhereSuffix);
    if (absl::StartsWith(name, kDeletingPrefix))
      remove_linked(file.path().string());
    else if (parse_dir_name(std::string(name), &job.job.job, &job.job.attempt))
      jobs.push_back(job);
  }
  return jobs;
}

}  // namespace xce::worker
