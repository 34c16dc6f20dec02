#include "slurm/submit/stored_names.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "common/base/status_macros.h"
#include "model/accounting/inheritance.h"

namespace xce::slurm {
namespace {

bool has_capitals(const std::string& name) { return name != absl::AsciiStrToLower(name); }

std::string stored_name(const std::string& name, const std::set<std::string>& stored) {
  if (!has_capitals(name) || stored.count(name) != 0) return name;
  const auto same = std::find_if(stored.begin(), stored.end(), [&name](const std::string& other) {
    return absl::EqualsIgnoreCase(name, other);
  });
  return same == stored.end() ? name : *same;
}

}  // namespace

absl::Status use_stored_names(cli::Session& session, JobSpec* job) {
  if (!has_capitals(job->account) && !has_capitals(job->options->qos)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto policies,
                   session.read<std::vector<Policy>>("cannot list accounts", client::policies));
  std::set<std::string> accounts;
  std::set<std::string> qos = {kNormalQos};
  for (const Policy& policy : policies) {
    if (policy.kind == PolicyKind::kAssociation) accounts.insert(policy.association.account);
    if (policy.kind == PolicyKind::kQos) qos.insert(policy.qos.name);
  }
  job->account = stored_name(job->account, accounts);
  JobOptions options = job->options;
  options.qos = stored_name(options.qos, qos);
  job->options = std::move(options);
  return absl::OkStatus();
}

}  // namespace xce::slurm
