#include "slurm/commands/account_partitions.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "common/base/status_macros.h"
#include "model/accounting/queue_limits.h"
#include "model/configuration/records.h"
#include "model/text/parse.h"

namespace xce::slurm {

bool is_partition_key(const cli::Setting& setting) {
  return setting.key.size() >= 4 && absl::StartsWithIgnoreCase("Partitions", setting.key);
}

std::vector<std::string> selected_partitions(const AccountRequest& request, const Association& of) {
  std::vector<std::string> partitions = partitions_of(of);
  for (const cli::Setting& condition : request.conditions) {
    if (!is_partition_key(condition)) continue;
    const std::vector<std::string> named = cli::split_commas(condition.value);
    const auto is_other = [&named](const std::string& partition) {
      return named.empty() ? !partition.empty() : !absl::c_linear_search(named, partition);
    };
    partitions.erase(std::remove_if(partitions.begin(), partitions.end(), is_other),
                     partitions.end());
  }
  return partitions;
}

Policy with_partition(Policy policy, const std::string& partition) {
  policy.association = in_partition(std::move(policy.association), partition);
  return policy;
}

absl::Status change_partitions(const std::vector<std::string>& partitions,
                               const std::function<absl::Status(Policy*)>& change, Policy* record) {
  const Policy before = *record;
  const size_t count = partitions_of(before.association).size();
  if (count == 1 && before.association.queue_limits.empty()) return change(record);
  Association& of = record->association;
  if (partitions.size() == count) RETURN_IF_ERROR(change(record));
  of.quota = before.association.quota;
  for (const std::string& partition : partitions) {
    const Policy old = with_partition(before, partition);
    Policy one = old;
    RETURN_IF_ERROR(change(&one));
    if (partitions.size() != count && (one.association.queues != old.association.queues ||
                                       !share_all_but_limits(one.association, old.association))) {
      return absl::InvalidArgumentError(
          key_of(before) +
          " has the same QOS, shares and budgets in all partitions; only its other limits can be "
          "changed for one partition");
    }
    if (settings_hash(one.association.quota) == settings_hash(old.association.quota)) continue;
    (partition.empty() ? of.quota : add_queue_quota(partition, &of.queue_limits)) =
        one.association.quota;
  }
  return absl::OkStatus();
}

void remove_partitions(const std::vector<std::string>& partitions, Association* of) {
  std::vector<std::string> kept;
  for (std::string& partition : partitions_of(*of))
    if (!absl::c_linear_search(partitions, partition)) kept.push_back(std::move(partition));
  for (const std::string& partition : partitions) remove_queue_quota(partition, &of->queue_limits);
  if (!absl::c_linear_search(kept, "")) of->queues = std::move(kept);
}

bool share_all_but_limits(Association a, Association b) {
  a.quota = b.quota;
  return settings_hash(in_partition(std::move(a), "")) ==
         settings_hash(in_partition(std::move(b), ""));
}

}  // namespace xce::slurm
