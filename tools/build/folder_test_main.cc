// The main function of every GoogleTest binary. A skipped test makes it fail, and so does a target
// whose filter matches no test. Targets that share a binary (xce_folder_test_binary in defs.bzl)
// list their own files in XCE_TEST_FILES, separated by spaces, and run only the tests of those.
#include <cstdio>
#include <cstdlib>
#include <set>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace {

// A test that is defined in a header runs in every target, so that it cannot be left out.
bool belongs_to_another_target(const std::string& file, const std::string& own_files) {
  const bool is_source = file.size() > 3 && file.compare(file.size() - 3, 3, ".cc") == 0;
  return is_source && (" " + own_files + " ").find(" " + file + " ") == std::string::npos;
}

// Adds the tests of other targets to the filter's negative patterns. False if no test remains.
bool exclude_other_targets(const std::string& own_files) {
  std::set<std::string> own, others;
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *all.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      const testing::TestInfo& test = *suite.GetTestInfo(j);
      (belongs_to_another_target(test.file(), own_files) ? others : own)
          .insert(std::string(suite.name()) + "." + test.name());
    }
  }
  std::string filter = GTEST_FLAG_GET(filter);
  if (filter.find('-') == std::string::npos) filter += '-';
  for (const std::string& name : others) {
    if (own.count(name) == 0) filter.append(":").append(name);
  }
  GTEST_FLAG_SET(filter, filter);
  return !own.empty();
}

// Only the first shard is sure to get a test. Bazel's --test_filter goes to all selected targets,
// and need not match in each.
bool must_run_a_test() {
  const char* const shard = std::getenv("GTEST_SHARD_INDEX");
  return (shard == nullptr || std::string(shard) == "0") &&
         std::getenv("TESTBRIDGE_TEST_ONLY") == nullptr;
}

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  const char* const own_files = std::getenv("XCE_TEST_FILES");
  if (own_files != nullptr && !exclude_other_targets(own_files)) {
    std::fprintf(stderr, "no test is defined in %s\n", own_files);
    return 1;
  }
  const int code = RUN_ALL_TESTS();
  if (testing::UnitTest::GetInstance()->test_to_run_count() == 0 && must_run_a_test()) {
    std::fprintf(stderr, "FAILED: the filter matches no test\n");
    return 1;
  }
  if (testing::UnitTest::GetInstance()->skipped_test_count() == 0) return code;
  std::fprintf(stderr, "FAILED: a selected test could not run; see tools/build/tiers.bzl\n");
  return 1;
}
