#include "e2e/sim/planning/reservations.h"

#include <algorithm>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace xce::planning {
namespace {

// Whether the job, or the job of which this is a part, is only in these queues.
bool is_in_queues(const Request& request, const std::vector<std::string>& queues) {
  const Job& whole = request.whole != nullptr ? *request.whole : *request.job;
  return absl::c_linear_search(queues, request.queue->name) &&
         absl::c_all_of(whole.spec.options->parts, [&](const JobPart& part) {
           return part.queue.empty() || absl::c_linear_search(queues, part.queue);
         });
}

bool is_in_accounts(const World& world, const Request& request,
                    const std::vector<std::string>& accounts) {
  if (accounts.empty()) return false;
  for (std::string name = request.spec().account; !name.empty();
       name = world.policies->at(absl::StrCat("account ", name)).association.parent)
    if (absl::c_linear_search(accounts, name)) return true;
  return false;
}

// The reservation that a job names gives it no rights on the other hosts of an exclusive rack.
bool admits(const World& world, const Request& request, const Reservation& reservation,
            const Machine& host) {
  const Reservation* named = named_reservation(world, request);
  if (named != nullptr && !covers_host(*named, host.name)) named = nullptr;
  if (named == &reservation) return is_member(world, request, reservation);
  if (named != nullptr && named->maintenance) return true;
  return !reservation.maintenance &&
         ((named != nullptr && named->overlap) || is_member(world, request, reservation));
}

}  // namespace

// Sites repeat reservations only hourly.
int64_t shift_of_occurrence_ms(const Reservation& reservation, int64_t time_ms) {
  constexpr int64_t kHourMs = 3'600'000;
  if (reservation.repeat == Repetition::kNone || time_ms < reservation.end_ms) return 0;
  return ((time_ms - reservation.end_ms) / kHourMs + 1) * kHourMs;
}

bool is_in_force(const Reservation& reservation, int64_t from_ms, int64_t until_ms) {
  const int64_t shift_ms = shift_of_occurrence_ms(reservation, from_ms);
  return reservation.start_ms + shift_ms < until_ms && from_ms < reservation.end_ms + shift_ms;
}

bool covers_host(const Reservation& reservation, const std::string& host) {
  return reservation.all_hosts || absl::c_linear_search(reservation.hosts, host);
}

bool is_member(const World& world, const Request& request, const Reservation& reservation) {
  const std::string& user = request.spec().user;
  if (absl::c_linear_search(reservation.denied_users, user) ||
      is_in_accounts(world, request, reservation.denied_accounts))
    return false;
  if (reservation.users.empty() && reservation.queues.empty() && reservation.accounts.empty())
    return !reservation.denied_users.empty() || !reservation.denied_accounts.empty();
  return absl::c_linear_search(reservation.users, user) ||
         is_in_queues(request, reservation.queues) ||
         is_in_accounts(world, request, reservation.accounts);
}

const Reservation* named_reservation(const World& world, const Request& request) {
  const auto found = absl::c_find_if(world.reservations, [&](const Reservation* one) {
    return one->name == request.spec().options->reservation;
  });
  return found == world.reservations.end() ? nullptr : *found;
}

int64_t end_with_reservation_ms(const World& world, const Request& request) {
  const Reservation* const named = named_reservation(world, request);
  if (named == nullptr) return kNoTime;
  return plus(named->end_ms + shift_of_occurrence_ms(*named, world.time_ms), request.grace_ms());
}

bool is_in_named_reservation(const World& world, const Request& request, const std::string& host) {
  if (request.spec().options->reservation.empty()) return true;
  const Reservation* const named = named_reservation(world, request);
  return named != nullptr && covers_host(*named, host) &&
         is_in_force(*named, world.time_ms, world.time_ms + 1);
}

uint32_t unreserved_cpus(const World& world, const Request& request, const Machine& host,
                         int64_t end_ms) {
  int64_t cpus = host.cpus;
  for (const Reservation* const reservation : world.reservations) {
    if (!covers_host(*reservation, host.name) ||
        !is_in_force(*reservation, world.time_ms, end_ms) ||
        admits(world, request, *reservation, host))
      continue;
    if (reservation->cpus == 0) return 0;
    int64_t left = int64_t{host.cpus} - reservation->cpus;
    for (const Tenant& tenant : world.tenants)
      for (const Alloc& alloc : tenant.placement)
        if (alloc.host == host.name && !admits(world, tenant, *reservation, host))
          left -= alloc.cpus;
    cpus = std::min(cpus, left);
  }
  return static_cast<uint32_t>(std::max<int64_t>(cpus, 0));
}

}  // namespace xce::planning
