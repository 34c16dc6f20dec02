// xce limits, xce limits set|reset: what one user may have at a time, and what he has.
#include <algorithm>
#include <limits>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "cli/commands/config/sizes.h"
#include "frontend/review/review.h"
#include "common/base/status_macros.h"
#include "model/text/no_limit.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr char kAllUsers[] = "*";

// In the order of the bits of LimitControl::mask.
struct Field {
  const char* name;
  const char* title;
  uint64_t Limits::*value;
};
constexpr Field kFields[] = {{"jobs", "JOBS", &Limits::jobs},
                             {"bytes", "BYTES", &Limits::bytes},
                             {"sessions", "SESSIONS", &Limits::sessions},
                             {"connections", "CONNECTIONS", &Limits::connections},
                             {"watches", "WATCHES", &Limits::watches},
                             {"requests", "REQUESTS/S", &Limits::requests_per_s}};

bool is_bytes(const Field& field) { return field.value == &Limits::bytes; }

std::string amount(const Field& field, uint64_t n) {
  if (!is_bytes(field)) return absl::StrCat(n);
  return n < 1u << 20 ? absl::StrCat((n + 1023) >> 10, "K") : exact_memory_words(n >> 20);
}

// "12 of 10000".
std::string use_words(const Field& field, const LimitUse& use) {
  const uint64_t limit = use.limits.*field.value;
  std::string most = is_bytes(field) ? exact_size_text(limit) : "";
  if (most.empty()) most = limit == 0 ? "any" : amount(field, limit);
  if (field.value == &Limits::requests_per_s) return most;
  return absl::StrCat(amount(field, use.used.*field.value), " of ", most);
}

absl::StatusOr<int> run_list(const Context& context, const std::string& user) {
  std::vector<Column> columns = {{"USER", Align::kLeft, 30}};
  for (const Field& field : kFields) columns.push_back({field.title, Align::kRight});
  return show_list<LimitUse>(
      context, "limits",
      [&](xcecli_ctx_t ctx, std::vector<LimitUse>* out) { return client::limits(ctx, user, out); },
      std::move(columns),
      [](const LimitUse& use) {
        std::vector<Cell> row = {use.user == kAllUsers ? "all together" : use.user};
        for (const Field& field : kFields) row.push_back(use_words(field, use));
        return row;
      });
}

struct LimitOptions {
  LimitControl control{"", {}, 0};
  bool all = false, quiet = false;
};

// "jobs=20000", "bytes=1G", "jobs=none".
absl::Status read_setting(const std::string& text, LimitControl* control) {
  const size_t equals = text.find('=');
  const auto field = std::find_if(std::begin(kFields), std::end(kFields), [&](const Field& one) {
    return text.substr(0, equals) == one.name;
  });
  if (equals == std::string::npos || field == std::end(kFields))
    return absl::InvalidArgumentError(absl::StrCat(
        "'", printable(text), "' is not a valid limit; expected jobs=N, bytes=SIZE, sessions=N, ",
        "connections=N, watches=N or requests=N (the value none removes a limit)"));
  control->mask |= 1u << (field - kFields);
  const std::string value = text.substr(equals + 1);
  if (means_no_limit(value)) return absl::OkStatus();
  uint64_t& limit = control->limits.*field->value;
  if (is_bytes(*field)) {
    ASSIGN_OR_RETURN(limit, parse_size_bytes(value));
  } else {
    ASSIGN_OR_RETURN(limit, parse_number(value, 1, std::numeric_limits<int64_t>::max()));
  }
  return absl::OkStatus();
}

absl::StatusOr<int> run_change(const Context& context, const LimitOptions& options) {
  LimitControl control = options.control;
  const std::string& user = control.user;
  if (options.all) control.user = kAllUsers;
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  const SettingsReview review(*session, options.quiet);
  RETURN_IF_ERROR(session->write("cannot change limits", control).status());
  if (context.json) {
    print_json(Json{{"user", user}});
  } else if (!options.quiet) {
    const std::string whose = options.all    ? "all users together"
                              : user.empty() ? "every user without limits of their own"
                                             : absl::StrCat("user ", printable(user));
    print(absl::StrCat(control.mask == 0 ? "Reset" : "Set", " the limits of ", whose, "\n"));
  }
  review.report();
  return kOk;
}

void add_whose(CLI::App* app, LimitOptions* options) {
  CLI::Option* user =
      add_parsed(app, "--user", &options->control.user, parse_text,
                 "change this user's limits instead of the per-user defaults", "NAME");
  app->add_flag("--all", options->all, "change the combined limits of all users")->excludes(user);
  app->add_flag("--quiet", options->quiet, "print nothing");
}

}  // namespace

void register_limits(Registry* registry) {
  constexpr char kUserHelp[] = "user to show, or '*' for all users (operators and administrators)";
  auto [limits, user] = registry->add_with<std::string>(
      "limits", "show your limits on jobs, connections and requests, and your usage",
      "  xce limits\n"
      "  xce limits ann\n"
      "  xce limits set --user ann jobs=20000 bytes=256M",
      run_list);
  limits.app->add_option("USER", user, kUserHelp);

  auto [show, shown] = registry->add_with<std::string>(
      "show", "the same as 'xce limits'", "  xce limits show ann", run_list, limits.app);
  show.app->add_option("USER", shown, kUserHelp);

  auto [set, changed] =
      registry->add_with<LimitOptions>("set", "change limits (administrators only)",
                                       "  xce limits set jobs=5000\n"
                                       "  xce limits set --user ann jobs=20000 bytes=256M\n"
                                       "  xce limits set --all bytes=4G",
                                       run_change, limits.app);
  add_whose(set.app, &changed);
  const auto read = [control = &changed.control](const std::vector<std::string>& texts) {
    for (const std::string& text : texts)
      if (const auto status = read_setting(text, control); !status.ok())
        throw CLI::ValidationError("LIMIT", std::string(status.message()));
  };
  set.app
      ->add_option_function<std::vector<std::string>>(
          "LIMIT", read,
          "limits to set: jobs=N (a pending array counts as one job), bytes=SIZE (total size of "
          "the stored jobs), sessions=N (client sessions and idempotency keys), connections=N, "
          "watches=N (watched jobs), requests=N (per second); the value none removes a limit")
      ->required();

  auto [reset, restored] =
      registry->add_with<LimitOptions>("reset", "reset limits to their defaults (administrators only)",
                                       "  xce limits reset --user ann", run_change, limits.app);
  add_whose(reset.app, &restored);
}

}  // namespace xce::cli
