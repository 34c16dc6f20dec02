#include "model/stream/groups.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace xce::stream {
namespace {

using ::testing::ElementsAre;

std::optional<GroupCollector::Result> send(GroupCollector* collector, uint32_t host,
                                           const GroupData& part) {
  std::optional<GroupCollector::Result> result;
  send_pieces(Message::kGroupPart, to_bytes(part), [&](const Link::Message& piece) {
    EXPECT_FALSE(result);
    result = collector->add(host, decode(*piece).value_or(Message()));
  });
  return result;
}

TEST(Groups, OverlappingOperationsReachOnlyTheirHosts) {
  GroupCollector collector;
  const std::string large(3 * kPiece, '\n');
  EXPECT_FALSE(send(&collector, 2, {"a", 2, large}));
  EXPECT_FALSE(send(&collector, 2, {"b", 2, "two"}));
  const auto b = send(&collector, 1, {"b", 2, ""}).value_or(GroupCollector::Result());
  EXPECT_GT(collector.held_bytes(), large.size());
  const auto a = send(&collector, 0, {"a", 2, "zero"}).value_or(GroupCollector::Result());
  EXPECT_THAT(a.hosts, ElementsAre(0, 2));
  EXPECT_EQ(a.data.bytes, "zero" + large);
  EXPECT_THAT(b.hosts, ElementsAre(1, 2));
  EXPECT_EQ(b.data.bytes, "two");
  EXPECT_EQ(collector.held_bytes(), 0u);
}

TEST(Groups, ARepeatedKeyWaitsAgainAndGetsANewId) {
  GroupCollector collector;
  for (const uint32_t id : {1u, 2u}) {
    EXPECT_FALSE(send(&collector, 0, {"a", 2, ""}));
    EXPECT_EQ(send(&collector, 1, {"a", 2, ""}).value_or(GroupCollector::Result()).data.number, id);
  }
}

TEST(Groups, RejectsMalformedData) {
  for (const char* bytes : {"", "key", "key\n2", "key\ntwo\n", "key\n-1\n"})
    EXPECT_FALSE(parse_group_data(bytes)) << bytes;
}

}  // namespace
}  // namespace xce::stream
