#include "controller/history/job_counts.h"

#include <rocksdb/db.h>

#include <limits>
#include <memory>
#include <string>

#include "common/base/status_macros.h"
#include "controller/history/keys.h"

namespace xce::history {
namespace {

// The number of jobs in the row that the index is at.
absl::StatusOr<uint64_t> tasks_at(rocksdb::DB* db, const rocksdb::Iterator& index) {
  std::string record;
  const rocksdb::Status status =
      db->Get(rocksdb::ReadOptions(), share_key(user_of(index), id_of(index)), &record);
  if (status.IsNotFound()) return 0;
  if (!status.ok()) return absl::DataLossError(status.ToString());
  return tasks_of(record);
}

}  // namespace

absl::StatusOr<JobId> JobCounts::nth_newest(rocksdb::DB* db, uint64_t n) {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(options));
  it->SeekForPrev(index_key(std::numeric_limits<JobId>::max()));
  while (in_index(*it)) {
    const JobId range = range_of(id_of(*it));
    if (const auto known = counts_.find(range); known != counts_.end() && known->second < n) {
      n -= known->second;
      if (range == 0) break;
      it->SeekForPrev(index_key(range - 1));
      continue;
    }
    uint64_t count = 0;
    for (JobId above = 0; in_index(*it) && id_of(*it) >= range; it->Prev()) {
      const JobId id = id_of(*it);
      uint64_t tasks = 1;  // unless there is room for more before the next row
      if (above != id + 1) {
        ASSIGN_OR_RETURN(tasks, tasks_at(db, *it));
      }
      count += tasks;
      if (count >= n) return id;
      above = id;
    }
    RETURN_IF_ERROR(status_of(*it));
    counts_[range] = count;
    n -= count;
  }
  RETURN_IF_ERROR(status_of(*it));
  return 0;
}

}  // namespace xce::history
