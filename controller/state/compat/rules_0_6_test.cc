// Rules that changed after release 0.6, beside their successors.
#include <string>

#include "controller/state/tables/bounds.h"
#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

// The stored form of a host's fault whose last character crosses the limit.
std::string stored_fault(ClusterVersion version) {
  Cluster c(version);
  c.join_host("n1", 4, 1000, 1, {}, 0, std::string(kMaxReasonBytes - 1, 'x') + "é");
  return c.state.hosts().at("n1").attrs.fault;
}

TEST(LongText, IsCutBetweenCharacters) {
  EXPECT_EQ(stored_fault(own_version()), std::string(kMaxReasonBytes - 1, 'x'));
}

TEST(LongText, IsCutAtAnyByteInALogOf06) {
  EXPECT_EQ(stored_fault(kVersion06), std::string(kMaxReasonBytes - 1, 'x') + "\xc3");
}

}  // namespace
}  // namespace xce::state
