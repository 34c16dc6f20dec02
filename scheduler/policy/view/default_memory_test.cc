// A job that names no memory reserves the default of its host.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

void put_host_with_default(Story* s, const std::string& name, uint32_t per_cpu_mb) {
  Host host;
  host.attrs.name = name;
  host.attrs.cpus = 8;
  host.attrs.memory_mb = 4096;
  host.attrs.memory_per_cpu_mb = per_cpu_mb;
  host.modify_index = ++s->revision;
  s->view.put_host(host);
}

void submit_with_memory(Story* s, JobId id, uint32_t cpus, uint64_t memory_mb) {
  s->job(id, cpus).spec.memory_mb = memory_mb;
  s->tell(id);
}

uint64_t held_mb(const Story& s, JobId id) { return s.jobs.at(id).allocs.memory_mb(); }

TEST(DefaultMemory, AJobWaitsForIt) {
  Story s;
  put_host_with_default(&s, "h1", 512);
  submit_with_memory(&s, 1, 1, 3500);
  submit_with_memory(&s, 2, 2, 0);
  EXPECT_THAT(s.round(), ElementsAre(1));
  EXPECT_THAT(s.reason(2), testing::HasSubstr("memory"));
}

TEST(DefaultMemory, ItIsHeldAgainstOtherJobs) {
  Story s;
  put_host_with_default(&s, "h1", 512);
  submit_with_memory(&s, 1, 3, 0);
  submit_with_memory(&s, 2, 1, 3000);
  EXPECT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(held_mb(s, 1), 1536U);
}

TEST(DefaultMemory, ItNeverExceedsTheHost) {
  Story s;
  put_host_with_default(&s, "h1", 3000);
  submit_with_memory(&s, 1, 2, 0);
  EXPECT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(held_mb(s, 1), 4096U);
}

TEST(DefaultMemory, AnExclusiveJobGetsThatOfAllCpus) {
  Story s;
  put_host_with_default(&s, "h1", 256);
  s.job(1).spec.exclusive = true;
  s.tell(1);
  EXPECT_THAT(s.round(), ElementsAre(1));
  EXPECT_EQ(held_mb(s, 1), 2048U);
}

TEST(DefaultMemory, ItLimitsTheTasksOnAHost) {
  Story s;
  put_host_with_default(&s, "h1", 512);
  submit_with_memory(&s, 1, 1, 3072);
  EXPECT_THAT(s.round(), ElementsAre(1));
  s.options(2, 1, [](JobOptions& options) { options.tasks = 10; });
  s.tell(2);
  EXPECT_THAT(s.round(), IsEmpty());
  put_host_with_default(&s, "h2", 512);
  EXPECT_THAT(s.round(), ElementsAre(2));
  for (const Alloc& alloc : s.jobs.at(2).allocs) {
    EXPECT_EQ(alloc.tasks, alloc.host == "h1" ? 2U : 8U);
    EXPECT_EQ(alloc.memory_mb, 512U * alloc.cpus);
  }
}

TEST(DefaultMemory, AJobWhoseQueueIgnoresMemoryHoldsNone) {
  Story s;
  put_host_with_default(&s, "h1", 512);
  submit_with_memory(&s, 1, 1, 4096);
  for (const JobId id : {2, 3}) {
    s.options(id, 1, [](JobOptions& options) { options.ignore_memory = true; });
    s.jobs[id].spec.memory_mb = id == 2 ? 0 : 4000;
    s.tell(id);
  }
  EXPECT_THAT(s.round(), ElementsAre(1, 2, 3));
  EXPECT_EQ(held_mb(s, 2) + held_mb(s, 3), 0U);
}

}  // namespace
}  // namespace xce::sched
