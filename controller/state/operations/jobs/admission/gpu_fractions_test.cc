// Devices that the scheduler chooses, and fractions of them.
#include "model/types/gpu_fractions.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

#include "controller/state/testing/attempts_testutil.h"
#include "model/codes/fractions.h"

namespace xce::state {
namespace {

struct GpuHost : AttemptCluster {
  GpuHost() : AttemptCluster(0) { offer({4, 5}); }
  void offer(const std::vector<uint32_t>& cards) {
    Join join;
    join.role = Role::kWorker;
    join.host.name = "n1";
    join.host.cpus = 1000;
    join.host.memory_mb = 1'000'000;
    const auto count = static_cast<uint32_t>(cards.size());
    join.host.gres = {{"gpu:t4", count, cards}, {"shard", 4 * count}};
    join.instance = 1;
    run(a_daemon(Role::kWorker, "n1"), join);
  }
  Result ask(std::vector<Gres> gres) {
    JobSpec spec = a_job();
    spec.gres = std::move(gres);
    return run(alice(), spec);
  }
  // The job's ID, or 0 if the placement is refused.
  JobId start(std::vector<Gres> asked, std::vector<Gres> given) {
    const JobId id = ask(std::move(asked)).job;
    Dispatch item = plan(id, {"n1"});
    item.allocs[0].gres = std::move(given);
    dispatch(item);
    return job(id).state == JobState::kStarting ? id : 0;
  }
  JobId start_on(uint32_t card, uint32_t ppm) {
    return start({{"gpu", 1, {}, ppm}}, {{"gpu:t4", 1, {card}, ppm}});
  }
};

TEST(GpuFractions, NeverAddUpToMoreThanTheCard) {
  GpuHost c;
  std::mt19937 random(GTEST_FLAG_GET(random_seed));
  std::map<JobId, std::pair<uint32_t, uint32_t>> running;
  std::map<uint32_t, uint32_t> held;
  for (int turn = 0; turn < 300; ++turn) {
    const uint32_t card = 4 + random() % 2, ppm = random() % 8 * 125'000;
    const uint32_t needs = ppm == 0 ? kWholeDevicePpm : ppm;
    const JobId id = c.start_on(card, ppm);
    ASSERT_EQ(id != 0, held[card] + needs <= kWholeDevicePpm) << "turn " << turn;
    if (id != 0) {
      EXPECT_EQ(c.job(id).allocs[0].gres[0].indices, std::vector{card});
      running[id] = {card, needs};
      held[card] += needs;
    }
    if (running.empty() || random() % 2 == 0) continue;
    const auto ends = std::next(running.begin(), static_cast<int64_t>(random() % running.size()));
    c.notify("n1", {c.report("n1", NotifyKind::kFinish, ends->first)});
    held[ends->second.first] -= ends->second.second;
    running.erase(ends);
  }
}

TEST(GpuFractions, APlacementMustCoverTheRequest) {
  GpuHost c;
  EXPECT_EQ(c.start({{"gpu", 1}}, {{"gpu:t4", 1, {4}, 500'000}}), 0U);
  EXPECT_EQ(c.start({{"gpu", 1, {}, 500'000}}, {{"gpu:t4", 1, {4}, 499'999}}), 0U);
  EXPECT_EQ(c.start({{"gpu", 1, {}, 500'000}}, {{"gpu:t4", 1, {}, 500'000}}), 0U);
  EXPECT_EQ(c.start({{"gpu", 2}}, {{"gpu:t4", 2, {4, 4}}}), 0U);
  EXPECT_EQ(c.start_on(0, 0), 0U) << "the host has no card 0";
  EXPECT_EQ(c.start({{"shard", 2}}, {{"gpu:t4", 1, {4}, 250'000}, {"shard", 2}}), 0U);
  EXPECT_NE(c.start({{"shard", 2}}, {{"gpu:t4", 1, {4}, 500'000}, {"shard", 2}}), 0U);
  const JobId whole = c.start({{"gpu", 1}}, {{"gpu:t4", 1}});
  EXPECT_EQ(c.job(whole).allocs.at(0).gres[0].indices, std::vector{5U});
}

TEST(GpuFractions, AWithdrawnCardIdlesNoOther) {
  GpuHost c;
  ASSERT_NE(c.start_on(4, 0), 0U);
  c.offer({5});
  EXPECT_NE(c.start_on(5, 0), 0U);
  EXPECT_EQ(c.start({{"gpu", 1}}, {{"gpu:t4", 1}}), 0U);
}

TEST(GpuFractions, BadRequestsAreRefused) {
  GpuHost c;
  EXPECT_TRUE(c.ask({{"gpu", 1, {}, 999}}).message.is(code::kGpuFractionOutOfRange));
  EXPECT_TRUE(c.ask({{"gpu", 2, {}, 5000}}).message.is(code::kGpuFractionNotAlone));
  EXPECT_TRUE(c.ask({{"disk", 1, {}, 5000}}).message.is(code::kGpuFractionNotAlone));
  EXPECT_TRUE(c.ask({{"gpu", 1, {}, 5000}, {"shard", 1}}).message.is(code::kGpuFractionNotAlone));
}

}  // namespace
}  // namespace xce::state
