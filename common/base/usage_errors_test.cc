#include "common/base/usage_errors.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "common/base/flag_values.h"
#include "common/base/settings_file.h"

namespace xce {
namespace {

// The message for this command line; "" if it is valid.
std::string usage_error(const std::string& line) {
  CLI::App app("", "daemon");
  uint32_t cpus = 0;
  int nice = 0, delay_s = 0;
  bool sim = false, json = false, quiet = false;
  std::string mode;
  app.add_option("--cpus", cpus);
  app.add_option("--nice", nice);
  app.add_option("--delay-s", delay_s)->check(in_range(1, 60));
  app.add_option("--mode", mode)->check(one_of({"easy", "fast", "none"}));
  CLI::Option* const simulate = app.add_flag("--sim", sim);
  CLI::Option* const silent = app.add_flag("--quiet", quiet);
  app.add_flag("--json", json)->needs(simulate)->excludes(silent);
  use_settings_file(&app, "worker", Masters::kAreForOthers);
  app.get_config_ptr()->default_str("/nowhere/xce.toml");
  const std::vector<std::string> words = absl::StrSplit(line, ' ');
  try {
    app.parse(std::vector<std::string>(words.rbegin(), words.rend()));
  } catch (const CLI::ParseError& error) {
    return explain_parse_error(error, app, words.back());
  }
  return "";
}

TEST(UsageErrors, SayWhatToChange) {
  const std::pair<const char*, const char*> kCases[] = {
      {"--cpus 4 --delay-s 60 --mode fast --sim --json", ""},
      {"--cpus many", "--cpus: 'many' is not a whole number"},
      {"--nice 1 --cpus -1", "--cpus: '-1' must not be negative"},
      {"--cpus 1 --nice 9999999999 --sim", "--nice: '9999999999' is too large"},
      {"--nice -9999999999", "--nice: '-9999999999' is too small"},
      {"--delay-s 7d", "--delay-s: '7d' is not a whole number of seconds"},
      {"--delay-s 61", "--delay-s: '61' is not a whole number from 1 to 60"},
      {"--mode slow", "--mode: 'slow' is not easy, fast or none"},
      {"--sim=perhaps", "--sim: 'perhaps' is not true or false"},
      {"--delay-s", "--delay-s needs a value, as in '--delay-s NUMBER'"},
      {"--mode", "--mode needs a value, as in '--mode VALUE'"},
      {"--cpus 1 --cpus 2", "--cpus was given more than once"},
      {"--json", "--json can only be used with --sim"},
      {"--sim --json --quiet", "--quiet and --json cannot be used together"},
      {"--cpu=4", "unknown option '--cpu'"},
      {"--sim start", "unexpected argument 'start'"},
      {"--config /nowhere/a.toml",
       "cannot read the settings file '/nowhere/a.toml': it is missing, is a directory, or this "
       "user may not read it"}};
  for (const auto& [line, message] : kCases) EXPECT_EQ(usage_error(line), message) << line;
}

}  // namespace
}  // namespace xce
