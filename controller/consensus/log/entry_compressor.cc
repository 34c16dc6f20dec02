#include "controller/consensus/log/entry_compressor.h"

#include <spdlog/spdlog.h>

#include <cstdlib>

namespace xce::consensus {

std::optional<LogEntry> EntryCompressor::compress(const LogEntry& entry) {
  constexpr size_t kMinBytes = 256;
  constexpr int kLevel = -1;  // fast: it finds repetitions, and does no entropy coding of literals
  const size_t bytes = entry.data.size();
  if (bytes < kMinBytes || bytes > kMaxBytes) return std::nullopt;
  if (compressor_ == nullptr) compressor_.reset(ZSTD_createCCtx());
  if (compressor_ == nullptr) return std::nullopt;
  const size_t room = bytes / 4 * 3;
  if (buffer_.size() < room) buffer_.resize(room);
  const size_t size =
      ZSTD_compressCCtx(compressor_.get(), buffer_.data(), room, entry.data.data(), bytes, kLevel);
  if (ZSTD_isError(size) != 0) return std::nullopt;
  return LogEntry{entry.term, entry.type, buffer_.substr(0, size), bytes};
}

LogEntry EntryCompressor::expand(const LogEntry& entry) {
  if (expander_ == nullptr) expander_.reset(ZSTD_createDCtx());
  LogEntry plain{entry.term, entry.type, std::string(entry.expanded_bytes, '\0')};
  if (expander_ == nullptr ||
      ZSTD_decompressDCtx(expander_.get(), plain.data.data(), plain.data.size(), entry.data.data(),
                          entry.data.size()) != plain.data.size()) {
    // Only this controller is affected, and it reads the entry from its disk when it restarts.
    spdlog::critical("consensus: cannot expand a log entry; the memory is exhausted or damaged");
    std::abort();
  }
  return plain;
}

}  // namespace xce::consensus
