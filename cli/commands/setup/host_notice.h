// xce host notice. Main thread.
#ifndef XCE_CLI_COMMANDS_SETUP_HOST_NOTICE_H_
#define XCE_CLI_COMMANDS_SETUP_HOST_NOTICE_H_

#include "cli/commands.h"

namespace xce::cli {

void register_host_notice(Registry* registry, CLI::App* host);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETUP_HOST_NOTICE_H_
