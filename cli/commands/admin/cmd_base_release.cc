// xce cluster base-release: which release's meanings apply where releases conflict. Also
// xce cluster compatibility, its form in 0.6, which covers only the conflicts of 0.4 and 0.5.
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "common/base/status_macros.h"
#include "common/text/words.h"
#include "frontend/review/review.h"
#include "model/meanings/base_release.h"
#include "model/types/compatibility.h"

namespace xce::cli {
namespace {

absl::Status store_base_setting(Session& session, const char* what, BaseSetting setting) {
  ConfigChange change;
  change.put.base_release = setting.release;
  change.put.compatibility = setting.compatibility;
  const auto write = [&change](xcecli_ctx_t ctx) { return client::write(ctx, change); };
  const SettingsReview review(session, /*quiet=*/false);
  RETURN_IF_ERROR(session.call(what, write).status());
  review.report();
  return absl::OkStatus();
}

void print_base_setting(const std::string& value, bool is_changed) {
  print(absl::StrCat(is_changed ? "New jobs and reservations follow release " : "", value, "\n"));
}

absl::StatusOr<int> run_base_release(const Context& context, const std::string& release) {
  std::optional<BaseSetting> value = base_setting_named(release);
  if (!release.empty() && !value) {
    return absl::InvalidArgumentError(
        absl::StrCat("invalid release '", printable(release), "'; expected ", kBaseSettings));
  }
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  if (value) {
    RETURN_IF_ERROR(store_base_setting(*session, "cannot change the base release", *value));
  } else {
    ASSIGN_OR_RETURN(
        value, session->read<BaseSetting>("cannot read the base release", client::base_setting));
  }
  if (context.json) {
    print_json(Json{{"base_release", name_of(value->release)},
                    {"compatibility", name_of(value->compatibility)}});
  } else {
    print_base_setting(text_of(*value), !release.empty());
  }
  return kOk;
}

absl::StatusOr<int> run_compatibility(const Context& context, const std::string& release) {
  std::optional<Compatibility> value = compatibility_named(release);
  if (!release.empty() && !value) {
    return absl::InvalidArgumentError(
        absl::StrCat("invalid release '", printable(release), "'; expected 0.4 or 0.5"));
  }
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  if (value) {
    RETURN_IF_ERROR(store_base_setting(*session, "cannot change the compatibility",
                                       {BaseRelease::kUnset, *value}));
  } else {
    ASSIGN_OR_RETURN(value, session->compatibility());
  }
  if (context.json)
    print_json(Json{{"compatibility", name_of(*value)}});
  else
    print_base_setting(name_of(*value), !release.empty());
  return kOk;
}

}  // namespace

void register_base_release(Registry* registry, CLI::App* cluster) {
  auto [command, release] = registry->add_with<std::string>(
      "base-release", "show or choose the release whose meanings the cluster has",
      "  xce cluster base-release\n  xce cluster base-release 0.6", run_base_release, cluster);
  command.app->add_option("RELEASE", release,
                          absl::StrCat(kBaseSettings, " (administrators only)"));

  auto [older, part] = registry->add_with<std::string>(
      "compatibility", "like base-release, but only for the conflicts of releases 0.4 and 0.5",
      "  xce cluster compatibility\n  xce cluster compatibility 0.5", run_compatibility, cluster);
  older.app->add_option("RELEASE", part, "0.4 or 0.5 (administrators only)");
  older.app->group("");  // hidden
}

}  // namespace xce::cli
