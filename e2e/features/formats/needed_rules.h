// Tests whether a recording needs a rule of controller/state/compat/rules.h. Linking this library
// replaces Rule::holds_at().
#ifndef XCE_E2E_FEATURES_FORMATS_NEEDED_RULES_H_
#define XCE_E2E_FEATURES_FORMATS_NEEDED_RULES_H_

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "controller/state/compat/rules.h"

namespace xce::formats {

struct NamedRule {
  std::string name;  // "kLedger"
  const state::Rule* rule = nullptr;
};

std::vector<NamedRule> all_rules();
// The rules that releases up to 0.7 introduced.
std::vector<NamedRule> recorded_rules();

// The files of a folder, the smallest first.
std::vector<std::filesystem::path> logs_in(const std::filesystem::path& folder);

// The first of these logs whose replay differs or crashes if the rule holds at every version, as it
// would after the older behavior was deleted. Forks, so the caller must have only one thread.
std::optional<std::filesystem::path> first_log_that_needs(
    const state::Rule& rule, const std::vector<std::filesystem::path>& logs);

}  // namespace xce::formats

#endif  // XCE_E2E_FEATURES_FORMATS_NEEDED_RULES_H_
