// xce login: prints a token, or connects this machine to a cluster's API server. xce logout.
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "cli/commands/setup/daemons.h"
#include "common/base/argv.h"
#include "frontend/session/login.h"
#include "frontend/session/token_record.h"
#include "model/tunnel/login.h"

namespace xce::cli {
namespace {

struct LoginOptions {
  uint32_t hours = 0;  // 0: the default
  std::string name;
  std::string server, token_file, ca_file, home;
};

absl::StatusOr<int> print_new_token(const Context& context, const LoginOptions& options) {
  const Connection& to = context.connection;
  ASSIGN_OR_RETURN(const std::string token,
                   own_token(to.masters, to.tls, user_name(), options.hours * 3600));
  if (options.name.empty())
    try_to_record_token(to, token);
  else
    RETURN_IF_ERROR(record_token(to, token, options.name));
  if (context.json)
    print_json(Json{{"token", token}});
  else
    print(token + "\n");
  return kOk;
}

// Returns only after a failure.
absl::Status become_xce_tunnel(const Context& context, const char* action,
                               std::vector<std::string> words) {
  if (context.json) return absl::InvalidArgumentError("this command has no JSON output");
  const std::string folder = tunnel::login_folder();
  if (folder.empty()) return absl::FailedPreconditionError("HOME is not set");
  ASSIGN_OR_RETURN(const std::string program, find_program("apiserver/xce_tunnel", "xce_tunnel"));
  words.insert(words.begin(), {program, action, folder});
  execv(program.c_str(), argv_of(&words).data());
  return absl::InternalError(absl::StrCat("cannot run ", program, ": ", std::strerror(errno)));
}

absl::StatusOr<int> run_login(const Context& context, const LoginOptions& options) {
  if (options.server.empty()) return print_new_token(context, options);
  if (tunnel::is_up_running())
    complain("warning: while your 'xce up' runs, commands use its cluster instead");
  return become_xce_tunnel(context, "login",
                           {options.server, options.token_file, options.ca_file, options.home});
}

}  // namespace

void register_login(Registry* registry) {
  auto [login, wanted] = registry->add_with<LoginOptions>(
      "login", "use a cluster from this machine, or print a token for the REST API",
      "  xce login https://xce.example.org    from outside the cluster\n"
      "  curl -H \"Authorization: Bearer $(xce login)\" localhost:9980/api/v1/jobs\n"
      "  xce login --hours 720 --name ci    for a pipeline, if the cluster allows it",
      run_login);
  CLI::Option* const server =
      add_parsed(login.app, "URL", &wanted.server, parse_text,
                 "the API server through which all commands will reach the cluster", "");
  add_parsed(login.app, "--token-file", &wanted.token_file, parse_text,
             "use this token instead of signing in with a browser; - for standard input", "FILE")
      ->needs(server);
  add_parsed(login.app, "--ca", &wanted.ca_file, parse_text,
             "trust this authority for the server's HTTPS certificate", "FILE")
      ->needs(server);
  add_parsed(login.app, "--home", &wanted.home, parse_text,
             "your home directory on the cluster, if the API server does not know it", "DIR")
      ->needs(server);
  add_parsed(login.app, "--hours", &wanted.hours, number<uint32_t>(1, kMaxLoginHours),
             "lifetime of the token in hours (the default is 12; on an 'xce up' cluster, the "
             "default is until the cluster restarts)",
             "N")
      ->excludes(server);
  add_parsed(login.app, "--name", &wanted.name, parse_text,
             "name of the token in 'xce token': up to 64 letters, digits and ._-", "NAME")
      ->excludes(server);

  registry->add("logout", "undo 'xce login URL', and end this machine's streams", "  xce logout")
      .run = [](const Context& context) -> absl::StatusOr<int> {
    return become_xce_tunnel(context, "logout", {});
  };
}

}  // namespace xce::cli
