// After a failover, jobs start only on hosts that have joined the new primary.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "scheduler/policy/policy_testutil.h"

namespace xce::sched {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class JoinedHosts : public testing::Test, protected Story {
 protected:
  JoinedHosts() {
    put_joined("h1", 1);
    put_joined("h2", 2);
    view.set_primary_term(2);
  }
  void put_joined(const std::string& name, uint64_t term, HostState state = HostState::kUp) {
    Host host;
    host.attrs.name = name;
    host.attrs.cpus = 1;
    host.state = state;
    host.joined_term = term;
    host.modify_index = ++revision;
    view.put_host(host);
  }
  void submit_wide_and_small() {
    job(1).spec.nodes = 2;
    job(2);
    tell();
  }
};

TEST_F(JoinedHosts, AJobStartsAtOnceOnAHostThatHasJoined) {
  job(1);
  job(2);
  tell();
  EXPECT_THAT(round(), ElementsAre(1));
  EXPECT_EQ(host_of(1), "h2");
  EXPECT_EQ(reason(2), "waiting for host h1 to join the new primary controller");
  put_joined("h1", 2);
  EXPECT_THAT(round(), ElementsAre(2));
}

TEST_F(JoinedHosts, AWideJobKeepsItsPlaceUntilItsHostsHaveJoined) {
  submit_wide_and_small();
  EXPECT_THAT(round(), IsEmpty());
  put_joined("h1", 2);
  EXPECT_THAT(round(), ElementsAre(1));
}

TEST_F(JoinedHosts, ItsRoomIsFreeOnceTheHostIsUnreachable) {
  submit_wide_and_small();
  put_joined("h1", 1, HostState::kUnreachable);
  EXPECT_THAT(round(), ElementsAre(2));
}

TEST_F(JoinedHosts, AllCountInAClusterThatRecordsNoJoins) {
  view.set_primary_term(0);
  submit_wide_and_small();
  EXPECT_THAT(round(), ElementsAre(1));
}

}  // namespace
}  // namespace xce::sched
