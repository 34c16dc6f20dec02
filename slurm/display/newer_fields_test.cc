#include "slurm/display/newer_fields.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "slurm/display/job_times.h"
#include "slurm/display/records.h"

namespace xce::slurm {
namespace {

constexpr int64_t kSubmittedMs = 1'796'131'200'000;

class ReleaseFields : public testing::Test {
 protected:
  ReleaseFields() {
    older_.time_format = newer_.time_format = "%s";
    newer_.release = {24, 11};
    job_.id = 17;
    job_.state = JobState::kPending;
    job_.submit_ms = job_.eligible_ms = kSubmittedMs;
    job_.spec.time_limit_s = 600;
    job_.spec.work_dir = "/w";
    job_.spec.stdout_path = std::string("slurm-%j.out");
    job_.spec.gres = std::vector<Gres>{{"gpu", 2}};
  }

  std::string shown(const Facts& facts, const char* format) const {
    std::vector<std::string> unknown;
    const auto columns = columns_of(queue_fields(facts), Spelling::kNames, format, &unknown);
    return render<JobRow>(columns, {{job_, "", &facts}}, {false});
  }

  Facts older_, newer_;
  Job job_;
};

TEST_F(ReleaseFields, OnlyANewerReleaseChangesTheColumns) {
  constexpr char kFormat[] = "tres-per-node:|,exit_code:|,stderr:|";
  EXPECT_EQ(shown(older_, kFormat), "gres:gpu:2|0|/w/slurm-%j.out|\n");
  EXPECT_EQ(shown(newer_, kFormat), "gres/gpu:2|0:0|(null)|\n");
}

TEST_F(ReleaseFields, PatternsInFileNamesAreExpandedOnRequest) {
  EXPECT_EQ(shown(newer_, "stdout:"), "/w/slurm-%j.out\n");
  older_.expands_patterns = newer_.expands_patterns = true;
  EXPECT_EQ(shown(newer_, "stdout:"), "/w/slurm-17.out\n");
  EXPECT_EQ(shown(older_, "stdout:"), "/w/slurm-17.out\n");
}

TEST_F(ReleaseFields, ANewerRecordHasRequestedAndAllocatedResources) {
  const std::string older = job_record({job_, "", &older_}, true, false);
  const std::string newer = job_record({job_, "", &newer_}, true, false);
  EXPECT_NE(older.find(" TRES=cpu=1,"), std::string::npos) << older;
  EXPECT_EQ(older.find("ReqTRES"), std::string::npos) << older;
  EXPECT_NE(newer.find("gres/gpu=2 AllocTRES=(null) "), std::string::npos) << newer;
  EXPECT_EQ(newer.find(" TRES="), std::string::npos) << newer;
}

TEST_F(ReleaseFields, AJobWithABeginTimeIsEligibleAndStartsThenInEveryRelease) {
  JobOptions options;
  options.begin_ms = kSubmittedMs + 100'000;
  job_.spec.options = options;
  job_.why = Why::kBegin;
  for (const Facts& facts : {older_, newer_}) {
    EXPECT_EQ(shown(facts, "accruetime:|,eligibletime:|,starttime:|,endtime:"),
              "N/A|1796131300|1796131300|1796131900\n");
  }
}

TEST_F(ReleaseFields, ADurationOverflowsOnlyARightJustifiedColumn) {
  job_.spec.time_limit_s = 86400;
  std::vector<std::string> unknown;
  const auto columns =
      columns_of(queue_fields(newer_), Spelling::kLetters, "%.9l|%4l|%4k|%.4k", &unknown);
  const std::vector<JobRow> rows = {{job_, "", &newer_}};
  EXPECT_EQ(render_newer(columns, rows, true),
            "TIME_LIMI|TIME|COMM|COMM\n1-00:00:00|1-00|    |(nul\n");
}

TEST_F(ReleaseFields, TheResizeTimeOverflowsOnlyARightJustifiedColumn) {
  std::vector<std::string> unknown;
  const auto columns =
      columns_of(queue_fields(newer_), Spelling::kNames, "resizetime:.1|,resizetime:2", &unknown);
  const std::vector<JobRow> rows = {{job_, "", &newer_}};
  EXPECT_EQ(render_newer(columns, rows, false), "N/A|N/\n");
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

TEST_F(ReleaseFields, ANewerReleaseExpectsNoStartBehindADependency) {
  job_.why = Why::kDependency;
  job_.estimated_start_ms = kSubmittedMs;
  EXPECT_EQ(shown(older_, "starttime:|,endtime:"), "1796131200|1796131800\n");
  EXPECT_EQ(shown(newer_, "starttime:|,endtime:"), "N/A|N/A\n");
}

TEST_F(ReleaseFields, AJobThatWasCancelledWhileHeldHasNoPriority) {
  job_.state = JobState::kKilled;
  EXPECT_EQ(shown(newer_, "prioritylong:"), "1\n");
  job_.eligible_ms = 0;
  EXPECT_EQ(shown(newer_, "prioritylong:"), "0\n");
}

TEST_F(ReleaseFields, AStepKeepsOnlyATimeLimitOfItsOwn) {
  job_.start_ms = kSubmittedMs;
  Job inherits = job_;
  inherits.submit_ms = inherits.start_ms = kSubmittedMs + 100'400;
  inherits.spec.time_limit_s = 500;
  Job own = inherits;
  own.spec.time_limit_s = 60;
  std::vector<JobRow> rows = {
      {job_, "", &newer_}, {job_, "batch", &newer_}, {inherits, "0", &newer_}, {own, "1", &newer_}};
  clear_inherited_limits(&rows);
  std::vector<uint32_t> limits_s;
  limits_s.reserve(rows.size());
  for (const JobRow& row : rows) limits_s.push_back(limit_s(row.job));
  EXPECT_EQ(limits_s, (std::vector<uint32_t>{600, 0, 0, 60}));
}

}  // namespace
}  // namespace xce::slurm
