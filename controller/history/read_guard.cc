#include "controller/history/read_guard.h"

#include <rocksdb/db.h>
#include <rocksdb/sst_file_reader.h>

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

class GuardedManifest final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  GuardedManifest(std::unique_ptr<rocksdb::FSWritableFile> file, const ReadGuard* guard)
      : FSWritableFileOwnerWrapper(std::move(file)), guard_(guard) {}

  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override {
    const rocksdb::IOStatus error = guard_->error();
    return error.ok() ? target()->Append(data, options, debug) : error;
  }
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           const rocksdb::DataVerificationInfo& /*checksum*/,
                           rocksdb::IODebugContext* debug) override {
    return Append(data, options, debug);
  }

 private:
  const ReadGuard* const guard_;
};

class CompactionCheck final : public rocksdb::EventListener {
 public:
  explicit CompactionCheck(ReadGuard* guard) : guard_(guard) {}

  void OnCompactionBegin(rocksdb::DB* db, const rocksdb::CompactionJobInfo& job) override {
    rocksdb::Options options;
    options.env = db->GetEnv();
    for (const std::string& path : job.input_files) {
      rocksdb::SstFileReader table(options);
      rocksdb::Status status = table.Open(path);
      if (status.ok()) {
        const std::unique_ptr<rocksdb::Iterator> it(table.NewIterator(rocksdb::ReadOptions()));
        it->SeekToFirst();
        status = it->status();
      }
      if (!status.ok()) guard_->note(rocksdb::IOStatus::IOError(path, status.ToString()));
    }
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

std::shared_ptr<rocksdb::EventListener> ReadGuard::new_compaction_check() {
  return std::make_shared<CompactionCheck>(this);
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

rocksdb::IOStatus ReadGuard::NewWritableFile(const std::string& path,
                                             const rocksdb::FileOptions& options,
                                             std::unique_ptr<rocksdb::FSWritableFile>* file,
                                             rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus status = target()->NewWritableFile(path, options, file, debug);
  if (status.ok() && absl::StartsWith(path, prefix_ + "MANIFEST"))
    *file = std::make_unique<GuardedManifest>(std::move(*file), this);
  return status;
}

}  // namespace xce::history
