#include "e2e/sim/planning/conservative_checks.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "e2e/sim/planning/reservations.h"

namespace xce::planning {
namespace {

constexpr size_t kPlannedJobs = 100;

template <typename Predicate>
Places those_of(const Places& places, const Predicate& is_wanted) {
  Places some;
  absl::c_copy_if(places, std::back_inserter(some), is_wanted);
  return some;
}

int64_t start_of(const Places& own) {
  int64_t start_ms = kNoTime;
  for (const SetAside& place : own) start_ms = std::min(start_ms, place.start_ms);
  return start_ms;
}

World only_on(const Places& places, World world) {
  for (const Machine* const host : world.machines) {
    const auto is_there = [host](const SetAside& one) { return one.share.host == host->name; };
    world.avoided[host->number] = absl::c_none_of(places, is_there);
  }
  return world;
}

class PlanCheck {
 public:
  PlanCheck(const Situation& now, const Places& places, const Tenant& started, Findings* findings)
      : now_(now), places_(places), started_(started), findings_(*findings) {}

  void run() {
    for (const Waiter& job : now_.line) {
      if (job.job == started_.job && job.queue == started_.queue) return;
      for (JobId id = job.id; id < job.job->id + job.job->tasks; ++id) {
        if (planned_ == kPlannedJobs) return;
        const Places own = those_of(places_, [&](const SetAside& place) {
          return place.job == id && place.queue == job.queue->name;
        });
        const bool is_checked = job.job != started_.job && check(job, id, own);
        ahead_.insert(ahead_.end(), own.begin(), own.end());
        planned_ += own.empty() ? 0 : 1;
        if (start_of(own) == kNoTime && job.competes()) without_time_.push_back(&job);
        if (!own.empty()) with_place_.push_back(&job);
        // The job's further tasks have the same cause to wait.
        if (own.empty() || (is_checked && start_of(own) == kNoTime)) break;
      }
    }
  }

 private:
  // False: a rule exempts the job.
  bool check(const Waiter& job, JobId id, const Places& own) {
    const auto is_firm = [id](const SetAside& place) { return place.job == id && place.is_firm; };
    if (job.usable_hosts.none() || (own.empty() && is_skipped(job)) ||
        now_.exempts(Exemption::kRoomIsMade, absl::c_any_of(places_, is_firm))) {
      return false;
    }
    const int64_t start_ms = start_of(own);
    const std::string who = absl::StrCat("job ", started_.id, " passes job ", id);
    if (start_ms != kNoTime &&
        !now_.exempts(Exemption::kBehindReservation, misses_window(job, start_ms)) &&
        !keeps_place(job, own, after_start())) {
      const bool had_room = keeps_place(job, own, now_.world);
      findings_.push_back({had_room ? "delays the conservative plan" : "a place has no room", who});
    }
    if (is_skipped(job) || now_.exempts(Exemption::kKeptLimit, may_wait_for_others(job)))
      return false;
    if (has_place_before(start_ms, job, id)) {
      findings_.push_back({"a place of the conservative plan is late", who});
    }
    return true;
  }

  // A job keeps its promise even if its reservation ends before that time.
  bool misses_window(const Waiter& job, int64_t start_ms) const {
    const Reservation* const named = named_reservation(now_.world, job);
    return named != nullptr && !is_in_force(*named, start_ms, start_ms + 1);
  }

  // See check_promises() for a job that outwaits its limit.
  bool is_skipped(const Waiter& job) const {
    const World idle = now_.world.without_tenants().without_reservations();
    const auto is_covered = [&](const Placement& hosts) {
      return now_.rules.covers(now_.world, job, hosts);
    };
    return job.is_limited ||
           (job.may_be_limited && absl::c_none_of(placements(idle, job), is_covered));
  }

  bool may_wait_for_others(const Waiter& job) const {
    const auto shares_a_limit = [&](const Waiter* other) {
      return now_.rules.share_a_limit(*other, job);
    };
    const auto keeps_licenses = [&](const Waiter* other) {
      return job.licenses() != 0 && other->licenses() != 0;
    };
    const auto is_overdue = [&](const Waiter& other) {
      return &other != &job && (&other < &job || now_.rules.has_guarantee(job)) &&
             now_.is_maybe_overdue(other) && shares_a_limit(&other);
    };
    const auto is_rival = [&](JobId id) {
      const Waiter* const other = now_.waiter(id);
      return other != nullptr && (shares_a_limit(other) || keeps_licenses(other));
    };
    const auto is_booked = [&](const SetAside& place) {
      return place.is_firm && is_rival(place.job);
    };
    // A booking has no place until one of its hosts has joined.
    const auto boots_for_rival = [&](const auto& host) {
      const Instance& instance = host.second.instance_of_pool;
      return instance.starting() && instance.for_job != job.id && is_rival(instance.for_job);
    };
    return absl::c_any_of(with_place_, shares_a_limit) || absl::c_any_of(now_.line, is_overdue) ||
           absl::c_any_of(without_time_, keeps_licenses) || absl::c_any_of(places_, is_booked) ||
           absl::c_any_of(now_.state.hosts(), boots_for_rival);
  }

  World after_start() const {
    World after = now_.world;
    after.tenants.push_back(started_);
    after.tenants.back().end_ms =
        std::min(started_.end_ms, end_with_reservation_ms(after, started_));
    return after;
  }

  bool keeps_place(const Waiter& job, const Places& own, World world) const {
    const int64_t start_ms = start_of(own);
    const auto is_own = [&](const SetAside& place) { return place.start_ms == start_ms; };
    const Places first = those_of(own, is_own);
    world = only_on(first, std::move(world));
    for (Tenant& tenant : world.tenants) {
      for (const Places* const some : {&first, &ahead_}) {
        for (const SetAside& place : *some) {
          if (!absl::c_linear_search(place.victims, tenant.id)) continue;
          tenant.end_ms = std::min(tenant.end_ms, place.from_ms);
        }
      }
    }
    // The start ends the job's places in its other queues.
    const auto is_other = [&](const SetAside& place) {
      return place.job != own.front().job && place.job != started_.id;
    };
    return !placements_beside(world.at(start_ms), job, those_of(ahead_, is_other), Case::kBest)
                .empty();
  }

  bool has_place_before(int64_t start_ms, const Waiter& job, JobId id) const {
    const World& world = now_.world;
    Places others = those_of(places_, [](const SetAside& place) { return place.is_firm; });
    absl::c_copy_if(ahead_, std::back_inserter(others),
                    [id](const SetAside& place) { return !place.is_firm && place.job != id; });
    std::set<int64_t> times = times_of_ends(now_.world);
    for (const SetAside& place : others) times.insert(std::max(place.end_ms, now_.world.time_ms));
    const auto is_covered = [&](const Placement& hosts) {
      return now_.rules.covers(now_.world, job, hosts);
    };
    return std::any_of(times.begin(), times.lower_bound(start_ms), [&](int64_t time_ms) {
      return absl::c_any_of(placements_beside(world.at(time_ms), job, others, Case::kWorst),
                            is_covered);
    });
  }

  const Situation& now_;
  const Places& places_;
  const Tenant& started_;
  Findings& findings_;
  Places ahead_;
  size_t planned_ = 0;
  std::vector<const Waiter*> with_place_, without_time_;
};

}  // namespace

void check_conservative_plan(const Situation& now, const Places& places, const Tenant& started,
                             Findings* findings) {
  if (now.site.order.backfill == SiteOrder::kConservative &&
      !now.exempts(Exemption::kRoomIsMade, now.has_leaving_jobs())) {
    PlanCheck(now, places, started, findings).run();
  }
}

}  // namespace xce::planning
