// Adds up rows of the usage ledger, for every front end. See docs/admin/reports.md. PURE.
#ifndef XCE_MODEL_REPORT_REPORT_H_
#define XCE_MODEL_REPORT_REPORT_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "model/report/account_tree.h"
#include "model/report/period.h"
#include "model/types/coded_text.h"
#include "model/types/ledger.h"

namespace xce::report {

inline constexpr char kGpuTypePrefix[] = "gres/gpu:";

struct Options {  // as typed; lists have commas
  PeriodOptions period;
  std::string by, account, user, queue, tag;
};

struct Query {
  Period period;
  bool by_account = true, by_user = true, by_queue = false;
  std::vector<std::string> accounts, users, queues;  // empty: all
  std::vector<std::string> tags;                     // that a job must all have
};

// Errors are InvalidArgument, with a code.
absl::StatusOr<Query> parse_query(const Options& options, int64_t now_ms);

// Whether the query's filters accept the row. An account includes its sub-accounts.
bool selects(const Query& query, const AccountTree& tree, const LedgerRow& row);

struct Row : LedgerRow {       // names that the report is not grouped by are empty
  bool account_total = false;  // of the account and its sub-accounts
  std::string parent;
  size_t depth = 0;  // the number of account totals above it that include it
};

struct Report {
  Period covered;
  std::vector<Row> rows;  // each account's total, then its own usage, then its sub-accounts
  Row total;
  std::vector<CodedText> notices;
};

class Builder {
 public:
  Builder(Query query, AccountTree tree) : query_(std::move(query)), tree_(std::move(tree)) {}

  // Ignores usage that the query does not select.
  void add(const LedgerRow& usage);

  // `covered` is the period of the added usage. The report has a notice if the query's differs.
  Report finish(Period covered, int64_t now_ms) const;

 private:
  std::vector<Row> rows_with_account_totals() const;

  Query query_;
  AccountTree tree_;
  std::map<std::tuple<std::string, std::string, std::string>, Row> sums_;
  std::vector<std::string> unseen_accounts_ = query_.accounts;
};

void add_seconds(const TimeUsed& more, std::vector<TimeUsed>* sums);
// The resources "gres/gpu:TYPE" of a list, sorted.
std::vector<std::string> gpu_types(const std::vector<TimeUsed>& used);
// Memory is in GiB hours.
double hours_of(const std::vector<TimeUsed>& used, const std::string& resource);
// What the hosts of pools have cost, in the site's currency.
double pool_cost_of(const LedgerRow& row);
bool has_pool_hosts(const LedgerRow& row);
uint64_t mean_wait_s(const LedgerRow& row);  // per attempt

}  // namespace xce::report

#endif  // XCE_MODEL_REPORT_REPORT_H_
