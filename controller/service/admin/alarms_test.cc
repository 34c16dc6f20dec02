// Alarms, from where they are raised to the cluster's status.
#include "controller/service/admin/alarms.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/check.h"
#include "controller/service/testing/fake_replica.h"
#include "libxce/client/context_link.h"
#include "model/codes/alarms.h"

namespace xce::service::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::UnorderedElementsAre;

std::vector<std::string> texts_of(const std::vector<Alarm>& alarms) {
  std::vector<std::string> texts;
  texts.reserve(alarms.size());
  for (const Alarm& alarm : alarms) texts.push_back(alarm.message.text());
  return texts;
}

client::ContextPtr connect_as(const Harness& harness, xce_host_role_t role, std::string_view name) {
  xce_client_config_t config;
  xce_client_config_init(&config);
  config.nmasters = 1;
  std::string_view("127.0.0.1").copy(config.masters[0], sizeof config.masters[0]);
  config.master_ports[0] = harness.port();
  config.role = role;
  name.copy(config.name, sizeof config.name);
  xcecli_ctx_t ctx = nullptr;
  EXPECT_EQ(xcecli_ctx_init(&ctx, &config), 0);
  EXPECT_EQ(xcecli_start(ctx), 0);
  xce_hello_t hello = {};
  EXPECT_EQ(client::ContextLink(ctx).hello(&hello, 0), 0);
  return client::ContextPtr(ctx);
}

// The texts of the cluster's alarms, once there are `count` of them.
std::vector<std::string> await_alarms(xcecli_ctx_t ctx, size_t count) {
  ClusterStatus status;
  for (int i = 0; i < 3000; ++i) {
    EXPECT_EQ(client::cluster_status(ctx, &status), 0);
    if (status.alarms.size() == count) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return texts_of(status.alarms);
}

TEST(Alarms, AreReplacedAndClearedByKey) {
  Alarms alarms(2);
  alarms.raise("a/1", "old", "");
  alarms.raise("a/1", "new", "restart");
  alarms.raise("a/2", "second", "");
  alarms.raise("b/1", "other", "");
  EXPECT_THAT(texts_of(alarms.list()), ElementsAre("new", "second", "other"));
  EXPECT_EQ(alarms.list()[0].remedy, "restart");
  EXPECT_EQ(alarms.list()[0].controller, 2U);
  alarms.clear("a/1");
  EXPECT_THAT(texts_of(alarms.list()), ElementsAre("second", "other"));
  alarms.clear_prefix("a/");
  EXPECT_THAT(texts_of(alarms.list()), ElementsAre("other"));
}

TEST(Alarms, ManyOfOneCodeAreCountedAndHideNoOthers) {
  Alarms alarms(1);
  for (int i = 0; i < 1000; ++i)
    alarms.raise(absl::StrCat("a/", i), code::kCheckFailed("worker", i, "x"), "");
  alarms.raise("z", CodedText("other", "other_code", {}), "");
  const std::vector<Alarm> listed = alarms.list();
  ASSERT_EQ(listed.size(), kMaxListedAlarmsPerCode + 1);
  EXPECT_EQ(listed[kMaxListedAlarmsPerCode - 1].more, 1000 - kMaxListedAlarmsPerCode);
  EXPECT_EQ(listed.back().message, "other");
}

// The controller, the worker and the scheduler share this process, so each has the failed check.
TEST(Alarms, AFailedCheckOfEachDaemonReachesTheStatus) {
  Harness harness;
  const client::ContextPtr user = connect_as(harness, HostRole_user, "");
  const client::ContextPtr worker = connect_as(harness, HostRole_worker, "n1");
  EXPECT_THAT(await_alarms(user.get(), 0), ElementsAre());

  set_abort_on_failed_check(false);
  XCE_CHECK(harness.port() == 0);
  set_abort_on_failed_check(true);
  const auto failed_in = [](const char* daemon, const char* name) {
    return code::kCheckFailed(daemon, name, first_failed_check()).text();
  };
  xce_hello_t hello = {};
  ASSERT_EQ(client::ContextLink(worker.get()).hello(&hello, 0), 0);
  client::ContextPtr scheduler = connect_as(harness, HostRole_scheduler, "s1");
  EXPECT_THAT(await_alarms(user.get(), 3),
              UnorderedElementsAre(failed_in("controller", "1"), failed_in("worker", "n1"),
                                   failed_in("scheduler", "s1")));

  scheduler.reset();
  EXPECT_THAT(await_alarms(user.get(), 2),
              UnorderedElementsAre(failed_in("controller", "1"), failed_in("worker", "n1")));

  harness.on_loop([&] {
    NodeStatus standby;
    standby.id = 2;
    standby.alarms = {Alarm{"of a standby", "", 2}};
    harness.replica().statuses.push_back(standby);
  });
  EXPECT_THAT(await_alarms(user.get(), 3), ::testing::Contains("of a standby"));
}

}  // namespace
}  // namespace xce::service::testing
