// Everybody has a budget, and what was done stays done: two ordinary users at one controller.

#include <cstring>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "e2e/framework/fixture.h"
#include "e2e/framework/run.h"
#include "nlohmann/json.hpp"

namespace xce::e2e {
namespace {

// One program of a user's, who has no rights but a user's.
class Person {
 public:
  Person(const std::string& master, const std::string& user, uint64_t client_id = 0) {
    xce_client_config_t config;
    xce_client_config_init(&config);
    const size_t colon = master.rfind(':');
    config.nmasters = 1;
    std::snprintf(config.masters[0], sizeof config.masters[0], "%s",
                  master.substr(0, colon).c_str());
    config.master_ports[0] = static_cast<uint16_t>(std::stoi(master.substr(colon + 1)));
    std::snprintf(config.user, sizeof config.user, "%s", user.c_str());
    config.role = HostRole_user;
    config.client_id[0] = config.client_id[1] = client_id;
    EXPECT_EQ(xcecli_ctx_init(&ctx_, &config), 0);
    EXPECT_EQ(xcecli_start(ctx_), 0);
  }
  ~Person() {
    xcecli_stop(ctx_);
    xcecli_ctx_free(ctx_);
  }
  Person(const Person&) = delete;
  Person& operator=(const Person&) = delete;

  // The job, or a negative status.
  int64_t submit(const std::string& script = "#!/bin/sh\n") {
    xce_job_spec_t spec;
    xce_job_spec_init(&spec);
    spec.script = script.data();
    spec.script_len = script.size();
    spec.work_dir = "/";
    spec.hold = true;
    xce_submitted_t out{};
    const int rc = xcecli_jobsub(ctx_, &spec, &out);
    return rc < 0 ? rc : static_cast<int64_t>(out.job);
  }
  // How many jobs it changed, or a negative status. key: the operation id stands for it; "": none.
  int control(int64_t job, xce_jobctrl_action_t action, const std::string& key = "") {
    xce_op_id_t id;
    if (!key.empty()) {
      EXPECT_EQ(xce_op_id_of_key(key.c_str(), &id), 0);
      xcecli_set_op_id(ctx_, &id);
    }
    const auto one = static_cast<uint64_t>(job);
    return xcecli_jobctrl(ctx_, &one, 1, action, 0, false);
  }
  static std::string message() {
    xce_error_t error;
    xcecli_last_error(&error);
    return error.message;
  }

 private:
  xcecli_ctx_t ctx_ = nullptr;
};

class LimitsTest : public ClusterTest {
 protected:
  void SetUp() override {
    ClusterTest::SetUp();
    ClusterOptions options;
    options.controllers = 1;
    start(options);
  }
  Finished xce(std::vector<std::string> args) {
    args.insert(args.begin(), {"--masters", cluster_->masters()});
    return run("cli/xce", args, {}, "", milliseconds(20000));
  }
  void set(std::vector<std::string> args) {
    args.insert(args.begin(), {"limits", "set"});
    const Finished done = xce(args);
    EXPECT_EQ(done.code, 0) << done.err;
  }
  std::string master() { return cluster_->address(0); }
};

TEST_F(LimitsTest, ARefusalSaysWhatToDoAndThatHelps) {
  set({"jobs=3"});
  Person ann(master(), "ann"), bob(master(), "bob");
  for (int i = 0; i < 3; ++i) EXPECT_GT(ann.submit(), 0) << Person::message();
  EXPECT_EQ(ann.submit(), -E_XCE_BUSY);
  EXPECT_TRUE(absl::StrContains(Person::message(), "the limit of 3:")) << Person::message();
  EXPECT_TRUE(absl::StrContains(Person::message(), "xce limits set --user ann jobs="));
  EXPECT_GT(bob.submit(), 0) << "his own share is free: " << Person::message();
  set({"--user", "ann", "jobs=4", "bytes=1M"});
  EXPECT_GT(ann.submit(), 0) << Person::message();

  const Finished table = xce({"limits", "ann"});
  EXPECT_TRUE(absl::StrContains(table.out, "4 of 4")) << table.out << table.err;
  // The limits and what is used of them are the same after a restart.
  cluster_->controller(0).kill9();
  ASSERT_TRUE(cluster_->start_controller(0).ok());
  EXPECT_EQ(ann.submit(), -E_XCE_BUSY);
  const auto json = nlohmann::json::parse(xce({"--json", "limits", "ann"}).out);
  EXPECT_EQ(json["limits"][0]["jobs"]["used"], 4);
  EXPECT_EQ(json["limits"][0]["bytes"]["limit"], 1 << 20);
  EXPECT_EQ(json["limits"][1]["user"], "*");
  EXPECT_EQ(json["limits"][1]["jobs"]["used"], 5);
  EXPECT_EQ(xce({"limits", "reset", "--user", "ann"}).code, 0);
  EXPECT_EQ(ann.submit(), -E_XCE_BUSY) << "3 again, as for everybody";
}

TEST_F(LimitsTest, LargeScriptsFillOnlyTheShareOfTheirOwner) {
  set({"bytes=2M"});
  Person eve(master(), "eve"), ann(master(), "ann");
  const std::string large = "#!/bin/sh\n" + std::string(900'000, '#');
  int taken = 0;
  while (taken < 10 && eve.submit(large) > 0) ++taken;
  EXPECT_EQ(taken, 2);
  EXPECT_TRUE(absl::StrContains(Person::message(), "bytes=")) << Person::message();
  EXPECT_GT(ann.submit(large), 0) << Person::message();
}

// Whoever learns a client id can neither use it up nor answer for it.
TEST_F(LimitsTest, AStrangerWithTheClientIdHarmsNobody) {
  Person ann(master(), "ann", 4711);
  const int64_t first = ann.submit();
  EXPECT_GT(first, 0) << Person::message();
  Person eve(master(), "eve", 4711);  // her numbers begin above ann's
  const int64_t eves = eve.submit();
  EXPECT_GT(eves, first) << Person::message();
  EXPECT_GT(ann.submit(), eves) << Person::message();
}

TEST_F(LimitsTest, WhatOneUserDoesMakesNobodyForgetAnothersOperation) {
  set({"--all", "sessions=20"});
  Person ann(master(), "ann"), eve(master(), "eve");
  const int64_t job = ann.submit(), eves = eve.submit();
  EXPECT_EQ(ann.control(job, XCE_JOBCTRL_RELEASE, "order 17"), 1) << Person::message();
  EXPECT_EQ(ann.control(job, XCE_JOBCTRL_HOLD), 1) << Person::message();
  for (int i = 0; i < 200; ++i)
    ASSERT_GE(eve.control(eves, XCE_JOBCTRL_HOLD, absl::StrCat("noise ", i)), 0);
  EXPECT_EQ(ann.control(job, XCE_JOBCTRL_RELEASE, "order 17"), 1) << "the first answer";
  EXPECT_EQ(ann.control(job, XCE_JOBCTRL_HOLD), 0) << "it was released twice";
}

}  // namespace
}  // namespace xce::e2e
