// The options --json and --yaml of the query commands. I/O; main thread.
#ifndef XCE_SLURM_DISPLAY_PRINT_JSON_H_
#define XCE_SLURM_DISPLAY_PRINT_JSON_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "slurm/json/contents.h"
#include "submission/slurm/options.h"

namespace xce::slurm {

// clang-format off
inline constexpr Option kJsonOption = {
    "json", 0, Option::kMay, Effect::kHonoured, "",
    "print JSON, optionally in a version such as v0.0.42; --json=list prints the versions"};
inline constexpr Option kYamlOption = {
    "yaml", 0, Option::kMay, Effect::kHonoured, "", "same as --json (JSON is valid YAML)"};
// clang-format on

bool wants_json(const Given& given);

// Handles --json=list and unknown versions, which need no cluster, and returns the exit code.
// Returns nothing if the command is to run.
std::optional<int> check_json_option(const Given& given);

// Prints a document in the version that the option or else the imitated release selects. These
// functions return the exit code.
using MakeContent = std::function<absl::StatusOr<json::Content>(int version)>;
int print_json(cli::Session& session, const Given& given, const char* command,
               const MakeContent& make);

int print_squeue_json(cli::Session& session, const Given& given, const std::vector<JobRow>& rows);
// `rows` has one row per host and queue. Hosts are grouped as in a table with `columns`.
int print_sinfo_json(cli::Session& session, const Given& given, const std::vector<HostRow>& rows,
                     const std::vector<Column<HostRow>>& columns);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_PRINT_JSON_H_
