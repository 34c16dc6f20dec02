// Keeps the records of an authority's directory and those of the controllers' log equal. The
// directory works without the controllers, which need its certificates to start. Blocking.
#ifndef XCE_CLI_COMMANDS_SETUP_RECORD_EXCHANGE_H_
#define XCE_CLI_COMMANDS_SETUP_RECORD_EXCHANGE_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "frontend/session/session.h"

namespace xce::cli {

// Whether `dir` has an authority that the connection trusts.
bool is_cluster_authority(const Connection& connection, const std::string& dir);

// Gives each side the records that it lacks. FailedPrecondition: the directory is from before a
// replacement of the authority.
absl::Status exchange_records(const Connection& connection, const std::string& dir);

// Sends the record of one certificate file. It gives up quickly and silently, because the next
// exchange sends it too.
void try_to_record_certificate(const Connection& connection, const std::string& path);

// Exchanges the records on a thread of its own, for as long as the process lives: now, after each
// change of the directory, and hourly. The result waits for the first attempt, and says whether any
// has succeeded; any thread may call it.
absl::StatusOr<std::function<bool()>> keep_exchanging_records(const Connection& connection,
                                                              const std::string& dir);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETUP_RECORD_EXCHANGE_H_
