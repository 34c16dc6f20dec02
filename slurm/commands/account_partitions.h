// Slurm has an association for each partition of a user in an account. XCE has one record, in which
// only the quota can differ by queue (model/accounting/queue_limits.h). No I/O.
#ifndef XCE_SLURM_COMMANDS_ACCOUNT_PARTITIONS_H_
#define XCE_SLURM_COMMANDS_ACCOUNT_PARTITIONS_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "slurm/commands/accounts.h"

namespace xce::slurm {

bool is_partition_key(const cli::Setting& setting);

// Those of partitions_of() that meet the request's conditions.
std::vector<std::string> selected_partitions(const AccountRequest& request, const Association& of);

// The record of one of those associations.
Policy with_partition(Policy policy, const std::string& partition);

// Applies `change` to each of these associations of the record. InvalidArgument: it changes, for
// only some of them, what all must share.
absl::Status change_partitions(const std::vector<std::string>& partitions,
                               const std::function<absl::Status(Policy*)>& change, Policy* record);

// The record must keep at least one of its associations.
void remove_partitions(const std::vector<std::string>& partitions, Association* of);

// Whether the two records differ only in their queues and quotas.
bool share_all_but_limits(Association a, Association b);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_ACCOUNT_PARTITIONS_H_
