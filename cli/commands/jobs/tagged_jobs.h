// Selects the caller's jobs by their tags, for commands that otherwise take IDs. Main thread.
#ifndef XCE_CLI_COMMANDS_JOBS_TAGGED_JOBS_H_
#define XCE_CLI_COMMANDS_JOBS_TAGGED_JOBS_H_

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"

namespace xce::cli {

// Adds --tag, which may be repeated. `tags` outlives the command.
CLI::Option* add_tag_option(CLI::App* command, std::vector<std::string>* tags,
                            const std::string& help);

// NotFound unless a visible job has all these tags, so that a typo is not taken for nothing to do.
absl::Status check_tags_in_use(Session& session, const std::vector<std::string>& tags);

// The caller's jobs and whole arrays that have all these tags, archived or not, oldest first.
// NotFound if there is none. `only_current`: without those that their parent has replaced.
absl::StatusOr<std::vector<Resolved>> resolve_tags(Session& session, const Connection& connection,
                                                   const std::vector<std::string>& tags,
                                                   bool only_current = false);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_TAGGED_JOBS_H_
