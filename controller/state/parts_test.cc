// Jobs with several parts, and the test whether a job fits that the scheduler shares.
#include "libxce/codes/parts.h"

#include "controller/state/attempts_testutil.h"

namespace xce::state {
namespace {

JobSpec with_parts(const std::vector<JobPart>& parts) {
  return Cluster::with([&parts](JobOptions& options) { options.parts = parts; });
}

class Parts : public testing::Test {
 protected:
  Parts() {
    for (const char* const name : {"a", "b", "c"}) c.join_host(name, 8, 1000, 1, {{"gpu:t4", 2}});
  }
  bool starts(JobId id, const std::vector<uint32_t>& cpus, uint32_t gpus_on_last = 0) {
    Dispatch item = c.plan(id, {"a", "b", "c"});
    item.allocs.resize(cpus.size());
    for (size_t i = 0; i < cpus.size(); ++i) item.allocs[i].cpus = cpus[i];
    if (gpus_on_last != 0) item.allocs.back().gres = {{"gpu:t4", gpus_on_last}};
    c.dispatch(item);
    return has_hosts(c.job(id).state);
  }
  CodedText refusal(JobSpec spec) { return c.run(alice(), std::move(spec)).message; }

  AttemptCluster c{0, kVersion06};
};

TEST_F(Parts, EachHostMustCoverItsOwnPart) {
  const JobId id = c.run(alice(), with_parts({{2, 2}, {1, 4, 0, {{"gpu", 2}}}})).job;
  EXPECT_EQ(c.job(id).spec.nodes, 3U);
  EXPECT_FALSE(starts(id, {2, 4}, 2));
  EXPECT_FALSE(starts(id, {4, 2, 2}, 2));
  EXPECT_FALSE(starts(id, {2, 2, 4}, 1));
  EXPECT_TRUE(starts(id, {2, 2, 4}, 2));
}

TEST_F(Parts, EachHostMustHaveTheFeaturesOfItsPart) {
  EXPECT_FALSE(starts(c.run(alice(), with_parts({{1, 1}, {1, 1, 0, {}, "ib"}})).job, {1, 1}));
}

TEST_F(Parts, WhatAPartCannotHaveIsRefused) {
  EXPECT_TRUE(refusal(with_parts(std::vector<JobPart>(17))).is(code::kTooManyParts));
  EXPECT_TRUE(refusal(with_parts({{0, 1}})).is(code::kPartIsEmpty));
  EXPECT_TRUE(refusal(with_parts({{1, 1, 0, {{"shard", 1}}}})).is(code::kPartSharesGpu));
  EXPECT_TRUE(refusal(with_parts({{1, 1, 0, {}, "[a|b]"}})).is(code::kPartHasInvalidFeatures));
  EXPECT_EQ(c.run(alice(), with_parts({{UINT32_MAX, 1}, {2, 1}})).status, E_XCE_INVALID);
  JobSpec spec = with_parts({{1, 1}});
  spec.memory_mb = 1;
  EXPECT_TRUE(refusal(spec).is(code::kRequestBelongsInParts));
  spec = Cluster::with([](JobOptions& options) { options.tasks = 1; }, with_parts({{1, 1}}));
  EXPECT_TRUE(refusal(spec).is(code::kOptionConflictsWithParts));
}

TEST_F(Parts, TheSizeOfTheWholeJobCannotBeChanged) {
  JobControl control{{c.run(alice(), with_parts({{1, 1}, {1, 2}})).job}, JobAction::kModify};
  control.modify.nodes = control.modify.cpus = 1;
  for (const JobChange change : {JobChange::nodes, JobChange::cpus}) {
    control.modify_mask = bit_of(change);
    EXPECT_TRUE(c.run(alice(), control).message.is(code::kPartsCannotBeModified));
  }
}

TEST_F(Parts, APartThatNoHostCouldRunCausesAWarning) {
  EXPECT_EQ(refusal(with_parts({{1, 1}, {1, 8}})), "");
  EXPECT_NE(refusal(with_parts({{1, 1}, {1, 9}})), "");
}

// The scheduler has always added them up, so such a job could never start.
TEST(SharedFit, GpusPerHostAndPerTaskAreAddedUpSince06) {
  AttemptCluster c(0, kVersion05);
  c.join_host("a", 8, 1000, 1, {{"gpu:t4", 2}});
  JobSpec spec = Cluster::with([](JobOptions& options) {
    options.task_gres = {{"gpu", 1}};
    options.must_fit = true;
  });
  spec.gres = std::vector<Gres>{{"gpu", 2}};
  EXPECT_EQ(c.run(alice(), spec).status, 0);
  c.upgrade_to(kVersion06);
  EXPECT_EQ(c.run(alice(), spec).status, E_XCE_INVALID);
}

}  // namespace
}  // namespace xce::state
