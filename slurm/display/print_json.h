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
#include "slurm/json/document.h"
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

// Prints a document whose list comes in parts, in the version that the option or else the imitated
// release selects.
class JsonPrinter {
 public:
  static absl::StatusOr<JsonPrinter> open(cli::Session& session, const Given& given,
                                          const char* command);
  int version() const { return document_.version; }
  // At least once, always with the same subject.
  void add(const json::Content& part);
  void finish();

 private:
  json::Document document_;
  bool is_squeue_ = false;
  std::optional<std::string> tail_;  // once the head has been printed
  size_t depth_ = 0;
};

// The same in one part. These functions return the exit code.
using MakeContent = std::function<absl::StatusOr<json::Content>(int version)>;
int print_json(cli::Session& session, const Given& given, const char* command,
               const MakeContent& make);

int print_squeue_json(cli::Session& session, const Given& given, const std::vector<JobRow>& rows,
                      Facts* facts);
// `rows` has one row per host and queue. Hosts are grouped as in a table with `columns`.
int print_sinfo_json(cli::Session& session, const Given& given, const std::vector<HostRow>& rows,
                     const std::vector<Column<HostRow>>& columns);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_PRINT_JSON_H_
