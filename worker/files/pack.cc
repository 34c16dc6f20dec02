#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <system_error>

#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"
#include "model/files/content.h"
#include "worker/files/archive.h"

namespace xce::files {
namespace {

constexpr uint64_t kBlockBytes = 512;

using Write = std::function<absl::Status(std::string_view)>;
using Visit = std::function<absl::Status(const std::string& path, const std::string& name,
                                         const struct stat& facts)>;

// The length of a path bounds the depth.
// NOLINTNEXTLINE(misc-no-recursion)
absl::Status walk(const std::string& path, const std::string& name, bool is_top,
                  const Visit& visit) {
  struct stat facts {};
  if ((is_top ? stat : lstat)(path.c_str(), &facts) != 0)
    return errno == ENOENT && !is_top ? absl::OkStatus() : file_error("read", path);
  if (!S_ISREG(facts.st_mode) && !S_ISDIR(facts.st_mode) && !S_ISLNK(facts.st_mode)) {
    return is_top ? absl::FailedPreconditionError(path + " is neither a file nor a directory")
                  : absl::OkStatus();
  }
  if (name != ".") RETURN_IF_ERROR(visit(path, name, facts));
  if (!S_ISDIR(facts.st_mode)) return absl::OkStatus();
  // All names come first, so that a copy into this directory does not find its own files.
  std::vector<std::string> children;
  std::error_code error;
  for (std::filesystem::directory_iterator it(path, error), end; it != end; it.increment(error))
    children.push_back("/" + it->path().filename().string());
  errno = error.value();
  if (error) return file_error("read", path);
  for (const std::string& child : children)
    RETURN_IF_ERROR(walk(path + child, name + child, false, visit));
  return absl::OkStatus();
}

class Packer {
 public:
  explicit Packer(const Write& write) : write_(write) {
    archive_write_set_format_gnutar(archive_.get());  // which takes names as bytes
    archive_write_set_bytes_per_block(archive_.get(), 0);
    archive_write_open(archive_.get(), this, nullptr, on_write, nullptr);
  }
  // A file that could not be read must not be filled up with zeros.
  ~Packer() { status_ = absl::CancelledError(); }
  Packer(const Packer&) = delete;
  Packer& operator=(const Packer&) = delete;

  absl::Status add(const std::string& path, const std::string& name, const struct stat& facts) {
    archive_entry_clear(entry_.get());
    archive_entry_copy_stat(entry_.get(), &facts);
    archive_entry_copy_pathname(entry_.get(), name.c_str());
    if (S_ISREG(facts.st_mode)) return add_file(path);
    if (S_ISLNK(facts.st_mode)) {
      std::error_code error;
      const std::string target = std::filesystem::read_symlink(path, error);
      errno = error.value();
      if (error) return file_error("read", path);
      archive_entry_copy_symlink(entry_.get(), target.c_str());
    }
    return checked(archive_write_header(archive_.get(), entry_.get()));
  }

  absl::Status finish() { return checked(archive_write_close(archive_.get())); }

 private:
  // A file that grows is cut at the size that it had when it was opened.
  absl::Status add_file(const std::string& path) {
    const UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!file && errno == ENOENT) return absl::OkStatus();  // a running job has removed it
    struct stat facts {};
    if (!file || fstat(file.get(), &facts) != 0) return file_error("read", path);
    archive_entry_set_size(entry_.get(), facts.st_size);
    RETURN_IF_ERROR(checked(archive_write_header(archive_.get(), entry_.get())));
    auto left = static_cast<uint64_t>(facts.st_size);
    const absl::Status status = read_pieces(file.get(), path, [&](std::string_view piece) {
      const size_t size = std::min<uint64_t>(left, piece.size());
      RETURN_IF_ERROR(checked(archive_write_data(archive_.get(), piece.data(), size)));
      left -= size;
      return left == 0 ? absl::CancelledError() : absl::OkStatus();
    });
    if (left == 0) return absl::OkStatus();
    RETURN_IF_ERROR(status);
    return absl::FailedPreconditionError(path + " became shorter while it was being copied");
  }

  absl::Status checked(la_ssize_t result) {
    if (result >= 0 || !status_.ok()) return status_;
    const char* const why = archive_error_string(archive_.get());
    return absl::FailedPreconditionError(why == nullptr ? "cannot write the archive" : why);
  }

  static la_ssize_t on_write(archive* /*unused*/, void* self, const void* bytes, size_t size) {
    auto* const packer = static_cast<Packer*>(self);
    if (packer->status_.ok())
      packer->status_ = packer->write_({static_cast<const char*>(bytes), size});
    return packer->status_.ok() ? static_cast<la_ssize_t>(size) : -1;
  }

  const Write& write_;
  absl::Status status_;
  const std::unique_ptr<archive_entry, void (*)(archive_entry*)> entry_{archive_entry_new(),
                                                                        archive_entry_free};
  const std::unique_ptr<archive, int (*)(archive*)> archive_{archive_write_new(),
                                                             archive_write_free};
};

}  // namespace

std::string name_in_archive(std::string path) {
  path.erase(path.find_last_not_of('/') + 1);
  const std::string name = path.substr(path.rfind('/') + 1);
  return name.empty() || name == ".." || path == "~" ? "." : name;
}

uint64_t archive_size(const std::vector<std::string>& paths) {
  uint64_t blocks = 0;
  const auto count = [&blocks](const std::string&, const std::string&, const struct stat& facts) {
    const auto size = static_cast<uint64_t>(S_ISREG(facts.st_mode) ? facts.st_size : 0);
    blocks += 1 + (size + kBlockBytes - 1) / kBlockBytes;
    return absl::OkStatus();
  };
  for (const std::string& path : paths) walk(path, "", true, count).IgnoreError();
  return blocks * kBlockBytes;
}

absl::Status pack(const std::vector<std::string>& paths, const Write& write) {
  Packer packer(write);
  const auto add = [&packer](const std::string& path, const std::string& name,
                             const struct stat& facts) { return packer.add(path, name, facts); };
  for (const std::string& path : paths)
    RETURN_IF_ERROR(walk(path, name_in_archive(path), true, add));
  return packer.finish();
}

}  // namespace xce::files
