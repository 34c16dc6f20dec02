// Installs the files of `xce setup` or `xce pki token` on a machine. It can be interrupted at any
// point and then repeated. Blocking.
#ifndef XCE_CLI_COMMANDS_SETUP_ENROLLMENT_H_
#define XCE_CLI_COMMANDS_SETUP_ENROLLMENT_H_

#include <string>

#include "absl/status/status.h"
#include "cli/commands/setup/machine_file.h"

namespace xce::cli {

// If the file has a token, first gets a worker certificate for `host` from the authority. The CA
// certificate is written last: a machine that has it belongs to a cluster. `root` is prepended to
// every path. Throws Json::exception for a malformed file.
absl::Status enroll(MachineFile machine, const std::string& host, const std::string& root = "");

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETUP_ENROLLMENT_H_
