// A job's end, when the file server of its output is away.
#include "worker/shepherd/outcome.h"

#include <gtest/gtest.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstring>
#include <string>

namespace {
std::atomic<bool> hangs{false};
}  // namespace

// Stands before the C library's.
extern "C" int statvfs(const char* path, struct statvfs* out) {
  while (hangs && std::strcmp(path, "/away/out") == 0) usleep(1000);
  std::memset(out, 0, sizeof *out);
  out->f_blocks = 100;
  return 0;
}

#include "model/codes/worker.h"

namespace xce::worker {
namespace {

StatusExit told(const std::string& file, int32_t exit_code = 0) {
  const ShepherdSpec spec;
  Course course;
  course.opened = true;
  course.end.code = exit_code;
  const JobCgroup none({}, "", "", {});
  StatusExit exit;
  tell_outcome(spec, course, none, file, file, &exit);
  return exit;
}

TEST(Outcome, AFullDiskIsNamed) {
  EXPECT_EQ(told("/here/out", 1).outcome, "FAILED");
  EXPECT_NE(told("/here/out", 1).message.text().find("No space left"), std::string::npos);
  EXPECT_TRUE(told("/here/out", 1).message.is(code::kOutputDiskFull));
  EXPECT_EQ(argument_of(told("/here/out", 1).message, "file"), "/here/out");
}

TEST(Outcome, AFullDiskDoesNotFailAScriptThatHasSucceeded) {
  EXPECT_EQ(told("/here/out").outcome, "COMPLETED");
  EXPECT_TRUE(told("/here/out").message.is(code::kOutputMayBeIncomplete));
}

TEST(Outcome, AFileServerThatIsAwayDoesNotKeepAJobFromItsEnd) {
  hangs = true;
  const auto begin = std::chrono::steady_clock::now();
  EXPECT_EQ(told("/away/out").outcome, "COMPLETED");
  EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::seconds(5));
  hangs = false;
}

}  // namespace
}  // namespace xce::worker
