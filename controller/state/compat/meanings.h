// Releases 0.6 and 0.7 let a cluster choose the meanings of an earlier release. The replay of their
// logs must follow that choice. From version 0.8 on there is one behavior (upgrade_0_8.h). PURE.
//
// The *compatibility* decides where 0.4 and 0.5 disagreed. The *base release* of 0.7 decides the
// rest. Jobs and reservations record both. Older records store nothing, and share one value.
#ifndef XCE_CONTROLLER_STATE_COMPAT_MEANINGS_H_
#define XCE_CONTROLLER_STATE_COMPAT_MEANINGS_H_

#include <cstdint>
#include <tuple>

#include "common/base/version.h"
#include "model/types/types.h"

namespace xce::state {

// The bits of Job::kept_meanings. They are stored, so their values never change.
enum class KeptMeaning : uint8_t {
  kPaysForAllocation = 1U << 0,  // not for the rest of exclusive hosts; a fraction is one GPU
  kFreeBoot = 1U << 1,           // it does not pay for a host that boots for it
  kPlaceOnRequeue = 1U << 2,     // if it is requeued while it runs
  kSeriesPriority = 1U << 3,     // a priority above 0 passes to the next run
  kUnlimitedTime = 1U << 4,      // it does not get its queue's default time limit at its start
  kPlainPatterns = 1U << 5,      // %b and %r in its file names are text
  kTaskCount = 1U << 6,          // when its number of hosts changes
  kPlaceAfterEnd = 1U << 7,      // if it is requeued after it has ended
};

constexpr uint8_t mask_of(KeptMeaning meaning) { return static_cast<uint8_t>(meaning); }

// Job::kept_meanings of a new job. `follows_slurm` is Tables::follows_slurm() of that job.
constexpr uint8_t meanings_to_keep(BaseRelease base, bool follows_slurm) {
  if (base != BaseRelease::k04 && base != BaseRelease::k05) return 0;
  constexpr uint8_t kOf05 =
      mask_of(KeptMeaning::kPaysForAllocation) | mask_of(KeptMeaning::kFreeBoot) |
      mask_of(KeptMeaning::kPlaceOnRequeue) | mask_of(KeptMeaning::kSeriesPriority);
  if (base == BaseRelease::k05 || follows_slurm) return kOf05;
  return kOf05 | mask_of(KeptMeaning::kUnlimitedTime) | mask_of(KeptMeaning::kPlaceAfterEnd);
}

// The same for a job from before 0.6. Its client did not escape the newer patterns of file names,
// nor report whether its number of tasks was given.
constexpr uint8_t meanings_of_earlier_job(BaseRelease earlier) {
  const uint8_t kept = meanings_to_keep(earlier, /*follows_slurm=*/false);
  if (kept == 0) return 0;
  return kept | mask_of(KeptMeaning::kPlainPatterns) | mask_of(KeptMeaning::kTaskCount);
}

// The compatibility that choosing this base release sets.
constexpr Compatibility own_compatibility(BaseRelease base) {
  return base == BaseRelease::k05 ? Compatibility::k05 : Compatibility::k04;
}

struct Meanings {
  // Set only at cluster versions 0.6 and 0.7.
  Compatibility current = Compatibility::kUnset;
  Compatibility earlier = Compatibility::kUnset;
  // Set only at cluster version 0.7.
  BaseRelease base = BaseRelease::kUnset;
  BaseRelease earlier_base = BaseRelease::kUnset;

  // The same with all values filled in, for a cluster of this version.
  Meanings at(ClusterVersion version) const {
    Meanings all = *this;
    if (current == Compatibility::kUnset) all.current = all.earlier = compatibility_at(version);
    if (base == BaseRelease::kUnset) all.base = all.earlier_base = base_release_at(version);
    return all;
  }

  // For a cluster that rises from `version` to 0.6 or later. `initial` is the site's choice, or
  // unset. In a new cluster, it also applies to the requests of its first moments.
  void begin_compatibility(ClusterVersion version, Compatibility initial) {
    current = earlier = compatibility_at(version);
    if (initial == Compatibility::kUnset) return;
    current = initial;
    if (version == kFirstVersion) earlier = initial;
  }
  // The same for 0.7 or later.
  void begin_base(ClusterVersion version, BaseRelease initial) {
    base = earlier_base = base_release_at(version);
    if (initial == BaseRelease::kUnset) return;
    base = initial;
    if (version == kFirstVersion) earlier_base = initial;
  }

  friend bool operator==(const Meanings& a, const Meanings& b) {
    return std::tie(a.current, a.earlier, a.base, a.earlier_base) ==
           std::tie(b.current, b.earlier, b.base, b.earlier_base);
  }

 private:
  // The values of a cluster that stores none. The logs of new clusters began at version 0.2, which
  // therefore has the default of 0.7.
  static constexpr Compatibility compatibility_at(ClusterVersion version) {
    return version == 5 ? Compatibility::k05 : Compatibility::k04;
  }
  static constexpr BaseRelease base_release_at(ClusterVersion version) {
    if (version == 5) return BaseRelease::k05;
    return version == 3 || version == 4 ? BaseRelease::k04 : BaseRelease::k06;
  }
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_COMPAT_MEANINGS_H_
