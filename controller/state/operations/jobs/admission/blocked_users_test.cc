// What the state machine refuses of a blocked user, and what happens to their jobs.
#include <string>
#include <utility>

#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

class BlockedUsers : public testing::Test, protected Cluster {
 protected:
  BlockedUsers() : Cluster(since(kVersion07)) {}

  std::string block(const std::string& user, bool blocks = true, const Identity& who = root()) {
    AccessPolicy policy;
    policy.blocked_users = {user};
    ConfigChange change;
    (blocks ? change.put : change.remove).access = std::move(policy);
    return run(who, change).message.code();
  }
  static Identity with_admin_token(const std::string& user) {
    Identity who = a_daemon(Role::kApiserver, "api");
    who.user = user;
    return who;
  }
};

TEST_F(BlockedUsers, AreRefusedUnderEveryIdentity) {
  ASSERT_EQ(block("alice"), "");
  Identity through_her_portal = bob();
  through_her_portal.bearer = Bearer{"alice"};
  for (const Identity& who : {alice(), with_admin_token("alice"), through_her_portal})
    EXPECT_EQ(run(who, a_job()).message.code(), "user_is_blocked");
  JobSpec for_her = a_job();
  for_her.user = "alice";
  for_her.uid = for_her.gid = 1001;
  EXPECT_EQ(run(with_admin_token("adam"), for_her).message.code(), "user_is_blocked");
  EXPECT_EQ(run(bob(), a_job()).status, 0);
  ASSERT_EQ(block("alice", false), "");
  EXPECT_EQ(run(alice(), a_job()).status, 0);
}

TEST_F(BlockedUsers, KeepTheirRunningJobsButStartNoOthers) {
  const JobId started = running();
  const JobId waiting = run(alice(), a_job()).job;
  ASSERT_EQ(block("alice"), "");
  EXPECT_EQ(job(started).state, JobState::kRunning);
  EXPECT_EQ(job(waiting).state, JobState::kHeld);
  control(root(), JobAction::kRelease, {waiting});
  EXPECT_EQ(job(waiting).state, JobState::kHeld);

  JobSpec login = with([](JobOptions& options) { options.launch = Launch::kHold; });
  Step step;
  step.job = started;
  step.hosts = {"n1"};
  step.share = StepShare::kNone;
  login.step = std::make_shared<const Step>(std::move(step));
  EXPECT_EQ(run(a_daemon(Role::kWorker, "n1"), login).message.code(), "user_is_blocked");

  ASSERT_EQ(block("alice", false), "");
  control(alice(), JobAction::kRelease, {waiting});
  EXPECT_EQ(job(waiting).state, JobState::kPending);
}

TEST_F(BlockedUsers, HaveNoJobThatSaysSoAfterTheBlock) {
  const JobId waiting = run(alice(), a_job()).job;
  const JobId held = run(alice(), a_job()).job;
  control(alice(), JobAction::kHold, {held});
  ASSERT_EQ(block("alice"), "");
  EXPECT_EQ(block("alice", false, bob()), "config_change_denied");
  EXPECT_EQ(job(waiting).reason.code(), "held_not_admitted");
  ASSERT_EQ(block("alice", false), "");
  EXPECT_EQ(job(waiting).state, JobState::kHeld);
  EXPECT_EQ(job(waiting).reason.code(), "held_since_block");
  EXPECT_EQ(job(held).reason.code(), "held_by_user");
}

TEST_F(BlockedUsers, GetTheJobThatTheirSubmitKeyHasMade) {
  JobSpec spec = a_job();
  spec.submit_key = "nightly";
  const JobId first = run(alice(), spec).job;
  ASSERT_EQ(block("alice"), "");
  const Result repeat = run(alice(), spec);
  EXPECT_TRUE(repeat.existing);
  EXPECT_EQ(repeat.job, first);
  ++spec.body_hash;  // as from another shell
  EXPECT_EQ(run(alice(), spec).job, first);
  spec.submit_key = "other";
  EXPECT_EQ(run(alice(), spec).message.code(), "user_is_blocked");
}

TEST_F(BlockedUsers, NeverIncludeRootAGroupOrTheSender) {
  for (const char* const name : {"root", "@staff", "ann,bob", ""})
    EXPECT_EQ(block(name), "invalid_blocked_user") << name;
  EXPECT_EQ(block("adam", true, with_admin_token("adam")), "cannot_block_self");
  EXPECT_EQ(block("bob", true, alice()), "config_change_denied");
}

}  // namespace
}  // namespace xce::state
