#include "cli/commands/import/installed_slurm.h"

#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/site_program.h"

namespace xce::cli {
namespace {

std::optional<SiteRelease> ask_for_version(const std::string& program) {
  constexpr std::chrono::milliseconds kLimit(3000);
  // Slurm ignores this variable, and XCE's commands refuse its value.
  std::vector<std::string> env = {"XCE_SLURM_RELEASE=installed"};
  for (const char* const name : {"PATH", "LD_LIBRARY_PATH", "SLURM_CONF"})
    if (const char* const value = std::getenv(name)) env.push_back(absl::StrCat(name, "=", value));
  const ProgramEnd end = run_site_command({program, "-V"}, "", env, kLimit);
  if (end.exit_code != 0) return std::nullopt;
  for (const absl::string_view line : absl::StrSplit(end.output, '\n')) {  // "slurm-wlm 24.11.5"
    const std::string version(line.substr(line.rfind(' ') + 1));
    const std::optional<slurm::Release> release = slurm::nearest_release(version);
    if (release && absl::StartsWith(line, "slurm"))
      return SiteRelease{*release, program + " -V", version};
  }
  return std::nullopt;
}

}  // namespace

std::optional<SiteRelease> find_installed_slurm() {
  const char* const path = std::getenv("PATH");
  const std::vector<std::string> directories =
      absl::StrSplit(absl::StrCat(path == nullptr ? "/usr/bin" : path, ":/usr/sbin"), ':');
  for (const char* const name : {"slurmctld", "sinfo"}) {
    for (const std::string& directory : directories) {
      const std::string program = absl::StrCat(directory, "/", name);
      if (!absl::StartsWith(directory, "/") || ::access(program.c_str(), X_OK) != 0) continue;
      if (std::optional<SiteRelease> found = ask_for_version(program)) return found;
    }
  }
  return std::nullopt;
}

}  // namespace xce::cli
