// Steps that reserve GPUs and memory, move to other hosts, or bring their own environment.
#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

// Job 1 runs on n1 and n2, with 2 CPUs, 500 MiB and 2 GPUs on each.
class StepRoomTest : public testing::Test {
 protected:
  StepRoomTest() {
    c_.upgrade_to(since(kSlurmVersion));
    c_.join_scheduler("s", 1);
    for (const char* host : {"n1", "n2"}) c_.join_host(host, 4, 1000, 1, {{"gpu:h100", 2}});
    JobSpec spec;
    spec.nodes = 2;
    spec.body = std::make_shared<const JobBody>(JobBody{"", {"true"}, Texts{"OF_JOB=1"}});
    c_.run(alice(), spec);
    Dispatch dispatch = c_.plan(1, {"n1", "n2"}, 2);
    for (Alloc& alloc : dispatch.allocs) {
      alloc.memory_mb = 500;
      alloc.gres = {{"gpu:h100", 2}};
    }
    c_.dispatch(dispatch);
    c_.notify("n1", {c_.report("n1", NotifyKind::kStart, 1)});
  }

  // Submits a step of one task on n1, as changed by `set`.
  template <typename Set>
  std::string submit(const Set& set) {
    Step step;
    step.job = 1;
    step.hosts = {"n1"};
    step.tasks = {1};
    step.share = StepShare::kExact;
    set(step);
    JobSpec spec;
    spec.body = std::make_shared<const JobBody>(JobBody{"", {"true"}, Texts{"OF_STEP=1"}});
    spec.step = std::make_shared<const Step>(step);
    return c_.says(alice(), spec);
  }
  void finish(const std::string& host, JobId id) {
    Report report = c_.report(host, NotifyKind::kFinish, id);
    report.outcome = JobState::kCompleted;
    c_.notify(host, {report});
  }
  std::vector<uint32_t> gpus_of(JobId id) {
    const Job step = c_.job(id);
    return step.allocs.at(0).gres.empty() ? Numbers() : step.allocs[0].gres[0].indices;
  }

  using Texts = std::vector<std::string>;
  using Numbers = std::vector<uint32_t>;
  Cluster c_;
};

TEST_F(StepRoomTest, ConcurrentStepsGetDifferentGpus) {
  submit([](Step& step) { step.gpus = {1}; });
  submit([](Step& step) { step.gpus = {1}; });
  EXPECT_EQ(gpus_of(2), Numbers{0});
  EXPECT_EQ(gpus_of(3), Numbers{1});
}

TEST_F(StepRoomTest, StepWaitsForGpusAndGetsThoseThatBecomeFree) {
  submit([](Step& step) { step.gpus = {2}; });
  EXPECT_EQ(submit([](Step& step) { step.gpus = {1}; }), "ok: job 3 PENDING");
  finish("n1", 2);
  EXPECT_EQ(gpus_of(3), Numbers{0});
}

TEST_F(StepRoomTest, StepWithoutRequestSharesAllGpusAndZeroMeansNone) {
  submit([](Step&) {});
  submit([](Step& step) { step.gpus = {0}; });
  EXPECT_EQ(gpus_of(2), (Numbers{0, 1}));
  EXPECT_EQ(gpus_of(3), Numbers());
}

TEST_F(StepRoomTest, StepWaitsForMemory) {
  submit([](Step& step) { step.memory_mb = {300}; });
  EXPECT_EQ(submit([](Step& step) { step.memory_mb = {300}; }), "ok: job 3 PENDING");
}

TEST_F(StepRoomTest, RefusesMoreThanTheJobHas) {
  EXPECT_EQ(submit([](Step& step) { step.gpus = {3}; }), "INVALID: ");
  EXPECT_EQ(submit([](Step& step) { step.gpus = {1, 1}; }), "INVALID: ");
  EXPECT_EQ(submit([](Step& step) { step.memory_mb = {501}; }), "INVALID: ");
  EXPECT_EQ(submit([](Step& step) {
              step.gpus = {1};
              step.gpu_type = "a100";
            }),
            "INVALID: ");
}

TEST_F(StepRoomTest, MovableStepTakesAnyHostWithRoom) {
  const auto movable = [](Step& step) {
    step.share = StepShare::kWhole;
    step.movable = true;
    step.gpus = {1};
  };
  EXPECT_EQ(submit(movable), "ok: job 2 STARTING @n1");
  EXPECT_EQ(submit(movable), "ok: job 3 STARTING @n2");
  EXPECT_EQ(c_.job(3).spec.step->tasks, (Numbers{0, 1}));
  EXPECT_EQ(submit(movable), "ok: job 4 PENDING");
  finish("n2", 3);
  EXPECT_EQ(c_.job(4).allocs.at(0).host, "n2");
}

TEST_F(StepRoomTest, OwnEnvironmentReplacesThatOfTheJob) {
  submit([](Step& step) { step.own_environment = true; });
  EXPECT_EQ(c_.job(2).spec.body->env.list(), Texts{"OF_STEP=1"});
}

}  // namespace
}  // namespace xce::state
