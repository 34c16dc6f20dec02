// What sacctmgr is asked about accounts, their users and qualities of service, and what follows.
// Values alone.
#ifndef XCE_SLURM_COMMANDS_ACCOUNTS_H_
#define XCE_SLURM_COMMANDS_ACCOUNTS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/text/slurm_settings.h"
#include "libxce/model/policy.h"
#include "slurm/submit/options.h"

namespace xce::slurm {

struct AccountEntity {
  enum Kind { kUser, kAccount, kAssociation, kQos, kCluster } kind;
  const char* name;
  const char* title;   // "User(s)"
  const char* format;  // unless another one is given
};

struct AccountRequest {
  // "user ann where account=lab set maxjobs=5 format=account,qos".
  static absl::StatusOr<AccountRequest> of(const std::vector<std::string>& words);

  const AccountEntity* entity = nullptr;
  std::vector<std::string> names, users, accounts;  // any of them, if there are some
  std::vector<cli::Setting> settings;               // to be made
  std::string format;
  bool associations = false;  // of users
};

// The table of what the request is about. InvalidArgument: it names what is not there.
absl::StatusOr<std::string> shown(const AccountRequest& request, const Given& given,
                                  const std::vector<Policy>& all);

enum class AccountChange { kAdd, kModify, kRemove };
// The records as they are to be, in the order in which they can be written; of a removal those that
// go. InvalidArgument: a setting is wrong, or too little is said.
absl::StatusOr<std::vector<Policy>> changed(const AccountRequest& request, AccountChange change,
                                            const std::vector<Policy>& all);

}  // namespace xce::slurm

#endif  // XCE_SLURM_COMMANDS_ACCOUNTS_H_
