#include "worker/files/upload_store.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <set>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "common/base/files.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"
#include "model/files/content.h"

namespace xce::files {
namespace {

namespace fs = std::filesystem;

constexpr int64_t kDayS = 86400;
constexpr size_t kMaxExpired = 200;  // so that their paths fit into a frame

absl::Status make_directories(const std::string& path) {
  std::error_code error;
  fs::create_directories(path, error);
  errno = error.value();
  return error ? file_error("create", path) : absl::OkStatus();
}

bool renew(const std::string& path) { return utimensat(AT_FDCWD, path.c_str(), nullptr, 0) == 0; }

bool is_older(const std::string& path, int64_t age_s) {
  struct stat facts {};
  return lstat(path.c_str(), &facts) == 0 && facts.st_mtime < std::time(nullptr) - age_s;
}

std::vector<std::string> children_of(const std::string& directory) {
  std::vector<std::string> paths;
  std::error_code error;
  for (fs::directory_iterator it(directory, error), end; it != end; it.increment(error))
    paths.push_back(it->path());
  return paths;
}

// NFS reports a full disk only now.
absl::Status close_written(UniqueFd file, const std::string& path) {
  return close(file.release()) == 0 ? absl::OkStatus() : file_error("write", path);
}

// Jobs may leave directories that their owner cannot write to, as Go's module cache has.
bool remove_tree(const std::string& path) {
  std::error_code error, ignored;
  for (fs::recursive_directory_iterator it(path, error), end; it != end; it.increment(error))
    if (fs::is_directory(it->symlink_status(ignored))) chmod(it->path().c_str(), 0700);
  fs::remove_all(path, error);
  return !error;
}

}  // namespace

absl::StatusOr<UploadStore> UploadStore::open(const std::string& root, uint64_t lifetime_days) {
  RETURN_IF_ERROR(make_directories(root));
  struct stat facts {};
  if (lstat(root.c_str(), &facts) != 0 || facts.st_uid != geteuid() ||
      chmod(root.c_str(), 0700) != 0)
    return absl::FailedPreconditionError(root + " belongs to another user");
  for (const char* part : {"/contents", "/snapshots"})
    RETURN_IF_ERROR(make_directories(root + part));
  return UploadStore(fs::path(root).lexically_normal(),
                     static_cast<int64_t>(lifetime_days) * kDayS);
}

std::string UploadStore::content_path(const Entry& entry) const {
  return root_ + "/contents/" + entry.content;
}

std::string UploadStore::copies_path(const std::string& owner) const {
  std::string name = owner;
  std::replace_if(
      name.begin(), name.end(), [](char c) { return !absl::ascii_isalnum(c) && c != '-'; }, '_');
  return root_ + "/jobs/" + name;
}

bool UploadStore::has_content(const Entry& entry) const {
  const std::string path = content_path(entry);
  struct stat facts {};
  return renew(path) && stat(path.c_str(), &facts) == 0 &&
         static_cast<uint64_t>(facts.st_size) == entry.size;
}

absl::Status UploadStore::add_content(
    const Entry& entry, const std::function<absl::Status(const Sink&)>& produce) const {
  std::string partial = root_ + "/contents/partial-XXXXXX";
  UniqueFd file(mkostemp(partial.data(), O_CLOEXEC));
  if (!file) return file_error("write to", root_);
  const absl::Status changed =
      absl::FailedPreconditionError(entry.path + " changed during the upload; try again");
  ContentHash hash;
  uint64_t size = 0;
  absl::Status status = produce([&](std::string_view piece) {
    size += piece.size();
    if (size > entry.size) return absl::Status(changed);
    hash.add(piece);
    return write_all(file.get(), piece) ? absl::OkStatus() : file_error("write to", root_);
  });
  if (status.ok() && (size != entry.size || hash.finish() != entry.content)) status = changed;
  if (status.ok()) status = close_written(std::move(file), root_);
  if (status.ok() && std::rename(partial.c_str(), content_path(entry).c_str()) != 0)
    status = file_error("write to", root_);
  if (!status.ok()) unlink(partial.c_str());
  return status;
}

absl::StatusOr<std::string> UploadStore::add_snapshot(std::string_view manifest) const {
  ContentHash hash;
  hash.add(manifest);
  std::string id = hash.finish().substr(0, kSnapshotIdDigits);
  std::string partial = root_ + "/snapshots/partial-XXXXXX";
  UniqueFd file(mkostemp(partial.data(), O_CLOEXEC));
  if (!file || !write_all(file.get(), manifest) || fsync(file.get()) != 0 ||
      std::rename(partial.c_str(), (root_ + "/snapshots/" + id).c_str()) != 0) {
    absl::Status error = file_error("write to", root_);
    unlink(partial.c_str());
    return error;
  }
  return id;
}

absl::Status UploadStore::copy_entry(const Entry& entry, const std::string& path) const {
  if (entry.type == Entry::kLink) {
    return symlink(entry.content.c_str(), path.c_str()) == 0 ? absl::OkStatus()
                                                             : file_error("create", path);
  }
  if (!has_content(entry))
    return absl::FailedPreconditionError("the snapshot has lost " + entry.path + "; upload again");
  UniqueFd to(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                     entry.type == Entry::kExecutable ? 0777 : 0666));
  if (!to) return file_error("create", path);
  // A host's crash may have damaged a content before it was on disk.
  ContentHash hash;
  RETURN_IF_ERROR(read_pieces(content_path(entry), [&](std::string_view piece) {
    hash.add(piece);
    return write_all(to.get(), piece) ? absl::OkStatus() : file_error("write", path);
  }));
  if (hash.finish() == entry.content) return close_written(std::move(to), path);
  unlink(content_path(entry).c_str());
  return absl::FailedPreconditionError("the stored " + entry.path + " is damaged; upload again");
}

absl::StatusOr<std::string> UploadStore::make_copy(const std::string& id,
                                                   const std::string& owner) const {
  const std::string listed = root_ + "/snapshots/" + id;
  if (!is_snapshot_id(id) || !renew(listed)) {
    return absl::NotFoundError(absl::StrCat("there is no snapshot ", id, " in ", root_,
                                            "; one expires ", lifetime_s_ / kDayS,
                                            " days after its last use"));
  }
  ASSIGN_OR_RETURN(const std::string bytes, read_whole_file(listed, kMaxManifestBytes));
  ASSIGN_OR_RETURN(const Manifest manifest, decode_manifest(bytes));
  RETURN_IF_ERROR(make_directories(copies_path(owner)));
  std::string copy =
      copies_path(owner) + absl::FormatTime("/%Y%m%d-XXXXXX", absl::Now(), absl::UTCTimeZone());
  if (mkdtemp(copy.data()) == nullptr) return file_error("create", copy);
  absl::Status status;
  std::string made = copy;
  for (auto entry = manifest.begin(); entry != manifest.end() && status.ok(); ++entry) {
    const std::string path = copy + "/" + entry->path;
    if (std::string parent = path.substr(0, path.rfind('/')); parent != made)
      status = make_directories(made = std::move(parent));
    if (status.ok()) status = copy_entry(*entry, path);
  }
  const UniqueFd directory(::open(copy.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (status.ok() && syncfs(directory.get()) != 0) status = file_error("write", copy);
  if (status.ok()) return copy;
  remove_tree(copy);
  return status;
}

// A directory that cannot be read completely may hold something newer.
bool UploadStore::is_expired_copy(const std::string& path) const {
  if (!is_older(path, lifetime_s_) || !fs::is_directory(fs::symlink_status(path))) return false;
  std::error_code error;
  for (fs::recursive_directory_iterator it(path, error), end; it != end; it.increment(error))
    if (!is_older(it->path(), lifetime_s_)) return false;
  return !error;
}

std::vector<std::string> UploadStore::expired_copies(const std::string& owner) const {
  std::vector<std::string> expired;
  for (const std::string& path : children_of(copies_path(owner)))
    if (expired.size() < kMaxExpired && is_expired_copy(path)) expired.push_back(path);
  return expired;
}

std::vector<std::string> UploadStore::remove(const std::string& owner,
                                             const std::vector<std::string>& copies) const {
  std::vector<std::string> gone;
  const std::set<std::string> unused(copies.begin(), copies.end());
  for (const std::string& path : children_of(copies_path(owner)))
    if (unused.count(path) != 0 && is_expired_copy(path) && remove_tree(path)) gone.push_back(path);
  size_t snapshots = 0;
  for (const std::string& path : children_of(root_ + "/snapshots")) {
    if (snapshots == kMaxExpired || !is_older(path, lifetime_s_) || unlink(path.c_str()) != 0)
      continue;
    ++snapshots;
    gone.push_back("snapshot " + fs::path(path).filename().string());
  }
  // There are many contents, so they are checked once a day. An upload renews them before its
  // snapshot, so they get a day more.
  const std::string mark = root_ + "/swept";
  if (access(mark.c_str(), F_OK) == 0 && !is_older(mark, kDayS) && snapshots == 0) return gone;
  const UniqueFd marked(::open(mark.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  for (const std::string& path : children_of(root_ + "/contents"))
    if (is_older(path, lifetime_s_ + kDayS)) unlink(path.c_str());
  return gone;
}

}  // namespace xce::files
