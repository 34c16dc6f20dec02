#include "frontend/launch/step_limits.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace xce::cli {
namespace {

JobSpec step_with(const char* limits) {
  Step step;
  step.tasks = {4};
  JobOptions options;
  options.resource_limits = limits;
  JobSpec spec;
  spec.step = std::make_shared<const Step>(std::move(step));
  spec.options = std::move(options);
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"--mpi=pmi", "--", "a"}, {}});
  move_tight_limits_to_tasks(&spec);
  return spec;
}

TEST(StepLimits, UsualLimitsApplyToTheWholeStep) {
  constexpr char kUsual[] = "AS=unlimited,CORE=0,NOFILE=1024,NPROC=4096,STACK=8388608";
  const JobSpec step = step_with(kUsual);
  EXPECT_EQ(step.body->args.front(), "--mpi=pmi");
  EXPECT_EQ(step.options->resource_limits, kUsual);
}

TEST(StepLimits, TightLimitsReachOnlyTheTasks) {
  const JobSpec step = step_with("CORE=0,NOFILE=20");
  EXPECT_EQ(step.body->args.front(), "--limits=NOFILE=20");
  EXPECT_EQ(step.options->resource_limits, "CORE=0");
}

}  // namespace
}  // namespace xce::cli
