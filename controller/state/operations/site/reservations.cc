#include "controller/state/operations/site/reservations.h"

#include <algorithm>
#include <string>
#include <utility>

#include "controller/state/operations/site/queues.h"
#include "controller/state/tables/tables.h"
#include "libxce/codes/site.h"
#include "libxce/model/size.h"

namespace xce::state {
namespace {

constexpr size_t kMaxKeptHosts = 10000;
constexpr size_t kMaxBytes = size_t{1} << 20;
// The scheduler's clock may be this much ahead: what it planned to end in time is believed to.
constexpr int64_t kSlackMs = 10'000;

bool is_for(const Reservation& reservation, const JobSpec& spec) {
  return is_one_of(reservation.users, spec.user) || is_one_of(reservation.queues, spec.queue) ||
         (!spec.account.empty() && is_one_of(reservation.accounts, spec.account));
}

// Whether what lasts from from_ms until until_ms (0: for ever) does so while it is in force.
bool overlaps(const Reservation& reservation, int64_t from_ms, int64_t until_ms) {
  return from_ms < reservation.end_ms && (until_ms == 0 || until_ms > reservation.start_ms);
}

// The first reservation that keeps one of these hosts at the same time, or null.
const Reservation* clash(const Tables& tables, const Reservation& wanted) {
  for (const auto& [name, other] : tables.reservations) {
    if (!overlaps(other, wanted.start_ms, wanted.end_ms)) continue;
    for (const std::string& host : other.hosts)
      if (is_one_of(wanted.hosts, host)) return &other;
  }
  return nullptr;
}

Result check(const ApplyContext& context, const Reservation& wanted) {
  const Tables& tables = context.tables;
  if (!is_good_name(wanted.name)) return refuse(code::kInvalidReservationName());
  if (tables.reservations.count(wanted.name)) return refuse(code::kReservationExists(wanted.name));
  if (tables.reservations.size() >= kMaxReservations)
    return refuse(code::kTooManyReservations(kMaxReservations));
  if (Result r = check_reservation_terms(tables, wanted); r.status) return r;
  for (const std::string& queue : wanted.queues) {
    if (!tables.queues.count(queue)) return refuse(code::kReservationQueueNotFound(queue));
  }
  if (Result r = check_reserved_hosts(tables, wanted); r.status) return r;
  if (const Reservation* other = clash(tables, wanted))
    return refuse(code::kHostsAlreadyReserved(other->name));
  return {};
}

// Cpus of the host that running jobs hold which are not those of the reservation.
uint64_t held_by_others(const Tables& tables, const Reservation& reservation,
                        const std::string& host) {
  uint64_t cpus = 0;
  for (const JobId id : tables.jobs.of_host(host)) {
    const Job* job = tables.jobs.find(id);
    if (!has_hosts(job->state) || job->spec.step || is_for(reservation, job->spec)) continue;
    for (const Alloc& alloc : job->allocs)
      if (alloc.host == host) cpus += alloc.cpus;
  }
  return cpus;
}

}  // namespace

Result check_reservation_terms(const Tables& tables, const Reservation& wanted) {
  if (wanted.start_ms < 0 || wanted.end_ms <= wanted.start_ms || wanted.end_ms <= tables.now_ms)
    return refuse(code::kInvalidReservationTime());
  if (wanted.users.empty() && wanted.queues.empty() && wanted.accounts.empty())
    return refuse(code::kReservationNeedsUsers());
  if (wanted.users.size() > kMaxAllowedNames || wanted.queues.size() > kMaxQueues ||
      wanted.accounts.size() > kMaxAllowedNames)
    return refuse(code::kTooManyReservationUsers(kMaxAllowedNames));
  if (const size_t bytes = encoded_bytes(wanted);
      bytes > kMaxBytes && tables.follows(rule::kBoundedSizes))
    return refuse(code::kReservationTooLarge(kMaxBytes, bytes));
  return {};
}

Result check_reserved_host_count(const Reservation& wanted) {
  if (wanted.hosts.empty() || wanted.hosts.size() > kMaxKeptHosts)
    return refuse(code::kInvalidReservationHostCount(kMaxKeptHosts));
  return {};
}

Result check_reserved_hosts(const Tables& tables, const Reservation& wanted) {
  if (Result r = check_reserved_host_count(wanted); r.status) return r;
  for (const std::string& name : wanted.hosts) {
    const Host* host = tables.hosts.find(name);
    if (!host) return refuse(code::kReservationHostNotFound(name));
    if (wanted.cpus > host->attrs.cpus)
      return refuse(code::kTooManyReservedCpus(name, host->attrs.cpus, wanted.cpus));
  }
  return {};
}

Result control_reservation(ApplyContext& context, const Command& command,
                           const ReservationControl& control) {
  if (!is_privileged(command.who)) return refuse(code::kReservationChangeDenied());
  const std::string& name = control.reservation.name;
  auto& reservations = context.tables.reservations;
  if (control.action == ReservationAction::kRemove) {
    if (reservations.erase(name) == 0) return refuse(code::kReservationNotFound(name));
    context.reservations_removed.insert(name);
    return {};
  }
  Reservation wanted = control.reservation;
  if (wanted.start_ms == 0) wanted.start_ms = context.now_ms;
  std::sort(wanted.hosts.begin(), wanted.hosts.end());
  wanted.hosts.erase(std::unique(wanted.hosts.begin(), wanted.hosts.end()), wanted.hosts.end());
  wanted.comment.resize(std::min(wanted.comment.size(), kMaxReservationCommentBytes));
  if (Result r = check(context, wanted); r.status) return r;
  context.touch(reservations[name] = std::move(wanted));
  return {};
}

void end_reservations(ApplyContext& context) {
  auto& reservations = context.tables.reservations;
  for (auto it = reservations.begin(); it != reservations.end();) {
    if (it->second.end_ms > context.now_ms) {
      ++it;
      continue;
    }
    context.reservations_removed.insert(it->first);
    it = reservations.erase(it);
  }
}

Result check_reservation(const Tables& tables, const JobSpec& spec) {
  const std::string& name = spec.options->reservation;
  if (name.empty()) return {};
  const auto it = tables.reservations.find(name);
  if (it == tables.reservations.end()) return refuse(code::kJobReservationNotFound(name));
  return is_for(it->second, spec) ? Result() : refuse(code::kReservationAccessDenied(name));
}

bool reservations_permit(const Tables& tables, const Job& job, const std::vector<Alloc>& allocs) {
  if (const std::string& name = job.spec.options->reservation; !name.empty()) {
    const auto it = tables.reservations.find(name);
    if (it == tables.reservations.end() || !is_for(it->second, job.spec) ||
        it->second.start_ms > tables.now_ms + kSlackMs ||
        !std::all_of(allocs.begin(), allocs.end(),
                     [&](const Alloc& alloc) { return is_one_of(it->second.hosts, alloc.host); }))
      return false;
  }
  for (const auto& [name, reservation] : tables.reservations) {
    const int64_t limit_ms = int64_t{job.spec.time_limit_s} * 1000;
    const int64_t until_ms =
        limit_ms == 0 ? 0 : tables.now_ms + std::max<int64_t>(limit_ms - kSlackMs, 1);
    if (!overlaps(reservation, tables.now_ms, until_ms)) continue;
    if (is_for(reservation, job.spec)) continue;
    for (const Alloc& alloc : allocs) {
      if (!is_one_of(reservation.hosts, alloc.host)) continue;
      if (reservation.cpus == 0) return false;
      const Host* host = tables.hosts.find(alloc.host);
      const uint64_t others = held_by_others(tables, reservation, alloc.host);
      if (!host || others + alloc.cpus + reservation.cpus > host->attrs.cpus) return false;
    }
  }
  return true;
}

}  // namespace xce::state
