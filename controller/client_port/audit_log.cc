#include "controller/client_port/audit_log.h"

#include <algorithm>

#include "absl/time/clock.h"
#include "controller/client_port/audit_files.h"
#include "controller/service/access/audit_match.h"
#include "controller/state/queries/changes.h"
#include "model/types/size.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

// After each batch. Meanwhile entries gather without waking this thread.
constexpr std::chrono::milliseconds kGatherTime{5};
constexpr size_t kShares = 16;  // one user may add this part of the queue while it is crowded
constexpr int kMaxSearches = 8;
constexpr Index kFoundingIndex = 1;  // this entry has no commands

int64_t wall_time_ms() { return absl::ToUnixMillis(absl::Now()); }

}  // namespace

AuditLog::AuditLog(AuditOptions options, Deliver deliver)
    : options_(std::move(options)), deliver_(std::move(deliver)) {}

AuditLog::~AuditLog() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    ended_ = true;
  }
  wake_.notify_all();
  if (thread_.joinable()) thread_.join();
}

absl::Status AuditLog::open(bool starts_over) {
  if (options_.path.empty()) return absl::OkStatus();
  files_ = std::make_unique<AuditFiles>(options_.path, options_.file_bytes, options_.files);
  if (absl::Status status = files_->open(&last_, &opened_time_ms_); !status.ok()) return status;
  if (starts_over && last_.index > kFoundingIndex) {
    last_ = {kFoundingIndex};
    absl::Status status = files_->append(checkpoint_line(kFoundingIndex, wall_time_ms()));
    if (status.ok()) status = files_->sync();
    if (!status.ok()) return status;
  }
  opened_at_ = last_.index;
  thread_ = std::thread([this] { run(); });
  return absl::OkStatus();
}

// ---- on the consensus thread --------------------------------------------------------------------

void AuditLog::applied(AuditEntry entry) {
  const Index index = entry.index;
  newest_time_ms_ = entry.entry.time_ms;
  if (options_.path.empty() || !may_have_lines(entry.entry)) return;
  // A file cannot have an entry that is later than all its lines, so its indexes are another log's.
  const bool is_of_other_log = index <= opened_at_ && entry.entry.time_ms > opened_time_ms_;
  if (index < opened_at_ && !is_of_other_log) return;
  const std::lock_guard<std::mutex> lock(mutex_);
  if (is_of_other_log) {
    opened_at_ = 0;
    post(index, 0, [this, index] { last_ = {index - 1}; });
  }
  if (is_crowded()) keep_to_shares(&entry);
  if (!may_have_lines(entry.entry)) return;
  size_t bytes = entry.bytes;
  if (entry.changes != nullptr)
    for (const auto& [command, changes] : entry.changes->of_command) bytes += changes.bytes;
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

bool AuditLog::fits_share(const Identity& who, size_t bytes, Index index, int64_t time_ms) {
  const std::string& user = who.user.empty() ? who.name : who.user;
  size_t& used = crowded_bytes_[user];
  if (used + bytes <= options_.waiting_bytes / kShares) {
    used += bytes;
    return true;
  }
  LeftOut& left_out = left_out_[user];
  if (left_out.count++ == 0) {
    left_out.who = who;
    left_out.first = index;
  }
  left_out.last = index;
  left_out.time_ms = time_ms;
  wake_.notify_one();
  return false;
}

// Replaces the commands that exceed their sender's share by ones that get no line.
void AuditLog::keep_to_shares(AuditEntry* entry) {
  state::Changes none;
  auto& changes = (entry->changes != nullptr ? *entry->changes : none).of_command;
  std::vector<Command>& commands = entry->entry.commands;
  entry->bytes = 1;
  for (size_t i = 0; i < commands.size(); ++i) {
    const size_t bytes = encoded_bytes(commands[i]);
    const auto found = changes.find(i);
    const size_t more = found == changes.end() ? 0 : found->second.bytes;
    if (!is_routine(commands[i]) &&
        fits_share(commands[i].who, bytes + more, entry->index, entry->entry.time_ms)) {
      entry->bytes += bytes;
      continue;
    }
    commands[i].op = Tick{};
    changes.erase(i);
  }
}

void AuditLog::noted(const AuditNote& note) {
  if (options_.path.empty()) return;
  std::string line = note_line(note);
  const size_t bytes = line.size();
  const std::lock_guard<std::mutex> lock(mutex_);
  if (is_crowded() && !fits_share(note.who, bytes, note.index, note.time_ms)) return;
  post(note.index, bytes,
       [this, index = note.index, time_ms = note.time_ms, line = std::move(line)] {
         time_ms_ = time_ms;
         write_note(index, line);
       });
}

bool AuditLog::search(AuditQuery query, std::string after, std::function<void(AuditPage)> done) {
  if (!thread_.joinable()) {
    deliver_([done = std::move(done)] { done({"", "", "it has no audit log"}); });
    return true;
  }
  if (searches_ >= kMaxSearches) return false;
  ++searches_;
  const std::lock_guard<std::mutex> lock(mutex_);
  post(0, 0, [this, query = std::move(query), after = std::move(after), done = std::move(done)] {
    const absl::Status followed = follow_path();
    AuditPage page = followed.ok() ? files_->search(query, after)
                                   : AuditPage{"", "", std::string(followed.message())};
    if (missing_ != 0 && page.next_after.empty()) {  // the gap has no line in the file yet
      const std::string gap = gap_line(missing_, std::max(missing_, newest_), time_ms_);
      if (AuditMatcher(query).matches(gap)) page.lines += gap;
    }
    --searches_;
    deliver_([done, page = std::move(page)]() mutable { done(std::move(page)); });
  });
  return true;
}

void AuditLog::restored(Index index, int64_t time_ms) {
  newest_time_ms_ = time_ms;
  const std::lock_guard<std::mutex> lock(mutex_);
  post(index, 0, [this, index, time_ms] {
    time_ms_ = time_ms;
    const AuditPosition to{index};
    if (!(last_ < to)) return;
    if (missing_ == 0)
      missing_ = last_.command == AuditPosition::kWhole ? last_.index + 1 : last_.index;
    fill_gap(index);
  });
}

void AuditLog::set_room(uint64_t bytes, bool may_grow) {
  if (std::exchange(room_, {bytes, may_grow}) == std::pair(bytes, may_grow)) return;
  const std::lock_guard<std::mutex> lock(mutex_);
  post(0, 0, [this, bytes, may_grow] { files_->set_room(bytes, may_grow); });
}

void AuditLog::flush_to(Index index) {
  const std::lock_guard<std::mutex> lock(mutex_);
  post(index, 0, [this, index, time_ms = newest_time_ms_] {
    time_ms_ = time_ms;
    write({index}, checkpoint_line(index, time_ms_));
    // A disk that fails must not keep the cluster's log from getting shorter: the gap has a line as
    // soon as one can be written.
    if (const absl::Status status = files_->sync(); !status.ok())
      spdlog::error("{}", std::string(status.message()));
    flushed_ = index;
  });
}

void AuditLog::post(Index index, size_t bytes, std::function<void()> work) {
  if (options_.path.empty()) return;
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
    const auto has_work = [this] { return !works_.empty() || dropped_ != 0 || !left_out_.empty(); };
    wake_.wait(lock, [&] { return ended_ || has_work(); });
    if (!has_work()) return;
    std::deque<Work> works = std::exchange(works_, {});
    const std::map<std::string, LeftOut> left_out = std::exchange(left_out_, {});
    const Index dropped = std::exchange(dropped_, 0);
    lock.unlock();
    size_t bytes = 0;
    for (Work& work : works) {
      work.run();
      bytes += work.bytes;
    }
    works.clear();
    for (const auto& [user, of] : left_out) {
      const Index to = std::max(of.last, last_.index);
      write_note(to, gap_line(of.first, to, of.time_ms, of.who, of.count));
    }
    if (missing_ == 0) missing_ = dropped;
    lock.lock();
    waiting_bytes_ -= bytes;
    if (!is_crowded()) crowded_bytes_.clear();
    lock.unlock();
    std::this_thread::sleep_for(kGatherTime);
    lock.lock();
  }
}

void AuditLog::write(const AuditPosition& at, const std::string& lines) {
  if (!(last_ < at)) return;
  newest_ = at.index;
  if (missing_ != 0 && missing_ < at.index) fill_gap(at.index - 1);
  if (missing_ != 0) return;
  if (append(lines))
    last_ = at;
  else
    missing_ = at.index;
}

void AuditLog::write_note(Index index, const std::string& line) {
  newest_ = std::max(newest_, index);
  if (missing_ != 0) fill_gap(std::max(index, missing_));
  if (missing_ != 0) return;
  if (append(line))
    last_ = std::max(last_, AuditPosition{index});
  else
    missing_ = std::max<Index>(index, 1);
}

void AuditLog::fill_gap(Index to) {
  if (!append(gap_line(missing_, to, time_ms_))) return;
  last_ = std::max(last_, AuditPosition{to});
  missing_ = 0;
}

// A new file begins with a gap, since searches may not reach the earlier one.
absl::Status AuditLog::follow_path() {
  const absl::StatusOr<bool> reopened = files_->reopen_if_moved();
  if (!reopened.ok()) return reopened.status();
  moved_ = moved_ || (*reopened && last_.index != 0);
  if (!moved_) return absl::OkStatus();
  absl::Status status = files_->append(moved_file_line(last_.index, wall_time_ms()));
  moved_ = !status.ok();
  return status;
}

bool AuditLog::append(const std::string& lines) {
  absl::Status status = follow_path();
  if (status.ok()) status = files_->append(lines);
  if (!status.ok() && missing_ == 0)
    spdlog::error("{}; this does not affect the audit logs of other controllers",
                  std::string(status.message()));
  return status.ok();
}

}  // namespace xce::service
