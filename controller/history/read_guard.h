// Keeps RocksDB from hiding a read error.
//
// In release 7.8, an iterator drops an error that occurs when it moves to the next file of a level,
// and continues without that level (facebook/rocksdb#11782). A query or a backup would then lack
// rows. This file system therefore remembers the first error in a table file, and the store asks for
// it after each operation. Thread safe.
#ifndef XCE_CONTROLLER_HISTORY_READ_GUARD_H_
#define XCE_CONTROLLER_HISTORY_READ_GUARD_H_

#include <rocksdb/db.h>
#include <rocksdb/file_system.h>

#include <memory>
#include <mutex>
#include <string>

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

  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override;

 private:
  const std::string prefix_;
  mutable std::mutex mutex_;
  rocksdb::IOStatus error_;  // guarded by mutex_
};

// A file system cannot see a wrong checksum, but a seek reports it. This seeks to the beginning of
// each table file.
rocksdb::Status check_first_blocks(rocksdb::DB* db);

}  // namespace xce::history

#endif  // XCE_CONTROLLER_HISTORY_READ_GUARD_H_
