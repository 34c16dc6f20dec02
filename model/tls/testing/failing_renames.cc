#include "model/tls/testing/failing_renames.h"

#include <fcntl.h>

#include <cerrno>
#include <cstdio>

namespace {

thread_local int successes_left = -1;  // negative: unlimited

}  // namespace

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): glibc's names are reserved
extern "C" int rename(const char* from, const char* to) noexcept {
  if (successes_left == 0) {
    errno = ENOSPC;
    return -1;
  }
  if (successes_left > 0) --successes_left;
  return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

namespace xce::net {

FailingRenames::FailingRenames(int successes) { successes_left = successes; }
FailingRenames::~FailingRenames() { successes_left = -1; }

}  // namespace xce::net
