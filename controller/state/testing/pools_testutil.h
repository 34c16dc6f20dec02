// A cluster with the pool "p", whose scheduler and workers the test plays.
#ifndef XCE_CONTROLLER_STATE_TESTING_POOLS_TESTUTIL_H_
#define XCE_CONTROLLER_STATE_TESTING_POOLS_TESTUTIL_H_

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "controller/state/testing/attempts_testutil.h"
#include "model/configuration/pool_rules.h"

namespace xce::state {

class PoolCluster : public AttemptCluster {
 public:
  explicit PoolCluster(ClusterVersion version = since(kVersion05)) : AttemptCluster(0, version) {
    EXPECT_EQ(put(defined()), "");
  }

  static Pool defined(const std::string& name = "p") {
    Pool pool;
    pool.name = name;
    pool.provider = "cloud";
    pool.cpus = 4;
    pool.memory_mb = 1000;
    pool.features = {"spot"};
    pool.max_hosts = 2;
    pool.price_micros = 3'600'000;
    return pool;
  }
  // These return the code of the refusal, or "".
  std::string put(Pool pool, bool remove = false, const Identity& who = root(),
                  bool knows_limits = false) {
    Policy policy;
    policy.kind = PolicyKind::kPool;
    policy.pool = std::move(pool);
    PolicyControl control{remove, policy};
    control.with_resource_limits = knows_limits;
    return run(who, control).message.code();
  }
  std::string ask(const Identity& who, InstanceAction action, const std::string& name) {
    return run(who, PoolControl{0, {{action, name, "p"}}}).message.code();
  }
  std::string join(const std::string& name, const std::string& key,
                   const std::string& host_key = "own", uint32_t cpus = 4) {
    Join join{Role::kWorker, {}, 1, 30000};
    join.host.name = name;
    join.host.cpus = cpus;
    join.host.memory_mb = 1000;
    join.host.worker_id = 7;
    join.host.address = "machine";
    join.host.ip_address = "10.0.0.1";
    join.instance_key = key;
    join.host_key = host_key;
    return run(a_daemon(Role::kWorker, name), join).message.code();
  }

  Pool pool() const { return state.policies().at("pool p").pool; }
  Instance instance(const std::string& name) const { return host(name).instance_of_pool; }
  std::string send(const InstanceChange& change) {
    const Result result =
        run(a_daemon(Role::kScheduler, "s"), PoolControl{state.scheduler().epoch, {change}});
    return words(result.item_status.at(0));
  }
  InstanceChange intent(const std::string& name) const {
    const std::string key = key_prefix_of(pool()) + std::to_string(index);
    return {InstanceAction::kStart, name, "p", key, "", 0, provider_hash(pool())};
  }
  std::string step(InstanceAction action, const std::string& name) {
    return send({action, name, "", instance(name).key, "", 0, 0, "why"});
  }
  void bring_up(const std::string& name) {
    ASSERT_EQ(send(intent(name)), "ok");
    ASSERT_EQ(join(name, instance(name).key), "");
  }
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TESTING_POOLS_TESTUTIL_H_
