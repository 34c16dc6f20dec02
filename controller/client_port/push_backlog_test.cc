#include "controller/client_port/push_backlog.h"

#include <gtest/gtest.h>

namespace xce::service {
namespace {

using ConnIds = std::vector<push::ConnId>;

WaitingPush push_of(size_t bytes) { return {std::make_shared<const std::string>(bytes, 'x')}; }

TEST(PushBacklog, ATurnServesTheLongestWaitingUpToItsBudget) {
  PushBacklog backlog;
  for (const push::ConnId conn : {5, 3, 9}) {
    backlog.add(conn, push_of(PushBacklog::kBytesPerTurn / 2));
  }
  EXPECT_EQ(backlog.next_turn(), (ConnIds{5, 3}));
  backlog.take(5);
  backlog.take(3);
  backlog.add(5, push_of(1));
  EXPECT_EQ(backlog.next_turn(), (ConnIds{9, 5}));
}

TEST(PushBacklog, SmallPushesToManyConnectionsTakeSeveralTurns) {
  PushBacklog backlog;
  for (push::ConnId conn = 1; conn <= PushBacklog::kConnectionsPerTurn + 1; ++conn) {
    backlog.add(conn, push_of(1));
  }
  EXPECT_EQ(backlog.next_turn().size(), PushBacklog::kConnectionsPerTurn);
  EXPECT_EQ(backlog.next_turn(), ConnIds{PushBacklog::kConnectionsPerTurn + 1});
}

TEST(PushBacklog, PushesTakenBeforeTheirTurnKeepTheirOrder) {
  PushBacklog backlog;
  backlog.add(1, push_of(10));
  backlog.add(1, push_of(20));
  const std::vector<WaitingPush> taken = backlog.take(1);
  ASSERT_EQ(taken.size(), 2);
  EXPECT_EQ(taken[0].bytes->size(), 10);
  EXPECT_TRUE(backlog.empty());
  EXPECT_EQ(backlog.next_turn(), ConnIds{});
}

}  // namespace
}  // namespace xce::service
