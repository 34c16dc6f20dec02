// What a job does differently because of the base release (base_release.h). The controllers resolve
// this once, at admission. Everything else asks keeps() for a meaning by its name. PURE.
#ifndef XCE_MODEL_MEANINGS_KEPT_MEANINGS_H_
#define XCE_MODEL_MEANINGS_KEPT_MEANINGS_H_

#include <cstdint>

#include "model/types/compatibility.h"
#include "model/types/host.h"
#include "model/types/job.h"

namespace xce {

enum class KeptMeaning : uint32_t {
  // The bits of Job::kept_meanings. They are stored, so their values never change.
  kPaysForAllocation = 1U << 0,  // not for the rest of exclusive hosts; a fraction is one GPU
  kFreeBoot = 1U << 1,           // it does not pay for a host that boots for it
  kPlaceOnRequeue = 1U << 2,     // if it is requeued while it runs
  kSeriesPriority = 1U << 3,     // a priority above 0 passes to the next run
  kUnlimitedTime = 1U << 4,      // it does not get its queue's default time limit at its start
  kPlainPatterns = 1U << 5,      // %b and %r in its file names are text
  kTaskCount = 1U << 6,          // when its number of hosts changes
  kPlaceAfterEnd = 1U << 7,      // if it is requeued after it has ended
  // It inherits the SLURM_* variables of the job that submitted it. The same jobs keep both.
  kOuterSlurmVariables = kPlaceAfterEnd,

  // Release 0.6 stored these as Job::compatibility.
  kGpuNumbers = 1U << 8,          // instead of UUIDs
  kLooseShards = 1U << 9,         // they need not fit on one GPU
  kOpenImexChannel = 1U << 10,    // channel0, if it has no channel
  kWaitsForResources = 1U << 11,  // its `why` behind another job
  // The same, unless Job::slurm_rules is set.
  kSerialSingleton = 1U << 16,      // the tasks of its array run one at a time
  kOutlastsQueueTime = 1U << 17,    // it starts despite a lowered maximum
  kOutlastsReservation = 1U << 18,  // it is not stopped when that ends
  kPlainSuspension = 1U << 19,      // without SIGTSTP, and without lending its CPUs
};

constexpr uint32_t mask_of(KeptMeaning meaning) { return static_cast<uint32_t>(meaning); }

// Records from before 0.6 store none of this. libxce fills it in for the records that it receives;
// the state machine must use Tables::keeps() instead.
inline bool keeps(const Job& job, KeptMeaning meaning) {
  if (meaning >= KeptMeaning::kSerialSingleton) return !follows_slurm(job);
  if (meaning >= KeptMeaning::kGpuNumbers) return follows_04(job);
  return (job.kept_meanings & mask_of(meaning)) != 0;
}

// Whether a reservation's accounts include their sub-accounts.
inline bool covers_sub_accounts(const Reservation& reservation) {
  return reservation.compatibility != Compatibility::k04;
}

// Job::kept_meanings of a new job. `as_in_slurm` is follows_slurm() of that job.
constexpr uint8_t meanings_to_keep(BaseRelease base, bool as_in_slurm) {
  if (base != BaseRelease::k04 && base != BaseRelease::k05) return 0;
  constexpr uint8_t kOf05 =
      mask_of(KeptMeaning::kPaysForAllocation) | mask_of(KeptMeaning::kFreeBoot) |
      mask_of(KeptMeaning::kPlaceOnRequeue) | mask_of(KeptMeaning::kSeriesPriority);
  if (base == BaseRelease::k05 || as_in_slurm) return kOf05;
  return kOf05 | mask_of(KeptMeaning::kUnlimitedTime) | mask_of(KeptMeaning::kPlaceAfterEnd);
}

// The same for a job from before 0.6. Its client did not escape the newer patterns of file names,
// nor report whether its number of tasks was given.
constexpr uint8_t meanings_of_earlier_job(BaseRelease earlier) {
  const uint8_t kept = meanings_to_keep(earlier, /*as_in_slurm=*/false);
  if (kept == 0) return 0;
  return kept | mask_of(KeptMeaning::kPlainPatterns) | mask_of(KeptMeaning::kTaskCount);
}

}  // namespace xce

#endif  // XCE_MODEL_MEANINGS_KEPT_MEANINGS_H_
