#include "model/stream/link.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace xce::stream {
namespace {

Link::Message text(const std::string& words) { return std::make_shared<const std::string>(words); }

// Two ends and the connection between them, which carries `carries` bytes and then is lost.
struct Pair {
  void reconnect() {
    a.connected();
    b.connected();
  }
  // Moves what there is, `step` bytes at a time. False: the connection was lost.
  bool run(size_t step, size_t carries) {
    while (true) {
      const std::string up = a.take_output(), down = b.take_output();
      if (up.empty() && down.empty()) return true;
      if (!move(up, &b, &at_b, step, &carries) || !move(down, &a, &at_a, step, &carries))
        return false;
    }
  }
  static bool move(std::string_view bytes, Link* to, std::vector<std::string>* arrived, size_t step,
                   size_t* carries) {
    while (!bytes.empty() && *carries > 0) {
      const std::string_view part = bytes.substr(0, std::min(step, *carries));
      EXPECT_TRUE(to->feed(part, arrived).ok());
      bytes.remove_prefix(part.size());
      *carries -= part.size();
    }
    return bytes.empty();
  }
  Link a, b;
  std::vector<std::string> at_a, at_b;
};

TEST(Link, MessagesArriveOnceAndInOrderWhereverTheConnectionIsCut) {
  const std::vector<std::string> up = {"one", "", "three", std::string(50, 'x'), "five"};
  const std::vector<std::string> down = {"eins", "zwei", ""};
  for (size_t cut = 0; cut < 400; ++cut) {
    Pair pair;
    pair.reconnect();
    for (const std::string& message : up) pair.a.send(text(message));
    for (const std::string& message : down) pair.b.send(text(message));
    if (!pair.run(1 + cut % 7, cut)) {
      pair.reconnect();
      pair.run(5, cut / 2);  // perhaps cut again
      pair.reconnect();
      ASSERT_TRUE(pair.run(1000, 100000));
    }
    EXPECT_EQ(pair.at_b, up) << cut;
    EXPECT_EQ(pair.at_a, down) << cut;
    EXPECT_TRUE(pair.a.all_confirmed() && pair.b.all_confirmed()) << cut;
  }
}

TEST(Link, WhatIsSentWithoutAConnectionWaitsForOne) {
  Pair pair;
  pair.a.send(text("early"));
  pair.reconnect();
  ASSERT_TRUE(pair.run(100, 1000));
  EXPECT_EQ(pair.at_b, std::vector<std::string>{"early"});
}

TEST(Link, ItIsFullUntilTheOtherSideConfirms) {
  Pair pair;
  pair.reconnect();
  pair.b.hold(true);
  while (!pair.a.full()) pair.a.send(text(std::string(64 * 1024, 'x')));
  ASSERT_TRUE(pair.run(1 << 20, size_t{1} << 30));
  EXPECT_EQ(pair.at_b.size(), 16u);
  EXPECT_TRUE(pair.a.full());
  pair.a.send(text("a signal"));  // still goes through
  ASSERT_TRUE(pair.run(1 << 20, size_t{1} << 30));
  EXPECT_EQ(pair.at_b.back(), "a signal");
  pair.b.hold(false);
  ASSERT_TRUE(pair.run(1 << 20, size_t{1} << 30));
  EXPECT_TRUE(pair.a.all_confirmed());
}

TEST(Link, ForeignBytesAreRefused) {
  const auto header = [](uint64_t number, uint64_t confirmed, uint64_t size) {
    const uint64_t numbers[] = {number, confirmed, size};
    return std::string(reinterpret_cast<const char*>(numbers), sizeof numbers);
  };
  for (const std::string& bad : {header(2, 0, 0), header(1, 1, 0), header(1, 0, kMaxMessage + 1),
                                 std::string("GET / HTTP/1.1\r\nHost: n1\r\n\r\n")}) {
    Link link;
    link.connected();
    std::vector<std::string> messages;
    EXPECT_FALSE(link.feed(bad, &messages).ok());
    EXPECT_TRUE(messages.empty());
  }
}

}  // namespace
}  // namespace xce::stream
