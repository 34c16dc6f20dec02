#include <archive.h>
#include <archive_entry.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <memory>
#include <random>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/files/content.h"
#include "model/files/manifest.h"
#include "worker/files/archive.h"

namespace xce::files {
namespace {

using Read = std::function<absl::StatusOr<std::string_view>()>;

class Unpacker {
 public:
  Unpacker(std::string target, bool is_new, std::string pattern, const Read& read)
      : target_(std::move(target)), pattern_(std::move(pattern)), is_new_(is_new), read_(read) {
    archive_read_support_format_tar(in_.get());
    archive_write_disk_set_options(
        disk_.get(), ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_SECURE_SYMLINKS |
                         ARCHIVE_EXTRACT_SECURE_NODOTDOT | ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS);
  }

  absl::Status run() {
    if (archive_read_open(in_.get(), this, nullptr, on_read, nullptr) != ARCHIVE_OK)
      return failure(in_.get(), target_);
    archive_entry* entry = nullptr;
    int result = archive_read_next_header(in_.get(), &entry);
    if (result >= ARCHIVE_OK) RETURN_IF_ERROR(enter_target());
    for (; result == ARCHIVE_OK; result = archive_read_next_header(in_.get(), &entry))
      RETURN_IF_ERROR(extract(entry));
    if (result != ARCHIVE_EOF) return failure(in_.get(), target_);
    const void* rest = nullptr;
    while (on_read(nullptr, this, &rest) > 0) continue;
    RETURN_IF_ERROR(status_);
    return archive_write_close(disk_.get()) == ARCHIVE_OK ? status_ : failure(disk_.get(), target_);
  }

 private:
  absl::Status enter_target() {
    const bool must_be_directory = target_.back() == '/' || pattern_ == ".";
    if (must_be_directory) mkdir(target_.c_str(), 0777);
    if (must_be_directory || !is_new_) {
      if (chdir(target_.c_str()) == 0) return absl::OkStatus();
      if (must_be_directory || (errno != ENOENT && errno != ENOTDIR))
        return absl::FailedPreconditionError(file_error("write to", target_).message());
    }
    // A link that the user has named stays, and its file is replaced.
    std::error_code error;
    std::string path = target_;
    if (!is_new_ && std::filesystem::exists(path, error)) {
      if (!std::filesystem::is_regular_file(path, error) ||
          (path = std::filesystem::canonical(path, error)).empty())
        return absl::FailedPreconditionError(target_ + " is neither a file nor a directory");
    }
    const size_t start = path.rfind('/') + 1;
    if (start != 0 && chdir(path.substr(0, start).c_str()) != 0)
      return absl::FailedPreconditionError(file_error("write", target_).message());
    new_top_ = path.substr(start);
    return absl::OkStatus();
  }

  // Where the entry belongs, relative to the current directory.
  absl::StatusOr<std::string> place_of(archive_entry* entry) {
    const char* const stored = archive_entry_pathname(entry);
    std::string path = stored == nullptr ? "" : stored;
    if (!path.empty() && path.back() == '/') path.pop_back();
    if (pattern_ == "." && path.rfind("./", 0) == 0) path.erase(0, 2);
    const std::string top = path.substr(0, path.find('/'));
    const mode_t type = archive_entry_filetype(entry);
    const bool is_wanted = pattern_ == "." || top == pattern_ ||
                           fnmatch(pattern_.c_str(), top.c_str(), FNM_PERIOD) == 0;
    if (!is_wanted || !is_plain_path(path) || archive_entry_hardlink(entry) != nullptr ||
        (type != AE_IFREG && type != AE_IFDIR && type != AE_IFLNK))
      return absl::FailedPreconditionError("the archive has an entry that is refused: " + path);
    if (new_top_.empty()) return path;
    if (old_top_.empty()) old_top_ = top;
    if (top != old_top_)
      return absl::FailedPreconditionError("several files match, but " + target_ +
                                           " is not a directory");
    return new_top_ + path.substr(top.size());
  }

  absl::Status extract(archive_entry* entry) {
    ASSIGN_OR_RETURN(const std::string path, place_of(entry));
    struct stat old {};
    const bool exists = lstat(path.c_str(), &old) == 0;
    if (archive_entry_filetype(entry) == AE_IFDIR) {
      if (exists && !S_ISDIR(old.st_mode))
        return absl::FailedPreconditionError("cannot replace " + path + " with a directory");
      return write(entry, path, path);
    }
    if (exists && S_ISREG(old.st_mode))
      archive_entry_set_perm(entry, archive_entry_perm(entry) & (old.st_mode | S_IRWXU));
    const std::string partial = path.substr(0, path.rfind('/') + 1) + partial_name_;
    absl::Status status = write(entry, partial, path);
    if (status.ok() && std::rename(partial.c_str(), path.c_str()) != 0)
      status = file_error("write", path);
    if (!status.ok()) unlink(partial.c_str());
    return status;
  }

  absl::Status write(archive_entry* entry, const std::string& path, const std::string& shown) {
    archive_entry_copy_pathname(entry, path.c_str());
    if (archive_write_header(disk_.get(), entry) != ARCHIVE_OK) return failure(disk_.get(), shown);
    const void* bytes = nullptr;
    size_t size = 0;
    la_int64_t offset = 0;
    int result = ARCHIVE_OK;
    while ((result = archive_read_data_block(in_.get(), &bytes, &size, &offset)) == ARCHIVE_OK)
      if (archive_write_data_block(disk_.get(), bytes, size, offset) < ARCHIVE_OK)
        return failure(disk_.get(), shown);
    if (result != ARCHIVE_EOF) return failure(in_.get(), shown);
    if (archive_write_finish_entry(disk_.get()) != ARCHIVE_OK) return failure(disk_.get(), shown);
    return absl::OkStatus();
  }

  absl::Status failure(archive* at, const std::string& path) const {
    if (!status_.ok()) return status_;
    const char* why = archive_error_string(at);
    if (why == nullptr || (at == disk_.get() && archive_errno(at) > 0))
      why = std::strerror(archive_errno(at));
    return absl::FailedPreconditionError(absl::StrCat("cannot write ", path, ": ", why));
  }

  static la_ssize_t on_read(archive* /*unused*/, void* self, const void** bytes) {
    auto* const unpacker = static_cast<Unpacker*>(self);
    if (!unpacker->status_.ok()) return -1;
    if (unpacker->ended_) return 0;
    const absl::StatusOr<std::string_view> piece = unpacker->read_();
    unpacker->status_ = piece.status();
    if (!piece.ok()) return -1;
    unpacker->ended_ = piece->empty();
    *bytes = piece->data();
    return static_cast<la_ssize_t>(piece->size());
  }

  const std::string target_, pattern_;
  const bool is_new_;
  const std::string partial_name_ = absl::StrCat(".xce-partial-", std::random_device()());
  const Read& read_;
  absl::Status status_;  // of read_
  bool ended_ = false;
  std::string old_top_, new_top_;  // empty: the names stay
  const std::unique_ptr<archive, int (*)(archive*)> in_{archive_read_new(), archive_read_free};
  const std::unique_ptr<archive, int (*)(archive*)> disk_{archive_write_disk_new(),
                                                          archive_write_free};
};

}  // namespace

absl::Status unpack(const std::string& target, bool is_new, const std::string& name,
                    const Read& read) {
  return Unpacker(target.empty() ? "." : target, is_new, name, read).run();
}

}  // namespace xce::files
