// EASY backfill: the first job that must wait for hosts gets a promise, a time when it starts at
// the latest; others may start only where they cannot delay it (Lifka, "The ANL/IBM SP scheduling
// system", 1995). PURE.
#ifndef XCE_SCHEDULER_POLICY_PLACEMENT_BACKFILL_H_
#define XCE_SCHEDULER_POLICY_PLACEMENT_BACKFILL_H_

#include <cstdint>
#include <unordered_map>  // pure: never iterated
#include <vector>

#include "scheduler/policy/hosts/host_pool.h"
#include "scheduler/policy/hosts/host_profile.h"
#include "scheduler/policy/hosts/unreserved_cpus.h"
#include "scheduler/policy/placement/selector.h"

namespace xce::sched {

// What may happen while the first job in line waits for hosts.
enum class Backfill : uint8_t {
  kNone,          // nothing: strictly first come, first served
  kEasy,          // jobs start that do not delay the first in line
  kShortest,      // the same, and of those the shortest go first
  kConservative,  // jobs start that delay none of those before them (plan.h)
};

// The hosts set aside for the first job in line, and until when others may use them.
class Promise {
 public:
  // Makes one for duration_ms (kNever: for ever). When running jobs without a time limit stand in
  // the way, the time is unknown and nobody else may start on those hosts: they drain, so that a
  // large job is never starved. False: these hosts can never do, or nobody knows when licences are
  // given back.
  bool make(const HostPool& pool, JobId job, const Demand& asks, const Where& where, int64_t now_ms,
            int64_t duration_ms);
  // Makes one for hosts that the job gets by preempting `victims` at time_ms.
  void make(const HostPool& pool, JobId job, const Demand& asks, Selection hosts,
            std::vector<const JobRecord*> victims, int64_t now_ms, int64_t time_ms,
            int64_t duration_ms);
  bool made() const { return job_ != 0; }
  JobId job() const { return job_; }
  // When the job can start at the latest; 0: unknown.
  int64_t starts_ms() const { return starts_ms_; }
  // Reservations keep the job off its hosts until then.
  int64_t unreserved_ms() const { return unreserved_ms_; }
  const std::vector<Share>& hosts() const { return hosts_; }
  // Whether this host is set aside. Where::only() can keep a further promise off such hosts.
  bool holds(const HostSlot& host) const { return spare_.count(&host) != 0; }
  // Whether a job may start on this host now, in place of its victims, ending at ends_ms (0:
  // unknown).
  bool permits(const HostSlot& host, const Need& need, int64_t ends_ms,
               const std::vector<const JobRecord*>& victims = {}) const;
  // The permitted job does start there.
  void use(const HostSlot& host, const Need& need, int64_t ends_ms);

 private:
  struct Spare {  // what a host has beyond the job's need at its start
    Amounts amounts;
    UnreservedCpus unreserved;
    bool is_closed = false;  // also if further jobs leave
  };

  bool ends_in_time(int64_t ends_ms) const;
  bool stays(const Hold& hold) const;  // until after the job's start
  void set_aside(const HostSlot& host, const Need& need, int64_t duration_ms);

  JobId job_ = 0;
  int64_t now_ms_ = 0;
  int64_t starts_ms_ = 0;
  int64_t unreserved_ms_ = 0;
  std::vector<Share> hosts_;
  std::vector<const JobRecord*> victims_;
  // The hosts that are set aside, and the licenses.
  std::unordered_map<const HostSlot*, Spare> spare_;  // pure: never iterated
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PLACEMENT_BACKFILL_H_
