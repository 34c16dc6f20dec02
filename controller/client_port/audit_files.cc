// spdlog's rotating sink is not used because it neither syncs its file nor removes a partly written
// line.
#include "controller/client_port/audit_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <functional>
#include <map>
#include <string_view>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "controller/service/access/audit_match.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr size_t kChunkBytes = size_t{1} << 20;  // more than the longest line
constexpr size_t kChunksPerPage = 4;             // and a page ends once it has a chunk of matches

absl::Status failure(const char* verb, const std::string& path) {
  return absl::UnavailableError(
      absl::StrCat("cannot ", verb, " the audit log ", path, ": ", std::strerror(errno)));
}

UniqueFd open_to_read(const std::string& path) {
  return UniqueFd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
}

uint64_t size_of(int fd) {
  struct stat st = {};
  return fstat(fd, &st) == 0 ? static_cast<uint64_t>(st.st_size) : 0;
}

// Makes new names and renames durable.
void sync_directory_of(const std::string& path) {
  const size_t slash = path.rfind('/');
  const UniqueFd directory =
      open_to_read(slash == std::string::npos ? "." : path.substr(0, slash + 1));
  fsync(directory.get());
}

// Visits the whole lines, with their newlines, of one chunk at `offset`. Returns the bytes to
// advance by: 0 at the end of the file, -1 after an error.
ssize_t read_lines(int fd, uint64_t offset, const std::function<void(std::string_view)>& visit) {
  const uint64_t size = size_of(fd);
  std::string chunk(std::min<uint64_t>(size - std::min(size, offset), kChunkBytes), '\0');
  const ssize_t bytes = pread(fd, chunk.data(), chunk.size(), static_cast<off_t>(offset));
  if (bytes <= 0) return bytes;
  chunk.resize(bytes);
  size_t begin = 0;
  for (size_t end = 0; (end = chunk.find('\n', begin)) != std::string::npos; begin = end + 1)
    visit(std::string_view(chunk).substr(begin, end + 1 - begin));
  return begin == 0 ? bytes : static_cast<ssize_t>(begin);  // skips what is not a line
}

// The position of the last line that has one; `end`: where the last whole line ends.
AuditPosition last_position(int fd, uint64_t* end) {
  const uint64_t size = size_of(fd);
  std::string tail(std::min<uint64_t>(size, kChunkBytes), '\0');
  const uint64_t from = size - tail.size();
  if (pread(fd, tail.data(), tail.size(), static_cast<off_t>(from)) !=
      static_cast<ssize_t>(tail.size())) {
    tail.clear();
  }
  tail.resize(tail.rfind('\n') == std::string::npos ? 0 : tail.rfind('\n') + 1);
  *end = from + tail.size();
  AuditPosition position;
  while (!tail.empty()) {
    const size_t before = tail.size() < 2 ? std::string::npos : tail.rfind('\n', tail.size() - 2);
    const size_t begin = before == std::string::npos ? 0 : before + 1;
    if (position_of(tail.substr(begin), &position)) return position;
    tail.resize(begin);
  }
  return {};
}

// The latest time in the last chunk of the file, or 0.
int64_t latest_time_ms(int fd) {
  constexpr std::string_view kStart = R"({"time":")";
  const uint64_t size = size_of(fd);
  std::string latest;  // these times sort as texts
  read_lines(fd, size - std::min<uint64_t>(size, kChunkBytes), [&](std::string_view line) {
    if (line.substr(0, kStart.size()) != kStart) return;
    line.remove_prefix(kStart.size());
    if (line = line.substr(0, line.find('"')); line > latest) latest = line;
  });
  absl::Time time;
  return absl::ParseTime(absl::RFC3339_full, latest, &time, nullptr) ? absl::ToUnixMillis(time) : 0;
}

// The last whole line of the file, or "".
std::string last_line(int fd) {
  const uint64_t size = size_of(fd);
  std::string last;
  read_lines(fd, size - std::min<uint64_t>(size, kChunkBytes),
             [&](std::string_view line) { last = line; });
  return last;
}

// Where the first line that equals `wanted` ends, or 0.
uint64_t end_of_line(int fd, const std::string& wanted) {
  uint64_t end = 0, found = 0;
  const auto compare = [&](std::string_view line) {
    end += line.size();
    if (found == 0 && line == wanted) found = end;
  };
  for (ssize_t at = 0, more = 0; found == 0 && (more = read_lines(fd, at, compare)) > 0;)
    end = at += more;
  return found;
}

// A crash can leave the first line unfinished, or zero bytes in its place.
bool is_audit_log(int fd) {
  constexpr absl::string_view kStart = R"({"time":")";
  std::string head(std::min<uint64_t>(size_of(fd), kChunkBytes), '\0');
  if (!head.empty() && pread(fd, head.data(), head.size(), 0) < 0) return false;
  if (head.find('\n') == std::string::npos) {
    head.resize(head.find_last_not_of('\0') + 1);
    return absl::StartsWith(head, kStart) || absl::StartsWith(kStart, head);
  }
  for (const absl::string_view line : absl::StrSplit(head, '\n')) {
    AuditPosition position;
    if (absl::StartsWith(line, kStart) && position_of(std::string(line), &position)) return true;
  }
  return false;
}

// Its text sorts in the order in which the files are read.
struct Cursor {
  static constexpr size_t kDigits = 20;
  bool in_main = false;
  uint64_t generation = 0, offset = 0;

  std::string text() const {
    return absl::StrFormat("%d%020d%020d", in_main ? 1 : 0, generation, offset);
  }
  bool parse(const std::string& text) {
    in_main = text[0] == '1';
    return text.size() == 1 + 2 * kDigits &&
           absl::SimpleAtoi(text.substr(1, kDigits), &generation) &&
           absl::SimpleAtoi(text.substr(1 + kDigits), &offset);
  }
};

}  // namespace

std::string AuditFiles::Series::name(uint64_t age) const {
  return age == 0 ? path : absl::StrCat(path, ".", age);
}

absl::Status AuditFiles::Series::open() {
  UniqueFd opened(::open(path.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  if (opened.get() < 0) return failure("write", path);
  if (!is_audit_log(opened.get()))
    return absl::InvalidArgumentError(absl::StrCat(path, " exists and is not an audit log"));
  uint64_t end = 0;
  last_position(opened.get(), &end);
  if (end != size_of(opened.get()) && ftruncate(opened.get(), static_cast<off_t>(end)) != 0)
    return failure("truncate", path);
  fd = std::move(opened);
  size = end;
  is_rotated = false;
  return absl::OkStatus();
}

absl::Status AuditFiles::Series::write(const std::string& lines) {
  errno = ENOSPC;  // of a short write
  const ssize_t bytes = ::write(fd.get(), lines.data(), lines.size());
  if (bytes == static_cast<ssize_t>(lines.size())) {
    size += lines.size();
    return absl::OkStatus();
  }
  absl::Status status = failure("write", path);
  if (bytes > 0 && ftruncate(fd.get(), static_cast<off_t>(size)) != 0) size += bytes;
  return status;
}

// If there is no new file, writing continues in the one that is open.
void AuditFiles::Series::rotate(int files) {
  fdatasync(fd.get());
  for (int age = files - 1; age > 0; --age) std::rename(name(age - 1).c_str(), name(age).c_str());
  ++generation;
  size = 0;  // or each further line would cause another rotation
  is_rotated = !open().ok();
  sync_directory_of(path);
}

AuditFiles::AuditFiles(const std::string& path, uint64_t file_bytes, int files)
    : max_file_bytes_(file_bytes), files_(files) {
  main_.path = path;
  kept_.path = path + ".kept";
  main_.generation = kept_.generation = absl::ToUnixMicros(absl::Now());
}

absl::Status AuditFiles::open(AuditPosition* last, int64_t* latest_ms) {
  if (absl::Status status = main_.open(); !status.ok()) return status;
  uint64_t end = 0;
  *last = last_position(main_.fd.get(), &end);
  // The next file may just have begun.
  const UniqueFd previous = open_to_read(main_.name(1));
  if (last->index == 0) *last = last_position(previous.get(), &end);
  *latest_ms = std::max(latest_time_ms(main_.fd.get()), latest_time_ms(previous.get()));
  finish_keeping();
  return absl::OkStatus();
}

// After a crash, the last kept line may still be in the file that it came from.
void AuditFiles::finish_keeping() {
  std::string kept = last_line(open_to_read(kept_.name(0)).get());
  if (kept.empty()) kept = last_line(open_to_read(kept_.name(1)).get());
  for (int age = files_ - 1; age > 0 && !kept.empty(); --age) {
    const UniqueFd oldest = open_to_read(main_.name(age));
    if (!oldest.valid()) continue;
    const uint64_t from = end_of_line(oldest.get(), kept);
    if (from != 0 && keep_lines_of_others(oldest.get(), from).ok()) unlink(main_.name(age).c_str());
    return;
  }
}

absl::StatusOr<bool> AuditFiles::reopen_if_moved() {
  if (main_.is_rotated) {
    main_.open().IgnoreError();
    return false;
  }
  struct stat own = {}, named = {};
  if (fstat(main_.fd.get(), &own) != 0 || !S_ISREG(own.st_mode)) return false;
  const bool exists = stat(main_.path.c_str(), &named) == 0;
  if (!exists && errno != ENOENT) return false;
  if (exists && named.st_dev == own.st_dev && named.st_ino == own.st_ino &&
      static_cast<uint64_t>(own.st_size) >= main_.size)
    return false;
  fdatasync(main_.fd.get());
  if (absl::Status status = main_.open(); !status.ok()) return status;
  sync_directory_of(main_.path);
  main_.generation += files_ + 1;
  deleted_ = UniqueFd();
  return true;
}

bool AuditFiles::is_full(const Series& series, size_t more_bytes) const {
  return series.size != 0 && series.size + more_bytes > file_bytes_;
}

void AuditFiles::set_room(uint64_t bytes, bool may_grow) {
  file_bytes_ = std::min(max_file_bytes_, bytes / (2 * static_cast<uint64_t>(files_)));
  spare_bytes_ = may_grow ? std::nullopt : std::optional(spare_bytes_.value_or(0));
}

// As in a rotation, the lines of other users are kept, so the kept series is the last to go.
uint64_t AuditFiles::delete_oldest_file() {
  for (const Series* const series : {&main_, &kept_}) {
    for (int age = files_ - 1; age > 0; --age) {
      const UniqueFd oldest = open_to_read(series->name(age));
      if (!oldest.valid()) continue;
      if (series == &main_) keep_lines_of_others(oldest.get()).IgnoreError();
      return unlink(series->name(age).c_str()) == 0 ? size_of(oldest.get()) : 0;
    }
  }
  return 0;
}

absl::Status AuditFiles::append(const std::string& lines) {
  if (is_full(main_, lines.size())) rotate();
  if (spare_bytes_) {
    *spare_bytes_ -= static_cast<int64_t>(lines.size());
    const uint64_t freed = *spare_bytes_ < 0 ? delete_oldest_file() : 0;
    *spare_bytes_ += static_cast<int64_t>(freed);
  }
  return main_.write(lines);
}

absl::Status AuditFiles::sync() {
  return fdatasync(main_.fd.get()) == 0 ? absl::OkStatus() : failure("sync", main_.path);
}

// The kept lines are on the disk before their file is deleted.
void AuditFiles::rotate() {
  UniqueFd oldest = open_to_read(main_.name(files_ - 1));
  if (!oldest.valid() && (errno == EMFILE || errno == ENFILE)) return;  // the next line retries
  deleted_ = std::move(oldest);
  if (deleted_.get() >= 0) {
    // A full disk needs the room, so the rotation continues.
    if (const absl::Status status = keep_lines_of_others(deleted_.get()); !status.ok())
      spdlog::error("{}; its oldest lines are deleted", std::string(status.message()));
  }
  main_.rotate(files_);
}

std::string AuditFiles::largest_user() const {
  std::map<std::string, uint64_t> totals;
  const auto add = [&totals](std::string_view line) {
    totals[std::string(actor_of(line))] += line.size();
  };
  for (ssize_t at = 0, more = 0; (more = read_lines(main_.fd.get(), at, add)) > 0;) at += more;
  const auto largest =
      std::max_element(totals.begin(), totals.end(),
                       [](const auto& a, const auto& b) { return a.second < b.second; });
  return largest == totals.end() ? "" : largest->first;
}

absl::Status AuditFiles::keep_lines_of_others(int fd, uint64_t from) {
  const std::string largest = largest_user();
  kept_.fd = UniqueFd();  // another program may have moved it
  std::string lines;
  const auto add = [&](std::string_view line) {
    if (actor_of(line) != largest) lines += line;
  };
  ssize_t more = 0;
  for (uint64_t at = from; (more = read_lines(fd, at, add)) > 0; at += more) {
    if (lines.empty()) continue;
    absl::Status status = kept_.fd.get() < 0 ? kept_.open() : absl::OkStatus();
    if (status.ok() && is_full(kept_, lines.size())) kept_.rotate(files_);
    if (spare_bytes_) *spare_bytes_ -= static_cast<int64_t>(lines.size());
    if (status.ok()) status = kept_.write(std::exchange(lines, {}));
    if (!status.ok()) return status;
  }
  if (more < 0) return failure("read", main_.name(files_ - 1));
  if (kept_.fd.get() < 0) return absl::OkStatus();
  sync_directory_of(kept_.path);
  return fdatasync(kept_.fd.get()) == 0 ? absl::OkStatus() : failure("sync", kept_.path);
}

AuditPage AuditFiles::search(const AuditQuery& query, const std::string& after) const {
  const auto files = static_cast<uint64_t>(files_);
  Cursor at{false, kept_.generation - (files - 1), 0};
  if (!after.empty() && !at.parse(after)) return {"", "", "invalid cursor"};
  const AuditMatcher matcher(query);
  AuditPage page;
  const auto add = [&](std::string_view line) {
    if (matcher.matches(line)) page.lines += line;
  };
  for (size_t chunks = 0; chunks < kChunksPerPage && page.lines.size() < kChunkBytes;) {
    const Series& series = at.in_main ? main_ : kept_;
    const uint64_t age = series.generation - at.generation;
    const bool is_deleted = at.in_main && age == files;
    if (age >= files && !is_deleted)
      return {"", "", "it restarted or deleted files during the search; try again"};
    const UniqueFd opened = is_deleted ? UniqueFd() : open_to_read(series.name(age));
    if (!is_deleted && opened.get() < 0 && errno != ENOENT)
      return {"", "", std::string(failure("read", series.name(age)).message())};
    const int fd = is_deleted ? deleted_.get() : opened.get();
    const ssize_t bytes = fd < 0 ? 0 : read_lines(fd, at.offset, add);
    if (bytes < 0) return {"", "", std::string(failure("read", series.name(age)).message())};
    if (bytes > 0) {
      at.offset += bytes;
      ++chunks;
    } else if (age > 0) {
      at = {at.in_main, at.generation + 1, 0};
    } else if (!at.in_main) {
      at = {true, main_.generation - (files - 1), 0};
    } else {
      return page;
    }
  }
  page.next_after = at.text();
  return page;
}

}  // namespace xce::service
