// A spare connection closes when the certificate of either end expires, when the worker's
// certificate is revoked, or when the worker's TLS files change.
#include "libxce/failover/spares.h"

#include <algorithm>

#include "absl/algorithm/container.h"

namespace xce::client {
namespace {

constexpr int64_t kMinSpareSpreadMs = 1000;
constexpr int64_t kSpareDialTimeoutMs = 10'000;
// A ping finds the connections to a machine that has rebooted without closing them.
constexpr int64_t kSparePingMs = 60'000;
constexpr int64_t kRefusedDelayFactor = 10;

}  // namespace

std::vector<ConnectionId> Spares::set_standbys(const std::vector<Address>& addresses,
                                               int64_t spread_ms, int64_t now_ms) {
  spread_ms_ = spread_ms;
  std::vector<ConnectionId> unwanted;
  for (Spare& spare : std::exchange(spares_, {})) {
    if (absl::c_linear_search(addresses, spare.address))
      spares_.push_back(std::move(spare));
    else if (spare.id != 0)
      unwanted.push_back(spare.id);
  }
  for (const Address& address : addresses)
    if (absl::c_none_of(spares_, [&](const Spare& spare) { return spare.address == address; }))
      spares_.push_back({address});
  for (Spare& spare : spares_)
    if (spare.id == 0) spare.due_ms = now_ms + dial_delay_ms();
  return unwanted;
}

Spares::Due Spares::take_due(uint64_t primary_node, int64_t now_ms) {
  Due due;
  for (Spare& spare : spares_) {
    if (spare.due_ms > now_ms) continue;
    if (spare.ready) {
      due.ping.push_back(spare.id);
      spare.due_ms = now_ms + kSparePingMs;
    } else if (spare.id != 0) {
      due.timed_out.push_back(std::exchange(spare.id, 0));
      spare.due_ms = now_ms + dial_delay_ms();
    } else if (is_redundant(spare, primary_node)) {
      spare.due_ms = now_ms + dial_delay_ms();
    } else {
      due.dial.push_back(spare.address);
      spare.due_ms = now_ms + kSpareDialTimeoutMs;
    }
  }
  return due;
}

int64_t Spares::next_due_ms() const {
  int64_t next_ms = INT64_MAX;
  for (const Spare& spare : spares_) next_ms = std::min(next_ms, spare.due_ms);
  return next_ms;
}

void Spares::dialed(const Address& address, ConnectionId id) {
  for (Spare& spare : spares_)
    if (spare.address == address) spare.id = id;
}

bool Spares::keep(const Address& address, ConnectionId id, uint64_t node, uint64_t primary_node,
                  int64_t now_ms) {
  const auto spare =
      absl::c_find_if(spares_, [&](const Spare& each) { return each.address == address; });
  if (spare == spares_.end() || (spare->id != 0 && spare->id != id)) return false;
  spare->node = node;
  if (is_redundant(*spare, primary_node)) return false;
  spare->id = id;
  spare->ready = true;
  spare->due_ms = now_ms + kSparePingMs;
  return true;
}

void Spares::remove(ConnectionId id, bool refused, int64_t now_ms) {
  for (Spare& spare : spares_) {
    if (spare.id != id) continue;
    spare.id = 0;
    spare.ready = false;
    spare.due_ms = now_ms + dial_delay_ms() * (refused ? kRefusedDelayFactor : 1);
  }
}

const Address* Spares::address_of(ConnectionId id) const {
  for (const Spare& spare : spares_)
    if (spare.id == id) return &spare.address;
  return nullptr;
}

ConnectionId Spares::ready_to(const Address& address) const {
  for (const Spare& spare : spares_)
    if (spare.ready && spare.address == address) return spare.id;
  return 0;
}

size_t Spares::ready() const {
  return absl::c_count_if(spares_, [](const Spare& spare) { return spare.ready; });
}

// A controller can have two addresses: one in the worker's settings, and one that it advertises.
bool Spares::is_redundant(const Spare& spare, uint64_t primary_node) const {
  const auto same_node = [&spare](const Spare& other) {
    return &other != &spare && other.ready && other.node == spare.node;
  };
  return spare.node != 0 && (spare.node == primary_node || absl::c_any_of(spares_, same_node));
}

// The first half spread is left to the workers that are still joining.
int64_t Spares::dial_delay_ms() const {
  const auto spread_ms = static_cast<double>(std::max(spread_ms_, kMinSpareSpreadMs));
  return static_cast<int64_t>((0.5 + 3 * random_()) * spread_ms);
}

}  // namespace xce::client
