// Which of several tasks' results stands for all of them in Slurm's accounting. PURE.
#ifndef XCE_MODEL_TYPES_EXIT_SEVERITY_H_
#define XCE_MODEL_TYPES_EXIT_SEVERITY_H_

#include <algorithm>

namespace xce {

inline constexpr int kMaxExitSeverity = 512;

// 0 for a success. As in Slurm, exit codes rank above signals. srun stops the other tasks with
// SIGTERM and then SIGKILL when one fails, so these rank below every other failure.
constexpr int exit_severity(int exit_code, int exit_signal) {
  constexpr int kKill = 9;
  constexpr int kTerm = 15;
  if (exit_signal == kTerm) return 1;
  if (exit_signal == kKill) return 2;
  if (exit_signal != 0) return 2 + exit_signal;
  return exit_code == 0 ? 0 : 256 + std::clamp(exit_code, 1, 255);
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_EXIT_SEVERITY_H_
