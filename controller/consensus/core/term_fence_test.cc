#include "controller/consensus/core/term_fence.h"

#include <gtest/gtest.h>

namespace xce::consensus {
namespace {

xce_core_message message(int type, uint64_t peer, uint64_t term) {
  xce_core_message out{};
  out.type = type;
  out.peer = peer;
  out.term = term;
  return out;
}

class TermFenceTest : public testing::Test {
 protected:
  // The index of the probe for this peer and term, or 0 if none is needed.
  uint64_t probe_index(uint64_t peer, uint64_t term) const {
    return fence_.probe_before(message(XCE_MSG_APPEND_ENTRIES, peer, term))
        .value_or(xce_core_message{})
        .prev_log_index;
  }
  bool admits_result(uint64_t peer, uint64_t term, uint64_t rejected = 0) {
    xce_core_message result = message(XCE_MSG_APPEND_ENTRIES_RESULT, peer, term);
    result.rejected = rejected;
    return fence_.admits(result, term);
  }

  TermFence fence_;
};

TEST_F(TermFenceTest, AdmitsResultsOnlyAfterThatPeerHasAnsweredTheProbe) {
  EXPECT_FALSE(admits_result(2, 5));
  EXPECT_FALSE(admits_result(2, 5, probe_index(2, 5)));
  EXPECT_TRUE(admits_result(2, 5));
  EXPECT_TRUE(admits_result(2, 5, 17));
  EXPECT_EQ(probe_index(2, 5), 0U);
  EXPECT_FALSE(admits_result(3, 5));
  EXPECT_NE(probe_index(3, 5), 0U);
}

TEST_F(TermFenceTest, TheProbeOfAnEarlierTermDoesNotCount) {
  const uint64_t earlier = probe_index(2, 5);
  admits_result(2, 5, earlier);
  EXPECT_FALSE(admits_result(2, 6, earlier));
  EXPECT_FALSE(admits_result(2, 6));
  EXPECT_NE(probe_index(2, 6), 0U);
}

TEST_F(TermFenceTest, AdmitsNewerTermsAndOtherMessages) {
  EXPECT_TRUE(fence_.admits(message(XCE_MSG_APPEND_ENTRIES_RESULT, 2, 6), 5));
  EXPECT_TRUE(fence_.admits(message(XCE_MSG_REQUEST_VOTE, 2, 5), 5));
}

}  // namespace
}  // namespace xce::consensus
