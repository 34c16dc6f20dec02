// Queries that use an index return what a search of all jobs returns, and read little else.
#include <rocksdb/db.h>

#include <algorithm>
#include <random>

#include "controller/history/history_testutil.h"
#include "controller/history/keys.h"

namespace xce::history {
namespace {

class StoreQueriesTest : public testing::Test {
 protected:
  StoreQueriesTest() { open(); }

  void open(uint64_t max_jobs = 0) {
    store_.reset();
    store_ = Store::open(dir_ / "history", max_jobs).value();
  }

  // Job N is submitted at second N. A few run for hours, and so end among much later jobs.
  std::vector<Row> make_rows(JobId first, JobId last) {
    std::vector<Row> rows;
    for (JobId id = first; id <= last; ++id) {
      Job job = ended_job(id);
      job.spec.body = nullptr;
      job.submit_ms = static_cast<int64_t>(1000 * id);
      const uint64_t runs_ms = id % 2500 == 0 ? 4'000'000 : random_() % 5000;
      job.end_ms = job.submit_ms + static_cast<int64_t>(runs_ms);
      if (id % 700 == 0) {
        JobOptions options = job.spec.options;
        options.tags = {id % 1400 == 0 ? "run=7" : "run=70", "stage=a"};
        job.spec.options = std::move(options);
      }
      jobs_.push_back(job);
      rows.push_back(row(id, std::move(job)));
    }
    std::shuffle(rows.begin(), rows.end(), random_);
    return rows;
  }
  void put(JobId first, JobId last) {
    ASSERT_TRUE(store_->write(make_rows(first, last), last).ok());
  }

  // Writes as release 0.4 does: without the time index.
  void put_as_0_4(JobId first, JobId last) {
    store_.reset();
    rocksdb::DB* opened = nullptr;
    ASSERT_TRUE(rocksdb::DB::Open(rocksdb::Options(), dir_ / "history", &opened).ok());
    const std::unique_ptr<rocksdb::DB> db(opened);
    rocksdb::WriteBatch batch;
    for (const Row& each : make_rows(first, last)) {
      const Job& job = *each.job;
      batch.Put(index_key(job.id), index_value(each.departed, job.spec.user));
      batch.Put(share_key(job.spec.user, job.id), encode_record(each.departed, job, {}));
    }
    batch.Put(kWrittenKey, number(last));
    ASSERT_TRUE(db->Write(rocksdb::WriteOptions(), &batch).ok());
  }

  // The IDs on all pages. Sets pages_.
  std::vector<JobId> find_all(Query query) {
    std::vector<JobId> ids;
    pages_ = 0;
    do {
      const Page page = store_->find(query).value();
      for (const Job& job : page.jobs) ids.push_back(job.id);
      query.filter.after_id = page.next_after_id;
      ++pages_;
    } while (query.filter.after_id != 0);
    return ids;
  }

  void expect_all_matches(const Query& query) {
    std::vector<JobId> expected;
    for (const Job& job : jobs_)
      if (matches(job, query.filter)) expected.push_back(job.id);
    if (query.filter.descending) std::reverse(expected.begin(), expected.end());
    EXPECT_EQ(find_all(query), expected);
  }

  // Bounds are the exact times of jobs, because mistakes are most likely there.
  void check_random_periods() {
    for (int i = 0; i < 60; ++i) {
      const size_t edge = random_() % jobs_.size() / kBodyRange * kBodyRange + random_() % 8;
      const size_t from = std::clamp<size_t>(edge, 4, jobs_.size()) - 4;
      const Job& first = jobs_[from];
      const Job& last = jobs_[std::min(from + random_() % 9, jobs_.size() - 1)];
      Query query;
      query.max_jobs = 1 + random_() % 5;
      query.filter.descending = random_() % 2 == 0;
      if (random_() % 3 == 0) query.filter.user = "alice";
      if (random_() % 2 == 0) {
        query.filter.since_ms = first.end_ms;
        query.filter.until_ms = std::min(last.end_ms, first.end_ms + 20'000) + 1;
      } else {
        query.filter.submitted_since_ms = first.submit_ms;
        query.filter.submitted_until_ms = last.submit_ms + 1;
      }
      expect_all_matches(query);
    }
    Query newest;
    newest.filter.since_ms = jobs_.back().submit_ms;
    expect_all_matches(newest);
  }

  TempDir dir_;
  std::unique_ptr<Store> store_;
  std::mt19937 random_{1};
  std::vector<Job> jobs_;  // by ID
  int pages_ = 0;
};

TEST_F(StoreQueriesTest, APeriodIsCompleteAfterRestartsAndAfterARollback) {
  put(1, 3000);
  put(3001, 6000);
  check_random_periods();
  open();
  put(6001, 7000);
  check_random_periods();
  put_as_0_4(7001, 9000);
  open();
  check_random_periods();
  open();
  check_random_periods();
}

TEST_F(StoreQueriesTest, TagsAreFoundAlsoInRowsFromAnotherController) {
  put(1, 1500);
  const TempDir other_dir;
  const auto other = Store::open(other_dir / "history", 0).value();
  ASSERT_TRUE(other->write(make_rows(1501, 5000), 5000).ok());
  ASSERT_TRUE(other->export_to(dir_ / "pack", 1500, std::atomic<bool>{false}).ok());
  ASSERT_TRUE(store_->import_from(dir_ / "pack").ok());
  using Tags = std::vector<std::string>;
  for (const Tags& tags : {Tags{"run=7"}, Tags{"run"}, Tags{"stage=a", "run=70"}, Tags{"ru"}}) {
    for (const bool descending : {false, true}) {
      Query query;
      query.filter.tags = tags;
      query.filter.descending = descending;
      expect_all_matches(query);
    }
  }
}

TEST_F(StoreQueriesTest, APeriodIncludesRowsFromAnotherController) {
  put(1, 1500);
  const TempDir other_dir;
  const auto other = Store::open(other_dir / "history", 0).value();
  ASSERT_TRUE(other->write(make_rows(1501, 5000), 5000).ok());
  ASSERT_TRUE(other->export_to(dir_ / "pack", 1500, std::atomic<bool>{false}).ok());
  ASSERT_TRUE(store_->import_from(dir_ / "pack").ok());
  check_random_periods();
  open();
  check_random_periods();
}

TEST_F(StoreQueriesTest, APeriodIsCompleteAfterOldJobsWereDropped) {
  open(/*max_jobs=*/3000);
  put(1, 6000);
  jobs_.erase(jobs_.begin(), jobs_.begin() + 3000);
  ASSERT_EQ(find_all({}).front(), jobs_.front().id);
  Query query;
  query.filter.since_ms = 1;
  expect_all_matches(query);
  open();
  expect_all_matches(query);
}

// A page ends after 5,000 rows, so a search of all jobs would need three.
TEST_F(StoreQueriesTest, AShortPeriodTakesOnePageHoweverLongTheHistoryIs) {
  put(1, 12'000);
  for (const bool descending : {false, true}) {
    for (const JobId id : {10, 6200, 11'990}) {
      Query query;
      query.filter.descending = descending;
      query.filter.since_ms = jobs_[id].end_ms;
      query.filter.until_ms = jobs_[id].end_ms + 5000;
      expect_all_matches(query);
      EXPECT_EQ(pages_, 1) << id;
    }
  }
}

TEST_F(StoreQueriesTest, TheStepsOfSeveralJobsAreCompleteOverManyPages) {
  constexpr JobId kOwners[] = {1, 3, kBodyRange}, kFirst = 2000, kSteps = 11'000;
  std::vector<Row> rows;
  for (JobId id = kFirst; id < kFirst + kSteps; ++id) {
    Job step = ended_job(id);
    step.spec.user = "alice";
    step.spec.step = std::make_shared<const Step>(Step{kOwners[id < 8000 ? 2 : random_() % 3], {}});
    jobs_.push_back(step);
    rows.push_back(row(id, std::move(step)));
  }
  ASSERT_TRUE(store_->write(rows, kFirst + kSteps).ok());
  Query query;
  for (const JobId owner : kOwners) query.owners[owner] = "alice";
  for (const bool descending : {false, true}) {
    query.filter.descending = descending;
    query.filter.steps_of = {3, kBodyRange};
    query.filter.host = "";
    expect_all_matches(query);
    query.filter.steps_of = {kBodyRange, 1, 3};
    query.filter.host = "n1";
    query.max_jobs = 5000;
    expect_all_matches(query);
  }
}

}  // namespace
}  // namespace xce::history
