#include "e2e/sim/planning/order_checks.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace xce::planning {
namespace {

// In the manual's order. The smaller one goes first.
struct Place {
  bool is_outside_reservations = true;
  std::optional<int64_t> claim;  // empty if it depends on the job's hosts or on an overdue job
  int64_t queue = 0;
  std::tuple<int64_t, int64_t, int64_t> priorities;  // that weights replace
  std::tuple<JobId, bool, JobId> arrival;
};

const Qos* qos_named(const Situation& now, const std::string& name) {
  const auto found = now.state.policies().find("qos " + name);
  return found == now.state.policies().end() ? nullptr : &found->second.qos;
}

std::optional<int64_t> negated_claim_depth(const Situation& now, const Waiter& job) {
  if (!now.rules.has_guarantee(job)) return 0;
  const uint64_t least_ppm = now.least_size_ppm(job);
  const Association* const claim = now.rules.claim_of(now.world, job, least_ppm);
  if (claim == nullptr) return 0;
  if (least_ppm == 0 || now.has_pool || claim != now.sure_claim(job)) return std::nullopt;
  const std::vector<const Association*> upwards = now.rules.accounts_of(job);
  return absl::c_find(upwards, claim) - upwards.end();
}

Place place_of(const Situation& now, const Waiter& job) {
  const JobSpec& spec = job.spec();
  const Qos* const qos = qos_named(now, spec.options->qos);
  int64_t qos_priority = qos == nullptr ? 0 : qos->priority;
  // In a site, no QOS that preempts is preempted itself.
  const bool preempts = qos != nullptr && !qos->preempts.empty();
  for (size_t i = 0; preempts && i < qos->preempts.size(); ++i) {
    qos_priority = std::max<int64_t>(qos_priority, qos_named(now, qos->preempts[i])->priority);
  }
  const JobId behind = job.job->attempts->behind_job;
  return {spec.options->reservation.empty(),
          negated_claim_depth(now, job),
          -int64_t{job.queue->priority},
          {-qos_priority, preempts ? -1 : 0, -int64_t{spec.priority}},
          {behind != 0 ? behind : job.id, behind != 0, job.id}};
}

bool is_misplaced(const Situation& now, const Place& first, const Place& second, bool same_owner) {
  if (first.is_outside_reservations != second.is_outside_reservations) {
    return first.is_outside_reservations;
  }
  if (now.exempts("a job's place depends on what it counts against a guarantee",
                  !first.claim || !second.claim)) {
    return false;
  }
  if (first.claim != second.claim) return first.claim > second.claim;
  if (first.queue != second.queue) return first.queue > second.queue;
  const SiteOrder& order = now.site.order;
  if (order.has_weights()) return false;  // check_line() compares the sums
  if (first.priorities != second.priorities) return first.priorities > second.priorities;
  const bool has_more_rules = (order.fair_share && !same_owner) || order.smallest_first;
  return !now.exempts("fair share or size orders two jobs", has_more_rules) &&
         first.arrival > second.arrival;
}

}  // namespace

void check_order(const Situation& now, Findings* findings) {
  std::vector<Place> places;
  for (const Waiter& job : now.line) {
    const Place place = place_of(now, job);
    for (size_t i = 0; i < places.size(); ++i) {
      const Waiter& before = now.line[i];
      const bool same_owner =
          before.spec().user == job.spec().user && before.spec().account == job.spec().account;
      if (!is_misplaced(now, places[i], place, same_owner)) continue;
      findings->push_back({"wrong order", absl::StrCat("job ", before.id, " before job ", job.id)});
      return;
    }
    places.push_back(place);
  }
}

}  // namespace xce::planning
