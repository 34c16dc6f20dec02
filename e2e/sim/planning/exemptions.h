// The reasons for which a check is left out. All but the last are rules of
// docs/admin/scheduling.md and docs/admin/pools.md. PURE.
#ifndef XCE_E2E_SIM_PLANNING_EXEMPTIONS_H_
#define XCE_E2E_SIM_PLANNING_EXEMPTIONS_H_

#include <array>
#include <cstddef>
#include <cstdint>

namespace xce::planning {

enum class Exemption : uint8_t {
  kPromisedHosts,
  kNoBackfill,
  kKeptLimit,
  kLimitedHosts,
  kRoomIsMade,
  kNoTimeLimit,
  kBehindReservation,
  kGuarantee,
  kFairShare,
  kExpectedUsage,
  kWeightedSum,
  kHostRange,
  kStartedHosts,
  kCostOfVictims,
  kPoolCharges,
  kBackOff,
  kNotExamined,
};

inline constexpr std::array kExemptionTexts = {
    "an earlier job may have a promise on the hosts",
    "without backfill, a waiting job blocks all others",
    "a limit or licenses may be kept for an earlier job",
    "the limits of the first job cover only some of its hosts",
    "room that is being made belongs to its job",
    "a job without a time limit is in the way",
    "a job waits for the end of a reservation",
    "a guarantee may or may not cover a job",
    "two jobs have the same fair share",
    "expected usage depends on recent jobs and on the backlog",
    "two weighted sums may be equal",
    "a range of hosts takes all that are free",
    "a job stays with the hosts that were started for it",
    "prices, weights or a guarantee also choose the victims",
    "a job also pays for hosts that were started for it",
    "a pool backs off after a failed start",
    "a large site has only the cheap checks for jobs behind the first two of a queue",
};
static_assert(kExemptionTexts.size() == static_cast<size_t>(Exemption::kNotExamined) + 1);

// How often each applied.
using Exemptions = std::array<uint64_t, kExemptionTexts.size()>;

}  // namespace xce::planning

#endif  // XCE_E2E_SIM_PLANNING_EXEMPTIONS_H_
