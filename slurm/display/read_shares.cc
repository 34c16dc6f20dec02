#include "slurm/display/read_shares.h"

#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "common/base/status_macros.h"
#include "model/accounting/inheritance.h"
#include "slurm/display/share_tree.h"
#include "slurm/display/show.h"
#include "slurm/stored_names.h"

namespace xce::slurm {
namespace {

absl::StatusOr<std::vector<Json>> ask_for_shares(cli::Session& session) {
  std::vector<Json> shares;
  for (std::string question = "shares";;) {
    ASSIGN_OR_RETURN(const Json page, ask_scheduler(session, question));
    for (const Json& share : page.value("shares", Json::array())) shares.push_back(share);
    if (!page.contains("next")) return shares;
    question = "shares after " + page.value("next", std::string());
  }
}

}  // namespace

absl::StatusOr<std::vector<json::Share>> read_shares(cli::Session& session,
                                                     std::vector<std::string> accounts,
                                                     const UserNames& users) {
  ASSIGN_OR_RETURN(std::vector<Json> shares, ask_for_shares(session));
  ASSIGN_OR_RETURN(const auto policies,
                   session.read<std::vector<Policy>>("cannot list accounts", client::policies));
  fill_in_usage(policies, &shares);
  StoredNames(policies).correct_accounts(&accounts);
  std::map<std::string, Association> associations;
  for (const Policy& policy : policies) associations[key_of(policy)] = policy.association;
  std::vector<json::Share> rows;
  for (Json& share : share_tree(shares)) {
    const std::string account = share.value("account", std::string());
    const std::string user = share.value("user", std::string());
    if (!accounts.empty() && !absl::c_linear_search(accounts, account)) continue;
    if (!user.empty() && !selects_user(users, user)) continue;
    rows.push_back({std::move(share), account, user, associations[association_key(account, user)]});
  }
  return rows;
}

}  // namespace xce::slurm
