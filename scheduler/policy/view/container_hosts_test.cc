// A job with a container never goes to a host whose worker has reported that it lacks the runtime.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

void put_container_host(Story* s, const std::string& name, bool lacks_runtime) {
  Host host;
  host.attrs.name = name;
  host.attrs.cpus = 1;
  host.attrs.lacks_container_runtime = lacks_runtime;
  host.modify_index = ++s->revision;
  s->view.put_host(host);
}

void submit_in_container(Story* s, JobId id) {
  s->options(id, 1, [](JobOptions& options) { options.hides_container = true; });
  s->tell(id);
}

TEST(ContainerHosts, AJobWaitsUntilTheRuntimeIsInstalled) {
  Story s;
  put_container_host(&s, "h1", /*lacks_runtime=*/true);
  submit_in_container(&s, 1);
  EXPECT_THAT(s.round(), testing::IsEmpty());
  EXPECT_EQ(s.reason(1), "no available host has a container runtime");
  put_container_host(&s, "h1", /*lacks_runtime=*/false);
  EXPECT_THAT(s.round(), testing::ElementsAre(1));
}

TEST(ContainerHosts, OtherJobsStillUseTheHostsWithoutIt) {
  Story s;
  put_container_host(&s, "h1", /*lacks_runtime=*/true);
  put_container_host(&s, "h2", /*lacks_runtime=*/false);
  for (const JobId id : {1, 2}) submit_in_container(&s, id);
  s.job(3);
  s.tell(3);
  EXPECT_THAT(s.round(), testing::ElementsAre(1, 3));
  EXPECT_EQ(s.host_of(1), "h2");
  EXPECT_THAT(s.reason(2), testing::HasSubstr("the container runtime is missing on 1 host"));
}

}  // namespace
}  // namespace xce::sched
