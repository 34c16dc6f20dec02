// The history's rows on disk, in a RocksDB of its own: ended jobs by id, their scripts, arguments
// and environments, and up to which entry of the log they are all there. That is written last, so
// what a crash took away is written again when the log is replayed.
//
// Tasks of an array that ended without having started are one row. Equal bodies of one user's jobs
// are one row, too, for each range of kBodyRange ids: so they can be dropped with their jobs.
//
// When the store is full, the user with the most bytes loses data, so that nobody displaces
// another's: first the bodies, oldest first, and then the oldest jobs.
//
// I/O, blocking. Thread safe; one thread writes.
#ifndef XCE_CONTROLLER_HISTORY_STORE_H_
#define XCE_CONTROLLER_HISTORY_STORE_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "controller/history/archive.h"
#include "controller/history/deletions.h"
#include "controller/history/job_counts.h"
#include "controller/history/record.h"
#include "controller/history/stored_times.h"

namespace rocksdb {
class DB;
class Env;
class Status;
class WriteBatch;
}  // namespace rocksdb

namespace xce::history {

class ReadGuard;

struct Row {
  Index departed = 0;  // with this entry
  std::shared_ptr<const Job> job;
};

class Store {
 public:
  // Opens the directory, or makes it. max_jobs: only this many jobs are kept, those with the
  // highest IDs; 0: all. max_bytes: with more on the disk, about, the oldest rows of the user with
  // the most bytes are dropped; 0: never. Errors name the directory and the way out.
  // A store of release 0.1 is converted first. env: for tests; null: the real file system.
  static absl::StatusOr<std::unique_ptr<Store>> open(const std::string& directory,
                                                     uint64_t max_jobs, uint64_t max_bytes = 0,
                                                     rocksdb::Env* env = nullptr);
  ~Store();
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  // Writes the rows of whole entries, the last of them `upto`, in batches of a few MiB. Not yet
  // safe from a loss of power.
  absl::Status write(const std::vector<Row>& rows, Index upto);
  // Lowers max_bytes, from the next write on; 0: it is again what open() was given.
  void set_room(uint64_t bytes) { room_bytes_ = bytes; }
  // About what it takes on the disk, as of the last write.
  uint64_t bytes() const { return bytes_.load(); }
  // The most that it has ever taken, also before it was last opened.
  uint64_t peak_bytes() const { return std::max(stored_peak_bytes_.load(), bytes()); }
  // When the last job ended that was deleted for lack of room since the last call; 0: none was.
  int64_t take_displaced_until_ms() { return displaced_until_ms_.exchange(0); }
  // See delete_stored_environments().
  absl::Status purge_environments();
  // For benchmarks: calls `writes` with compactions switched off, and then compacts once.
  absl::Status bulk_load(const std::function<absl::Status()>& writes);
  // Makes safe what was written.
  absl::Status sync();
  // The rows of every entry up to this one are there (apart from dropped ones).
  Index written() const { return written_.load(); }

  // One page of what matches; visits a bounded number of rows. Of filter.ids each task comes by
  // itself, else a row is what was written. With bodies if filter.full.
  absl::StatusOr<Page> find(const Query& query) const;

  // Writes a file with the rows that departed after the entry `after`, for import_from() of another
  // node. Cancelled: `stop` was set.
  absl::Status export_to(const std::string& path, Index after, const std::atomic<bool>& stop) const;
  // Takes what export_to() wrote, all or nothing, and syncs it; the file is used up. DataLoss: it
  // is damaged.
  absl::Status import_from(const std::string& path);

 private:
  Store(std::string directory, uint64_t max_jobs, uint64_t max_bytes);
  absl::Status failed(const char* what, const std::string& why) const;
  // ResourceExhausted if the disk is full; otherwise DataLoss.
  absl::Status failed(const char* what, const rocksdb::Status& cause) const;
  absl::Status check_reads() const;  // for an error that RocksDB may have dropped
  absl::Status load();
  absl::Status convert();  // rows of release 0.1, if there are any; takes write_mutex_
  absl::Status put(rocksdb::WriteBatch* batch);  // and empties it
  absl::Status drop_beyond_max_jobs();
  absl::Status drop_beyond_max_bytes();
  absl::StatusOr<bool> drop_beyond(uint64_t limit);  // one pass; true: it has dropped bodies
  absl::Status measure();                            // sets bytes_

  struct Share {  // what one user has
    std::string user;
    JobId first = 0;         // none is below it; its own range_of()
    uint64_t bytes = 0;      // on the disk, about
    bool shortened = false;  // what is below `first` is to go
    std::string bodies_from = {};  // the key of the first body that is to go, if any is
  };
  absl::StatusOr<std::vector<Share>> shares() const;
  absl::StatusOr<uint64_t> bytes_below(const Share& share, JobId end) const;
  // Moves share->first on by `wanted` bytes, and takes what is then below it out of the
  // index. How many bytes that is: about as many, but no part of a range_of().
  absl::StatusOr<uint64_t> shorten(Share* share, uint64_t wanted, rocksdb::WriteBatch* batch);
  // Deletes the user's oldest bodies, until it has `wanted` uncompressed bytes. Returns how many.
  absl::StatusOr<uint64_t> drop_bodies(Share* share, uint64_t wanted, rocksdb::WriteBatch* batch);
  // The bounds of the user's jobs below `end`. Takes them out of the tags, and with `unlist` also
  // out of the index.
  absl::StatusOr<DeletedJobs> rows_below(const Share& share, JobId end, bool unlist,
                                         rocksdb::WriteBatch* batch) const;
  // Writes the batch, and drops what is to go.
  absl::Status drop_shortened(const std::vector<Share>& shares, rocksdb::WriteBatch* batch);

  // Adds the rows of an exported file to the time index, before they become visible.
  absl::Status index_times_of(const std::string& path);

  // The IDs of the next `most` steps of filter.steps_of, in the filter's order.
  absl::StatusOr<std::vector<JobId>> steps_of(const Query& query, size_t most) const;
  absl::StatusOr<Page> find_steps(const Query& query) const;
  // find() for a filter with ids, and for one without; errors say what is wrong with the files.
  absl::StatusOr<Page> find_ids(const Query& query, std::vector<JobId> ids) const;
  absl::StatusOr<Page> scan(const Query& query) const;
  // The hash of the job's body, which becomes a row unless it is one already. hashes: of the bodies
  // that this write has seen.
  using BodyHashes = std::map<std::pair<const JobBody*, const Step*>, BodyHash>;
  BodyHash put_body(const Row& row, BodyHashes* hashes, rocksdb::WriteBatch* batch);

  const std::string directory_;
  const uint64_t max_jobs_, max_bytes_;
  std::atomic<uint64_t> room_bytes_{0}, bytes_{0}, stored_peak_bytes_{0};
  std::atomic<int64_t> displaced_until_ms_{0};
  std::shared_ptr<ReadGuard> guard_;
  std::unique_ptr<rocksdb::Env> env_;  // with guard_ as its file system
  std::unique_ptr<rocksdb::DB> db_;
  StoredTimes times_;
  Deletions deletions_;
  std::mutex write_mutex_;  // of write() and import_from(): written_ never goes back
  std::atomic<Index> written_{0};
  JobId highest_ = 0;             // id of a row; guarded by write_mutex_
  JobCounts counts_;              // for max_jobs_; guarded by write_mutex_
  uint64_t uncounted_ = 0;        // jobs added since the last count; guarded by write_mutex_
  bool measure_ = true;           // the size at the next write; guarded by write_mutex_
  uint64_t grown_ = 0;            // bytes written since it was measured; guarded by write_mutex_
  std::set<std::string> bodies_;  // keys of some that are there; guarded by write_mutex_
  // By user: no body that can be dropped is below this key. Guarded by write_mutex_.
  std::map<std::string, std::string> first_bodies_;
};

}  // namespace xce::history

#endif  // XCE_CONTROLLER_HISTORY_STORE_H_
