// A user's limits per queue. Jobs in a queue that has an entry in Association::queue_limits count
// against that entry instead of the user's own quota, like jobs under one of Slurm's associations
// with a partition. QOS, shares, budgets and limits on generic resources cover all queues. PURE.
#ifndef XCE_MODEL_ACCOUNTING_QUEUE_LIMITS_H_
#define XCE_MODEL_ACCOUNTING_QUEUE_LIMITS_H_

#include <string>
#include <vector>

#include "model/types/policy.h"

namespace xce {

// Null if the queue has no entry.
const Quota* queue_quota(const Association& member, const std::string& queue);
// The member's limits in this queue, without inherited ones.
const Quota& quota_in_queue(const Association& member, const std::string& queue);

// Returns the queue's entry, which is added without limits if there is none.
Quota& add_queue_quota(const std::string& queue, std::vector<QueueQuota>* entries);
void remove_queue_quota(const std::string& queue, std::vector<QueueQuota>* entries);

// The partition of each association that Slurm would have for this record. "" is the one that
// covers all other partitions.
std::vector<std::string> partitions_of(const Association& record);
// The record with only the limits and the queue of one of those.
Association in_partition(Association record, const std::string& partition);
// Adds the partitions of `added` that the member lacks, each with a quota of its own.
void add_partitions(const Association& added, Association* member);

}  // namespace xce

#endif  // XCE_MODEL_ACCOUNTING_QUEUE_LIMITS_H_
