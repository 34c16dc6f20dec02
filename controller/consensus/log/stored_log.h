// A node's log: in memory, for sending and applying, and on its way to the disk (log_writer.h).
// Thread: the consensus thread, which never waits for the disk.
#ifndef XCE_CONTROLLER_CONSENSUS_LOG_STORED_LOG_H_
#define XCE_CONTROLLER_CONSENSUS_LOG_STORED_LOG_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "controller/consensus/core/core.h"
#include "controller/consensus/log/entry_compressor.h"
#include "controller/consensus/log/log_writer.h"
#include "controller/consensus/log/memory_log.h"

namespace xce::consensus {

class StoredLog {
 public:
  // Begins with what is on the disk.
  void restore(MemoryLog log);
  // From here on what is written goes to `writer`. max_item: the bytes that one of its items may
  // take.
  void open(std::unique_ptr<LogWriter> writer, size_t max_item);
  void close() { writer_.reset(); }

  const MemoryLog& memory() const { return memory_; }
  LogWriter* writer() const { return writer_.get(); }  // null before open() and after close()
  uint64_t stored() const { return stored_; }  // every entry up to here, as it is now, is on disk

  // An entry that the log has. If it is compressed, the result is `*expanded`.
  const LogEntry& entry(uint64_t index, LogEntry* expanded) const;
  // Call it for each entry that is applied. Compresses the applied entries, except the newest ones
  // of `plain_bytes` in all, which followers may yet need.
  void on_applied(uint64_t index, size_t plain_bytes);

  // Puts entries from index `first` on in the place of what is there.
  void write(uint64_t first, const xce_core_entry* entries, unsigned n, uint64_t now_ms);
  // The disk has got on. Returns what stored() has come to, or 0 if it is what it was.
  uint64_t on_progress(const LogWriter::Progress& progress, uint64_t now_ms);
  // How long the disk has been busy without finishing a write; 0: it has nothing to write.
  uint64_t stalled_ms(uint64_t now_ms) const;

  // A snapshot of everything up to `index` is on disk; entries up to `forget` may go.
  void snapshot_taken(uint64_t index, uint64_t forget) { memory_.snapshot_taken(index, forget); }
  // A snapshot of everything up to `index` takes the place of the whole log. items: what the log
  // holds beside entries.
  void replace(uint64_t index, uint64_t term, std::string items);

 private:
  struct Write {  // entries on their way to the disk
    uint64_t ticket;
    uint64_t first;
    uint64_t last;  // cut down by truncations
  };

  MemoryLog memory_;
  mutable EntryCompressor compressor_;
  std::deque<std::pair<uint64_t, size_t>> plain_;  // index and size of the newest applied entries
  size_t plain_bytes_ = 0;                         // the sum of those sizes
  std::unique_ptr<LogWriter> writer_;
  size_t max_item_ = 0;
  uint64_t stored_ = 0;
  std::deque<Write> writes_;
  uint64_t durable_ticket_ = 0;
  uint64_t heard_ms_ = 0;  // when the disk last finished, or was given, something to write
  absl::Status cleanup_;   // the last failure to remove old segments that was logged
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_LOG_STORED_LOG_H_
