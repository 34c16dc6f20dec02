// xce join --run: a pool's host in the foreground, for any user and without installation. Main
// thread. Its directory holds:
//   lock       held while it runs
//   instance   the key of the instance that the other files belong to
//   pki/       the host's key and certificates
//   voucher    the socket that authenticates the commands in jobs
//   worker/    the worker's data directory, with the settings for those commands
#ifndef XCE_CLI_COMMANDS_SETUP_PRIVATE_WORKER_H_
#define XCE_CLI_COMMANDS_SETUP_PRIVATE_WORKER_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "model/tls/host_credential.h"

namespace xce::cli {

// The settings file below such a directory.
std::string private_settings_path(const std::string& dir);

// Runs the worker until a signal arrives or its instance ends, and then stops its jobs. Both are
// successes. Unauthenticated: another machine has used the credential.
absl::Status run_private_worker(const net::HostCredential& credential, const std::string& dir,
                                const std::vector<std::string>& worker_flags);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETUP_PRIVATE_WORKER_H_
