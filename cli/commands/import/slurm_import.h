// What becomes of a Slurm cluster's configuration, for `xce import`. PURE.
#ifndef XCE_CLI_COMMANDS_IMPORT_SLURM_IMPORT_H_
#define XCE_CLI_COMMANDS_IMPORT_SLURM_IMPORT_H_

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "frontend/text/slurm_settings.h"
#include "libxce/model/command.h"

namespace xce::cli {

class SlurmImport {
 public:
  enum Fate {
    kMade,     // by a change of the cluster
    kByHand,   // a flag of a daemon, or a line of xce.toml
    kMissing,  // XCE has nothing like it
  };
  struct Row {
    Fate fate;
    std::string where;  // "slurm.conf:12"
    std::string slurm;  // "PartitionName=normal MaxTime=60"
    std::string xce;    // "queue normal", or what to do
  };

  // `name` is what rows call the file.
  void read_conf(const std::string& name, std::string_view text);      // slurm.conf
  void read_gres(const std::string& name, std::string_view text);      // gres.conf
  void read_accounts(const std::string& name, std::string_view text);  // of `sacctmgr dump`

  const std::vector<Row>& rows() const { return rows_; }

  struct Change {
    std::string name;  // "queue normal"
    Op op;
  };
  // In the order in which they can be made. queues, policies: names and keys of those that the
  // cluster has; they are changed, and qualities of service stay as they are.
  std::vector<Change> changes(const std::set<std::string>& queues,
                              const std::set<std::string>& policies) const;

 private:
  using Settings = std::vector<Setting>;
  void add(Fate fate, const std::string& slurm, std::string xce);
  void take_partition(Settings settings);
  void take_nodes(Settings settings);
  void take_global(const Setting& setting);
  void take_licenses(const std::string& text);
  void take_account(const std::string& kind, const Settings& settings);

  std::vector<Row> rows_;
  std::string where_;                            // the line that is being read
  Settings partition_defaults_, node_defaults_;  // of lines with the name DEFAULT
  std::map<std::string, QueueSettings> queues_;
  uint32_t memory_per_cpu_mb_ = 0;  // of queues that have none of their own
  std::vector<Policy> licenses_, accounts_;
  std::set<std::string> qos_;  // that accounts name
  std::string parent_;         // account of the lines that follow
};

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_SLURM_IMPORT_H_
