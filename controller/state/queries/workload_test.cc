#include <string>
#include <vector>

#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

TEST(Workload, SumsAllocationsAndWaitingJobs) {
  Cluster cluster;
  JobSpec spec = a_job();
  spec.account = "lab";
  cluster.running(spec);
  cluster.running(spec);
  spec.hold = true;
  const int64_t first_ms = cluster.time_ms += 1000;
  cluster.run(alice(), spec);
  cluster.time_ms += 1000;
  cluster.run(alice(), spec);
  JobId next = 0;
  const std::vector<WorkloadRow> rows = cluster.state.workload(0, &next);
  ASSERT_EQ(rows.size(), 2);
  EXPECT_EQ(next, 0);
  EXPECT_EQ(rows[0].queue + " " + rows[0].account, "default lab");
  EXPECT_EQ(rows[0].cpus, 2);
  EXPECT_TRUE(rows[1].waiting);
  EXPECT_EQ(rows[1].why, Why::kHeld);
  EXPECT_EQ(rows[1].jobs, 2);
  EXPECT_EQ(rows[1].oldest_ms, first_ms);
}

TEST(Workload, VisitsEachJobOnceInBoundedPages) {
  constexpr uint64_t kJobs = 9000;
  Cluster cluster;
  Command submission;
  submission.who = root();
  submission.op = a_job();
  cluster.apply(std::vector<Command>(kJobs, submission));
  std::vector<uint64_t> pages;
  for (JobId after = 0; pages.empty() || after != 0;)
    pages.push_back(cluster.state.workload(after, &after).at(0).jobs);
  EXPECT_EQ(pages, (std::vector<uint64_t>{4000, 4000, 1000}));
}

}  // namespace
}  // namespace xce::state
