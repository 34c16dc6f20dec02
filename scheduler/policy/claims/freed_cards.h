// The cards that a job gets from its victims, on a host with several types of GPU. PURE.
//
// The selector judges a full host by its first types, but the victims may hold other ones. Where
// limits depend on the type, the job is therefore judged by these cards, and claims them.
#ifndef XCE_SCHEDULER_POLICY_CLAIMS_FREED_CARDS_H_
#define XCE_SCHEDULER_POLICY_CLAIMS_FREED_CARDS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "scheduler/policy/claims/room.h"
#include "scheduler/policy/limits/quotas.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

// The arguments of Room, and the jobs that leave it.
struct FreedRoom {
  Room on(const HostSlot& host) const;

  const ClaimTable& claims;
  JobId job;
  int64_t time_ms, until_ms;
  const std::vector<const JobRecord*>& victims;
};

// All generic resources that the need gets. Empty if it has no choice of cards there.
std::optional<std::vector<Gres>> freed_cards(const FreedRoom& freed, const HostSlot& host,
                                             const Need& need);

// Restricts each share that has no choice of cards yet to those, if the job's limits depend on them.
void choose_freed_cards(const View& view, const ClassKey& key, const FreedRoom& freed,
                        std::vector<Share>* hosts);
// What the job counts with those. Empty unless that matters, and the selector has assumed others.
std::optional<JobUse> use_of_freed_cards(const View& view, const ClassKey& key,
                                         const std::vector<Share>& hosts, const FreedRoom& freed);
// Whether the job's limits cover that.
bool are_freed_cards_covered(const View& view, const ClassKey& key, const std::vector<Share>& hosts,
                             const FreedRoom& freed, const UseOfHolder& used);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_CLAIMS_FREED_CARDS_H_
