#include "controller/history/export_file.h"

#include <fstream>
#include <iterator>
#include <map>
#include <random>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controller/history/history_testutil.h"

namespace xce::history {
namespace {

class ExportFileTest : public testing::Test {
 protected:
  static constexpr JobId kJobs = 1500, kLargeJob = 700;

  void SetUp() override {
    std::vector<Row> rows;
    for (JobId id = 1; id <= kJobs; ++id) rows.push_back(row(id, job_of(id)));
    const TempDir dir;
    const auto store = Store::open(dir / "history", 0).value();
    ASSERT_TRUE(store->write(rows, kJobs).ok());
    ASSERT_TRUE(store->export_to(dir / "export", 0, std::atomic<bool>(false)).ok());
    std::ifstream in(dir / "export", std::ios::binary);
    file_.assign(std::istreambuf_iterator<char>(in), {});
  }

  // One script is random, so that its block is not compressed.
  static Job job_of(JobId id) {
    Job job = ended_job(id);
    if (id != kLargeJob) return job;
    auto body = std::make_shared<JobBody>(*job.spec.body);
    std::mt19937 random(id);
    while (body->script.size() < 200'000) body->script.push_back(static_cast<char>(random()));
    job.spec.body = body;
    return job;
  }

  // Checks that every salvaged job is right. Returns the losses.
  std::string salvage(std::string_view file) {
    found_.clear();
    const auto contents = salvage_export(file, [this](const std::vector<Row>& rows) {
      for (const Row& each : rows) found_[each.job->id] = each.job;
      return absl::OkStatus();
    });
    for (const auto& [id, job] : found_) {
      const Job written = job_of(id);
      EXPECT_EQ(job->spec.name, written.spec.name);
      EXPECT_TRUE(job->spec.body == nullptr ||
                  (job->spec.body->args == written.spec.body->args &&
                   job->spec.body->script == written.spec.body->script));
    }
    EXPECT_EQ(contents.value().jobs, found_.size());
    return absl::StrJoin(contents.value().lost, "\n");
  }

  std::string file_;
  std::map<JobId, std::shared_ptr<const Job>> found_;
};

TEST_F(ExportFileTest, CountsTheJobsOfAnIntactFile) {
  const auto contents = check_export(file_);
  ASSERT_TRUE(contents.ok()) << contents.status();
  EXPECT_EQ(contents->jobs, kJobs);
  EXPECT_EQ(contents->next_id, kJobs + 1);
}

TEST_F(ExportFileTest, ReportsThatATruncationLosesEverything) {
  for (const size_t size : {file_.size() - 1, file_.size() / 2, size_t{1}}) {
    const std::string_view cut(file_.data(), size);
    EXPECT_FALSE(check_export(cut).ok()) << size;
    EXPECT_EQ(salvage(cut), "the whole job history") << size;
    EXPECT_TRUE(found_.empty()) << size;
  }
}

TEST_F(ExportFileTest, ReportsUnknownJobsIfTheDamageReachesFromTheIndexIntoTheRows) {
  std::string damaged = file_;
  damaged[0] ^= 1;
  damaged[file_.size() / 2] ^= 1;
  EXPECT_TRUE(absl::StrContains(salvage(damaged), "finished jobs of unknown IDs"));
  EXPECT_GT(found_.size(), 0U);
  EXPECT_LT(found_.size(), kJobs);
}

TEST_F(ExportFileTest, ADamagedPlaceIsNoticedAndCostsOneBlock) {
  const size_t step = file_.size() / 23;  // the footer has a test of its own
  for (size_t at = 0; at + step <= file_.size(); at += step) {
    std::string damaged = file_;
    damaged[at] ^= 1;
    EXPECT_FALSE(check_export(damaged).ok()) << at;
    const std::string lost = salvage(damaged);
    EXPECT_GE(found_.size(), kJobs - 100) << at;
    EXPECT_TRUE(found_.size() == kJobs || absl::StrContains(lost, "finished jobs")) << at;
  }
}

TEST_F(ExportFileTest, NoticesDamageToEachOfItsLastBytes) {
  for (size_t back = 1; back <= 200; ++back) {
    std::string damaged = file_;
    damaged[file_.size() - back] ^= 0x10;
    EXPECT_FALSE(check_export(damaged).ok()) << back;
  }
}

}  // namespace
}  // namespace xce::history
