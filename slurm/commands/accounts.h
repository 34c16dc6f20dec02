// What sacctmgr is asked about accounts, their users and qualities of service, and the changes that
// follow. No I/O.
#ifndef XCE_SLURM_COMMANDS_ACCOUNTS_H_
#define XCE_SLURM_COMMANDS_ACCOUNTS_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/text/slurm_settings.h"
#include "model/accounting/inheritance.h"
#include "model/types/access.h"
#include "model/types/policy.h"

namespace xce::slurm {

struct AccountEntity {
  enum Kind { kUser, kAccount, kAssociation, kQos, kCluster, kCoordinator } kind;
  const char* name;
  const char* title;  // "User(s)"
};

// A cluster's accounts, users and QOS. The QOS "normal" is always among them, as it is in Slurm.
class AccountTable {
 public:
  explicit AccountTable(const std::vector<Policy>& all);

  const std::map<std::string, Policy>& all() const { return all_; }  // by key_of
  // Whether the cluster itself has this record.
  bool is_stored(const std::string& key) const;
  // The association, which need not be stored, followed by the accounts above it.
  AccountChain chain(const Association& of) const;
  // The QOS that the chain allows, sorted. Without a list, that is all of them.
  std::vector<std::string> usable_qos(const AccountChain& chain) const;
  std::string default_account(const std::string& user) const;

 private:
  std::map<std::string, Policy> all_;
  std::map<std::string, std::string> default_accounts_;
  bool normal_is_stored_ = true;
};

struct AccountRequest {
  // "user ann where account=lab set maxjobs=5 format=account,qos".
  static absl::StatusOr<AccountRequest> of(const std::vector<std::string>& words);

  // Spells the names of accounts and QOS as the cluster stores them.
  void use_stored_names(const std::vector<Policy>& all);

  // Whether the record meets the conditions. InvalidArgument: one of them is unknown.
  absl::StatusOr<bool> selects(const Policy& policy, const AccountTable& table) const;

  const AccountEntity* entity = nullptr;
  std::vector<std::string> names, users, accounts;  // any of them, if there are some
  std::vector<cli::Setting> conditions;             // all others; `add` takes them as settings
  std::vector<cli::Setting> settings;               // those after "set"
  // Words that cannot select as they are. A change refuses them.
  std::string empty_selector;    // "name=", as from an unset variable; it selects nothing
  std::string foreign_selector;  // "account=lab" for a QOS
  std::vector<std::string> clusters;
  std::string format;
  bool associations = false;     // WithAssoc
  bool own_limits_only = false;  // WOPLimits
  bool reset_usage = false;      // RawUsage=0
  bool coordinators = false;     // WithCoord
  // AdminLevel as a condition, which `add` takes as a setting, and after "set".
  std::optional<SiteRole> admin_level, new_admin_level;
  AccessPolicy access;  // the cluster's, which the caller fills in
};

enum class AccountChange { kAdd, kModify, kRemove };
// The records as they are to be, in the order in which they can be written; of a removal those that
// go. InvalidArgument: a setting is wrong, or too little is said. `warnings` gets what the request
// says and the records do not keep.
absl::StatusOr<std::vector<Policy>> changed(const AccountRequest& request, AccountChange change,
                                            const std::vector<Policy>& all,
                                            std::vector<std::string>* warnings = nullptr);
// Whether one of those records goes. One that loses only some of its partitions is written instead.
bool is_removed(const AccountRequest& request, AccountChange change, const Policy& record);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_ACCOUNTS_H_
