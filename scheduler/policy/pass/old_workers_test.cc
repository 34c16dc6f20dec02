// A job never goes to a host whose worker would ignore one of its options.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

void put_worker(Story* s, const std::string& name, const std::string& release) {
  Host host;
  host.attrs.name = name;
  host.attrs.cpus = 1;
  host.attrs.version = release;
  host.modify_index = ++s->revision;
  s->view.put_host(host);
}

void submit_with_grace(Story* s, JobId id) {
  Recovery recovery;
  recovery.grace_s = 60;
  s->job(id).spec.recovery = recovery;
  s->tell(id);
}

TEST(OldWorkers, AJobWaitsUntilTheHostIsUpgraded) {
  Story s;
  put_worker(&s, "h1", "0.3.0");
  submit_with_grace(&s, 1);
  EXPECT_THAT(s.round(), testing::IsEmpty());
  EXPECT_EQ(s.reason(1), "no host has a worker of release 0.4 or later, which grace periods need");
  put_worker(&s, "h1", "0.4.0");
  EXPECT_THAT(s.round(), testing::ElementsAre(1));
}

TEST(OldWorkers, OtherJobsStillUseTheOldHosts) {
  Story s;
  put_worker(&s, "h1", "0.4.0");
  put_worker(&s, "h2", "0.5.0");
  for (const JobId id : {1, 2}) s.options(id, 1, [](JobOptions& o) { o.rank_variables = true; });
  s.job(3);
  s.tell();
  EXPECT_THAT(s.round(), testing::ElementsAre(1, 3));
  EXPECT_EQ(s.host_of(1), "h2");
  EXPECT_THAT(s.reason(2), testing::HasSubstr("release 0.5 or later, which rules out 1 host"));
}

}  // namespace
}  // namespace xce::sched
