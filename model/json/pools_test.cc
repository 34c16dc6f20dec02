#include "model/json/pools.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <random>
#include <string>
#include <vector>

namespace xce {
namespace {

Policy policy_of(const Pool& pool) {
  Policy policy;
  policy.kind = PolicyKind::kPool;
  policy.pool = pool;
  policy.modify_index = 7;
  return policy;
}

Pool gpu_pool() {
  Pool pool;
  pool.name = "gpu";
  pool.settings = {"tags=a=b", "zone="};
  pool.gres = {{"gpu", 8}};
  pool.price_micros = 1'500'000;
  pool.status.id = UINT64_MAX;
  pool.status.billed_hosts = 2;
  pool.status.retry_ms = 1000;
  pool.status.error = "no capacity";
  return pool;
}

Json shown(const Pool& pool, int64_t now_ms = 0, const std::vector<Host>& hosts = {}) {
  return pools_json({Policy(), policy_of(pool)}, hosts, now_ms).at(0);
}

Pool understood(const std::string& text) {
  return read_policy_control(parse_request(text.c_str())).policy.pool;
}

TEST(PoolsJson, TotalsAndBackOffAreThoseOfTheTimeOfReading) {
  EXPECT_EQ(shown(gpu_pool())["status"]["backing_off"], true);
  const Json status = shown(gpu_pool(), 1'800'000)["status"];
  EXPECT_EQ(status["host_ms"], 3'600'000);
  EXPECT_EQ(status["cost"], 1.5);
  EXPECT_EQ(status["backing_off"], false);
  EXPECT_EQ(status["id"], "18446744073709551615");
}

TEST(PoolsJson, ListsOnlyThePoolsOwnHostsAndHidesTheirKeys) {
  std::vector<Host> hosts(3);
  Instance instance;
  instance.phase = InstancePhase::kStarting;
  instance.pool = "other";
  instance.host_key = "digest-of-the-key";
  hosts[1].instance_of_pool = instance;
  instance.pool = "gpu";
  hosts[2].instance_of_pool = instance;
  hosts[2].attrs.name = "gpu-1";
  const Json status = shown(gpu_pool(), 0, hosts)["status"];
  EXPECT_EQ(status["phases"].dump(), R"({"starting":1,"running":0,"draining":0,"stopping":0})");
  ASSERT_EQ(status["instances"].size(), 1U);
  EXPECT_EQ(status["instances"][0]["host"], "gpu-1");
  EXPECT_EQ(status.dump().find(instance.host_key), std::string::npos);
  EXPECT_TRUE(json_of(hosts[0]).at("instance_of_pool").is_null());
  EXPECT_EQ(json_of(hosts[2])["instance_of_pool"]["phase"], "starting");
}

TEST(PoolsJson, WhatWasReadIsUnderstoodAsTheSameDefinition) {
  std::mt19937_64 random(1);
  Pool pool = gpu_pool();
  EXPECT_EQ(shown(pool)["settings"].dump(), R"({"tags":"a=b","zone":""})");
  for (int i = 0; i < 500; ++i) {
    pool.price_micros = (random() % 1'000'000'000'000) >> (i % 40);
    Pool again = understood(json_text(shown(pool)));
    EXPECT_EQ(again.price_micros, pool.price_micros);
    EXPECT_TRUE(again.status.error.empty());
    again.status = pool.status;
    ASSERT_EQ(shown(again), shown(pool));
  }
}

// A request with a limit of 0 is refused, so a pool that has one could not be sent back.
TEST(PoolsJson, NoSpendingLimitIsNull) {
  Pool pool = gpu_pool();
  pool.monthly_limit_micros = 2'500'000;
  EXPECT_TRUE(shown(pool).at("daily_limit").is_null());
  EXPECT_EQ(shown(pool).at("monthly_limit"), 2.5);
}

TEST(PoolsJson, TheDigestFollowsTheDefinitionButNotTheStatus) {
  const Json digest = shown(gpu_pool()).at("definition_digest");
  Pool pool = gpu_pool();
  pool.status.hosts = 5;
  pool.settings = {pool.settings[1], pool.settings[0]};
  EXPECT_EQ(shown(pool, 9000)["definition_digest"], digest);
  pool.spares = 1;
  EXPECT_NE(shown(pool)["definition_digest"], digest);
  pool = gpu_pool();
  pool.status.id = 1;
  EXPECT_NE(shown(pool)["definition_digest"], digest);
}

TEST(PoolsJson, RefusesInvalidDefinitions) {
  for (const std::string field :
       {R"("price": -1)", R"("price": "1")", R"("price": 0.0000001)", R"("price": 1e300)",
        R"("settings": {"a=b": "c"})", R"("settings": {"a": 1})", R"("definition_digest": "x")"})
    EXPECT_THROW(understood(R"({"kind": "pool", )" + field + "}"), BadRequest) << field;
}

TEST(PoolsJson, AcceptsOnlyTheActionsOfAdministrators) {
  const PoolControl control =
      read_pool_control(parse_request(R"({"action": "notice", "host": "n1", "reason": "spot"})"));
  ASSERT_EQ(control.items.size(), 1U);
  EXPECT_EQ(control.items[0].action, InstanceAction::kNotice);
  EXPECT_EQ(control.items[0].host, "n1");
  EXPECT_EQ(control.items[0].reason.text(), "spot");
  for (const char* bad :
       {R"({"host": "n1"})", R"({"action": "gone", "host": "n1"})", R"({"action": "drain"})",
        R"({"action": "adopt", "host": "n1"})", R"({"action": "drain", "host": "n1", "pool": "p"})",
        R"({"action": "forget", "host": "n1", "reason": "r"})",
        R"({"action": "drain", "host": "n1", "key": "k"})"})
    EXPECT_THROW(read_pool_control(parse_request(bad)), BadRequest) << bad;
}

}  // namespace
}  // namespace xce
