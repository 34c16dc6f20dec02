#include "e2e/sim/planning/reason_checks.h"

#include <string>
#include <string_view>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "e2e/sim/planning/reservations.h"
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
  return now.may_take_room(other) && (now.site.order.backfill == SiteOrder::kNone ||
                                      (job.usable_hosts & other.usable_hosts).any());
}

// Whether the job has free room, but its limits cover none of it.
bool is_limited_on_free_room(const Situation& now, const Waiter& job) {
  const std::vector<Placement> all = placements(now.world, job);
  return !all.empty() && absl::c_none_of(all, [&](const Placement& placement) {
    return now.rules.broken_limit(now.world, job, placement, -10).empty();
  });
}

// A job with tasks can wait for room on fewer hosts. Its reason must say so, unless they are reserved.
bool waits_for_fewer_hosts(const Situation& now, const Waiter& job) {
  const auto is_covered = [&](const Placement& placement) {
    return now.rules.broken_limit(now.world, job, placement, 10).empty();
  };
  const auto lacks_only_reserved = [&](const World& world) {
    return absl::c_none_of(placements(world, job), is_covered) &&
           absl::c_any_of(placements(world.without_reservations(), job), is_covered);
  };
  return dealt_count_of(job.spec()) != 0 && !job.is_limited &&
         ((job.job->why == Why::kReservation &&
           (lacks_only_reserved(now.world) || lacks_only_reserved(now.world.without_tenants()))) ||
          absl::StrContains(job.job->reason.text(), "its limits allow at most")) &&
         is_limited_on_free_room(now, job);
}

// The queue that the latest start in its reason is about.
const Waiter* in_own_queue(const Situation& now, JobId id) {
  const Waiter* const first = now.waiter(id);
  const auto own = absl::c_find_if(now.line, [first](const Waiter& job) {
    return first != nullptr && job.job == first->job && job.queue->name == job.spec().queue;
  });
  return own == now.line.end() ? nullptr : &*own;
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
    case Why::kArrayLimit:
      return job.may_be_limited || job.usable_hosts.none() || is_limited_on_free_room(now, job);
    case Why::kLicense: return !has_licenses(now.world, job);
    case Why::kNoHost: return earliest_start_ms(now.world.without_tenants(), job) == kNoTime;
    case Why::kReservation:
      if (job.spec().options->reservation.empty() &&
          absl::c_all_of(now.with_pool.machines, [&](const Machine* host) {
            return unreserved_cpus(now.with_pool, job, *host, kNoTime) == host->cpus;
          }))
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
      is_explained = is_explained || !waiter.is_examined || has_true_reason(now, waiter);
    }
    if (is_in_line && !is_explained && !job->reason.empty())
      findings->push_back(
          {"false reason", absl::StrCat("job ", job->id, ": ", job->reason.text())});
  }
}

void LatestStarts::drop_overtaken(const Situation& now) {
  for (auto it = promised_.begin(); it != promised_.end();) {
    const auto& [id, promised] = *it++;
    const Waiter* const job = in_own_queue(now, id);
    const auto is_overtaken = [&, &ahead = promised.ahead](const Waiter& own) {
      if (own.job != job->job || &own > job) return false;
      const auto known = ahead.find(own.queue->name);
      return known == ahead.end() || absl::c_any_of(now.line, [&](const Waiter& other) {
               return &other < &own && other.usable_hosts.any() &&
                      known->second.count({other.id, other.queue->name}) == 0;
             });
    };
    // A guarantee puts the job ahead of an overdue one, but not of that job's part of a limit.
    const auto keeps_limit = [&](const Waiter& other) {
      return &other > job && other.job != job->job && now.rules.has_guarantee(*job) &&
             now.is_maybe_overdue(other) && now.rules.share_a_limit(other, *job);
    };
    // The line does not show whose guarantee the room that is being made has used up.
    if (job == nullptr || absl::c_any_of(now.line, is_overtaken) ||
        now.exempts(Exemption::kGuarantee,
                    now.has_leaving_jobs() && now.rules.has_guarantee(*job)) ||
        now.exempts(Exemption::kKeptLimit, absl::c_any_of(now.line, keeps_limit)))
      promised_.erase(JobId{id});
  }
}

void LatestStarts::on_settled(const Situation& now, Findings* findings) {
  constexpr std::string_view kBefore = "starts by ";
  constexpr int64_t kMinuteMs = 60'000, kDayMs = 86'400'000;
  drop_overtaken(now);
  for (const auto& [id, promised] : promised_)
    if (promised.time_ms <= now.world.time_ms)
      findings->push_back({"starts after its latest time", absl::StrCat("job ", id)});
  Entries ahead;
  std::map<JobId, Promised> next_by_job;
  for (const Waiter& job : now.line) {
    Promised& next = next_by_job[job.id];
    const std::string& text = job.job->reason.text();
    const size_t at = text.find(kBefore);
    if (at != std::string::npos) next.ahead[job.queue->name] = ahead;
    const std::string clock = at == std::string::npos ? "" : text.substr(at + kBefore.size());
    if (clock.size() > 3 && clock[2] == ':' && &job == in_own_queue(now, job.id)) {
      next.time_ms = now.world.time_ms / kDayMs * kDayMs +
                     (std::stoll(clock) * 60 + std::stoll(clock.substr(3))) * kMinuteMs;
      promised_.try_emplace(job.id, next);
    }
    ahead.emplace(job.id, job.queue->name);
  }
}

}  // namespace xce::planning
