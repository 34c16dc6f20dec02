#include "common/base/standard_files.h"

#include <sys/wait.h>

#include "gtest/gtest.h"

namespace xce {
namespace {

TEST(StandardFilesTest, AProcessWithoutThemHasTheNullDeviceThere) {
  const pid_t child = fork();
  if (child == 0) {
    for (const int fd : {0, 1, 2}) close(fd);
    open_standard_files();
    const bool all = fcntl(0, F_GETFD) >= 0 && fcntl(1, F_GETFD) >= 0 && fcntl(2, F_GETFD) >= 0;
    _exit(all && open("/dev/null", O_RDONLY) > STDERR_FILENO ? 0 : 1);
  }
  int status = 1;
  ASSERT_EQ(waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
}

}  // namespace
}  // namespace xce
