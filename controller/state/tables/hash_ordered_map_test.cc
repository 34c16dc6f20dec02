#include "controller/state/tables/hash_ordered_map.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace xce::state {
namespace {

TEST(HashOrderedMap, AgreesWithAnOrdinaryMapBeforeAndAfterItIsSplit) {
  HashOrderedMap<int> map;
  std::map<Hash128, int> expected;
  using Entries = std::vector<std::pair<Hash128, int>>;
  const auto key = [](int number) { return hash128(std::to_string(number)); };
  for (int i = 1; i <= 20000; ++i) {
    for (const int number : {i, i / 3}) {  // a new key and an old one
      map.set(key(number), i);
      expected[key(number)] = i;
    }
    if (i % 4 == 0) {
      map.erase(key(i / 8));  // every other time it is absent
      expected.erase(key(i / 8));
      ASSERT_EQ(map.find(key(i / 8)), nullptr);
    }
    ASSERT_EQ(map.size(), expected.size());
    if (i % 1000 != 0) continue;
    Entries entries;
    map.for_each([&](const Hash128& each, int value) { entries.emplace_back(each, value); });
    ASSERT_TRUE(entries == Entries(expected.begin(), expected.end())) << i;
    for (const auto& [each, value] : expected) {
      const int* const found = map.find(each);
      ASSERT_TRUE(found != nullptr && *found == value) << i;
    }
  }
}

}  // namespace
}  // namespace xce::state
