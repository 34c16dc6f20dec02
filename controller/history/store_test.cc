// The history's rows on disk: pages by every criterion, restarts, what goes to another node.
#include "controller/history/store.h"

#include <fcntl.h>

#include <chrono>
#include <fstream>
#include <random>
#include <thread>

#include "absl/strings/str_cat.h"
#include "controller/history/history_testutil.h"

namespace xce::history {
namespace {

class StoreTest : public testing::Test {
 protected:
  StoreTest() { open(); }
  void open(uint64_t max_jobs = 0, uint64_t max_bytes = 0) {
    store_.reset();
    auto store = Store::open(dir_ / "history", max_jobs, max_bytes);
    ASSERT_TRUE(store.ok()) << store.status();
    store_ = *std::move(store);
  }
  void put(JobId first, JobId last) {
    std::vector<Row> rows;
    for (JobId id = first; id <= last; ++id) rows.push_back(row(100 + id, ended_job(id)));
    ASSERT_TRUE(store_->write(rows, 100 + last).ok());
  }
  std::string find(const JobFilter& filter, size_t max_jobs = 100) {
    Query query;
    query.filter = filter;
    query.max_jobs = max_jobs;
    return ids_of(store_->find(query));
  }
  TempDir dir_;
  std::unique_ptr<Store> store_;
  const std::atomic<bool> stop_{false};
};

TEST_F(StoreTest, AJobComesBackWhole) {
  Job job = ended_job(7, JobState::kFailed);
  auto body = std::make_shared<JobBody>();
  body->script = "#!/bin/sh\nexit 3\n";
  body->env = {"A=1", "B=2"};
  job.spec.body = body;
  job.exit_code = 3;
  job.usage = {1, 2, 3};
  ASSERT_TRUE(store_->write({row(9, job)}, 9).ok());
  Query query;
  query.filter.ids = {7};
  query.filter.full = true;
  const auto page = store_->find(query);
  ASSERT_TRUE(page.ok()) << page.status();
  ASSERT_EQ(page->jobs.size(), 1u);
  const Job& got = page->jobs[0];
  EXPECT_EQ(got.spec.body->script, body->script);
  EXPECT_EQ(got.spec.body->env, body->env);
  EXPECT_EQ(got.exit_code, 3);
  EXPECT_EQ(got.usage->peak_memory_kb, 2u);
  EXPECT_EQ(got.allocs, job.allocs);
  EXPECT_EQ(got.state, JobState::kFailed);
}

TEST_F(StoreTest, TheHostListOfAWideStepIsStoredOnceAndComesBackWithEachPart) {
  constexpr JobId kHosts = 200;
  Step step{1, {}};
  for (JobId i = 0; i < kHosts; ++i) step.hosts.push_back("host" + std::to_string(i));
  step.tasks.assign(kHosts, 2);
  Job part = ended_job(2);
  part.spec.body = std::make_shared<const JobBody>(JobBody{"", {"hostname"}});
  part.spec.step = std::make_shared<const Step>(step);
  EXPECT_EQ(encode_record(9, part, {}).find("host199"), std::string::npos);
  std::vector<Row> rows;
  for (part.id = 2; part.id < 2 + kHosts; ++part.id) rows.push_back(row(9, part));
  part.spec.step = std::make_shared<const Step>(Step{1, {"other"}});  // with the same body
  rows.push_back(row(9, part));
  ASSERT_TRUE(store_->write(rows, 9).ok());
  for (const bool full : {false, true}) {
    Query query;
    query.filter.ids = {1 + kHosts, 2 + kHosts};
    query.filter.full = full;
    const auto page = store_->find(query);
    ASSERT_TRUE(page.ok()) << page.status();
    ASSERT_EQ(page->jobs.size(), 2u);
    EXPECT_EQ(page->jobs[0].spec.step->hosts, step.hosts);
    EXPECT_EQ(page->jobs[0].spec.step->tasks, step.tasks);
    EXPECT_EQ(page->jobs[0].spec.body != nullptr, full);
    EXPECT_EQ(page->jobs[1].spec.step->hosts, std::vector<std::string>{"other"});
  }
}

TEST_F(StoreTest, TheStepsOfAJobAreFoundByItHoweverLongAgo) {
  put(1, 3);
  const auto step = [](JobId id, JobId job) {
    Job ended = ended_job(id);
    ended.spec.user = ended_job(job).spec.user;
    ended.spec.step = std::make_shared<const Step>(Step{job, {}});
    return ended;
  };
  ASSERT_TRUE(
      store_->write({row(120, step(5, 2)), row(121, step(2000, 2)), row(122, step(7, 4))}, 122)
          .ok());
  JobFilter filter;
  filter.steps_of = {2};
  EXPECT_EQ(find(filter), "5 2000 next 0");
  filter.after_id = 5;
  EXPECT_EQ(find(filter), "2000 next 0");
  filter.after_id = 0;
  filter.steps_of = {4};  // is not here: it still runs
  EXPECT_EQ(find(filter), "next 0");
  Query query;
  query.filter = filter;
  query.owners[4] = ended_job(4).spec.user;
  EXPECT_EQ(ids_of(store_->find(query)), "7 next 0");
  filter = {};
  filter.steps = Steps::kNone;
  EXPECT_EQ(find(filter), "1 2 3 next 0");
}

// Tasks of an array that never ran: one row, found by each of its ids.
TEST_F(StoreTest, ARecordOfTasksIsOneRow) {
  put(1, 3);
  Job job = ended_job(4, JobState::kKilled);
  job.allocs.clear();
  job.array_id = 4;
  job.tasks = 100;
  job.indices = TaskIndices(std::vector<IndexRange>{{0, 100, 5}});
  ASSERT_TRUE(store_->write({row(120, job), row(121, ended_job(104))}, 121).ok());
  EXPECT_EQ(find(JobFilter()), "1 2 3 4 104 next 0");
  JobFilter filter;
  filter.ids = {3, 4, 50, 103, 104, 105};
  EXPECT_EQ(find(filter), "3 4 50 103 104 next 0");
  Query query;
  query.filter.ids = {103};
  query.filter.full = true;
  const auto page = store_->find(query);
  ASSERT_TRUE(page.ok());
  EXPECT_EQ(page->jobs.at(0).array_index, 495u);
  EXPECT_EQ(page->jobs.at(0).tasks, 1u);
  EXPECT_EQ(page->jobs.at(0).spec.body->args, job.spec.body->args);
}

TEST_F(StoreTest, EqualBodiesAreThereOnceAndGoWithTheirLastJob) {
  const auto bytes = [&] {
    uint64_t sum = 0;
    for (const auto& file : std::filesystem::directory_iterator(dir_ / "history"))
      if (file.path().extension() == ".log") sum += std::filesystem::file_size(file);
    return sum;
  };
  open(1000);
  auto body = std::make_shared<JobBody>();
  body->script = std::string(100000, 'x');
  std::vector<Row> rows;
  for (JobId id = 1; id <= 500; ++id) {
    Job job = ended_job(id);
    job.spec.user = "ann";
    job.spec.body = id % 2 ? body : std::make_shared<JobBody>(*body);  // equal, and another one
    rows.push_back(row(id, job));
  }
  ASSERT_TRUE(store_->write(rows, 500).ok());
  EXPECT_LT(bytes(), 1000000u);
  Query query;
  query.filter.ids = {2, 499};
  query.filter.full = true;
  auto page = store_->find(query);
  ASSERT_TRUE(page.ok());
  for (const Job& job : page->jobs) EXPECT_EQ(job.spec.body->script, body->script);
  query.filter.full = false;
  EXPECT_EQ(store_->find(query)->jobs.at(0).spec.body, nullptr);
  // Another node that has what departed before gets the rest, which has the same body.
  TempDir other_dir;
  auto other = Store::open(other_dir / "history", 0);
  ASSERT_TRUE(other.ok());
  ASSERT_TRUE((*other)->write({rows[0]}, 1).ok());
  ASSERT_TRUE(store_->export_to(other_dir / "pack", 1, stop_).ok());
  ASSERT_TRUE((*other)->import_from(other_dir / "pack").ok());
  query.filter.full = true;
  page = (*other)->find(query);
  ASSERT_TRUE(page.ok());
  EXPECT_EQ(page->jobs.at(1).spec.body->script, body->script);
  // After as many newer jobs as are kept, all of it is dropped.
  put(2 * kBodyRange, 2 * kBodyRange + 999);
  EXPECT_EQ(find(JobFilter(), 1), "2048 next 2048");
}

TEST_F(StoreTest, PagesEitherWay) {
  put(1, 9);
  JobFilter filter;
  EXPECT_EQ(find(filter, 4), "1 2 3 4 next 4");
  filter.after_id = 4;
  EXPECT_EQ(find(filter, 5), "5 6 7 8 9 next 0");
  filter.after_id = 9;
  EXPECT_EQ(find(filter, 5), "next 0");
  filter.descending = true;
  filter.after_id = 0;
  EXPECT_EQ(find(filter, 4), "9 8 7 6 next 6");
  filter.after_id = 6;
  EXPECT_EQ(find(filter, 4), "5 4 3 2 next 2");
  filter.after_id = 1;
  EXPECT_EQ(find(filter, 4), "next 0");
}

TEST_F(StoreTest, APageIsBoundedInBytes) {
  put(1, 9);
  Query query;
  query.max_bytes = 1;  // one job all the same
  EXPECT_EQ(ids_of(store_->find(query)), "1 next 1");
  query.max_bytes = 1000;
  EXPECT_EQ(ids_of(store_->find(query)), "1 2 next 2");
}

TEST_F(StoreTest, ByEachCriterion) {
  put(1, 9);
  ASSERT_TRUE(store_->write({row(110, ended_job(10, JobState::kFailed))}, 110).ok());
  JobFilter filter;
  filter.user = "bob";
  EXPECT_EQ(find(filter), "2 4 6 8 10 next 0");
  filter.states = 1u << static_cast<unsigned>(JobState::kFailed);
  EXPECT_EQ(find(filter), "10 next 0");
  filter = JobFilter();
  filter.host = "n1";
  EXPECT_EQ(find(filter), "1 4 7 10 next 0");
  filter = JobFilter();
  filter.name = "job-5";
  EXPECT_EQ(find(filter), "5 next 0");
  filter = JobFilter();
  filter.queue = "night";
  EXPECT_EQ(find(filter), "next 0");
  filter.queue = "default";
  filter.since_ms = 3000;
  filter.until_ms = 6000;
  EXPECT_EQ(find(filter), "3 4 5 next 0");
}

TEST_F(StoreTest, APageOfOneUserJumpsOverOtherUsersJobs) {
  constexpr JobId kLast = 12 * kBodyRange;
  std::vector<Row> rows;
  for (JobId id = 1; id <= kLast; ++id) {
    Job job = ended_job(id);
    if (id == 3 || id == 4 || id == kBodyRange + 5 || id == kLast - 1) job.spec.user = "al";
    if (id == kBodyRange + 5) job.spec.step = std::make_shared<const Step>(Step{700, {}});
    rows.push_back(row(id, std::move(job)));
  }
  ASSERT_TRUE(store_->write(rows, kLast).ok());
  JobFilter filter;
  filter.user = "al";
  EXPECT_EQ(find(filter), "3 4 1029 12287 next 0");
  filter.after_id = 4;
  EXPECT_EQ(find(filter), "1029 12287 next 0");
  filter.descending = true;
  filter.after_id = 0;
  EXPECT_EQ(find(filter), "12287 1029 4 3 next 0");
  filter.after_id = 1029;
  EXPECT_EQ(find(filter), "4 3 next 0");
  filter.user = "a";
  EXPECT_EQ(find(filter), "next 0");

  // Rows 3 and 4 are still on the disk, but no longer in the index.
  open(/*max_jobs=*/kLast - 200);
  ASSERT_TRUE(store_->write({row(kLast + 1, ended_job(kLast + 200))}, kLast + 1).ok());
  filter.user = "al";
  filter.after_id = 0;
  EXPECT_EQ(find(filter), "12287 1029 next 0");
}

TEST_F(StoreTest, TheLimitCountsJobsHoweverFarApartTheirIdsAre) {
  open(/*max_jobs=*/6);
  put(1, 3);
  put(1'000'000'001, 1'000'000'002);
  EXPECT_EQ(find({}), "1 2 3 1000000001 1000000002 next 0");
  constexpr JobId kHigh = (JobId{1} << 53) - 10;
  put(kHigh, kHigh + 2);
  EXPECT_EQ(find({}), absl::StrCat("3 1000000001 1000000002 ", kHigh, " ", kHigh + 1, " ",
                                   kHigh + 2, " next 0"));
}

TEST_F(StoreTest, TheLimitCountsJobsThatEndLateAndEachTaskOfAnArray) {
  open(/*max_jobs=*/8);
  put(1, 3);
  put(5000, 5001);
  put(9000, 9000);
  Job tasks = ended_job(5010, JobState::kKilled);
  tasks.array_id = tasks.id;
  tasks.tasks = 4;
  ASSERT_TRUE(store_->write({row(9200, tasks)}, 9200).ok());
  EXPECT_EQ(find({}), "3 5000 5001 5010 9000 next 0");
}

TEST_F(StoreTest, APageEndsAfterFiveThousandRowsWithoutAMatch) {
  put(1, 5'050);
  JobFilter filter;
  filter.name = "job-5040";
  EXPECT_EQ(find(filter), "next 5000");
  filter.after_id = 5'000;
  EXPECT_EQ(find(filter), "5040 next 0");
}

TEST_F(StoreTest, ByIds) {
  put(1, 9);
  JobFilter filter;
  filter.ids = {8, 3, 99, 3, 1};
  EXPECT_EQ(find(filter), "1 3 8 next 0");
  EXPECT_EQ(find(filter, 2), "1 3 next 3");
  filter.after_id = 3;
  EXPECT_EQ(find(filter, 2), "8 next 0");
  filter.after_id = 0;
  filter.descending = true;
  EXPECT_EQ(find(filter, 1), "8 next 8");
  filter.user = "alice";
  EXPECT_EQ(find(filter), "3 1 next 0");
}

TEST_F(StoreTest, ByArray) {
  put(1, 3);
  std::vector<Row> rows;
  for (JobId id = 4; id <= 8; ++id) {
    if (id == 6) continue;  // a task that has not departed
    Job job = ended_job(id);
    job.array_id = 4;
    rows.push_back(row(200, job));
  }
  ASSERT_TRUE(store_->write(rows, 200).ok());
  put(9, 12);
  JobFilter filter;
  filter.array_id = 4;
  EXPECT_EQ(find(filter), "4 5 7 8 next 0");
  EXPECT_EQ(find(filter, 3), "4 5 7 next 7");
  filter.user = "bob";
  EXPECT_EQ(find(filter), "4 8 next 0");
  filter.descending = true;
  EXPECT_EQ(find(filter), "8 4 next 0");
  filter.array_id = 9;
  EXPECT_EQ(find(filter), "next 0");
}

TEST_F(StoreTest, BeyondTheStopNothingIsLookedAt) {
  put(1, 9);
  Query query;
  query.stop_at = 4;
  EXPECT_EQ(ids_of(store_->find(query)), "1 2 3 4 next 0");
  query.filter.descending = true;
  EXPECT_EQ(ids_of(store_->find(query)), "9 8 7 6 5 4 next 0");
}

TEST_F(StoreTest, SurvivesARestart) {
  EXPECT_EQ(store_->written(), 0u);
  put(1, 9);
  ASSERT_TRUE(store_->write({}, 150).ok());  // entries without rows count as well
  open();
  EXPECT_EQ(store_->written(), 150u);
  EXPECT_EQ(find(JobFilter()), "1 2 3 4 5 6 7 8 9 next 0");
  ASSERT_TRUE(store_->write({}, 120).ok());
  EXPECT_EQ(store_->written(), 150u);  // never back
}

TEST_F(StoreTest, AnotherNodeGetsWhatItLacks) {
  put(1, 9);  // departed with 101..109
  TempDir other_dir;
  auto other = Store::open(other_dir / "history", 0);
  ASSERT_TRUE(other.ok());
  ASSERT_TRUE((*other)->write({row(101, ended_job(1))}, 105).ok());
  const std::string file = other_dir / "pack";
  ASSERT_TRUE(store_->export_to(file, 105, stop_).ok());
  ASSERT_TRUE((*other)->import_from(file).ok());
  EXPECT_EQ((*other)->written(), 109u);
  Query all;
  EXPECT_EQ(ids_of((*other)->find(all)), "1 6 7 8 9 next 0");  // and nothing else was sent
  EXPECT_FALSE(std::filesystem::exists(file));
  other = absl::UnknownError("closed");
  other = Store::open(other_dir / "history", 0);
  ASSERT_TRUE(other.ok());
  EXPECT_EQ((*other)->written(), 109u);
  EXPECT_EQ(ids_of((*other)->find(all)), "1 6 7 8 9 next 0");
}

TEST_F(StoreTest, AnEmptyHistoryGoesToAnotherNodeToo) {
  TempDir other_dir;
  auto other = Store::open(other_dir / "history", 0);
  ASSERT_TRUE(other.ok());
  ASSERT_TRUE((*other)->write({row(101, ended_job(1))}, 105).ok());
  const std::string file = other_dir / "pack";
  ASSERT_TRUE(store_->export_to(file, 0, stop_).ok());
  ASSERT_TRUE((*other)->import_from(file).ok());
  EXPECT_EQ((*other)->written(), 105u);  // the sender's position does not take it back
  other = absl::UnknownError("closed");
  other = Store::open(other_dir / "history", 0);
  ASSERT_TRUE(other.ok());
  EXPECT_EQ((*other)->written(), 105u);
}

TEST_F(StoreTest, ADamagedPackIsRefusedWhole) {
  put(1, 9);
  TempDir other_dir;
  auto other = Store::open(other_dir / "history", 0);
  ASSERT_TRUE(other.ok());
  const std::string file = other_dir / "pack";
  ASSERT_TRUE(store_->export_to(file, 0, stop_).ok());
  {
    std::fstream damaged(file, std::ios::in | std::ios::out | std::ios::binary);
    damaged.seekp(40);
    damaged.put('\x55');
    damaged.put('\xaa');
  }
  const absl::Status status = (*other)->import_from(file);
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_EQ((*other)->written(), 0u);
  EXPECT_EQ(ids_of((*other)->find(Query())), "next 0");
}

TEST_F(StoreTest, TheOldestAreDroppedBeyondTheMost) {
  open(64);
  put(1, 64);
  EXPECT_EQ(find(JobFilter(), 1), "1 next 1");
  put(65, 80);
  EXPECT_EQ(find(JobFilter(), 1), "17 next 17");
  JobFilter filter;
  filter.ids = {1, 16, 17};
  EXPECT_EQ(find(filter), "17 next 0");
}

// Large scripts, each different: the disk does not fill, and the newest jobs stay whole.
TEST_F(StoreTest, TheOldestAreDroppedBeyondTheMostBytes) {
  constexpr uint64_t kMiB = uint64_t{1} << 20;
  const auto bytes = [&] {
    uint64_t sum = 0;
    std::error_code gone;  // files come and go meanwhile
    for (const auto& file : std::filesystem::directory_iterator(dir_ / "history")) {
      const uint64_t size = std::filesystem::file_size(file, gone);
      if (!gone) sum += size;
    }
    return sum;
  };
  open(0, 4 * kMiB);
  std::mt19937 random(1);
  std::string comment(16384, ' ');
  constexpr JobId kJobs = 1024, kApart = kBodyRange / 16;
  for (JobId n = 1; n <= kJobs; ++n) {
    for (char& c : comment) c = static_cast<char>('0' + random() % 64);
    Job job = ended_job(n * kApart);
    job.spec.comment = comment;
    job.spec.body = nullptr;
    ASSERT_TRUE(store_->write({row(n, job)}, n).ok());
  }
  // What was dropped while it was being compacted goes a little later.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  while (bytes() > 6 * kMiB && std::chrono::steady_clock::now() < deadline) {
    ASSERT_TRUE(store_->write({}, kJobs).ok());
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  EXPECT_LE(bytes(), 6 * kMiB);
  Query query;
  query.max_jobs = kJobs;
  query.max_bytes = 64 * kMiB;
  const auto kept = store_->find(query);
  ASSERT_TRUE(kept.ok()) << kept.status();
  EXPECT_GT(kept->jobs.size(), 64u);
  EXPECT_LT(kept->jobs.size(), kJobs / 2);
  query.filter.ids = {kApart, kJobs * kApart};
  query.filter.full = true;
  const auto newest = store_->find(query);
  ASSERT_EQ(ids_of(newest), std::to_string(kJobs * kApart) + " next 0");
  EXPECT_EQ(newest->jobs[0].spec.comment.get(), comment);
}

// One user with large scripts, others with a few old jobs: he loses his own.
TEST_F(StoreTest, WhoHasMostLosesHisOldestFirst) {
  constexpr uint64_t kMiB = uint64_t{1} << 20;
  constexpr JobId kJobs = 1024, kApart = 64;
  open(0, 4 * kMiB);
  std::mt19937 random(1);
  std::vector<Row> rows;
  const auto add = [&](JobId id, const std::string& user, size_t bytes) {
    Job job = ended_job(id);
    job.spec.user = user;
    auto body = std::make_shared<JobBody>();
    for (size_t i = 0; i < bytes; ++i) body->script += static_cast<char>('0' + random() % 64);
    job.spec.comment = body->script;
    job.spec.body = user == "mallory" ? nullptr : body;
    rows.push_back(row(id, job));
  };
  for (JobId id = 1; id <= 40; ++id) add(id, id % 2 ? "ann" : "zoe", 1000);
  for (JobId n = 1; n <= kJobs; ++n) {
    add(n * kApart, "mallory", 16384);
    if (n % 8 != 0) continue;
    ASSERT_TRUE(store_->write(rows, n * kApart).ok());
    rows.clear();
    if (n == kJobs / 2) open(0, 4 * kMiB);
  }
  Query query;
  query.max_jobs = kJobs;
  query.filter.full = true;
  for (const char* user : {"ann", "zoe"}) {
    query.filter.user = user;
    const auto kept = store_->find(query);
    ASSERT_TRUE(kept.ok()) << kept.status();
    ASSERT_EQ(kept->jobs.size(), 20u) << user;
    for (const Job& job : kept->jobs) EXPECT_EQ(job.spec.body->script.size(), 1000u);
  }
  query.filter.user = "mallory";
  query.filter.full = false;
  query.max_bytes = 64 * kMiB;
  const auto his = store_->find(query);
  ASSERT_TRUE(his.ok()) << his.status();
  EXPECT_GT(his->jobs.size(), 64u);
  EXPECT_LT(his->jobs.size(), kJobs / 2);
  EXPECT_EQ(his->jobs.back().id, kJobs * kApart);
  query.filter = JobFilter();
  query.filter.ids = {kApart};  // nor is it found by its id
  EXPECT_EQ(ids_of(store_->find(query)), "next 0");
}

TEST_F(StoreTest, DamageIsNamed) {
  put(1, 9);
  store_.reset();
  for (const auto& entry : std::filesystem::directory_iterator(dir_ / "history"))
    if (entry.path().filename().string().rfind("MANIFEST", 0) == 0)
      std::filesystem::resize_file(entry.path(), 10);
  const auto store = Store::open(dir_ / "history", 0);
  ASSERT_FALSE(store.ok());
  EXPECT_NE(std::string(store.status().message()).find(dir_ / "history"), std::string::npos);
  EXPECT_NE(std::string(store.status().message()).find("xce cluster replace"), std::string::npos);
}

}  // namespace
}  // namespace xce::history
