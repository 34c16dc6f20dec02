// check_planning FIRST_SEED COUNT [--large] [--trace]: runs the sites of these seeds, and lists
// what breaks the manual.
#include <cstdint>
#include <iostream>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "e2e/sim/planning/focused_sites.h"
#include "e2e/sim/planning/large_sites.h"
#include "e2e/sim/planning/site_run.h"
#include "e2e/sim/planning/site_text.h"

namespace xce::planning {
namespace {

int check_sites(uint64_t first, uint64_t count, bool are_large, bool traces) {
  constexpr size_t kShownPerKind = 3;
  constexpr uint32_t kLargeHosts = 100;
  std::map<std::string, uint64_t> sites_by_kind;
  SiteResult total;
  uint64_t sites = 0, failed = 0;
  for (uint64_t seed = first; seed < first + count; ++seed) {
    for (const Site& site : are_large ? large_sites_of(seed, kLargeHosts) : sites_of(seed)) {
      std::string trace = traces ? site_text(site) : "";
      const SiteResult result = run_site(site, traces ? &trace : nullptr);
      std::cout << trace;
      for (const Finding& finding : result.findings)
        if (++sites_by_kind[finding.kind] <= kShownPerKind)
          std::cout << "seed " << seed << ": " << finding.kind << ": " << finding.details
                    << std::endl;
      total.count(result);
      ++sites;
      failed += result.findings.empty() ? 0 : 1;
    }
  }
  std::cout << exemptions_text(total.exemptions);
  for (const auto& [kind, found] : sites_by_kind) std::cout << found << " sites: " << kind << "\n";
  std::cout << total.starts << " starts, " << total.preemptions << " preemptions, "
            << total.suggestions << " suggestions and " << total.estimates
            << " estimates were checked\n"
            << sites - failed << " passed, " << failed << " failed\n";
  return failed == 0 ? 0 : 1;
}

}  // namespace
}  // namespace xce::planning

int main(int argc, char** argv) {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  uint64_t first = 0, count = 0;
  if (arguments.size() >= 2 && absl::SimpleAtoi(arguments[0], &first) &&
      absl::SimpleAtoi(arguments[1], &count)) {
    std::set<std::string> options(arguments.begin() + 2, arguments.end());
    const bool are_large = options.erase("--large") != 0, traces = options.erase("--trace") != 0;
    if (options.empty()) return xce::planning::check_sites(first, count, are_large, traces);
  }
  std::cerr << "usage: check_planning FIRST_SEED COUNT [--large] [--trace]\n";
  return 2;
}
