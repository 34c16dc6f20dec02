#include "frontend/launch/older_workers.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace xce::cli {
namespace {

// A job on the hosts "old" (release 0.3) and "new" (release 0.4).
class OlderWorkers : public testing::Test {
 protected:
  absl::StatusOr<JobSpec> fit(const char* host, const char* limits, const char* option) {
    Step step;
    step.hosts = {host};
    step.tasks = {4};
    step.movable = true;
    JobOptions options;
    options.resource_limits = limits;
    JobSpec spec;
    spec.step = std::make_shared<const Step>(std::move(step));
    spec.options = std::move(options);
    spec.body = std::make_shared<const JobBody>(JobBody{"", {option, "--", "a", "--order=1"}, {}});
    Job job;
    job.allocs = {{"old"}, {"new"}};
    std::vector<Host> hosts(2);
    hosts[0].attrs.name = "old";
    hosts[1].attrs.name = "new";
    hosts[0].attrs.version = "0.3.0";
    hosts[1].attrs.version = "0.4.0";
    return fit_to_workers(spec, job, [&]() -> absl::StatusOr<std::vector<Host>> {
      ++listings_;
      return hosts;
    });
  }

  int listings_ = 0;
};

TEST_F(OlderWorkers, APlainStepNeedsNoNewOptionAndNoHostList) {
  constexpr char kUsual[] = "AS=unlimited,CORE=0,NOFILE=1024,NPROC=4096,STACK=8388608";
  const auto step = fit("old", kUsual, "--mpi=pmi");
  ASSERT_TRUE(step.ok()) << step.status();
  EXPECT_EQ(step->body->args.front(), "--mpi=pmi");
  EXPECT_EQ(step->options->resource_limits, kUsual);
  EXPECT_EQ(listings_, 0);
}

TEST_F(OlderWorkers, TightLimitsReachOnlyTheTasksOfHostsThatKnowThem) {
  const auto on_new = fit("new", "CORE=0,NOFILE=20", "--mpi=pmi");
  const auto on_old = fit("old", "CORE=0,NOFILE=20", "--mpi=pmi");
  ASSERT_TRUE(on_new.ok() && on_old.ok());
  EXPECT_EQ(on_new->body->args.front(), "--limits=NOFILE=20");
  EXPECT_EQ(on_new->options->resource_limits, "CORE=0");
  EXPECT_FALSE(on_new->step->movable);
  EXPECT_EQ(on_old->body->args.front(), "--mpi=pmi");
}

TEST_F(OlderWorkers, RefusesARequestedOptionAndNamesTheHost) {
  EXPECT_EQ(fit("old", "", "--prolog=/p").status().message(),
            "host old runs release 0.3.0, but release 0.4 is required for --task-prolog; upgrade "
            "its worker");
  EXPECT_TRUE(fit("new", "", "--prolog=/p").ok());
}

}  // namespace
}  // namespace xce::cli
