#include "common/base/unique_fd.h"

#include <fcntl.h>

#include "gtest/gtest.h"

namespace xce {
namespace {

int open_null() { return open("/dev/null", O_RDONLY | O_CLOEXEC); }
bool is_open(int fd) { return fcntl(fd, F_GETFD) >= 0; }

TEST(UniqueFd, ClosesAtTheEndOfItsScope) {
  const int fd = open_null();
  {
    const UniqueFd owner(fd);
    EXPECT_TRUE(owner.valid());
    EXPECT_TRUE(is_open(owner.get()));
  }
  EXPECT_FALSE(is_open(fd));
}

TEST(UniqueFd, MoveTransfersOwnershipAndClosesTheReplacedDescriptor) {
  const int kept = open_null(), replaced = open_null();
  UniqueFd target(replaced);
  {
    UniqueFd source(kept);
    target = UniqueFd(std::move(source));
  }
  EXPECT_EQ(target.get(), kept);
  EXPECT_TRUE(is_open(kept));
  EXPECT_FALSE(is_open(replaced));
}

TEST(UniqueFd, ReleaseLeavesTheDescriptorOpen) {
  const int fd = UniqueFd(open_null()).release();
  EXPECT_EQ(close(fd), 0);
}

TEST(UniqueFd, ClosingPreservesErrno) {
  UniqueFd owner(open_null());
  close(owner.get());  // so that the owner's close() fails
  errno = ENOSPC;
  owner.reset();
  EXPECT_EQ(errno, ENOSPC);
  EXPECT_FALSE(owner);
}

}  // namespace
}  // namespace xce
