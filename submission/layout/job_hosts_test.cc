#include "submission/layout/job_hosts.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

namespace xce::layout {
namespace {

Job job_on_three_hosts() {
  Job job;
  job.allocs = {{"n1", 8, 100, {}, 2}, {"n2", 8, 100, {}, 2}, {"m7", 4, 100, {{"gpu", 2}}, 1}};
  job.spec.body = std::make_shared<const JobBody>(JobBody{"", {"true"}, {}});
  return job;
}

Job digest_for_last_host(Job job, const JobHosts& hosts) {
  AttemptLog log;
  log.job_hosts = hosts;
  job.attempts = log;
  job.spec.body = nullptr;
  job.allocs = {job.allocs.front(), job.allocs.back()};
  return job;
}

TEST(JobHosts, ADigestGivesEveryHostAndTheOwnDevices) {
  const Job whole = job_on_three_hosts();
  const Job digest = digest_for_last_host(whole, fold_hosts(whole.allocs));
  const Job job = job_for_site(digest, "m7").value_or(Job());
  ASSERT_EQ(job.allocs.hosts(), whole.allocs.hosts());
  EXPECT_EQ(job.allocs[1].cpus, 8U);
  EXPECT_EQ(job.allocs[1].tasks, 2U);
  EXPECT_EQ(job.allocs[2], whole.allocs[2]);
}

TEST(JobHosts, ADigestOfOlderControllersDescribesNoJob) {
  EXPECT_FALSE(job_for_site(digest_for_last_host(job_on_three_hosts(), {}), "m7"));
}

TEST(JobHosts, TheSiteSeesNoEnvironmentAndOnlyEarlierStarts) {
  Job running = job_on_three_hosts();
  running.start_ms = 1000;
  running.starts = 3;
  const Job job = job_for_site(running, "n1").value_or(Job());
  EXPECT_EQ(job.allocs, running.allocs);
  EXPECT_EQ(job.spec.body, nullptr);
  EXPECT_EQ(job.starts, 2);
}

TEST(JobHosts, AListThatIsTooLongIsLeftOut) {
  Allocation allocs;
  for (int i = 0; i < 5000; ++i) allocs.push_back({std::to_string(i) + std::string(60, 'x'), 1});
  EXPECT_TRUE(fold_hosts(allocs).empty());
}

}  // namespace
}  // namespace xce::layout
