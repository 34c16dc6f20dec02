// xce: the tool with which people submit jobs and see what became of them. docs/reference/cli.md describes
// every command.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/arguments.h"
#include "cli/commands.h"
#include "cli/help.h"
#include "cli/suggestions.h"
#include "common/base/flag_values.h"
#include "common/base/status_macros.h"
#include "common/base/usage_errors.h"
#include "common/base/version.h"
#include "frontend/session/exit_code.h"
#include "frontend/session/terminal.h"
#include "model/codes/client.h"
#include "model/codes/coded_status.h"
#include "model/text/parse.h"
#include "model/text/words.h"
#include "submission/native/options.h"
#include "submission/native/pasted_dashes.h"

namespace xce::cli {
namespace {

struct GlobalOptions {
  std::string masters, output = "table";
  int64_t deadline_ms = 0;  // 0: not given
  bool json = false, verbose = false;
  Tls tls;
};

constexpr char kFooter[] =
    "Examples:\n"
    "  xce up                     start a private cluster on this machine\n"
    "  xce submit job.sh          submit a script\n"
    "  xce jobs                   list running and pending jobs\n"
    "  xce job 17                 show the details of a job\n"
    "  xce wait 17                wait for a job and exit with its code\n"
    "  xce logs -f 17             follow its output\n"
    "  xce kill 17                stop it\n"
    "\n"
    "The controllers' addresses come from the first of: --masters, XCE_MASTERS, the masters "
    "setting in ~/.config/xce/config.toml or /etc/xce/xce.toml, and localhost:9990. The TLS files "
    "are found in the same way, for example through --tls-ca, XCE_TLS_CA or the tls_ca setting.\n"
    "Exit codes: 0 ok, 1 failure, 2 usage, 3 not found, 4 permission, 5 no primary, 6 outcome "
    "unknown, 7 wait timeout. 'xce wait' and 'xce run' exit with the job's exit code; for their "
    "own errors, they add 120 to the codes above.";

void add_global_options(CLI::App* app, GlobalOptions* global) {
  app->add_option("--masters", global->masters, "addresses of the controllers")->type_name("HOST:PORT,...");
  app->add_option("--tls-ca", global->tls.ca, "certificate of the cluster's certificate authority")
      ->type_name("FILE");
  app->add_option("--tls-cert", global->tls.cert, "your certificate")->type_name("FILE");
  app->add_option("--tls-key", global->tls.key, "your private key")->type_name("FILE");
  app->add_option("--output", global->output, "output format: table or json")
      ->type_name("FORMAT")
      ->check(one_of({"table", "json"}).description(""));
  app->add_flag("--json", global->json, "the same as --output json");
  add_parsed(
      app, "--deadline", &global->deadline_ms, parse_duration_ms,
      "give up if the cluster does not respond within this time, such as 30 (seconds), 500ms or 2m",
      "TIME");
  app->add_flag("-v,--verbose", global->verbose, "list every connection attempt in error messages");
}

absl::StatusOr<Context> context_of(const GlobalOptions& global, const SplitArguments& split) {
  if (split.command != nullptr && split.command->takes_tail)
    RETURN_IF_ERROR(check_short_name(split.own));
  Context context;
  context.json = global.json || global.output == "json" || split.json;
  context.tail = split.tail;
  const std::vector<std::string> files = config_files(global.masters);
  ASSIGN_OR_RETURN(const auto masters, find_masters(global.masters, files));
  context.connection.masters = masters;
  ASSIGN_OR_RETURN(const auto tls, find_tls(global.tls, files));
  context.connection.tls = tls;
  context.connection.verbose = global.verbose;
  if (global.deadline_ms != 0) {
    context.connection.deadline_ms =
        static_cast<int>(std::min<int64_t>(global.deadline_ms, 1000ll * 1000 * 1000));
    context.connection.deadline_given = true;
  }
  return context;
}

// The innermost command that CLI11 has parsed, or nullptr.
const Command* parsed_command(Registry* registry) {
  const Command* found = nullptr;
  for (const Command& command : registry->commands()) {
    if (command.app->parsed() && command.run) found = &command;
  }
  return found;
}

const Command* command_of(Registry* registry, const CLI::App* app) {
  for (const Command& command : registry->commands()) {
    if (command.app == app) return &command;
  }
  return nullptr;
}

int fail(const absl::Status& status, bool own_codes) {
  std::string text(status.message());
  std::replace(text.begin(), text.end(), '\n', ' ');
  if (!text.empty() && status.code() != absl::StatusCode::kCancelled) complain(text);
  return own_codes ? own_exit_code_of(status) : exit_code_of(status);
}

int usage(const std::string& text, bool own_codes) {
  return fail(absl::InvalidArgumentError(text), own_codes);
}

bool own_codes_early(const SplitArguments& split) {
  if (split.command == nullptr) return false;
  return split.command->own_codes() || std::count(split.own.begin(), split.own.end(), "--wait") > 0;
}

void register_version(Registry* registry) {
  registry->add("version", "print the version of this program", "  xce version").run =
      [](const Context& context) -> absl::StatusOr<int> {
    if (context.json)
      print_json(Json{{"version", std::string(kRelease)}});
    else
      print(version_line("xce") + "\n");
    return kOk;
  };
}

// Registering every option of every command takes as long as a request to the cluster, so a command
// line is first tried with one group. A command that `names` omits still works, only more slowly.
struct CommandGroup {
  void (*add)(Registry*);
  const char* names;
};
constexpr CommandGroup kGroups[] = {
    {register_submit, "submit"},
    {register_run, "run"},
    {register_alloc, "alloc"},
    {register_serve, "serve"},
    {register_jobs, "jobs job"},
    {register_top, "top"},
    {register_history, "history"},
    {register_wait, "wait"},
    {register_why, "why"},
    {register_logs, "logs"},
    {register_cp, "cp"},
    {register_control, "kill hold release suspend resume modify"},
    {register_requeue, "requeue"},
    {register_checkpoint, "checkpoint progress"},
    {register_queues, "queues queue"},
    {register_reservations, "reservation"},
    {register_limits, "limits"},
    {register_policies, "account qos license"},
    {register_report, "report"},
    {register_ledger, "ledger"},
    {register_audit, "audit"},
    {register_blocking, "block unblock"},
    {register_config, "config"},
    {register_import, "import"},
    {register_cluster, "hosts drain undrain host cluster role"},
    {register_pools, "pools pool"},
    {register_topology, "topology"},
    {register_pki, "pki join"},
    {register_login, "login logout"},
    {register_ssh, "ssh"},
    {register_tokens, "token"},
    {register_up, "up"},
    {register_down, "down"},
    {register_version, "version"},
    {register_setup, "setup"},
    {register_doctor, "doctor"},
    {register_codes, "codes"}};

// The group of the first word that names a command, or nullptr.
const CommandGroup* likely_group(const std::vector<std::string>& args) {
  for (const std::string& word : args)
    for (const CommandGroup& group : kGroups)
      for (const absl::string_view name : absl::StrSplit(group.names, ' '))
        if (name == word) return &group;
  return nullptr;
}

// The error's own code, or else the generic one of its kind, if there is one.
CodedText reason_of(const absl::Status& error) {
  CodedText own = coded_text_of(error);
  if (!own.code().empty()) return own;
  switch (error.code()) {
    case absl::StatusCode::kInvalidArgument: return code::kGenericInvalidArgument();
    case absl::StatusCode::kFailedPrecondition: return code::kGenericInvalid();
    case absl::StatusCode::kNotFound: return code::kGenericNoent();
    case absl::StatusCode::kPermissionDenied: return code::kGenericPerm();
    case absl::StatusCode::kUnauthenticated: return code::kGenericAuth();
    case absl::StatusCode::kUnavailable: return code::kGenericConnectionError();
    case absl::StatusCode::kUnknown: return code::kGenericOutcomeUnknown();
    default: return own;
  }
}

// On standard error, because programs take any JSON on standard output for a result.
void print_json_error(const absl::Status& error) {
  if (error.message().empty() || absl::IsCancelled(error)) return;
  Json json = {{"message", std::string(error.message())}};
  write_code("reason", reason_of(error), &json);
  write_all(2, json_text(json) + "\n");
}

int run_command(const Command& command, const GlobalOptions& global, const SplitArguments& split) {
  const auto context = context_of(global, split);
  if (!context.ok()) return fail(context.status(), command.own_codes());
  const absl::StatusOr<int> code = command.run(*context);
  if (code.ok()) return *code;
  const absl::Status error = with_suggestion(code.status(), context->connection);
  const int exit_code = fail(error, command.own_codes());
  if (context->json) print_json_error(error);
  return exit_code;
}

// Returns nullopt, and runs nothing, unless `args` is a valid command of this group. Help and usage
// errors need all groups.
std::optional<int> run_in_group(const CommandGroup& group, const std::vector<std::string>& args) {
  CLI::App app("", "xce");
  GlobalOptions global;
  Registry registry(&app);
  group.add(&registry);
  add_global_options(&app, &global);
  app.allow_extras();
  const SplitArguments split = split_arguments(args, &registry);
  if (split.command == nullptr) return std::nullopt;
  try {
    app.parse(std::vector<std::string>(split.own.rbegin(), split.own.rend()));
  } catch (const CLI::ParseError&) {
    return std::nullopt;
  }
  const Command* command = parsed_command(&registry);
  if (command == nullptr || !app.remaining(true).empty()) return std::nullopt;
  return run_command(*command, global, split);
}

int run_main(std::vector<std::string> args) {
  if (args.size() == 1 && args[0] == "--version") {  // without building every command
    print(version_line("xce") + "\n");
    return kOk;
  }
  if (const CommandGroup* group = likely_group(args))
    if (const std::optional<int> code = run_in_group(*group, args)) return *code;
  CLI::App app("Submit and manage jobs on an XCE cluster.", "xce");
  GlobalOptions global;
  use_wrapped_help(&app);
  Registry registry(&app);
  for (const CommandGroup& group : kGroups) group.add(&registry);
  add_global_options(&app, &global);
  app.set_version_flag("--version", version_line("xce"));
  app.footer(kFooter);
  app.allow_extras();

  if (args.size() == 2 && args[0] == "help" && (args[1] == "all" || args[1] == "admin")) {
    print(args[1] == "all" ? full_help(app) : admin_help(app));
    return kOk;
  }
  if (!args.empty() && args[0] == "help") {  // xce help submit
    args.erase(args.begin());
    args.push_back("--help");
  }
  const SplitArguments split = split_arguments(args, &registry);
  if (split.own.empty()) {
    print(first_help(app));
    return kUsage;
  }
  std::vector<std::string> words(split.own.rbegin(),
                                 split.own.rend());  // CLI11 takes them from the back
  try {
    app.parse(words);
  } catch (const CLI::CallForHelp&) {
    const bool is_root = innermost_parsed(&app) == &app;
    const std::string unknown = is_root ? unknown_words(app.remaining(), nullptr, &registry) : "";
    if (!unknown.empty()) return usage(unknown, false);
    print(is_root ? first_help(app) : app.help());
    return kOk;
  } catch (const CLI::CallForVersion& version) {
    print(absl::StrCat(version.what(), "\n"));
    return kOk;
  } catch (const CLI::ParseError& error) {
    const std::string name = name_of_parsed(&app);
    std::string text =
        absl::StrCat(explain_parse_error(error, *innermost_parsed(&app), split.own.back()),
                     "; see '", name, " --help'");
    // The value of an unknown option is taken for an argument, which then seems to be the mistake.
    const Command* group = command_of(&registry, innermost_parsed(&app));
    const std::string unknown = unknown_words(app.remaining(true), group, &registry);
    if (!unknown.empty()) text = unknown;
    for (const std::string& word : split.own) {
      // The word may be a valid value, so the error itself stays.
      if (const std::string dash = pasted_dash_advice(word); text.find(dash) == std::string::npos)
        absl::StrAppend(&text, "; check '", printable(word), "'", dash);
    }
    return usage(text, own_codes_early(split));
  }
  const Command* command = parsed_command(&registry);
  const std::string unknown = unknown_words(
      app.remaining(true), command_of(&registry, innermost_parsed(&app)), &registry);
  if (!unknown.empty()) return usage(unknown, own_codes_early(split));
  if (command == nullptr) return usage("missing command; see 'xce --help'", false);
  return run_command(*command, global, split);
}

}  // namespace
}  // namespace xce::cli

int main(int argc, char** argv) {
  xce::cli::install_signal_handlers();
  return xce::cli::run_main({argv + 1, argv + argc});
}
