#include "controller/consensus/log/stored_log.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "common/base/check.h"

namespace xce::consensus {

void StoredLog::restore(MemoryLog log) {
  memory_ = std::move(log);
  stored_ = memory_.last_index();
}

void StoredLog::open(std::unique_ptr<LogWriter> writer, size_t max_item) {
  writer_ = std::move(writer);
  max_item_ = max_item;
}

const LogEntry& StoredLog::entry(uint64_t index, LogEntry* expanded) const {
  const LogEntry& stored = memory_.as_stored(index);
  return stored.expanded_bytes == 0 ? stored : *expanded = compressor_.expand(stored);
}

void StoredLog::on_applied(uint64_t index, size_t plain_bytes) {
  plain_bytes_ += plain_.emplace_back(index, memory_.bytes_at(index)).second;
  for (size_t work = 0; plain_bytes_ > plain_bytes && work < EntryCompressor::kMaxBytes;) {
    const auto [oldest, bytes] = plain_.front();
    plain_.pop_front();
    plain_bytes_ -= bytes;
    work += bytes;
    if (!memory_.has(oldest)) continue;  // a snapshot has replaced it
    const LogEntry& stored = memory_.as_stored(oldest);
    if (stored.type != XCE_ENTRY_COMMAND || stored.expanded_bytes != 0) continue;
    if (auto compressed = compressor_.compress(stored))
      memory_.replace(oldest, *std::move(compressed));
  }
}

void StoredLog::write(uint64_t first, const xce_core_entry* entries, unsigned n, uint64_t now_ms) {
  // After a hole, memory and disk would give the same entries different indexes.
  XCE_CHECK(first <= memory_.last_index() + 1);
  std::string items;
  if (first <= memory_.last_index()) {
    // Writes under way of what is now gone must never count as stored.
    append_truncate_item(first, &items);
    memory_.truncate(first);
    stored_ = std::min(stored_, first - 1);
    while (!writes_.empty() && writes_.back().first >= first) writes_.pop_back();
    if (!writes_.empty() && writes_.back().last >= first) writes_.back().last = first - 1;
  }
  for (unsigned at = 0; at < n;) {
    // As many entries as go into one record; nearly always all of them.
    size_t bytes = 0;
    unsigned count = 0;
    while (at + count < n &&
           (count == 0 || bytes + entry_item_size(entries[at + count].len) <= max_item_)) {
      bytes += entry_item_size(entries[at + count].len);
      count++;
    }
    items.reserve(items.size() + bytes + 32);
    append_entries_item(first + at, count, &items);
    for (unsigned i = at; i < at + count; i++) {
      const xce_core_entry& e = entries[i];
      const std::string_view data(static_cast<const char*>(e.data), e.len);
      append_entry(e.term, static_cast<uint16_t>(e.type), data, &items);
      memory_.append({e.term, static_cast<uint16_t>(e.type), std::string(data)});
    }
    if (writes_.empty()) heard_ms_ = now_ms;
    const uint64_t last = first + at + count - 1;
    const uint64_t ticket = writer_->enqueue(std::move(items), last);
    items.clear();
    writes_.push_back({ticket, first + at, last});
    at += count;
  }
}

uint64_t StoredLog::on_progress(const LogWriter::Progress& progress, uint64_t now_ms) {
  if (!progress.cleanup.ok() && progress.cleanup != cleanup_) {
    spdlog::error("consensus: cannot delete old log segments yet: {}",
                  std::string(progress.cleanup.message()));
    cleanup_ = progress.cleanup;
  }
  if (progress.durable <= durable_ticket_) return 0;
  durable_ticket_ = progress.durable;
  heard_ms_ = now_ms;
  uint64_t stored = 0;
  while (!writes_.empty() && writes_.front().ticket <= durable_ticket_) {
    stored = writes_.front().last;
    writes_.pop_front();
  }
  // A truncated entry that counted as stored could be committed without a majority.
  XCE_CHECK(stored <= memory_.last_index());
  if (stored <= stored_) return 0;
  return stored_ = stored;
}

uint64_t StoredLog::stalled_ms(uint64_t now_ms) const {
  return writes_.empty() || now_ms < heard_ms_ ? 0 : now_ms - heard_ms_;
}

void StoredLog::replace(uint64_t index, uint64_t term, std::string items) {
  memory_ = MemoryLog({}, index + 1, index, term);
  writes_.clear();
  stored_ = index;
  append_reset_item(index, &items);
  writer_->enqueue_compaction(std::move(items), index);
}

}  // namespace xce::consensus
