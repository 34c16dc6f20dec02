// Who has which role, and who may see what, as the manual describes it. The checks of a role run use
// this instead of the controllers' own code.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_RIGHTS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_RIGHTS_H_

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/types/span.h"
#include "model/types/command.h"

namespace xce::sim {

// Everybody who may get a role, and the accounts that coordinators change, parents first.
inline constexpr const char* kPeople[] = {"ann", "bob", "carol", "dan", "eve"};
inline constexpr const char* kDelegatedAccounts[] = {"uni", "dept", "arts", "team", "crew", "pair"};
bool is_delegated_account(const std::string& account);

const char* role_name(SiteRole role);

struct Subject {
  explicit Subject(const std::string& name);

  std::string user;
  std::set<std::string> holders;  // the entries of a list of role holders that stand for the user
};

// The site's settings from one log entry on.
struct Rights {
  using Key = std::pair<std::string, std::string>;  // account and user

  const Association* find(const std::string& account, const std::string& user = "") const;
  // The account's record, and then those above it.
  std::vector<const Association*> path_of(const std::string& account) const;
  // The highest account on that path that the subject coordinates, or null.
  const Association* top_of(const Subject& subject, const std::string& account) const;
  std::string default_account_of(const std::string& user) const;
  SiteRole role_of(const Subject& subject) const;

  bool sees_job(const Subject& subject, const std::string& owner, const std::string& account) const;
  bool sees_account(const Subject& subject, const Key& record) const;
  bool sees_usage(const Subject& subject, const Key& record) const;

  Index since = 0;
  std::set<std::string> administrators, operators, private_data;
  std::map<Key, Association> records;
};

// The part of the history, which is ordered by index, that applied after any of these entries.
absl::Span<const Rights> rights_between(const std::vector<Rights>& history, Index first,
                                        Index last);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_RIGHTS_H_
