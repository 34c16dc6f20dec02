// Grace periods, stop notices and short leases, with a real shepherd.
#include "worker/shepherd/shepherd_testutil.h"

namespace xce::worker {
namespace {

class StoppingTest : public ShepherdTest {
 protected:
  static constexpr int64_t kLongMs = 600000;

  void start_ignoring_term(uint32_t grace_s) {
    Recovery recovery;
    recovery.grace_s = grace_s;
    spec_.job.spec.recovery = recovery;
    script("#!/bin/sh\ntrap ': > termed' TERM\necho $$ > pid\nwhile :; do sleep 0.02; done\n");
    launch();
    ASSERT_TRUE(eventually([&] { return pid_in("pid") > 0; }));
    started();
  }
  void expedite() {
    AttemptLog log;
    log.lease_ms = 1000;
    spec_.job.attempts = log;
    spec_.job.spec.requeue = true;
  }
  // The short lease then lasts for `left_ms`.
  void confirm(int64_t left_ms) {
    ASSERT_TRUE(write_lease(data_, {boot_ms() + kLongMs, 0, boot_ms() + left_ms - 1000}));
  }
  bool is_paused() const { return has_stopped_process(pid_in("pid")); }
};

TEST_F(StoppingTest, AHandlerCanSaveInTheGracePeriod) {
  Recovery recovery;
  recovery.grace_s = 60;
  spec_.job.spec.recovery = recovery;
  script(
      "#!/bin/sh\ntrap 'sleep 1; echo saved; exit' TERM\ntouch up\nwhile :; do sleep 0.02; done\n");
  launch();
  ASSERT_TRUE(eventually([&] { return exists("up"); }));
  started();
  order("cause 2 0 \nkill 0");
  EXPECT_EQ(ended().outcome, "KILLED");
  const std::string text = output("xce-17.out");
  EXPECT_NE(text.find(": it was preempted\n"), std::string::npos) << text;
  EXPECT_NE(text.find("saved\n"), std::string::npos) << text;
}

TEST_F(StoppingTest, ExpiredLeasePausesTheGracePeriod) {
  spec_.job.spec.requeue = true;
  confirm(0);
  start_ignoring_term(600);
  order("kill 0");
  ASSERT_TRUE(eventually([&] { return exists("termed"); }));
  ASSERT_TRUE(write_lease(data_, {boot_ms(), 0}));
  EXPECT_TRUE(eventually([&] { return is_paused(); }));
  order("kill 9");
  EXPECT_EQ(ended().outcome, "KILLED");
}

TEST_F(StoppingTest, AbandoningAnAttemptEndsTheGracePeriod) {
  start_ignoring_term(600);
  order("kill 0");
  ASSERT_TRUE(eventually([&] { return exists("termed"); }));
  order("cause 4 1 n2\nkill 0");
  EXPECT_EQ(ended().outcome, "KILLED");
}

TEST_F(StoppingTest, ShortLeasePausesAndResumes) {
  expedite();
  confirm(kLongMs);
  start_ignoring_term(1);
  confirm(0);
  ASSERT_TRUE(eventually([&] { return is_paused(); }));
  confirm(kLongMs);
  EXPECT_TRUE(eventually([&] { return !is_paused(); }));
  EXPECT_FALSE(status().exit);
}

TEST_F(StoppingTest, AbandonedAttemptNeverResumes) {
  expedite();
  confirm(kLongMs);
  start_ignoring_term(600);
  confirm(0);
  ASSERT_TRUE(eventually([&] { return is_paused(); }));
  order("cause 4 1 n2\nkill 0");
  confirm(kLongMs);
  EXPECT_EQ(ended().exit_signal, static_cast<uint32_t>(SIGKILL));
  EXPECT_FALSE(exists("termed"));
}

TEST_F(StoppingTest, GuardPausesTheJobOfAStoppedShepherd) {
  expedite();
  confirm(kLongMs);
  start_ignoring_term(1);
  pid_t shepherd = 0;
  std::ifstream("/proc/" + std::to_string(pid_) + "/task/" + std::to_string(pid_) + "/children") >>
      shepherd;
  ASSERT_GT(shepherd, 0);
  kill(shepherd, SIGSTOP);
  confirm(0);
  EXPECT_TRUE(eventually([&] { return is_paused(); }));
  confirm(kLongMs);
  kill(shepherd, SIGCONT);
  EXPECT_TRUE(eventually([&] { return !is_paused(); }));
}

}  // namespace
}  // namespace xce::worker
