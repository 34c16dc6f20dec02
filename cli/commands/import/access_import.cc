#include "cli/commands/import/access_import.h"

#include <string_view>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "model/access/roles.h"
#include "model/text/parse.h"

namespace xce::cli {
namespace {

// Slurm also accepts these words in the singular.
constexpr std::pair<const char*, std::string_view> kPrivateWords[] = {
    {"account", authz::kPrivateAccounts},
    {"job", authz::kPrivateJobs},
    {"usage", authz::kPrivateUsage},
    {"user", authz::kPrivateAccounts}};

// Returns false if the list already has the name.
bool add_once(const std::string& name, std::vector<std::string>* list) {
  if (absl::c_linear_search(*list, name)) return false;
  list->push_back(name);
  return true;
}

}  // namespace

void AccessImport::take_private_data(const Setting& setting) {
  std::vector<std::string> words = split_commas(setting.value);
  if (words.empty() || same_word(setting.value, "none"))
    return report_->add(ImportReport::kNoEffect, text_of(setting), "XCE hides nothing by default");
  if (same_word(setting.value, "all"))
    words = {"accounts", "events", "jobs", "nodes", "partitions", "reservations", "usage", "users"};
  for (const std::string& word : words) {
    const std::string shown = absl::StrCat(setting.key, "=", word);
    const auto* const known = absl::c_find_if(kPrivateWords, [&word](const auto& one) {
      return absl::StartsWithIgnoreCase(word, one.first);
    });
    if (known != std::end(kPrivateWords)) {
      const std::string data(known->second);
      add_once(data, &policy_.private_data);
      report_->add(ImportReport::kMade, shown, "private data: " + data);
    } else if (same_word(word, "cloud")) {  // this one makes Slurm show more
      report_->add(ImportReport::kNoEffect, shown, "XCE shows the hosts of pools");
    } else {
      constexpr char kWhy[] = "XCE can hide only jobs, usage and accounts with their users";
      report_->add(ImportReport::kMissing, shown, kWhy);
      report_->warnings.push_back(absl::StrCat(shown, " is not converted: ", kWhy));
    }
  }
}

void AccessImport::take_admin_level(const std::string& user, const Setting& setting) {
  const absl::StatusOr<SiteRole> role = parse_admin_level(setting.value);
  if (!role.ok())
    return report_->add(ImportReport::kMissing, text_of(setting),
                        std::string(role.status().message()));
  if (*role == SiteRole::kUser || user == "root") return;  // root is always an administrator
  const bool is_operator = *role == SiteRole::kOperator;
  if (is_operator && policy_.operators.empty())
    report_->warnings.emplace_back("XCE's operators may also drain, reboot and remove hosts");
  if (add_once(user, is_operator ? &policy_.operators : &policy_.administrators))
    report_->add(ImportReport::kMade, text_of(setting),
                 (is_operator ? "operator " : "administrator ") + user);
}

void AccessImport::take_roles(const std::string& user, std::vector<Setting>* settings) {
  std::vector<Setting> others;
  for (Setting& setting : *settings) {
    const bool is_level = same_word(setting.key, "AdminLevel");
    if (!is_level && !absl::StartsWithIgnoreCase(setting.key, "Coordinator")) {
      others.push_back(std::move(setting));
    } else if (user[0] == authz::kGroupPrefix || !authz::check_role_holders({user}).empty()) {
      report_->add(ImportReport::kMissing, text_of(setting),
                   "a user with this name cannot have a role");
    } else if (is_level) {
      take_admin_level(user, setting);
    } else {
      for (const std::string& account : split_commas(setting.value)) {
        if (coordinators_[account].insert(user).second)
          report_->add(ImportReport::kMade, absl::StrCat(setting.key, "=", account),
                       absl::StrCat("coordinator ", user, " of account ", account));
      }
    }
  }
  *settings = std::move(others);
}

}  // namespace xce::cli
