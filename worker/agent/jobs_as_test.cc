// As whom jobs run, and name services that fail or hang.
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdlib>

#include "worker/agent/agent_testutil.h"

namespace xce::worker {
namespace {

UserOnHost person(uint32_t uid, const std::string& name) {
  UserOnHost user;
  user.uid = uid;
  user.gid = getegid();
  user.name = name;
  user.groups = {user.gid};
  return user;
}

class JobsAs : public AgentTest {
 protected:
  // Users whom the name services know; ann is who runs this test.
  void SetUp() override {
    jobs_.min_uid = 100;
    jobs_.allow_root_jobs = true;
    jobs_.submitters = std::make_shared<UserDirectory>(
        [this](uint32_t uid, uint32_t) -> absl::StatusOr<UserOnHost> {
          while (hang_ && uid != 7777) usleep(1000);
          if (fail_) return absl::UnavailableError("no groups from the name services");
          return person(uid, uid == geteuid() ? "ann" : uid == 50 ? "daemon" : "bob");
        },
        1500);
    AgentTest::SetUp();
  }
  void TearDown() override {
    hang_ = false;
    AgentTest::TearDown();
  }
  void dispatch(JobId id, const std::string& user, uint32_t uid) {
    daemon_->link.dispatch(id, 1, {"true"}, data_, true, false, [&](Job* job) {
      job->spec.user = user;
      job->spec.uid = uid;
      job->spec.gid = getegid();
    });
  }
  std::atomic<bool> hang_{false}, fail_{false};
};

TEST_F(JobsAs, WhoIsRefusedIsToldWhy) {
  dispatch(17, "carl", 3000);
  EXPECT_TRUE(reaches(17, JobState::kFailed));
  EXPECT_NE(message(17).find("belongs to bob"), std::string::npos) << message(17);
  dispatch(18, "daemon", 50);
  EXPECT_TRUE(reaches(18, JobState::kFailed));
  EXPECT_NE(message(18).find("--min-uid"), std::string::npos) << message(18);
}

TEST_F(JobsAs, RootIsRefusedUnlessAllowed) {
  JobSettings settings;
  JobSpec spec;
  spec.user = "root";
  spec.gid = getegid();
  EXPECT_NE(refusal(settings, "n1", spec, person(0, "root")).text().find("--allow-root-jobs"),
            std::string::npos);
  settings.allow_root_jobs = true;
  EXPECT_EQ(refusal(settings, "n1", spec, person(0, "root")), "");
  EXPECT_NE(
      refusal(settings, "n1", spec, person(0, "")).text().find("no user on the host has this UID"),
      std::string::npos);
}

TEST_F(JobsAs, AJobIsRefusedWithoutItsGroup) {
  JobSpec spec;
  spec.user = "bob";
  spec.uid = 3000;
  spec.gid = getegid() + 1;
  EXPECT_EQ(refusal({}, "n1", spec, person(3000, "bob")).code(), "group_missing_on_host");
}

class JobsInPam : public JobsAs {
 protected:
  void SetUp() override {
    jobs_.pam_service = "/no/such/service";
    JobsAs::SetUp();
  }
};

TEST_F(JobsInPam, WithoutTheSessionThatIsConfiguredNoJobRuns) {
  dispatch(17, "ann", geteuid());
  EXPECT_TRUE(reaches(17, JobState::kFailed));
  EXPECT_NE(message(17).find("cannot open a PAM session for ann"), std::string::npos)
      << message(17);
}

TEST_F(JobsAs, NameServicesThatHangDelayNobodyElseAndGiveTheJobBack) {
  hang_ = true;
  dispatch(17, "ann", geteuid());
  const int joins_before = joins();
  ASSERT_TRUE(eventually([&] { return told_fault().find("name service") != std::string::npos; }))
      << "the supervisor goes on, and the host says what is wrong";
  EXPECT_GT(joins(), joins_before);
  EXPECT_TRUE(reaches(17, JobState::kPending)) << "given back: " << message(17);
  EXPECT_NE(message(17).find("name service"), std::string::npos) << message(17);
}

TEST_F(JobsAs, WithoutTheUsersGroupsNothingStarts) {
  fail_ = true;
  dispatch(17, "ann", geteuid());
  EXPECT_TRUE(reaches(17, JobState::kPending));
  EXPECT_NE(message(17).find("no groups"), std::string::npos) << message(17);
}

TEST_F(JobsAs, AJobThatWaitsForTheNameServicesCanBeKilled) {
  hang_ = true;
  dispatch(17, "ann", geteuid());
  daemon_->link.wish(17, Desired::kKill);
  EXPECT_TRUE(reaches(17, JobState::kKilled)) << message(17);
}

TEST_F(JobsAs, FilesThatHangDelayNobodyElsesOutput) {
  hang_ = true;  // as a file server that is away does, for this reader
  const auto ended = [&](JobId id, uint32_t uid) {
    Job job;
    job.id = id;
    job.state = JobState::kCompleted;
    job.spec.uid = uid;
    job.stdout_file = data_ + "/out";
    with_cluster([&] { cluster_.jobs[id] = job; });
  };
  std::ofstream(data_ + "/out") << "hello";
  for (JobId id = 100; id < 160; ++id) {
    ended(id, 1234 + id % 12);
    OutputQuery query;
    query.query_id = id;
    query.job = id;
    query.wait_ms = 5000;
    daemon_->logs.ask(query);
  }
  ended(17, 7777);
  const auto begin = std::chrono::steady_clock::now();
  OutputQuery query;
  query.query_id = 17;
  query.job = 17;
  query.wait_ms = 5000;
  daemon_->logs.ask(query);
  const auto answered = [&] {
    absl::MutexLock lock(&cluster_.mutex);
    for (const OutputChunk& chunk : cluster_.output_answers)
      if (chunk.query_id == 17) return true;
    return false;
  };
  EXPECT_TRUE(eventually(answered));
  EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::milliseconds(1000));
}

TEST(ReadLog, ShowsNothingOfTheWorkerItself) {
  const char* base = std::getenv("TEST_TMPDIR");
  const std::string link = std::string(base == nullptr ? "/tmp" : base) + "/link";
  for (const char* target : {"/proc/self/maps", "/proc/self/environ", "/proc/self/exe"}) {
    unlink(link.c_str());
    ASSERT_EQ(symlink(target, link.c_str()), 0);
    EXPECT_EQ(read_output(link, 0, 100, true).data, "") << target;
  }
}

}  // namespace
}  // namespace xce::worker
