#include "controller/service/access/audit.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <thread>

#include "controller/client_port/audit_log.h"
#include "libxce/codes/site.h"
#include "xce/errnox.h"

namespace xce::service {
namespace {

Command by_ann(Op op) {
  Command command;
  command.who.role = Role::kUser;
  command.who.user = "ann";
  command.who.uid = 1000;
  command.who.address = "10.0.0.7";
  command.op = std::move(op);
  return command;
}

AuditEntry entry_of(Index index, std::vector<Command> commands, std::vector<Result> results) {
  AuditEntry out;
  out.index = index;
  out.entry.time_ms = 1700000000123;
  out.entry.commands = std::move(commands);
  out.results = std::make_shared<std::vector<Result>>(std::move(results));
  out.bytes = 100;
  return out;
}

AuditEntry submission(Index index, int commands = 1) {
  return entry_of(index, std::vector<Command>(commands, by_ann(JobSpec{})),
                  std::vector<Result>(commands));
}

TEST(Audit, RecordsDenialsThatHaveAnotherStatus) {
  const auto line = [](Op op, int status, CodedText message) {
    Result result;
    result.status = status;
    result.message = std::move(message);
    return audit_line(entry_of(5, {by_ann(std::move(op))}, {result}), 0);
  };
  JobControl one, two;
  one.ids = {99};
  two.ids = {99, 18};
  Join join;
  join.role = Role::kUser;
  for (const std::string& each : {line(two, 0, "no"), line(two, E_XCE_NOENT, "no"),
                                  line(join, E_XCE_PERM, "no"), line(Join{}, E_XCE_AUTH, "no")})
    EXPECT_NE(each.find(R"("why":"no")"), std::string::npos) << each;
  EXPECT_NE(line(JobSpec{}, E_XCE_INVALID, code::kQosAccessDenied("urgent")), "");
  EXPECT_EQ(line(JobSpec{}, E_XCE_INVALID, code::kJobQosNotFound("urgent")), "");
  EXPECT_EQ(line(one, E_XCE_NOENT, "no"), "");
}

TEST(Audit, SaysWhoChangedWhatFromWhere) {
  Result submitted;
  submitted.job = 17;
  submitted.count = 1;
  JobControl kill;
  kill.ids = {17, 18};
  Result refused;
  refused.status = E_XCE_PERM;
  refused.message = "job 18 is bob's";
  const AuditEntry entry =
      entry_of(5, {by_ann(JobSpec{}), by_ann(kill), by_ann(Tick{})}, {submitted, refused, {}});
  EXPECT_EQ(audit_line(entry, 0),
            R"({"time":"2023-11-14T22:13:20.123Z","index":5,"command":0,"role":"user",)"
            R"("user":"ann","uid":1000,"from":"10.0.0.7","what":"submit","job":17,)"
            R"("result":"done"})"
            "\n");
  const std::string line = audit_line(entry, 1);
  EXPECT_NE(line.find(R"("what":"kill","jobs":[17,18],"result":"refused","why":"job 18)"),
            std::string::npos)
      << line;
  EXPECT_EQ(audit_line(entry, 2), "");
}

TEST(Audit, AnActionWithoutAWordStillHasALine) {
  for (const Op& op : {Op(JobControl{{1}, JobAction{200}}), Op(QueueControl{QueueAction{200}}),
                       Op(HostControl{HostAction{200}})})
    EXPECT_NE(audit_line(entry_of(5, {by_ann(op)}, {{}}), 0).find(R"("what":"?")"),
              std::string::npos);
}

TEST(Audit, NothingChangedNoLine) {
  Result existing, invalid;
  existing.existing = true;
  invalid.status = E_XCE_INVALID;
  AuditEntry entry = entry_of(5, {by_ann(JobSpec{}), by_ann(JobSpec{}), by_ann(JobSpec{})},
                              {existing, invalid, {}});
  entry.repeated = {2};
  for (size_t i = 0; i < 3; ++i) EXPECT_EQ(audit_line(entry, i), "") << i;
}

TEST(Audit, StrangeAndLongTextsStayOneShortLine) {
  QueueControl control;
  control.queue.name = std::string(1 << 20, 'x') + "\n\xff";
  Command command = by_ann(control);
  command.who.user = "ann\n\xff\"";
  const std::string line = audit_line(entry_of(5, {command}, {{}}), 0);
  EXPECT_LT(line.size(), 1000u);
  EXPECT_EQ(line.find('\n'), line.size() - 1);
  AuditPosition at;
  ASSERT_TRUE(position_of(line, &at));
  EXPECT_EQ(at.index, 5u);
  EXPECT_EQ(at.command, 0u);
}

class AuditFile : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = ::testing::TempDir() + "/audit.XXXXXX";
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    dir_ = pattern;
    options_.path = dir_ + "/audit.jsonl";
  }
  void TearDown() override { std::filesystem::remove_all(dir_); }
  std::vector<std::string> lines(const std::string& suffix = "") const {
    std::ifstream file(options_.path + suffix);
    std::vector<std::string> out;
    for (std::string line; std::getline(file, line);) out.push_back(line);
    return out;
  }

  std::string dir_;
  AuditOptions options_;
};

TEST_F(AuditFile, WhatIsAppliedAgainAfterARestartIsNotWrittenAgain) {
  {
    AuditLog log(options_);
    ASSERT_TRUE(log.open().ok());
    for (Index i = 1; i <= 5; ++i) log.applied(submission(i, 3));
  }
  const auto before = lines();
  ASSERT_EQ(before.size(), 15u);
  // The last line was torn, and the one before is gone.
  std::filesystem::resize_file(options_.path, std::filesystem::file_size(options_.path) -
                                                  before[14].size() - before[13].size() + 5);
  {
    AuditLog log(options_);
    ASSERT_TRUE(log.open().ok());
    for (Index i = 3; i <= 6; ++i) log.applied(submission(i, 3));
  }
  const auto after = lines();
  ASSERT_EQ(after.size(), 18u);
  for (size_t i = 0; i < before.size(); ++i) EXPECT_EQ(after[i], before[i]);
}

TEST_F(AuditFile, AJumpOverASnapshotHasALineUnlessNothingIsMissing) {
  {
    AuditLog log(options_);
    ASSERT_TRUE(log.open().ok());
    log.applied(submission(1));
    log.flush_to(10);  // a snapshot of our own
    while (log.flushed_index() < 10) std::this_thread::yield();
  }
  AuditLog log(options_);
  ASSERT_TRUE(log.open().ok());
  log.restored(10, 0);   // at the start
  log.restored(100, 0);  // another node's
  log.applied(submission(101));
  log.flush_to(101);
  while (log.flushed_index() < 101) std::this_thread::yield();
  const auto all = lines();
  ASSERT_EQ(all.size(), 5u);
  EXPECT_NE(all[2].find(R"("index":100,"what":"gap","first":11)"), std::string::npos) << all[2];
}

TEST_F(AuditFile, TheNextFileBeginsWhenOneIsFull) {
  options_.file_bytes = 1000;
  options_.files = 3;
  {
    AuditLog log(options_);
    ASSERT_TRUE(log.open().ok());
    for (Index i = 1; i <= 100; ++i) log.applied(submission(i));
  }
  EXPECT_LE(std::filesystem::file_size(options_.path), 1000u);
  EXPECT_FALSE(lines(".2").empty());
  EXPECT_TRUE(lines(".3").empty());
  std::filesystem::resize_file(options_.path, 0);  // killed just as it began
  const std::string last = lines(".1").back();
  AuditPosition at;
  ASSERT_TRUE(position_of(last, &at));
  {
    AuditLog log(options_);
    ASSERT_TRUE(log.open().ok());
    log.applied(submission(at.index));
    log.applied(submission(at.index + 1));
  }
  EXPECT_EQ(lines().size(), 1u);
}

TEST_F(AuditFile, WhatFindsNoRoomLeavesALineThatSaysSo) {
  options_.waiting_bytes = 1000;
  {
    AuditLog log(options_);
    ASSERT_TRUE(log.open().ok());
    for (Index i = 1; i <= 20000; ++i) log.applied(submission(i, 10));
    for (Index i = 20001;; ++i) {
      log.flush_to(i);
      while (log.flushed_index() < i) std::this_thread::yield();
      log.applied(submission(i + 1));
      if (i > 20010) break;
    }
  }
  std::string text;
  for (const std::string& line : lines()) text += line;
  EXPECT_NE(text.find(R"("what":"gap")"), std::string::npos);
}

TEST_F(AuditFile, AFloodOfRefusalsPushesNothingElseOut) {
  {
    AuditLog log(options_);
    ASSERT_TRUE(log.open().ok());
    for (int i = 0; i < 1000; ++i) log.noted(5, 1000 + i, Identity{}, "backup", "no");
    log.noted(5, 20000, Identity{}, "backup", "no");
  }
  const auto all = lines();
  ASSERT_EQ(all.size(), 11u);
  EXPECT_NE(all[10].find(R"("left_out":990)"), std::string::npos) << all[10];
}

}  // namespace
}  // namespace xce::service
