// xce role and xce cluster privacy: who may do what, and what users see of each other.
#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands.h"
#include "frontend/review/review.h"
#include "frontend/session/caller.h"
#include "model/accounting/inheritance.h"
#include "model/codes/cli.h"
#include "model/codes/coded_status.h"
#include "model/json/access.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

using RoleHolders = std::vector<std::string>;

struct RoleOptions {
  std::string role, account;
  std::vector<std::string> lists;  // of names with commas
};

const char* role_name(SiteRole role) {
  constexpr std::array kNames = {"user", "coordinator", "operator", "administrator"};
  return kNames.at(std::min(static_cast<size_t>(role), kNames.size() - 1));
}

absl::StatusOr<int> run_role_show(const Context& context) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const AccessInfo access, read_access(*session));
  ASSIGN_OR_RETURN(const auto policies,
                   session->read<std::vector<Policy>>("cannot list accounts", client::policies));
  const Viewer& viewer = access.viewer;
  Table table({{"ROLE"}, {"ACCOUNT", Align::kLeft, 30}, {"USERS AND @GROUPS"}});
  const auto add_row = [&table](SiteRole role, const std::string& account,
                                const RoleHolders& holders) {
    if (!holders.empty()) table.add_row({role_name(role), account, absl::StrJoin(holders, ", ")});
  };
  RoleHolders administrators = access.policy.administrators;
  if (!absl::c_linear_search(administrators, "root"))
    administrators.insert(administrators.begin(), "root");
  add_row(SiteRole::kAdministrator, "", administrators);
  add_row(SiteRole::kOperator, "", access.policy.operators);
  Json coordinators = Json::object();
  for (const Policy& policy : policies) {
    const Association& of = policy.association;
    add_row(SiteRole::kCoordinator, of.account, of.coordinators);
    if (!of.coordinators.empty()) coordinators[of.account] = of.coordinators;
  }
  if (context.json) {
    Json all = access_json(access);
    all.erase("token");
    all["coordinators"] = std::move(coordinators);
    print_json(all);
    return kOk;
  }
  print(absl::StrCat(table.render(terminal_width(), use_colour()), "Your role: ",
                     role_name(viewer.role), viewer.coordinated.empty() ? "" : "; you coordinate ",
                     printable(absl::StrJoin(viewer.coordinated, ", ")), "\n"));
  if (viewer.hides_accounts)
    complain("accounts are private on this cluster, so only your accounts' roles are listed");
  return kOk;
}

absl::StatusOr<int> run_role_rights(const Context& context) {
  constexpr std::array kScopes = {"none", "own", "account", "all"};  // by authz::Scope
  Table table({{"USER"}, {"COORDINATOR"}, {"OPERATOR"}, {"ADMINISTRATOR"}, {"MAY"}});
  Json rights = Json::array();
  for (const authz::RightRow& row : authz::rights()) {
    Json right = {{"name", row.name}, {"action", row.action}};
    std::vector<Cell> cells;
    for (size_t role = 0; role < row.scopes.size(); ++role) {
      const char* const scope = kScopes.at(static_cast<size_t>(row.scopes.at(role)));
      right[role_name(static_cast<SiteRole>(role))] = scope;
      cells.emplace_back(row.scopes.at(role) == authz::Scope::kNone ? "-" : scope);
    }
    cells.emplace_back(row.action);
    table.add_row(std::move(cells));
    rights.push_back(std::move(right));
  }
  if (context.json) {
    print_json(Json{{"rights", std::move(rights)}});
  } else {
    print(table.render(terminal_width(), use_colour()));
  }
  return kOk;
}

absl::Status check_listed(const RoleHolders& names, const RoleHolders& list,
                          const std::string& title) {
  for (const std::string& name : names) {
    if (!absl::c_linear_search(list, name))
      return absl::NotFoundError(
          absl::StrCat(printable(name), " is not listed as ", title, "; see 'xce role show'"));
  }
  return absl::OkStatus();
}

absl::StatusOr<Op> coordinator_change(Session& session, const std::string& account,
                                      const RoleHolders& names, bool removes,
                                      const std::string& title) {
  ASSIGN_OR_RETURN(const auto policies,
                   session.read<std::vector<Policy>>("cannot list accounts", client::policies));
  const auto stored = absl::c_find_if(
      policies, [key = association_key(account)](const Policy& one) { return key_of(one) == key; });
  if (stored == policies.end())
    return coded_status(absl::StatusCode::kNotFound, code::kShownAccountNotFound(account));
  PolicyControl control;
  control.policy = *stored;  // its modify_index prevents a lost update
  control.complete = control.with_preemption = control.with_resource_limits = true;
  RoleHolders& list = control.policy.association.coordinators;
  if (removes) RETURN_IF_ERROR(check_listed(names, list, title));
  for (const std::string& name : names) {
    list.erase(std::remove(list.begin(), list.end(), name), list.end());
    if (!removes) list.push_back(name);
  }
  absl::c_sort(list);
  return Op(std::move(control));
}

absl::StatusOr<Op> site_role_change(const AccessInfo& access, RoleHolders AccessPolicy::*list,
                                    const RoleHolders& names, bool removes,
                                    const std::string& title) {
  if (removes && list == &AccessPolicy::administrators && absl::c_linear_search(names, "root") &&
      !absl::c_linear_search(access.policy.administrators, "root"))
    return absl::InvalidArgumentError("root is always an administrator");
  // The lists may be hidden from the others, whom the controllers refuse.
  if (removes && may_do_all(access, authz::Right::kConfiguration))
    RETURN_IF_ERROR(check_listed(names, access.policy.*list, title));
  AccessPolicy entries;
  entries.*list = names;
  ConfigChange change;
  (removes ? change.remove : change.put).access = std::move(entries);
  return Op(std::move(change));
}

absl::StatusOr<RoleHolders> named_holders(const RoleOptions& options) {
  RoleHolders names;
  for (const std::string& list : options.lists)
    for (std::string& name : split_commas(list)) names.push_back(std::move(name));
  if (names.empty()) return absl::InvalidArgumentError("specify a user or @GROUP");
  if (const CodedText why = authz::check_role_holders(names); !why.empty())
    return coded_status(absl::StatusCode::kInvalidArgument, why);
  return names;
}

absl::StatusOr<int> change_role(const Context& context, const RoleOptions& options, bool removes) {
  const bool of_account = options.role == role_name(SiteRole::kCoordinator);
  if (of_account == options.account.empty())
    return absl::InvalidArgumentError(of_account ? "a coordinator needs --account"
                                                 : "--account applies only to coordinators");
  ASSIGN_OR_RETURN(const RoleHolders names, named_holders(options));
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const AccessInfo access, read_access(*session));
  const std::string title =
      absl::StrCat(options.role, of_account ? " of account " : "", printable(options.account));
  const auto list = options.role == role_name(SiteRole::kOperator) ? &AccessPolicy::operators
                                                                   : &AccessPolicy::administrators;
  ASSIGN_OR_RETURN(const Op change,
                   of_account ? coordinator_change(*session, options.account, names, removes, title)
                              : site_role_change(access, list, names, removes, title));
  const SettingsReview review(*session, /*quiet=*/false);
  RETURN_IF_ERROR(session->write("cannot change the roles", change).status());
  if (context.json) {
    print_json(Json{{"role", options.role}, {"account", options.account}, {"names", names}});
  } else {
    print(absl::StrCat(removes ? "Removed " : "Added ", printable(absl::StrJoin(names, ", ")),
                       " as ", title, "\n"));
  }
  review.report();
  return kOk;
}

absl::StatusOr<std::string> parse_role(const std::string& text) {
  for (const SiteRole role :
       {SiteRole::kAdministrator, SiteRole::kOperator, SiteRole::kCoordinator})
    if (text == role_name(role)) return text;
  return absl::InvalidArgumentError("must be administrator, operator or coordinator");
}

// `wanted` is empty to show the setting.
absl::StatusOr<int> run_privacy(const Context& context, const std::string& wanted) {
  AccessPolicy hidden;
  if (wanted != "none") hidden.private_data = split_commas(wanted);
  if (const CodedText why = authz::check_policy(hidden); !why.empty())
    return coded_status(absl::StatusCode::kInvalidArgument, why);
  if (hidden.private_data.empty() && !wanted.empty() && wanted != "none")
    return absl::InvalidArgumentError("specify jobs, usage, accounts or none");
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const AccessInfo access, read_access(*session));
  AccessPolicy policy = access.policy;
  if (!wanted.empty()) {
    AccessPolicy shown;
    for (const auto name : {authz::kPrivateJobs, authz::kPrivateUsage, authz::kPrivateAccounts})
      if (!absl::c_linear_search(hidden.private_data, name)) shown.private_data.emplace_back(name);
    policy = authz::changed_policy(policy, hidden, shown);
    ConfigChange change;
    change.put.access = std::move(hidden);
    change.remove.access = std::move(shown);
    const SettingsReview review(*session, /*quiet=*/false);
    RETURN_IF_ERROR(session->write("cannot change the private data", change).status());
    review.report();
  }
  const std::vector<std::string>& data = policy.private_data;
  if (context.json) {
    print_json(Json{{"private_data", data}});
  } else {
    print(absl::StrCat(wanted.empty() ? "" : "Private data: ",
                       data.empty() ? "none" : printable(absl::StrJoin(data, ",")), "\n"));
  }
  return kOk;
}

}  // namespace

void register_roles(Registry* registry, CLI::App* cluster) {
  constexpr char kExamples[] =
      "  xce role add operator ann,@helpdesk\n"
      "  xce role add coordinator bob --account physics\n"
      "  xce role remove operator ann\n"
      "  xce role show\n"
      "See docs/admin/roles.md for details.";
  CLI::App* const group =
      registry->add("role", "manage who has which role: show, rights, add, remove", kExamples).app;
  group->require_subcommand(1);
  registry->add("show", "list who has a role, and show your own", "  xce role show", group).run =
      run_role_show;
  registry->add("rights", "show what each role may do", "  xce role rights", group).run =
      run_role_rights;
  for (const bool removes : {false, true}) {
    const auto run = [removes](const Context& context, const RoleOptions& options) {
      return change_role(context, options, removes);
    };
    auto [command, options] = registry->add_with<RoleOptions>(
        removes ? "remove" : "add",
        absl::StrCat(removes ? "take a role away" : "give a role",
                     " (administrators; coordinators for their sub-accounts)"),
        kExamples, run, group);
    add_parsed(command.app, "ROLE", &options.role, parse_role,
               "administrator, operator or coordinator", "")
        ->required();
    command.app->add_option("NAMES", options.lists, "users, or @GROUP for a Unix group")
        ->required();
    add_parsed(command.app, "-A,--account", &options.account, parse_text,
               "account of a coordinator", "NAME");
  }

  auto [privacy, data] = registry->add_with<std::string>(
      "privacy", "show or choose what is hidden from other users",
      "  xce cluster privacy\n  xce cluster privacy jobs,usage\n  xce cluster privacy none",
      run_privacy, cluster);
  add_parsed(privacy.app, "DATA", &data, parse_text,
             "a list of jobs, usage and accounts, or none (administrators only)", "");
}

}  // namespace xce::cli
