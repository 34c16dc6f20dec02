// xce token: lists and revokes the tokens of the REST APIs.
#include "cli/commands/admin/cmd_token.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "libxce/client/access.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr size_t kMaxTokenNameBytes = 64;

struct ApiTokenOptions {
  std::string user, token;
  bool all = false;  // of `list`: all users; of `revoke`: all of one user's tokens
};

absl::StatusOr<int> send_revocation(const Connection& connection, TokenAction action,
                                    const std::string& user, const std::string& token) {
  TokenControl control;
  control.action = action;
  control.token.user = user;
  control.token.id = token;
  ASSIGN_OR_RETURN(const auto session, Session::open(connection));
  return session->write("cannot revoke", control);
}

absl::StatusOr<int> run_token_list(const Context& context, const ApiTokenOptions& options) {
  const auto read = [&options](xcecli_ctx_t ctx, std::vector<ApiToken>* out) {
    return client::tokens(ctx, options.all ? "*" : options.user, out);
  };
  const auto row = [](const ApiToken& token) -> std::vector<Cell> {
    constexpr char kMinutes[] = "%Y-%m-%d %H:%M";
    return {token.id,
            token.name,
            token.user,
            token.role,
            local_time(token.issued_ms, kMinutes),
            local_time(token.expires_ms, kMinutes),
            token.revoked_ms == 0 ? Cell("valid") : Cell("revoked", Colour::kRed)};
  };
  return show_list<ApiToken>(context, "tokens", read,
                             {{"ID"},
                              {"NAME", Align::kLeft, 30},
                              {"USER", Align::kLeft, 20},
                              {"ROLE", Align::kLeft, 0, 1},
                              {"ISSUED", Align::kLeft, 0, 2},
                              {"EXPIRES"},
                              {"STATE"}},
                             row, "no tokens found");
}

absl::StatusOr<int> run_token_revoke(const Context& context, const ApiTokenOptions& options) {
  if (options.all != options.token.empty())
    return absl::InvalidArgumentError("specify either a token's ID or name, or --all");
  if (options.token.size() > kMaxTokenNameBytes) {
    return absl::InvalidArgumentError(
        "give the token's ID or name from 'xce token list', not the token itself");
  }
  ASSIGN_OR_RETURN(const int count,
                   send_revocation(context.connection,
                                   options.all ? TokenAction::kRevokeAll : TokenAction::kRevoke,
                                   options.user, options.token));
  if (context.json) {
    print_json(Json{{"revoked", count}});
  } else if (options.all) {
    print(all_tokens_revoked_text(options.user, count));
  } else {
    print(count == 0 ? "The token was already revoked\n"
                     : absl::StrCat("Revoked ", count_words(count, "token", "tokens"), "\n"));
  }
  return kOk;
}

// To the controllers, "*" is every user in a list, but an ordinary name in a revocation.
absl::StatusOr<std::string> parse_token_user(const std::string& text) {
  if (text == "*") return absl::InvalidArgumentError("must be the name of one user");
  return parse_text(text);
}

}  // namespace

absl::StatusOr<int> revoke_all_tokens(const Connection& connection, const std::string& user) {
  return send_revocation(connection, TokenAction::kRevokeAll, user, "");
}

std::string all_tokens_revoked_text(const std::string& user, int listed) {
  return absl::StrCat("Revoked all ", user.empty() ? "your tokens" : "tokens of " + printable(user),
                      " (", listed, " listed)\n");
}

void register_tokens(Registry* registry) {
  CLI::App* const group = registry
                              ->add("token", "list and revoke tokens for the REST API",
                                    "  xce login --name ci    get a token\n"
                                    "  xce token list\n"
                                    "  xce token revoke ci")
                              .app;
  group->require_subcommand(1);
  constexpr char kUserHelp[] = "owner of the tokens (default: you; others need an administrator)";

  auto [list, listed] = registry->add_with<ApiTokenOptions>(
      "list", "list the tokens that have not expired",
      "  xce token list\n  xce token list --all-users", run_token_list, group);
  CLI::Option* const user =
      add_parsed(list.app, "-u,--user", &listed.user, parse_token_user, kUserHelp, "NAME");
  list.app->add_flag("--all-users", listed.all, "list everyone's tokens (administrators only)")
      ->excludes(user);

  auto [revoke, revoked] = registry->add_with<ApiTokenOptions>(
      "revoke", "make the API servers refuse a token",
      "  xce token revoke ci\n  xce token revoke --all --user ann", run_token_revoke, group);
  add_parsed(revoke.app, "TOKEN", &revoked.token, parse_text,
             "a token's ID, or the name of one or more tokens", "");
  add_parsed(revoke.app, "-u,--user", &revoked.user, parse_token_user, kUserHelp, "NAME");
  revoke.app->add_flag("--all", revoked.all, "revoke all of the user's tokens, listed or not");
}

}  // namespace xce::cli
