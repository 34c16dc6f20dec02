#include "worker/agent/outbox.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/base/utf8.h"
#include "model/wire/by_fields.h"
#include "worker/common/release_0_1.h"

namespace xce::worker {
namespace {

std::string encode_report(const Report& report) {
  Record r;
  r.add("t", "report");
  r.add("report", wire::encode<wire::Report>(report));
  return r.encode();
}

std::string encode_launch(Key key, const Outbox::LaunchState& state) {
  Record r;
  r.add("t", "launch");
  r.add("job", key.job);
  r.add("attempt", key.attempt);
  r.add("boot_id", state.boot_id);
  r.add("start_reported", state.start_reported);
  r.add("suspend_reported", state.suspend_reported);
  return r.encode();
}

std::string encode_position(const char* type, uint64_t next_seq, uint64_t confirmed) {
  Record r;
  r.add("t", type);
  r.add("next_seq", next_seq);
  r.add("confirmed", confirmed);
  return r.encode();
}

absl::Status damaged(const std::string& path, const std::string& where) {
  return absl::FailedPreconditionError(
      absl::StrCat(path, " is damaged ", where,
                   "; move this file away and restart the worker (job results that were not yet "
                   "reported will be lost)"));
}

// The controllers refuse a batch of reports that is too large or has a zero byte in a text, and all
// later reports would wait behind it. They keep no more than this of a message.
CodedText sendable(const CodedText& message) {
  constexpr size_t kMaxBytes = 1024;
  const auto clean = [](const std::string& text) {
    std::string kept = utf8::cut(text, kMaxBytes);
    std::replace(kept.begin(), kept.end(), '\0', '?');
    return kept;
  };
  std::vector<std::string> arguments;
  for (const std::string& argument : message.arguments()) arguments.push_back(clean(argument));
  return {clean(message.text()), message.code(), std::move(arguments)};
}

}  // namespace

bool is_final(const Report& report) {
  return report.kind == NotifyKind::kFinish || report.kind == NotifyKind::kFail;
}

absl::StatusOr<std::unique_ptr<Outbox>> Outbox::open(const std::string& path,
                                                     size_t compact_bytes) {
  return open(local_outbox_file(path), compact_bytes);
}

absl::StatusOr<std::unique_ptr<Outbox>> Outbox::open(std::unique_ptr<OutboxFile> file,
                                                     size_t compact_bytes) {
  std::unique_ptr<Outbox> outbox(new Outbox(std::move(file), compact_bytes));
  const absl::Status loaded = outbox->load();
  if (!loaded.ok()) return loaded;
  return outbox;
}

absl::Status Outbox::load() {
  const absl::StatusOr<std::string> content = file_->read();
  if (!content.ok()) return content.status();
  const std::string& bytes = *content;
  std::vector<Record> records;
  const size_t whole = decode_records(bytes, &records);
  // After a torn write nothing valid follows; a valid record behind garbage is damage that a cut
  // would make worse.
  for (size_t at = bytes.find("XCR1", whole + 1); at != std::string::npos;
       at = bytes.find("XCR1", at + 1)) {
    std::vector<Record> later;
    if (decode_records(std::string_view(bytes).substr(at), &later) > 0)
      return damaged(file_->path(), absl::StrCat("at byte ", whole));
  }
  file_bytes_ = whole;
  try {
    take(records);
  } catch (const wire::CodecError& error) {
    return damaged(file_->path(), absl::StrCat("in a report (", error.what(), ")"));
  }
  return file_->keep(whole);
}

void Outbox::take(const std::vector<Record>& records) {
  absl::MutexLock lock(&mutex_);
  for (const Record& r : records) {
    const std::string_view type = r.text("t");
    if (type == "report") {
      Report report = is_report_of_0_1(r) ? report_of_0_1(r)
                                          : wire::decode<wire::Report, Report>(r.text("report"));
      note_report(report);
      next_seq_ = report.outbox_seq + 1;
      reports_.push_back(std::move(report));
    } else if (type == "launch") {
      Key key;
      r.get("job", &key.job);
      r.get("attempt", &key.attempt);
      LaunchState& state = launches_[key];
      r.get("boot_id", &state.boot_id);
      r.get("start_reported", &state.start_reported);
      r.get("suspend_reported", &state.suspend_reported);
    } else {  // base, confirmed
      next_seq_ = std::max(next_seq_, r.unsigned_number("next_seq"));
      r.get("confirmed", &confirmed_);
      while (!reports_.empty() && reports_.front().outbox_seq <= confirmed_) reports_.pop_front();
    }
  }
  durable_seq_ = next_seq_ - 1;
}

void Outbox::note_report(const Report& report) {
  const Key key{report.job, report.attempt};
  if (is_final(report)) {
    launches_.erase(key);
    return;
  }
  auto it = launches_.find(key);
  if (it == launches_.end() || report.kind == NotifyKind::kStopping) return;
  it->second.start_reported = true;
  if (report.kind == NotifyKind::kStop) it->second.suspend_reported = true;
  if (report.kind == NotifyKind::kResumed) it->second.suspend_reported = false;
}

void Outbox::add_launch(Key key, const std::string& boot_id) {
  absl::MutexLock lock(&mutex_);
  const LaunchState state{boot_id};
  launches_[key] = state;
  buffer_ += encode_launch(key, state);
  needs_sync_ = true;
}

void Outbox::add_report(Report report) {
  report.message = sendable(report.message);
  absl::MutexLock lock(&mutex_);
  report.outbox_seq = next_seq_++;
  note_report(report);
  buffer_ += encode_report(report);
  needs_sync_ = true;
  reports_.push_back(std::move(report));
}

void Outbox::keep_reserve() { file_->keep_reserve(); }

absl::Status Outbox::commit() {
  absl::Status status = write_buffer();
  if (!status.ok() && file_->free_reserve()) status = write_buffer();
  return status;
}

absl::Status Outbox::write_buffer() {
  if (!broken_ && buffer_.empty()) return absl::OkStatus();
  if (broken_ || file_bytes_ + buffer_.size() > compact_bytes_) return rewrite();
  if (const absl::Status status = file_->append(buffer_, needs_sync_); !status.ok()) {
    broken_ = true;  // what of it is on disk is unknown, and a second fdatasync would not tell:
                     // write a fresh file
    return status;
  }
  file_bytes_ += buffer_.size();
  buffer_.clear();
  needs_sync_ = false;
  absl::MutexLock lock(&mutex_);
  durable_seq_ = next_seq_ - 1;
  return absl::OkStatus();
}

std::string Outbox::whole_state() const {
  std::string bytes = encode_position(
      "base", reports_.empty() ? next_seq_ : reports_.front().outbox_seq, confirmed_);
  for (const auto& [key, state] : launches_) bytes += encode_launch(key, state);
  for (const Report& report : reports_) bytes += encode_report(report);
  return bytes;
}

absl::Status Outbox::rewrite() {
  std::string bytes;
  {
    absl::MutexLock lock(&mutex_);
    bytes = whole_state();
  }
  const absl::Status status = file_->replace(bytes);
  file_bytes_ = bytes.size();
  broken_ = !status.ok();
  if (broken_) return status;
  buffer_.clear();
  needs_sync_ = false;
  absl::MutexLock lock(&mutex_);
  durable_seq_ = next_seq_ - 1;
  return absl::OkStatus();
}

std::vector<Key> Outbox::confirm(uint64_t seq) {
  std::vector<Key> finals;
  absl::MutexLock lock(&mutex_);
  // A report that is not on disk yet cannot have been applied: never drop it on the word of a
  // confused controller.
  seq = std::min(seq, durable_seq_);
  if (seq <= confirmed_) return finals;
  confirmed_ = seq;
  while (!reports_.empty() && reports_.front().outbox_seq <= seq) {
    const Report& report = reports_.front();
    if (is_final(report)) finals.push_back(Key{report.job, report.attempt});
    reports_.pop_front();
  }
  buffer_ += encode_position("confirmed", next_seq_, confirmed_);
  return finals;
}

void Outbox::rebase(uint64_t applied) {
  absl::MutexLock lock(&mutex_);
  ++rebases_;
  const uint64_t first = reports_.empty() ? next_seq_ : reports_.front().outbox_seq;
  if (first == applied + 1) return;
  confirmed_ = applied;
  next_seq_ = applied + 1;
  for (Report& report : reports_) report.outbox_seq = next_seq_++;
  broken_ = true;  // the file must say so too
  durable_seq_ = confirmed_;
}

void Outbox::mark_inherited() {
  absl::MutexLock lock(&mutex_);
  for (Report& report : reports_) report.inherited = true;
  broken_ = broken_ || !reports_.empty();
}

std::vector<Report> Outbox::pending(uint64_t after, size_t max) const {
  std::vector<Report> out;
  absl::MutexLock lock(&mutex_);
  if (reports_.empty()) return out;
  const uint64_t first = reports_.front().outbox_seq;
  for (size_t i = after >= first ? after - first + 1 : 0; i < reports_.size() && out.size() < max;
       ++i) {
    if (reports_[i].outbox_seq > durable_seq_) break;
    out.push_back(reports_[i]);
  }
  return out;
}

uint64_t Outbox::confirmed() const {
  absl::MutexLock lock(&mutex_);
  return confirmed_;
}

uint64_t Outbox::last_seq() const {
  absl::MutexLock lock(&mutex_);
  return next_seq_ - 1;
}

std::map<Key, Outbox::LaunchState> Outbox::launches() const {
  absl::MutexLock lock(&mutex_);
  return launches_;
}

std::vector<Report> Outbox::unconfirmed_finals() const {
  std::vector<Report> out;
  absl::MutexLock lock(&mutex_);
  for (const Report& report : reports_) {
    if (is_final(report)) out.push_back(report);
  }
  return out;
}

std::set<Key> Outbox::unconfirmed_gpu_usage() const {
  std::set<Key> keys;
  const absl::MutexLock lock(&mutex_);
  for (const Report& report : reports_)
    if (report.site_event == SiteEvent::kGpuUsage) keys.insert({report.site_job, report.attempt});
  return keys;
}

std::vector<Report> Outbox::unconfirmed_site_failures() const {
  std::vector<Report> out;
  const absl::MutexLock lock(&mutex_);
  for (const Report& report : reports_) {
    const SiteEvent event = report.site_event;
    if (event == SiteEvent::kPrologFailed || event == SiteEvent::kEpilogFailed)
      out.push_back(report);
  }
  return out;
}

}  // namespace xce::worker
