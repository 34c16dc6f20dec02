#include "common/base/systemd.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <cstdlib>

#include "common/base/log.h"
#include "common/base/unique_fd.h"
#include "spdlog/spdlog.h"

namespace xce {
namespace {

TEST(Systemd, ReadinessReachesTheNotifySocket) {
  const UniqueFd fd(socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  ASSERT_EQ(bind(fd.get(), generic, sizeof(sa_family_t)), 0);  // picks an unused abstract name
  socklen_t size = sizeof address;
  ASSERT_EQ(getsockname(fd.get(), generic, &size), 0);
  const std::string name(address.sun_path + 1, size - offsetof(sockaddr_un, sun_path) - 1);
  setenv("NOTIFY_SOCKET", ("@" + name).c_str(), 1);
  notify_ready("all is well");
  unsetenv("NOTIFY_SOCKET");
  std::array<char, 64> message{};
  ASSERT_GT(recv(fd.get(), message.data(), message.size() - 1, 0), 0);
  EXPECT_STREQ(message.data(), "READY=1\nSTATUS=all is well");
}

// What a warning looks like when JOURNAL_STREAM names standard error's inode plus `offset`.
std::string warning_with_stream(ino_t offset) {
  ::testing::internal::CaptureStderr();
  struct stat file {};
  fstat(STDERR_FILENO, &file);
  const std::string stream =
      std::to_string(file.st_dev) + ":" + std::to_string(file.st_ino + offset);
  setenv("JOURNAL_STREAM", stream.c_str(), 1);
  log::init("xce_test", "info", "json");
  spdlog::warn("careful");
  unsetenv("JOURNAL_STREAM");
  return ::testing::internal::GetCapturedStderr();
}

TEST(Systemd, LogLinesHaveAPriorityOnlyInTheJournal) {
  EXPECT_EQ(warning_with_stream(0).substr(0, 4), "<4>{");
  EXPECT_EQ(warning_with_stream(1).substr(0, 1), "{");
}

}  // namespace
}  // namespace xce
