#include "worker/shepherd/stop_signal.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <optional>
#include <utility>

#include "model/stream/stop_mark.h"

namespace xce::worker {
namespace {

TEST(StopSignal, IsClaimedOnce) {
  std::optional<StopClaim> first(std::in_place);
  StopClaim second;
  EXPECT_TRUE(first->take(getpid()));
  EXPECT_FALSE(first->take(getpid()));
  EXPECT_FALSE(second.take(getpid()));
  first.reset();
  EXPECT_TRUE(second.take(getpid()));
}

TEST(StopSignal, IsSentIfTheClaimCannotBeChecked) { EXPECT_TRUE(StopClaim().take(-1)); }

// Starts a process in that group, or in its own for 0. It exits with 0 at a marked SIGTERM.
pid_t start_in_group(pid_t group) {
  sigset_t term;
  sigset_t before;
  sigemptyset(&term);
  sigaddset(&term, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &term, &before);
  const pid_t pid = fork();
  if (pid == 0) {
    alarm(30);
    siginfo_t info{};
    sigwaitinfo(&term, &info);
    _exit(info.si_code == SI_QUEUE && info.si_value.sival_int == stream::kStopMark ? 0 : 1);
  }
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  setpgid(pid, group);
  return pid;
}

TEST(StopSignal, ReachesATasksGroupWithItsMark) {
  const pid_t task = start_in_group(0);
  const pid_t member = start_in_group(task);
  EXPECT_TRUE(is_stopped_by_step(member, getpid()));
  EXPECT_FALSE(is_stopped_by_step(getpid(), getpid()));
  stop_task_groups({task});
  for (const pid_t pid : {task, member}) {
    int status = -1;
    waitpid(pid, &status, 0);
    EXPECT_EQ(status, 0);
  }
}

}  // namespace
}  // namespace xce::worker
