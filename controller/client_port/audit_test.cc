#include "controller/service/access/audit.h"

#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <future>
#include <string>
#include <thread>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "controller/client_port/audit_files.h"
#include "controller/client_port/audit_log.h"
#include "controller/service/access/audit_match.h"
#include "controller/service/access/owner.h"
#include "controller/state/state.h"
#include "common/base/version.h"
#include "model/codes/site.h"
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

TEST(Audit, EscapesWhatTerminalsObey) {
  Result refused;
  refused.status = E_XCE_PERM;
  refused.message = "\xc2\x9b \xe2\x80\xae";
  const std::string line = audit_line(entry_of(5, {by_ann(JobSpec{})}, {refused}), 0);
  EXPECT_NE(line.find(R"(\u009b \u202e)"), std::string::npos) << line;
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

Command by_root(Op op) {
  Command command = by_ann(std::move(op));
  command.who.user = "root";
  command.who.uid = 0;
  return command;
}

// Applies commands to two states, of which one replays them.
class AuditOfState : public ::testing::Test {
 protected:
  AuditOfState() { line(by_root(std::monostate{})); }  // raises the cluster's version
  std::string line(Command command) {
    AuditEntry entry = entry_of(++index_, {std::move(command)}, {});
    entry.entry.version = own_version();
    const auto line_of = [&entry](state::Applied applied) {
      entry.results = std::make_shared<std::vector<Result>>(applied.results);
      entry.changes = applied.changes;
      return audit_line(entry, 0);
    };
    const std::string replayed = line_of(replayed_.replay(index_, entry.entry));
    EXPECT_EQ(line_of(state_.apply(index_, entry.entry)), replayed);
    return replayed;
  }
  static JobSpec secret_job() {
    JobSpec spec;
    auto body = std::make_shared<JobBody>();
    body->script = "#!/bin/sh\necho secret";
    spec.body = body;
    spec.time_limit_s = 60;
    return spec;
  }

 private:
  state::State state_, replayed_;
  Index index_ = 0;
};

#define EXPECT_HAS(line, part)                          \
  do {                                                  \
    const std::string text = (line);                    \
    EXPECT_TRUE(absl::StrContains(text, part)) << text; \
  } while (false)

bool finds(const std::string& object, const std::string& line) {
  AuditQuery query;
  query.object = object;
  return AuditMatcher(query).matches(line);
}

TEST_F(AuditOfState, ASiteChangeHasItsOldAndNewValues) {
  PolicyControl account;
  account.complete = true;
  account.policy.association.account = "lab";
  account.policy.association.quota.max_cpus = 8;
  EXPECT_HAS(line(by_root(account)), R"("field":"exists","old":false,"new":true)");
  account.policy.association.quota.max_cpus = 16;
  account.reset_used = true;
  EXPECT_HAS(line(by_root(account)),
             R"("reset_usage":1,"values":[{"object":"account lab","field":"quota.max_cpus",)"
             R"("old":8,"new":16}],"result")");
  account.remove = true;
  EXPECT_HAS(line(by_root(account)), R"("field":"quota.max_cpus","old":16,"new":null)");
  LimitControl limits{"ann", {}, 1};
  limits.limits.jobs = 5;
  EXPECT_HAS(line(by_root(limits)), R"("limits of user ann","field":"jobs","old":10000,"new":5)");
  QueueControl close{QueueAction::kClose};
  close.queue.name = "default";
  EXPECT_HAS(line(by_root(close)), R"("queue default","field":"open","old":true,"new":false)");
  EXPECT_FALSE(absl::StrContains(line(by_ann(close)), "values"));
}

TEST_F(AuditOfState, ALimitPerQueueIsAValueOfItsOwn) {
  PolicyControl control;
  control.complete = control.with_job_limits = true;
  Association& of = control.policy.association;
  of.account = "lab";
  line(by_root(control));
  of.user = "ann";
  of.is_default = true;
  of.queue_limits = {{"gpu", {}}};
  EXPECT_HAS(line(by_root(control)), R"("field":"queue_limits.gpu","old":null,"new":true)");
  of.queue_limits[0].quota.max_cpus = 8;
  EXPECT_HAS(line(by_root(control)),
             R"("values":[{"object":"account lab user ann","field":"queue_limits.gpu.max_cpus",)"
             R"("old":null,"new":8}])");
}

TEST_F(AuditOfState, NamesTheRoleAndShortensLongLists) {
  AccessPolicy access;
  for (int i = 0; i < 900; ++i) access.operators.push_back(absl::StrCat("operator", i));
  ConfigChange change;
  change.put.access = access;
  EXPECT_LT(line(by_root(change)).size(), 10'000U);
  access.operators = {"ann"};
  change.put.access = access;
  EXPECT_HAS(line(by_root(change)),
             R"("cluster","field":"operators","old":[],"new":["ann"],"shortened":true)");
  Command command = by_ann(secret_job());
  command.who.with_roles = true;
  EXPECT_HAS(line(command), R"("site_role":"operator","what":"submit")");
}

TEST_F(AuditOfState, AJobControlHasValuesButNoPrivateFields) {
  line(by_ann(secret_job()));
  JobControl control{{1}, JobAction::kModify};
  control.modify_mask = bit_of(JobChange::time_limit_s);
  control.modify.time_limit_s = 30;
  const std::string modified = line(by_ann(control));
  EXPECT_HAS(modified, R"({"object":"job 1","field":"time_limit_s","old":60,"new":30})");
  EXPECT_FALSE(absl::StrContains(modified, "secret")) << modified;
  EXPECT_HAS(line(by_ann(JobControl{{1}, JobAction::kKill, 9})), R"("signal":9)");
}

TEST_F(AuditOfState, CountsTheJobsWithoutValuesAndFindsThemAll) {
  JobControl hold{{}, JobAction::kHold};
  for (JobId id = 1; id <= 150; ++id) {
    line(by_ann(secret_job()));
    hold.ids.push_back(id);
  }
  const std::string held = line(by_ann(hold));
  EXPECT_HAS(held, R"({"object":"job 100","field":"user_hold","old":false,"new":true})");
  EXPECT_HAS(held, R"("more_values":50)");
  EXPECT_TRUE(finds("job 150", held));
  EXPECT_FALSE(finds("job 151", held));
}

TEST_F(AuditOfState, RecordsTokensAndTheirDenials) {
  TokenControl control;
  control.token.id = "0123456789abcdef";
  control.token.expires_ms = 1800000000000;
  EXPECT_HAS(line(by_ann(control)), R"("what":"issue token","for_user":"ann","token":"0123)");
  control.action = TokenAction::kUse;
  EXPECT_EQ(line(by_ann(control)), "");
  control.action = TokenAction::kRevokeAll;
  control.token.user = "bob";
  EXPECT_HAS(line(by_ann(control)), R"("result":"refused")");
}

TEST_F(AuditOfState, FindsATokenUnderItsIdAndItsName) {
  for (const char* const named : {"a1", "nightly", ""}) {
    TokenControl control;
    control.token.id = "a1";
    control.token.user = absl::StrCat("user-", named);
    control.token.name = "nightly";
    control.token.expires_ms = 1800000000000;
    EXPECT_TRUE(finds("token nightly", line(by_root(control))));
    control.action = *named == 0 ? TokenAction::kRevokeAll : TokenAction::kRevoke;
    control.token.id = named;
    control.token.name.clear();
    const std::string revoked = line(by_root(control));
    EXPECT_TRUE(finds("token a1", revoked) && finds("token nightly", revoked)) << revoked;
  }
}

TEST_F(AuditOfState, FindsAHeterogeneousJobUnderEachPart) {
  JobSpec spec = secret_job();
  JobOptions options;
  options.heterogeneous = true;
  options.parts.resize(2);
  for (JobPart& part : options.parts) part.nodes = part.cpus = 1;
  spec.options = std::move(options);
  for (const Op& op : {Op(spec), Op(JobControl{{1}, JobAction::kKill})}) {
    const std::string text = line(by_ann(op));
    EXPECT_TRUE(finds("job 2", text) && !finds("job 3", text)) << text;
  }
}

TEST_F(AuditOfState, MarksARefusalThatIsNoDenial) {
  constexpr char kMark[] = R"("denied":false)";
  line(by_ann(secret_job()));
  line(by_ann(secret_job()));
  line(by_root(secret_job()));
  line(by_ann(JobControl{{1}, JobAction::kKill}));
  EXPECT_HAS(line(by_ann(JobControl{{1, 2}, JobAction::kKill})), kMark);
  EXPECT_FALSE(absl::StrContains(line(by_ann(JobControl{{1, 3}, JobAction::kKill})), kMark));
  EXPECT_HAS(line(by_ann(JobControl{{1, 2}, JobAction::kKill})), kMark);
}

TEST(Audit, ASearchComparesWholeNames) {
  const std::string line = R"({"time":"2023-11-14T22:13:20.123Z","index":5,"user":"ann",)"
                           R"("what":"set policy","name":"account lab user bob","result":"done"})";
  for (const char* const object : {"account lab", "account lab user bob", "user bob", "account"})
    EXPECT_TRUE(finds(object, line)) << object;
  for (const char* const object : {"account la", "queue lab", "user ann", "job 5"})
    EXPECT_FALSE(finds(object, line)) << object;
  const std::string array = R"({"time":"2023","index":5,"what":"submit","job":17,"tasks":3})";
  EXPECT_TRUE(finds("job 19", array));
  EXPECT_FALSE(finds("job 20", array));
  EXPECT_FALSE(finds("job 1", array));
  EXPECT_TRUE(AuditMatcher({"ann", "", 1700000000123, 1700000000123}).matches(line));
  EXPECT_FALSE(AuditMatcher({"an"}).matches(line));
  EXPECT_FALSE(AuditMatcher({"", "", 1700000000124}).matches(line));
  EXPECT_FALSE(AuditMatcher({"", "", 0, 1700000000122}).matches(line));
  EXPECT_TRUE(AuditMatcher({"ann", "job 1"}).matches(gap_line(1, 2, 0)));
  EXPECT_FALSE(AuditMatcher({}).matches(checkpoint_line(1, 0)));
}

AuditNote denial_of(const std::string& user, Index index) {
  AuditNote note{index, 1700000000123, by_ann(Tick{}).who, "backup", "no"};
  note.who.user = user;
  return note;
}

// Continues a search to its end, and returns the log indexes of the lines.
std::vector<Index> search_all(const AuditFiles& files, const AuditQuery& query, AuditPage page) {
  std::vector<Index> indexes;
  for (;; page = files.search(query, page.next_after)) {
    EXPECT_EQ(page.error, "");
    for (size_t at = 0; (at = page.lines.find("\"index\":", at)) != std::string::npos; ++at)
      indexes.push_back(std::strtoull(page.lines.c_str() + at + 8, nullptr, 10));
    if (page.next_after.empty()) return indexes;
  }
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

TEST_F(AuditFile, OnlyAnAuditLogLosesAnUnfinishedLine) {
  const auto size_after_opening = [this](const std::string& text) {
    std::ofstream(options_.path) << text;
    const bool opened = AuditLog(options_).open().ok();
    return std::pair(opened, std::filesystem::file_size(options_.path));
  };
  EXPECT_EQ(size_after_opening("#!/bin/sh\nexit"), std::pair(false, uintmax_t{14}));
  EXPECT_EQ(size_after_opening(R"({"a": 1})"), std::pair(false, uintmax_t{8}));
  EXPECT_EQ(size_after_opening("notes\n"), std::pair(false, uintmax_t{6}));
  EXPECT_EQ(size_after_opening("{\"index\":7}\n"), std::pair(false, uintmax_t{12}));
  EXPECT_EQ(size_after_opening(std::string(9, '\0') + "x"), std::pair(false, uintmax_t{10}));
  EXPECT_EQ(size_after_opening(R"({"ti)"), std::pair(true, uintmax_t{0}));
  EXPECT_EQ(size_after_opening(std::string(9, '\0')), std::pair(true, uintmax_t{0}));
}

TEST_F(AuditFile, ContinuesWithAGapAfterAnotherProgramHasRotatedIt) {
  AuditLog log(options_, [](const std::function<void()>& work) { work(); });
  ASSERT_TRUE(log.open().ok());
  const auto found = [&log] {
    const auto page = std::make_shared<std::promise<AuditPage>>();
    log.search({}, "", [page](AuditPage done) { page->set_value(std::move(done)); });
    return page->get_future().get().lines;
  };
  const std::string& path = options_.path;
  const std::function<void()> rotations[] = {
      [&] { std::filesystem::rename(path, path + "-old"); },
      [&] {
        std::filesystem::rename(path, path + "-old");
        std::ofstream(path).flush();
      },
      [&] { std::filesystem::resize_file(path, 0); }};
  Index index = 1;
  log.applied(submission(index));
  for (const auto& rotate : rotations) {
    found();
    rotate();
    log.applied(submission(++index));
    const std::string lines = found();
    EXPECT_HAS(lines, absl::StrCat("\"index\":", index - 1, R"(,"what":"gap")"));
    EXPECT_HAS(lines, absl::StrCat("\"index\":", index, R"(,"command":0)"));
  }
  std::filesystem::remove(path);
  EXPECT_HAS(found(), R"("index":4,"what":"gap")");
}

TEST_F(AuditFile, RecordsNewDataAfterTheLinesOfEarlierData) {
  const auto run = [this](bool starts_over, Index first, Index last) {
    AuditLog log(options_);
    ASSERT_TRUE(log.open(starts_over).ok());
    for (Index i = first; i <= last; ++i) log.applied(submission(i));
  };
  run(true, 90, 90);
  run(true, 2, 1);
  run(false, 2, 3);
  run(false, 2, 4);
  ASSERT_EQ(lines().size(), 5U);
  EXPECT_HAS(lines()[2], R"("index":2,"command":0)");
}

TEST_F(AuditFile, AControllerThatSwitchesToAnEarlierClustersFileSkipsNothing) {
  const auto run = [this](Index first, Index last, int64_t later_ms) {
    AuditLog log(options_);
    ASSERT_TRUE(log.open().ok());
    for (Index i = first; i <= last; ++i) {
      AuditEntry entry = submission(i);
      entry.entry.time_ms += later_ms;
      log.applied(std::move(entry));
    }
  };
  run(90, 90, 0);
  run(7, 8, 1000);
  run(7, 9, 1000);
  ASSERT_EQ(lines().size(), 4U);
  EXPECT_HAS(lines()[1], R"("index":7,"command":0)");
}

TEST(Audit, NamesThePortalAndTheToken) {
  Command command = by_ann(JobSpec{});
  command.who.bearer = Bearer{"shop", "0123456789abcdef", "web", "user"};
  const std::string line = audit_line(entry_of(5, {command}, {Result()}), 0);
  EXPECT_HAS(line, R"("portal":"shop","by_token":"0123456789abcdef","by_token_name":"web",)"
                   R"("by_token_role":"user")");
  for (const char* const user : {"ann", "shop"}) EXPECT_TRUE(AuditMatcher({user}).matches(line));
  EXPECT_FALSE(AuditMatcher({"bob"}).matches(line));
}

TEST(Audit, AnAdminTokenHasItsRoleButNotTheUidOfTheApiServer) {
  Command command = by_ann(JobSpec{});
  command.who.role = Role::kApiserver;
  command.who.bearer = Bearer{"", "0123456789abcdef", "", "admin"};
  EXPECT_HAS(audit_line(entry_of(5, {command}, {Result()}), 0),
             R"("user":"ann","site_role":"administrator","by_token":)");
}

TEST(Audit, TheOwnerOfAPrivateClusterIsAUser) {
  Request request;
  request.who = std::make_shared<const Identity>(by_ann(Tick{}).who);
  request.what = Op(QueueControl{});
  promote_owner(request.who->uid, &request);
  Command command = by_ann(QueueControl{});
  command.who = *request.who;
  ASSERT_EQ(command.who.role, Role::kApiserver);
  EXPECT_HAS(audit_line(entry_of(5, {command}, {Result()}), 0), R"("role":"user","user":"ann")");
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

TEST_F(AuditFile, ASearchShowsAGapForWhichTheDiskHasNoRoom) {
  AuditLog log(options_, [](const std::function<void()>& work) { work(); });
  ASSERT_TRUE(log.open().ok());
  rlimit limit = {};
  ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &limit), 0);
  const rlimit full = {0, limit.rlim_max};
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &full), 0);
  for (Index i = 1; i <= 3; ++i) log.applied(submission(i));
  const auto page = std::make_shared<std::promise<AuditPage>>();
  log.search({}, "", [page](AuditPage found) { page->set_value(std::move(found)); });
  const std::string found = page->get_future().get().lines;
  setrlimit(RLIMIT_FSIZE, &limit);
  (void)std::signal(SIGXFSZ, handler);
  EXPECT_TRUE(absl::StrContains(found, R"("index":3,"what":"gap","first":1)")) << found;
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

TEST_F(AuditFile, EveryDenialOfAFloodHasALine) {
  {
    AuditLog log(options_);
    ASSERT_TRUE(log.open().ok());
    for (int i = 0; i < 1000; ++i) log.noted(denial_of("mallory", 5));
    log.noted(denial_of("ann", 5));
  }
  ASSERT_EQ(lines().size(), 1001U);
  EXPECT_HAS(lines().back(), R"("user":"ann")");
}

TEST_F(AuditFile, AFloodPushesOutOnlyItsOwnLines) {
  std::vector<Index> of_ann;
  AuditPosition last;
  for (Index index = 1; index < 4000;) {  // with restarts
    AuditFiles files(options_.path, 4000, 3);
    int64_t latest_ms = 0;
    ASSERT_TRUE(files.open(&last, &latest_ms).ok());
    for (int i = 0; i < 1000; ++i, ++index) {
      const bool is_ann = index <= 20 || index % 200 == 0;
      if (is_ann) of_ann.push_back(index);
      ASSERT_TRUE(files.append(note_line(denial_of(is_ann ? "ann" : "mallory", index))).ok());
    }
    EXPECT_EQ(search_all(files, {"ann"}, files.search({"ann"}, "")), of_ann);
    EXPECT_LT(search_all(files, {"mallory"}, files.search({"mallory"}, "")).size(), 100U);
  }
}

TEST_F(AuditFile, AFloodSparesTheUserWhoWroteMostBeforeIt) {
  std::vector<Index> of_ann;
  AuditPosition last;
  AuditFiles files(options_.path, 4000, 6);
  int64_t latest_ms = 0;
  ASSERT_TRUE(files.open(&last, &latest_ms).ok());
  for (Index index = 1; index < 1000; ++index) {
    if (index <= 90) of_ann.push_back(index);
    ASSERT_TRUE(files.append(note_line(denial_of(index <= 90 ? "ann" : "mallory", index))).ok());
  }
  EXPECT_EQ(search_all(files, {"ann"}, files.search({"ann"}, "")), of_ann);
}

TEST(AuditSearch, FindsEachHostOfALargeRequest) {
  for (const size_t count : {500, 5000}) {
    HostControl reboot{HostAction::kReboot};
    for (size_t i = 1; i <= count; ++i) reboot.hosts.push_back("n" + std::to_string(i));
    AuditEntry entry = submission(1, 1);
    entry.entry.commands[0].op = reboot;
    EXPECT_TRUE(AuditMatcher({"", "host n400"}).matches(audit_line(entry, 0))) << count;
    EXPECT_EQ(AuditMatcher({"", "host n501"}).matches(audit_line(entry, 0)), count > 500);
  }
}

TEST_F(AuditFile, ASearchContinuesInAFileThatWasRotatedAndDeleted) {
  AuditFiles files(options_.path, 2 << 20, 2);
  AuditPosition last;
  int64_t latest_ms = 0;
  ASSERT_TRUE(files.open(&last, &latest_ms).ok());
  std::vector<Index> all;
  const auto fill_until_rotation = [&] {
    for (uintmax_t size = 0; size <= std::filesystem::file_size(options_.path);) {
      size = std::filesystem::file_size(options_.path);
      all.push_back(all.size() + 1);
      ASSERT_TRUE(files.append(note_line(denial_of("ann", all.back()))).ok());
    }
  };
  fill_until_rotation();
  const AuditPage first = files.search({}, "");
  ASSERT_NE(first.next_after, "");
  fill_until_rotation();
  EXPECT_TRUE(search_all(files, {}, first) == all);
  fill_until_rotation();
  EXPECT_NE(files.search({}, first.next_after).error, "");
  EXPECT_NE(files.search({}, "nonsense").error, "");
}

TEST_F(AuditFile, AFloodThatFillsTheQueueCostsOnlyItsOwnLines) {
  options_.waiting_bytes = 200'000;
  {
    std::promise<void> disk_is_back;
    AuditLog log(options_, [&](const auto&) { disk_is_back.get_future().wait(); });
    ASSERT_TRUE(log.open().ok());
    log.search({}, "", [](const AuditPage&) {});  // holds up the writer
    for (Index i = 1; i <= 5000; ++i) {
      AuditEntry entry = submission(i, i % 1000 == 0 ? 2 : 1);
      entry.entry.commands[0].who.user = "mallory";
      log.applied(std::move(entry));
      log.noted(denial_of(i % 1000 == 0 ? "ann" : "mallory", i));
    }
    disk_is_back.set_value();
  }
  int of_ann = 0;
  for (const std::string& line : lines()) of_ann += absl::StrContains(line, R"("user":"ann")");
  EXPECT_EQ(of_ann, 10);
  EXPECT_HAS(lines().back(), R"("user":"mallory","uid":1000,"from":"10.0.0.7","what":"gap")");
}

}  // namespace
}  // namespace xce::service
