// Keeps RocksDB from losing rows after a read error.
//
// Before release 8.5.3, its merging iterator drops an error that occurs when it moves to the next
// file of a level, and continues without that level (facebook/rocksdb#11782). A query then lacks
// rows, and a compaction would delete them. This file system therefore remembers the first error in
// a table file, and refuses all later writes to the manifest, so no compaction takes effect. The
// store asks for the error after each operation. Thread safe.
#ifndef XCE_CONTROLLER_HISTORY_READ_GUARD_H_
#define XCE_CONTROLLER_HISTORY_READ_GUARD_H_

#include <rocksdb/file_system.h>
#include <rocksdb/listener.h>

#include <memory>
#include <mutex>
#include <string>
#include <utility>

namespace xce::history {

class ReadGuard final : public rocksdb::FileSystemWrapper {
 public:
  // Guards the files inside `directory`.
  ReadGuard(const std::shared_ptr<rocksdb::FileSystem>& files, const std::string& directory)
      : FileSystemWrapper(files), prefix_(directory + "/") {}
  const char* Name() const override { return "ReadGuard"; }

  // The first error so far, or OK.
  rocksdb::IOStatus error() const;
  // Remembers `status` if it is the first error, and returns it.
  rocksdb::IOStatus note(rocksdb::IOStatus status);
  // A file system cannot see a wrong checksum, so this listener reads the beginning of each input of
  // a compaction first. It must not outlive the guard.
  std::shared_ptr<rocksdb::EventListener> new_compaction_check();

  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override;

 private:
  const std::string prefix_;
  mutable std::mutex mutex_;
  rocksdb::IOStatus error_;  // guarded by mutex_
};

}  // namespace xce::history

#endif  // XCE_CONTROLLER_HISTORY_READ_GUARD_H_
