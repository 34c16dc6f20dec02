#include "cli/commands/topology/topology_file.h"

#include <vector>

#include "absl/strings/match.h"
#include "cli/commands/import/slurm_syntax.h"
#include "cli/commands/topology/ibnetdiscover.h"
#include "cli/commands/topology/slurm_topology.h"
#include "cli/commands/topology/topology_yaml.h"
#include "model/configuration/topology_check.h"

namespace xce::cli {
namespace {

absl::StatusOr<ImportedTopology> read_by_format(std::string_view text, const std::string& name) {
  if (text.find('\0') != std::string_view::npos)
    return absl::InvalidArgumentError("the file is not UTF-8 or ASCII text");
  const std::vector<ConfigLine> lines = config_lines(text, Comments::kAnywhere);
  if (lines.empty()) return absl::InvalidArgumentError("the file is empty");
  if (lines[0].text.find_first_of("-[%") == 0) return read_topology_yaml(text, name);
  if (!name.empty()) return absl::InvalidArgumentError("only topology.yaml has named topologies");
  for (const ConfigLine& line : lines)
    if (absl::StartsWith(line.text, "switchguid=")) return read_ibnetdiscover(text);
  return read_topology_conf(text);
}

}  // namespace

absl::StatusOr<ImportedTopology> read_topology_file(std::string_view text,
                                                    const std::string& name) {
  constexpr size_t kMaxMessageBytes = 500;
  absl::StatusOr<ImportedTopology> result = read_by_format(text, name);
  const std::string problem = result.ok() ? check_topology(result->topology).text()
                                          : std::string(result.status().message());
  if (result.ok() && problem.empty()) return result;
  return absl::InvalidArgumentError(problem.substr(0, kMaxMessageBytes) +
                                    (problem.size() > kMaxMessageBytes ? "..." : ""));
}

}  // namespace xce::cli
