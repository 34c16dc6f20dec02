// xce cluster name: the name that the Slurm commands report, and accept in --clusters.
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "common/base/status_macros.h"
#include "frontend/review/review.h"
#include "libxce/client/operations.h"
#include "model/text/words.h"
#include "model/types/cluster_name.h"

namespace xce::cli {
namespace {

absl::StatusOr<int> run_cluster_name(const Context& context, const std::string& wanted) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  if (!wanted.empty()) {
    ConfigChange change;
    change.put.cluster_name = wanted;
    const SettingsReview review(*session, /*quiet=*/false);
    RETURN_IF_ERROR(session->write("cannot name the cluster", change).status());
    review.report();
  }
  const std::string name =
      cluster_name_of(wanted.empty() ? client::cluster_name(session->ctx()) : wanted);
  if (context.json)
    print_json(Json{{"cluster_name", name}});
  else
    print(absl::StrCat(wanted.empty() ? "" : "The cluster's name is ", printable(name), "\n"));
  return kOk;
}

}  // namespace

void register_cluster_name(Registry* registry, CLI::App* cluster) {
  auto [command, name] = registry->add_with<std::string>(
      "name", "show or choose the name that Slurm's commands report and accept",
      "  xce cluster name\n  xce cluster name lab", run_cluster_name, cluster);
  command.app->add_option("NAME", name, "default: xce (administrators only)");
}

}  // namespace xce::cli
