// No job waits without bound while later jobs use what it needs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <set>

#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

Job& timed_job(Story* s, JobId id, uint32_t cpus, uint32_t limit_s) {
  Job& job = s->job(id, cpus);
  job.spec.time_limit_s = limit_s;
  return job;
}

TEST(Starvation, AWideJobIsProtectedWhileAnOlderOneWaitsForOtherHosts) {
  Story s;
  s.host("a", 4);
  s.host("b", 16);
  s.queue("small").hosts = "a";
  timed_job(&s, 1, 4, 600).spec.queue = "small";
  timed_job(&s, 2, 4, 600).spec.queue = "small";
  timed_job(&s, 3, 8, 300);
  timed_job(&s, 4, 16, 300);
  timed_job(&s, 5, 8, 36'000);
  timed_job(&s, 6, 8, 300);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 3, 6));
}

TEST(Starvation, LicensesAreKeptForAJobThatNeedsAllOfThem) {
  Story s;
  s.host("h1", 8);
  s.license("cad", 2);
  for (const JobId id : {1, 2, 3})
    s.options(id, 1, [id](JobOptions& o) { o.licenses = {{"cad", id == 2 ? 2U : 1U}}; });
  s.job(4);
  s.tell();
  EXPECT_THAT(s.round(), ElementsAre(1, 4));
  s.end(1);
  EXPECT_THAT(s.round(), ElementsAre(2));
}

TEST(Starvation, ConservativeBackfillDrainsHostsForAJobWhoseLicensesAreFree) {
  Story s;
  s.host("h1", 2);
  s.license("cad", 1);
  s.job(1);
  s.options(2, 2, [](JobOptions& o) { o.licenses = {{"cad", 1}}; });
  s.job(3);
  s.tell();
  PassOptions limits;
  limits.backfill = Backfill::kConservative;
  EXPECT_THAT(s.round(limits), ElementsAre(1));
}

TEST(Starvation, AnOverdueJobKeepsItsPartOfALimit) {
  Story s;
  s.host("h1", 100);
  s.account("lab", "", 1, Quota{0, 0, 4});
  const auto submit = [&s](JobId id, uint32_t cpus, const char* account) {
    timed_job(&s, id, cpus, 100).spec.account = account;
    s.tell(id);
  };
  submit(1, 2, "lab");
  submit(2, 4, "lab");
  EXPECT_THAT(s.round(), ElementsAre(1));
  s.now_ms += 99'000;
  submit(3, 2, "lab");
  EXPECT_THAT(s.round(), ElementsAre(3));
  s.now_ms += 1000;
  s.end(1);
  submit(4, 2, "lab");
  EXPECT_EQ(first_startable(&s.view, s.now_ms), 0U);
  submit(5, 2, "");
  EXPECT_THAT(s.round(), ElementsAre(5));
  EXPECT_THAT(s.reason(4), HasSubstr("job 2"));
  s.end(3);
  EXPECT_THAT(s.round(), ElementsAre(2));
}

TEST(Starvation, NothingIsKeptForAJobThatExceedsALimitAlone) {
  Story s;
  s.host("h1", 100);
  s.account("lab", "", 1, Quota{0, 0, 4});
  timed_job(&s, 1, 5, 1).spec.account = "lab";
  timed_job(&s, 2, 4, 1).spec.account = "lab";
  s.tell();
  s.now_ms += 10'000;
  EXPECT_THAT(s.round(), ElementsAre(2));
}

// A random cluster with some large jobs, and an endless stream of small jobs that end at staggered
// times. The large jobs get room only if it is kept for them.
class Flood {
 public:
  static constexpr int64_t kLongestS = 12;

  explicit Flood(uint64_t seed) : random_(seed), has_limits_(between(0, 3) != 0) {
    constexpr Backfill kPolicies[] = {Backfill::kEasy, Backfill::kShortest,
                                      Backfill::kConservative};
    limits_.backfill = kPolicies[between(0, 2)];
    OrderSettings order;
    order.overdue_after_s = 2 * kLongestS;
    const int kind = between(0, 4);
    order.smallest_first = kind == 0;
    if (kind == 1) s.view.set_fair_share(kLongestS * 1000);
    if (kind == 2) order.weights = {1000, 100, 0, 0, 0, 10 * kLongestS, true};
    s.view.set_order(order);
    for (int i = 0; i < kHosts; ++i)
      s.host("h" + std::to_string(i), 4, 4000, {{"gpu", 2}}, {i % 2 == 0 ? "even" : "odd"});
    s.queue("default");
    s.queue("left").hosts = "h[0-1]";
    s.queue("right").hosts = "h[2-3]";
    s.license("cad", 3);
    s.account("lab", "", 1, Quota{0, 0, 8});
    if (between(0, 1) != 0) block_a_host_for_ever();
  }

  // The large jobs that have not started when each could have had the cluster to itself in turn.
  std::set<JobId> starved() {
    for (int i = 0; i < kLongestS; ++i) step();
    const int large = between(1, 4);
    for (int i = 0; i < large; ++i) submit_large();
    for (int i = 0; i < (large + 10) * 2 * kLongestS && !large_.empty(); ++i) step();
    return large_;
  }

 private:
  static constexpr int kHosts = 4;
  static constexpr size_t kSmallWaiting = 6;

  int between(int low, int high) { return std::uniform_int_distribution<int>(low, high)(random_); }

  // The oldest waiting job then never starts.
  void block_a_host_for_ever() {
    s.host("far", 4, 4000, {}, {"far"});
    for (int i = 0; i < 2; ++i) s.options(++last_id_, 4, [](JobOptions& o) { o.features = "far"; });
    s.tell();
    s.round();
  }

  Job& new_job(uint32_t cpus, const char* user) {
    constexpr const char* kQueues[] = {"default", "left", "right"};
    Job& job = timed_job(&s, ++last_id_, cpus, has_limits_ ? between(2, kLongestS) : 0);
    job.spec.user = user;
    job.spec.queue = kQueues[between(0, 2)];
    if (between(0, 2) == 0) job.spec.account = "lab";
    return job;
  }

  void submit_large() {
    Job& job = new_job(between(0, 1) != 0 ? 4 : 1, "ann");
    job.spec.nodes = between(1, 2);
    job.spec.memory_mb = between(0, 1) * 4000;
    job.spec.exclusive = between(0, 3) == 0;
    if (between(0, 2) == 0) job.spec.gres = {{"gpu", 2}};
    s.options(job.id, 1, [&](JobOptions& o) {
      if (between(0, 3) == 0) o.licenses = {{"cad", 3}};
      o.features = job.spec.queue == "default" && between(0, 1) != 0 ? "even" : "even|odd";
      if (job.spec.cpus == 1 && job.spec.nodes == 2 && between(0, 1) != 0) o.tasks = 8;
    });
    large_.insert(job.id);
    s.tell(job.id);
  }

  void submit_small() {
    Job& job = new_job(1, between(0, 1) != 0 ? "bob" : "cy");
    job.spec.memory_mb = 500;
    job.spec.exclusive = between(0, 29) == 0;
    if (between(0, 2) == 0) job.spec.gres = {{"gpu", 1}};
    if (between(0, 4) == 0) s.options(job.id, 1, [](JobOptions& o) { o.licenses = {{"cad", 1}}; });
    small_.insert(job.id);
    s.tell(job.id);
  }

  void step() {
    s.tell_queues();
    s.now_ms += 1000;
    for (; !ends_.empty() && ends_.begin()->first <= s.now_ms; ends_.erase(ends_.begin()))
      s.end(ends_.begin()->second);
    // Some small jobs wait, too, so new ones come in any case.
    for (int i = 0; i < 3 && (small_.size() < kSmallWaiting || i == 0); ++i) submit_small();
    for (const JobId id : s.round(limits_)) {
      large_.erase(id);
      small_.erase(id);
      const uint32_t limit_s = s.jobs[id].spec.time_limit_s;
      ends_.emplace(s.now_ms + 1000 * between(2, has_limits_ ? limit_s : kLongestS), id);
    }
  }

  std::mt19937_64 random_;
  const bool has_limits_;
  PassOptions limits_;
  Story s;
  JobId last_id_ = 0;
  std::set<JobId> large_, small_;  // that wait
  std::set<std::pair<int64_t, JobId>> ends_;
};

TEST(Starvation, LargeJobsStartInAnEndlessStreamOfSmallOnes) {
  for (uint64_t seed = 1; seed <= 400; ++seed)
    EXPECT_THAT(Flood(seed).starved(), IsEmpty()) << "seed " << seed;
}

}  // namespace
}  // namespace xce::sched
