#include "controller/state/operations/site/reservations.h"

#include <algorithm>
#include <string>
#include <utility>

#include "controller/state/operations/site/counted_reservations.h"
#include "controller/state/operations/site/possible_hosts.h"
#include "controller/state/operations/site/queues.h"
#include "controller/state/operations/site/reservation_terms.h"
#include "controller/state/tables/tables.h"
#include "model/accounting/inheritance.h"
#include "model/codes/jobs.h"
#include "model/codes/site.h"
#include "model/fit/time_limit.h"
#include "model/types/reservation.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

constexpr size_t kMaxKeptHosts = 10000;

// The job of is_reservation_member().
struct ReservationCandidate {
  using Names = std::vector<std::string>;
  const Tables& tables;
  const JobSpec& spec;
  const Reservation& reservation;

  bool user_in(const Names& names) const { return is_one_of(names, spec.user); }
  bool queue_in(const Names& names) const {
    const std::vector<JobPart>& parts = spec.options->parts;
    return is_one_of(names, spec.queue) &&
           std::all_of(parts.begin(), parts.end(), [&names](const JobPart& part) {
             return part.queue.empty() || is_one_of(names, part.queue);
           });
  }
  bool account_in(const Names& names) const {
    if (names.empty() || spec.account.empty()) return false;
    if (is_one_of(names, spec.account)) return true;
    if (&names == &reservation.accounts && tables.follows_04(reservation)) return false;
    const AccountChain chain = account_chain(tables.policies.all(), spec.account, "");
    return std::any_of(chain.begin(), chain.end(), [&names](const Association* link) {
      return is_one_of(names, link->account);
    });
  }
};

bool may_use_reserved(const Tables& tables, const Reservation& reservation, const JobSpec& spec) {
  return reservation_admits(reservation, named_reservation(tables, spec),
                            ReservationCandidate{tables, spec, reservation});
}

// `old` is the version that it replaces, or null. Its hosts and queues may have been removed since.
Result store_reservation(ApplyContext& context, Reservation wanted, const Reservation* old) {
  Tables& tables = context.tables;
  wanted.compatibility = old != nullptr ? old->compatibility : tables.meanings.current;
  if (wanted.start_ms == 0) wanted.start_ms = context.now_ms;
  if (old == nullptr || changes_choice_of_hosts(*old, wanted))
    if (Result r = choose_reserved_hosts(tables, &wanted); r.status) return r;
  std::sort(wanted.hosts.begin(), wanted.hosts.end());
  wanted.hosts.erase(std::unique(wanted.hosts.begin(), wanted.hosts.end()), wanted.hosts.end());
  if (Result r = check_reservation_terms(tables, wanted); r.status) return r;
  for (const std::string& queue : wanted.queues) {
    if (!tables.queues.count(queue) && (old == nullptr || !is_one_of(old->queues, queue)))
      return refuse(code::kReservationQueueNotFound(queue));
  }
  const bool same_hosts = old != nullptr && old->hosts == wanted.hosts && old->cpus == wanted.cpus;
  if (Result r =
          same_hosts ? check_reserved_host_count(wanted) : check_reserved_hosts(tables, wanted);
      r.status)
    return r;
  for (const auto& [name, other] : tables.reservations) {
    tables.count_progress(std::min(other.hosts.size(), wanted.hosts.size()));
    if (&other != old && contested_host(other, wanted, tables.now_ms))
      return refuse(code::kHostsAlreadyReserved(name));
  }
  Reservation& stored = tables.reservations[wanted.name];
  context.touch(stored = std::move(wanted));
  return {};
}

Result create_reservation(ApplyContext& context, Reservation wanted) {
  const Tables& tables = context.tables;
  if (!is_good_name(wanted.name)) return refuse(code::kInvalidReservationName());
  if (tables.reservations.count(wanted.name)) return refuse(code::kReservationExists(wanted.name));
  if (tables.reservations.size() >= kMaxReservations)
    return refuse(code::kTooManyReservations(kMaxReservations));
  wanted.comment = cut_text(tables.version, wanted.comment, kMaxReservationCommentBytes);
  return store_reservation(context, std::move(wanted), nullptr);
}

Result update_reservation(ApplyContext& context, const ReservationControl& update) {
  const Reservation& given = update.reservation;
  const auto found = context.tables.reservations.find(given.name);
  if (found == context.tables.reservations.end())
    return refuse(code::kReservationNotFound(given.name));
  const Reservation& old = found->second;
  const uint32_t known = context.tables.follows(rule::kReservationChangesOf08)
                             ? kAllChanges<ReservationChange>
                         : context.tables.follows(rule::kCountedReservations)
                             ? bit_of(ReservationChange::user_and_account) - 1
                             : bit_of(ReservationChange::host_count) - 1;
  if ((update.mask & ~known) != 0) return refuse(code::kUnknownReservationSetting());
  if (given.modify_index != 0 && given.modify_index != old.modify_index)
    return refuse(code::kReservationChanged(old.name));
  Reservation wanted = updated_reservation(old, update, context.now_ms);
  if (wanted.comment.size() > kMaxReservationCommentBytes)
    return refuse(code::kReservationCommentTooLong(kMaxReservationCommentBytes));
  if (Timetable(old).is_active(context.now_ms)) {
    if (wanted.start_ms > context.now_ms + kReservationSlackMs)
      return refuse(code::kReservationAlreadyStarted(old.name));
    // An end of "now" has passed when the request arrives.
    if (wanted.repeat == Repetition::kNone && wanted.end_ms > context.now_ms - kReservationSlackMs)
      wanted.end_ms = std::max(wanted.end_ms, context.now_ms + 1);
  }
  return store_reservation(context, std::move(wanted), &old);
}

// Cpus of the host that running jobs hold which are not those of the reservation.
uint64_t held_by_others(const Tables& tables, const Reservation& reservation,
                        const std::string& host) {
  uint64_t cpus = 0;
  for (const JobId id : tables.jobs.of_host(host)) {
    const Job* job = tables.jobs.find(id);
    if (!has_hosts(job->state) || job->spec.step ||
        may_use_reserved(tables, reservation, job->spec))
      continue;
    for (const Alloc& alloc : job->allocs)
      if (alloc.host == host) cpus += alloc.cpus;
  }
  return cpus;
}

bool is_inside_reservation(const Tables& tables, const JobSpec& spec,
                           const std::vector<Alloc>& allocs) {
  const Reservation* const named = named_reservation(tables, spec);
  if (named == nullptr || !may_use_reserved(tables, *named, spec)) return false;
  const Timetable times(*named);
  if (times.next(tables.now_ms).start_ms > tables.now_ms + kReservationSlackMs) return false;
  if (times.is_over(tables.now_ms) && tables.follows(rule::kReservationEnds)) return false;
  return std::all_of(allocs.begin(), allocs.end(),
                     [named](const Alloc& alloc) { return reserves_host(*named, alloc.host); });
}

// The removal holds the jobs that wait for the reservation.
Result check_waiting_jobs_were_seen(const Tables& tables, const ReservationControl& control) {
  if (control.seen_index == 0) return {};
  const std::string& name = control.reservation.name;
  for (const JobState state : {JobState::kPending, JobState::kHeld}) {
    for (const JobId id : tables.jobs.of_state(state)) {
      tables.count_progress();
      const Job* const job = tables.jobs.all().at(id);  // null for most steps
      if (job != nullptr && job->modify_index > control.seen_index &&
          job->spec.options->reservation == name)
        return refuse(code::kReservationRemovalOutdated(id, name));
    }
  }
  return {};
}

}  // namespace

const Reservation* named_reservation(const Tables& tables, const JobSpec& spec) {
  const auto found = tables.reservations.find(spec.options->reservation);
  return found == tables.reservations.end() ? nullptr : &found->second;
}

Result check_reserved_host_count(const Reservation& wanted) {
  if (wanted.all_hosts)
    return wanted.hosts.empty() ? Result() : refuse(code::kReservationHostsWithAllHosts());
  if (wanted.hosts.empty() || wanted.hosts.size() > kMaxKeptHosts)
    return refuse(code::kInvalidReservationHostCount(kMaxKeptHosts));
  return {};
}

Result check_reserved_hosts(const Tables& tables, const Reservation& wanted) {
  if (Result r = check_reserved_host_count(wanted); r.status) return r;
  for (const std::string& name : wanted.hosts) {
    const std::optional<HostAttrs> host = find_possible_host(tables, name);
    if (!host) return refuse(code::kReservationHostNotFound(name));
    if (wanted.cpus > host->cpus)
      return refuse(code::kTooManyReservedCpus(name, host->cpus, wanted.cpus));
  }
  return {};
}

Result control_reservation(ApplyContext& context, const Command& command,
                           const ReservationControl& control) {
  if (!has_right(command.who, authz::Right::kReservations)) return refuse(code::kReservationChangeDenied());
  const std::string& name = control.reservation.name;
  auto& reservations = context.tables.reservations;
  if (control.action == ReservationAction::kRemove) {
    if (reservations.count(name) == 0) return refuse(code::kReservationNotFound(name));
    if (Result r = check_waiting_jobs_were_seen(context.tables, control); r.status) return r;
    reservations.erase(name);
    context.reservations_removed.insert(name);
    return {};
  }
  if (control.seen_index != 0) return refuse(code::kSeenIndexMisplaced());
  if (control.action == ReservationAction::kUpdate) return update_reservation(context, control);
  return create_reservation(context, control.reservation);
}

void end_reservations(ApplyContext& context) {
  auto& reservations = context.tables.reservations;
  for (auto it = reservations.begin(); it != reservations.end();) {
    if (!Timetable(it->second).is_over(context.now_ms)) {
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
  return may_use_reserved(tables, it->second, spec) ? Result()
                                                    : refuse(code::kReservationAccessDenied(name));
}

bool reservations_permit(const Tables& tables, const Job& job, const std::vector<Alloc>& allocs) {
  if (!job.spec.options->reservation.empty() && !is_inside_reservation(tables, job.spec, allocs))
    return false;
  uint32_t limit_s = job.spec.time_limit_s;
  if (const auto queue = tables.queues.find(job.spec.queue);
      limit_s == 0 && queue != tables.queues.end() && tables.follows(rule::kSharedFit))
    limit_s = fit::default_time_s(queue->second, tables.default_time_of(job));
  const int64_t limit_ms = int64_t{limit_s} * 1000;
  const int64_t until_ms =
      limit_ms == 0 ? INT64_MAX
                    : tables.now_ms + std::max<int64_t>(limit_ms - kReservationSlackMs, 1);
  for (const auto& [name, reservation] : tables.reservations) {
    if (!Timetable(reservation).overlaps(tables.now_ms, until_ms)) continue;
    if (may_use_reserved(tables, reservation, job.spec)) continue;
    for (const Alloc& alloc : allocs) {
      tables.count_progress();
      if (!reserves_host(reservation, alloc.host)) continue;
      if (reservation.cpus == 0) return false;
      const Host* host = tables.hosts.find(alloc.host);
      const uint64_t others = held_by_others(tables, reservation, alloc.host);
      if (!host || others + alloc.cpus + reservation.cpus > host->attrs.cpus) return false;
    }
  }
  return true;
}

}  // namespace xce::state
