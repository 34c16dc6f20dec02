#include "e2e/planning/site_run.h"
#include "gtest/gtest.h"

namespace xce::planning {
namespace {

TEST(Planning, GeneratedSitesFollowTheManual) {
  SiteResult total;
  for (uint64_t seed = 1; seed <= 600; ++seed) {
    const SiteResult result = run_site(generate_site(seed));
    for (const Finding& finding : result.findings)
      ADD_FAILURE() << "./dev planning " << seed << " 1 --trace: " << finding.kind << ": "
                    << finding.details;
    total.starts += result.starts;
    total.preemptions += result.preemptions;
    total.estimates += result.estimates;
  }
  EXPECT_GT(total.starts, 5000U);
  EXPECT_GT(total.preemptions, 100U);
  EXPECT_GT(total.estimates, 500U);
}

}  // namespace
}  // namespace xce::planning
