#include <cstddef>
#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/files.h"
#include "e2e/sim/planning/focused_sites.h"
#include "e2e/sim/planning/grades.h"
#include "e2e/sim/planning/large_sites.h"
#include "e2e/sim/planning/site_file.h"
#include "e2e/sim/planning/site_run.h"
#include "gtest/gtest.h"

namespace xce::planning {
namespace {

struct Totals {
  SiteResult counts;
  Tally tally;

  // Returns the number of starts.
  uint64_t check(const std::string& name, const Site& site) {
    const SiteResult result = run_site(site);
    for (const Finding& finding : result.findings) {
      EXPECT_FALSE(breaks_safety(finding))
          << name << ": " << finding.kind << ": " << finding.details;
    }
    counts.count(result);
    tally.add_site(result.findings);
    return result.starts;
  }
};

Totals check_seeds(uint64_t first, uint64_t last) {
  Totals totals;
  for (uint64_t seed = first; seed <= last; ++seed) {
    for (const Site& site : sites_of(seed)) {
      totals.check(absl::StrCat("./dev stress planning ", seed, " 1 --trace"), site);
    }
  }
  std::cout << totals.tally.text();
  return totals;
}

void check_large_sites(uint32_t hosts) {
  Totals totals;
  for (const Site& site : large_sites_of(1, hosts)) {
    EXPECT_GE(totals.check(site.queues.front().name, site), site.jobs.size());
  }
  EXPECT_GT(totals.counts.preemptions, hosts);
}

TEST(Planning, SitesOf16HostsFollowTheManual) { check_large_sites(16); }

TEST(Planning, SitesOf100HostsFollowTheManual) { check_large_sites(100); }

TEST(Planning, TheFirstGeneratedSitesFollowTheManual) {
  const Totals totals = check_seeds(1, 16);
  EXPECT_GT(totals.counts.starts, 250U);
  EXPECT_LE(totals.tally.sites_with_misses(), totals.tally.sites() / 20) << totals.tally.text();
}

// A sanitizer needs several seconds for each seed, so a case has only as many as fit into a shard.
void check_200_seeds(uint64_t first) {
  const Totals totals = check_seeds(first, first + 199);
  EXPECT_GT(totals.counts.suggestions, 33U);
  EXPECT_GT(totals.counts.starts, 5000U);
  EXPECT_GT(totals.counts.preemptions, 100U);
  EXPECT_GT(totals.counts.estimates, 500U);
  EXPECT_LE(totals.tally.sites_with_misses(), totals.tally.sites() / 50) << totals.tally.text();
}

TEST(Planning, GeneratedSitesFrom1FollowTheManual) { check_200_seeds(1); }

TEST(Planning, GeneratedSitesFrom201FollowTheManual) { check_200_seeds(201); }

TEST(Planning, GeneratedSitesFrom401FollowTheManual) { check_200_seeds(401); }

void check_saved_sites(const std::string& name) {
  const auto text = read_whole_file("e2e/sim/planning/saved/" + name, kMaxSiteFileBytes);
  ASSERT_TRUE(text.ok()) << text.status();
  const auto sites = read_sites(*text);
  ASSERT_TRUE(sites.ok()) << sites.status();
  Totals totals;
  for (const SavedSite& saved : *sites) totals.check(saved.title, saved.site);
  EXPECT_GT(totals.counts.starts, sites->size());
}

TEST(Planning, RareSitesAreSafe) { check_saved_sites("rare.txt"); }

TEST(Planning, VeryRareSitesAreSafe) { check_saved_sites("very_rare.txt"); }

TEST(SiteFile, ASavedSiteRunsLikeTheGeneratedOne) {
  for (const uint64_t seed : {1, 4, 10}) {
    for (const Site& site : sites_of(seed)) {
      const auto saved = read_sites("# title\n" + site_text(site));
      ASSERT_TRUE(saved.ok()) << saved.status();
      EXPECT_EQ(saved->at(0).title, "title");
      std::string expected, trace;
      run_site(site, &expected);
      run_site(saved->at(0).site, &trace);
      EXPECT_EQ(trace, expected) << seed;
    }
  }
}

TEST(SiteFile, NamesTheLineOfAMistake) {
  EXPECT_EQ(read_sites("site\nhost name=n1 cpu=4").status().message(),
            "line 2: unknown or invalid field cpu");
  EXPECT_EQ(read_sites("site\nhost cpus=x").status().message(),
            "line 2: unknown or invalid field cpus");
  EXPECT_EQ(read_sites("site\nnode").status().message(), "line 2: unknown record node");
  EXPECT_EQ(read_sites("host").status().message(), "line 1: expected site");
}

TEST(Grades, AnUnlistedRuleIsAboutSafety) {
  Tally tally;
  tally.add_site({{"wrong estimate", ""}, {"no estimate", ""}});
  tally.add_site({{"a new rule", ""}});
  EXPECT_EQ(tally.unsafe_sites(), 1U);
  EXPECT_NE(tally.text().find("50.000 %  Estimates are exact"), std::string::npos);
}

}  // namespace
}  // namespace xce::planning
