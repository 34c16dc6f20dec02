#include "controller/service/reads/dry_runs.h"

#include <gtest/gtest.h>

#include "common/base/json_parse.h"
#include "controller/state/testing/attempts_testutil.h"
#include "model/json/trial_job.h"

namespace xce::service {
namespace {

class DryRuns : public ::testing::Test {
 protected:
  DryRuns() {
    c.join_host("a", 8);
    Queue queue;
    for (const char* const name : {"plain", "strict"}) {
      queue.name = name;
      queue.default_time_s = 7200;
      queue.grace_s = 20;
      queue.allowed_groups = {"staff"};
      EXPECT_EQ(c.run(state::root(), QueueControl{QueueAction::kCreate, queue}).message, "");
      queue.max_running = 1;
    }
    Policy policy;
    policy.association.account = "lab";
    policy.association.quota.max_time_s = 3600;
    EXPECT_EQ(c.run(state::root(), PolicyControl{false, policy, true}).message, "");
    policy.association.user = "alice";
    EXPECT_EQ(c.run(state::root(), PolicyControl{false, policy, true}).message, "");
  }
  Result ask(const std::string& fields, const Viewer& viewer = {}) {
    command = R"(why {"command": ["true"], )" + fields + "}";
    return admit_dry_run({c.state, state::alice(), viewer, c.time_ms, has_filter, groups},
                         &command);
  }

  state::AttemptCluster c{0, own_version()};
  std::string command;
  bool has_filter = false;
  std::vector<std::string> groups = {"staff"};
};

TEST_F(DryRuns, TheSchedulerGetsTheJobThatASubmissionCreates) {
  Identity alice = state::alice();
  alice.groups = {"staff"};
  for (const std::string fields :
       {R"("queue": "plain")", R"("queue": "plain,strict")", R"("tasks_per_host": 4)",
        R"("calendar": "0 3 29 2 *")", R"("parts": [{"queue": "plain"}, {"queue": "strict"}])"}) {
    ASSERT_EQ(ask(fields).message, "") << fields;
    const std::string text = R"({"command": ["true"], )" + fields + "}";
    const Result made = c.run(alice, read_submission(parse_request(text.c_str())));
    ASSERT_EQ(made.status, 0) << fields;
    Json asked = parse_json<Json>(command.substr(command.find('{')));
    EXPECT_EQ(asked["time_limit_s"], 3600) << fields;
    EXPECT_EQ(asked, trial_job_json(c.job(made.job).spec));
  }
}

TEST_F(DryRuns, RefusesWhatASubmissionWouldRefuse) {
  for (const auto& [fields, code] : {std::pair(R"("queue": "none")", "trial_queue_unknown"),
                                     {R"("reservation": "none")", "job_reservation_not_found"},
                                     {R"("time_limit_s": 3601)", "account_job_time_limit"},
                                     {R"("nodes": 4294967295)", "too_many_hosts_requested"},
                                     {R"("compatibility": "0.4")", "unknown_json_key"}}) {
    const Result refused = ask(fields);
    EXPECT_EQ(refused.status, E_XCE_INVALID) << fields;
    EXPECT_EQ(refused.message.code(), code);
  }
}

TEST_F(DryRuns, RefusesAQueueWhoseGroupsExcludeTheCaller) {
  groups = {"guests"};
  EXPECT_EQ(ask(R"("queue": "plain")").status, E_XCE_INVALID);
}

TEST_F(DryRuns, AJobThatASubmitFilterMightMakeValidIsNotRefused) {
  has_filter = true;
  ASSERT_EQ(ask(R"("time_limit_s": 3601)").message, "");
  EXPECT_EQ(parse_json<Json>(command.substr(command.find('{')))["time_limit_s"], 3601);
  Viewer viewer;
  viewer.user = "alice";
  viewer.hides_usage = true;
  EXPECT_EQ(ask(R"("user": "bob", "time_limit_s": 3601)", viewer).status, E_XCE_PERM);
}

TEST_F(DryRuns, ChecksTheCallersOwnRequestLimits) {
  LimitControl control;
  control.mask = state::kAllLimits;
  control.limits.bytes = 1;
  ASSERT_EQ(c.run(state::root(), control).status, 0);
  for (const bool filter : {false, true}) {
    has_filter = filter;
    EXPECT_EQ(ask(R"("user": "alice")").message.code(), "user_job_bytes_limit");
  }
  EXPECT_EQ(admit_dry_run({c.state, state::bob(), Viewer()},
                          &(command = R"(why {"command": ["true"], "user": "alice"})"))
                .message,
            "");
}

TEST_F(DryRuns, ARefusalDoesNotShowTheLimitsOfOthers) {
  Viewer viewer;
  viewer.user = "alice";
  viewer.accounts = {"lab"};
  viewer.hides_usage = true;
  EXPECT_EQ(ask(R"("user": "alice")", viewer).status, 0);
  EXPECT_EQ(ask(R"("user": "bob", "time_limit_s": 3601)", viewer).status, E_XCE_PERM);
  EXPECT_EQ(ask(R"("account": "other")", viewer).status, E_XCE_PERM);
}

TEST_F(DryRuns, OtherCommandsAreLeftAlone) {
  for (const std::string other : {"why 17", "status", "why"}) {
    command = other;
    EXPECT_EQ(admit_dry_run({c.state, state::alice(), Viewer()}, &command).status, 0);
    EXPECT_EQ(command, other);
  }
}

}  // namespace
}  // namespace xce::service
