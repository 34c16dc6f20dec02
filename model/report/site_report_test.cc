#include "model/report/site_report.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "model/report/site_csv.h"

namespace xce::report {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr int64_t kMarchMs = 1'772'323'200'000, kAprilMs = kMarchMs + int64_t{31} * 86'400'000;

SiteQuery query_of(const Topic& topic, const std::string& by, const std::string& queue = "") {
  Options options;
  options.period.month = "2026-03";
  options.by = by;
  options.queue = queue;
  return parse_site_query(topic, options, kAprilMs).value();
}

LedgerPage march_with(std::vector<TallyRow> tallies) {
  LedgerPage page;
  page.since_ms = kMarchMs;
  page.until_ms = page.now_ms = kAprilMs;
  page.tallies = std::move(tallies);
  return page;
}

TEST(SiteReport, CountsSharedHostsInEachQueueButOnceInTheTotal) {
  const LedgerPage page =
      march_with({{{"", "long,short", "cpu"}, {{"allocated", 30}, {"idle", 10}}},
                  {{"cloud", "long", "cpu"}, {{"down", 60}}}});
  const Topic& topic = utilization_topic();
  const SiteReport report = site_report_of(query_of(topic, "queue"), page);
  ASSERT_EQ(report.rows.size(), 2u);
  EXPECT_THAT(report.rows[0].names, ElementsAre("long"));
  EXPECT_EQ(percent_of(topic, report.rows[0], "cpu"), 30);
  EXPECT_EQ(percent_of(topic, report.rows[1], "cpu"), 75);
  EXPECT_EQ(report.total.seconds("capacity", "cpu"), 100);
  EXPECT_TRUE(report.notices.empty());
  const SiteReport one = site_report_of(query_of(topic, "pool,queue", "long"), page);
  ASSERT_EQ(one.rows.size(), 2u);
  EXPECT_THAT(one.rows[1].names, ElementsAre("cloud", "long"));
}

TEST(SiteReport, SaysWhenTheRecordsBegin) {
  LedgerPage page = march_with({});
  page.recorded_since_ms = kAprilMs;
  const SiteReport report = site_report_of(query_of(utilization_topic(), ""), page);
  ASSERT_EQ(report.notices.size(), 1u);
  EXPECT_THAT(report.notices[0].text(), HasSubstr("begin at 2026-04-01T00:00:00Z"));
}

TEST(SiteReport, AddsUpTheIntervalsOfAllPages) {
  LedgerPage page = march_with({});
  page.intervals = {{kMarchMs, kAprilMs, {{"used cpu", 1500}, {"attempts", 1}}},
                    {kMarchMs, kAprilMs, {{"used cpu", 500}, {"used mem", 7}, {"attempts", 2}}}};
  const SiteReport report = site_report_of(query_of(efficiency_topic(), ""), page);
  ASSERT_EQ(report.intervals.size(), 1u);
  EXPECT_EQ(report.intervals[0].seconds("used", "cpu"), 2);
  EXPECT_EQ(report.intervals[0].seconds("used", "mem"), 7);
  EXPECT_EQ(report.intervals[0].attempts, 3u);
}

TEST(SiteReport, RanksHostsByLostGpusAndKeepsNamesTextInCsv) {
  const LedgerPage page =
      march_with({{{"lab", "=ann", "q"}, {{"host cpu", 7200}, {"restart cpu", 3600}}}});
  const std::vector<TallyRow> hosts = {{{"a"}, {{"host cpu", 7200}, {"host attempts", 4}}},
                                       {{"b"}, {{"host gres/gpu", 1}}}};
  const SiteReport report = site_report_of(query_of(failures_topic(), "user"), page, hosts);
  EXPECT_THAT(report.hosts.at(0).names, ElementsAre("b"));
  const std::string csv = csv_of(report);
  EXPECT_THAT(csv,
              HasSubstr("kind,account,user,queue,host,attempts,resource,lost_hours,host_hours,"));
  EXPECT_THAT(csv, HasSubstr(",group,,'=ann,,,0,cpu,3.0000,2.0000,1.0000,0.0000,0.0000\r\n"));
  EXPECT_THAT(csv, HasSubstr(",host,,,,a,4,cpu,2.0000,"));
}

TEST(SiteReport, AsksForAnAccountWithItsSubAccounts) {
  std::vector<Policy> policies(3);
  policies[0].association.account = "science";
  policies[1].association.account = "bio";
  policies[1].association.parent = "science";
  policies[2].association.account = "arts";
  Options options;
  options.account = "science";
  const auto query = parse_site_query(efficiency_topic(), options, kAprilMs);
  EXPECT_THAT(ledger_query_of(*query, policies).accounts, ElementsAre("bio", "science"));
  EXPECT_FALSE(parse_site_query(utilization_topic(), options, kAprilMs).ok());
}

}  // namespace
}  // namespace xce::report
