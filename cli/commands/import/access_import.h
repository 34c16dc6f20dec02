// Converts a Slurm cluster's PrivateData, and its users' AdminLevel and Coordinator. PURE.
#ifndef XCE_CLI_COMMANDS_IMPORT_ACCESS_IMPORT_H_
#define XCE_CLI_COMMANDS_IMPORT_ACCESS_IMPORT_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cli/commands/import/import_report.h"
#include "model/types/access.h"

namespace xce::cli {

class AccessImport {
 public:
  explicit AccessImport(ImportReport* report) : report_(report) {}

  void take_private_data(const Setting& setting);
  // Removes the settings about roles from a user's line of `sacctmgr dump`.
  void take_roles(const std::string& user, std::vector<Setting>* settings);

  // The entries to add to the cluster's lists.
  const AccessPolicy& policy() const { return policy_; }
  // The users by account.
  const std::map<std::string, std::set<std::string>>& coordinators() const { return coordinators_; }

 private:
  void take_admin_level(const std::string& user, const Setting& setting);

  ImportReport* const report_;
  AccessPolicy policy_;
  std::map<std::string, std::set<std::string>> coordinators_;
};

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_IMPORT_ACCESS_IMPORT_H_
