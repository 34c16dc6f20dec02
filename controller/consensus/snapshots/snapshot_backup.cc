#include "controller/consensus/snapshots/snapshot_backup.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <chrono>

#include "controller/consensus/snapshots/backup_format.h"
#include "model/codes/coded_status.h"
#include "model/codes/service.h"

namespace xce::consensus {

absl::StatusOr<std::unique_ptr<SnapshotBackup>> SnapshotBackup::open(FileSystem* fs,
                                                                     const std::string& path,
                                                                     uint64_t index,
                                                                     uint64_t cluster) {
  const int fd = fs->open(path, O_RDONLY, 0);
  const int64_t size = fd < 0 ? fd : fs->size(fd);
  if (size > 0)
    return std::unique_ptr<SnapshotBackup>(
        new SnapshotBackup(fs, fd, static_cast<uint64_t>(size), index, cluster));
  if (fd >= 0) fs->close(fd);
  return file_error(size < 0 ? static_cast<int>(size) : -EIO, "read", path);
}

SnapshotBackup::~SnapshotBackup() {
  fs_->close(snapshot_);
  if (history_ >= 0) fs_->close(history_);
}

absl::Status SnapshotBackup::add_history(const std::string& path) {
  if (!path.empty()) {
    history_ = fs_->open(path, O_RDONLY, 0);
    const int64_t size = history_ < 0 ? history_ : fs_->size(history_);
    (void)fs_->unlink(path);
    if (size < 0) return file_error(static_cast<int>(size), "read", path);
    history_bytes_ = static_cast<uint64_t>(size);
  }
  BackupHeader header;
  header.cluster = cluster_;
  header.index = index_;
  header.time_ms = std::chrono::duration_cast<std::chrono::milliseconds>(
                       std::chrono::system_clock::now().time_since_epoch())
                       .count();
  header.snapshot_bytes = snapshot_bytes_;
  header.history_bytes = history_bytes_;
  header_ = encode_backup_header(header);
  return absl::OkStatus();
}

absl::StatusOr<std::string> SnapshotBackup::read(uint64_t offset, size_t n) {
  if (offset < header_.size()) return header_.substr(offset, n);
  offset -= header_.size();
  if (offset >= snapshot_bytes_) {
    offset -= snapshot_bytes_;
    return read_file(history_, offset,
                     std::min<uint64_t>(n, history_bytes_ - std::min(offset, history_bytes_)));
  }
  auto out = read_file(snapshot_, offset, std::min<uint64_t>(n, snapshot_bytes_ - offset));
  if (!out.ok() || offset != checked_) return out;
  checked_ += out->size();
  if (!check_.feed(*out) || (checked_ == snapshot_bytes_ && !check_.ended()))
    return coded_status(absl::StatusCode::kDataLoss, code::kBackupSnapshotDamaged());
  return out;
}

absl::StatusOr<std::string> SnapshotBackup::read_file(int fd, uint64_t offset, size_t n) const {
  std::string out(n, '\0');
  for (size_t have = 0; have < out.size();) {
    const int64_t got = fs_->pread(fd, out.data() + have, out.size() - have, offset + have);
    if (got <= 0) return file_error(got < 0 ? static_cast<int>(got) : -EIO, "read", "the backup");
    have += static_cast<size_t>(got);
  }
  return out;
}

}  // namespace xce::consensus
