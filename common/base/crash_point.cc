#include "common/base/crash_point.h"

#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>

namespace xce {
namespace {

struct Wanted {
  std::string name;
  long left = 1;
  pid_t process = getpid();
};

Wanted read_environment() {
  Wanted wanted;
  const char* const text = std::getenv("XCE_CRASH_AT");
  if (text == nullptr) return wanted;
  const std::string_view all = text;
  const size_t colon = all.find(':');
  wanted.name = std::string(all.substr(0, colon));
  if (colon != std::string_view::npos) wanted.left = std::atol(text + colon + 1);
  return wanted;
}

const Wanted& wanted() {
  static const Wanted once = read_environment();
  return once;
}

std::atomic<long> passed{0};

}  // namespace

const bool crash_points_armed = !wanted().name.empty();

void pass_armed_crash_point(const char* name) {
  if (wanted().name != name || ++passed != wanted().left) return;
  std::fprintf(stderr, "crash point %s: terminating this process as requested by a test\n", name);
  if (getpid() != wanted().process) kill(wanted().process, SIGKILL);
  kill(getpid(), SIGKILL);
}

}  // namespace xce
