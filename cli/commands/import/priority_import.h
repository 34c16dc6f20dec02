// Converts the settings of slurm.conf about priorities, backfill and preemption. PURE.
#ifndef XCE_CLI_COMMANDS_IMPORT_PRIORITY_IMPORT_H_
#define XCE_CLI_COMMANDS_IMPORT_PRIORITY_IMPORT_H_

#include <cstdint>
#include <string>
#include <vector>

#include "cli/commands/import/import_report.h"
#include "model/configuration/scheduling.h"

namespace xce::cli {

class PriorityImport {
 public:
  explicit PriorityImport(ImportReport* report) : report_(report) {}

  // Returns false if the setting is about something else.
  bool take(const Setting& setting);
  // Reports the settings, whose meanings depend on each other. Call it once, after the last take().
  void finish();

  // The following are valid after finish().
  bool preempts_by_qos() const { return by_qos_; }
  bool preempts_by_queue() const { return by_queue_; }  // those without a PreemptMode of their own
  bool weighs_queues() const { return scheduling_.priority_weight_queue != 0; }
  uint32_t min_run_s() const { return min_run_s_; }  // PreemptExemptTime
  // The cluster's settings after the import. It keeps those that slurm.conf cannot have.
  Scheduling applied_to(const Scheduling& stored) const;

 private:
  struct Line {
    Setting setting;
    std::string where;
  };
  std::string value_of(const char* key) const;
  void convert_priority(const Setting& setting);
  void convert_type(const Setting& setting);
  void convert_preemption(const Setting& setting);

  ImportReport* const report_;
  std::vector<Line> lines_;
  Scheduling scheduling_ = default_scheduling();
  bool by_qos_ = false, by_queue_ = false;
  uint32_t min_run_s_ = 0;
};

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_PRIORITY_IMPORT_H_
