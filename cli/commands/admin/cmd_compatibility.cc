// xce cluster compatibility: which release's meanings apply where 0.4 and 0.5 differ.
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "common/base/status_macros.h"
#include "common/text/words.h"
#include "frontend/review/review.h"
#include "model/types/compatibility.h"

namespace xce::cli {
namespace {

absl::StatusOr<int> run_compatibility(const Context& context, const std::string& release) {
  std::optional<Compatibility> value = compatibility_named(release);
  if (!release.empty() && !value)
    return absl::InvalidArgumentError(
        absl::StrCat("invalid release '", printable(release), "'; expected 0.4 or 0.5"));
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  if (value) {
    ConfigChange change;
    change.put.compatibility = *value;
    const auto write = [&change](xcecli_ctx_t ctx) { return client::write(ctx, change); };
    const SettingsReview review(*session, /*quiet=*/false);
    RETURN_IF_ERROR(session->call("cannot change the compatibility", write).status());
    review.report();
  } else {
    ASSIGN_OR_RETURN(value, session->read<Compatibility>("cannot read the compatibility",
                                                         client::compatibility));
  }
  if (context.json)
    print_json(Json{{"compatibility", name_of(*value)}});
  else if (release.empty())
    print(absl::StrCat(name_of(*value), "\n"));
  else
    print(absl::StrCat("New jobs and reservations follow release ", release, "\n"));
  return kOk;
}

}  // namespace

void register_compatibility(Registry* registry, CLI::App* cluster) {
  auto [command, release] = registry->add_with<std::string>(
      "compatibility", "show or choose whose meanings apply where releases 0.4 and 0.5 differ",
      "  xce cluster compatibility\n  xce cluster compatibility 0.5", run_compatibility, cluster);
  command.app->add_option("RELEASE", release, "0.4 or 0.5 (administrators only)");
}

}  // namespace xce::cli
