// Follows model.h in tests, and instantiates their usual assertions in the same way.
#ifndef XCE_TOOLS_BUILD_PRECOMPILED_TESTS_H_
#define XCE_TOOLS_BUILD_PRECOMPILED_TESTS_H_

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

namespace xce_precompiled {

template <typename T>
void use_comparisons(const T& value, const std::vector<T>& values) {
  EXPECT_EQ(value, values[0]);
  EXPECT_NE(value, values[0]);
  EXPECT_EQ(values, std::vector<T>());
}

inline void use_assertions(const std::string& text) {
  use_comparisons<std::string>(text, {});
  use_comparisons<int>(0, {});
  use_comparisons<uint32_t>(0, {});
  use_comparisons<int64_t>(0, {});
  use_comparisons<uint64_t>(0, {});
  EXPECT_THAT(text, testing::HasSubstr(text)) << text;
  EXPECT_THAT(text, testing::Not(testing::StartsWith(text)));
  EXPECT_THAT(std::vector{text}, testing::ElementsAre("", text));
}

}  // namespace xce_precompiled

#endif  // XCE_TOOLS_BUILD_PRECOMPILED_TESTS_H_
