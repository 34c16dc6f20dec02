#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "slurm/display/job_times.h"
#include "slurm/display/listing.h"
#include "slurm/display/records.h"

namespace xce::slurm {
namespace {

constexpr int64_t kSubmittedMs = 1'796'131'200'000;

class JobColumns : public testing::Test {
 protected:
  JobColumns() {
    facts_.time_format = "%s";
    job_.id = 17;
    job_.state = JobState::kPending;
    job_.submit_ms = job_.eligible_ms = kSubmittedMs;
    job_.spec.time_limit_s = 600;
    job_.spec.work_dir = "/w";
    job_.spec.stdout_path = std::string("slurm-%j.out");
    job_.spec.gres = std::vector<Gres>{{"gpu", 2}};
  }

  std::string shown(const char* format) const {
    std::vector<std::string> unknown;
    const auto columns = columns_of(queue_fields(), Spelling::kNames, format, &unknown);
    return render<JobRow>(columns, {{job_, "", &facts_}}, {false});
  }

  Facts facts_;
  Job job_;
};

TEST_F(JobColumns, ResourcesHaveSlashesAndExitCodesASignal) {
  constexpr char kFormat[] = "tres-per-node:|,exit_code:|,stderr:|";
  EXPECT_EQ(shown(kFormat), "gres/gpu:2|0:0|(null)|\n");
}

TEST_F(JobColumns, PatternsInFileNamesAreExpandedOnRequest) {
  EXPECT_EQ(shown("stdout:"), "/w/slurm-%j.out\n");
  facts_.expands_patterns = true;
  EXPECT_EQ(shown("stdout:"), "/w/slurm-17.out\n");
}

TEST_F(JobColumns, ARecordHasRequestedAndAllocatedResources) {
  const std::string record = job_record({job_, "", &facts_}, true, false);
  EXPECT_NE(record.find("gres/gpu=2 AllocTRES=(null) "), std::string::npos) << record;
  EXPECT_EQ(record.find(" TRES="), std::string::npos) << record;
}

TEST_F(JobColumns, AJobWithABeginTimeIsEligibleAndStartsThen) {
  JobOptions options;
  options.begin_ms = kSubmittedMs + 100'000;
  job_.spec.options = options;
  job_.why = Why::kBegin;
  EXPECT_EQ(shown("accruetime:|,eligibletime:|,starttime:|,endtime:"),
            "N/A|1796131300|1796131300|1796131900\n");
}

TEST_F(JobColumns, ADurationOverflowsOnlyARightJustifiedColumn) {
  job_.spec.time_limit_s = 86400;
  std::vector<std::string> unknown;
  const auto columns =
      columns_of(queue_fields(), Spelling::kLetters, "%.9l|%4l|%4k|%.4k", &unknown);
  const std::vector<JobRow> rows = {{job_, "", &facts_}};
  EXPECT_EQ(render_listing(columns, rows, true),
            "TIME_LIMI|TIME|COMM|COMM\n1-00:00:00|1-00|    |(nul\n");
}

TEST_F(JobColumns, TheResizeTimeOverflowsOnlyARightJustifiedColumn) {
  std::vector<std::string> unknown;
  const auto columns =
      columns_of(queue_fields(), Spelling::kNames, "resizetime:.1|,resizetime:2", &unknown);
  const std::vector<JobRow> rows = {{job_, "", &facts_}};
  EXPECT_EQ(render_listing(columns, rows, false), "N/A|N/\n");
}

TEST(NarrowColumn, ANumberGetsAnExponentOrOverflows) {
  const auto shown = [](const char* text, int width) {
    Asked column{"", width};
    column.numbers = true;
    return lay_out({column}, {{text}}, {false, false, true});
  };
  EXPECT_EQ(shown("0.500000", 8), "0.500000\n");
  EXPECT_EQ(shown("0.500000", 7), "5.0e-01\n");
  EXPECT_EQ(shown("0.500000", 6), "5e-01\n");
  EXPECT_EQ(shown("0.500000", 4), "5.000000e-01\n");
  EXPECT_EQ(shown("0.66666666667", 4), "6.666667e-01\n");
  EXPECT_EQ(shown("0.66666666667", 0), "0.666667\n");
  EXPECT_EQ(shown("12345", 2), "12345\n");
  EXPECT_EQ(shown("100-02:03:04", 10), "100-02:03:04\n");
  EXPECT_EQ(shown("parent", 2), "p+\n");
}

TEST_F(JobColumns, NoStartIsExpectedBehindADependency) {
  job_.why = Why::kDependency;
  job_.estimated_start_ms = kSubmittedMs;
  EXPECT_EQ(shown("starttime:|,endtime:"), "N/A|N/A\n");
}

TEST_F(JobColumns, AJobThatWasCancelledWhileHeldHasNoPriority) {
  job_.state = JobState::kKilled;
  EXPECT_EQ(shown("prioritylong:"), "1\n");
  job_.eligible_ms = 0;
  EXPECT_EQ(shown("prioritylong:"), "0\n");
}

TEST_F(JobColumns, AStepKeepsOnlyATimeLimitOfItsOwn) {
  job_.start_ms = kSubmittedMs;
  Job inherits = job_;
  inherits.submit_ms = inherits.start_ms = kSubmittedMs + 100'400;
  inherits.spec.time_limit_s = 500;
  Job own = inherits;
  own.spec.time_limit_s = 60;
  std::vector<JobRow> rows = {
      {job_, "", &facts_}, {job_, "batch", &facts_}, {inherits, "0", &facts_}, {own, "1", &facts_}};
  clear_inherited_limits(&rows);
  std::vector<uint32_t> limits_s;
  limits_s.reserve(rows.size());
  for (const JobRow& row : rows) limits_s.push_back(limit_s(row.job));
  EXPECT_EQ(limits_s, (std::vector<uint32_t>{600, 0, 0, 60}));
}

}  // namespace
}  // namespace xce::slurm
