#include "controller/state/operations/site/counted_reservations.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "controller/state/operations/site/possible_hosts.h"
#include "controller/state/operations/site/reservation_terms.h"
#include "controller/state/tables/tables.h"
#include "model/codes/host_choice.h"
#include "model/codes/site.h"
#include "model/types/host_names.h"
#include "model/types/reservation.h"

namespace xce::state {
namespace {

using Reservations = std::map<std::string, const Reservation*>;

Reservations stored_reservations(const Tables& tables) {
  Reservations all;
  for (const auto& [name, reservation] : tables.reservations) all[name] = &reservation;
  return all;
}

const Queue* stored_queue(const Tables& tables, const std::string& name) {
  const auto found = tables.queues.find(name);
  return found == tables.queues.end() ? nullptr : &found->second;
}

// A pool starts its hosts when jobs need them.
bool is_in_service(const Tables& tables, const std::string& name) {
  const Host* const host = tables.hosts.find(name);
  if (host == nullptr) return tables.policies.pool_of_host(name) != nullptr;
  return host->is_changing_power() || (host->state == HostState::kUp && !host->drained);
}

// When the host's jobs will have ended, by their time limits.
int64_t busy_until_ms(const Tables& tables, const std::string& host) {
  int64_t until_ms = 0;
  if (tables.hosts.find(host) == nullptr) return until_ms;
  for (const JobId id : tables.jobs.of_host(host)) {
    tables.count_progress();
    const Job& job = *tables.jobs.find(id);
    if (!has_hosts(job.state) || job.spec.step) continue;
    if (job.spec.time_limit_s == 0) return INT64_MAX;
    until_ms = std::max(until_ms, job.placed_ms + int64_t{job.spec.time_limit_s} * 1000);
  }
  return until_ms;
}

// The hosts that other reservations have at the same time. Empty if one has all hosts.
std::optional<std::set<std::string>> contested_hosts(const Tables& tables,
                                                     const Reservation& wanted,
                                                     const Reservations& others) {
  Reservation everywhere = wanted;
  everywhere.all_hosts = true;
  std::set<std::string> hosts;
  for (const auto& [name, other] : others) {
    if (name == wanted.name || !contested_host(everywhere, *other, tables.now_ms)) continue;
    if (other->all_hosts) return std::nullopt;
    spend_on_search(tables, 1 + other->hosts.size());
    hosts.insert(other->hosts.begin(), other->hosts.end());
  }
  return hosts;
}

// The same for reservations that may overlap, such as maintenance windows. Their hosts come last.
std::set<std::string> shared_hosts(const Tables& tables, const Reservation& wanted,
                                   const Reservations& others) {
  std::set<std::string> hosts;
  for (const auto& [name, other] : others) {
    if (name == wanted.name || !Timetable(wanted).meets(Timetable(*other), tables.now_ms)) continue;
    spend_on_search(tables, 1 + other->hosts.size());
    hosts.insert(other->hosts.begin(), other->hosts.end());
  }
  return hosts;
}

// At most as many as the reservation needs, sorted by name. `queue` may be null.
std::vector<std::string> best_hosts(const Tables& tables, const Reservation& wanted,
                                    const Queue* queue, const Reservations& others) {
  const std::optional<std::set<std::string>> contested = contested_hosts(tables, wanted, others);
  if (!contested) return {};
  const HostNames of_queue =
      HostNames::parse(queue == nullptr ? "" : queue->hosts).value_or(HostNames());
  const std::set<std::string> shared = shared_hosts(tables, wanted, others);
  const std::set<std::string> listed(wanted.hosts.begin(), wanted.hosts.end());
  const int64_t start_ms = std::max(Timetable(wanted).next(tables.now_ms).start_ms, tables.now_ms);
  std::vector<std::tuple<bool, bool, int64_t, uint64_t, uint32_t, std::string>> ranked;
  each_possible_host(tables, [&](const HostAttrs& host, std::string_view /*location*/) {
    const std::string& name = host.name;
    spend_on_search(tables, of_queue.search_work());
    if (!is_in_service(tables, name) || host.cpus < wanted.cpus || contested->count(name) != 0 ||
        (!of_queue.empty() && !of_queue.contains(name))) {
      return Look::kUnsuitable;
    }
    const Pool* const pool = tables.policies.pool_of_host(name);
    ranked.emplace_back(listed.count(name) == 0, shared.count(name) != 0,
                        std::max(busy_until_ms(tables, name), start_ms),
                        pool == nullptr ? 0 : pool->price_micros, tables.host_weights.of(name),
                        name);
    return Look::kSuitable;
  });
  std::sort(ranked.begin(), ranked.end());
  ranked.resize(std::min<size_t>(ranked.size(), wanted.host_count));
  std::vector<std::string> hosts;
  hosts.reserve(ranked.size());
  for (auto& host : ranked) hosts.push_back(std::move(std::get<std::string>(host)));
  std::sort(hosts.begin(), hosts.end());
  return hosts;
}

Result choose(const Tables& tables, const Queue* queue, const Reservations& others,
              Reservation* wanted) {
  if (wanted->host_count == 0) return refuse(code::kHostsFromWithoutCount());
  if (wanted->all_hosts) return refuse(code::kHostCountWithAllHosts());
  if (!wanted->hosts_from.empty() && queue == nullptr) {
    return refuse(code::kReservationQueueNotFound(wanted->hosts_from));
  }
  if (Result r = check_reservation_terms(tables, *wanted); r.status) return r;
  wanted->hosts = best_hosts(tables, *wanted, queue, others);
  if (wanted->hosts.size() == wanted->host_count) return {};
  return refuse(code::kTooFewHostsToReserve(wanted->host_count, wanted->hosts.size()));
}

bool asks_for_a_choice(const Reservation& reservation) {
  return reservation.host_count != 0 || !reservation.hosts_from.empty();
}

}  // namespace

bool changes_choice_of_hosts(const Reservation& old, const Reservation& wanted) {
  constexpr uint32_t kChangesOfHosts =
      bit_of(ReservationChange::hosts) | bit_of(ReservationChange::cpus) |
      bit_of(ReservationChange::start_ms) | bit_of(ReservationChange::end_ms) |
      bit_of(ReservationChange::all_hosts) | bit_of(ReservationChange::repeat) |
      bit_of(ReservationChange::time_zone) | bit_of(ReservationChange::host_count) |
      bit_of(ReservationChange::hosts_from);
  return (reservation_changes(old, wanted) & kChangesOfHosts) != 0;
}

Result choose_reserved_hosts(const Tables& tables, Reservation* wanted) {
  if (!asks_for_a_choice(*wanted)) return {};
  return choose(tables, stored_queue(tables, wanted->hosts_from), stored_reservations(tables),
                wanted);
}

Result choose_reserved_hosts(const Tables& tables, const ConfigChange& change,
                             std::optional<ConfigChange>* with_hosts) {
  const std::vector<Reservation>& given = change.put.reservations;
  if (std::none_of(given.begin(), given.end(), asks_for_a_choice)) return {};
  Configuration& put = with_hosts->emplace(change).put;
  Reservations others = stored_reservations(tables);
  for (const Reservation& removed : change.remove.reservations) others.erase(removed.name);
  for (Reservation& one : put.reservations) {
    const Reservation*& stored = others[one.name];
    if (asks_for_a_choice(one) && one.hosts.empty() && stored != nullptr) one.hosts = stored->hosts;
    stored = &one;
  }
  for (Reservation& one : put.reservations) {
    const auto old = tables.reservations.find(one.name);
    if (!asks_for_a_choice(one) ||
        (old != tables.reservations.end() && !changes_choice_of_hosts(old->second, one))) {
      continue;
    }
    const Queue* queue = stored_queue(tables, one.hosts_from);
    for (const Queue& added : put.queues) queue = added.name == one.hosts_from ? &added : queue;
    if (Result r = choose(tables, queue, others, &one); r.status) return r;
  }
  return {};
}

void replace_reserved_hosts(ApplyContext& context) {
  Tables& tables = context.tables;
  const auto works = [&tables](const std::string& host) {
    tables.count_progress();
    return is_in_service(tables, host);
  };
  for (auto& [name, reservation] : tables.reservations) {
    const std::vector<std::string>& old = reservation.hosts;
    const Queue* const queue = stored_queue(tables, reservation.hosts_from);
    if (reservation.host_count == 0 || reservation.maintenance ||
        (queue == nullptr && !reservation.hosts_from.empty()) ||
        std::all_of(old.begin(), old.end(), works)) {
      continue;
    }
    std::vector<std::string> hosts =
        best_hosts(tables, reservation, queue, stored_reservations(tables));
    if (tables.work.is_spent()) return;
    // A host without a replacement stays, because it may return.
    const std::set<std::string> found(hosts.begin(), hosts.end());
    for (const std::string& host : old) {
      if (hosts.size() < old.size() && found.count(host) == 0) hosts.push_back(host);
    }
    std::sort(hosts.begin(), hosts.end());
    if (hosts == old) continue;
    reservation.hosts = std::move(hosts);
    context.touch(reservation);
  }
}

}  // namespace xce::state
