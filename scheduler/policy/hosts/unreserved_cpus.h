// The CPUs of one host that reservations of a part of it leave to a job. PURE.
#ifndef XCE_SCHEDULER_POLICY_HOSTS_UNRESERVED_CPUS_H_
#define XCE_SCHEDULER_POLICY_HOSTS_UNRESERVED_CPUS_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "scheduler/policy/hosts/host_pool.h"

namespace xce::sched {

class UnreservedCpus {
 public:
  UnreservedCpus() = default;
  // On an idle host, for a job that runs between these times.
  UnreservedCpus(const HostSlot& host, const Owner& job, int64_t from_ms, int64_t until_ms);

  // Any job takes CPUs, or returns them if the number is negative. A reservation's own jobs do not
  // count against it.
  void take(const Owner& job, int64_t cpus);
  // The reservation that leaves too few CPUs, or null.
  const HostReservation* excluder(const Owner& job, uint32_t cpus) const;
  bool has_room(const Owner& job, uint32_t cpus) const { return excluder(job, cpus) == nullptr; }

 private:
  const HostSlot* host_ = nullptr;
  std::vector<std::pair<const HostReservation*, int64_t>> left_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_HOSTS_UNRESERVED_CPUS_H_
