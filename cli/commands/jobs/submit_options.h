// Binds the submission options of submission/native/options.h to a command line.
#ifndef XCE_CLI_COMMANDS_JOBS_SUBMIT_OPTIONS_H_
#define XCE_CLI_COMMANDS_JOBS_SUBMIT_OPTIONS_H_

#include <CLI/CLI.hpp>
#include <cstdint>

#include "submission/native/directives.h"
#include "submission/native/options.h"

namespace xce::cli {

// Adds the options to `app`, bound to `out`. Each value is checked as it is parsed. Unless
// `changes` is 0, adds only the options that change one of these JobChange bits.
void add_submit_options(CLI::App* app, SubmitOptions* out, uint32_t changes = 0);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_SUBMIT_OPTIONS_H_
