// Reading jobs from controllers that refuse some pages.
#include "scheduler/pipeline/job_pages.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "scheduler/pipeline/fake_port_testutil.h"

namespace xce::sched {
namespace {

class JobPagesTest : public testing::Test {
 protected:
  // Ids of all jobs that are had; stops at a failure that may pass.
  std::vector<JobId> read(uint32_t rows) {
    JobFilter filter;
    filter.limit = rows;
    JobPages pages(&port_, JobPages::Of::kState, filter,
                   [this](xce_log_level_t level, const std::string& line) {
                     if (level == XCE_LOG_ERROR) errors_.push_back(line);
                   });
    std::vector<JobId> ids;
    std::vector<Job> page;
    while (pages.more() && pages.next(&page) >= 0)
      for (const Job& job : page) ids.push_back(job.id);
    return ids;
  }

  FakePort port_;
  std::vector<std::string> errors_;
};

TEST_F(JobPagesTest, ARefusedPageIsAskedForInParts) {
  for (JobId id = 1; id <= 100; ++id) port_.submit(id);
  port_.refuse_pages(10, 0);
  EXPECT_EQ(read(1000).size(), 100u);
  EXPECT_TRUE(errors_.empty());
}

// Whatever is wrong with one job, the others are had, and it is named.
TEST_F(JobPagesTest, OneJobThatCannotBeHadIsLeftOut) {
  for (JobId id : {3, 7, 1000, 1001, 5'000'000}) port_.submit(id);
  for (const JobId unreadable : {3, 1000, 1001, 5'000'000}) {
    errors_.clear();
    port_.refuse_pages(SIZE_MAX, unreadable);
    const std::vector<JobId> ids = read(2);
    EXPECT_EQ(ids.size(), 4u);
    EXPECT_THAT(ids, testing::Not(testing::Contains(unreadable)));
    ASSERT_EQ(errors_.size(), 1u);
    EXPECT_EQ(errors_[0].find("job " + std::to_string(unreadable) +
                              " will not start because it cannot be read"),
              0u)
        << errors_[0];
  }
}

}  // namespace
}  // namespace xce::sched
