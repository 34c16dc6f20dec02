// The settings with which each worker offers what Slurm gave its node. Detection is not enough,
// because sites keep CPUs, memory and GPUs out of Slurm, and give GPUs their own types. PURE.
#ifndef XCE_CLI_COMMANDS_IMPORT_WORKER_IMPORT_H_
#define XCE_CLI_COMMANDS_IMPORT_WORKER_IMPORT_H_

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/commands/import/import_report.h"

namespace xce::cli {

inline constexpr size_t kMaxImportedWorkers = 100'000;

class WorkerImport {
 public:
  explicit WorkerImport(ImportReport* report) : report_(report) {}

  // A NodeName line with its defaults. `line` is for the report.
  void take_nodes(const std::string& nodes, const std::string& line,
                  const std::vector<Setting>& settings);
  // A line of gres.conf.
  void take_gres(const std::string& line, const std::vector<Setting>& settings);

  // The [worker] table of xce.toml, by host. InvalidArgument: a list of nodes is invalid or too long.
  absl::StatusOr<std::map<std::string, std::string>> tables() const;

 private:
  struct Nodes {
    std::string names;
    std::vector<Setting> settings;  // of the worker
  };
  struct GpuFiles {
    std::string nodes;  // empty: all
    std::string files;
  };

  ImportReport* const report_;
  std::vector<Nodes> nodes_;
  std::vector<GpuFiles> gpu_files_;
};

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_WORKER_IMPORT_H_
