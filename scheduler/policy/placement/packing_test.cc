// Which hosts and GPUs jobs get, through whole rounds.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "model/types/gpu_devices.h"
#include "model/types/gpu_fractions.h"
#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr uint32_t kShardsPerGpu = 4;

Gres gpus(uint32_t count) { return {"gpu", count}; }
Gres part_of_a_gpu(uint32_t ppm) { return {"gpu", 1, {}, ppm}; }
Gres shards(uint32_t count) { return {"shard", count}; }

class GpuCluster : public Story {
 public:
  std::map<std::string, HostAttrs> hosts;

  GpuCluster() {
    queue("default");
    tell_queues();
  }

  // GPUs with equal values in `islands` are linked. Those in `failed` are withdrawn.
  void add_host(const std::string& name, uint32_t cpus, const std::vector<uint32_t>& islands,
                const std::set<uint32_t>& failed = {}) {
    const auto count = static_cast<uint32_t>(islands.size());
    Hardware hardware;
    for (uint32_t number = 0; number < count; ++number) {
      GpuDevice& gpu = hardware.gpus.emplace_back();
      gpu.number = number;
      if (failed.count(number) != 0) gpu.fault = "Xid 79";
      for (uint32_t peer = 0; peer < count; ++peer) {
        if (peer != number && islands[peer] == islands[number]) gpu.peers.push_back(peer);
      }
    }
    Host record;
    record.attrs.name = name;
    record.attrs.cpus = cpus;
    record.attrs.memory_mb = 1000;
    if (count != 0) record.attrs.gres = {{"gpu:h100", count}, shards(count * kShardsPerGpu)};
    withdraw_faulty_gpus(hardware, &record.attrs.gres);
    record.attrs.hardware = std::move(hardware);
    record.modify_index = ++revision;
    view.put_host(record);
    hosts[name] = record.attrs;
  }

  JobId submit(uint32_t cpus, std::vector<Gres> gres, uint64_t memory_mb = 0) {
    Job& added = job(++last_id_, cpus);
    added.spec.gres = std::move(gres);
    added.spec.memory_mb = memory_mb;
    added.spec.time_limit_s = 60 * (1 + last_id_ % 7);
    tell(last_id_);
    return last_id_;
  }

  const Gres& gpus_of(JobId id) { return jobs[id].allocs.at(0).gres.at(0); }

  // How much of each card the running jobs hold, by host and number.
  std::map<std::pair<std::string, uint32_t>, uint32_t> held_cards_ppm() const {
    std::map<std::pair<std::string, uint32_t>, uint32_t> cards;
    for (const auto& [id, each] : jobs) {
      for (const Alloc& alloc : each.allocs) {
        if (alloc.gres.empty()) continue;
        const Gres& held = alloc.gres[0];
        for (const uint32_t number : held.indices) cards[{alloc.host, number}] += held_ppm(held);
      }
    }
    return cards;
  }

 private:
  JobId last_id_ = 0;
};

class OnGpus : public testing::TestWithParam<Backfill> {
 protected:
  OnGpus() { limits.backfill = GetParam(); }

  uint32_t below(uint32_t end) { return random() % end; }
  Gres some_gpus() {
    const uint32_t kind = below(3);
    if (kind == 0) return gpus(1 + below(2));
    return kind == 1 ? part_of_a_gpu(100'000 * (1 + below(9))) : shards(1 + below(kShardsPerGpu));
  }

  // The job has numbered, healthy GPUs, and as much of them as it asked for.
  static void check_gpus(GpuCluster* cluster, JobId id) {
    const Gres& asked = cluster->jobs[id].spec.gres.get()[0];
    const Gres& got = cluster->gpus_of(id);
    const bool sharded = asked.name == kShard;
    EXPECT_EQ(got.indices.size(), sharded ? 1 : asked.count);
    EXPECT_EQ(held_ppm(got),
              sharded ? asked.count * kWholeDevicePpm / kShardsPerGpu : held_ppm(asked));
    const Hardware& hardware = cluster->hosts[cluster->host_of(id)].hardware;
    for (const uint32_t number : got.indices) EXPECT_EQ(hardware.gpus.at(number).fault, "");
  }

  GpuCluster c;
  PassOptions limits;
  std::mt19937 random{1};
};

TEST_P(OnGpus, NoCardIsOverbookedAndNoFailedOneIsChosen) {
  size_t started = 0;
  for (int step = 0; step < 1500 && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    c.now_ms += 1000;
    // A card also fails, or returns, while jobs hold it.
    if (step % 10 == 0) c.add_host(absl::StrCat("n", below(3)), 16, {0, 0, 1, 1}, {below(6)});
    if (c.view.waiting() < 6) c.submit(1 + below(3), {some_gpus()});
    if (c.jobs.size() > 12) c.end(std::next(c.jobs.begin(), below(c.jobs.size()))->first);
    for (const JobId id : c.round(limits)) {
      check_gpus(&c, id);
      ++started;
    }
    for (const auto& [card, ppm] : c.held_cards_ppm()) ASSERT_LE(ppm, kWholeDevicePpm);
  }
  EXPECT_GT(started, 500U);
}

TEST_P(OnGpus, AJobWithAWholeHostStillListsItsShards) {
  c.add_host("n1", 8, {0, 0});
  JobSpec& spec = c.job(1, 1).spec;
  JobOptions options;
  options.whole_hosts = true;
  spec.options = options;
  spec.exclusive = true;
  spec.gres = std::vector<Gres>{shards(1)};
  c.tell(1);
  ASSERT_THAT(c.round(limits), ElementsAre(1));
  EXPECT_EQ(c.gpus_of(1).count, 2U);
  EXPECT_EQ(shards_in(c.jobs[1].allocs.at(0).gres), 1U);
}

TEST_P(OnGpus, AJobGetsLinkedGpusFromTheSmallestIslandThatHasEnough) {
  for (int run = 0; run < 200; ++run) {
    SCOPED_TRACE(run);
    std::vector<uint32_t> islands(8);
    for (uint32_t& island : islands) island = below(3);
    const uint32_t failed = below(8);
    const uint32_t count = 1 + below(3);
    std::map<uint32_t, uint32_t> sizes;
    for (uint32_t gpu = 0; gpu < 8; ++gpu) sizes[islands[gpu]] += gpu == failed ? 0 : 1;
    uint32_t smallest = UINT32_MAX;
    for (const auto& [island, size] : sizes) {
      if (size >= count) smallest = std::min(smallest, size);
    }
    GpuCluster cluster;
    cluster.add_host("n1", 8, islands, {failed});
    cluster.submit(1, {gpus(count)});
    ASSERT_THAT(cluster.round(limits), ElementsAre(1));
    const std::vector<uint32_t>& got = cluster.gpus_of(1).indices;
    for (const uint32_t gpu : got) ASSERT_EQ(islands[gpu], islands[got[0]]);
    ASSERT_EQ(sizes[islands[got.at(0)]], smallest);
  }
}

TEST_P(OnGpus, AJobWithoutGpusKeepsOffGpuHostsWhileOthersHaveRoom) {
  for (int run = 0; run < 100; ++run) {
    SCOPED_TRACE(run);
    GpuCluster cluster;
    for (int host = 0; host < 6; ++host) {
      cluster.add_host(absl::StrCat("n", host), 4 + below(12), std::vector<uint32_t>(below(2) * 2));
    }
    for (int step = 0; step < 10; ++step) {
      if (below(2) == 0) cluster.submit(1, {part_of_a_gpu(100'000)});
      cluster.round(limits);
      const uint32_t cpus = 1 + below(4);
      const auto& slots = cluster.view.hosts().hosts();
      const bool plain_host_fits = std::any_of(slots.begin(), slots.end(), [&](const auto& each) {
        return each.second.total.gres.empty() && each.second.free.cpus >= cpus;
      });
      const JobId id = cluster.submit(cpus, {});
      cluster.round(limits);
      if (!plain_host_fits) continue;
      ASSERT_THAT(cluster.hosts.at(cluster.host_of(id)).gres, IsEmpty());
    }
  }
}

TEST_P(OnGpus, AJobGoesWhereItLeavesCpusForTheOtherGpus) {
  c.add_host("few-cpus", 8, {0, 0});
  c.add_host("many-cpus", 32, {0, 0});
  c.submit(8, {gpus(1)});
  for (int i = 0; i < 3; ++i) c.submit(4, {gpus(1)});
  EXPECT_THAT(c.round(limits), ElementsAre(1, 2, 3, 4));
}

TEST_P(OnGpus, AJobGoesWhereItLeavesMemoryForTheOtherGpus) {
  c.add_host("little-memory", 8, {0, 0});
  c.host("much-memory", 8, 10'000, {gpus(3)});
  c.submit(1, {gpus(1)}, 1000);
  for (int i = 0; i < 4; ++i) c.submit(1, {gpus(1)}, 100);
  EXPECT_THAT(c.round(limits), ElementsAre(1, 2, 3, 4, 5));
}

TEST_P(OnGpus, SmallJobsShareCardsAndHostsSoThatALargeOneFits) {
  for (const char* name : {"n1", "n2"}) c.add_host(name, 32, {0, 0, 0, 0});
  for (int i = 0; i < 4; ++i) c.submit(1, {part_of_a_gpu(500'000)});
  for (int i = 0; i < 2; ++i) c.submit(1, {gpus(1)});
  c.submit(1, {gpus(4)});
  EXPECT_EQ(c.round(limits).size(), 7U);
}

// Without regard to what is free, the type that two jobs name would count for more.
TEST_P(OnGpus, AJobForAnyTypeLeavesTheScarceOneToThoseThatNeedIt) {
  c.host("common", 32, 1000, {{"gpu:a100", 8}});
  c.host("scarce", 32, 1000, {{"gpu:t4", 1}});
  c.submit(1, {gpus(1)});
  for (const char* const type : {"gpu:a100", "gpu:a100", "gpu:t4"}) c.submit(1, {{type, 1}});
  EXPECT_THAT(c.round(limits), ElementsAre(1, 2, 3, 4));
}

TEST_P(OnGpus, TheReasonSaysThatNoCardHasRoom) {
  c.add_host("n1", 8, {0, 0});
  for (int i = 0; i < 3; ++i) c.submit(1, {part_of_a_gpu(600'000)});
  EXPECT_THAT(c.round(limits), ElementsAre(1, 2));
  EXPECT_THAT(c.reason(3), testing::StartsWith("waiting for 0.6 gpu on one card"));
}

TEST_P(OnGpus, ShardsBesideWholeGpusAreOnlyCounted) {
  c.add_host("n1", 8, {0, 0});
  c.submit(1, {gpus(2), shards(1)});
  EXPECT_THAT(c.round(limits), ElementsAre(1));
  EXPECT_THAT(c.jobs[1].allocs[0].gres, ElementsAre(Gres{"gpu:h100", 2}, shards(1)));
}

TEST_P(OnGpus, AHeldCardStaysHeldUnderAnotherName) {
  c.add_host("n1", 8, {0, 0});
  c.submit(1, {gpus(2)});
  EXPECT_THAT(c.round(limits), ElementsAre(1));
  c.submit(1, {gpus(1)});
  c.submit(1, {part_of_a_gpu(100'000)});
  c.submit(1, {shards(1)});
  for (const std::vector<Gres>& offered : std::vector<std::vector<Gres>>{
           {gpus(2), shards(2)}, {{"gpu:h100", 1, {1}}, {"gpu:old", 1, {0}}, shards(16)}}) {
    Host record;
    record.attrs = c.hosts["n1"];
    record.attrs.gres = offered;
    record.modify_index = ++c.revision;
    c.view.put_host(record);
    EXPECT_THAT(c.round(limits), IsEmpty());
  }
  c.end(1);
  EXPECT_THAT(c.round(limits), testing::UnorderedElementsAre(2, 3, 4));
}

INSTANTIATE_TEST_SUITE_P(Backfills, OnGpus,
                         testing::Values(Backfill::kShortest, Backfill::kConservative));

}  // namespace
}  // namespace xce::sched
