// xce cluster slurm-release: which release of Slurm the Slurm commands imitate.
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "common/base/status_macros.h"
#include "frontend/review/review.h"
#include "model/text/words.h"
#include "submission/slurm/release.h"

namespace xce::cli {
namespace {

absl::StatusOr<int> run_slurm_release(const Context& context, const std::string& wanted) {
  if (!wanted.empty()) RETURN_IF_ERROR(slurm::release_named(wanted).status());
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  if (!wanted.empty()) {
    ConfigChange change;
    change.put.slurm_release = wanted;
    const SettingsReview review(*session, /*quiet=*/false);
    RETURN_IF_ERROR(session->write("cannot change the Slurm release", change).status());
    review.report();
  }
  const std::string release = slurm::release_name(
      slurm::release_of_setting(wanted.empty() ? session->slurm_release() : wanted));
  if (context.json)
    print_json(Json{{"slurm_release", release}});
  else
    print(absl::StrCat(wanted.empty() ? "" : "The Slurm commands imitate release ",
                       printable(release), "\n"));
  return kOk;
}

}  // namespace

void register_slurm_release(Registry* registry, CLI::App* cluster) {
  auto [command, release] = registry->add_with<std::string>(
      "slurm-release", "show or choose the release of Slurm that its commands imitate",
      "  xce cluster slurm-release\n  xce cluster slurm-release 25.11", run_slurm_release, cluster);
  command.app->add_option("RELEASE", release,
                          "from 24.11 (the default) to 26.11 (administrators only)");
}

}  // namespace xce::cli
