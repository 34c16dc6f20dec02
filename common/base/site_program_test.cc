#include "common/base/site_program.h"

#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>

namespace xce {
namespace {

using std::chrono::milliseconds;

class SiteProgram : public ::testing::Test {
 protected:
  void SetUp() override {
    const char* base = std::getenv("TEST_TMPDIR");
    std::string pattern = std::string(base == nullptr ? "/tmp" : base) + "/program.XXXXXX";
    const int fd = mkstemp(pattern.data());
    ASSERT_GE(fd, 0);
    close(fd);
    path_ = pattern;
  }
  void TearDown() override { std::remove(path_.c_str()); }

  ProgramEnd run(const std::string& script, milliseconds limit = milliseconds(60000),
                 const std::atomic<bool>* stop = nullptr) {
    std::ofstream(path_) << "#!/bin/sh\n" << script << "\n";
    chmod(path_.c_str(), 0700);
    return run_site_program(path_, {"PATH=/usr/bin:/bin", "WHO=ann"}, limit, stop);
  }

  std::string path_;
};

TEST_F(SiteProgram, TellsWhatItSaid) {
  const ProgramEnd end = run("echo $WHO; echo and more >&2");
  EXPECT_EQ(end.failure, "");
  EXPECT_EQ(end.output, "ann\nand more\n");
}

TEST_F(SiteProgram, ReportsTheExitCode) {
  EXPECT_EQ(run("exit 75").exit_code, 75);
  EXPECT_EQ(run("kill -9 $$").exit_code, -1);
}

TEST_F(SiteProgram, AFailureHasTheLastLine) {
  EXPECT_EQ(run("echo first; echo no disk; echo; exit 3").failure,
            path_ + " ended with 3: no disk");
  EXPECT_EQ(run("kill -9 $$").failure, path_ + " was killed by signal 9");
  EXPECT_EQ(run_site_program("/nowhere", {}, milliseconds(60000)).failure,
            "/nowhere ended with 127: No such file or directory");
}

TEST_F(SiteProgram, OneThatHangsIsKilledWithWhatItStarted) {
  const ProgramEnd end = run("echo begins; sleep 1000 & sleep 1000", milliseconds(300));
  EXPECT_EQ(end.failure, path_ + " timed out after 0 s: begins");
}

TEST_F(SiteProgram, ItIsOverWhenItsFirstProcessHasEnded) {
  const auto begin = std::chrono::steady_clock::now();
  EXPECT_EQ(run("sleep 5 & echo left one").output, "left one\n");
  EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::seconds(4));
}

TEST_F(SiteProgram, OfEndlessTalkTheEndIsKept) {
  const ProgramEnd end = run("yes | head -c 3000000; echo last");
  EXPECT_EQ(end.output.size(), size_t{64} << 10);
  EXPECT_EQ(end.output.substr(end.output.size() - 5), "last\n");
}

TEST_F(SiteProgram, ItEndsWhenItIsToStop) {
  const std::atomic<bool> stop{true};
  EXPECT_NE(run("sleep 1000", milliseconds(60000), &stop).failure, "");
}

}  // namespace
}  // namespace xce
