// The table of accounts, their users, qualities of service, licenses, pools and the topology. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_POLICY_TABLE_H_
#define XCE_CONTROLLER_STATE_TABLES_POLICY_TABLE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>  // pure: never iterated
#include <utility>
#include <vector>

#include "model/types/command.h"

namespace xce::state {

// key_of() for the record with these names.
std::string key_named(PolicyKind kind, const std::string& name, const std::string& user = "");

class PolicyTable {
 public:
  const std::map<std::string, Policy>& all() const { return all_; }  // by key_of
  Policy* find(const std::string& key);
  const Policy* find(const std::string& key) const;
  // Null: there is none.
  const Association* account(const std::string& name) const;
  const Association* member(const std::string& account, const std::string& user) const;
  const Qos* qos(const std::string& name) const;
  const License* license(const std::string& name) const;
  const Pool* pool(const std::string& name) const;
  std::vector<const Pool*> pools() const;  // by name
  // The names that the pool's hosts may have. The pool must exist.
  const std::set<std::string>& hosts_of_pool(const std::string& name) const {
    return pool_hosts_.at(name);
  }
  // The pool that may have a host of this name, or null.
  const Pool* pool_of_host(const std::string& host) const;
  // Changes whenever an account is added, moved or removed. Never 0.
  uint64_t account_tree() const { return account_tree_; }
  const Topology& topology() const { return topology_; }  // empty if there is none
  // The location that the topology gives to the host, or "".
  std::string_view rack_of(const std::string& host) const;
  // Of a user's jobs that name none; "": he has none.
  std::string default_account(const std::string& user) const;
  bool has(PolicyKind kind) const { return counts_[static_cast<size_t>(kind)] > 0; }

  // Names of accounts, sorted.
  std::vector<std::string> accounts_of(const std::string& user) const;
  std::vector<std::string> sub_accounts_of(const std::string& account) const;
  std::vector<std::string> coordinated_by(const std::string& user_or_group) const;
  bool has_coordinators() const { return !coordinators_.empty(); }
  bool has_coordinating_groups() const;
  // Rises whenever an account or a user in one is stored or removed. Not replicated.
  uint64_t association_changes() const { return association_changes_; }

  // A job that starts takes its licences (1), and gives them back at its end (-1).
  void use_licenses(const JobSpec& spec, int sign);
  bool licenses_free(const JobSpec& spec) const;

  // In the place of the one there. Calls `on_host` for each host of a pool or topology.
  Policy& put(Policy policy, const std::function<void()>& on_host = {});
  void remove(const std::string& key);

 private:
  template <typename Value>
  using ByHost = std::unordered_map<std::string, Value>;  // pure: never iterated

  using AccountIndex = std::set<std::pair<std::string, std::string>>;  // a name and an account

  void index_topology(Rare<Topology> topology, const std::function<void()>& on_host);
  void index_association(const Association& of, bool add);
  static std::vector<std::string> accounts_in(const AccountIndex& index, const std::string& name);

  std::map<std::string, Policy> all_;
  std::map<std::string, std::string> defaults_;  // of users
  std::map<std::string, uint64_t> used_;         // licences, also of those that are not told of
  // Of each kind.
  std::array<size_t, static_cast<size_t>(PolicyKind::kScheduling) + 1> counts_{};
  Rare<Topology> topology_;
  ByHost<size_t> racks_;  // the position in topology_->racks
  std::map<std::string, std::set<std::string>> pool_hosts_;
  ByHost<const Policy*> pools_of_hosts_;
  uint64_t account_tree_ = 1;
  AccountIndex members_, children_, coordinators_;
  uint64_t association_changes_ = 0;
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_POLICY_TABLE_H_
