// Ranks and messages of a step.
#include <gtest/gtest.h>

#include "model/stream/layout.h"
#include "model/stream/messages.h"

namespace xce::stream {
namespace {

using Counts = std::vector<uint32_t>;

TEST(Layout, CountsAreReadAsTheyAreWritten) {
  EXPECT_EQ(parse_counts("2(x3),1"), (Counts{2, 2, 2, 1}));
  EXPECT_EQ(parse_counts("0,4"), (Counts{0, 4}));
  for (const char* bad : {"", "x", "1,", "2(x3", "2(x0)", "-1", "1(x4000000000)", "16385",
                          "16384(x100)", "0(x1000001)"})
    EXPECT_FALSE(parse_counts(bad).has_value()) << bad;
}

TEST(Layout, RanksGoHostByHostOrRoundTheHosts) {
  const Layout block({2, 2, 1}, false), cyclic({2, 1, 2}, true);
  EXPECT_EQ(block.tasks(), 5u);
  EXPECT_EQ(block.ranks(1), (Counts{2, 3}));
  EXPECT_EQ(block.ranks(2), (Counts{4}));
  EXPECT_EQ(block.process_mapping(), "(vector,(0,2,2),(2,1,1))");
  EXPECT_EQ(cyclic.ranks(0), (Counts{0, 3}));
  EXPECT_EQ(cyclic.ranks(1), (Counts{1}));
  EXPECT_EQ(cyclic.ranks(2), (Counts{2, 4}));
  EXPECT_EQ(cyclic.process_mapping(), "(vector,(0,3,1),(0,1,1),(2,1,1))");
  for (const Layout* layout : {&block, &cyclic})
    for (uint32_t host = 0; host < 3; ++host)
      for (const uint32_t rank : layout->ranks(host)) EXPECT_EQ(layout->host_of(rank), host);
}

TEST(Messages, AreReadAsTheyWereWritten) {
  const auto message = decode(*encode({Message::kOutput, 7, 2, std::string("a\0b", 3)}));
  ASSERT_TRUE(message.has_value());
  EXPECT_EQ(message->kind, Message::kOutput);
  EXPECT_EQ(message->rank, 7u);
  EXPECT_EQ(message->value, 2u);
  EXPECT_EQ(message->bytes, std::string("a\0b", 3));
  EXPECT_FALSE(decode("short").has_value());
}

TEST(Messages, MuchIsCutIntoPiecesThatFitALink) {
  for (const size_t size : {size_t{0}, kPiece, 2 * kPiece + 5}) {
    std::string whole;
    uint32_t last = 0;
    send_pieces(Message::kGather, std::string(size, 'x'), [&](const Link::Message& piece) {
      EXPECT_LE(piece->size(), kMaxMessage);
      EXPECT_EQ(last, 0u);
      last = decode(*piece)->value;
      whole += decode(*piece)->bytes;
    });
    EXPECT_EQ(last, 1u);
    EXPECT_EQ(whole, std::string(size, 'x'));
  }
}

TEST(Messages, AMeetingSurvivesItsVariable) {
  const Meeting meeting{std::string(32, '\x81'), 40001, {"10.0.0.1", "fd00::1", "127.0.0.1"}};
  const auto read = parse_meeting(to_text(meeting));
  ASSERT_TRUE(read.has_value());
  EXPECT_EQ(read->key, meeting.key);
  EXPECT_EQ(read->port, 40001);
  EXPECT_EQ(read->addresses, meeting.addresses);
  for (const char* bad : {"", "00/1/a", "x/y/z"}) EXPECT_FALSE(parse_meeting(bad).has_value());
}

}  // namespace
}  // namespace xce::stream
