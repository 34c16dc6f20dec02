#include "slurm/imitated_release.h"

#include <unistd.h>

#include <cstdlib>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/session/terminal.h"
#include "slurm/command.h"

namespace xce::slurm {
namespace {

// Nothing if the variable is unset or empty.
absl::StatusOr<std::optional<Release>> release_of_variable() {
  const char* const text = std::getenv("XCE_SLURM_RELEASE");
  if (text == nullptr || *text == '\0') return std::optional<Release>();
  const absl::StatusOr<Release> release = release_named(text);
  if (release.ok()) return std::optional(*release);
  return absl::InvalidArgumentError(
      absl::StrCat("XCE_SLURM_RELEASE: ", release.status().message()));
}

// The longer wait outlasts a failover, and ends before the notice about a missing primary.
Release release_of_any_cluster() {
  constexpr int kConfiguredClusterMs = 900, kLocalClusterMs = 150;
  const auto masters = cli::find_masters("", cli::config_files());
  const bool is_configured = !masters.ok() || masters->origin != "the default";
  const auto session = connect(is_configured ? kConfiguredClusterMs : kLocalClusterMs);
  if (session.ok()) return release_of_setting((*session)->slurm_release());
  if (is_configured && ::isatty(STDERR_FILENO) == 1)
    cli::complain(
        absl::StrCat("warning: cannot read the cluster's release, so this is the default: ",
                     session.status().message()));
  return {};
}

}  // namespace

absl::StatusOr<Release> imitated_release(cli::Session& session) {
  ASSIGN_OR_RETURN(const std::optional<Release> chosen, release_of_variable());
  return chosen ? *chosen : release_of_setting(session.slurm_release());
}

int print_version() {
  const absl::StatusOr<std::optional<Release>> chosen = release_of_variable();
  if (!chosen.ok()) return complain(std::string(chosen.status().message()));
  cli::print("slurm " + version_text(*chosen ? **chosen : release_of_any_cluster()) + "\n");
  return 0;
}

}  // namespace xce::slurm
