// xce config export|diff|apply: the cluster's queues, accounts, QOS, licenses, limits,
// reservations and pools as one file.
#include <unistd.h>

#include <algorithm>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "cli/commands/admin/maintenance_windows.h"
#include "cli/commands/config/config_file.h"
#include "cli/commands/config/config_session.h"
#include "cli/commands/config/plan.h"
#include "cli/commands/settings/setting_reference.h"
#include "common/base/files.h"
#include "common/base/json_parse.h"
#include "common/calendar/zone_files.h"
#include "frontend/session/unstarted_hosts.h"
#include "model/codes/coded_status.h"
#include "model/codes/rules.h"
#include "model/configuration/records.h"
#include "model/review/likely_mistakes.h"
#include "model/text/plain_text.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr size_t kMaxConfigFileBytes = size_t{16} << 20;
constexpr int kMaxApplyAttempts = 10;

struct ConfigOptions {
  std::string path;
  bool prune = false, prune_users = false, dry_run = false, exit_code = false, quiet = false;
};

absl::StatusOr<ConfigFile> load_config_file(const std::string& path) {
  const bool is_stdin = path == "-";
  const auto text = read_whole_file(is_stdin ? "/dev/stdin" : path, kMaxConfigFileBytes);
  if (!text.ok()) return absl::InvalidArgumentError(text.status().message());
  const std::string name = is_stdin ? "(standard input)" : path;
  ASSIGN_OR_RETURN(const std::string plain, plain_text(name, *text));
  ASSIGN_OR_RETURN(ConfigFile file, read_config_file(name, plain));
  for (Reservation& reservation : file.configuration.reservations) {
    const std::optional<std::string> rule = zone_rule_of(reservation.time_zone);
    if (!rule)
      return absl::InvalidArgumentError(
          absl::StrCat(file.where(record_key(reservation), "time_zone"), ": ",
                       code::kInvalidTimeZone(reservation.time_zone).text()));
    reservation.time_zone = *rule;
  }
  return file;
}

absl::StatusOr<ConfigPage> read_configuration(Session& session) {
  return session.read<ConfigPage>("cannot read the configuration", client::configuration);
}

absl::StatusOr<ConfigPlan> make_plan(Session& session, const ConfigFile& file,
                                     const ConfigOptions& options) {
  ASSIGN_OR_RETURN(const ConfigPage cluster, read_configuration(session));
  ASSIGN_OR_RETURN(const int64_t now_ms, session.now_ms());
  ASSIGN_OR_RETURN(ConfigPlan plan,
                   plan_config_change(cluster, file, options.prune, now_ms, options.prune_users));
  if (plan.differences.empty() || options.quiet) return plan;
  KnownSite site;
  if (plan.change.put.pools.empty()) {  // the hosts of the file's new pools are not known yet
    ASSIGN_OR_RETURN(site.hosts, read_possible_hosts(session));
  }
  for (const LikelyMistake& mistake : likely_mistakes(plan.change.put, site))
    plan.notes.push_back(absl::StrCat(file.where(mistake.record, mistake.key), ": ", mistake.text));
  for (std::string& note : jobs_in_maintenance(session, plan.change.put.reservations))
    plan.notes.push_back(std::move(note));
  return plan;
}

// ---- output

Json toml_as_json(const std::string& text) {
  std::ostringstream json;
  json << toml::json_formatter(parse_toml(text));
  return Json(parse_json<nlohmann::json>(json.str()));
}

Json keys_json(const WrittenKeys& keys) {
  Json values = Json::object();
  for (const auto& [key, value] : keys) values[key] = value;
  return values;
}

Json plan_json(const ConfigPlan& plan, bool applied) {
  constexpr const char* kActions[] = {"add", "change", "remove"};  // by ConfigDifference::Kind
  Json changes = Json::array();
  for (const ConfigDifference& difference : plan.differences)
    changes.push_back({{"action", kActions[difference.kind]},
                       {"record", difference.record},
                       {"before", keys_json(difference.before)},
                       {"after", keys_json(difference.after)}});
  return {{"changes", changes}, {"kept", plan.kept}, {"applied", applied}};
}

std::string kept_note(const std::vector<std::string>& kept) {
  constexpr size_t kShown = 5;
  std::string names;
  for (size_t i = 0; i < std::min(kept.size(), kShown); ++i)
    absl::StrAppend(&names, i == 0 ? "" : ", ", printable(kept[i]));
  if (kept.size() > kShown) absl::StrAppend(&names, " and ", kept.size() - kShown, " more");
  return absl::StrCat("not in the file, and kept without --prune: ", names);
}

std::string plan_summary(const ConfigPlan& plan, bool applied) {
  if (plan.differences.empty()) return "No changes\n";
  size_t counts[3] = {};
  for (const ConfigDifference& difference : plan.differences) ++counts[difference.kind];
  return absl::StrCat(counts[ConfigDifference::kAdd], applied ? " added, " : " to add, ",
                      counts[ConfigDifference::kChange], applied ? " changed, " : " to change, ",
                      counts[ConfigDifference::kRemove], applied ? " removed\n" : " to remove\n");
}

void show_plan(const Context& context, const ConfigOptions& options, const ConfigPlan& plan,
               bool applied) {
  if (context.json)
    print_json(plan_json(plan, applied));
  else if (!options.quiet)
    print(differences_text(plan.differences) + plan_summary(plan, applied));
  if (options.quiet) return;
  for (const std::string& note : plan.notes) complain(printable(note));
  if (!plan.kept.empty() && !context.json) complain(kept_note(plan.kept));
}

// ---- commands

absl::StatusOr<int> run_config_export(const Context& context) {
  ASSIGN_OR_RETURN(const auto session, open_for_config(context));
  ASSIGN_OR_RETURN(ConfigPage cluster, read_configuration(*session));
  ASSIGN_OR_RETURN(const int64_t now_ms, session->now_ms());
  ASSIGN_OR_RETURN(const std::string text,
                   write_config_file(exported_part(std::move(cluster.configuration), now_ms)));
  if (context.json)
    print_json(toml_as_json(text));
  else
    print(text);
  return kOk;
}

absl::StatusOr<int> run_config_diff(const Context& context, const ConfigOptions& options) {
  ASSIGN_OR_RETURN(const ConfigFile file, load_config_file(options.path));
  ASSIGN_OR_RETURN(const auto session, open_for_config(context));
  ASSIGN_OR_RETURN(const ConfigPlan plan, make_plan(*session, file, options));
  show_plan(context, options, plan, /*applied=*/false);
  return options.exit_code && !plan.differences.empty() ? kFailure : kOk;
}

// Aborted: the configuration has changed since the plan was made.
absl::Status send_change(Session& session, const ConfigFile& file, const ConfigChange& change) {
  RETURN_IF_ERROR(check_change_size(file, change));
  uint32_t refused_item = 0;
  absl::Status status = session
                            .call("cannot apply the configuration",
                                  [&](xcecli_ctx_t ctx) {
                                    return client::change_configuration(ctx, change, &refused_item);
                                  })
                            .status();
  const std::string record = record_at(change, refused_item);
  if (status.ok() || record.empty()) return status;
  const std::string text =
      absl::StrCat(file.where(record), ": ", printable(record), ": ", status.message());
  return coded_status(absl::StatusCode::kInvalidArgument, coded_text_of(status).with_text(text));
}

absl::StatusOr<int> run_config_apply(const Context& context, const ConfigOptions& options) {
  ASSIGN_OR_RETURN(const ConfigFile file, load_config_file(options.path));
  ASSIGN_OR_RETURN(const auto session, open_for_config(context));
  for (int attempt = 1;; ++attempt) {
    ASSIGN_OR_RETURN(ConfigPlan plan, make_plan(*session, file, options));
    plan.change.check_only = options.dry_run;
    const absl::Status status =
        plan.differences.empty() ? absl::OkStatus() : send_change(*session, file, plan.change);
    if (absl::IsAborted(status) && attempt < kMaxApplyAttempts) continue;
    RETURN_IF_ERROR(status);
    show_plan(context, options, plan, /*applied=*/!options.dry_run);
    return kOk;
  }
}

void add_config_options(CLI::App* app, ConfigOptions* options) {
  app->add_option("FILE", options->path, "the configuration file, or - for standard input")
      ->required();
  app->add_flag("--prune", options->prune, "also remove everything that is not in the file");
  app->add_flag("--prune-users", options->prune_users,
                "also remove the users of the file's accounts that it does not list; unlike "
                "--prune, keep reservations and all other records");
  app->add_flag("--quiet", options->quiet, "print nothing");
}

}  // namespace

void register_config(Registry* registry) {
  Command& config = registry->add(
      "config", "manage queues, accounts, limits and reservations in a file: export, diff, apply",
      "  xce config export > site.toml\n"
      "  xce config diff site.toml\n"
      "  xce config apply site.toml\n"
      "See docs/admin/configuration.md for the format.");
  config.app->require_subcommand(1);
  registry
      ->add("export", "print the cluster's configuration (administrators only)",
            "  xce config export > site.toml", config.app)
      .run = run_config_export;
  registry
      ->add("keys", "list the keys of queues, accounts, QOS, licenses, reservations and pools",
            "  xce config keys", config.app)
      .run = run_config_keys;

  auto [diff, compared] = registry->add_with<ConfigOptions>(
      "diff", "show what applying a file would change (administrators only)",
      "  xce config diff site.toml\n  xce config diff site.toml --prune --exit-code",
      run_config_diff, config.app);
  add_config_options(diff.app, &compared);
  diff.app->add_flag("--exit-code", compared.exit_code, "exit with 1 if there are differences");

  auto [apply, applied] = registry->add_with<ConfigOptions>(
      "apply", "make all of a file's changes at once, or none of them (administrators only)",
      "  xce config apply site.toml\n  xce config apply site.toml --prune --dry-run",
      run_config_apply, config.app);
  add_config_options(apply.app, &applied);
  apply.app->add_flag("--dry-run", applied.dry_run,
                      "have the controllers check the changes, but do not make them");
}

}  // namespace xce::cli
