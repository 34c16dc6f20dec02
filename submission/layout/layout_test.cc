// The rules that the recorded answers of Slurm in e2e/system/slurm/diff do not reach.
#include <gtest/gtest.h>

#include "model/fit/total_gpus.h"
#include "submission/layout/binding.h"
#include "submission/layout/early_warning.h"
#include "submission/layout/job_layout.h"
#include "submission/layout/node_sizes.h"
#include "submission/layout/step_layout.h"

namespace xce::layout {
namespace {

using Numbers = std::vector<uint32_t>;
using Names = std::vector<std::string>;

// A job on n1 and n2, with 8 CPUs and 2 GPUs on each.
Job two_hosts() {
  Job job;
  job.allocs = {{"n1", 8, 1000, {{"gpu:h100", 2}}}, {"n2", 8, 1000, {{"gpu:h100", 2}}}};
  return job;
}

StepLayout step_of(const Request& typed) { return lay_out_step(typed, typed, two_hosts()).value(); }

TEST(StepLayout, AStepOfAJobWithPartsUsesTheHostsThatHaveWhatItAsksFor) {
  Job job;
  job.allocs = {{"n1", 1, 100}, {"n2", 8, 1000, {{"fpga", 1}, {"gpu:h100", 2}}}};
  JobOptions options;
  options.parts.resize(2);
  job.spec.options = options;
  std::vector<Request> requests(4);
  requests[0].gpus = requests[1].gpus_per_node = std::vector{Gres{"gpu", 1}};
  requests[2].other_gres = {{"fpga", 1}};
  requests[3].memory = Request::kPerNode;
  requests[3].memory_mb = 500;
  for (const Request& typed : requests) {
    const absl::StatusOr<StepLayout> layout = lay_out_step(typed, typed, job);
    ASSERT_TRUE(layout.ok()) << layout.status();
    EXPECT_EQ(layout->step.hosts, Names{"n2"});
  }
}

TEST(StepLayout, AStepThatNamesACardGetsTheJobsPartitionsOfIt) {
  Job job;
  job.allocs = {{"n1", 8, 1000, {{"gpu:mi300x_cpx", 2}}}};
  Request typed;
  typed.gpus = std::vector{Gres{"gpu:mi300x", 1}};
  const absl::StatusOr<StepLayout> layout = lay_out_step(typed, typed, job);
  ASSERT_TRUE(layout.ok()) << layout.status();
  EXPECT_EQ(layout->step.gpu_type, "mi300x_cpx");
}

TEST(StepLayout, TheJobsTasksPerGpuStillBindAStepWithItsOwnGpuCount) {
  Request typed;
  typed.min_nodes = typed.max_nodes = 1;
  typed.gpus = std::vector{Gres{"gpu", 2}};
  Request all = typed;
  all.tasks = 4;
  all.tasks_per_gpu = 2;
  EXPECT_EQ(lay_out_step(all, typed, two_hosts())->gpu_binding, "single:2");
  all.tasks = typed.tasks = 2;
  EXPECT_EQ(lay_out_step(all, typed, two_hosts())->gpu_binding, "");
}

TEST(CountTasks, SpreadsEvenlyAsFarAsThereIsRoom) {
  EXPECT_EQ(count_tasks({16, 16}, 8, {}), (Numbers{4, 4}));
  EXPECT_EQ(count_tasks({8, 2}, 8, {}), (Numbers{6, 2}));
  EXPECT_EQ(count_tasks({8, 8}, 6, *Distribution::parse("plane=2")), (Numbers{4, 2}));
  EXPECT_EQ(count_tasks({8, 8, 8}, 6, *Distribution::parse("pack")), (Numbers{4, 1, 1}));
}

TEST(Distribution, ResolvesStarsAndRefusesUnknownWords) {
  EXPECT_EQ(Distribution::parse("*:*:*,Pack")->text, "block:cyclic:cyclic,pack");
  for (const char* text : {"block:nonsense", "fcyclic", "plane", "plane=0", "block,cyclic"}) {
    EXPECT_FALSE(Distribution::parse(text)) << text;
  }
}

TEST(Binding, ReadsListsWithRepetitions) {
  EXPECT_EQ(Binding::parse("map_gpu:3*2,0x1")->of_task(2, 4), Numbers{1});
  EXPECT_EQ(Binding::parse("mask_cpu:0x100000000000000001")->of_task(5, 0), (Numbers{0, 68}));
  EXPECT_EQ(Binding::parse("single:2")->of_task(3, 2), Numbers{1});
  for (const char* text : {"map_gpu:", "map_gpu:1*99999", "mask_gpu:0", "per_task:0", "x:1"}) {
    EXPECT_FALSE(Binding::parse(text)) << text;
  }
}

TEST(NodeSizes, SizesWithoutGapsAreARangeAndOthersTheSmallest) {
  const auto range_of = [](const char* text) {
    Request request;
    if (!read_node_sizes(text, &request)) return Numbers{};
    return Numbers{request.min_nodes, request.max_nodes, request.drops_node_sizes ? 1U : 0U};
  };
  EXPECT_EQ(range_of("4,2-3"), (Numbers{2, 4, 0}));
  EXPECT_EQ(range_of("8,2,4"), (Numbers{2, 2, 1}));
  EXPECT_EQ(range_of("2-16:2"), (Numbers{2, 2, 1}));
  for (const char* text : {"1,", "0,1", "4-2:1", "2-4:0", "2:2", "1-2-3,4", "1-4:2:2"}) {
    EXPECT_EQ(range_of(text), Numbers{}) << text;
  }
}

TEST(NodeSizes, AnExclusiveAllocationDoesNotConfineItsStep) {
  Request request;
  request.tasks = 2;
  request.exclusive = Request::kWholeHosts;
  EXPECT_EQ(step_of(request).step.share, StepShare::kExact);
  request.step_gets_allocation = true;
  EXPECT_EQ(step_of(request).step.share, StepShare::kWhole);
}

TEST(EarlyWarning, OnlyOneThatIsDueFromTheStartIsDelayed) {
  EXPECT_EQ(slurm_warning_s(90, 60), 30U);
  EXPECT_EQ(slurm_warning_s(600, 600), 570U);
  EXPECT_EQ(slurm_warning_s(60, 20), 10U);
  EXPECT_EQ(slurm_warning_s(60, 1), 0U);
  EXPECT_EQ(slurm_warning_s(55, 60), 55U);
}

TEST(JobLayout, TheTotalGpusOfAPartTakeAsManyHostsAsTheyNeed) {
  Request request;
  request.is_part = true;
  request.gpus = std::vector{Gres{"gpu", 8}};
  JobSpec spec;
  JobOptions options;
  ASSERT_TRUE(lay_out_job(request, 4, &spec, &options).ok());
  EXPECT_EQ(spec.nodes, 2U);
  EXPECT_EQ(spec.gres[0], (Gres{"gpu", 4}));
}

TEST(JobLayout, ATotalOfGpusIsLeftToTheSchedulerUnlessItIsOfAPart) {
  Request request;
  request.gpus = std::vector{Gres{"gpu", 6}};
  request.cpus_per_gpu = 2;
  request.is_part = true;
  JobSpec spec;
  JobOptions options;
  ASSERT_TRUE(lay_out_job(request, 4, &spec, &options).ok());
  EXPECT_TRUE(options.total_gpus.empty());
  request.is_part = false;
  spec = {};
  options = {};
  ASSERT_TRUE(lay_out_job(request, 4, &spec, &options).ok());
  EXPECT_EQ(options.total_gpus, *request.gpus);
  EXPECT_EQ(options.cpus_per_gpu, 2U);
  EXPECT_TRUE(spec.gres.empty());
  spec.options = options;
  spec = fit::with_gpus_per_host(spec);
  EXPECT_EQ(spec.nodes, 2U);
  EXPECT_EQ(spec.gres[0], (Gres{"gpu", 3}));
  EXPECT_EQ(spec.options->min_cpus, 6U);
  options.total_gpus = {{"gpu", 10}};
  spec.nodes = 3;
  spec.options = options;
  EXPECT_EQ(fit::with_gpus_per_host(spec).nodes, 5U);  // instead of 3 hosts with 4 each
}

TEST(JobLayout, RefusesTaskCountsThatWouldOverflow) {
  Request request;
  request.min_nodes = request.max_nodes = request.tasks_per_node = 65536;
  JobSpec spec;
  JobOptions options;
  EXPECT_FALSE(lay_out_job(request, 0, &spec, &options).ok());
}

TEST(JobLayout, ContiguousHostsIncludeThoseBetweenTheNamedOnes) {
  Request request;
  request.contiguous = true;
  request.nodelist = {"n11", "n08"};
  JobSpec spec;
  JobOptions options;
  ASSERT_TRUE(lay_out_job(request, 0, &spec, &options).ok());
  EXPECT_EQ(spec.nodes, 4U);
  request.min_nodes = request.max_nodes = 3;
  EXPECT_FALSE(lay_out_job(request, 0, &spec, &options).ok());
  request.nodelist = {"a1", "b2"};
  EXPECT_FALSE(lay_out_job(request, 0, &spec, &options).ok());
}

TEST(JobLayout, UsesTheFirstNamedHostsIfNodesAllowsFewer) {
  Request request;
  request.min_nodes = request.max_nodes = 1;
  request.nodelist = {"n2", "n1"};
  JobSpec spec;
  JobOptions options;
  EXPECT_EQ(lay_out_job(request, 0, &spec, &options).value().warnings.size(), 1U);
  EXPECT_EQ(options.wanted_hosts, "n2");
}

TEST(StepLayout, UsesTheFirstNamedHostsIfNodesAllowsFewer) {
  Request request;
  request.min_nodes = request.max_nodes = 1;
  request.nodelist = {"n2", "n1"};
  EXPECT_EQ(step_of(request).step.hosts, Names{"n2"});
  EXPECT_EQ(step_of(request).warnings.size(), 1U);
}

TEST(StepLayout, PackingKeepsTheNamedHosts) {
  Request request;
  request.tasks = 2;
  request.nodelist = {"n2"};
  request.distribution = *Distribution::parse("block,pack");
  EXPECT_EQ(step_of(request).step.hosts, Names{"n2"});
}

TEST(StepLayout, ArbitraryDistributionFollowsTheList) {
  Request request;
  request.distribution = *Distribution::parse("arbitrary");
  request.nodelist = {"n2", "n1", "n1", "n2", "n2"};
  EXPECT_EQ(step_of(request).step.tasks, (Numbers{2, 3}));
  EXPECT_EQ(step_of(request).order, "1,0(x2),1(x2)");
}

TEST(StepLayout, PackingUsesOnlyTheHostsThatItNeeds) {
  Request request;
  request.tasks = 8;
  request.distribution = *Distribution::parse("block,pack");
  EXPECT_EQ(step_of(request).step.tasks, Numbers{8});
}

TEST(StepLayout, TasksPerNodeGivesWayToUnevenCpus) {
  Request request;
  request.tasks = 8;
  request.tasks_per_node = 4;
  Job job;
  job.allocs = {{"n1", 7}, {"n2", 1}};
  const StepLayout layout = lay_out_step(request, request, job).value();
  EXPECT_EQ(layout.step.tasks, (Numbers{7, 1}));
  EXPECT_EQ(layout.warnings.size(), 1U);
}

TEST(StepLayout, OvercommitUsesEveryCpuBeforeItSharesOne) {
  Request request;
  request.overcommit = true;
  Job job;
  job.allocs = {{"n1", 16}, {"n2", 4}};
  for (const Numbers& expected : {Numbers{6, 4}, Numbers{16, 4}, Numbers{21, 9}}) {
    request.tasks = expected[0] + expected[1];
    EXPECT_EQ(lay_out_step(request, request, job).value().step.tasks, expected);
  }
}

TEST(StepLayout, OnlyAStepWithoutNamedHostsMayMove) {
  Request request;
  request.tasks = 1;
  EXPECT_TRUE(step_of(request).step.movable);
  request.nodelist = {"n2"};
  EXPECT_FALSE(step_of(request).step.movable);
  EXPECT_EQ(step_of(request).step.hosts, Names{"n2"});
}

TEST(StepLayout, InheritedOptionsGiveWayToTypedOnes) {
  Request all, typed;
  all.gpus = std::vector{Gres{"gpu", 4}};
  all.tasks_per_node = 4;
  all.tasks = typed.tasks = 2;
  all.gpus_per_node = typed.gpus_per_node = std::vector{Gres{"gpu:h100", 1}};
  const Step step = lay_out_step(all, typed, two_hosts()).value().step;
  EXPECT_EQ(step.tasks, (Numbers{1, 1}));
  EXPECT_EQ(step.gpus, (Numbers{1, 1}));
  EXPECT_EQ(step.gpu_type, "h100");
}

}  // namespace
}  // namespace xce::layout
