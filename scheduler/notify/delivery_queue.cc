#include "scheduler/notify/delivery_queue.h"

#include <utility>

namespace xce::sched {

void DeliveryQueue::offer(Delivery delivery, int64_t now_ms) {
  if (jobs_.size() >= limits_.total || jobs_.count(delivery.job) != 0) return;
  Waiting& of_user = waiting_[delivery.user];
  if (of_user.size() >= limits_.per_user) return;
  jobs_.insert(delivery.job);
  of_user.emplace(now_ms, std::move(delivery));
}

const DeliveryQueue::Waiting* DeliveryQueue::next_user() const {
  if (busy_users_.size() >= limits_.at_once) return nullptr;
  const Waiting* next = nullptr;
  for (const auto& [user, of_user] : waiting_) {
    if (busy_users_.count(user) != 0) continue;
    if (next == nullptr || of_user.begin()->first < next->begin()->first) next = &of_user;
  }
  return next;
}

int64_t DeliveryQueue::next_start_ms() const {
  const Waiting* const next = next_user();
  return next == nullptr ? INT64_MAX : next->begin()->first;
}

std::optional<Delivery> DeliveryQueue::start(int64_t now_ms) {
  const Waiting* const next = next_user();
  if (next == nullptr || next->begin()->first > now_ms) return std::nullopt;
  Delivery delivery = next->begin()->second;
  Waiting& of_user = waiting_.at(delivery.user);
  of_user.erase(of_user.begin());
  if (of_user.empty()) waiting_.erase(delivery.user);
  busy_users_.insert(delivery.user);
  return delivery;
}

void DeliveryQueue::finish(Delivery delivery, std::optional<int64_t> retry_ms) {
  busy_users_.erase(delivery.user);
  if (!retry_ms) {
    jobs_.erase(delivery.job);
    return;
  }
  Waiting& of_user = waiting_[delivery.user];
  of_user.emplace(*retry_ms, std::move(delivery));
}

void DeliveryQueue::clear_waiting() {
  for (const auto& [user, of_user] : waiting_)
    for (const auto& [due_ms, delivery] : of_user) jobs_.erase(delivery.job);
  waiting_.clear();
}

}  // namespace xce::sched
