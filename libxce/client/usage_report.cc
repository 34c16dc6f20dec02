#include "libxce/client/usage_report.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "libxce/client/context.h"
#include "libxce/client/operations.h"
#include "model/codes/client.h"
#include "model/codes/service.h"
#include "model/report/job_usage.h"
#include "xce/errnox.h"

namespace xce::client {
namespace {

constexpr size_t kMaxReportedJobs = 5'000'000;  // per listing

// The controllers can filter by one name.
std::string sole_name(const std::vector<std::string>& names) {
  return names.size() == 1 ? names[0] : "";
}

int each_reported_job(xcecli_ctx_t ctx, decltype(&jobs) list, JobFilter filter,
                      const std::function<void(const Job&)>& each) {
  for (size_t count = 0; count < kMaxReportedJobs;) {
    JobPage page;
    if (const int rc = list(ctx, filter, &page, false); rc < 0) return rc;
    for (const Job& one : page.jobs) each(one);
    if (page.next_after_id == 0) return 0;
    filter.after_id = page.next_after_id;
    count += std::max<size_t>(page.jobs.size(), 1);
  }
  return refuse(-E_XCE_INVALID, code::kReportHistoryTooLong(kMaxReportedJobs));
}

// Sets the page's period to real times that are not in the future.
int read_ledger_period(xcecli_ctx_t ctx, const report::Query& query, int64_t now_ms,
                       LedgerPage* page) {
  LedgerQuery asked;
  asked.since_ms = query.period.since_ms;
  asked.until_ms = report::means_present(query.period.until_ms, now_ms) ? 0 : query.period.until_ms;
  asked.user = sole_name(query.users);
  asked.queue = sole_name(query.queues);
  if (const int rc = ledger(ctx, asked, page); rc < 0) return rc;
  if (asked.since_ms == 0) page->since_ms = 0;
  page->until_ms = asked.until_ms == 0 ? page->now_ms : std::min(page->until_ms, page->now_ms);
  return 0;
}

}  // namespace

int usage_of_jobs(xcecli_ctx_t ctx, const report::Query& query, int64_t ended_before_ms,
                  const std::function<void(const LedgerRow&)>& each,
                  std::vector<CodedText>* notices) {
  std::vector<Queue> all_queues;
  if (const int rc = queues(ctx, &all_queues); rc < 0) return rc;
  std::map<std::string, BillingWeights> weights;
  for (const Queue& queue : all_queues) {
    weights[queue.name] = BillingWeights::parse(queue.billing_weights).value_or(BillingWeights());
  }
  std::set<JobId> alive, incomplete;
  const auto add = [&](const Job& one) {
    // A job that ends between the two listings is in both.
    if (one.spec.step != nullptr || alive.count(one.id) != 0) return;
    if (!is_ended(one.state) && (one.starts != 0 || one.start_ms != 0)) alive.insert(one.id);
    if (report::lacks_attempts(one, query.period)) incomplete.insert(one.id);
    for (const LedgerRow& row :
         report::usage_of_attempts(one, weights[one.spec.queue], query.period, ended_before_ms)) {
      each(row);
    }
  };
  JobFilter filter;
  filter.steps = Steps::kNone;
  filter.user = sole_name(query.users);
  filter.queue = sole_name(query.queues);
  filter.tags = query.tags;
  filter.submitted_until_ms = query.period.until_ms;
  filter.states = kAliveStates;
  if (const int rc = each_reported_job(ctx, jobs, filter, add); rc < 0) return rc;
  filter.states = 0;
  filter.since_ms = query.period.since_ms;
  if (const int rc = each_reported_job(ctx, history, filter, add); rc < 0) return rc;
  if (!incomplete.empty()) {
    notices->push_back(code::kReportLacksAttempts(incomplete.size(), *incomplete.begin()));
  }
  return 0;
}

int usage_report(xcecli_ctx_t ctx, const report::Query& query, int64_t now_ms,
                 report::Report* out) {
  std::vector<Policy> accounts;
  if (const int rc = policies(ctx, &accounts); rc < 0) return rc;
  report::Builder builder(query, report::AccountTree(accounts));
  report::Period covered{query.period.since_ms, std::min(query.period.until_ms, now_ms)};
  if (covered.since_ms >= covered.until_ms) {
    *out = builder.finish(query.period, now_ms);
    return 0;
  }

  std::vector<CodedText> notices;
  const auto add = [&builder](const LedgerRow& row) { builder.add(row); };
  if (!query.tags.empty()) {  // which the ledger does not know
    report::Query so_far = query;
    so_far.period = covered;
    if (const int rc = usage_of_jobs(ctx, so_far, 0, add, &notices); rc < 0) return rc;
    *out = builder.finish(covered, now_ms);
    out->notices.insert(out->notices.end(), notices.begin(), notices.end());
    return 0;
  }

  LedgerPage page;
  if (const int rc = read_ledger_period(ctx, query, now_ms, &page); rc < 0) return rc;
  covered = {page.since_ms, page.until_ms};
  now_ms = std::min(now_ms, page.now_ms);
  for (const LedgerRow& row : page.rows) builder.add(row);

  report::Query before = query;
  before.period = covered;
  before.period.until_ms = std::min(covered.until_ms, page.began_ms);
  if (before.period.since_ms < before.period.until_ms) {
    notices.push_back(code::kReportFromHistory(report::utc_text(before.period.until_ms)));
    const int rc = usage_of_jobs(ctx, before, page.began_ms, add, &notices);
    if (rc < 0) return rc;
  }
  *out = builder.finish(covered, now_ms);
  out->notices.insert(out->notices.end(), notices.begin(), notices.end());
  return 0;
}

}  // namespace xce::client
