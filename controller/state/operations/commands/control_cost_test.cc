// One request must not multiply an array's records by its dependencies.
#include <cstdint>
#include <numeric>
#include <utility>
#include <vector>

#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {
namespace {

TEST(ControlCost, ManyDependenciesLimitTheRecordsOfOneRequestButNotOfAKill) {
  constexpr uint32_t kTasks = 40;
  AttemptCluster c(1, since(kVersion06));
  const JobId first = c.run(alice(), a_job()).job;
  JobSpec spec = a_job();
  std::vector<uint32_t> indices(kTasks);
  std::iota(indices.begin(), indices.end(), 0);
  spec.array = std::move(indices);
  spec.dependencies = std::vector<Dependency>(10'200, {DependencyKind::kAfterAny, first});
  const JobId array = c.run(alice(), std::move(spec)).job;
  JobControl control;
  control.action = JobAction::kHold;
  for (JobId id = array; id < array + kTasks; id += 2) control.ids.push_back(id);

  const Result partial = c.run(alice(), control);
  EXPECT_EQ(partial.count, 10U);
  EXPECT_EQ(partial.message.code(), "too_much_admission_work");
  EXPECT_EQ(c.run(alice(), control).count, 10U) << "the same request continues";
  control.action = JobAction::kKill;
  EXPECT_EQ(c.run(alice(), control).count, 20U);
}

}  // namespace
}  // namespace xce::state
