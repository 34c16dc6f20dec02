// xce block and xce unblock: refuse all requests of a user, however they authenticate.
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands.h"
#include "frontend/review/review.h"
#include "frontend/session/caller.h"
#include "frontend/text/user_name.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

using UserLists = std::vector<std::string>;  // of names with commas

absl::StatusOr<int> show_blocked_users(const Context& context) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const AccessInfo access, read_access(*session));
  if (!may_do_all(access, authz::Right::kSeeHidden))
    return absl::PermissionDeniedError("only an operator or administrator may list blocked users");
  const std::vector<std::string>& users = access.policy.blocked_users;
  if (context.json) {
    print_json(Json{{"blocked_users", users}});
    return kOk;
  }
  for (const std::string& user : users) print(printable(user) + "\n");
  if (users.empty()) complain("no user is blocked");
  return kOk;
}

absl::Status check_blocked(Session& session, const std::vector<std::string>& users) {
  ASSIGN_OR_RETURN(const AccessInfo access, read_access(session));
  // The list may be hidden from the others, whom the controllers refuse.
  if (!may_do_all(access, authz::Right::kConfiguration)) return absl::OkStatus();
  for (const std::string& user : users)
    if (!absl::c_linear_search(access.policy.blocked_users, user))
      return absl::NotFoundError(printable(user) + " is not blocked; see 'xce block'");
  return absl::OkStatus();
}

// Also in scripts, because a misspelt name leaves the real user unblocked.
void warn_of_unknown_users(const std::vector<std::string>& users) {
  for (const std::string& user : users) {
    if (!slurm::UserName::stored(user).is_valid())
      complain("warning: this machine has no user " + printable(user));
  }
}

absl::StatusOr<int> change_blocked_users(const Context& context, const UserLists& lists,
                                         bool blocks) {
  AccessPolicy entries;
  for (const std::string& list : lists) {
    // Unblocking takes the names as they are listed.
    for (const std::string& word : split_commas(list))
      entries.blocked_users.push_back(blocks ? slurm::UserName::typed(word).text() : word);
  }
  const std::vector<std::string> users = entries.blocked_users;
  if (users.empty()) return absl::InvalidArgumentError("specify a user");
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  if (!blocks) RETURN_IF_ERROR(check_blocked(*session, users));
  ConfigChange change;
  (blocks ? change.put : change.remove).access = std::move(entries);
  const SettingsReview review(*session, /*quiet=*/false);
  RETURN_IF_ERROR(session->write("cannot change the blocked users", change).status());
  if (context.json) {
    print_json(Json{{"blocked", blocks}, {"users", users}});
  } else {
    print(absl::StrCat(blocks ? "Blocked " : "Unblocked ", printable(absl::StrJoin(users, ", ")),
                       blocks ? ". Pending jobs are held; stop running ones with 'xce kill --user'"
                              : ". Held jobs stay held until they are released",
                       "\n"));
  }
  review.report();
  if (blocks) warn_of_unknown_users(users);
  return kOk;
}

}  // namespace

void register_blocking(Registry* registry) {
  constexpr char kExamples[] =
      "  xce block bob\n"
      "  xce block          # list the blocked users\n"
      "  xce unblock bob\n"
      "See docs/admin/roles.md for details.";
  const auto run_block = [](const Context& context, const UserLists& lists) {
    return lists.empty() ? show_blocked_users(context) : change_blocked_users(context, lists, true);
  };
  auto [block, blocked] = registry->add_with<UserLists>(
      "block", "refuse all requests of users (administrators only)", kExamples, run_block);
  block.app->add_option("USERS", blocked, "users to block; without any, list the blocked ones");

  const auto run_unblock = [](const Context& context, const UserLists& lists) {
    return change_blocked_users(context, lists, false);
  };
  auto [unblock, unblocked] = registry->add_with<UserLists>(
      "unblock", "accept blocked users again (administrators only)", kExamples, run_unblock);
  unblock.app->add_option("USERS", unblocked, "users to unblock")->required();
}

}  // namespace xce::cli
