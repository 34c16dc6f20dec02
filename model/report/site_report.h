// The reports about the site as a whole: how full its hosts were, how well jobs used what they had,
// and what failures cost. They add up the ledger's tallies. See docs/admin/utilization.md. PURE.
#ifndef XCE_MODEL_REPORT_SITE_REPORT_H_
#define XCE_MODEL_REPORT_SITE_REPORT_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/report/report.h"

namespace xce::report {

struct Topic {
  const char* name;
  LedgerBook book;
  std::vector<std::string> groups, default_groups;
  const char* sum;                    // the name of the measures' sum; null: it has no meaning
  std::vector<const char*> measures;  // what a row has of each resource
};
const Topic& utilization_topic();
const Topic& efficiency_topic();
const Topic& failures_topic();

struct SiteQuery {
  const Topic* topic = nullptr;
  Query filter;  // its grouping is unused
  std::vector<std::string> by;
};
// Errors are InvalidArgument, with a code.
absl::StatusOr<SiteQuery> parse_site_query(const Topic& topic, Options options, int64_t now_ms);

// The read of the ledger for a query, except for its period.
LedgerQuery ledger_query_of(const SiteQuery& query, const std::vector<Policy>& policies);

struct Figures {
  // Of a measure, or of the topic's sum.
  double seconds(const std::string& measure, const std::string& resource) const;
  // The same in hours. Memory is in GiB hours.
  double hours(const std::string& measure, const std::string& resource) const;
  // The resources that have any figures, in the order in which to show them.
  std::vector<std::string> resources() const;

  std::map<std::string, std::map<std::string, double>> by_resource;  // then by measure
  uint64_t attempts = 0;
};

struct SiteRow : Figures {
  std::vector<std::string> names;  // one per SiteQuery::by, or a host's
};
struct SiteInterval : Figures {
  Period period;
};

struct SiteReport {
  SiteQuery query;
  Period covered;
  int64_t recorded_since_ms = 0;  // there are no figures from before this time
  std::vector<SiteRow> rows;  // none without groups. Queues can share hosts, so theirs may overlap
  Figures total;
  std::vector<SiteInterval> intervals;  // the total over time
  std::vector<SiteRow> hosts;           // of failures: those that caused most come first
  std::vector<CodedText> notices;
};

// The page's period must not extend into the future. `host_losses` is only for failures.
SiteReport site_report_of(const SiteQuery& query, const LedgerPage& page,
                          const std::vector<TallyRow>& host_losses = {});

// The name of the topic's sum, if it has one, and its measures.
std::vector<std::string> columns_of(const Topic& topic);

// The allocated share of the capacity, or the used share of the allocation, from 0 to 100.
std::optional<double> percent_of(const Topic& topic, const Figures& figures,
                                 const std::string& resource);

}  // namespace xce::report

#endif  // XCE_MODEL_REPORT_SITE_REPORT_H_
