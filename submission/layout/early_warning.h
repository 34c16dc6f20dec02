// When a Slurm job gets a warning signal that is due from its start. PURE.
#ifndef XCE_SUBMISSION_LAYOUT_EARLY_WARNING_H_
#define XCE_SUBMISSION_LAYOUT_EARLY_WARNING_H_

#include <algorithm>
#include <cstdint>

namespace xce::layout {

// Slurm looks for due signals at this interval, so short jobs usually end before theirs arrives.
inline constexpr uint32_t kSlurmSignalPeriodS = 30;

// The seconds between the warning and a time limit other than 0. A warning that is due from the
// start comes after one period, or at half of a shorter limit. Any other keeps its time.
constexpr uint32_t slurm_warning_s(uint32_t requested_s, uint32_t limit_s) {
  if (requested_s < limit_s) return requested_s;
  return limit_s - std::min(kSlurmSignalPeriodS, limit_s - limit_s / 2);
}

}  // namespace xce::layout

#endif  // XCE_SUBMISSION_LAYOUT_EARLY_WARNING_H_
