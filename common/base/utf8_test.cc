#include "common/base/utf8.h"

#include <gtest/gtest.h>

namespace xce::utf8 {
namespace {

constexpr std::string_view kEachLength = "a\u00e9\u20ac\U0001F600";

TEST(Utf8, DecodesEachLength) {
  std::string_view text = kEachLength;
  size_t bytes = 0;
  for (const uint32_t point : {0x61U, 0xE9U, 0x20ACU, 0x1F600U}) {
    EXPECT_EQ(decode(text).code_point, point);
    ASSERT_EQ(decode(text).bytes, ++bytes);
    text.remove_prefix(bytes);
  }
  EXPECT_EQ(decode(text).bytes, 0U);
}

TEST(Utf8, RejectsBrokenOverlongAndReservedForms) {
  EXPECT_TRUE(is_valid(""));
  EXPECT_TRUE(is_valid(kEachLength));
  for (const char* text : {"\x80", "a\xc3", "\xc3z", "\xc0\x80", "\xe0\x80\x9b", "\xed\xa0\x80",
                           "\xf4\x90\x80\x80", "\xf8\x88\x80\x80\x80"})
    EXPECT_FALSE(is_valid(text)) << ::testing::PrintToString(text);
}

TEST(Utf8, KnowsTheCharactersThatTerminalsObey) {
  for (const uint32_t point : {0x0U, 0x1FU, 0x7FU, 0x9FU}) EXPECT_TRUE(is_control(point)) << point;
  for (const uint32_t point : {0x20U, 0x7EU, 0xA0U}) EXPECT_FALSE(is_control(point)) << point;
  for (const uint32_t point : {0x202AU, 0x202EU, 0x2066U, 0x2069U})
    EXPECT_TRUE(is_bidi_override(point)) << point;
  for (const uint32_t point : {0x2029U, 0x202FU, 0x2065U, 0x206AU})
    EXPECT_FALSE(is_bidi_override(point)) << point;
}

TEST(Utf8, CutsBetweenCharacters) {
  size_t limit = 0;
  for (const size_t bytes : {0, 1, 1, 3, 3, 3, 6, 6, 6, 6, 10, 10})
    EXPECT_EQ(cut(kEachLength, limit++), kEachLength.substr(0, bytes));
  EXPECT_EQ(cut("\x80\x80\x80", 2), "");
}

TEST(Utf8, CountsCharactersInsteadOfBytes) {
  EXPECT_EQ(count_characters(kEachLength), 4U);
  EXPECT_EQ(first_characters(kEachLength, 0), "");
  EXPECT_EQ(first_characters(kEachLength, 2), "a\u00e9");
  EXPECT_EQ(first_characters(kEachLength, 9), kEachLength);
}

}  // namespace
}  // namespace xce::utf8
