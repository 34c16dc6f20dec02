// The base release in logs of 0.7: where it comes from, and what jobs keep of it.
#include <csignal>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/restore.h"
#include "controller/state/testing/attempts_testutil.h"
#include "model/accounting/budget.h"
#include "model/accounting/quota.h"

namespace xce::state {
namespace {

struct BaseSetting {
  BaseRelease release = BaseRelease::kUnset;
  Compatibility compatibility = Compatibility::kUnset;
};

int choose_base(Cluster& c, BaseSetting setting, const Identity& who = root()) {
  ConfigChange change;
  change.put.base_release = setting.release;
  change.put.compatibility = setting.compatibility;
  return c.run(who, change).status;
}

// Such as "0.6", or "0.6+0.5" with another compatibility.
std::string base_of(const State& state) {
  const Meanings meanings = state.meanings();
  std::string base = "0." + std::to_string(3 + static_cast<int>(meanings.base));
  if (meanings.current == own_compatibility(meanings.base)) return base;
  return base + (meanings.current == Compatibility::k04 ? "+0.4" : "+0.5");
}

// The base release after the cluster has risen through these versions.
std::string base_after(const std::vector<ClusterVersion>& versions, BaseSetting initial = {}) {
  Cluster c(versions.front(), Compatibility::kUnset);
  for (const ClusterVersion version : versions) {
    Entry entry;
    entry.time_ms = c.time_ms;
    entry.version = version;
    entry.initial_base_release = initial.release;
    entry.initial_compatibility = initial.compatibility;
    c.state.apply(++c.index, entry);
  }
  return base_of(c.state);
}

TEST(BaseReleaseSetting, IsThatOfTheReleaseThatTheClusterComesFrom) {
  EXPECT_EQ(base_after({kFirstVersion, kVersion07}), "0.6");
  EXPECT_EQ(base_after({kSlurmVersion, kVersion07}), "0.4");
  EXPECT_EQ(base_after({kVersion04, kVersion07}), "0.4");
  EXPECT_EQ(base_after({kVersion05}), "0.5");
  EXPECT_EQ(base_after({kVersion05, kVersion07}), "0.5");
  EXPECT_EQ(base_after({kVersion04, kVersion06, kVersion07}), "0.6");
  EXPECT_EQ(base_after({kVersion05, kVersion06, kVersion07}), "0.6+0.5");
}

TEST(BaseReleaseSetting, TakesTheInitialValueUnlessTheClusterComesFrom06) {
  const BaseSetting of_05{BaseRelease::k05, Compatibility::k05};
  EXPECT_EQ(base_after({kFirstVersion, kVersion07}, of_05), "0.5");
  EXPECT_EQ(base_after({kVersion04, kVersion07}, of_05), "0.5");
  EXPECT_EQ(base_after({kVersion06, kVersion07}, of_05), "0.6");
  EXPECT_EQ(base_after({kVersion05, kVersion07}, {BaseRelease::kUnset, Compatibility::k04}),
            "0.5+0.4");
}

TEST(BaseReleaseSetting, IsChangedOnlyByRootAndSurvivesARestore) {
  Cluster c(kVersion07, Compatibility::kUnset);
  EXPECT_EQ(words(choose_base(c, {BaseRelease::k05}, alice())), "PERM");
  ConfigChange removal;
  removal.remove.base_release = BaseRelease::k06;
  EXPECT_EQ(words(c.run(root(), removal).status), "INVALID");
  EXPECT_EQ(base_of(c.state), "0.6");
  EXPECT_EQ(choose_base(c, {BaseRelease::kUnset, Compatibility::k05}), 0);
  EXPECT_EQ(base_of(c.state), "0.6+0.5");
  EXPECT_EQ(choose_base(c, {BaseRelease::k04}), 0);
  EXPECT_EQ(base_of(c.state), "0.4");

  const auto restored = restore(c.state, {c.index + kRestoreIndexes, true, "yesterday"});
  ASSERT_TRUE(restored.ok());
  EXPECT_EQ(base_of(**restored), "0.4");
  EXPECT_EQ((*restored)->meanings().earlier_base, BaseRelease::k06);
}

// Jobs are submitted at `version`, under the base release `base`. The cluster is then upgraded, and
// gets another base release.
struct BaseOrigin {
  const char* name;
  ClusterVersion version;
  BaseRelease base;
};

class KeptByJobs : public testing::TestWithParam<BaseOrigin> {
 protected:
  KeptByJobs() : c(3, GetParam().version, Compatibility::kUnset) {
    if (GetParam().version >= kVersion07) choose_base(c, {GetParam().base});
    c.join_host("g1", 8, 4000, 1, {{"gpu:t4", 2, {0, 1}}});
    c.put_account("lab");
    c.put_account("lab", "alice");
  }
  static bool is_06() { return GetParam().base == BaseRelease::k06; }
  void switch_base() {
    c.upgrade_to(kVersion07, Compatibility::kUnset);
    ASSERT_EQ(choose_base(c, {is_06() ? BaseRelease::k04 : BaseRelease::k06}), 0);
  }
  uint64_t gpu_seconds_of(const JobSpec& spec, uint32_t cpus, std::vector<Gres> gres) {
    const JobId id = c.run(alice(), spec).job;
    switch_base();
    Dispatch dispatch = c.plan(id, {"g1"}, cpus);
    dispatch.allocs[0].gres = std::move(gres);
    c.dispatch(dispatch);
    c.notify("g1", {c.report("g1", NotifyKind::kStart, id)});
    c.pass(100'000);
    c.end(id, JobState::kCompleted, 0, {0, 0, 100'000});
    return used_seconds(used_of(c.state.policies().at("account lab")), "gres/gpu");
  }

  AttemptCluster c;
};

TEST_P(KeptByJobs, ThePriceOfExclusiveHosts) {
  JobSpec spec = a_job();
  spec.exclusive = true;
  EXPECT_EQ(gpu_seconds_of(spec, 8, {}), is_06() ? 200U : 0U);
}

TEST_P(KeptByJobs, ThePriceOfAFraction) {
  if (GetParam().version < kVersion05) return;  // which has no fractions
  JobSpec spec = a_job();
  spec.gres = {{"gpu", 1, {}, 250'000}};
  EXPECT_EQ(gpu_seconds_of(spec, 1, {{"gpu:t4", 1, {0}, 250'000}}), is_06() ? 25U : 100U);
}

TEST_P(KeptByJobs, ThePlaceOfAJobThatIsRequeued) {
  const JobId running = c.start(a_job(), {"n1"}), ended = c.start(a_job(), {"n1"});
  const JobId waiting = c.run(alice(), a_job()).job;
  switch_base();
  c.end(ended, JobState::kCompleted);
  for (const JobId id : {running, ended}) ASSERT_EQ(c.order(alice(), JobAction::kRequeue, id), 0);
  c.end(running, JobState::kKilled);
  ASSERT_EQ(c.job(running).state, JobState::kPending);
  EXPECT_EQ(c.job(running).attempts->behind_job, is_06() ? waiting : 0);
  EXPECT_EQ(c.job(ended).attempts->behind_job, GetParam().base == BaseRelease::k04 ? 0 : waiting);
}

TEST_P(KeptByJobs, ThePriorityOfASeries) {
  JobId id = c.run(alice(), Cluster::with([](JobOptions& o) { o.calendar = "@daily"; })).job;
  JobControl raise{{id}, JobAction::kModify};
  raise.modify_mask = bit_of(JobChange::priority);
  raise.modify.priority = 9;
  ASSERT_EQ(c.run(root(), raise).count, 1U);
  switch_base();
  for (int run = 0; run < 2; ++run) {
    c.pass(60'000);
    c.start_again(id, {"n1"});
    c.end(id++, JobState::kCompleted);
    EXPECT_EQ(c.job(id).spec.priority, is_06() ? 0 : 9);
  }
}

TEST_P(KeptByJobs, TheLackOfATimeLimit) {
  const JobId id = c.run(alice(), a_job()).job;
  switch_base();
  Queue limited;
  limited.max_time_s = 60;
  c.change_queue(bit_of(QueueChange::max_time_s), limited);
  c.start_again(id, {"n1"});
  EXPECT_EQ(c.job(id).spec.time_limit_s, GetParam().base == BaseRelease::k04 ? 0U : 60U);
}

TEST_P(KeptByJobs, AGivenNumberOfTasks) {
  JobSpec spec = Cluster::with([](JobOptions& o) {
    o.tasks = 4;
    o.tasks_per_host = 2;
  });
  spec.nodes = 2;
  const JobId id = c.run(alice(), spec).job;
  switch_base();
  JobControl wider{{id}, JobAction::kModify};
  wider.modify_mask = bit_of(JobChange::nodes);
  wider.modify.nodes = 3;
  ASSERT_EQ(c.run(alice(), wider).count, 1U);
  // Nothing shows that a job of 0.6 gave the number, and that release let it follow the hosts.
  EXPECT_EQ(c.job(id).spec.options->tasks, GetParam().version == kVersion06 ? 6U : 4U);
}

TEST_P(KeptByJobs, TheAccessToAQueueFollowsThePresentValue) {
  const JobId held = c.run(alice(), a_job()).job, running = c.start(a_job(), {"n1"});
  ASSERT_EQ(c.order(alice(), JobAction::kHold, held), 0);
  switch_base();
  const bool is_now_04 = is_06();
  Queue restricted;
  restricted.allowed_users = {"bob"};
  c.change_queue(bit_of(QueueChange::allowed_users), restricted);
  JobControl larger{{held}, JobAction::kModify};
  larger.modify_mask = bit_of(JobChange::cpus);
  larger.modify.cpus = 2;
  EXPECT_EQ(c.run(alice(), larger).status == 0, is_now_04);
  EXPECT_EQ(c.order(alice(), JobAction::kRelease, held) == 0, is_now_04);
  EXPECT_EQ(c.order(alice(), JobAction::kRequeue, running) == 0, is_now_04);
  EXPECT_EQ(words(c.run(alice(), a_job()).status), "PERM");
}

TEST_P(KeptByJobs, TheAccessToAnAccountFollowsThePresentValue) {
  const JobId id = c.run(alice(), a_job()).job;
  switch_base();
  const bool is_now_04 = is_06();
  const Policy member = c.state.policies().at("account lab user alice");
  ASSERT_EQ(c.run(root(), PolicyControl{true, member}).status, 0);
  EXPECT_EQ(c.job(id).state, is_now_04 ? JobState::kPending : JobState::kHeld);
  ASSERT_EQ(c.order(alice(), JobAction::kHold, id), 0);
  EXPECT_EQ(c.order(alice(), JobAction::kRelease, id) == 0, is_now_04);
}

TEST_P(KeptByJobs, TheRequeueOfAKilledJobFollowsThePresentValue) {
  const JobId id = c.start(a_job(), {"n1"});
  switch_base();
  const bool is_now_04 = is_06();
  ASSERT_EQ(c.order(root(), JobAction::kKill, id), 0);
  EXPECT_EQ(words(c.order(alice(), JobAction::kRequeue, id)), "PERM");
  c.end(id, JobState::kKilled);
  EXPECT_EQ(c.order(alice(), JobAction::kRequeue, id) == 0, is_now_04);
}

TEST_P(KeptByJobs, ASignalToASuspendedJobFollowsThePresentValue) {
  const JobId id = c.start(a_job(), {"n1"});
  switch_base();
  const bool is_now_04 = is_06();
  ASSERT_EQ(c.order(root(), JobAction::kSuspend, id), 0);
  EXPECT_EQ(c.order(alice(), JobAction::kKill, id, SIGUSR1) == 0, is_now_04);
  EXPECT_EQ(words(c.order(alice(), JobAction::kKill, id, SIGCONT)), "PERM");
}

INSTANTIATE_TEST_SUITE_P(, KeptByJobs,
                         testing::Values(BaseOrigin{"From04", kVersion04, BaseRelease::k04},
                                         BaseOrigin{"From05", kVersion05, BaseRelease::k05},
                                         BaseOrigin{"From06", kVersion06, BaseRelease::k06},
                                         BaseOrigin{"Base04", kVersion07, BaseRelease::k04},
                                         BaseOrigin{"Base05", kVersion07, BaseRelease::k05},
                                         BaseOrigin{"Base06", kVersion07, BaseRelease::k06}),
                         [](const auto& info) { return info.param.name; });

TEST(BaseReleaseSetting, DecidesHowANewLimitCounts) {
  for (const BaseRelease base : {BaseRelease::k05, BaseRelease::k06}) {
    AttemptCluster c(0, kVersion07);
    choose_base(c, {base});
    Quota quota;
    quota.max_gpus = 1;
    c.put_account("lab", "", quota);
    EXPECT_EQ(is_exact(c.state.policies().at("account lab").association.quota, &Quota::max_gpus),
              base == BaseRelease::k06);
  }
}

TEST(KeptMeanings, HaveTheirStoredValues) {
  EXPECT_EQ(meanings_to_keep(BaseRelease::k06, false), 0);
  EXPECT_EQ(meanings_to_keep(BaseRelease::kUnset, false), 0);
  EXPECT_EQ(meanings_to_keep(BaseRelease::k05, true), 0x0f);
  EXPECT_EQ(meanings_to_keep(BaseRelease::k04, true), 0x0f);
  EXPECT_EQ(meanings_to_keep(BaseRelease::k04, false), 0x9f);
  EXPECT_EQ(meanings_of_earlier_job(BaseRelease::k06), 0);
  EXPECT_EQ(meanings_of_earlier_job(BaseRelease::k05), 0x6f);
}

TEST(GivenTasks, StayWhileImpliedOnesFollowTheHosts) {
  AttemptCluster c(4, since(kVersion07));
  const auto submit = [&c](uint32_t tasks, bool slurm, bool given) {
    JobSpec spec = Cluster::with([&](JobOptions& o) {
      o.tasks = tasks;
      o.tasks_per_host = 2;
      o.slurm = slurm;
      o.tasks_given = given;
    });
    spec.nodes = 2;
    return c.run(alice(), spec).job;
  };
  const auto change = [&c](JobId id, uint32_t nodes, uint32_t tasks = 0, bool slurm = false) {
    JobControl control{{id}, JobAction::kModify};
    control.modify = Cluster::with([&](JobOptions& o) {
      o.tasks = tasks;
      o.slurm = slurm;
    });
    control.modify.nodes = nodes;
    control.modify_mask = bit_of(JobChange::nodes) | (tasks != 0 ? bit_of(JobChange::tasks) : 0);
    EXPECT_EQ(c.run(alice(), control).count, 1U);
    return c.job(id).spec.options->tasks;
  };
  EXPECT_EQ(change(submit(4, true, true), 3), 4U);
  const JobId own = submit(0, false, false), of_slurm = submit(4, true, false);
  EXPECT_EQ(change(own, 3), 6U);
  EXPECT_EQ(change(own, 4), 8U);
  EXPECT_EQ(change(own, 2, 4), 4U);
  EXPECT_EQ(change(own, 3), 4U);
  EXPECT_EQ(change(of_slurm, 3, 6, /*slurm=*/true), 6U);  // as scontrol derives them
  EXPECT_EQ(change(of_slurm, 4), 8U);
}

}  // namespace
}  // namespace xce::state
