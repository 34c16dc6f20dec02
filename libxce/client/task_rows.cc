#include "libxce/client/task_rows.h"

#include <algorithm>
#include <cstdint>
#include <vector>

namespace xce::client {
namespace {

constexpr uint32_t kMaxTaskRows = 500;

// The first `most` IDs of the records' tasks, in the order of the list.
std::vector<JobId> listed_task_ids(const std::vector<Job>& records, const JobFilter& filter,
                                   size_t most) {
  std::vector<JobId> ids;
  for (const Job& record : records) {
    JobId end = record.id + record.tasks;
    if (filter.descending && filter.after_id != 0) end = std::min(end, filter.after_id);
    for (JobId i = 0; record.id + i < end && ids.size() < most; ++i)
      ids.push_back(filter.descending ? end - 1 - i : record.id + i);
  }
  return ids;
}

}  // namespace

// The controllers return the tasks of a record separately if they are asked for by ID.
int read_task_rows(const ReadRecords& read, JobFilter filter, JobPage* out) {
  if (!filter.ids.empty()) return read(filter, out);
  filter.limit = filter.limit == 0 ? kMaxTaskRows : std::min(filter.limit, kMaxTaskRows);
  JobPage records;
  if (const int rc = read(filter, &records); rc < 0) return rc;
  const size_t most = filter.limit + 1;  // the last one shows whether another page follows
  filter.ids = listed_task_ids(records.jobs, filter, most);
  JobId next = records.next_after_id;
  if (filter.ids.size() == most) next = filter.ids.back();
  // The last page may have ended within a record, which an ascending list does not repeat.
  if (!filter.descending && filter.after_id != 0)
    for (JobId i = 1; i <= most; ++i) filter.ids.push_back(filter.after_id + i);
  std::sort(filter.ids.begin(), filter.ids.end());
  filter.ids.erase(std::unique(filter.ids.begin(), filter.ids.end()), filter.ids.end());
  if (filter.ids.empty()) {
    *out = records;
    return 0;
  }
  if (const int rc = read(filter, out); rc < 0) return rc;
  if (!filter.descending && next != 0 && !out->jobs.empty())
    next = std::max(next, out->jobs.back().id);
  if (out->next_after_id == 0) out->next_after_id = next;
  out->total = records.total;
  for (const Job& record : records.jobs) out->total += record.tasks - 1;
  return 0;
}

}  // namespace xce::client
