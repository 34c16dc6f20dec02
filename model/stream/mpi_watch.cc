#include "model/stream/mpi_watch.h"

#include <algorithm>

namespace xce::stream {

void MpiWatch::ended(uint32_t rank, int code, MpiPhase phase, int64_t now_ms) {
  began_ = began_ || phase != MpiPhase::kUnused;
  if (phase == MpiPhase::kFinalized || (phase == MpiPhase::kUnused && code == 0)) return;
  const int64_t due_ms = code == 0 ? now_ms + kUnfinalizedExitMs : now_ms;
  if (loss_ && (due_ms_ == INT64_MAX || due_ms_ <= due_ms)) return;
  loss_ = Loss{rank, std::max(code, 1)};
  due_ms_ = due_ms;
}

std::optional<MpiWatch::Loss> MpiWatch::take_loss(int64_t now_ms) {
  if (now_ms < due_ms()) return std::nullopt;
  due_ms_ = INT64_MAX;
  return loss_;
}

}  // namespace xce::stream
