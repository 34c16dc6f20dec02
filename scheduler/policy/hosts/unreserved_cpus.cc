#include "scheduler/policy/hosts/unreserved_cpus.h"

namespace xce::sched {

UnreservedCpus::UnreservedCpus(const HostSlot& host, const Owner& job, int64_t from_ms,
                               int64_t until_ms)
    : host_(&host) {
  for (const auto& kept : host.kept) {
    if (kept->record.cpus != 0 && kept->times.overlaps(from_ms, until_ms) &&
        !host.admits(*kept, job))
      left_.emplace_back(kept.get(), int64_t{host.total.cpus} - kept->record.cpus);
  }
}

void UnreservedCpus::take(const Owner& job, int64_t cpus) {
  for (auto& [kept, left] : left_)
    if (!host_->admits(*kept, job)) left -= cpus;
}

const HostReservation* UnreservedCpus::excluder(const Owner& job, uint32_t cpus) const {
  for (const auto& [kept, left] : left_) {
    if (cpus > left && !host_->admits(*kept, job)) return kept;
  }
  return nullptr;
}

}  // namespace xce::sched
