// Divides the resources of hosts into the parts of model/report/tallies.h. Hosts with the same pool
// and queues share their tallies, so the book's size does not depend on the number of hosts. PURE.
#ifndef XCE_CONTROLLER_STATE_LEDGER_HOST_CAPACITY_H_
#define XCE_CONTROLLER_STATE_LEDGER_HOST_CAPACITY_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/ledger/books.h"
#include "model/accounting/budget.h"
#include "model/types/host.h"
#include "model/types/host_names.h"

namespace xce::state {

// Remembers what each host counts for, so that an entry costs only as much as the hosts that it
// changes. It is derived from the tables, and is empty after a snapshot has been loaded.
class HostCapacity {
 public:
  HostCapacity() = default;
  // Counts no host yet.
  explicit HostCapacity(const std::map<std::string, Queue>& queues);
  HostCapacity(HostCapacity&&) = default;  // a copy would point into the original
  HostCapacity& operator=(HostCapacity&&) = default;

  // Whether it was made from a queue with these hosts and billing weights.
  bool knows(const Queue& queue) const;
  bool is_blank() const { return is_blank_; }

  // Takes the reservations that are in force. Count all hosts again afterwards.
  void set_reservations(const std::map<std::string, Reservation>& reservations, int64_t now_ms);
  // Whether none of them has begun or ended since.
  bool has_reservations_of(int64_t now_ms) const {
    return now_ms >= reserved_since_ms_ && now_ms < reserved_until_ms_;
  }

  // exclusive: one job has the host for itself.
  void count(const Host& host, bool exclusive);
  void forget(const std::string& host);
  // The changes of the rates since the last call.
  CapacityRates take_changes();

 private:
  struct QueueHosts {
    std::string hosts_text, weights_text;
    HostNames hosts;
    BillingWeights weights;
  };
  using Group = std::pair<std::string, std::string>;  // a pool, and queues with commas
  using Slices = std::vector<std::pair<std::string, CapacityParts>>;  // by resource
  struct Prices {
    std::vector<const BillingWeights*> of_queues;  // all different
  };
  using Groups = std::map<Group, Prices>;
  struct Share {
    const Groups::value_type* group = nullptr;
    Slices slices;
  };

  const Groups::value_type* group_of(const Host& host);
  Slices slices_of(const Host& host, bool exclusive, const Prices& prices) const;
  void add_changes(const Share& share, bool subtracts);

  bool is_blank_ = true;
  std::map<std::string, QueueHosts> queues_;
  std::vector<Reservation> in_force_;
  int64_t reserved_since_ms_ = 0, reserved_until_ms_ = 0;
  Groups groups_;
  std::map<std::string, Share> shares_;  // by host
  std::map<const Group*, std::map<std::string, CapacityParts>> changes_;
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_LEDGER_HOST_CAPACITY_H_
