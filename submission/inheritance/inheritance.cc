#include "submission/inheritance/inheritance.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/resource_limits.h"
#include "model/codes/coded_status.h"
#include "model/codes/mistakes.h"
#include "model/tags/tags.h"
#include "model/text/given_variables.h"
#include "model/text/variable_list.h"
#include "model/tunnel/login.h"
#include "submission/inheritance/default_variables.h"
#include "submission/inheritance/local_variables.h"

extern char** environ;  // POSIX

namespace xce {
namespace {

// umask(2) can read the mask only by setting it, which other threads would notice.
uint16_t own_umask() {
  std::ifstream status("/proc/thread-self/status");
  for (std::string line; std::getline(status, line);)
    if (absl::StartsWith(line, "Umask:"))
      return static_cast<uint16_t>(std::strtoul(line.c_str() + std::strlen("Umask:"), nullptr, 8));
  const mode_t mask = ::umask(077);
  ::umask(mask);
  return static_cast<uint16_t>(mask);
}

// The jobs that a job submits get its tags from the controllers, and have their own --env.
bool describes_submission(const char* entry) {
  return absl::StartsWith(entry, absl::StrCat(kTagsVariable, "=")) ||
         absl::StartsWith(entry, cli::kGivenVariables);
}

}  // namespace

absl::StatusOr<Inheritance> own_inheritance() {
  std::error_code error;
  Inheritance own;
  own.directory = std::filesystem::current_path(error).string();
  if (error) {
    return coded_status(absl::StatusCode::kInvalidArgument,
                        code::kCurrentDirectoryGone(error.message()));
  }
  for (char** entry = environ; entry != nullptr && *entry != nullptr; ++entry)
    if (std::strchr(*entry, '=') != nullptr && !describes_submission(*entry))
      own.environment.emplace_back(*entry);
  // The worker does so too, but cannot tell a default from the same value in an option.
  drop_inherited_defaults(&own.environment);
  own.umask = own_umask();
  if (const auto account = tunnel::cluster_account()) {
    own.directory = account->home;
    drop_local_variables(&own.environment);
    own.environment.push_back("HOME=" + account->home);
  } else {
    own.limits = own_resource_limits();
  }
  return own;
}

void inherit_directory(const std::string& directory, JobSpec* job) {
  if (job->work_dir.empty()) {
    job->work_dir = directory;
  } else if (job->work_dir[0] != '/' && job->work_dir[0] != '~') {
    job->work_dir = directory + "/" + job->work_dir;
  }
}

void inherit_umask_and_limits(const Inheritance& from, JobSpec* job) {
  if (job->umask == 0) job->umask = kUmaskGiven | from.umask;
  if (!job->options->resource_limits.empty()) return;
  JobOptions options = job->options;
  std::string& limits = options.resource_limits;
  for (const absl::string_view limit : absl::StrSplit(from.limits, ',', absl::SkipEmpty()))
    if (!absl::StartsWith(limit, "MEMLOCK="))
      absl::StrAppend(&limits, limits.empty() ? "" : ",", limit);
  job->options = std::move(options);
}

void inherit(const Inheritance& from, JobSpec* job) {
  inherit_directory(from.directory, job);
  inherit_umask_and_limits(from, job);
  cli::VariableList variables(from.environment);
  for (const std::string& entry : job->body->env.list()) variables.put(entry);
  job->body = std::make_shared<const JobBody>(
      JobBody{job->body->script, job->body->args, std::move(variables).take()});
}

}  // namespace xce
