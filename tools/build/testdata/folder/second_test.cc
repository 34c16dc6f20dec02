#include "gtest/gtest.h"

namespace {

int file_number() { return 2; }

TEST(Shared, Second) { EXPECT_EQ(file_number(), 2); }

class Second : public testing::TestWithParam<int> {};
TEST_P(Second, Value) { EXPECT_EQ(GetParam(), file_number()); }
INSTANTIATE_TEST_SUITE_P(Each, Second, testing::Values(2));

}  // namespace
