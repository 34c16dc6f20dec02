// Sessions and the REPL against a scripted controller: what libxce returns becomes words and codes.
#include "frontend/session/session.h"

#include <gtest/gtest.h>

#include <atomic>
#include <cstdlib>
#include <filesystem>

#include "cli/repl/repl.h"
#include "frontend/session/exit_code.h"
#include "frontend/session/terminal.h"
#include "libxce/client/testing/client_fixture.h"

namespace xce::cli {
namespace {

using client::Answer;
using client::DeadPort;
using client::MockMaster;
using client::Seen;
using client::Which;

std::string at(uint16_t port) { return "127.0.0.1:" + std::to_string(port); }

Connection to(const std::string& masters, int deadline_ms = 5000) {
  Connection connection;
  connection.masters = {masters, "the test"};
  connection.deadline_ms = deadline_ms;
  connection.notice = false;
  return connection;
}

client::Settings repl_to(const std::string& masters, int deadline_ms = 5000) {
  client::Settings settings;
  settings.peers = masters;
  settings.call_deadline_ms = deadline_ms;
  return settings;
}

// hello is served, everything else gets `status`.
MockMaster::Script all_but_hello(int status) {
  return [status](const Seen& seen) {
    return seen.which == Which::HELLO ? Answer() : client::status(status);
  };
}

TEST(Session, RefusalsBecomeExitCodes) {
  const std::pair<int, int> cases[] = {{E_XCE_PERM, kPermission},
                                       {E_XCE_NOENT, kNotFound},
                                       {E_XCE_INVALID, kFailure},
                                       {E_XCE_OUTCOME_UNKNOWN, kOutcomeUnknown}};
  for (const auto& [status, code] : cases) {
    MockMaster master(all_but_hello(status));
    const auto session = Session::open(to(at(master.port())));
    ASSERT_TRUE(session.ok()) << session.status();
    JobControl kill;
    kill.ids = {17};
    const auto rc = (*session)->write("cannot kill job 17", kill);
    ASSERT_FALSE(rc.ok()) << status;
    EXPECT_EQ(exit_code_of(rc.status()), code) << rc.status();
    EXPECT_EQ(std::string(rc.status().message()).rfind("cannot kill job 17: ", 0), 0u)
        << rc.status();
  }
}

TEST(Session, AWriteWithoutAnAnswerHasAnUnknownOutcome) {
  MockMaster master([](const Seen& seen) {
    Answer answer;
    if (seen.which != Which::HELLO) answer.action = Answer::Do::kNothing;
    return answer;
  });
  const auto session = Session::open(to(at(master.port())));
  ASSERT_TRUE(session.ok()) << session.status();
  xcecli_set_deadline((*session)->ctx(), 300);
  const auto rc = (*session)->write("cannot requeue job 17", JobControl{{17}, JobAction::kRequeue});
  EXPECT_EQ(exit_code_of(rc.status()), kOutcomeUnknown) << rc.status();
}

TEST(Session, AnUnknownOutcomeDecidesTheExitCodeOfSeveralWrites) {
  absl::Status kept;
  keep_failure(absl::NotFoundError("first"), &kept);
  keep_failure(absl::UnknownError("second"), &kept);
  keep_failure(absl::UnavailableError("third"), &kept);
  EXPECT_EQ(kept, absl::UnknownError("second"));
}

class SessionWithRuntimeDir : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(dir_.data()), nullptr);
    setenv("XDG_RUNTIME_DIR", dir_.c_str(), 1);
  }
  void TearDown() override {
    unsetenv("XDG_RUNTIME_DIR");
    std::filesystem::remove_all(dir_);
  }
  static bool connects(const MockMaster& first, const MockMaster& second) {
    return Session::open(to(at(first.port()) + "," + at(second.port()))).ok();
  }

  std::string dir_ = ::testing::TempDir() + "/runtime.XXXXXX";
  MockMaster primary_{all_but_hello(0)}, other_primary_{all_but_hello(0)};
  MockMaster standby_{[this](const Seen&) { return client::redirect_to(primary_.port()); }};
};

TEST_F(SessionWithRuntimeDir, OnlyTheFirstCommandIsRedirected) {
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(connects(standby_, primary_));
  EXPECT_EQ(standby_.count(Which::HELLO), 1u);
}

TEST_F(SessionWithRuntimeDir, ANotedPrimaryThatIsNotListedIsNotAsked) {
  ASSERT_TRUE(connects(standby_, primary_));
  const size_t hellos = primary_.count(Which::HELLO);
  ASSERT_TRUE(connects(other_primary_, standby_));
  EXPECT_EQ(primary_.count(Which::HELLO), hellos);
}

TEST_F(SessionWithRuntimeDir, ANotedPrimaryThatHasDiedIsReplaced) {
  ASSERT_TRUE(connects(standby_, primary_));
  primary_.kill();
  ASSERT_TRUE(connects(other_primary_, primary_));
  EXPECT_EQ(std::filesystem::read_symlink(dir_ + "/xce-primary"), at(other_primary_.port()));
}

TEST(Session, NobodyThereIsNoLeader) {
  DeadPort nobody;
  const auto session = Session::open(to(at(nobody.port()), 500));
  ASSERT_FALSE(session.ok());
  EXPECT_EQ(exit_code_of(session.status()), kNoLeader);
  const std::string text(session.status().message());
  EXPECT_NE(text.find("(from the test)"), std::string::npos) << text;
  EXPECT_NE(text.find("--masters"), std::string::npos) << text;
}

TEST(Session, WithoutAClusterOrSettingsSuggestsUpAtOnce) {
  DeadPort nobody;
  Connection connection = to(at(nobody.port()), 120000);
  connection.masters.origin = "the default";
  connection.interactive = true;
  const long long began_ms = steady_ms();
  EXPECT_EQ(Session::open(connection).status(), no_cluster_error());
  EXPECT_LT(steady_ms() - began_ms, 10000);
  connection.deadline_ms = 200;
  connection.deadline_given = true;
  EXPECT_EQ(Session::open(connection).status(), no_cluster_error());
}

TEST(Session, WithoutSettingsWaitsForALocalControllerThatIsNotReady) {
  const long long ready_ms = steady_ms() + 1500;
  MockMaster master([&](const Seen&) {
    return steady_ms() < ready_ms ? client::status(E_XCE_NOT_READY) : Answer();
  });
  Connection connection = to(at(master.port()), 20000);
  connection.masters.origin = "the default";
  connection.interactive = true;
  const auto session = Session::open(connection);
  EXPECT_TRUE(session.ok()) << session.status();
}

TEST(Session, WithoutSettingsAScriptWaitsForAControllerUntilItsDeadline) {
  DeadPort nobody;
  Connection connection = to(at(nobody.port()), 3000);
  connection.masters.origin = "the default";
  connection.interactive = false;
  const long long began_ms = steady_ms();
  EXPECT_EQ(Session::open(connection).status(), no_cluster_error());
  EXPECT_GT(steady_ms() - began_ms, 1000);
}

TEST(Session, BadMastersAreNamed) {
  const auto session = Session::open(to("localhost:notaport"));
  ASSERT_FALSE(session.ok());
  EXPECT_EQ(exit_code_of(session.status()), kUsage);
  EXPECT_NE(std::string(session.status().message()).find("localhost:notaport"), std::string::npos);
}

// An outage that lasts longer than the deadline of one call.
TEST(Session, FollowingOutlivesAnOutageAndACallDoesNot) {
  std::atomic<bool> out{true};
  MockMaster master([&](const Seen& seen) {
    return seen.which == Which::HELLO || !out ? Answer() : client::status(E_XCE_NOT_READY);
  });
  const auto session = Session::open(to(at(master.port()), 200));
  ASSERT_TRUE(session.ok()) << session.status();
  int calls = 0;
  const auto op = [&](xcecli_ctx_t ctx) {
    if (++calls == 3) {
      out = false;
      xcecli_set_deadline(ctx, 30'000);  // only the outage may fail a call
    }
    client::JobPage page;
    return client::jobs(ctx, {}, &page);
  };
  const auto once = (*session)->call("cannot list", op);
  ASSERT_FALSE(once.ok());
  EXPECT_EQ(exit_code_of(once.status()), kNoLeader);
  const auto followed = (*session)->follow("cannot follow", 0, op);
  EXPECT_TRUE(followed.ok()) << followed.status();
  EXPECT_EQ(calls, 3);
}

TEST(Session, FollowingEndsWithItsTimeout) {
  MockMaster master(all_but_hello(E_XCE_NOT_READY));
  const auto session = Session::open(to(at(master.port()), 5000));
  ASSERT_TRUE(session.ok()) << session.status();
  const auto rc = (*session)->follow("cannot follow", steady_ms() + 300, [](xcecli_ctx_t ctx) {
    client::JobPage page;
    return client::jobs(ctx, {}, &page);
  });
  ASSERT_FALSE(rc.ok());
  EXPECT_EQ(exit_code_of(rc.status()), kWaitTimeout) << rc.status();
}

TEST(Repl, OneLineForEachCall) {
  MockMaster master([](const Seen&) { return Answer(); });
  Repl repl(repl_to(at(master.port())));
  const auto hello = repl.execute("hello");
  EXPECT_TRUE(hello.ok) << hello.text;
  EXPECT_EQ(hello.text.rfind("ok node=", 0), 0u) << hello.text;
  EXPECT_EQ(repl.execute("jobsub one -- sleep 1").text, "ok job=42 count=1");
  EXPECT_EQ(repl.execute("").text, "");
  EXPECT_TRUE(repl.execute("# a comment").ok);
  EXPECT_TRUE(repl.execute("quit").quit);
}

TEST(Repl, ErrorsHaveTheNameOfWhatLibxceReturned) {
  MockMaster master(all_but_hello(E_XCE_PERM));
  Repl repl(repl_to(at(master.port())));
  const auto answer = repl.execute("jobctrl kill 17");
  EXPECT_FALSE(answer.ok);
  EXPECT_EQ(answer.text.rfind("error E_XCE_PERM: ", 0), 0u) << answer.text;
}

TEST(Repl, NonsenseIsEinvalAndReachesNobody) {
  Repl repl(repl_to("localhost:notaport", 1000));
  for (const char* line :
       {"bogus", "set", "set masters x:y", "set timeout 0", "jobctrl kill", "jobctrl explode 1",
        "jobsub name", "jobinfo x", "joblist asleep", "hello"}) {
    const auto answer = repl.execute(line);
    EXPECT_FALSE(answer.ok) << line;
    EXPECT_EQ(answer.text.rfind("error EINVAL: ", 0), 0u) << line << ": " << answer.text;
  }
}

TEST(Repl, AnotherClusterIsReachedAfterSetMasters) {
  MockMaster first([](const Seen&) { return Answer(); });
  MockMaster second([](const Seen&) { return Answer(); });
  Repl repl(repl_to(at(first.port())));
  EXPECT_TRUE(repl.execute("joblist").ok);
  EXPECT_EQ(repl.execute("set masters " + at(second.port())).text, "ok masters=1");
  EXPECT_TRUE(repl.execute("joblist").ok);
  EXPECT_EQ(first.count(Which::JOB_LIST), 1u);
  EXPECT_EQ(second.count(Which::JOB_LIST), 1u);
}

TEST(Repl, FailsOverByItself) {
  MockMaster standby(all_but_hello(E_XCE_STANDBY));
  MockMaster primary([](const Seen&) { return Answer(); });
  Repl repl(repl_to(at(standby.port()) + "," + at(primary.port())));
  const auto answer = repl.execute("joblist");
  EXPECT_TRUE(answer.ok) << answer.text;
  EXPECT_EQ(primary.count(Which::JOB_LIST), 1u);
}

}  // namespace
}  // namespace xce::cli
