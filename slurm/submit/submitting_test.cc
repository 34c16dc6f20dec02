// What sbatch, srun and salloc share, against a scripted controller.
#include "slurm/submit/submitting.h"

#include <gtest/gtest.h>

#include <atomic>
#include <cstdio>
#include <fstream>
#include <set>

#include "libxce/client/testing/client_fixture.h"

namespace xce::slurm {
namespace {

using client::Answer;
using client::MockMaster;
using client::Seen;
using client::Which;

absl::StatusOr<std::unique_ptr<cli::Session>> session_to(const MockMaster& master) {
  cli::Connection connection;
  connection.masters = {"127.0.0.1:" + std::to_string(master.port()), "the test"};
  connection.deadline_ms = 5000;
  connection.notice = false;
  return cli::Session::open(connection);
}

JobSpec any_job() {
  JobSpec job;
  job.body = std::make_shared<const JobBody>(JobBody{"", {"true"}, {}});
  return job;
}

TEST(Submitting, ARefusalAfterAnUnknownOutcomeLeavesItUnknown) {
  std::atomic<int> sent{0};
  MockMaster master([&sent](const Seen& seen) {
    if (seen.which != Which::JOB_SUBMIT) return Answer();
    return client::status(++sent <= 3 ? E_XCE_OUTCOME_UNKNOWN : E_XCE_PERM);  // 3 end one call
  });
  const auto session = session_to(master);
  ASSERT_TRUE(session.ok()) << session.status();
  const absl::Status status = submit(**session, any_job()).status();
  EXPECT_TRUE(absl::IsUnknown(status)) << status;
}

TEST(Submitting, AllAttemptsHaveOneKeyAndMakeOneJob) {
  std::atomic<int> sent{0};
  MockMaster master([&sent](const Seen& seen) {
    if (seen.which != Which::JOB_SUBMIT) return Answer();
    // The first time nobody knows what became of it; the second time the job is there.
    if (++sent == 1) return client::status(E_XCE_OUTCOME_UNKNOWN);
    Answer there = client::status(E_XCE_DUP_JOB);
    there.existing = true;
    return there;
  });
  const auto session = session_to(master);
  ASSERT_TRUE(session.ok()) << session.status();
  const auto job = submit(**session, any_job());
  ASSERT_TRUE(job.ok()) << job.status();
  EXPECT_EQ(*job, 42u);
  std::set<std::string> keys;
  for (const Seen& seen : master.seen())
    if (seen.which == Which::JOB_SUBMIT) keys.insert(seen.submit_key);
  EXPECT_EQ(keys.size(), 1u);
  EXPECT_NE(*keys.begin(), "");
}

TEST(Submitting, ARefusalIsFinal) {
  MockMaster master([](const Seen& seen) {
    return seen.which == Which::JOB_SUBMIT ? client::status(E_XCE_INVALID) : Answer();
  });
  const auto session = session_to(master);
  ASSERT_TRUE(session.ok()) << session.status();
  EXPECT_FALSE(submit(**session, any_job()).ok());
  EXPECT_EQ(master.count(Which::JOB_SUBMIT), 1u);
}

TEST(Submitting, ListsOfHostsMayBeInFiles) {
  const std::string path = testing::TempDir() + "/hosts";
  std::ofstream(path) << "n1 n2\nn[4-5]\n";
  Given given;
  given.add("nodelist", "n9");
  given.add("nodefile", path);
  given.add("exclude", path);
  given.words = {"hostname"};
  const auto read = with_files(given);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(read->text("nodelist"), "n1,n2,n[4-5]");
  EXPECT_EQ(read->text("exclude"), "n1,n2,n[4-5]");
  EXPECT_EQ(read->words, given.words);
  given.add("nodefile", path + "-not");
  EXPECT_FALSE(with_files(given).ok());
  std::remove(path.c_str());
}

}  // namespace
}  // namespace xce::slurm
