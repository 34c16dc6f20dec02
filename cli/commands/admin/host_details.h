// xce host show: the details of one host. Main thread.
#ifndef XCE_CLI_COMMANDS_ADMIN_HOST_DETAILS_H_
#define XCE_CLI_COMMANDS_ADMIN_HOST_DETAILS_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/commands.h"

namespace xce::cli {

// Prints the host and a table of its jobs, or the host's JSON object. NotFound: no such host.
absl::StatusOr<int> show_host(const Context& context, const std::string& name);

// Why the host is out of service, on whose order and since when, and its planned reboot.
std::string host_reason_words(const Host& host, bool with_author);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_ADMIN_HOST_DETAILS_H_
