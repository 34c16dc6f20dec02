// What the history deletes, in which order, and that it says so.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "controller/history/environments.h"
#include "controller/history/history_testutil.h"

namespace xce::history {
namespace {

class RetentionTest : public testing::Test {
 protected:
  static constexpr uint64_t kMiB = uint64_t{1} << 20;

  void open(uint64_t max_jobs = 0, uint64_t max_bytes = 0) {
    store_.reset();
    store_ = Store::open(dir_ / "history", max_jobs, max_bytes).value();
  }
  std::string noise(size_t bytes) {
    std::string text(bytes, ' ');
    for (char& c : text) c = static_cast<char>('0' + random_() % 64);
    return text;
  }
  static Job with_body(Job job, JobBody body) {
    job.spec.body = std::make_shared<const JobBody>(std::move(body));
    return job;
  }
  static Page find(const Store& store, JobFilter filter = {}) {
    filter.full = true;
    return store.find({filter, 10'000, 64 * kMiB}).value();
  }

  TempDir dir_;
  std::mt19937 random_{1};
  std::unique_ptr<Store> store_;
};

TEST_F(RetentionTest, OnlyTheVariablesOfTheRequestAreArchived) {
  const std::vector<std::string> env = {"CLOUD_KEY=secret", "SLURM_JWT=secret", "SLURM_NTASKS=2",
                                        "XCE_SHEET_ROWS=rows"};
  std::vector<Job> jobs = {with_body(ended_job(1), {"script", {"a"}, env}), ended_job(2),
                           ended_job(3)};
  jobs[1].spec.body = jobs[0].spec.body;
  delete_environments(&jobs);
  EXPECT_THAT(jobs[0].spec.body->env.list(),
              testing::ElementsAre("SLURM_NTASKS=2", "XCE_SHEET_ROWS=rows"));
  EXPECT_EQ(jobs[0].spec.body->script, "script");
  EXPECT_EQ(jobs[1].spec.body, jobs[0].spec.body);
  EXPECT_EQ(jobs[1].deleted, DeletedPart::kEnvironment);
  EXPECT_EQ(jobs[2].deleted, DeletedPart::kNothing);
}

TEST_F(RetentionTest, TheNamesOfTheVariablesThatAScriptUsesAreArchived) {
  const std::vector<std::string> env = {"SAMPLE=liver", "LANE=2", "AMPLE=1", "HOME=/home/ann"};
  const JobBody kept = without_environment({"cat $HOME/${SAMPLE}.fq", {"$LANE"}, env}).value();
  EXPECT_THAT(kept.env.list(), testing::ElementsAre(testing::MatchesRegex(
                                   "XCE_NAMED_VARIABLES=LANE:[0-9a-f]{1,4},SAMPLE:[0-9a-f]{1,4}")));
  EXPECT_FALSE(without_environment(kept).has_value());
}

TEST_F(RetentionTest, APurgeLeavesNoStoredEnvironmentInAnyFile) {
  const std::string secret = noise(64);
  const std::vector<std::string> env = {"KEY=" + secret};
  open();
  ASSERT_TRUE(store_
                  ->write({row(1, with_body(ended_job(kBodyRange), {"script", {}, env})),
                           row(1, ended_job(kBodyRange + 1))},
                          1)
                  .ok());
  ASSERT_TRUE(store_->purge_environments().ok());
  const Page page = find(*store_);
  ASSERT_EQ(page.jobs.size(), 2U);
  EXPECT_EQ(page.jobs[0].deleted, DeletedPart::kEnvironment);
  EXPECT_EQ(page.jobs[0].spec.body->script, "script");
  EXPECT_TRUE(page.jobs[0].spec.body->env.empty());
  EXPECT_EQ(page.jobs[1].deleted, DeletedPart::kNothing);
  store_.reset();
  for (const auto& file : std::filesystem::directory_iterator(dir_ / "history")) {
    std::ifstream in(file.path(), std::ios::binary);
    EXPECT_EQ(std::string(std::istreambuf_iterator<char>(in), {}).find(secret), std::string::npos);
  }
}

TEST_F(RetentionTest, ScriptsGoBeforeAnyJob) {
  open(0, kMiB);
  for (JobId id = 1; id <= 60; ++id)
    ASSERT_TRUE(store_->write({row(id, with_body(ended_job(id), {noise(65536)}))}, id).ok());
  open(0, kMiB);  // which puts all rows into table files
  ASSERT_TRUE(store_->write({}, 60).ok());
  const Page page = find(*store_);
  ASSERT_EQ(page.jobs.size(), 60U);
  EXPECT_EQ(page.deleted_until_ms, 0);
  size_t scripts = 0;
  for (const Job& job : page.jobs) {
    EXPECT_EQ(job.deleted == DeletedPart::kBody, job.spec.body == nullptr);
    scripts += job.spec.body != nullptr ? 1 : 0;
  }
  EXPECT_GT(scripts, 0U);
  EXPECT_LT(scripts, 30U);
}

TEST_F(RetentionTest, LittleRoomDeletesJobsAndQueriesSaySo) {
  open();
  std::vector<Row> rows = {row(1, ended_job(1))};
  for (JobId n = 1; n <= 100; ++n) {
    Job job = ended_job(n * kBodyRange);  // of bob
    job.spec.comment = noise(16384);
    rows.push_back(row(1, std::move(job)));
  }
  ASSERT_TRUE(store_->write(rows, 1).ok());
  open();
  store_->set_room(store_->bytes() / 2);
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(store_->write({}, 1).ok());
  const int64_t until_ms = store_->take_displaced_until_ms();
  ASSERT_GT(until_ms, 0);

  const std::atomic<bool> stop{false};
  ASSERT_TRUE(store_->export_to(dir_ / "pack", 0, stop).ok());
  const auto other = Store::open(dir_ / "other", 0).value();
  ASSERT_TRUE(other->import_from(dir_ / "pack").ok());
  open();
  for (const Store* store : {store_.get(), other.get()}) {
    JobFilter filter;
    const Page all = find(*store, filter);
    EXPECT_EQ(all.deleted_until_ms, until_ms);
    EXPECT_EQ(all.jobs.at(1).end_ms, until_ms + 1000 * static_cast<int64_t>(kBodyRange));
    filter.since_ms = until_ms + 1;
    EXPECT_EQ(find(*store, filter).deleted_until_ms, 0);
    filter = {};
    filter.user = "alice";
    EXPECT_EQ(find(*store, filter).deleted_until_ms, 0);
    filter = {};
    filter.ids = {kBodyRange};
    EXPECT_EQ(find(*store, filter).deleted_until_ms, until_ms);
  }
}

TEST_F(RetentionTest, TheLimitOnJobsIsReportedToo) {
  open(2);
  ASSERT_TRUE(
      store_->write({row(1, ended_job(1)), row(1, ended_job(2)), row(1, ended_job(3))}, 1).ok());
  EXPECT_EQ(find(*store_).deleted_until_ms, ended_job(1).end_ms);
  EXPECT_EQ(store_->take_displaced_until_ms(), 0);
}

TEST_F(RetentionTest, ItsLargestSizeIsKnownAfterARestart) {
  open();
  std::vector<Row> rows;
  for (JobId n = 1; n <= 100; ++n) {
    Job job = ended_job(n * kBodyRange);
    job.spec.comment = noise(16384);
    rows.push_back(row(1, std::move(job)));
  }
  ASSERT_TRUE(store_->write(rows, 1).ok());
  open();
  const uint64_t peak_bytes = store_->bytes();
  store_->set_room(peak_bytes / 2);
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(store_->write({}, 1).ok());
  open();
  EXPECT_LT(store_->bytes(), peak_bytes);
  EXPECT_GE(store_->peak_bytes(), peak_bytes);
}

}  // namespace
}  // namespace xce::history
