// check_planning FIRST_SEED COUNT [--trace]: runs generated sites, and lists what breaks the manual.
#include <cstdint>
#include <iostream>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/numbers.h"
#include "e2e/sim/planning/focused_sites.h"
#include "e2e/sim/planning/site_run.h"
#include "e2e/sim/planning/site_text.h"

namespace xce::planning {
namespace {

int check_sites(uint64_t first, uint64_t count, bool traces) {
  constexpr size_t kShownPerKind = 3;
  std::map<std::string, uint64_t> sites_by_kind;
  SiteResult total;
  uint64_t failed = 0;
  for (uint64_t seed = first; seed < first + count; ++seed) {
    bool has_failed = false;
    for (const Site& site : sites_of(seed)) {
      std::string trace = traces ? site_text(site) : "";
      const SiteResult result = run_site(site, traces ? &trace : nullptr);
      std::cout << trace;
      for (const Finding& finding : result.findings)
        if (++sites_by_kind[finding.kind] <= kShownPerKind)
          std::cout << "seed " << seed << ": " << finding.kind << ": " << finding.details
                    << std::endl;
      has_failed = has_failed || !result.findings.empty();
      for (const auto& [reason, count] : result.exemptions) total.exemptions[reason] += count;
      total.starts += result.starts;
      total.preemptions += result.preemptions;
      total.estimates += result.estimates;
      total.suggestions += result.suggestions;
    }
    failed += has_failed ? 1 : 0;
  }
  for (const auto& [reason, count] : total.exemptions)
    std::cout << count << " checks left out: " << reason << "\n";
  for (const auto& [kind, sites] : sites_by_kind) std::cout << sites << " sites: " << kind << "\n";
  std::cout << total.starts << " starts, " << total.preemptions << " preemptions, "
            << total.suggestions << " suggestions and " << total.estimates
            << " estimates were checked\n"
            << count - failed << " passed, " << failed << " failed\n";
  return failed == 0 ? 0 : 1;
}

}  // namespace
}  // namespace xce::planning

int main(int argc, char** argv) {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  const bool traces = arguments.size() == 3 && arguments[2] == "--trace";
  uint64_t first = 0, count = 0;
  if (arguments.size() != (traces ? 3 : 2) || !absl::SimpleAtoi(arguments[0], &first) ||
      !absl::SimpleAtoi(arguments[1], &count)) {
    std::cerr << "usage: check_planning FIRST_SEED COUNT [--trace]\n";
    return 2;
  }
  return xce::planning::check_sites(first, count, traces);
}
