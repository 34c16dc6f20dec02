// Keeps the time index in the history's database (see keys.h).
//
// A block's bounds are written no later than its rows, so they may be too wide but never too
// narrow. Releases up to 0.4 write rows without them. The index therefore records the log position
// that it covers, and is rebuilt if that is not the database's position.
//
// I/O, blocking. One thread at a time writes; next_candidate() may be called from any thread.
#ifndef XCE_CONTROLLER_HISTORY_STORED_TIMES_H_
#define XCE_CONTROLLER_HISTORY_STORED_TIMES_H_

#include <mutex>
#include <optional>

#include "absl/status/status.h"
#include "controller/history/time_index.h"

namespace rocksdb {
class DB;
class Iterator;
class WriteBatch;
}  // namespace rocksdb

namespace xce::history {

class StoredTimes {
 public:
  // Loads the index, or rebuilds it from all rows. `written` is the database's log position.
  absl::Status open(rocksdb::DB* db, Index written);

  // Call these before the rows are written, and then save().
  void add(const Job& job);
  absl::Status add_rows(rocksdb::Iterator* rows);  // of a database or an exported file

  // Each of these adds its writes to the batch.
  void save(rocksdb::WriteBatch* batch);
  void remove_below(JobId id, rocksdb::WriteBatch* batch);
  static void set_position(Index written, rocksdb::WriteBatch* batch);

  std::optional<JobId> next_candidate(JobId id, const JobFilter& filter) const;

 private:
  absl::Status load(rocksdb::Iterator* it);
  void add(JobId id, const TimeBounds& bounds);

  mutable std::mutex mutex_;
  TimeIndex index_;  // guarded by mutex_
};

}  // namespace xce::history

#endif  // XCE_CONTROLLER_HISTORY_STORED_TIMES_H_
