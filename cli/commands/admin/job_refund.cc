#include "cli/commands/admin/job_refund.h"

#include <algorithm>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/commands/jobs/job_selection.h"
#include "common/base/status_macros.h"
#include "frontend/session/terminal.h"
#include "frontend/text/labels.h"
#include "libxce/client/corrections.h"
#include "model/report/job_usage.h"
#include "model/report/report.h"
#include "model/types/attempts.h"
#include "model/types/gpu_fractions.h"

namespace xce::cli {
namespace {

constexpr report::Period kWholeHistory = {0, INT64_MAX};

// Why the job cannot be part of one correction with `first`, or "".
std::string obstacle_to_refund(const Job& job, const Job& first) {
  const auto payer = [](const JobSpec& spec) {
    return std::tie(spec.account.get(), spec.queue, spec.options->qos);
  };
  if (!is_ended(job.state)) return "it has not ended";
  if (job.spec.step != nullptr) return "it is a step, whose job is charged";
  if (payer(job.spec) != payer(first.spec))
    return "its account, queue or QOS differs from that of other tasks; refund it separately";
  if (report::lacks_attempts(job, kWholeHistory))
    return "its record no longer has all attempts; give the amounts instead";
  if (fraction_ppm_in(job.spec.gres) != 0 || shards_in(job.spec.gres) != 0)
    return "it used a fraction of a GPU; give the amounts instead";
  return "";
}

absl::StatusOr<BillingWeights> weights_of_queue(Session& session, const std::string& name) {
  ASSIGN_OR_RETURN(const auto queues,
                   session.read<std::vector<Queue>>("cannot list queues", client::queues));
  for (const Queue& queue : queues) {
    if (queue.name == name) return BillingWeights::parse(queue.billing_weights);
  }
  return absl::FailedPreconditionError(
      absl::StrCat("queue ", name, " and its billing weights are gone; give the amounts instead"));
}

std::string key_of_refund(bool is_array, JobId id) {
  return absl::StrCat(is_array ? "array " : "job ", id);
}

// An array and its tasks have different keys, so the controllers would credit both.
absl::Status check_no_overlapping_refund(Session& session, const Resolved& named,
                                         const std::vector<Job>& jobs) {
  if (jobs[0].array_id == 0) return absl::OkStatus();
  std::set<std::string> keys;
  for (const Job& job : jobs)
    keys.insert(named.array ? key_of_refund(false, job.id) : key_of_refund(true, job.array_id));
  client::CorrectionFilter filter;
  filter.user = jobs[0].spec.user;
  const auto read = [&filter](xcecli_ctx_t ctx, std::vector<LedgerCorrection>* out) {
    return client::corrections(ctx, filter, out);
  };
  ASSIGN_OR_RETURN(const auto made,
                   session.read<std::vector<LedgerCorrection>>("cannot list corrections", read));
  for (const LedgerCorrection& earlier : made) {
    if (keys.count(earlier.key) == 0) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "cannot refund job ", named.text, ": correction ", earlier.number, " has refunded ",
        named.array ? "one of its tasks; refund the others separately" : "its whole array"));
  }
  return absl::OkStatus();
}

// The ledger keeps the boundaries of days for longer than those of hours.
void set_days_of_runs(const std::vector<Job>& jobs, LedgerCorrection* refund) {
  constexpr int64_t kDayMs = 86'400'000;
  int64_t first_ms = INT64_MAX;
  int64_t last_ms = 0;
  for (const Job& job : jobs) {
    for (const Attempt& attempt : attempts_of(job)) {
      if (attempt.start_ms == 0) continue;
      first_ms = std::min(first_ms, attempt.start_ms);
      last_ms = std::max(last_ms, attempt.end_ms);
    }
  }
  refund->since_ms = first_ms / kDayMs * kDayMs;
  refund->until_ms = (last_ms / kDayMs + 1) * kDayMs;
}

}  // namespace

absl::StatusOr<LedgerCorrection> refund_of_job(Session& session, const JobRef& ref) {
  ASSIGN_OR_RETURN(const auto named, resolve_all(session, {ref}));
  if (named.size() != 1) return absl::InvalidArgumentError("--job takes one job, task or array");
  ASSIGN_OR_RETURN(const auto jobs, records_of(session, named, JobFilter(), Causes()));
  if (jobs.empty()) return no_such_job(named[0].text);
  RETURN_IF_ERROR(check_no_overlapping_refund(session, named[0], jobs));
  const JobSpec& spec = jobs[0].spec;
  ASSIGN_OR_RETURN(const BillingWeights weights, weights_of_queue(session, spec.queue));
  std::vector<TimeUsed> used;
  for (const Job& job : jobs) {
    if (const std::string why = obstacle_to_refund(job, jobs[0]); !why.empty())
      return absl::FailedPreconditionError(
          absl::StrCat("cannot refund job ", id_of(job), ": ", why));
    for (const LedgerRow& row : report::usage_of_attempts(job, weights, kWholeHistory, 0)) {
      for (const TimeUsed& more : row.used) report::add_seconds(more, &used);
    }
  }
  LedgerCorrection refund;
  for (const TimeUsed& one : used) {
    if (one.seconds != 0)
      refund.changes.push_back({one.resource, -static_cast<int64_t>(one.seconds)});
  }
  if (refund.changes.empty())
    return absl::FailedPreconditionError("job " + named[0].text + " has no run time to refund");
  if (spec.exclusive || spec.options->exclusive_racks)
    complain(
        "the refund covers what the job was allocated, but not the rest of its hosts or racks");
  refund.account = spec.account.get();
  refund.user = spec.user;
  refund.queue = spec.queue;
  refund.qos = spec.options->qos;
  refund.key = key_of_refund(named[0].array, named[0].id);
  set_days_of_runs(jobs, &refund);
  return refund;
}

}  // namespace xce::cli
