// spdlog's rotating sink is not used because it neither syncs its file nor removes a partly written
// line.
#include "controller/client_port/audit_log.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr size_t kTailBytes = 1024 * 1024;  // holds many lines
// After each batch. Meanwhile entries gather without waking this thread.
constexpr std::chrono::milliseconds kGatherTime{5};

int open_file(const std::string& path) {
  return ::open(path.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
}

uint64_t size_of(int fd) {
  struct stat st;
  return fstat(fd, &st) == 0 ? static_cast<uint64_t>(st.st_size) : 0;
}

// The position of the last line that has one; `end`: where the last whole line ends.
AuditPosition last_position(int fd, uint64_t* end) {
  const uint64_t size = size_of(fd);
  std::string tail(std::min<uint64_t>(size, kTailBytes), '\0');
  const uint64_t from = size - tail.size();
  if (pread(fd, tail.data(), tail.size(), static_cast<off_t>(from)) !=
      static_cast<ssize_t>(tail.size()))
    tail.clear();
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

}  // namespace

AuditLog::~AuditLog() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    ended_ = true;
  }
  wake_.notify_all();
  if (thread_.joinable()) thread_.join();
  if (fd_ >= 0) close(fd_);
}

absl::Status AuditLog::open() {
  if (options_.path.empty()) return absl::OkStatus();
  fd_ = open_file(options_.path);
  if (fd_ < 0)
    return absl::UnavailableError(
        absl::StrCat("cannot write the audit log ", options_.path, ": ", std::strerror(errno)));
  last_ = last_position(fd_, &size_);
  if (size_ != size_of(fd_) && ftruncate(fd_, static_cast<off_t>(size_)) != 0)  // a torn line
    return absl::UnavailableError(
        absl::StrCat("cannot truncate the audit log ", options_.path, ": ", std::strerror(errno)));
  if (last_.index == 0) {  // the next file had just begun
    uint64_t end = 0;
    const int before = ::open((options_.path + ".1").c_str(), O_RDONLY | O_CLOEXEC);
    if (before >= 0) last_ = last_position(before, &end);
    if (before >= 0) close(before);
  }
  opened_at_ = last_.index;
  thread_ = std::thread([this] { run(); });
  return absl::OkStatus();
}

// ---- on the consensus thread --------------------------------------------------------------------

void AuditLog::applied(AuditEntry entry) {
  const Index index = entry.index;
  const size_t bytes = entry.bytes;
  newest_time_ms_ = entry.entry.time_ms;
  if (index < opened_at_ || !may_have_lines(entry.entry)) return;
  post(index, bytes, [this, entry = std::make_shared<const AuditEntry>(std::move(entry))] {
    time_ms_ = entry->entry.time_ms;
    std::string lines;
    AuditPosition end;
    for (size_t i = 0; i < entry->entry.commands.size(); ++i) {
      const AuditPosition at{entry->index, i};
      std::string line = last_ < at ? audit_line(*entry, i) : "";
      if (line.empty()) continue;
      lines += line;
      end = at;
    }
    if (!lines.empty()) write(end, lines);
  });
}

void AuditLog::noted(Index index, int64_t time_ms, const Identity& who, const std::string& what,
                     const std::string& why) {
  const uint64_t left_out = refusals_.take_left_out(static_cast<uint64_t>(time_ms));
  if (!why.empty() && !refusals_.admit(static_cast<uint64_t>(time_ms))) return;
  std::string line = note_line(index, time_ms, who, what, why, left_out);
  const size_t bytes = line.size();
  post(index, bytes, [this, index, line = std::move(line)] {
    if (missing_ == 0 && append(line)) last_ = std::max(last_, AuditPosition{index});
  });
}

void AuditLog::restored(Index index, int64_t time_ms) {
  newest_time_ms_ = time_ms;
  post(index, 0, [this, index, time_ms] {
    time_ms_ = time_ms;
    const AuditPosition to{index};
    if (!(last_ < to)) return;
    if (missing_ == 0)
      missing_ = last_.command == AuditPosition::kWhole ? last_.index + 1 : last_.index;
    fill_gap(index);
  });
}

void AuditLog::flush_to(Index index) {
  post(index, 0, [this, index, time_ms = newest_time_ms_] {
    time_ms_ = time_ms;
    write({index}, checkpoint_line(index, time_ms_));
    // A disk that fails must not keep the cluster's log from getting shorter: the gap has a line as
    // soon as one can be written.
    if (fdatasync(fd_) != 0) spdlog::error("{}: {}", options_.path, std::strerror(errno));
    flushed_ = index;
  });
}

void AuditLog::post(Index index, size_t bytes, std::function<void()> work) {
  if (options_.path.empty()) return;
  const std::lock_guard<std::mutex> lock(mutex_);
  if (bytes != 0 && (dropped_ != 0 || waiting_bytes_ + bytes > options_.waiting_bytes)) {
    if (dropped_ == 0) dropped_ = index;
    return;
  }
  waiting_bytes_ += bytes;
  works_.push_back({bytes, std::move(work)});
  wake_.notify_one();
}

// ---- on the thread ------------------------------------------------------------------------------

void AuditLog::run() {
  std::unique_lock<std::mutex> lock(mutex_);
  for (;;) {
    wake_.wait(lock, [this] { return ended_ || !works_.empty() || dropped_ != 0; });
    if (works_.empty()) {
      if (dropped_ != 0 && missing_ == 0) missing_ = dropped_;
      if (dropped_ == 0 && ended_) return;
      dropped_ = 0;
      continue;
    }
    std::deque<Work> works = std::exchange(works_, {});
    lock.unlock();
    size_t bytes = 0;
    for (Work& work : works) {
      work.run();
      bytes += work.bytes;
    }
    works.clear();
    lock.lock();
    waiting_bytes_ -= bytes;
    lock.unlock();
    std::this_thread::sleep_for(kGatherTime);
    lock.lock();
  }
}

void AuditLog::write(const AuditPosition& at, const std::string& lines) {
  if (!(last_ < at)) return;
  if (missing_ != 0 && missing_ < at.index) fill_gap(at.index - 1);
  if (missing_ != 0) return;
  if (append(lines))
    last_ = at;
  else
    missing_ = at.index;
}

void AuditLog::fill_gap(Index to) {
  if (!append(gap_line(missing_, to, time_ms_))) return;
  last_ = std::max(last_, AuditPosition{to});
  missing_ = 0;
}

bool AuditLog::append(const std::string& lines) {
  if (size_ != 0 && size_ + lines.size() > options_.file_bytes) rotate();
  const ssize_t n = ::write(fd_, lines.data(), lines.size());
  if (n == static_cast<ssize_t>(lines.size())) {
    size_ += lines.size();
    return true;
  }
  if (missing_ == 0)
    spdlog::error(
        "cannot write the audit log {}: {}; this does not affect the audit logs of other "
        "controllers",
        options_.path, n < 0 ? std::strerror(errno) : "no space");
  if (n > 0 && ftruncate(fd_, static_cast<off_t>(size_)) != 0) size_ += static_cast<uint64_t>(n);
  return false;
}

void AuditLog::rotate() {
  for (int i = options_.files - 1; i > 0; --i) {
    const std::string from = i == 1 ? options_.path : absl::StrCat(options_.path, ".", i - 1);
    std::rename(from.c_str(), absl::StrCat(options_.path, ".", i).c_str());
  }
  const int fresh = open_file(options_.path);
  if (fresh < 0) return;  // goes on in the file that it has
  fdatasync(fd_);
  close(fd_);
  fd_ = fresh;
  size_ = 0;
}

}  // namespace xce::service
