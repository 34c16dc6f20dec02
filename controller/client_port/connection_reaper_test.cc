// The reaper: a killed process's connections end while the kernel still takes its memory back.
#include "controller/client_port/connection_reaper.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>

namespace xce {
namespace {

using Clock = std::chrono::steady_clock;

constexpr size_t kMemory = size_t{512} << 20;

// A process with much memory and one end of `pair`; tells on it that it is ready.
pid_t start_large(const int* pair) {
  const pid_t child = ::fork();
  if (child != 0) return child;
  ::close(pair[0]);
  if (!start_reaper()) ::_exit(1);
  void* const memory =
      ::mmap(nullptr, kMemory, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) ::_exit(2);
  ::madvise(memory, kMemory, MADV_NOHUGEPAGE);
  std::memset(memory, 1, kMemory);
  if (::write(pair[1], "r", 1) != 1) ::_exit(3);
  for (;;) ::pause();
}

// How long before its process is gone the connection ends, in milliseconds.
double lead_ms() {
  int pair[2];
  EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair), 0);
  const pid_t child = start_large(pair);
  ::close(pair[1]);
  char byte = 0;
  EXPECT_EQ(::read(pair[0], &byte, 1), 1);
  ::kill(child, SIGKILL);
  EXPECT_EQ(::read(pair[0], &byte, 1), 0);
  const auto ended = Clock::now();
  int status = 0;
  EXPECT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_TRUE(WIFSIGNALED(status));
  ::close(pair[0]);
  return std::chrono::duration<double, std::milli>(Clock::now() - ended).count();
}

TEST(Reaper, ConnectionsEndBeforeTheMemoryIsFreed) {
  // Half a GB takes tens of milliseconds to free; a busy machine may let the reaper wait now and
  // then.
  double best = 0;
  for (int i = 0; i < 5 && best < 5; ++i) best = std::max(best, lead_ms());
  EXPECT_GE(best, 5);
}

// This process keeps both ends open, so only the reaper can end the connections. It is stopped, as one
// that gets its turn late.
TEST(Reaper, ALateReaperStillEndsAllConnectionsButTheWorkers) {
  int worker[2], peer[2];
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, worker), 0);
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, peer), 0);
  for (const int socket : worker) leave_to_kernel(socket);
  const pid_t child = ::fork();
  if (child == 0) {
    ::setsid();
    if (!start_reaper()) ::_exit(1);
    // It takes its name once it has asked for the signal.
    for (pid_t reaper = 0; reaper == 0; ::sched_yield())
      for (const auto& process : std::filesystem::directory_iterator("/proc")) {
        pid_t pid = 0, parent = 0;
        std::string name, state;
        std::ifstream(process.path() / "stat") >> pid >> name >> state >> parent;
        if (parent == ::getpid() && name == "(xce_reaper)") ::kill(reaper = pid, SIGSTOP);
      }
    ::_exit(0);
  }
  ASSERT_EQ(::waitpid(child, nullptr, 0), child);
  pollfd of_peer{peer[0], POLLIN, 0}, of_worker{worker[0], POLLIN, 0};
  EXPECT_EQ(::poll(&of_peer, 1, 5000), 1);
  EXPECT_EQ(::poll(&of_worker, 1, 0), 0);
  for (const int socket : {worker[0], worker[1], peer[0], peer[1]}) ::close(socket);
}

TEST(Reaper, AnOrdinaryEndLeavesNobodyBehind) {
  int pair[2];
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair), 0);
  const pid_t child = ::fork();
  if (child == 0) {
    ::close(pair[0]);
    ::_exit(start_reaper() ? 0 : 1);
  }
  ::close(pair[1]);
  int status = 0;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
  // The reaper has the other end, too: this ends only once it is gone.
  pollfd wait{pair[0], POLLIN, 0};
  ASSERT_EQ(::poll(&wait, 1, 10000), 1);
  char byte = 0;
  EXPECT_EQ(::read(pair[0], &byte, 1), 0);
  ::close(pair[0]);
}

}  // namespace
}  // namespace xce
