// select_logs FOLDER [RULE...]: prints, for each rule, the smallest log in FOLDER/VERSION/ that needs
// it. VERSION is the last one before the rule. Used by recorder/record_logs.py.
#include <algorithm>
#include <filesystem>
#include <iostream>
#include <string>
#include <vector>

#include "common/base/version.h"
#include "e2e/features/formats/needed_rules.h"

int main(int argc, char** argv) {
  const std::filesystem::path folder = argv[1];
  const std::vector<std::string> names(argv + 2, argv + argc);
  for (const auto& [name, rule] : xce::formats::recorded_rules()) {
    if (!names.empty() && std::find(names.begin(), names.end(), name) == names.end()) continue;
    const auto logs = xce::formats::logs_in(folder / xce::version_text(rule->since() - 1));
    const auto log = xce::formats::first_log_that_needs(*rule, logs);
    std::cout << name << ' ' << (log ? log->string() : "none") << '\n' << std::flush;
  }
}
