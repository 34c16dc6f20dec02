// Memory per CPU, budgets per job, limits per queue and deny_on_limit. The sizes that jobs get are
// those that Slurm 22.05 gives them.
#include <functional>
#include <string>
#include <utility>

#include "controller/state/testing/state_testutil.h"
#include "model/accounting/quota.h"

namespace xce::state {
namespace {

// Alice is in account lab, which is part of physics, with the QOS normal. The queues are default,
// gpu and small, which allows 1,000 MiB per CPU.
class JobLimits : public testing::Test, protected Cluster {
 protected:
  explicit JobLimits(ClusterVersion version = since(kVersion07)) : Cluster(version) {
    ConfigChange change;
    change.put.qos = {Qos{"normal"}};
    change.put.associations = {{"physics"}, {"lab", "", "physics"}, {"lab", "alice"}};
    change.put.associations[0].qos = {"normal"};
    change.put.associations[2].is_default = true;
    change.put.queues.resize(2);
    change.put.queues[0].name = "gpu";
    change.put.queues[1].name = "small";
    change.put.queues[1].max_memory_per_cpu_mb = 1000;
    EXPECT_EQ(run(root(), change).message.text(), "");
  }

  std::string change(const std::string& key, const std::function<void(Policy&)>& edit) {
    PolicyControl control{false, state.policies().at(key), true, false, true, true, true};
    edit(control.policy);
    return run(root(), control).message.code();
  }
  static JobSpec in_queue(const std::string& queue, uint32_t cpus = 1, uint32_t time_s = 0) {
    JobSpec spec = a_job();
    spec.queue = queue;
    spec.cpus = cpus;
    spec.time_limit_s = time_s;
    return spec;
  }
  static JobSpec per_cpu(uint32_t mb, JobSpec spec) {
    return with([mb](JobOptions& options) { options.memory_per_cpu_mb = mb; }, std::move(spec));
  }
  JobSpec admitted(JobSpec spec) {
    const Result result = run(alice(), std::move(spec));
    EXPECT_EQ(result.status, 0) << result.message.text();
    return result.status == 0 ? state.job(result.job)->spec : JobSpec();
  }
  std::string refusal(JobSpec spec) {
    const Result result = run(alice(), std::move(spec));
    return result.status == 0 ? "" : std::string(result.message.code());
  }

  static constexpr char kAlice[] = "account lab user alice";
};

TEST_F(JobLimits, TooMuchMemoryPerCpuMultipliesTheCpus) {
  const JobSpec spec = admitted(per_cpu(2500, in_queue("small", 2)));
  EXPECT_EQ(spec.cpus, 6U);
  EXPECT_EQ(spec.options->memory_per_cpu_mb, 834U);
  EXPECT_EQ(admitted(per_cpu(1000, in_queue("small", 2))).cpus, 2U);
  EXPECT_EQ(admitted(per_cpu(2500, in_queue("gpu", 2))).cpus, 2U);
}

TEST_F(JobLimits, TooMuchMemoryPerHostAddsCpusButNoTasks) {
  JobSpec spec = in_queue("small");
  spec.memory_mb = 2500;
  const JobSpec one_task = admitted(spec);
  EXPECT_EQ(one_task.cpus, 3U);
  EXPECT_EQ(one_task.options->min_cpus, 0U);
  const JobSpec two_tasks = admitted(with([](JobOptions& options) { options.tasks = 2; }, spec));
  EXPECT_EQ(two_tasks.cpus, 1U);
  EXPECT_EQ(two_tasks.options->min_cpus, 3U);
  EXPECT_EQ(admitted(with([](JobOptions& options) { options.min_cpus = 2; }, spec)).cpus, 1U);
  spec.exclusive = true;
  EXPECT_EQ(admitted(spec).cpus, 1U);
  spec.memory_mb = uint64_t{1} << 50U;
  EXPECT_EQ(refusal(spec), "memory_needs_too_many_cpus");
  EXPECT_TRUE(
      admitted(with([](JobOptions& options) { options.all_memory = true; }, in_queue("small")))
          .exclusive);
}

TEST_F(JobLimits, ARefusalSaysThatTheCpusWereRaised) {
  change(kAlice, [](Policy& of) { of.association.quota.max_job_cpus = 2; });
  const auto names_maximum = [this](JobSpec spec) {
    const Result result = run(alice(), std::move(spec));
    EXPECT_EQ(result.message.code(), "account_job_cpu_limit");
    return result.message.text().find("queue 'small' allows 1000 MiB per CPU") != std::string::npos;
  };
  EXPECT_TRUE(names_maximum(per_cpu(2500, in_queue("small"))));
  EXPECT_FALSE(names_maximum(per_cpu(1000, in_queue("small", 3))));
}

TEST_F(JobLimits, SeveralQueuesGiveTheCpusOfTheStrictestAndKeepTheMemory) {
  const auto in_both = [](JobOptions& options) { options.queues = {"gpu", "small"}; };
  const JobSpec spec = admitted(with(in_both, per_cpu(4000, in_queue(""))));
  EXPECT_EQ(spec.cpus, 4U);
  EXPECT_EQ(spec.options->memory_per_cpu_mb, 1000U);
}

TEST_F(JobLimits, EachPartGetsTheCpusOfItsOwnQueue) {
  JobPart part;
  part.memory_per_cpu_mb = 2000;
  std::vector<JobPart> parts = {part, part};
  parts[0].queue = "gpu";
  parts[1].queue = "small";
  const JobSpec spec = admitted(with([&](JobOptions& options) { options.parts = parts; }));
  ASSERT_EQ(spec.options->parts.size(), 2U);
  EXPECT_EQ(spec.options->parts[0].cpus, 1U);
  EXPECT_EQ(spec.options->parts[1].cpus, 2U);
}

TEST_F(JobLimits, AMovedJobGetsMoreCpusButARunningOneDoesNot) {
  const JobId started = running(per_cpu(900, in_queue("small")));
  QueueControl stricter{QueueAction::kUpdate, {}, bit_of(QueueChange::max_memory_per_cpu_mb)};
  stricter.queue.name = "small";
  stricter.queue.max_memory_per_cpu_mb = 300;
  ASSERT_EQ(run(root(), stricter).status, 0);
  JobControl control{{started}, JobAction::kModify};
  control.modify_mask = bit_of(JobChange::time_limit_s);
  control.modify.time_limit_s = 60;
  EXPECT_EQ(run(root(), control).status, 0);
  EXPECT_EQ(state.job(started)->spec.cpus, 1U);

  control.ids = {run(alice(), per_cpu(900, in_queue("gpu"))).job};
  control.modify_mask = bit_of(JobChange::queue);
  control.modify.queue = "small";
  EXPECT_EQ(run(alice(), control).status, 0);
  EXPECT_EQ(state.job(control.ids[0])->spec.cpus, 3U);

  stricter.mask = bit_of(QueueChange::default_memory_per_cpu_mb);
  stricter.queue.default_memory_per_cpu_mb = 301;
  EXPECT_EQ(run(root(), stricter).message.code(), "default_memory_over_maximum");
}

class MemoryRules : public JobLimits {
 protected:
  using Memory = std::tuple<uint32_t, uint64_t, bool>;  // per CPU, per host, all

  MemoryRules() : JobLimits(since(kVersion08)) {}

  // Changes only the settings that are not 0, and returns the refusal.
  std::string set_default(const std::string& name, const Memory& memory) {
    QueueControl control{QueueAction::kUpdate};
    Queue& queue = control.queue;
    queue.name = name;
    std::tie(queue.default_memory_per_cpu_mb, queue.default_memory_mb, queue.all_memory) = memory;
    set_changes(
        (queue.default_memory_per_cpu_mb != 0 ? bit_of(QueueChange::default_memory_per_cpu_mb)
                                              : 0) |
            (queue.default_memory_mb != 0 ? bit_of(QueueChange::default_memory_mb) : 0) |
            (queue.all_memory ? bit_of(QueueChange::all_memory) : 0),
        &control);
    return run(root(), control).message.code();
  }
  Memory memory_of(const JobSpec& request) {
    const JobSpec spec = admitted(request);
    return {spec.options->memory_per_cpu_mb, spec.memory_mb, spec.options->all_memory};
  }
};

TEST_F(MemoryRules, ANewDefaultReplacesTheOldOne) {
  for (const Memory& memory : {Memory(10, 0, false), Memory(0, 20, false), Memory(0, 0, true),
                               Memory(30, 0, false), Memory(0, 0, true)}) {
    ASSERT_EQ(set_default("gpu", memory), "");
    EXPECT_EQ(memory_of(in_queue("gpu")), memory);
  }
  EXPECT_EQ(memory_of(per_cpu(5, in_queue("gpu"))), Memory(5, 0, false));
  EXPECT_EQ(set_default("gpu", {10, 20, false}), "several_memory_defaults");
}

TEST_F(MemoryRules, TheMaximumPerCpuCapsTheShareOfAHostButNeverRaisesIt) {
  join_host("lean", 8, 4000);
  EXPECT_EQ(memory_of(in_queue("small")), Memory(0, 0, false));
  join_host("fat", 4, 8000);
  EXPECT_EQ(memory_of(in_queue("small")), Memory(500, 0, false)) << "as much as on the lean host";
  EXPECT_EQ(memory_of(in_queue("small", 8)), Memory(0, 0, false)) << "it fits only the lean host";
  EXPECT_EQ(memory_of(in_queue("gpu")), Memory(0, 0, false));
}

TEST_F(MemoryRules, SeveralQueuesGiveTheSmallestDefaultWithinEachMaximum) {
  join_host("fat", 4, 8000);
  const JobSpec in_both = with([](JobOptions& to) { to.queues = {"gpu", "small"}; }, in_queue(""));
  ASSERT_EQ(set_default("gpu", {0, 0, true}), "");
  EXPECT_EQ(memory_of(in_both), Memory(1000, 0, false));
  ASSERT_EQ(set_default("small", {0, 2500, false}), "");
  EXPECT_EQ(memory_of(in_both), Memory(0, 2500, false));
  EXPECT_EQ(admitted(in_both).cpus, 3U);
}

TEST_F(MemoryRules, EachPartGetsTheDefaultOfItsQueue) {
  join_host("fat", 4, 8000);
  join_host("fat2", 4, 8000);
  ASSERT_EQ(set_default("gpu", {0, 20, false}), "");
  for (const std::string second : {"gpu", "small"}) {
    std::vector<JobPart> parts(2);
    parts[0].queue = "gpu";
    parts[1].queue = second;
    const JobSpec spec = admitted(with([&](JobOptions& options) { options.parts = parts; }));
    ASSERT_EQ(spec.options->parts.size(), 2U);
    EXPECT_EQ(spec.options->parts[0].memory_mb, 20U);
    EXPECT_EQ(spec.options->parts[1].memory_per_cpu_mb, second == "small" ? 1000U : 0U);
  }
}

TEST_F(MemoryRules, OnlyAllOfItsQueuesRelaxTheMemoryRulesOfAJob) {
  QueueControl soft{QueueAction::kCreate};
  soft.queue.name = "soft";
  soft.queue.soft_memory = true;
  ASSERT_EQ(run(root(), soft).status, 0);
  const JobSpec reserved = admitted(in_queue("soft"));
  EXPECT_TRUE(reserved.options->soft_memory && !reserved.options->ignore_memory);
  QueueControl relaxed{QueueAction::kUpdate};
  relaxed.queue.name = "small";
  relaxed.queue.ignore_memory = true;
  set_changes(bit_of(QueueChange::ignore_memory), &relaxed);
  ASSERT_EQ(run(root(), relaxed).status, 0);
  const JobSpec alone = admitted(in_queue("small"));
  EXPECT_TRUE(alone.options->soft_memory && alone.options->ignore_memory);
  const JobSpec both = admitted(with([](JobOptions& options) {
    options.queues = {"small", "gpu"};
    options.soft_memory = options.ignore_memory = true;
  }));
  EXPECT_FALSE(both.options->soft_memory || both.options->ignore_memory);
}

TEST_F(JobLimits, ABudgetPerJobIsInheritedAndGivesATimeLimit) {
  change("account physics", [](Policy& of) { of.association.job_budgets = {{"cpu", 60}}; });
  EXPECT_EQ(refusal(in_queue("gpu", 4, 15 * 60)), "");
  EXPECT_EQ(refusal(in_queue("gpu", 4, 15 * 60 + 1)), "account_job_budget");
  EXPECT_EQ(admitted(in_queue("gpu", 7)).time_limit_s, 8U * 60);
  EXPECT_EQ(refusal(per_cpu(4000, in_queue("small", 1, 16 * 60))), "account_job_budget");
  change(kAlice, [](Policy& of) { of.association.job_budgets = {{"cpu", 120}}; });
  EXPECT_EQ(refusal(in_queue("gpu", 4, 30 * 60)), "");
  change("qos normal", [](Policy& of) { of.qos.job_budgets = {{"node", 0}, {"gres/gpu", 0}}; });
  EXPECT_EQ(refusal(in_queue("gpu")), "qos_job_budget");
  EXPECT_EQ(change(kAlice,
                   [](Policy& of) {
                     of.association.job_budgets = {{"tea", 1}};
                   }),
            "invalid_budget");
}

TEST_F(JobLimits, DenyOnLimitRefusesAJobThatCouldNeverStart) {
  const std::pair<const char*, std::function<void(Policy&)>> limits[] = {
      {"job_exceeds_qos_limit", [](Policy& of) { of.qos.all.max_cpus = 3; }},
      {"job_exceeds_qos_limit", [](Policy& of) { of.qos.each_user.max_gpus = 1; }},
      {"job_exceeds_qos_limit",
       [](Policy& of) {
         of.qos.max_gres_per_user = {{"gpu:a100", 1}};
       }},
      {"job_exceeds_limit_per_account", [](Policy& of) { of.qos.each_account.max_cpus = 3; }},
      {"job_exceeds_qos_budget", [](Policy& of) {
         of.qos.budgets = {{"cpu", 3}};
       }}};
  JobSpec large = in_queue("gpu", 4, 60);
  large.gres = std::vector<Gres>{{"gpu:a100", 2}};
  for (const auto& [code, limit] : limits) {
    change("qos normal", [](Policy& of) { of.qos = {"normal"}; });
    ASSERT_EQ(change("qos normal", limit), "");
    EXPECT_EQ(refusal(large), "");
    change("qos normal", [](Policy& of) { of.qos.deny_on_limit = true; });
    EXPECT_EQ(refusal(large), code);
    EXPECT_EQ(refusal(in_queue("gpu", 3, 60)), "");
  }
  change("account physics", [](Policy& of) { of.association.quota.max_cpus = 2; });
  EXPECT_EQ(refusal(in_queue("gpu", 3, 60)), "job_exceeds_account_limit");
}

TEST_F(JobLimits, AllMemoryCountsAsThatOfTheSmallestHostForDenyOnLimit) {
  change("qos normal", [](Policy& of) {
    of.qos.deny_on_limit = true;
    of.qos.each_user.max_memory_mb = 3000;
  });
  JobSpec all = with([](JobOptions& options) { options.all_memory = true; }, in_queue("gpu"));
  join_host("large", 4, 16'000);
  EXPECT_EQ(refusal(all), "job_exceeds_qos_limit");
  join_host("small", 4, 2000);
  EXPECT_EQ(refusal(all), "");
  all.nodes = 2;
  EXPECT_EQ(refusal(all), "job_exceeds_qos_limit");
  change("qos normal", [](Policy& of) { of.qos.each_user.max_memory_mb = 0; });
  EXPECT_EQ(refusal(all), "");
  change("account physics",
         [](Policy& of) { of.association.user_defaults.max_job_memory_mb = 3000; });
  EXPECT_EQ(refusal(all), "account_job_memory_limit");
}

TEST_F(JobLimits, LimitsInAQueueReplaceTheUsersOwnAndCountApart) {
  change("account physics", [](Policy& of) { of.association.user_defaults.max_job_cpus = 4; });
  change(kAlice, [](Policy& of) {
    of.association.quota.max_submitted = 1;
    of.association.queue_limits = {{"gpu", {}}};
    of.association.queue_limits[0].quota.max_submitted = 2;
  });
  EXPECT_EQ(refusal(in_queue("gpu", 5)), "account_job_cpu_limit");
  const JobId first = run(alice(), in_queue("gpu")).job;
  EXPECT_EQ(refusal(in_queue("small")), "");
  EXPECT_EQ(refusal(in_queue("gpu")), "");
  EXPECT_EQ(run(alice(), in_queue("gpu")).message.text(),
            "user alice in queue gpu and account lab has 2 pending or running jobs, and the limit "
            "is 2");
  EXPECT_EQ(refusal(in_queue("default")), "account_submit_limit");
  JobControl move{{first}, JobAction::kModify};
  move.modify_mask = bit_of(JobChange::queue);
  move.modify.queue = "default";
  EXPECT_NE(run(alice(), move).status, 0);
}

TEST_F(JobLimits, PartsDoNotBypassTheUsersLimitsInTheirQueues) {
  const auto limit = [this](const Quota& own, const std::vector<QueueQuota>& in_queues) {
    const auto edit = [&](Policy& of) {
      of.association.quota = own;
      of.association.queue_limits = in_queues;
    };
    EXPECT_EQ(change(kAlice, edit), "");
  };
  const JobSpec spec = with([](JobOptions& options) {
    options.parts.resize(2);
    options.parts[0].queue = "small";
    options.parts[1].queue = "gpu";
  });
  Quota of_sum, of_waiting, per_job;
  of_sum.max_gpus = of_waiting.max_submitted = per_job.max_job_cpus = 100;
  limit({}, {{"gpu", of_sum}});
  EXPECT_EQ(admitted(spec).queue, "gpu");
  limit({}, {{"gpu", of_waiting}});
  EXPECT_EQ(admitted(spec).queue, "gpu");
  limit(of_sum, {{"small", per_job}});
  EXPECT_EQ(admitted(spec).queue, "gpu");
  limit(of_sum, {{"gpu", of_sum}});
  EXPECT_EQ(refusal(spec), "part_queues_conflict");

  // Each queue checks the limits per job, and queues without an entry count together.
  limit({}, {{"gpu", per_job}});
  EXPECT_EQ(admitted(spec).queue, "small");
  limit(of_sum, {{"default", of_sum}});
  EXPECT_EQ(admitted(spec).queue, "small");
}

TEST_F(JobLimits, OnlyAUserHasLimitsPerQueueAndAnOlderClientKeepsThem) {
  const auto in_gpu = [](Policy& of) { of.association.queue_limits.push_back({"gpu", {1}}); };
  EXPECT_EQ(change("account lab", in_gpu), "queue_limits_set_on_account");
  EXPECT_EQ(change(kAlice, in_gpu), "");
  EXPECT_EQ(change(kAlice, in_gpu), "invalid_queue_limits");
  Policy older = state.policies().at(kAlice);
  older.association.queue_limits.clear();
  EXPECT_EQ(run(root(), PolicyControl{false, older, true, false, true, true}).status, 0);
  EXPECT_EQ(state.policies().at(kAlice).association.queue_limits.size(), 1U);
}

}  // namespace
}  // namespace xce::state
