// Converts Slurm's power saving into pools with the provider `scripts`. PURE.
#ifndef XCE_CLI_COMMANDS_IMPORT_POWER_IMPORT_H_
#define XCE_CLI_COMMANDS_IMPORT_POWER_IMPORT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/commands/import/import_report.h"
#include "model/types/host_names.h"
#include "model/types/pool.h"

namespace xce::cli {

class PowerImport {
 public:
  using Settings = std::vector<Setting>;
  using ExpandNodeSets = std::function<std::string(const std::string& list)>;

  explicit PowerImport(ImportReport* report) : report_(report) {}

  // These two return false if the setting is about something else.
  bool take_global(const Setting& setting);
  bool take_of_partition(const std::string& partition, const Setting& setting);
  // `settings` includes the defaults.
  void take_nodes(const std::string& names, const Settings& settings);
  // An empty list means all nodes.
  void take_partition(const std::string& partition, const std::string& nodes);
  // Makes the pools and reports all settings. Call it once, after the others.
  void finish(const ExpandNodeSets& expand_node_sets);

  const std::vector<Pool>& pools() const { return pools_; }

 private:
  struct Line {
    Setting setting;
    std::string where;
    std::string partition;  // "": of the cluster
  };
  struct NodeLine {
    std::string names, where;
    Settings settings;
  };
  struct Times {  // Slurm's defaults
    uint32_t suspend_s = UINT32_MAX, resume_timeout_s = 60, suspend_timeout_s = 30;
  };
  struct Node {
    std::string name;
    int64_t weight = 0;
  };
  struct Group {
    Pool pool;
    std::string where;
    std::vector<Node> nodes;
  };
  struct KeptNodes {  // "n[1-8]:2" in SuspendExcNodes
    HostNames names;
    uint32_t count = 0;
  };

  const Line* find(const char* key, const std::string& partition = "") const;
  std::string program(const char* key) const;
  void report(const Line& line, ImportReport::Fate fate, const std::string& xce);
  // Returns why the line is invalid, or "".
  std::string read_line(const Line& line, const ExpandNodeSets& expand_node_sets);
  std::string read_excluded_nodes(const std::string& text, const ExpandNodeSets& expand_node_sets);
  bool is_in_partition(const std::string& node, const std::string& partition) const;
  bool is_excluded(const std::string& node) const;
  Times times_of(const std::string& node) const;
  Pool pool_for(Pool shape, const Times& times) const;
  void group_nodes(const NodeLine& line);
  void add_spares();
  void add_pool(Group group);

  ImportReport* const report_;
  std::vector<Line> lines_;
  std::vector<NodeLine> node_lines_;
  std::map<std::string, std::optional<HostNames>> partitions_;  // nullopt: all nodes
  std::vector<HostNames> excluded_nodes_;
  std::vector<std::string> excluded_partitions_;
  std::vector<KeptNodes> kept_;
  std::set<std::string> seen_nodes_;
  std::vector<Group> groups_;
  std::map<uint64_t, size_t> group_by_hash_;  // of the pool's settings
  std::vector<Pool> pools_;
};

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_POWER_IMPORT_H_
