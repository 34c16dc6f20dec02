// Reads the configuration: the queues, accounts, QOS, licenses, limits and reservations. PURE.
#ifndef XCE_CONTROLLER_STATE_QUERIES_CONFIG_READ_H_
#define XCE_CONTROLLER_STATE_QUERIES_CONFIG_READ_H_

#include <cstdint>
#include <string>

#include "absl/container/btree_map.h"
#include "controller/state/tables/tables.h"
#include "model/types/reply.h"

namespace xce::state {

// Changes when a setting changes, but not when jobs come and go. Never 0. Visits every record.
uint64_t config_digest(const Tables& tables);

// The policies' part of that digest, kept up to date so that a read need not visit them. Derived.
class PolicyHashes {
 public:
  // Call after each entry.
  void update(const ApplyContext& context);
  // Hashes all policies, unless that has been done.
  void fill(const Tables& tables);

  uint64_t sum() const { return sum_; }
  size_t records() const { return hashes_.size(); }

 private:
  void update(const Tables& tables, const std::string& key);

  absl::btree_map<std::string, uint64_t> hashes_;  // by key; without the topology
  uint64_t sum_ = 0;
  bool is_filled_ = false;
};

// See State::configuration().
ConfigPage read_configuration(const Tables& tables, PolicyHashes* hashes, const std::string& after,
                              std::string* next_after);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_QUERIES_CONFIG_READ_H_
