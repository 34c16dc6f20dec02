// Decides when a step must end because its MPI program has lost a task. The other tasks would wait
// for that one until the time limit. PURE: the caller gives the time.
#ifndef XCE_MODEL_STREAM_MPI_WATCH_H_
#define XCE_MODEL_STREAM_MPI_WATCH_H_

#include <cstdint>
#include <optional>

namespace xce::stream {

// What a task has last told PMI or PMIx. The numbers are sent in Message::kEnded.
enum class MpiPhase : uint8_t { kUnused = 0, kInitialized = 1, kFinalized = 2 };

// A program may omit MPI_Finalize in all its tasks. So after an exit code of 0, the others get this
// long to exit as well.
inline constexpr int64_t kUnfinalizedExitMs = 5000;

class MpiWatch {
 public:
  struct Loss {
    uint32_t rank = 0;
    int code = 0;  // for the step; never 0
  };

  // Some task has initialized MPI, and needs even those that failed before they got that far.
  void began() { began_ = true; }
  // A task has ended without being stopped. `code` is as in a shell.
  void ended(uint32_t rank, int code, MpiPhase phase, int64_t now_ms);

  // When to call take_loss() at the latest; INT64_MAX: only after the next event.
  int64_t due_ms() const { return began_ ? due_ms_ : INT64_MAX; }
  // The task because of which the remaining ones must be stopped now. It is returned once.
  std::optional<Loss> take_loss(int64_t now_ms);

 private:
  bool began_ = false;
  std::optional<Loss> loss_;
  int64_t due_ms_ = INT64_MAX;
};

}  // namespace xce::stream

#endif  // XCE_MODEL_STREAM_MPI_WATCH_H_
