#include <gmock/gmock.h>

#include <string>
#include <utility>
#include <vector>

#include "controller/state/testing/state_testutil.h"
#include "model/configuration/generator_testutil.h"
#include "model/configuration/scheduling.h"

namespace xce::state {
namespace {

class ConfigChangeTest : public testing::Test, public Cluster {
 protected:
  ConfigChangeTest() : Cluster(since(kVersion06)) {}

  // Leaves out the limits that all users share.
  ConfigPage read(int* pages = nullptr) const {
    ConfigPage whole;
    std::string after;
    for (bool more = true; more; more = !after.empty()) {
      const ConfigPage page = state.configuration(std::string(after), &after);
      whole.digest = page.digest;
      each_record(page.configuration, [&](const auto& r) { add_record(r, &whole.configuration); });
      if (pages != nullptr) ++*pages;
    }
    auto& limits = whole.configuration.limits;
    limits.erase(limits.begin(), limits.begin() + 2);
    return whole;
  }

  // A change that replaces the whole configuration.
  ConfigChange change_to(const Configuration& wanted) const {
    const ConfigPage now = read();
    ConfigChange change{now.digest, wanted, {}, false};
    std::vector<std::string> keys;
    each_record(wanted, [&](const auto& record) { keys.push_back(record_key(record)); });
    each_record(now.configuration, [&](const auto& record) {
      if (std::count(keys.begin(), keys.end(), record_key(record)) == 0)
        add_record(record, &change.remove);
    });
    return change;
  }

  // "STATUS at POSITION: MESSAGE". Expects that nothing changes.
  std::string refusal(const ConfigChange& change, const Identity& who = root()) {
    const uint64_t before = read().digest;
    const Result result = run(who, change);
    EXPECT_EQ(read().digest, before);
    EXPECT_EQ(tell(applied.events), "");
    return words(result.status) + " at " + std::to_string(result.count) + ": " +
           result.message.text();
  }

  static Queue queue(const std::string& name, bool is_default = false) {
    Queue made;
    made.name = name;
    made.is_default = is_default;
    return made;
  }
  static Association member(const std::string& account, const std::string& user) {
    return {account, user, "", 0, !user.empty()};
  }
};

TEST_F(ConfigChangeTest, StoresEverySettingOfAnyConfiguration) {
  for (uint64_t seed = 0; seed < 50; ++seed) {
    Configuration wanted = ConfigGenerator(seed).configuration();
    ASSERT_EQ(run(root(), change_to(wanted)).message, "") << seed;
    for (Reservation& one : wanted.reservations)  // only the controllers set this
      one.compatibility = state.version() < kVersion08 ? state.meanings().current : Compatibility();
    ASSERT_EQ(settings_hash(read().configuration), settings_hash(wanted)) << seed;
    ASSERT_THAT(state.check_invariants(), testing::IsEmpty());
  }
}

TEST(SchedulingSettings, ASchedulerStoresOnlyTheFirstAndAnAdministratorAny) {
  Cluster c(since(kVersion08));
  const auto page = [&c] {
    std::string after;
    return c.state.configuration("", &after);
  };
  const Identity scheduler = a_daemon(Role::kScheduler, "s");
  const uint64_t first_digest = page().digest;
  Scheduling settings = default_scheduling();
  settings.backfill = "easy";
  ASSERT_EQ(c.run(scheduler, PolicyControl{false, xce::policy_with(settings)}).message, "");
  EXPECT_NE(page().digest, first_digest);
  settings.backfill = "none";
  EXPECT_NE(c.run(scheduler, PolicyControl{false, xce::policy_with(settings)}).status, 0);
  EXPECT_EQ(page().configuration.scheduling->backfill, "easy");
  ConfigChange change, removal;
  change.put.scheduling = removal.remove.scheduling = settings;
  ASSERT_EQ(c.run(root(), change).message, "");
  EXPECT_NE(c.run(root(), removal).status, 0);
  settings.backfill = "hard";
  change.put.scheduling = settings;
  EXPECT_THAT(c.run(root(), change).message.text(), testing::StartsWith("backfill must be"));
  EXPECT_EQ(page().configuration.scheduling->backfill, "none");
}

TEST_F(ConfigChangeTest, OneBadRecordChangesNothingAndIsNamed) {
  using testing::StartsWith;
  ConfigChange good;
  good.put.queues = {queue("night")};
  good.put.associations = {member("lab", "ann"), member("lab", "")};
  good.put.reservations = {{"exam", {"n1"}, 0, 1, time_ms + 1000, {"ann"}}};
  join_host("n1", 4);
  const auto with = [&](const auto& spoil) {
    ConfigChange change = good;
    spoil(change.put);
    return refusal(change);
  };
  EXPECT_THAT(with([](auto& c) { c.queues[0].name = "a b"; }), StartsWith("INVALID at 1"));
  EXPECT_THAT(with([](auto& c) { c.queues[0].limits_qos = "q"; }), StartsWith("NOENT at 1"));
  EXPECT_THAT(with([](auto& c) { c.queues[0].is_default = true; }), StartsWith("INVALID at 1"));
  EXPECT_THAT(with([](auto& c) { c.queues[0].name = "default"; }), StartsWith("INVALID at 0"));
  EXPECT_THAT(with([](auto& c) { c.associations[0].is_default = false; }),
              StartsWith("INVALID at 2"));
  EXPECT_THAT(with([](auto& c) { c.associations[1].parent = "lab"; }), StartsWith("INVALID at 3"));
  EXPECT_THAT(with([](auto& c) { c.reservations[0].hosts = {"n2"}; }), StartsWith("NOENT at 4"));
  EXPECT_THAT(with([](auto& c) {
                c.reservations.push_back(c.reservations[0]);
                c.reservations[1].name = "other";
              }),
              StartsWith("BUSY at 5"));
  EXPECT_THAT(refusal(good, alice()), StartsWith("PERM"));
  good.check_only = true;
  EXPECT_EQ(refusal(good), "ok at 0: ");
  good.check_only = false;
  EXPECT_EQ(says(root(), good),
            "ok: account lab, account lab user ann, reservation exam, queue night");
}

TEST_F(ConfigChangeTest, KeepsWhatIsInUse) {
  ConfigChange change;
  change.put.queues = {queue("night")};
  change.put.associations = {member("lab", ""), member("lab", "alice")};
  ASSERT_EQ(run(root(), change).status, 0);
  JobSpec spec = a_job();
  spec.queue = "night";
  const JobId id = running(spec);
  run(alice(), spec);
  ConfigChange removal;
  removal.remove.queues = {queue("night")};
  EXPECT_THAT(refusal(removal), testing::StartsWith("BUSY at 0: queue 'night' has 1 pending"));
  removal.remove = {};
  removal.remove.associations = {member("lab", "")};
  EXPECT_EQ(refusal(removal),
            "BUSY at 0: cannot remove account lab, because account lab user alice needs it");

  change.base_digest = read().digest;
  time_ms += 60'000;
  notify("n1", {report("n1", NotifyKind::kFinish, id)});
  const std::vector<TimeUsed> used = state.policies().at("account lab").association.used;
  ASSERT_EQ(used_seconds(used, "cpu"), 60);
  change.put.associations[0].shares = 5;
  change.put.associations[0].used = {{"cpu", 1}};
  ASSERT_EQ(run(root(), change).message, "") << "jobs do not change the digest";
  EXPECT_EQ(used_seconds(state.policies().at("account lab").association.used, "cpu"), 60);
  EXPECT_EQ(state.queues().at("night").pending, 1);
}

TEST_F(ConfigChangeTest, RefusesAPlanThatAnotherChangeHasOutdated) {
  PolicyControl add_qos;
  add_qos.policy.kind = PolicyKind::kQos;
  add_qos.policy.qos.name = "q";
  const std::vector<Op> others = {QueueControl{QueueAction::kClose, queue("default")},
                                  LimitControl{"", {5}, 1}, add_qos};
  for (const Op& other : others) {
    ConfigChange change{read().digest};
    change.put.queues = {queue("night")};
    ASSERT_EQ(run(root(), other).status, 0);
    EXPECT_THAT(refusal(change), testing::StartsWith("STALE"));
  }
}

TEST_F(ConfigChangeTest, ReadsALargeConfigurationInPages) {
  ConfigChange change;
  change.put.associations = {member("lab", "")};
  for (int i = 0; i < 6000; ++i)
    change.put.associations.push_back(member("lab", "u" + std::to_string(i)));
  ASSERT_EQ(run(root(), change).status, 0);
  int pages = 0;
  EXPECT_EQ(read(&pages).configuration.associations.size(), 6001);
  EXPECT_GT(pages, 1);
}

TEST_F(ConfigChangeTest, PagesThatEndInAnyKindOfRecordJoinUp) {
  ConfigChange change;
  change.put.associations = {member("lab", "")};
  for (int i = 0; i < 9000; ++i) {
    change.put.associations.push_back(member("lab", "u" + std::to_string(i)));
    change.put.limits.push_back({std::string(200, 'u') + std::to_string(i), {}, 1});
  }
  ASSERT_EQ(run(root(), change).status, 0);
  const Configuration all = read().configuration;
  EXPECT_EQ(all.associations.size(), 9001);
  EXPECT_EQ(all.limits.size(), 9000);
}

// Logs hold digests, so every later release must compute the same ones.
TEST_F(ConfigChangeTest, TheDigestIsStable) { EXPECT_EQ(read().digest, 17006141726134633631U); }

}  // namespace
}  // namespace xce::state
