// xce host weight: which hosts jobs prefer.
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "common/base/status_macros.h"
#include "frontend/review/review.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

absl::StatusOr<int> run_host_weight(const Context& context, const HostWeight& wanted) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ConfigChange change;
  change.put.host_weights.push_back(wanted);
  const SettingsReview review(*session, /*quiet=*/false);
  RETURN_IF_ERROR(session->write("cannot change the weight", change).status());
  if (context.json) {
    print_json(Json{{"hosts", wanted.hosts}, {"weight", wanted.weight}});
  } else {
    print(absl::StrCat("The weight of ", printable(wanted.hosts), " is ", wanted.weight, "\n"));
  }
  review.report();
  return kOk;
}

}  // namespace

void register_host_weight(Registry* registry, CLI::App* host) {
  auto [command, wanted] = registry->add_with<HostWeight>(
      "weight", "set the weight of hosts; jobs prefer a lower one (administrators only)",
      "  xce host weight 'big[1-2]' 10", run_host_weight, host);
  command.app->add_option("HOSTS", wanted.hosts, "hosts, which need not have joined")->required();
  command.app->add_option("WEIGHT", wanted.weight, "1, which is the default, or more")->required();
}

}  // namespace xce::cli
