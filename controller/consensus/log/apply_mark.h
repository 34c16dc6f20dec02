// Records on disk which log entry is being applied, so that after a crash the controller knows the
// entry that caused it: such an entry may need more memory than there is, or meet a bug, and would
// crash the controller at each start.
//
// A page of a file is mapped, so that marking an entry costs two stores and no system call, and the
// mark outlives the process however it ends. (It may not outlive the machine: then the entry ends
// the process once more, and is marked again.) Thread: the consensus thread.
#ifndef XCE_CONTROLLER_CONSENSUS_LOG_APPLY_MARK_H_
#define XCE_CONTROLLER_CONSENSUS_LOG_APPLY_MARK_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "controller/consensus/log/file_system.h"

namespace xce::consensus {

inline constexpr char kApplyMarkName[] = "applying";  // in a data directory

class ApplyMark {
 public:
  // Opens or makes the file. Where the file system maps none, nothing is remembered.
  static absl::StatusOr<std::unique_ptr<ApplyMark>> open(FileSystem* fs, const std::string& path);
  ~ApplyMark();
  ApplyMark(const ApplyMark&) = delete;
  ApplyMark& operator=(const ApplyMark&) = delete;

  // Around each entry that is applied.
  void begin(uint64_t index) {
    page_->applying.store(index, std::memory_order_relaxed);
    std::atomic_signal_fence(std::memory_order_seq_cst);
  }
  void end(uint64_t index) {
    std::atomic_signal_fence(std::memory_order_seq_cst);
    page_->applying.store(0, std::memory_order_relaxed);
    if (index > applied()) page_->applied.store(index, std::memory_order_relaxed);
    if (index == ended()) set_ended(0, 0);
  }

  // The entry that ended the process before this one, or 0; and how many processes in a row.
  uint64_t ended() const { return page_->ended.load(std::memory_order_relaxed); }
  uint64_t times() const { return page_->times.load(std::memory_order_relaxed); }
  void set_ended(uint64_t index, uint64_t times) {
    page_->ended.store(index, std::memory_order_relaxed);
    page_->times.store(times, std::memory_order_relaxed);
  }
  // The newest entry that was ever applied here, by whichever process.
  uint64_t applied() const { return page_->applied.load(std::memory_order_relaxed); }
  void set_applied(uint64_t index) { page_->applied.store(index, std::memory_order_relaxed); }

  // The state is known to be wrong, and so may be the snapshots that a restart would load.
  bool diverged() const { return page_->diverged.load(std::memory_order_relaxed) != 0; }
  void set_diverged(bool is) { page_->diverged.store(is ? 1 : 0, std::memory_order_relaxed); }

 private:
  struct Page {
    uint64_t magic;
    std::atomic<uint64_t> applying, applied, ended, times, diverged;
  };

  explicit ApplyMark(void* mapped) : mapped_(mapped) {}

  void* const mapped_;  // null: nothing is
  Page own_{};
  Page* page_ = &own_;
};

}  // namespace xce::consensus

#endif  // XCE_CONTROLLER_CONSENSUS_LOG_APPLY_MARK_H_
