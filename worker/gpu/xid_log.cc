#include "worker/gpu/xid_log.h"

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <sstream>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "common/base/new_file.h"
#include "worker/common/process_tree.h"

namespace xce::worker {
namespace {

constexpr char kPositionFile[] = ".position";
constexpr size_t kMaxRecordBytes = 8192;  // the kernel refuses a smaller buffer
// Well within the time for which the primary awaits evidence about a failed job.
constexpr std::chrono::milliseconds kContainmentWait{750};

}  // namespace

void XidLog::load() {
  saved_position_ = read_small_file(path_of(kPositionFile));
  std::istringstream position(saved_position_);
  std::string boot_id;
  skips_old_errors_ = !std::getline(position >> next_sequence_ >> std::ws, boot_id);
  const bool rebooted = !skips_old_errors_ && boot_id != options_.boot_id;
  if (rebooted) next_sequence_ = 0;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(options_.dir, error)) {
    const std::string card = entry.path().filename().string();
    if (card_address(card) != card) continue;
    if (rebooted) {
      std::filesystem::remove(entry.path(), error);
      continue;
    }
    cards_[card] = CardErrors::decode(read_small_file(path_of(card), kMaxRecordBytes));
  }
}

std::vector<XidRecord> XidLog::read_new_records() {
  std::vector<XidRecord> records;
  std::array<char, kMaxRecordBytes> buffer{};
  for (;;) {
    const ssize_t size = ::read(log_.get(), buffer.data(), buffer.size());
    if (size < 0 && errno == EPIPE) continue;  // the kernel has overwritten unread records
    if (size <= 0) return records;
    partial_line_.append(buffer.data(), static_cast<size_t>(size));
    size_t begin = 0;
    for (size_t end = 0; (end = partial_line_.find('\n', begin)) != std::string::npos;
         begin = end + 1) {
      const std::string_view line = std::string_view(partial_line_).substr(begin, end - begin);
      if (auto record = parse_xid_record(line)) records.push_back(*std::move(record));
    }
    partial_line_.erase(0,
                        partial_line_.size() - begin > kMaxRecordBytes ? std::string::npos : begin);
  }
}

void XidLog::apply_new_records() {
  const bool are_fresh = static_cast<bool>(log_);
  if (!log_) log_.reset(open(options_.kernel_log.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!log_) {
    const char* const error = std::strerror(errno);
    if (!std::exchange(warned_of_log_, true))
      spdlog::warn("cannot read {}: {}; the GPUs' Xid errors will go unnoticed",
                   options_.kernel_log, error);
    return;
  }
  for (const XidRecord& record : read_new_records()) {
    if (record.sequence < next_sequence_) continue;
    next_sequence_ = record.sequence + 1;
    if (!skips_old_errors_) {
      CardErrors& errors = cards_[record.card];
      const std::string before = errors.encode();
      if (are_fresh && record.error.number == kDoubleBitXid && errors.evidence().fault.empty())
        undecided_until_[record.card] = std::chrono::steady_clock::now() + kContainmentWait;
      errors.apply(record);
      if (errors.encode() != before) unsaved_.insert(record.card);
      if (errors.empty()) cards_.erase(record.card);
    } else if (record.kind == XidRecord::Kind::kError) {
      spdlog::warn("ignoring {} of card {}, which precedes this worker's first start",
                   record.error.evidence, record.card);
    }
  }
  skips_old_errors_ = false;
}

CardFaults XidLog::read() {
  if (options_.kernel_log.empty()) return {};
  if (!std::exchange(loaded_, true)) load();
  for (auto card = cards_.begin(); card != cards_.end();) {
    const bool deleted = unsaved_.count(card->first) == 0 &&
                         access(path_of(card->first).c_str(), F_OK) != 0 && errno == ENOENT;
    card = deleted ? cards_.erase(card) : std::next(card);
  }
  apply_new_records();
  CardFaults faults;
  for (auto [card, errors] : cards_) {
    const auto undecided = undecided_until_.find(card);
    if (undecided != undecided_until_.end() && std::chrono::steady_clock::now() < undecided->second)
      errors.apply({0, card, XidRecord::Kind::kContained, {}});
    faults[card] = errors.evidence();
  }
  return faults;
}

bool XidLog::write(const std::string& name, const std::string& line) {
  mkdir(options_.dir.c_str(), 0755);
  const absl::Status written = write_new_file(path_of(name), line, 0644);
  if (!std::exchange(warned_of_disk_, !written.ok()) && !written.ok())
    spdlog::warn("cannot save the GPUs' faults: {}", std::string(written.message()));
  return written.ok();
}

bool XidLog::save_card(const std::string& card) {
  const auto errors = cards_.find(card);
  if (errors != cards_.end()) return write(card, errors->second.encode());
  return unlink(path_of(card).c_str()) == 0 || errno == ENOENT;
}

// The position is written last, so a fault that was not saved is read from the log again.
void XidLog::save() {
  if (!log_) return;
  for (; !unsaved_.empty(); unsaved_.erase(unsaved_.begin()))
    if (!save_card(*unsaved_.begin())) return;
  save_position();
}

void XidLog::begin_at_boot() {
  if (!options_.kernel_log.empty()) save_position();
}

void XidLog::save_position() {
  const std::string position = absl::StrCat(next_sequence_, " ", options_.boot_id, "\n");
  if (position != saved_position_ && write(kPositionFile, position)) saved_position_ = position;
}

}  // namespace xce::worker
