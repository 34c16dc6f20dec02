#include "controller/consensus/peers/outbox.h"

#include <algorithm>
#include <utility>

namespace xce::consensus {
namespace {

constexpr size_t kMaxHeldBytes = size_t{32} << 20;
constexpr size_t kMaxDeferredBytes = size_t{256} << 10;  // per peer

}  // namespace

void Outbox::send(uint64_t to, std::string frame) {
  if (net_ == nullptr) return;
  if (const auto before = deferred_.extract(to)) frame = std::move(before.mapped()) + frame;
  if (wanted_ticket_ <= durable_ticket_) {
    net_->send(to, std::move(frame));
  } else if (held_bytes_ + frame.size() <= kMaxHeldBytes) {
    held_bytes_ += frame.size();
    held_.push_back({wanted_ticket_, to, std::move(frame)});
  }
}

void Outbox::defer(uint64_t to, std::string frame) {
  std::string& frames = deferred_[to];
  if (frames.size() + frame.size() > kMaxDeferredBytes) return send(to, std::move(frame));
  frames += frame;
}

void Outbox::send_deferred() {
  for (auto& [to, frames] : std::exchange(deferred_, {})) send(to, std::move(frames));
}

void Outbox::on_durable(uint64_t ticket) {
  durable_ticket_ = std::max(durable_ticket_, ticket);
  while (!held_.empty() && held_.front().ticket <= durable_ticket_) {
    held_bytes_ -= held_.front().frame.size();
    net_->send(held_.front().to, std::move(held_.front().frame));
    held_.pop_front();
  }
}

void Outbox::clear() {
  deferred_.clear();
  held_.clear();
  held_bytes_ = 0;
}

}  // namespace xce::consensus
