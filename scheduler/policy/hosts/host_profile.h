// What a host will have free over time: as its jobs end, and as jobs that are planned take their
// share. PURE.
#ifndef XCE_SCHEDULER_POLICY_HOSTS_HOST_PROFILE_H_
#define XCE_SCHEDULER_POLICY_HOSTS_HOST_PROFILE_H_

#include <cstdint>
#include <vector>

#include "absl/types/span.h"
#include "scheduler/policy/hosts/host_pool.h"

namespace xce::sched {

inline constexpr int64_t kNever = INT64_MAX;

// from_ms + duration_ms, where either may be kNever.
inline int64_t later(int64_t from_ms, int64_t duration_ms) {
  return duration_ms >= kNever - from_ms ? kNever : from_ms + duration_ms;
}

// How long a job with this time limit may hold its hosts. Reservations go by the limit alone.
inline int64_t held_ms(const Need& need, int64_t duration_ms) {
  return later(int64_t{need.grace_s} * 1000, duration_ms);
}

struct HostNeed {
  const HostSlot* host;
  Need need;
};

// Whether repeating reservations ever let a job start on all these hosts, once the running jobs have
// left it room (soonest_on()). A job that fits no such gap must not keep the hosts idle.
bool has_gap(absl::Span<const HostNeed> hosts, int64_t now_ms, int64_t duration_ms);
inline bool has_gap(const HostSlot& host, const Need& need, int64_t now_ms, int64_t duration_ms) {
  return host.kept.empty() || has_gap({HostNeed{&host, need}}, now_ms, duration_ms);
}

// The first time from now at which reservations let the job start there, if the host is idle.
int64_t unreserved_ms(const HostSlot& host, const Need& need, int64_t now_ms, int64_t duration_ms);

// Like HostProfile::earliest() from now, but cheaper for a single question.
int64_t earliest_on(const HostSlot& host, const Need& need, int64_t now_ms, int64_t duration_ms);
// When it has room if the jobs without a time limit end now. Reservations count only on a host that
// has reserved CPUs.
int64_t soonest_on(const HostSlot& host, const Need& need, int64_t now_ms);

class HostProfile {
 public:
  struct Step {  // until the next one begins
    int64_t from_ms = 0;
    Amounts free;
    bool idle = true;
    bool is_planned_start = false;  // otherwise it has at least the room of the step before it
  };

  // From now on, by the holds that the host has. One that is overdue is about to be stopped; one
  // without a time limit never ends.
  HostProfile(const HostSlot& host, int64_t now_ms);

  const HostSlot& host() const { return *host_; }
  // The first time, not before from_ms, at which the need fits for duration_ms (kNever: for ever)
  // and no reservation is in its way; kNever when there is none.
  int64_t earliest(const Need& need, int64_t from_ms, int64_t duration_ms) const;
  // How many tasks the host takes at that time for so long.
  uint32_t tasks_at(const Demand& asks, int64_t from_ms, int64_t duration_ms) const;
  // What is free at that time.
  const Amounts& free_at(int64_t time_ms) const { return steps_[index_at(time_ms)].free; }
  const std::vector<Step>& steps() const { return steps_; }
  // The need is taken from from_ms until until_ms (kNever: for ever).
  void reserve(const Need& need, int64_t from_ms, int64_t until_ms);

 private:
  struct PlannedCpus {
    Owner owner;
    uint32_t cpus = 0;
    int64_t from_ms = 0, until_ms = 0;
  };

  // Like HostSlot::excludes(), but the planned jobs also use the CPUs beside a reservation.
  const HostReservation* excluder(const Need& need, int64_t from_ms, int64_t duration_ms) const;
  bool fits(const Step& step, const Need& need, size_t card = kNoCard) const;
  int64_t earliest_free(const Need& need, int64_t from_ms, int64_t duration_ms) const;
  size_t index_at(int64_t time_ms) const;
  size_t split(int64_t time_ms);

  const HostSlot* host_;
  std::vector<Step> steps_;  // by time, never empty
  std::vector<PlannedCpus> planned_;  // only if a reservation has some of the CPUs
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_HOSTS_HOST_PROFILE_H_
