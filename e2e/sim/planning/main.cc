// Runs generated or saved sites, lists their failures of safety, and prints the rates of quality.
#include <cstdint>
#include <iostream>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/files.h"
#include "e2e/sim/planning/focused_sites.h"
#include "e2e/sim/planning/grades.h"
#include "e2e/sim/planning/large_sites.h"
#include "e2e/sim/planning/site_file.h"
#include "e2e/sim/planning/site_run.h"
#include "e2e/sim/planning/site_text.h"

namespace xce::planning {
namespace {

constexpr char kUsage[] = R"(usage: check_planning FIRST_SEED COUNT [--large] [OPTION...]
       check_planning FILE [OPTION...]
  --trace  print each site with its events
  --save   print each site that fails safety, in the form of FILE
)";

class Search {
 public:
  Search(bool traces, bool saves) : traces_(traces), saves_(saves) {}

  void check(const std::string& name, const Site& site) {
    constexpr size_t kShownPerKind = 3;
    std::string trace = traces_ ? absl::StrCat("# ", name, "\n", site_text(site)) : "";
    const SiteResult result = run_site(site, traces_ ? &trace : nullptr);
    std::cout << trace;
    total_.count(result);
    tally_.add_site(result.findings);
    bool is_saved = false;
    for (const Finding& finding : result.findings) {
      const bool saves = saves_ && breaks_safety(finding) && !is_saved;
      if (!saves && tally_.sites_with(finding.kind) > kShownPerKind) continue;
      std::cout << "# " << name << (breaks_safety(finding) ? " FAILS: " : " misses: ")
                << finding.kind << ": " << finding.details << "\n"
                << (saves ? site_text(site) : "") << std::flush;
      is_saved = is_saved || saves;
    }
  }

  // Returns the exit code.
  int report() const {
    std::ostream& out = saves_ ? std::cerr : std::cout;
    out << exemptions_text(total_.exemptions) << tally_.text() << total_.starts << " starts, "
        << total_.preemptions << " preemptions, " << total_.suggestions << " suggestions and "
        << total_.estimates << " estimates were checked\n"
        << tally_.sites() - tally_.unsafe_sites() << " passed, " << tally_.unsafe_sites()
        << " failed\n";
    return tally_.unsafe_sites() == 0 ? 0 : 1;
  }

 private:
  const bool traces_, saves_;
  SiteResult total_;
  Tally tally_;
};

int check_seeds(uint64_t first, uint64_t count, bool are_large, Search* search) {
  constexpr uint32_t kLargeHosts = 100;
  for (uint64_t seed = first; seed < first + count; ++seed) {
    size_t place = 0;
    for (const Site& site : are_large ? large_sites_of(seed, kLargeHosts) : sites_of(seed)) {
      search->check(absl::StrCat("seed ", seed, " site ", ++place), site);
    }
  }
  return search->report();
}

int check_file(const std::string& path, Search* search) {
  const absl::StatusOr<std::string> text = read_whole_file(path, kMaxSiteFileBytes);
  const auto sites = text.ok() ? read_sites(*text) : text.status();
  if (!sites.ok()) {
    std::cerr << path << ": " << sites.status().message() << "\n";
    return 2;
  }
  for (const SavedSite& saved : *sites) search->check(saved.title, saved.site);
  return search->report();
}

int run(const std::vector<std::string>& arguments) {
  std::vector<std::string> words;
  std::set<std::string> options;
  for (const std::string& argument : arguments) {
    if (argument[0] == '-') {
      options.insert(argument);
    } else {
      words.push_back(argument);
    }
  }
  Search search(options.erase("--trace") != 0, options.erase("--save") != 0);
  if (options.empty() && words.size() == 1) return check_file(words[0], &search);
  const bool are_large = options.erase("--large") != 0;
  uint64_t first = 0, count = 0;
  if (options.empty() && words.size() == 2 && absl::SimpleAtoi(words[0], &first) &&
      absl::SimpleAtoi(words[1], &count)) {
    return check_seeds(first, count, are_large, &search);
  }
  std::cerr << kUsage;
  return 2;
}

}  // namespace
}  // namespace xce::planning

int main(int argc, char** argv) { return xce::planning::run({argv + 1, argv + argc}); }
