// sacctmgr: accounts, their users and qualities of service.
#include <fstream>
#include <iostream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "frontend/session/terminal.h"
#include "frontend/session/unstarted_hosts.h"
#include "libxce/base/status_macros.h"
#include "libxce/submit/slurm/words.h"
#include "slurm/commands.h"
#include "slurm/commands/accounts.h"
#include "slurm/commands/accounts_show.h"
#include "slurm/display/format.h"
#include "slurm/display/print_json.h"
#include "slurm/imitated_release.h"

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

absl::StatusOr<int> apply(cli::Session& session, const Given& given, const Verb& verb,
                          const AccountRequest& request, const std::vector<Policy>& all) {
  if (request.entity->kind == AccountEntity::kCluster) {
    if (verb.change == AccountChange::kAdd) return 0;  // it is this one
    return absl::InvalidArgumentError("the cluster cannot be modified or deleted with sacctmgr");
  }
  ASSIGN_OR_RETURN(const auto records, changed(request, verb.change, all));
  if (records.empty()) return cli::print(absl::StrCat(" Nothing ", verb.done, "\n")), 1;
  std::string text = absl::StrCat(" ", verb.doing, " ", request.entity->title, "\n");
  for (const Policy& record : records) absl::StrAppend(&text, "  ", key_of(record), "\n");
  if (!given.has("quiet")) cli::print(text);
  if (!agreed(given)) return 0;
  const bool remove = verb.change == AccountChange::kRemove;
  for (const Policy& record : records)
    RETURN_IF_ERROR(
        session
            .write("cannot change " + key_of(record),
                   PolicyControl{remove, record, /*complete=*/true, request.reset_usage,
                                 /*with_preemption=*/true})
            .status());
  return 0;
}

// "dump CLUSTER File=PATH". There is one cluster, so its name only names the file.
absl::StatusOr<int> dump_accounts(const std::vector<std::string>& words,
                                  const std::vector<Policy>& all) {
  std::string cluster = kClusterName, path;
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
  if (std::ofstream(path, std::ios::binary) << dumped(all) << std::flush) return 0;
  return absl::InvalidArgumentError("cannot write " + path);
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
  const bool resources = verb == nullptr && !words.empty() && same_name(words[0], "tres");
  AccountRequest request;
  if (!resources && !is("dump")) {
    ASSIGN_OR_RETURN(request, AccountRequest::of(words));
  }
  ASSIGN_OR_RETURN(const auto session, connect());
  ASSIGN_OR_RETURN(const auto all,
                   session->read<std::vector<Policy>>("cannot list accounts", client::policies));
  if (verb != nullptr) return apply(*session, given, *verb, request, all);
  if (is("dump")) return dump_accounts(words, all);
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
  command.words = "show|add|modify|delete user|account|association|qos|cluster|tres [...]";
  return command;
}

}  // namespace xce::slurm
