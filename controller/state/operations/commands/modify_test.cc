// A modified job requests the same as one that was submitted with the new values.
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <random>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "controller/state/testing/attempts_testutil.h"
#include "model/types/fields.h"

namespace xce::state {
namespace {

// An option of a submission. `set` gives it one of the values 1 to 4, and replaces any earlier one.
struct Option {
  std::string name;
  uint32_t mask;  // 0: it cannot be modified
  std::function<void(uint32_t value, JobSpec& spec, JobOptions& options)> set;
};

std::vector<Option> all_options() {
  return {
      {"nodes", bit_of(JobChange::nodes) | bit_of(JobChange::max_nodes),
       [](uint32_t value, JobSpec& spec, JobOptions&) { spec.nodes = value; }},
      // A count that equals the implied one cannot be told from it, so these never do.
      {"tasks", bit_of(JobChange::tasks),
       [](uint32_t value, JobSpec&, JobOptions& options) {
         options.tasks = value % 2 == 0 ? 5 : 7;
       }},
      {"tasks-per-node", 0,
       [](uint32_t value, JobSpec&, JobOptions& options) { options.tasks_per_host = value; }},
      {"cpus", bit_of(JobChange::cpus),
       [](uint32_t value, JobSpec& spec, JobOptions&) { spec.cpus = value; }},
      {"memory", bit_of(JobChange::memory_mb),
       [](uint32_t value, JobSpec& spec, JobOptions& options) {
         spec.memory_mb = uint64_t{value} * 100;
         options.memory_per_cpu_mb = 0;
       }},
      {"memory-per-cpu", bit_of(JobChange::memory_per_cpu_mb),
       [](uint32_t value, JobSpec& spec, JobOptions& options) {
         spec.memory_mb = 0;
         options.memory_per_cpu_mb = value * 10;
       }},
      {"gpus", bit_of(JobChange::gres),
       [](uint32_t value, JobSpec& spec, JobOptions&) {
         spec.gres = std::vector<Gres>{{"gpu", value}};
       }},
      {"time", bit_of(JobChange::time_limit_s),
       [](uint32_t value, JobSpec& spec, JobOptions&) { spec.time_limit_s = value * 60; }},
      {"priority", bit_of(JobChange::priority),
       [](uint32_t value, JobSpec& spec, JobOptions&) {
         spec.priority = -static_cast<int32_t>(value);
       }},
      {"warn", 0,
       [](uint32_t value, JobSpec& spec, JobOptions&) {
         spec.warn_signal = 10;
         spec.warn_before_s = value * 25;
       }},
      {"exclude", bit_of(JobChange::refused_hosts),
       [](uint32_t value, JobSpec&, JobOptions& options) {
         options.refused_hosts = "n" + std::to_string(value);
       }},
  };
}

// Returns the option as it is written.
std::string give(const Option& option, uint32_t value, JobSpec* spec) {
  JobOptions options = spec->options;
  option.set(value, *spec, options);
  spec->options = std::move(options);
  return " --" + option.name + " " + std::to_string(value);
}

// The numbers among the fields of a struct.
template <typename T>
std::string numbers_of(const T& value) {
  std::string text;
  each_field(value, [&text](const char* name, const auto& field) {
    if constexpr (std::is_arithmetic_v<std::decay_t<decltype(field)>>)
      if (field != 0) text += std::string(name) + "=" + std::to_string(field) + " ";
  });
  return text;
}

std::string request_of(const JobSpec& spec) {
  return numbers_of(spec) + numbers_of(spec.options.get()) + spec.options->refused_hosts +
         (spec.gres.empty() ? "" : numbers_of(spec.gres.get().front()));
}

TEST(Modify, GivesTheSameRequestAsASubmissionWithTheNewValues) {
  const std::vector<Option> options = all_options();
  int compared = 0;
  for (uint32_t seed = 0; seed < 1000; ++seed) {
    std::mt19937 random(seed);
    const auto draw = [&random] { return static_cast<uint32_t>(1 + random() % 4); };
    AttemptCluster c(0, since(kVersion06));
    for (const char* const name : {"n1", "n2", "n3", "n4", "n5"})
      c.join_host(name, 64, 10'000, 1, {{"gpu", 4}});
    Queue queue;
    queue.default_memory_per_cpu_mb = seed % 2 * 5;
    c.change_queue(bit_of(QueueChange::default_memory_per_cpu_mb), queue);
    JobSpec spec = a_job();
    std::string story = "submit";
    for (const Option& option : options)
      if (random() % 2 == 0) story += give(option, draw(), &spec);
    const Result first = c.run(alice(), spec);
    if (first.status != 0) continue;
    JobControl change{{first.job}, JobAction::kModify};
    story += ", modify";
    for (const Option& option : options) {
      if (option.mask == 0 || random() % 3 != 0) continue;
      const uint32_t value = draw();
      story += give(option, value, &spec);
      give(option, value, &change.modify);
      change.modify_mask |= option.mask;
    }
    if (change.modify_mask == 0) continue;
    const Result modified = c.run(alice(), change), second = c.run(alice(), spec);
    ASSERT_EQ(modified.status, second.status)
        << story << ": " << modified.message.text() << second.message.text();
    if (second.status != 0) continue;
    ASSERT_EQ(request_of(c.job(first.job).spec), request_of(c.job(second.job).spec)) << story;
    ++compared;
  }
  EXPECT_GT(compared, 500);
}

class Changes : public testing::Test {
 protected:
  Result modify(const Identity& who, JobId id, JobChange field, const JobSpec& to) {
    JobControl change{{id}, JobAction::kModify};
    change.modify = to;
    change.modify_mask = bit_of(field);
    return c.run(who, change);
  }
  // The most hosts of a job after its move out of a queue that allows one.
  uint32_t max_nodes_after_move(const JobOptions& options) {
    QueueControl add{QueueAction::kCreate};
    add.queue.name = "single";
    add.queue.max_nodes = 1;
    c.run(root(), add);
    JobSpec spec = a_job();
    spec.queue = "single";
    spec.options = options;
    const JobId id =
        c.run(alice(), Cluster::with([](JobOptions& o) { o.wait_for_hosts = true; }, spec)).job;
    spec.queue = "default";
    EXPECT_EQ(modify(alice(), id, JobChange::queue, spec).message, "");
    return c.job(id).spec.options->max_nodes;
  }

  AttemptCluster c{4, since(kVersion06)};
};

TEST_F(Changes, AMovedJobIsNotKeptWaitingByItsOldQueuesLimitOnHosts) {
  JobOptions range, tasks;
  range.max_nodes = 3;
  EXPECT_EQ(max_nodes_after_move(range), 3U);
  tasks.tasks = 8;
  EXPECT_EQ(max_nodes_after_move(tasks), 0U);
  tasks.slurm = true;
  EXPECT_EQ(max_nodes_after_move(tasks), 0U) << "sbatch -n8";
  tasks.max_nodes = 1;
  EXPECT_EQ(max_nodes_after_move(tasks), 1U) << "sbatch -N1 -n8";
}

TEST_F(Changes, NobodyMovesAJobToAnAccountThatDoesNotExist) {
  c.put_account("geo");
  c.put_account("geo", "alice");
  c.put_account("bio");
  const JobId id = c.run(alice(), a_job()).job;
  JobSpec to = a_job();
  to.account = std::string("goe");
  EXPECT_NE(modify(root(), id, JobChange::account, to).status, 0);
  const Result own = c.run(root(), to);
  ASSERT_EQ(own.status, 0);
  EXPECT_EQ(modify(root(), own.job, JobChange::cpus, to).status, 0);
  for (const char* const account : {"bio", "root"}) {
    to.account = std::string(account);
    EXPECT_EQ(modify(root(), id, JobChange::account, to).status, 0);
  }
}

TEST_F(Changes, AJobCannotWaitForItself) {
  const auto after = [](JobId id) {
    JobSpec spec = a_job();
    spec.dependencies = std::vector<Dependency>{{DependencyKind::kAfterOk, id}};
    return spec;
  };
  const JobId other = c.run(alice(), a_job()).job, first = c.run(alice(), a_job()).job;
  const JobId second = c.run(alice(), after(first)).job, third = c.run(alice(), after(second)).job;
  for (const JobId id : {first, second, third})
    EXPECT_EQ(modify(alice(), first, JobChange::dependencies, after(id)).message.code(),
              "circular_dependency");
  EXPECT_EQ(modify(alice(), first, JobChange::dependencies, after(other)).status, 0);
  JobSpec array = a_job();
  array.array = {0, 1, 2};
  const JobId tasks = c.run(alice(), array).job;
  EXPECT_NE(modify(alice(), tasks + 2, JobChange::dependencies, after(tasks)).status, 0);
  EXPECT_EQ(modify(alice(), tasks + 2, JobChange::dependencies, after(tasks + 1)).status, 0);
}

}  // namespace
}  // namespace xce::state
