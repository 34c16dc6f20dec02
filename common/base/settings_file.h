// A daemon's part of /etc/xce/xce.toml: a table named after its role, whose keys are the daemon's
// flags without the dashes in front, `-` or `_` between words. I/O: reads that file and the
// environment.
//
//   masters = "a:9990,b:9990,c:9990"     # also what --peers of [worker] and [scheduler] is, unless
//                                        # they say otherwise
//   [worker]
//   data_dir = "/var/lib/xce/worker"
//   gres = "gpu:2"
#ifndef XCE_COMMON_BASE_SETTINGS_FILE_H_
#define XCE_COMMON_BASE_SETTINGS_FILE_H_

#include <CLI/App.hpp>
#include <string>

namespace xce {

enum class Masters { kArePeers, kAreForOthers };

// Adds the flags --config and --check-config, and reads from the file what neither the command line
// nor the environment sets. Call it after adding the other flags. Parsing then throws
// CLI::ConfigError, with the file and line, for invalid TOML, a bad value, or a table or key that no
// program reads. A missing file is an error only with one of the two flags.
void use_settings_file(CLI::App* app, const std::string& table, Masters masters);

// After parsing: "" unless --check-config was given. In that case the daemon must validate its
// settings without changing anything, print this line if they are valid, and exit.
std::string settings_check_report(const CLI::App& app);

}  // namespace xce

#endif  // XCE_COMMON_BASE_SETTINGS_FILE_H_
