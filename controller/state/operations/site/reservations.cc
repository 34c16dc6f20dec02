#include "controller/state/operations/site/reservations.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/state/operations/site/queues.h"
#include "controller/state/tables/tables.h"
#include "libxce/model/size.h"
#include "xce/errnox.h"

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
  if (!is_good_name(wanted.name))
    return refuse(
        E_XCE_INVALID,
        "invalid reservation name: use 1 to 64 letters, digits, '-', '_' or '.' characters");
  if (tables.reservations.count(wanted.name))
    return refuse(E_XCE_INVALID, "reservation '", wanted.name,
                  "' already exists; delete it, or choose another name");
  if (tables.reservations.size() >= kMaxReservations)
    return refuse(E_XCE_BUSY, "there are ", kMaxReservations,
                  " reservations already; delete one first");
  if (Result r = check_reservation_terms(tables, wanted); r.status) return r;
  for (const std::string& queue : wanted.queues) {
    if (!tables.queues.count(queue))
      return refuse(E_XCE_NOENT, "there is no queue '", queue, "'; check the names");
  }
  if (Result r = check_reserved_hosts(tables, wanted); r.status) return r;
  if (const Reservation* other = clash(tables, wanted))
    return refuse(E_XCE_BUSY, "reservation '", other->name,
                  "' holds some of these hosts at that time; choose other hosts or another time");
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
    return refuse(E_XCE_INVALID, "a reservation must end in the future, after its start");
  if (wanted.users.empty() && wanted.queues.empty() && wanted.accounts.empty())
    return refuse(E_XCE_INVALID, "specify which users or queues can run in this reservation");
  if (wanted.users.size() > kMaxAllowedNames || wanted.queues.size() > kMaxQueues ||
      wanted.accounts.size() > kMaxAllowedNames)
    return refuse(E_XCE_INVALID, "a reservation can list at most ", kMaxAllowedNames,
                  " users; for more users, use a queue");
  if (const size_t bytes = encoded_bytes(wanted);
      bytes > kMaxBytes && tables.follows(rule::kBoundedSizes))
    return refuse(E_XCE_INVALID, "a reservation is limited to ", kMaxBytes,
                  " bytes, but this one takes up ", bytes);
  return {};
}

Result check_reserved_host_count(const Reservation& wanted) {
  if (wanted.hosts.empty() || wanted.hosts.size() > kMaxKeptHosts)
    return refuse(E_XCE_INVALID, "a reservation needs 1 to ", kMaxKeptHosts, " hosts");
  return {};
}

Result check_reserved_hosts(const Tables& tables, const Reservation& wanted) {
  if (Result r = check_reserved_host_count(wanted); r.status) return r;
  for (const std::string& name : wanted.hosts) {
    const Host* host = tables.hosts.find(name);
    if (!host)
      return refuse(E_XCE_NOENT, "there is no host '", name,
                    "'; run 'xce hosts' to see all the hosts");
    if (wanted.cpus > host->attrs.cpus)
      return refuse(E_XCE_INVALID, "host '", name, "' has ", host->attrs.cpus,
                    " CPUs; you cannot reserve ", wanted.cpus);
  }
  return {};
}

Result control_reservation(ApplyContext& context, const Command& command,
                           const ReservationControl& control) {
  if (!is_privileged(command.who))
    return refuse(E_XCE_PERM, "changing reservations requires administrator privileges");
  const std::string& name = control.reservation.name;
  auto& reservations = context.tables.reservations;
  if (control.action == ReservationAction::kRemove) {
    if (reservations.erase(name) == 0)
      return refuse(E_XCE_NOENT, "there is no reservation '", name,
                    "'; it may have expired or been cancelled");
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
  if (it != tables.reservations.end() && is_for(it->second, spec)) return {};
  return refuse(it == tables.reservations.end() ? E_XCE_NOENT : E_XCE_PERM, Why::kBadReservation,
                "there is no reservation '", name,
                "' that this job may use; it may have ended, or belong to other users");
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
