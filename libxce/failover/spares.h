// The spare connections of a worker in a large cluster: one idle, authenticated connection to each
// standby, so that a failover needs no TLS handshake. PURE: the caller gives the time.
//
// This class is the table and the schedule. The engine (engine.h) opens, uses and closes the
// connections. Each missing spare is dialed after a random delay that grows with the cluster, so a
// standby that has just started gets its handshakes at a rate that it can sustain.
#ifndef XCE_LIBXCE_FAILOVER_SPARES_H_
#define XCE_LIBXCE_FAILOVER_SPARES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "libxce/failover/address.h"

namespace xce::client {

using ConnectionId = uint64_t;  // numbered by the engine; 0: none

class Spares {
 public:
  struct Due {
    std::vector<Address> dial;  // the caller reports each with dialed()
    std::vector<ConnectionId> ping, timed_out;
  };

  // `random` returns numbers in [0, 1).
  explicit Spares(std::function<double()> random) : random_(std::move(random)) {}

  // Sets the addresses to keep a connection to, and restarts the delays of those that have none.
  // Returns the connections to other addresses, which the caller closes.
  std::vector<ConnectionId> set_standbys(const std::vector<Address>& addresses, int64_t spread_ms,
                                         int64_t now_ms);
  // Returns the work that is due, and schedules the next. Addresses that lead to the node
  // `primary_node`, or to a node that has a spare, are not dialed again.
  Due take_due(uint64_t primary_node, int64_t now_ms);
  // When to call take_due() next; INT64_MAX: never.
  int64_t next_due_ms() const;

  void dialed(const Address& address, ConnectionId id);
  // Records that node `node` has answered a hello on this connection, which need not be a spare
  // yet. Returns false if it is not needed: the address is not listed, or the node is connected.
  bool keep(const Address& address, ConnectionId id, uint64_t node, uint64_t primary_node,
            int64_t now_ms);
  // Forgets a connection, if it is a spare. If the controller `refused` it, the next attempt waits
  // much longer, because it would cost a handshake and probably fail again.
  void remove(ConnectionId id, bool refused, int64_t now_ms);

  // Null if that connection is not a spare.
  const Address* address_of(ConnectionId id) const;
  // The spare to that address, if it has answered a hello; otherwise 0.
  ConnectionId ready_to(const Address& address) const;
  size_t ready() const;

 private:
  struct Spare {
    Address address;
    ConnectionId id = 0;
    bool ready = false;
    uint64_t node = 0;   // that last answered at this address; 0: unknown
    int64_t due_ms = 0;  // to dial, to give up dialing, or to ping
  };

  bool is_redundant(const Spare& spare, uint64_t primary_node) const;
  int64_t dial_delay_ms() const;

  std::function<double()> random_;
  int64_t spread_ms_ = 0;
  std::vector<Spare> spares_;
};

}  // namespace xce::client

#endif  // XCE_LIBXCE_FAILOVER_SPARES_H_
