// Which release's meaning applies where 0.4 and 0.5 disagree. A cluster has one setting, and each job
// and reservation records the value that it had when they were made. PURE.
#ifndef XCE_MODEL_TYPES_COMPATIBILITY_H_
#define XCE_MODEL_TYPES_COMPATIBILITY_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "model/types/job.h"
#include "model/types/types.h"

namespace xce {

// Accepts "0.4" and "0.5".
inline std::optional<Compatibility> compatibility_named(std::string_view name) {
  for (const Compatibility value : {Compatibility::k04, Compatibility::k05})
    if (name == name_of(value)) return value;
  return std::nullopt;
}

// The meanings in a cluster whose ClusterVersion is too old to have the setting.
constexpr Compatibility compatibility_at(uint16_t version) {
  return version == 5 ? Compatibility::k05 : Compatibility::k04;
}

// Records from before 0.6 have no value. libxce fills it in for the records that it receives; the
// state machine must use the members of its Tables instead of the next two functions.
inline bool follows_04(const Job& job) { return job.compatibility == Compatibility::k04; }

// Whether the job gets the behavior that 0.5 adopted from Slurm.
inline bool follows_slurm(const Job& job) { return !follows_04(job) || job.slurm_rules; }

// Job::why as Slurm has it: only the first job of a queue waits for resources.
inline Why slurm_why(const Job& job) {
  return job.why == Why::kResources && job.behind_others ? Why::kPriority : job.why;
}

// Job::admin_hold as programs see it. In 0.4, it covered suspensions.
inline bool shown_admin_hold(const Job& job) {
  return job.admin_hold || (follows_04(job) && job.admin_suspend);
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_COMPATIBILITY_H_
