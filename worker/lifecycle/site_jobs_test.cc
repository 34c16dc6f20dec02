#include "worker/lifecycle/site_jobs.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <variant>

#include "submission/layout/job_hosts.h"

namespace xce::worker {
namespace {

// Host n2 of a job whose script runs on n1.
class SiteJobsTest : public ::testing::Test, public SitePrograms {
 protected:
  SiteJobsTest() {
    digest_.id = 17;
    digest_.attempt = 1;
    digest_.state = JobState::kStarting;
    digest_.allocs = {{"n1", 1}, {"n2", 1}};
    AttemptLog log;
    log.job_hosts = layout::fold_hosts(digest_.allocs);
    digest_.attempts = log;
  }

  bool has_site_programs() const override { return true; }
  bool runs_prolog_at_placement() const override { return at_placement_; }
  void describe(const Job& /*job*/) override { calls_ += "describe "; }
  bool begin_prolog(Key /*job*/) override {
    if (!busy_) calls_ += "prolog ";
    return !busy_;
  }
  void owe_epilog(Key /*job*/) override { calls_ += "owe "; }
  void note_result(Key /*job*/, const SiteResult& result) override {
    calls_ += "result=" + std::to_string(result.exit_code) + " ";
  }

  void end_script() {
    AttemptLog log = digest_.attempts;
    log.completing_ms = 2000;
    digest_.attempts = log;
    digest_.start_ms = 1000;
    digest_.exit_code = 3;
  }
  // Returns what the programs were asked to do.
  std::string observe() {
    ++digest_.modify_index;
    jobs_.observe(digest_, lifecycle_);
    for (const Action& action : lifecycle_.step(Observed{digest_}, 0)) {
      if (const auto* const release = std::get_if<Release>(&action)) jobs_.release(release->key);
    }
    jobs_.begin_prologs();
    return std::exchange(calls_, "");
  }

  Job digest_;
  bool at_placement_ = true;
  bool busy_ = false;
  std::string calls_;
  Lifecycle lifecycle_{"n2"};
  SiteJobs jobs_{"n2", this};
};

TEST_F(SiteJobsTest, ThePrologBeginsOnceWithoutAStep) {
  EXPECT_EQ(observe(), "describe prolog ");
  EXPECT_EQ(observe(), "");
  end_script();
  EXPECT_EQ(observe(), "result=3 ");
  EXPECT_EQ(observe(), "");
}

TEST_F(SiteJobsTest, ByDefaultAHostWithoutAStepRunsOnlyTheEpilog) {
  at_placement_ = false;
  EXPECT_EQ(observe(), "describe ");
  end_script();
  EXPECT_EQ(observe(), "owe result=3 ");
}

TEST_F(SiteJobsTest, TheDescriptionIsUpdatedUntilAStepBeginsTheProlog) {
  at_placement_ = false;
  EXPECT_EQ(observe(), "describe ");
  EXPECT_EQ(observe(), "describe ");
  jobs_.step_began_prolog({17, 1});
  EXPECT_EQ(observe(), "");
  end_script();
  EXPECT_EQ(observe(), "result=3 ");
}

TEST_F(SiteJobsTest, TheEpilogRunsAloneIfTheScriptEndsBeforeThePrologBegins) {
  busy_ = true;
  EXPECT_EQ(observe(), "describe ");
  busy_ = false;
  end_script();
  EXPECT_EQ(observe(), "owe result=3 ");
}

TEST_F(SiteJobsTest, AJobThatAFailoverHasHiddenGetsItsEpilog) {
  jobs_.reconciled();
  jobs_.joined();
  end_script();
  EXPECT_EQ(observe(), "describe owe result=3 ");
}

TEST_F(SiteJobsTest, ARestartDoesNotRepeatAFinishedEpilog) {
  end_script();
  EXPECT_EQ(observe(), "");
}

TEST_F(SiteJobsTest, NoPrologBeginsForAJobThatIsBeingStopped) {
  digest_.desired = Desired::kKill;
  EXPECT_EQ(observe(), "describe ");
}

TEST_F(SiteJobsTest, UnderOlderControllersOnlyAStepBeginsTheProlog) {
  digest_.attempts.clear();
  EXPECT_TRUE(jobs_.awaits_record({17, 1}));
  EXPECT_EQ(observe(), "");
  EXPECT_FALSE(jobs_.awaits_record({17, 1}));
}

}  // namespace
}  // namespace xce::worker
