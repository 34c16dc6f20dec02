#include "slurm/stored_names.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "common/base/status_macros.h"
#include "libxce/client/operations.h"
#include "model/accounting/inheritance.h"
#include "model/text/parse.h"

namespace xce::slurm {
namespace {

bool has_capitals(const std::string& name) { return name != absl::AsciiStrToLower(name); }

std::string stored_name(const std::string& name, const std::set<std::string>& stored) {
  if (stored.count(name) != 0) return name;
  // From the end, where the form in lower case is.
  const auto same = std::find_if(stored.rbegin(), stored.rend(), [&name](const std::string& other) {
    return absl::EqualsIgnoreCase(name, other);
  });
  return same == stored.rend() ? name : *same;
}

// A key may be abbreviated, and may end with a sign.
bool has_one_of_keys(const cli::Setting& setting, std::initializer_list<const char*> keys) {
  const std::string typed = setting.key.substr(0, setting.key.find_first_of("+-"));
  return typed.size() >= 3 && std::any_of(keys.begin(), keys.end(), [&typed](const char* key) {
           return absl::StartsWithIgnoreCase(key, typed);
         });
}
bool lists_accounts(const cli::Setting& setting) {
  return has_one_of_keys(
      setting, {"Accounts", "AllowAccounts", "DefaultAccount", "DenyAccounts", "Parents"});
}
bool lists_qos(const cli::Setting& setting) {
  return has_one_of_keys(setting, {"AllowQos", "DefaultQOS", "DenyQos", "Preempt", "QosLevel"});
}

// "+HIGH,-Low" becomes "+high,-low".
std::string stored_list(const std::string& list, const std::set<std::string>& stored) {
  std::vector<std::string> names = cli::split_commas(list);
  for (std::string& name : names) {
    const size_t sign = name.find_first_of("+-") == 0 ? 1 : 0;
    name = name.substr(0, sign) + stored_name(name.substr(sign), stored);
  }
  return absl::StrJoin(names, ",");
}

void correct_filter(const std::set<std::string>& stored, std::vector<std::string>* names) {
  for (const std::string& typed : std::exchange(*names, {})) {
    const std::string name = stored_name(typed, stored);
    names->push_back(name);
    if (stored.count(name) == 0 && has_capitals(name))
      names->push_back(absl::AsciiStrToLower(name));
  }
}

}  // namespace

StoredNames::StoredNames(const std::vector<Policy>& policies)
    : accounts_({"root"}), qos_({kNormalQos}) {
  for (const Policy& policy : policies) {
    if (policy.kind == PolicyKind::kAssociation) accounts_.insert(policy.association.account);
    if (policy.kind == PolicyKind::kQos) qos_.insert(policy.qos.name);
  }
}

absl::StatusOr<StoredNames> StoredNames::read(cli::Session& session) {
  ASSIGN_OR_RETURN(const auto policies,
                   session.read<std::vector<Policy>>("cannot list accounts", client::policies));
  return StoredNames(policies);
}

std::string StoredNames::account(const std::string& typed) const {
  return stored_name(typed, accounts_);
}

std::string StoredNames::qos(const std::string& typed) const { return stored_name(typed, qos_); }

void StoredNames::correct_accounts(std::vector<std::string>* names) const {
  for (std::string& name : *names) name = account(name);
}

void StoredNames::correct_qos(std::vector<std::string>* names) const {
  for (std::string& name : *names) name = qos(name);
}

void StoredNames::correct(std::vector<cli::Setting>* settings) const {
  for (cli::Setting& setting : *settings) {
    if (lists_accounts(setting)) {
      setting.value = stored_list(setting.value, accounts_);
    } else if (lists_qos(setting)) {
      setting.value = stored_list(setting.value, qos_);
    }
  }
}

void StoredNames::correct(Choice* choice) const {
  correct_filter(accounts_, &choice->accounts);
  correct_filter(qos_, &choice->qos);
}

absl::Status use_stored_names(cli::Session& session, JobSpec* job) {
  if (!has_capitals(job->account) && !has_capitals(job->options->qos)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const StoredNames names, StoredNames::read(session));
  job->account = names.account(job->account);
  JobOptions options = job->options;
  options.qos = names.qos(options.qos);
  job->options = std::move(options);
  return absl::OkStatus();
}

absl::Status use_stored_names(cli::Session& session, Choice* choice) {
  if (choice->accounts.empty() && choice->qos.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const StoredNames names, StoredNames::read(session));
  names.correct(choice);
  return absl::OkStatus();
}

absl::Status use_stored_names(cli::Session& session, std::vector<cli::Setting>* settings) {
  const auto lists_names = [](const cli::Setting& one) {
    return lists_accounts(one) || lists_qos(one);
  };
  if (std::none_of(settings->begin(), settings->end(), lists_names)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const StoredNames names, StoredNames::read(session));
  names.correct(settings);
  return absl::OkStatus();
}

}  // namespace xce::slurm
