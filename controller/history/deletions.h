// Remembers up to where each user's jobs were deleted, so that a query can say that it is
// incomplete. It is stored in the history's database (keys.h), and exported with the rows.
//
// I/O, blocking. One thread at a time writes; until_ms() may be called from any thread.
#ifndef XCE_CONTROLLER_HISTORY_DELETIONS_H_
#define XCE_CONTROLLER_HISTORY_DELETIONS_H_

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "absl/status/status.h"
#include "controller/history/archive.h"

namespace rocksdb {
class DB;
class WriteBatch;
}  // namespace rocksdb

namespace xce::history {

// The bounds of some deleted jobs.
struct DeletedJobs {
  JobId last_id = 0;  // 0: there are none
  int64_t last_end_ms = 0;

  void add(const DeletedJobs& more);
};

class Deletions {
 public:
  // Adds what the database has. After an import, which may have replaced later bounds, it also
  // writes those again.
  absl::Status load(rocksdb::DB* db);
  void add(const std::string& user, const DeletedJobs& jobs, rocksdb::WriteBatch* batch);

  // For Page::deleted_until_ms, given what the query has found.
  int64_t until_ms(const JobFilter& filter, const Page& found) const;

 private:
  mutable std::mutex mutex_;
  std::map<std::string, DeletedJobs> by_user_;  // guarded by mutex_, as is all_
  DeletedJobs all_;
};

}  // namespace xce::history

#endif  // XCE_CONTROLLER_HISTORY_DELETIONS_H_
