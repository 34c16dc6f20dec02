#include "e2e/sim/planning/reason_checks.h"

#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "model/codes/code.h"
#include "model/codes/scheduler.h"

namespace xce::planning {
namespace {

// Whether `other` can be what the job waits behind.
bool is_in_the_way(const Situation& now, const Waiter& job, const Waiter& other) {
  // The job loses its place if room is made for an earlier one that uses up their guarantee.
  if (&other > &job && !now.has_leaving_jobs() && !now.rules.has_guarantee(job)) return false;
  const auto is_worded = [&](code::Code<1> wording) {  // all three have one code
    return absl::StartsWith(job.job->reason.text(),
                            wording(job.job->reason.arguments().at(0)).text());
  };
  if (is_worded(code::kLimitKeptForJob)) return now.rules.share_a_limit(job, other);
  if (is_worded(code::kLicensesKeptForJob)) return job.licenses() != 0 && other.licenses() != 0;
  return other.competes() && (now.site.order.backfill == SiteOrder::kNone ||
                              absl::c_any_of(job.usable_hosts, [&](const std::string& host) {
                                return other.usable_hosts.count(host) != 0;
                              }));
}

// A job with tasks can wait for room on fewer hosts. Its reason must say so.
bool waits_for_fewer_hosts(const Situation& now, const Waiter& job) {
  return job.spec().options->tasks != 0 && !job.is_limited &&
         absl::StrContains(job.job->reason.text(), "its limits allow at most") &&
         absl::c_none_of(placements(now.world, job), [&](const Placement& placement) {
           return now.rules.broken_limit(now.world, job, placement, -10).empty();
         });
}

}  // namespace

bool has_true_reason(const Situation& now, const Waiter& job) {
  const CodedText& reason = job.job->reason;
  const std::string& code = reason.code();
  if (code == "waiting_behind_job") {
    const Job* const named = now.state.job(std::stoull(std::string(argument_of(reason, "job"))));
    return absl::c_any_of(now.line, [&](const Waiter& other) {
      return other.job == named && is_in_the_way(now, job, other);
    });
  }
  switch (job.job->why) {
    case Why::kQueueLimit:
    case Why::kAccountLimit:
    case Why::kQosLimit:
    case Why::kArrayLimit: return job.may_be_limited || job.usable_hosts.empty();
    case Why::kLicense: return !has_licenses(now.world, job);
    case Why::kNoHost: return earliest_start_ms(now.world.without_tenants(), job) == kNoTime;
    case Why::kReservation:
      if (job.spec().options->reservation.empty() &&
          placements(now.with_pool.without_tenants(), job).size() ==
              placements(now.with_pool.without_tenants().without_reservations(), job).size() &&
          job.spec().user == "bob")
        return false;
      [[fallthrough]];
    case Why::kResources:
    case Why::kPriority:
      return placements(now.world, job).empty() || now.has_leaving_jobs() ||
             code == "starting_hosts" || waits_for_fewer_hosts(now, job);
    default: return false;
  }
}

void check_reasons(const Situation& now, Findings* findings) {
  for (const Job* const job : now.pending) {
    if (job->reason.empty()) findings->push_back({"no reason", absl::StrCat("job ", job->id)});
    bool is_in_line = false, is_explained = false;
    for (const Waiter& waiter : now.line) {
      if (waiter.job != job) continue;
      is_in_line = true;
      is_explained = is_explained || has_true_reason(now, waiter);
    }
    if (is_in_line && !is_explained && !job->reason.empty())
      findings->push_back(
          {"false reason", absl::StrCat("job ", job->id, ": ", job->reason.text())});
  }
}

}  // namespace xce::planning
