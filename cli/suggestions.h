// Suggestions for misspelled names of queues, hosts, accounts, QOS, licenses and reservations. They
// are added here, because the controllers' refusals are replicated and cannot grow. Main thread.
#ifndef XCE_CLI_SUGGESTIONS_H_
#define XCE_CLI_SUGGESTIONS_H_

#include "absl/status/status.h"
#include "frontend/session/session.h"

namespace xce::cli {

// Adds the closest existing name to an error such as "there is no queue 'defualt'". Asks the
// cluster for the names, and returns the error unchanged if that fails.
absl::Status with_suggestion(const absl::Status& error, Connection connection);

// Explains an empty selection: warns if the filter's queue or host does not exist.
void warn_of_unknown_names(Session& session, const JobFilter& filter);

}  // namespace xce::cli

#endif  // XCE_CLI_SUGGESTIONS_H_
