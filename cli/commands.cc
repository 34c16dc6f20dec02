#include "cli/commands.h"

#include <pwd.h>
#include <unistd.h>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "common/base/status_macros.h"
#include "model/codes/coded_status.h"
#include "model/codes/pools.h"
#include "model/codes/reasons.h"
#include "model/text/words.h"
#include "model/tunnel/login.h"

namespace xce::cli {

Command& Registry::add(const std::string& name, const std::string& help,
                       const std::string& examples, CLI::App* parent) {
  commands_.emplace_back();
  Command& command = commands_.back();
  command.app = (parent == nullptr ? root_ : parent)->add_subcommand(name, help);
  // Otherwise 'xce reservation kill' would be read as two commands.
  root_->require_subcommand(0, 1);
  command.app->fallthrough();
  command.app->allow_extras();
  command.app->footer(
      "Examples:\n" + examples +
      "\n\nCommon options: --masters, --output json, --deadline, --verbose");
  return command;
}

std::string local_time(int64_t ms, const char* format) {
  return absl::FormatTime(format, absl::FromUnixMillis(ms), absl::LocalTimeZone());
}

void print_json(const Json& json) { print(json_text(json, ::isatty(1) == 1) + "\n"); }

absl::StatusOr<std::string> parse_text(const std::string& text) {
  if (text.empty()) return absl::InvalidArgumentError("must not be empty");
  return text;
}

absl::StatusOr<std::vector<std::string>> parse_names(const std::string& text) {
  std::vector<std::string> names = split_commas(text);
  if (names.empty()) return absl::InvalidArgumentError("must not be empty");
  return names;
}

CLI::Option* add_job_refs(CLI::App* app, std::vector<JobRef>* refs, const char* help) {
  const auto advice = [app](const std::string& text) -> const char* {
    const bool is_word = !text.empty() && !absl::ascii_isdigit(text[0]);
    if (!is_word || app->get_option_no_throw("--mine") == nullptr) return "";
    return "; select all your jobs with --mine, or some with --name NAME";
  };
  const auto read = [refs, advice](const std::vector<std::string>& texts) {
    for (const std::string& text : texts) {
      auto ref = parse_job_ref(text);
      if (!ref.ok()) throw CLI::ValidationError("ID", absl::StrCat(ref.status().message(), advice(text)));
      refs->push_back(*std::move(ref));
    }
  };
  return app->add_option_function<std::vector<std::string>>("ID", read, help)->type_name("");
}

absl::StatusOr<int> change_each(const Context& context, const char* key,
                                const std::vector<std::string>& names, bool quiet,
                                const std::function<Change(const std::string& name)>& change) {
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  return change_each(context, *session, key, names, quiet, change);
}

absl::StatusOr<int> change_each(const Context& context, Session& session, const char* key,
                                const std::vector<std::string>& names, bool quiet,
                                const std::function<Change(const std::string& name)>& change) {
  absl::Status last;
  std::vector<std::string> changed;
  for (const std::string& name : names) {
    Change one = change(name);
    Result result;
    auto rc = session.call("cannot " + one.what,
                           [&](xcecli_ctx_t ctx) { return client::write(ctx, one.op, &result); });
    if (rc.ok() && result.message.is(code::kHostStaysOutOfService))
      rc = coded_status(absl::StatusCode::kFailedPrecondition, result.message);
    else if (rc.ok() && result.message.is(code::kPoolHostIsBeingRemoved))
      one.done = printable(result.message.text());
    else if (rc.ok() && !result.message.empty())
      complain(printable(result.message.text()));
    if (rc.ok()) {
      changed.push_back(name);
      if (!context.json && !quiet) print(one.done + "\n");
      continue;
    }
    keep_failure(rc.status(), &last);
  }
  if (context.json) print_json(Json{{key, changed}});
  if (!last.ok()) return last;
  return kOk;
}

std::string user_name() {
  if (const auto account = tunnel::cluster_account()) return account->name;
  const passwd* entry = getpwuid(geteuid());
  return entry != nullptr ? entry->pw_name : absl::StrCat(geteuid());
}

}  // namespace xce::cli
