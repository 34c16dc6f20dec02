// Measurements of another user's processes by a root without CAP_SYS_PTRACE, as in a container.
#include "worker/common/polled_limits.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/fsuid.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <string>
#include <vector>

#include "worker/common/process_tree.h"
#include "worker/shepherd/shepherd_testutil.h"

namespace xce::worker {
namespace {

class PolledLimits : public ShepherdTest {
 protected:
  static constexpr uid_t kUser = 61433;
  static constexpr size_t kBlockKb = size_t{64} << 10;

  std::string base_dir() const override { return "/tmp"; }  // others must be able to get there

  void SetUp() override {
    ShepherdTest::SetUp();
    ASSERT_EQ(chown(work_.c_str(), kUser, kUser), 0) << "needs root";
    ASSERT_EQ(chmod(data_.c_str(), 0711), 0);
    spec_.run_as = true;
    spec_.uid = spec_.gid = kUser;
    ASSERT_EQ(syscall(SYS_capget, &header_, capabilities_.data()), 0);
    auto reduced = capabilities_;
    reduced[0].effective &= ~(1U << CAP_SYS_PTRACE);
    ASSERT_EQ(syscall(SYS_capset, &header_, reduced.data()), 0);
  }

  void TearDown() override {
    syscall(SYS_capset, &header_, capabilities_.data());
    if (leader_ > 0) {
      kill(-leader_, SIGKILL);
      waitpid(leader_, nullptr, 0);
    }
    ShepherdTest::TearDown();
  }

  // Runs `prepare` in a process of the user. Returns that process and its descendants.
  std::vector<pid_t> start(const std::function<void()>& prepare) {
    leader_ = fork();
    if (leader_ == 0) {
      if (setsid() < 0 || setgid(kUser) != 0 || setuid(kUser) != 0) _exit(1);
      prctl(PR_SET_DUMPABLE, 1);  // as after an exec
      prepare();
      close(creat((work_ + "/ready").c_str(), 0600));
      idle(nullptr);
    }
    EXPECT_TRUE(eventually([&] { return exists("ready"); }));
    std::vector<pid_t> tree = descendants(leader_);
    tree.push_back(leader_);
    return tree;
  }

  static int idle(void* /*unused*/) {
    for (;;) pause();
  }

  static char* allocate() {
    const int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE;
    return static_cast<char*>(mmap(nullptr, kBlockKb << 10, PROT_READ | PROT_WRITE, flags, -1, 0));
  }

  static void fork_idle_children() {
    for (int i = 0; i < 3; ++i)
      if (fork() == 0) idle(nullptr);
  }

  // The rest is the memory of the test program.
  static uint64_t blocks_of(const std::vector<pid_t>& tree) {
    return (certain_memory_kb(tree) + (kBlockKb / 2)) / kBlockKb;
  }

 private:
  __user_cap_header_struct header_{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, 2> capabilities_{};
  pid_t leader_ = 0;
};

TEST_F(PolledLimits, PagesThatAForkSharesCountOnceAndOthersAddUp) {
  const auto tree = start([] {
    allocate();
    fork_idle_children();
    if (fork() == 0) idle(allocate());
    allocate();
  });
  EXPECT_TRUE(eventually([&] { return blocks_of(tree) == 3; })) << blocks_of(tree);
}

TEST_F(PolledLimits, AnAddressSpaceThatIsSharedAsAfterVforkCountsOnce) {
  const auto tree =
      start([] { clone(&idle, allocate() + (kBlockKb << 10), CLONE_VM | SIGCHLD, nullptr); });
  ASSERT_EQ(tree.size(), 2);
  EXPECT_EQ(blocks_of(tree), 1);
}

TEST_F(PolledLimits, OfUnreadableProcessesOnlyTheLargestCounts) {
  const auto tree = start([] {
    prctl(PR_SET_DUMPABLE, 0);
    allocate();
    fork_idle_children();
  });
  EXPECT_EQ(blocks_of(tree), 1);
}

TEST_F(PolledLimits, ReadsTheOwnersFilesAndKeepsItsOwnState) {
  const auto tree = start([] {});
  const int dumpable = prctl(PR_GET_DUMPABLE);
  prctl(PR_SET_PDEATHSIG, SIGTERM);
  EXPECT_EQ(environment_of_process(tree.back()), environment_of_process(getpid()));
  int death_signal = 0;
  prctl(PR_GET_PDEATHSIG, &death_signal);
  prctl(PR_SET_PDEATHSIG, 0);
  EXPECT_EQ(death_signal, SIGTERM);
  EXPECT_EQ(prctl(PR_GET_DUMPABLE), dumpable);
  EXPECT_EQ(setfsuid(0), 0);
  EXPECT_EQ(setfsgid(0), 0);
}

TEST_F(PolledLimits, TheOtherProcessesOfItsUserDoNotCountAgainstAJob) {
  start(&fork_idle_children);
  spec_.max_processes = 3;
  spec_.args = {"sh", "-c", "/bin/true; /bin/true"};
  const StatusExit exit = run();
  EXPECT_EQ(exit.outcome, "COMPLETED") << exit.message;
}

TEST_F(PolledLimits, ThreadsCountAgainstAJob) {
  spec_.max_processes = 3;
  spec_.env = {std::string("PATH=") + std::getenv("PATH")};
  spec_.args = {"python3", "-c",
                "import threading\nfor _ in range(3): threading.Timer(600, int).start()"};
  const StatusExit exit = run();
  EXPECT_NE(exit.message.text().find("limit of 3 processes"), std::string::npos) << exit.message;
}

}  // namespace
}  // namespace xce::worker
