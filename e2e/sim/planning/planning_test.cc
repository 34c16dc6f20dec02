#include <cstddef>
#include <cstdint>
#include <iostream>
#include <utility>
#include <vector>

#include "e2e/sim/planning/focused_sites.h"
#include "e2e/sim/planning/large_sites.h"
#include "e2e/sim/planning/site_run.h"
#include "e2e/sim/planning/site_text.h"
#include "gtest/gtest.h"

namespace xce::planning {
namespace {

SiteResult check_seeds(uint64_t count) {
  SiteResult total;
  for (uint64_t seed = 1; seed <= count; ++seed) {
    for (const Site& site : sites_of(seed)) {
      const SiteResult result = run_site(site);
      for (const Finding& finding : result.findings)
        ADD_FAILURE() << "./dev planning " << seed << " 1 --trace: " << finding.kind << ": "
                      << finding.details;
      total.count(result);
    }
  }
  std::cout << exemptions_text(total.exemptions);
  return total;
}

void check_large_sites(uint32_t hosts) {
  SiteResult total;
  for (const Site& site : large_sites_of(1, hosts)) {
    const SiteResult result = run_site(site);
    for (const Finding& finding : result.findings)
      ADD_FAILURE() << site.queues.front().name << ": " << finding.kind << ": " << finding.details;
    EXPECT_GE(result.starts, site.jobs.size());
    total.count(result);
  }
  EXPECT_GT(total.preemptions, hosts);
  std::cout << exemptions_text(total.exemptions);
}

TEST(Planning, SitesOf16HostsFollowTheManual) { check_large_sites(16); }

TEST(Planning, SitesOf100HostsFollowTheManual) { check_large_sites(100); }

TEST(Planning, TheFirstGeneratedSitesFollowTheManual) { EXPECT_GT(check_seeds(16).starts, 250U); }

TEST(Planning, GeneratedSitesFollowTheManual) {
  const SiteResult total = check_seeds(600);
  EXPECT_GT(total.suggestions, 100U);
  EXPECT_GT(total.starts, 5000U);
  EXPECT_GT(total.preemptions, 100U);
  EXPECT_GT(total.estimates, 500U);
}

// Rare combinations: a cycle of preemptions, victims in racks, a full queue, and the end of a
// reservation in an estimate, among others.
TEST(Planning, RareSitesFollowTheManual) {
  for (const uint64_t seed :
       {43043,   50524,   55507,   55726,   60406,   70242,   114832,  7002948, 7004057,
        7005007, 7008070, 7009370, 7012335, 7014485, 7015191, 7015318, 7015518, 7018404,
        8018027, 9118084, 9200630, 9205951, 9216019, 9310852, 9311649, 9316110, 9324717,
        9328371, 9355533, 9387062, 9387572, 9450691, 9465276, 9518854, 9520485})
    for (const Finding& finding : run_site(generate_site(seed)).findings)
      ADD_FAILURE() << seed << ": " << finding.kind << ": " << finding.details;
}

// Bookings of a booting host that could alternate, tasks that fit only on too many hosts, a host
// that joins or boots in an exclusive rack, and a reserved host that is too small to matter.
TEST(Planning, RareSitesOfEveryKindFollowTheManual) {
  for (const uint64_t seed : std::vector<uint64_t>{7321095, 7321413, 7331000, 32000144, 32001093,
                                                   32001373, 32001632, 20270101003480})
    for (const Site& site : sites_of(seed))
      for (const Finding& finding : run_site(site).findings)
        ADD_FAILURE() << seed << ": " << finding.kind << ": " << finding.details;
}

TEST(Planning, RareSingleSitesFollowTheManual) {
  const std::vector<std::pair<uint64_t, size_t>> sites = {
      {86000005, 3},  // the tasks of an exclusive job share a host
      {86000024, 4},  // a sweep becomes outdated after a start was charged
      {86000046, 4},  // a job starts in time, and is preempted at once
      {86000234, 3},  // a job shares a host with an awaited reservation of others
      {86000378, 3},  // a job with parts waits for busy and for reserved hosts
      {86000425, 2},  // a mix of cards needs fewer victims
      {86000505, 3},  // an overdue job waits for a budget
      {86000632, 1},  // a pool stops the hosts of a promise
      {86000642, 3},  // a charge moves the account's other users
      {86000667, 2},  // a job preempts for a limit
  };
  for (const auto& [seed, index] : sites) {
    for (const Finding& finding : run_site(sites_of(seed).at(index)).findings) {
      ADD_FAILURE() << seed << ": " << finding.kind << ": " << finding.details;
    }
  }
}

}  // namespace
}  // namespace xce::planning
