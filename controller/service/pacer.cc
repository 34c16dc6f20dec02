#include "controller/service/pacer.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>
#include <variant>

namespace xce::service {

// Requests are always held until the next turn, because a long entry may begin before it.
void Pacer::take(std::vector<Inbound> batch) {
  // Other controllers need only the replica.
  const auto is_client = [](const Inbound& one) {
    return !std::holds_alternative<PeerConnection>(one);
  };
  if (!std::all_of(batch.begin(), batch.end(), is_client)) {
    const auto peers = std::stable_partition(batch.begin(), batch.end(), is_client);
    service_->take({std::make_move_iterator(peers), std::make_move_iterator(batch.end())});
    batch.erase(peers, batch.end());
  }
  if (batch.empty()) return;
  held_.push_back(std::move(batch));
  ++unsifted_;
}

void Pacer::answer_liveness_checks() {
  const auto answer = [this](const Inbound& one) {
    const auto* const request = std::get_if<Request>(&one);
    return request != nullptr && service_->answer_liveness_check(*request);
  };
  for (size_t i = held_.size() - std::exchange(unsifted_, 0); i < held_.size();) {
    std::vector<Inbound>& batch = held_[i];
    const auto first = batch.begin() + static_cast<ptrdiff_t>(i == 0 ? passed_ : 0);
    batch.erase(std::remove_if(first, batch.end(), answer), batch.end());
    if (batch.size() > (i == 0 ? passed_ : 0)) {
      ++i;
      continue;
    }
    held_.erase(held_.begin() + static_cast<ptrdiff_t>(i));
    if (i == 0) passed_ = 0;
  }
}

std::vector<Inbound> Pacer::next_batch() {
  std::vector<Inbound> batch;
  if (passed_ == 0 && held_.front().size() <= kMaxInboundPerTurn) {
    batch = std::move(held_.front());
    held_.pop_front();
  }
  while (!held_.empty() && batch.size() < kMaxInboundPerTurn) {
    batch.push_back(std::move(held_.front()[passed_]));
    if (++passed_ < held_.front().size()) continue;
    held_.pop_front();
    passed_ = 0;
  }
  unsifted_ = std::min(unsifted_, held_.size());
  return batch;
}

bool Pacer::turn() {
  if (replica_->is_applying()) {
    answer_liveness_checks();
    return false;
  }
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
