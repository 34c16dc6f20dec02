// The table of accounts, their users, qualities of service, licenses, pools and the topology. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_POLICY_TABLE_H_
#define XCE_CONTROLLER_STATE_TABLES_POLICY_TABLE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "libxce/model/command.h"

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
  const Topology& topology() const { return topology_; }  // empty if there is none
  // The location that the topology gives to the host, or "".
  std::string_view rack_of(const std::string& host) const;
  // Of a user's jobs that name none; "": he has none.
  std::string default_account(const std::string& user) const;
  bool has(PolicyKind kind) const { return counts_[static_cast<size_t>(kind)] > 0; }

  // A job that starts takes its licences (1), and gives them back at its end (-1).
  void use_licenses(const JobSpec& spec, int sign);
  bool licenses_free(const JobSpec& spec) const;

  Policy& put(Policy policy);  // in the place of the one there
  void remove(const std::string& key);

 private:
  void index_topology(Rare<Topology> topology);

  std::map<std::string, Policy> all_;
  std::map<std::string, std::string> defaults_;  // of users
  std::map<std::string, uint64_t> used_;         // licences, also of those that are not told of
  std::array<size_t, 5> counts_{};               // of each kind
  Rare<Topology> topology_;
  std::map<std::string, size_t> racks_;  // by host: the position in topology_->racks
  std::map<std::string, std::set<std::string>> pool_hosts_;
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_POLICY_TABLE_H_
