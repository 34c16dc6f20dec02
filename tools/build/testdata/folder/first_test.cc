#include "gtest/gtest.h"

namespace {

int file_number() { return 1; }

TEST(Shared, First) { EXPECT_EQ(file_number(), 1); }
TEST(Shared, Other) { EXPECT_EQ(__LINE__, 8); }

}  // namespace
