#include "model/accounting/queue_limits.h"

#include <algorithm>

#include "absl/algorithm/container.h"

namespace xce {

const Quota* queue_quota(const Association& member, const std::string& queue) {
  for (const QueueQuota& entry : member.queue_limits)
    if (entry.queue == queue) return &entry.quota;
  return nullptr;
}

const Quota& quota_in_queue(const Association& member, const std::string& queue) {
  const Quota* const quota = queue_quota(member, queue);
  return quota == nullptr ? member.quota : *quota;
}

Quota& add_queue_quota(const std::string& queue, std::vector<QueueQuota>* entries) {
  for (QueueQuota& entry : *entries)
    if (entry.queue == queue) return entry.quota;
  const auto is_later = [&queue](const QueueQuota& entry) { return entry.queue > queue; };
  return entries->insert(absl::c_find_if(*entries, is_later), {queue, {}})->quota;
}

void remove_queue_quota(const std::string& queue, std::vector<QueueQuota>* entries) {
  const auto is_named = [&queue](const QueueQuota& entry) { return entry.queue == queue; };
  entries->erase(std::remove_if(entries->begin(), entries->end(), is_named), entries->end());
}

std::vector<std::string> partitions_of(const Association& record) {
  if (!record.queues.empty()) return record.queues;
  std::vector<std::string> partitions = {""};
  for (const QueueQuota& entry : record.queue_limits) partitions.push_back(entry.queue);
  return partitions;
}

Association in_partition(Association record, const std::string& partition) {
  record.quota = quota_in_queue(record, partition);
  record.queue_limits.clear();
  record.queues.assign(partition.empty() ? 0 : 1, partition);
  return record;
}

void add_partitions(const Association& added, Association* member) {
  for (const std::string& partition : partitions_of(added)) {
    if (absl::c_linear_search(partitions_of(*member), partition)) continue;
    if (!partition.empty()) {
      add_queue_quota(partition, &member->queue_limits) = quota_in_queue(added, partition);
      if (!member->queues.empty()) member->queues.push_back(partition);
      continue;
    }
    for (const std::string& queue : member->queues) {
      const Quota kept = quota_in_queue(*member, queue);
      add_queue_quota(queue, &member->queue_limits) = kept;
    }
    member->queues.clear();
    member->quota = added.quota;
  }
}

}  // namespace xce
