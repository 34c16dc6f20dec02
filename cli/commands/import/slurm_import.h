// What becomes of a Slurm cluster's configuration, for `xce import`. A queue, account, user or QOS
// with a restriction that XCE cannot enforce is imported closed. PURE.
#ifndef XCE_CLI_COMMANDS_IMPORT_SLURM_IMPORT_H_
#define XCE_CLI_COMMANDS_IMPORT_SLURM_IMPORT_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/commands/import/account_import.h"
#include "cli/commands/import/import_report.h"
#include "cli/commands/import/power_import.h"
#include "cli/commands/import/priority_import.h"
#include "cli/commands/import/worker_import.h"
#include "cli/commands/topology/imported_topology.h"
#include "frontend/text/slurm_settings.h"
#include "model/types/command.h"

namespace xce::cli {

class SlurmImport {
 public:
  struct Files {  // paths; all but `conf` may be empty
    std::string conf, gres, accounts, qos;
  };
  using ReadFile = std::function<absl::StatusOr<std::string>(const std::string& path)>;

  // ImportReport documents the argument.
  explicit SlurmImport(bool accept_wider = false) { report_.accept_wider = accept_wider; }
  SlurmImport(const SlurmImport&) = delete;
  SlurmImport& operator=(const SlurmImport&) = delete;

  // Notes the release that the Slurm commands are to imitate, such as "24.11", or "" if it is not
  // known. `source` has reported `version`.
  void take_release(const std::string& source, const std::string& version,
                    const std::string& release);
  const std::string& release() const { return release_; }
  const std::string& cluster_name() const { return cluster_name_; }

  // Reads the files and those that they include. Call it once. After an error nothing may be
  // applied, because the part that was not read may hold restrictions.
  absl::Status read(const Files& files, const ReadFile& read_file);

  const ImportReport& report() const { return report_; }
  const PriorityImport& priorities() const { return priorities_; }
  const WorkerImport& workers() const { return workers_; }

  // Whether slurm.conf has a TopologyPlugin, without which Slurm does not read topology.conf.
  bool has_topology_plugin() const { return has_topology_plugin_; }
  // Adds the topology that was read from that file, or the reason why there is none.
  void take_topology(const std::string& path, const absl::StatusOr<ImportedTopology>& imported);

  // Partitions without a PriorityTier are equal. If the cluster has one of them with priority 0, as
  // imports before 0.7 made them, the new ones get that too.
  void keep_default_tier(const std::vector<Queue>& stored);

  struct Change {
    std::string name;  // "queue normal"
    Op op;
    bool needs_earlier = false;  // it must be left out if an earlier change has failed
  };
  // In the order in which they can be made. queues, policies: names and keys of those that the
  // cluster has. They are changed, except for a QOS that the files only name.
  std::vector<Change> changes(const std::set<std::string>& queues,
                              const std::set<std::string>& policies) const;

 private:
  using Settings = std::vector<Setting>;
  using TakeLine = std::function<void(Settings)>;
  absl::Status read_conf(const std::string& path, const ReadFile& read_file, int depth,
                         const TakeLine& take_line);
  void take_conf_line(Settings settings);
  void take_partition(const Settings& own, Settings settings);
  // Returns true if the queue must be closed.
  bool complete_saved_queue(const Settings& comment, QueueSettings* queue);
  void take_nodes(Settings settings);
  void take_weight(const std::string& nodes, const std::string& text);
  void take_global(const Setting& setting);
  bool has_slurm_partitions() const;
  void take_omitted_settings();
  void take_memory_enforcement(const ReadFile& read_file);
  void report_whole_cores();
  // Applies the settings of the cluster that a partition cannot override.
  void apply_cluster_rules(const Settings& settings, QueueSettings* queue);
  bool take_several_programs(const Setting& setting);
  void take_kill_wait(const Setting& setting);
  void take_queue_default(const Setting& setting);
  void take_licenses(const std::string& text);
  std::string without_node_sets(const std::string& list) const;
  bool replaces_default_queue() const;

  ImportReport report_;
  AccessImport access_{&report_};
  AccountImport accounts_{&report_, &access_};
  PriorityImport priorities_{&report_};
  PowerImport power_{&report_};
  WorkerImport workers_{&report_};
  std::string directory_, cluster_name_;  // for the paths of Include lines
  size_t files_read_ = 0;
  Settings partition_defaults_, node_defaults_;  // of lines with the name DEFAULT
  Settings globals_;                             // the cluster's settings that have been taken
  Settings cluster_defaults_;                    // of all partitions
  struct Partition {
    std::string where;
    Settings own, defaults;
  };
  std::vector<Partition> partitions_;  // converted last: they refer to what may come later
  std::map<std::string, Settings> node_sets_;
  std::map<std::string, Settings> saved_queues_;  // their comments: see saved_queue.h
  std::multimap<std::string, std::string> nodes_by_feature_;
  std::map<std::string, QueueSettings> queues_;
  bool requeue_ = false;
  bool names_select_type_ = false, names_memory_rules_ = false;
  bool enforces_memory_ = false;
  bool has_threads_ = false;                              // a node has several CPUs per core
  bool names_requeue_ = false, names_kill_wait_ = false;  // the file does, and not only a default
  uint32_t kill_wait_s_ = 0;
  std::set<std::string> site_programs_;  // "prolog" and "epilog", once they have appeared
  std::string release_;
  std::vector<Policy> licenses_;
  std::vector<HostWeight> weights_;
  bool has_topology_plugin_ = false;
  Policy topology_;
};

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_SLURM_IMPORT_H_
