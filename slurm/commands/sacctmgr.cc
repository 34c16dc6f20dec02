// sacctmgr: accounts, their users and qualities of service.
#include <fstream>
#include <iostream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/review/review.h"
#include "frontend/session/caller.h"
#include "frontend/session/terminal.h"
#include "frontend/session/unstarted_hosts.h"
#include "slurm/cluster_name.h"
#include "slurm/commands.h"
#include "slurm/commands/account_roles.h"
#include "slurm/commands/accounts.h"
#include "slurm/commands/accounts_show.h"
#include "slurm/commands/host_events.h"
#include "slurm/display/format.h"
#include "slurm/display/print_json.h"
#include "slurm/display/show.h"
#include "slurm/imitated_release.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

struct Verb {
  const char* name;
  AccountChange change;
  const char* doing;
  const char* done;
};
constexpr Verb kVerbs[] = {{"add", AccountChange::kAdd, "Adding", "new added"},
                           {"create", AccountChange::kAdd, "Adding", "new added"},
                           {"modify", AccountChange::kModify, "Modifying", "modified"},
                           {"update", AccountChange::kModify, "Modifying", "modified"},
                           {"delete", AccountChange::kRemove, "Deleting", "deleted"},
                           {"remove", AccountChange::kRemove, "Deleting", "deleted"}};

bool agreed(const Given& given) {
  if (given.has("immediate")) return true;
  cli::print("Would you like to commit changes?\n(N/y): ");
  std::string answer;
  if (std::getline(std::cin, answer) && (answer == "y" || answer == "Y")) return true;
  cli::print(" Changes Discarded\n");
  return false;
}

absl::Status write_record(cli::Session& session, const Policy& record, bool remove,
                          bool reset_usage = false, bool with_coordinators = false) {
  return session
      .write("cannot change " + key_of(record),
             PolicyControl{remove, record, /*complete=*/true, reset_usage,
                           /*with_preemption=*/true, /*with_resource_limits=*/with_coordinators,
                           /*with_job_limits=*/true})
      .status();
}

absl::Status write_admin_levels(cli::Session& session, const RoleChanges& roles, bool check_only) {
  if (roles.added.empty() && roles.removed.empty()) return absl::OkStatus();
  ConfigChange change;
  change.put.access = roles.added;
  change.remove.access = roles.removed;
  change.check_only = check_only;
  return session.write("cannot change AdminLevel", change).status();
}

// An account's users are removed before it, and a coordinator may remove the users of more accounts
// than they may remove. So this tries each account while it still has its users. That always fails,
// and the error shows whether the caller has the right.
absl::Status check_account_removals(cli::Session& session, const std::vector<Policy>& records) {
  for (size_t i = 1; i < records.size(); ++i) {
    if (!records[i].association.user.empty() || records[i - 1].association.user.empty()) continue;
    absl::Status status = write_record(session, records[i], /*remove=*/true);
    if (absl::IsPermissionDenied(status)) return status;
  }
  return absl::OkStatus();
}

absl::StatusOr<int> apply(cli::Session& session, const Given& given, const Verb& verb,
                          const AccountRequest& request, const std::vector<Policy>& all,
                          const AccessInfo& access) {
  if (request.entity->kind == AccountEntity::kCluster) {
    if (verb.change == AccountChange::kAdd) {  // it is this one
      if (request.conditions.empty() && request.settings.empty()) return 0;
      return absl::InvalidArgumentError("a cluster has no settings; set them on accounts");
    }
    return absl::InvalidArgumentError("the cluster cannot be modified or deleted with sacctmgr");
  }
  std::vector<std::string> warnings;
  ASSIGN_OR_RETURN(auto records, changed(request, verb.change, all, &warnings));
  for (const std::string& warning : warnings) cli::complain("warning: " + warning);
  ASSIGN_OR_RETURN(const RoleChanges roles,
                   changed_roles(request, verb.change, all,
                                 cli::may_do_all(access, authz::Right::kConfiguration)));
  const bool is_delegated = !cli::may_do_all(access, authz::Right::kPolicies);
  if (is_delegated && request.entity->kind != AccountEntity::kQos && !records.empty() &&
      records.front().kind == PolicyKind::kQos)
    records.erase(records.begin());  // the QOS "normal", which only an administrator may create
  if (records.empty() && roles.lines.empty())
    return cli::print(absl::StrCat(" Nothing ", verb.done, "\n")), 1;
  std::string text = absl::StrCat(" ", verb.doing, " ", request.entity->title, "\n");
  for (const Policy& record : records) absl::StrAppend(&text, "  ", key_of(record), "\n");
  for (const std::string& line : roles.lines) absl::StrAppend(&text, "  ", line, "\n");
  if (!given.has("quiet")) cli::print(text);
  if (!agreed(given)) return 0;
  const cli::SettingsReview review(session, given.has("quiet"));
  const bool remove = verb.change == AccountChange::kRemove;
  if (remove && is_delegated) RETURN_IF_ERROR(check_account_removals(session, records));
  if (!records.empty()) RETURN_IF_ERROR(write_admin_levels(session, roles, /*check_only=*/true));
  for (const Policy& account : roles.accounts)
    RETURN_IF_ERROR(write_record(session, account, false, false, /*with_coordinators=*/true));
  for (const Policy& record : records)
    RETURN_IF_ERROR(write_record(session, record, is_removed(request, verb.change, record),
                                 request.reset_usage));
  RETURN_IF_ERROR(write_admin_levels(session, roles, /*check_only=*/false));
  review.report();
  return 0;
}

// "dump CLUSTER File=PATH". There is one cluster, so its name only names the file.
absl::StatusOr<int> dump_accounts(const std::vector<std::string>& words,
                                  const std::vector<Policy>& all, const AccessInfo& access) {
  std::string cluster = cluster_name(), path;
  for (const std::string& word : words) {
    const cli::Setting one = cli::read_setting(word);
    if (one.value.empty() || begins_with("Cluster", one.key))
      cluster = one.value.empty() ? word : one.value;
    else if (begins_with("File", one.key))
      path = one.value;
    else
      return absl::InvalidArgumentError("Unknown option: " + word);
  }
  if (path.empty()) path = "./" + cluster + ".cfg";
  if (access.viewer.hides_accounts)
    cli::complain("warning: accounts are private on this cluster, so the dump has only yours");
  std::vector<std::string> omitted;
  const std::string text = dumped(all, access.policy, &omitted);
  for (const std::string& key : omitted)
    cli::complain("warning: a dump cannot hold the name in " + key + "; use 'xce config export'");
  if (std::ofstream(path, std::ios::binary) << text << std::flush) return 0;
  return absl::InvalidArgumentError("cannot write " + path);
}

absl::StatusOr<int> show_events(const std::vector<std::string>& words, const Given& given) {
  if (wants_json(given)) return absl::InvalidArgumentError("--json does not apply to events");
  ASSIGN_OR_RETURN(const auto session, connect());
  ASSIGN_OR_RETURN(const Facts facts, read_facts(*session));
  ASSIGN_OR_RETURN(const std::string text, shown_events(*session, words, given, facts));
  cli::print(text);
  return 0;
}

// Gives the exit code.
absl::StatusOr<int> answer(const Given& given) {
  const std::string what = given.words.empty() ? "" : given.words[0];
  const auto is = [&what](const char* verb) { return what.size() > 2 && begins_with(verb, what); };
  const Verb* verb = nullptr;
  for (const Verb& known : kVerbs)
    if (is(known.name)) verb = &known;
  if (is("version")) return print_version();
  if (is("help")) return cli::print(help_text(sacctmgr())), 0;
  if (is("load"))
    return absl::InvalidArgumentError(
        "load is not supported; use 'xce import --accounts FILE --apply' instead");
  if (verb == nullptr && !is("show") && !is("list") && !is("dump"))
    return absl::InvalidArgumentError(
        absl::StrCat("invalid keyword: ", what, "; use show, add, modify, delete or dump"));
  if (given.has("readonly") && verb != nullptr)
    return absl::InvalidArgumentError("Can't run this command in readonly mode");
  if (wants_json(given) && !is("show") && !is("list"))
    return absl::InvalidArgumentError("--json applies only to show and list");
  const std::vector<std::string> words(given.words.begin() + 1, given.words.end());
  if ((is("show") || is("list")) && !words.empty() && words[0].size() > 1 &&
      begins_with("events", words[0]))
    return show_events({words.begin() + 1, words.end()}, given);
  const bool resources = verb == nullptr && !words.empty() && same_name(words[0], "tres");
  AccountRequest request;
  if (!resources && !is("dump")) {
    ASSIGN_OR_RETURN(request, AccountRequest::of(words));
  }
  ASSIGN_OR_RETURN(const auto session, connect());
  ASSIGN_OR_RETURN(const auto all,
                   session->read<std::vector<Policy>>("cannot list accounts", client::policies));
  ASSIGN_OR_RETURN(const AccessInfo access, cli::read_access(*session));
  request.access = access.policy;
  if (request.entity != nullptr) request.use_stored_names(all);
  if (verb != nullptr) return apply(*session, given, *verb, request, all, access);
  if (is("dump")) return dump_accounts(words, all, access);
  if (!request.foreign_selector.empty())
    cli::complain("warning: ignoring the unknown condition " + request.foreign_selector);
  const auto content = [&](int version) -> absl::StatusOr<json::Content> {
    if (!resources) return shown_content(request, given, all, version);
    ASSIGN_OR_RETURN(const auto hosts, cli::read_possible_hosts(*session));
    return shown_resources_content({words.begin() + 1, words.end()}, hosts, all, version);
  };
  if (wants_json(given)) return print_json(*session, given, "sacctmgr", content);
  std::string text;
  if (resources) {
    ASSIGN_OR_RETURN(const auto hosts, cli::read_possible_hosts(*session));
    ASSIGN_OR_RETURN(text, shown_resources({words.begin() + 1, words.end()}, given, hosts, all));
  } else {
    ASSIGN_OR_RETURN(text, shown(request, given, all));
  }
  cli::print(text);
  return 0;
}

int run(const Given& given) {
  const auto code = answer(given);
  return code.ok() ? *code : complain(std::string(code.status().message()));
}

}  // namespace

Command sacctmgr() {
  constexpr Option::Value kNo = Option::kNo;
  constexpr Effect kHonoured = Effect::kHonoured, kHarmless = Effect::kHarmless;
  Command command{
      "sacctmgr",
      {
          {"associations", 's', kNo, kHonoured, "", "show users with their accounts"},
          {"immediate", 'i', kNo, kHonoured, "", "apply changes without asking"},
          kJsonOption,
          {"noheader", 'n', kNo, kHonoured, "", "omit the header"},
          {"oneliner", 'o', kNo, kHarmless, "", "records are always printed on one line"},
          {"parsable", 'p', kNo, kHonoured, "",
           "separate the columns with '|', and end each line with '|'"},
          {"parsable2", 'P', kNo, kHonoured, "", "separate the columns with '|'"},
          {"quiet", 'Q', kNo, kHonoured, "", "print only errors"},
          {"readonly", 'r', kNo, kHonoured, "", "do not allow changes"},
          {"verbose", 'v', kNo, kHonoured, "", "print the options in effect"},
          kYamlOption,
      },
      run};
  command.words =
      "show|add|modify|delete user|account|association|coordinator|qos|cluster|tres [...]";
  return command;
}

}  // namespace xce::slurm
