#include "libxce/client/site_reports.h"

#include <algorithm>
#include <utility>

#include "libxce/client/operations.h"
#include "model/codes/client.h"
#include "model/codes/ledger.h"

namespace xce::client {

int site_report(xcecli_ctx_t ctx, const report::SiteQuery& query, int64_t now_ms,
                report::SiteReport* out) {
  const report::Query& filter = query.filter;
  std::vector<Policy> accounts;
  if (const int rc = filter.accounts.empty() ? 0 : policies(ctx, &accounts); rc < 0) return rc;
  LedgerQuery asked = report::ledger_query_of(query, accounts);
  asked.since_ms = filter.period.since_ms;
  asked.until_ms =
      report::means_present(filter.period.until_ms, now_ms) ? 0 : filter.period.until_ms;
  LedgerPage page, of_hosts;
  if (const int rc = ledger(ctx, asked, &page); rc < 0) return rc;
  if (asked.since_ms >= page.now_ms) {
    page.since_ms = filter.period.since_ms;
    page.until_ms = filter.period.until_ms;
  }
  page.now_ms = std::min(page.now_ms, asked.until_ms == 0 ? filter.period.until_ms : now_ms);
  // The losses of hosts have no user, so they would not match a filtered report.
  if (asked.book == LedgerBook::kLosses && asked.accounts.empty() && asked.users.empty() &&
      asked.queues.empty()) {
    asked.book = LedgerBook::kHostLosses;
    asked.step_s = 0;
    if (const int rc = ledger(ctx, asked, &of_hosts); rc < 0) return rc;
  }
  *out = report::site_report_of(query, page, of_hosts.tallies);
  const report::AccountTree tree(accounts);
  for (const std::string& account : filter.accounts) {
    const auto has_it = [&account](const TallyRow& row) { return row.key.front() == account; };
    if (!tree.contains(account) && std::none_of(page.tallies.begin(), page.tallies.end(), has_it))
      out->notices.push_back(code::kReportAccountUnknown(account));
  }
  return 0;
}

int host_history(xcecli_ctx_t ctx, const HostHistoryQuery& query, HostHistory* out) {
  constexpr size_t kMaxNotices = 10;
  LedgerQuery asked{query.period.since_ms, query.period.until_ms};
  asked.book = LedgerBook::kHostPeriods;
  asked.hosts = query.hosts;
  asked.only_outages = query.only_outages;
  LedgerPage page;
  if (const int rc = ledger(ctx, asked, &page); rc < 0) return rc;
  out->periods = std::move(page.periods);
  out->notices.clear();
  if (page.recorded_since_ms > asked.since_ms)
    out->notices.push_back(code::kHostHistoryIncomplete(report::utc_text(page.recorded_since_ms)));
  for (const HostPeriod& period : out->periods) {
    if (period.earlier_deleted && period.start_ms > asked.since_ms &&
        out->notices.size() < kMaxNotices)
      out->notices.push_back(
          code::kHostHistoryShortened(period.host, report::utc_text(period.start_ms)));
  }
  return 0;
}

}  // namespace xce::client
