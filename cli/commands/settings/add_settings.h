// Gives a command one option for each setting of a kind of record.
#ifndef XCE_CLI_COMMANDS_SETTINGS_ADD_SETTINGS_H_
#define XCE_CLI_COMMANDS_SETTINGS_ADD_SETTINGS_H_

#include <CLI/CLI.hpp>
#include <memory>

#include "cli/commands/settings/setting_options.h"

namespace xce::cli {

// `settings` are those of `scratch`, on which each value is tried while the command line is read.
void add_settings(CLI::App* app, const std::shared_ptr<void>& scratch,
                  const RecordSettings& settings, GivenOptions* given);

// The options that are used go into `given`, for apply_options().
template <typename Record>
void add_settings(CLI::App* app, GivenOptions* given) {
  const auto scratch = std::make_shared<Record>();
  add_settings(app, scratch, settings_of(scratch.get()), given);
}

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETTINGS_ADD_SETTINGS_H_
