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

// The GraceTime that the commands of 0.7 show.
uint32_t grace_time_s(const Queue& queue) {
  const bool is_notice = queue.grace_time_is_notice || queue.preempt_notice_s != 0;
  return is_notice ? queue.preempt_notice_s : queue.grace_s;
}

// A queue that got GraceTime=60 under 0.6, after the upgrade.
class GraceTimeOf06 : public testing::Test {
 protected:
  GraceTimeOf06() {
    Queue given = queue();
    given.grace_s = 60;
    update(given, bit_of(QueueChange::grace_s));
    c.upgrade_to(kVersion07);
  }
  const Queue& queue() const { return c.state.queues().at("default"); }
  void update(const Queue& given, uint32_t mask) {
    EXPECT_EQ(c.run(root(), QueueControl{QueueAction::kUpdate, given, mask}).message, "");
  }
  void replace(const Queue& given) {
    ConfigChange change;
    change.put.queues = {given};
    EXPECT_EQ(c.run(root(), change).message, "");
  }

  Cluster c{kVersion06};
};

TEST_F(GraceTimeOf06, IsStillShownAfterOtherChanges) {
  Queue given = queue();
  given.priority = 3;
  update(given, UINT32_MAX);  // every field of 0.7
  replace(given);
  EXPECT_EQ(grace_time_s(queue()), 60U);
  EXPECT_EQ(queue().preempt_notice_s, 0U);
}

TEST_F(GraceTimeOf06, CanBeSetToZero) {
  update(queue(), bit_of(QueueChange::preempt_notice_s));
  EXPECT_EQ(grace_time_s(queue()), 0U);
  Queue given = queue();
  given.grace_time_is_notice = false;  // as from an older client
  replace(given);
  EXPECT_EQ(grace_time_s(queue()), 0U);
  EXPECT_EQ(queue().grace_s, 60U);
}

TEST_F(GraceTimeOf06, IsTheGracePeriodOfANewQueueUnlessItAsksForANotice) {
  Queue given;
  given.name = "new";
  given.grace_s = 30;
  ASSERT_EQ(c.run(root(), QueueControl{QueueAction::kCreate, given}).message, "");
  EXPECT_EQ(grace_time_s(c.state.queues().at("new")), 30U);
  given.name = "noticed";
  given.grace_time_is_notice = true;
  ASSERT_EQ(c.run(root(), QueueControl{QueueAction::kCreate, given}).message, "");
  EXPECT_EQ(grace_time_s(c.state.queues().at("noticed")), 0U);
}

}  // namespace
}  // namespace xce::state
