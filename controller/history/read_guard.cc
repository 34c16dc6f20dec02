#include "controller/history/read_guard.h"

#include <utility>
#include <vector>

#include "absl/strings/match.h"

namespace xce::history {
namespace {

class GuardedTable final : public rocksdb::FSRandomAccessFileOwnerWrapper {
 public:
  GuardedTable(std::unique_ptr<rocksdb::FSRandomAccessFile> file, ReadGuard* guard)
      : FSRandomAccessFileOwnerWrapper(std::move(file)), guard_(guard) {}

  rocksdb::IOStatus Read(uint64_t offset, size_t n, const rocksdb::IOOptions& options,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext* debug) const override {
    return guard_->note(target()->Read(offset, n, options, result, scratch, debug));
  }

 private:
  ReadGuard* const guard_;
};

}  // namespace

rocksdb::IOStatus ReadGuard::error() const {
  const std::lock_guard<std::mutex> lock(mutex_);
  return error_;
}

rocksdb::IOStatus ReadGuard::note(rocksdb::IOStatus status) {
  if (status.ok()) return status;
  const std::lock_guard<std::mutex> lock(mutex_);
  if (error_.ok()) error_ = status;
  return status;
}

rocksdb::IOStatus ReadGuard::NewRandomAccessFile(const std::string& path,
                                                 const rocksdb::FileOptions& options,
                                                 std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                                 rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus status = target()->NewRandomAccessFile(path, options, file, debug);
  if (!absl::StartsWith(path, prefix_)) return status;
  if (status.ok()) *file = std::make_unique<GuardedTable>(std::move(*file), this);
  return note(std::move(status));
}

rocksdb::Status check_first_blocks(rocksdb::DB* db) {
  std::vector<rocksdb::LiveFileMetaData> files;
  db->GetLiveFilesMetaData(&files);
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(options));
  for (const rocksdb::LiveFileMetaData& file : files) {
    it->Seek(file.smallestkey);
    if (!it->status().ok()) break;
  }
  return it->status();
}

}  // namespace xce::history
