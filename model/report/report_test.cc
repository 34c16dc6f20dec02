#include "model/report/report.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "model/codes/coded_status.h"
#include "model/report/csv.h"
#include "model/report/job_usage.h"

namespace xce::report {
namespace {

constexpr int64_t kNowMs = 1'773'577'800'000;  // 2026-03-15 12:30

std::string period_of(const PeriodOptions& options) {
  const auto period = parse_period(options, kNowMs);
  if (!period.ok()) return coded_text_of(period.status()).code();
  return utc_text(period->since_ms).substr(0, 13) + " " + utc_text(period->until_ms).substr(0, 13);
}

TEST(Period, IsAMonthOrAYear) {
  EXPECT_EQ(period_of({}), "2026-03-01T00 2026-04-01T00");
  EXPECT_EQ(period_of({"March"}), "2026-03-01T00 2026-04-01T00");
  EXPECT_EQ(period_of({"last"}), "2026-02-01T00 2026-03-01T00");
  EXPECT_EQ(period_of({"last", "2026"}), "report_period_conflict");
  EXPECT_EQ(period_of({"dec"}), "2025-12-01T00 2026-01-01T00");
  EXPECT_EQ(period_of({"2024-02"}), "2024-02-01T00 2024-03-01T00");
  EXPECT_EQ(period_of({"4", "2026"}), "2026-04-01T00 2026-05-01T00");
  EXPECT_EQ(period_of({"", "2025"}), "2025-01-01T00 2026-01-01T00");
}

TEST(Period, HasBounds) {
  EXPECT_EQ(period_of({"", "", "7d"}), "2026-03-08T12 2026-03-15T12");
  EXPECT_EQ(period_of({"", "", "", "yesterday"}), "1970-01-01T00 2026-03-14T00");
  EXPECT_EQ(period_of({"", "", "2026-01-02", "2026-02-01T00:00+02:00"}),
            "2026-01-02T00 2026-01-31T22");
  EXPECT_EQ(period_of({"", "", "2026-03-01T05:00:00.000Z"}), "2026-03-01T05 2026-03-15T12");
}

TEST(Period, RefusesMistakes) {
  for (const char* month : {"ma", "13", "2026-13", "26-03", "2026-03-01", "-3"}) {
    EXPECT_EQ(period_of({month}), "invalid_report_month") << month;
  }
  for (const char* since : {"2026-02-30", "infinite-past", "99999999d", "d", "1969-01-01"}) {
    EXPECT_EQ(period_of({"", "", since}), "invalid_report_time") << since;
  }
  EXPECT_EQ(period_of({"", "26"}), "invalid_report_year");
  EXPECT_EQ(period_of({"2026-03", "2025"}), "report_period_conflict");
  EXPECT_EQ(period_of({"March", "", "7d"}), "report_period_conflict");
  EXPECT_EQ(period_of({"", "", "today", "today"}), "empty_report_period");
}

Report sample(const std::string& by, const std::string& account = "") {
  std::vector<Policy> policies(2);
  policies[0].association.account = "science";
  policies[1].association.account = "bio";
  policies[1].association.parent = "science";
  const Query query = *parse_query({{}, by, account, "", ""}, kNowMs);
  Builder builder(query, AccountTree(policies));
  builder.add({"", "ann", "a", {{"cpu", 1}}, {}, {}, 1, 1, 10, 10});
  builder.add({"bio", "ann", "a", {{"cpu", 2}}, {}, {}, 1, 2, 40, 30});
  builder.add({"bio", "ann", "b", {{"cpu", 4}}, {}, {}, 1, 1, 20, 20});
  builder.add({"removed", "bob", "a", {{"cpu", 8}}, {}, {}, 1, 1, 2, 2});
  builder.add({"science", "bob", "b", {{"cpu", 16}}, {}, {}, 1, 1, 0, 0});
  return builder.finish(query.period, kNowMs);
}

std::string outline(const Report& report) {
  std::string out;
  for (const Row& row : report.rows) {
    absl::StrAppend(&out, std::string(row.depth, '>'), row.account, "/", row.user, row.queue, "=",
                    used_seconds(row.used, "cpu"), " ");
  }
  return absl::StrCat(out, used_seconds(report.total.used, "cpu"));
}

TEST(Report, AddsUpTheAccountTree) {
  const Report report = sample("");
  EXPECT_EQ(
      outline(report),
      "/=1 >/ann=1 removed/=8 >removed/bob=8 science/=22 >science/bob=16 >bio/=6 >>bio/ann=6 31");
  EXPECT_EQ(report.total.jobs, 5U);
  EXPECT_EQ(mean_wait_s(report.total), 12U);
  EXPECT_EQ(report.total.max_wait_s, 30U);
}

TEST(Report, GroupsAndFilters) {
  EXPECT_EQ(outline(sample("user")), "/ann=7 /bob=24 31");
  EXPECT_EQ(outline(sample("queue", "science")), "/a=2 /b=20 22");
  EXPECT_EQ(outline(sample("account", "bio")), "bio/=6 6");
  EXPECT_EQ(outline(sample("account", "bio,science")), "science/=22 >bio/=6 22");
  EXPECT_TRUE(sample("", "removed,root").notices.empty());
  EXPECT_EQ(sample("", "typo").notices.at(0).code(), "report_account_unknown");
}

TEST(Report, SaysIfItCoversAnotherPeriod) {
  Query query;
  query.period = {1000, 9000};
  const Builder builder(query, AccountTree({}));
  EXPECT_TRUE(builder.finish({1000, 5000}, 5000).notices.empty());
  EXPECT_EQ(builder.finish({1000, 4000}, 5000).notices.at(0).code(), "report_period_moved");
  EXPECT_EQ(builder.finish({0, 5000}, 5000).notices.size(), 1U);
}

TEST(Csv, KeepsNamesAsText) {
  for (const std::string name :
       {"=1+1", "+a", "-a", "@a", "007", "1e5", ".5", "MARCH1", "sept-2", "True", "'a"}) {
    EXPECT_EQ(csv_name(name), "'" + name);
  }
  for (const char* name : {"", "ann", "jan", "maria2", "lab-7"}) EXPECT_EQ(csv_name(name), name);
  EXPECT_EQ(csv_name("\t=a,\"b\""), "\"'?=a,\"\"b\"\"\"");
}

TEST(Csv, HasNoControlCharactersInNames) {
  EXPECT_EQ(csv_name("lab\x1b]0;x\a\r\n\u009b\u00e9"), "\"lab?]0;x?????\u00e9\"");
}

TEST(Csv, HasHoursAndAColumnPerGpuType) {
  Report report;
  report.total.used = {{"cpu", 5400}, {"mem", 7'372'800}, {"gres/gpu:h100", 1}};
  report.total.preempted = {{"billing", 3600}};
  const std::string csv = csv_of(report);
  EXPECT_EQ(csv.substr(csv.find("preempted_billing")),
            "preempted_billing_hours,gpu_hours:h100\r\n"
            "1970-01-01T00:00:00Z,1970-01-01T00:00:00Z,total,,,,,0,0,0,0,1.5000,0.0000,2.0000,"
            "0.0000,0.0000,0.0000,0.0000,0.0000,0.0000,0.0000,0.0000,1.0000,0.0003\r\n");
}

// Ran from 10 s to 20 s with a checkpoint at 16 s, and runs again since 30 s.
Job restarted_job() {
  AttemptLog log;
  Attempt& failed = log.earlier.emplace_back();
  failed.cpus = 2;
  failed.start_ms = 10'000;
  failed.checkpoint_ms = 16'000;
  failed.end_ms = 20'000;
  failed.state = JobState::kFailed;
  Job job;
  job.attempts = std::move(log);
  job.allocs = std::vector<Alloc>{{"n1", 2, 100, {{"gpu:h100", 3}}}};
  job.state = JobState::kRunning;
  job.starts = 2;
  job.submit_ms = 3000;
  job.start_ms = 30'000;
  return job;
}

TEST(JobUsage, CountsThePartOfEachAttemptWithinThePeriod) {
  const auto rows = usage_of_attempts(restarted_job(), {}, {12'000, 35'000}, 0);
  ASSERT_EQ(rows.size(), 2U);
  EXPECT_EQ(used_seconds(rows[0].used, "cpu"), 16U);
  EXPECT_EQ(used_seconds(rows[0].failed, "cpu"), 8U);
  EXPECT_EQ(rows[0].attempts + rows[1].jobs, 0U);
  EXPECT_EQ(used_seconds(rows[1].used, "gres/gpu:h100"), 15U);
  EXPECT_EQ(rows[1].wait_s, 10U);
}

TEST(JobUsage, OmitsTheAttemptsThatTheLedgerHas) {
  EXPECT_TRUE(usage_of_attempts(restarted_job(), {}, {0, 50'000}, 20'000).empty());
  const auto rows = usage_of_attempts(restarted_job(), {}, {0, 50'000}, 40'000);
  ASSERT_EQ(rows.size(), 1U);
  EXPECT_EQ(rows[0].jobs, 1U);
  EXPECT_EQ(rows[0].wait_s, 7U);
}

}  // namespace
}  // namespace xce::report
