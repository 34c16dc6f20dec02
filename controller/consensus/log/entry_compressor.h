// Compresses the log entries that stay in memory only for followers that fall behind.
#ifndef XCE_CONTROLLER_CONSENSUS_LOG_ENTRY_COMPRESSOR_H_
#define XCE_CONTROLLER_CONSENSUS_LOG_ENTRY_COMPRESSOR_H_

#include <zstd.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "controller/consensus/log/log_format.h"

namespace xce::consensus {

class EntryCompressor {
 public:
  // A larger entry would occupy the consensus thread for too long.
  static constexpr size_t kMaxBytes = size_t{1} << 20;

  // Returns nothing if the entry is too large, or would not shrink enough.
  std::optional<LogEntry> compress(const LogEntry& entry);
  // `entry` must be a result of compress().
  LogEntry expand(const LogEntry& entry);

 private:
  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> compressor_{nullptr, ZSTD_freeCCtx};
  std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> expander_{nullptr, ZSTD_freeDCtx};
  std::string buffer_;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_LOG_ENTRY_COMPRESSOR_H_
