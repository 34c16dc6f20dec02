// Classes whose turn would have no effect cost no turn, and all others keep theirs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "scheduler/policy/scenario_testutil.h"

namespace xce::sched {
namespace {

// Each job of a backlog is a class of its own, and waits for the memory of a full host.
class SieveTest : public Scenario {
 protected:
  SieveTest() {
    limits.backfill = Backfill::kEasy;
    s.host("h1", 8, 1000);
    submit({1, kDay}).spec.memory_mb = 900;
    settle();
  }
  void submit_backlog(const std::string& queue = "default", const std::string& account = "") {
    for (uint32_t i = 0; i < 200; ++i) {
      Job& job = submit({2, kHour, queue, account});
      job.spec.memory_mb = 500 + i;
      job.spec.user = absl::StrCat("user", i % 20);
    }
  }
  Plan round() {
    s.tell();
    return run_pass(&s.view, s.now_ms, limits);
  }
};

TEST_F(SieveTest, OneRoundReachesTheJobBehindABacklogThatFitsNowhere) {
  limits.depth = 10;
  submit_backlog();
  const JobId id = submit({1}).id;
  const Plan result = round();
  ASSERT_EQ(result.dispatches.size(), 1U);
  EXPECT_EQ(result.dispatches[0].job, id);
}

TEST_F(SieveTest, OverdueJobsNeedNoTurnOnceTheirLimitsAreKept) {
  account("a", [](Association& a) { a.quota.max_cpus = 4; });
  submit_backlog("default", "a");
  s.now_ms += int64_t{2} * kDay * 1000;
  EXPECT_LT(round().tries, 10U);
}

TEST_F(SieveTest, TheCandidatesForShortestFirstAllGetTheirTurns) {
  limits.backfill = Backfill::kShortest;
  limits.max_candidates = 5;
  submit_backlog();
  EXPECT_THAT(round().tries, testing::AllOf(testing::Ge(50U), testing::Lt(60U)));
}

TEST_F(SieveTest, AJobBehindABacklogGetsAPromiseOnOtherHosts) {
  s.host("h2", 4, 200);
  s.queue("other").hosts = "h2";
  s.tell_queues();
  run({3, kHour, "other"});
  submit_backlog();
  submit({4, kHour, "other"}).spec.memory_mb = 201;  // it fits no host
  submit({4, kHour, "other"}).spec.memory_mb = 200;
  const JobId too_long = submit({1, kDay, "other"}).id;
  settle();
  EXPECT_FALSE(runs(too_long));
}

TEST_F(SieveTest, AGuaranteedJobPreemptsAlthoughItCanGetNoPromise) {
  limits.backfill = Backfill::kConservative;
  limits.max_reservations = 0;
  account("a", [](Association& a) {
    a.guaranteed_cpus = 8;
    a.quota.max_time_s = kHour;
  });
  submit({1, kDay, "default", "a"});
  submit({2, kHour, "default", "a"}).spec.memory_mb = 500;
  settle();
  EXPECT_THAT(victims, testing::ElementsAre(1));
}

// A site with a long backlog of different jobs, some of which may preempt or are overdue.
class RandomSite {
 public:
  // The sieve leaves the jobs of a queue alone if it limits their number.
  RandomSite(uint32_t seed, bool sifts) : random_(seed) {
    limits_.backfill =
        std::array{Backfill::kEasy, Backfill::kConservative, Backfill::kShortest}[seed % 3];
    limits_.max_candidates = limits_.max_reservations = 2;
    if (below(2) == 0) s_.view.set_fair_share(3'600'000);
    OrderSettings order;
    order.overdue_after_s = 600;
    order.weights.age = order.weights.size = below(2) * 1000;
    s_.view.set_order(order);
    for (int i = 0; i < 4; ++i) s_.host(absl::StrCat("h", i), 4 + below(8), 600 + below(600));
    for (int i = 0; i < 3; ++i) {
      Queue& queue = s_.queue(absl::StrCat("q", i));
      queue.priority = static_cast<int32_t>(below(2));
      queue.preemptible = below(4) == 0;
      queue.hosts = i == 2 ? "h[2-3]" : "";
      queue.max_running = sifts ? 0 : 1000;
      Policy policy;
      policy.association.account = absl::StrCat("a", i);
      policy.association.quota.max_cpus = below(2) * 10;
      policy.association.guaranteed_cpus = below(2) * 6;
      s_.put(policy);
    }
    s_.tell_queues();
  }

  // Submits some jobs, ends one, and returns the decisions that follow.
  std::vector<std::string> step() {
    s_.now_ms += 200'000;
    for (int i = 0; i < 8; ++i) submit();
    if (!running_.empty()) {
      const auto ends = std::next(running_.begin(), below(running_.size()));
      s_.end(running_.extract(ends).value());
    }
    std::vector<std::string> decisions;
    for (size_t before = SIZE_MAX; std::exchange(before, decisions.size()) != decisions.size();) {
      run(&decisions);
    }
    return decisions;
  }
  size_t tries() const { return tries_; }

 private:
  uint32_t below(size_t count) { return static_cast<uint32_t>(random_() % count); }

  void submit() {
    Job& job = s_.job(++last_id_, 1 + below(6));
    job.spec.memory_mb = 50 + below(600);
    job.spec.nodes = below(8) == 0 ? 2 : 1;
    job.spec.time_limit_s = 3600 * (1 + below(4));
    job.spec.user = absl::StrCat("u", below(2));
    job.spec.account = absl::StrCat("a", below(3));
    job.spec.queue = absl::StrCat("q", below(3));
    s_.tell(job.id);
  }

  void run(std::vector<std::string>* decisions) {
    const Plan round = run_pass(&s_.view, s_.now_ms, limits_);
    tries_ += round.tries;
    for (const Dispatch& dispatch : round.dispatches) {
      decisions->push_back(absl::StrCat(dispatch.job, " starts on ", dispatch.allocs[0].host));
      running_.insert(dispatch.job);
      s_.accept(dispatch);
    }
    for (const Eviction& eviction : round.evictions) {
      decisions->push_back(absl::StrCat(eviction.for_job, " preempts ", eviction.job));
      running_.erase(eviction.job);
      s_.end(eviction.job);
    }
  }

  std::mt19937 random_;
  Story s_;
  PassOptions limits_;
  std::set<JobId> running_;
  JobId last_id_ = 0;
  size_t tries_ = 0;
};

TEST(Sieve, ChangesNoDecision) {
  size_t sifted_tries = 0;
  size_t all_tries = 0;
  for (uint32_t seed = 0; seed < 15; ++seed) {
    RandomSite sifted(seed, /*sifts=*/true);
    RandomSite complete(seed, /*sifts=*/false);
    for (int step = 0; step < 12; ++step) {
      ASSERT_EQ(sifted.step(), complete.step()) << "seed " << seed << ", step " << step;
    }
    sifted_tries += sifted.tries();
    all_tries += complete.tries();
  }
  EXPECT_LT(sifted_tries, all_tries * 9 / 10);
}

}  // namespace
}  // namespace xce::sched
