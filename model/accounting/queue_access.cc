#include "model/accounting/queue_access.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "model/codes/site.h"

namespace xce {

CodedText queue_refusal(const Queue& queue, const AccountChain& chain, const std::string& user,
                        const std::string& account, const std::string& qos) {
  const auto lists = [](const std::vector<std::string>& names, const std::string& name) {
    return absl::c_linear_search(names, name);
  };
  bool allowed = queue.allowed_accounts.empty() || lists(queue.allowed_accounts, account);
  std::vector<std::string> accounts = {account};
  for (const Association* const link : chain) accounts.push_back(link->account);
  for (const std::string& name : accounts)
    allowed = allowed || (queue.allow_sub_accounts && lists(queue.allowed_accounts, name));
  for (const std::string& denied : queue.denied_accounts)
    for (const std::string& name : accounts)
      allowed = allowed && !absl::EqualsIgnoreCase(name, denied);
  if (!allowed) return code::kQueueRejectsAccount(queue.name, account);
  if ((!queue.allowed_qos.empty() && !lists(queue.allowed_qos, qos)) ||
      lists(queue.denied_qos, qos.empty() ? kNormalQos : qos))
    return code::kQueueRejectsQos(queue.name, qos);
  if (!chain.empty() && !chain[0]->queues.empty() && !lists(chain[0]->queues, queue.name))
    return code::kAccountRejectsQueue(user, account, absl::StrJoin(chain[0]->queues, ", "));
  return {};
}

CodedText refusal_at_start(const Queue& queue, const AccountChain& chain, const std::string& user,
                           const std::string& account, const std::string& qos) {
  if (!queue.allowed_users.empty() && queue.allowed_groups.empty() &&
      !absl::c_linear_search(queue.allowed_users, user))
    return code::kQueueAccessDenied(user, queue.name);
  const bool lists_nothing = queue.allowed_accounts.empty() && queue.denied_accounts.empty() &&
                             queue.allowed_qos.empty() && queue.denied_qos.empty();
  if (lists_nothing && (chain.empty() || chain[0]->queues.empty())) return {};  // as in most queues
  return queue_refusal(queue, chain, user, account, qos.empty() ? kNormalQos : qos);
}

}  // namespace xce
