// Converts a Slurm cluster's accounts, users and QOS. PURE.
#ifndef XCE_CLI_COMMANDS_IMPORT_ACCOUNT_IMPORT_H_
#define XCE_CLI_COMMANDS_IMPORT_ACCOUNT_IMPORT_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "cli/commands/import/access_import.h"
#include "cli/commands/import/import_report.h"
#include "model/accounting/inheritance.h"
#include "model/types/policy.h"

namespace xce::cli {

class AccountImport {
 public:
  AccountImport(ImportReport* report, AccessImport* access);

  // What slurm.conf says: whether QOS preempt each other, and PreemptExemptTime. Call it first.
  void set_preemption(bool by_qos, uint32_t min_run_s) {
    preempts_by_qos_ = by_qos;
    min_run_s_ = by_qos ? min_run_s : 0;
  }

  // `name` is what the report calls the file. InvalidArgument names a line that cannot be read.
  absl::Status read_dump(const std::string& name, std::string_view text);  // `sacctmgr dump`
  absl::Status read_qos(const std::string& name, std::string_view text);   // `sacctmgr -P show qos`

  bool defines_qos(const std::string& name) const { return qos_.count(name) != 0; }
  std::vector<Policy> defined_qos() const;
  // Those that accounts or other QOS name, and whose limits are not known.
  std::vector<Policy> undefined_qos() const;
  // Parents come before their children.
  std::vector<Policy> associations() const;

 private:
  using Settings = std::vector<Setting>;
  void take_qos(const std::string& name, const Settings& settings);
  void take_association(Association of, const Settings& settings);
  void add_coordinators();
  AccountChain chain(const Association& of) const;
  void merge(const Association& other, Association* to);

  ImportReport* const report_;
  AccessImport* const access_;
  bool preempts_by_qos_ = false;
  uint32_t min_run_s_ = 0;
  std::map<std::string, Qos> qos_;
  std::map<std::string, Policy> records_;  // by key_of; the cluster's settings are account "root"
  std::vector<std::string> order_;         // their keys, but for that one
};

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_ACCOUNT_IMPORT_H_
