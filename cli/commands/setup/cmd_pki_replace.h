// xce pki replace: replaces the certificate authority of a running cluster.
#ifndef XCE_CLI_COMMANDS_SETUP_CMD_PKI_REPLACE_H_
#define XCE_CLI_COMMANDS_SETUP_CMD_PKI_REPLACE_H_

#include "cli/commands.h"

namespace xce::cli {

void register_pki_replace(Registry* registry, CLI::App* pki);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETUP_CMD_PKI_REPLACE_H_
