#include "controller/service/pacer.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

namespace xce::service {

void Pacer::take(std::vector<Inbound> batch) {
  if (!replica_->is_applying() && held_.empty() && batch.size() <= kMaxInboundPerTurn)
    return service_->take(std::move(batch));
  // Other controllers need only the replica.
  const auto is_client = [](const Inbound& one) {
    return !std::holds_alternative<PeerConnection>(one);
  };
  if (!std::all_of(batch.begin(), batch.end(), is_client)) {
    const auto peers = std::stable_partition(batch.begin(), batch.end(), is_client);
    service_->take({std::make_move_iterator(peers), std::make_move_iterator(batch.end())});
    batch.erase(peers, batch.end());
  }
  if (!batch.empty()) held_.push_back(std::move(batch));
}

std::vector<Inbound> Pacer::next_batch() {
  std::vector<Inbound> batch;
  batch.reserve(kMaxInboundPerTurn);
  while (!held_.empty() && batch.size() < kMaxInboundPerTurn) {
    batch.push_back(std::move(held_.front()[passed_]));
    if (++passed_ < held_.front().size()) continue;
    held_.pop_front();
    passed_ = 0;
  }
  return batch;
}

bool Pacer::turn() {
  if (replica_->is_applying()) return false;
  if (!held_.empty()) service_->take(next_batch());
  const bool has_more = service_->turn() || !held_.empty();
  if (!is_tick_due_) return has_more;
  tick();
  return true;
}

void Pacer::tick() {
  is_tick_due_ = replica_->is_applying();
  if (!is_tick_due_) service_->tick();
}

}  // namespace xce::service
