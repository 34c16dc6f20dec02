// After a gap, a program normally reads the whole state again. The scheduler cannot place jobs
// while it does that, so it has a larger queue, and can resume after the last batch of events that
// it handled. If a program has subscribed only to single jobs, libxce closes the connection instead
// of sending a gap.
//
// Some actions must not overtake events. libxce delays the following until it has delivered all
// earlier events, or a gap:
// - Calling the disconnect and reconnect handlers, because the next connection may lead to a
//   different cluster.
// - Returning from a call that joins, subscribes or unsubscribes, because the program could not
//   tell the old subscription's events from the new one's.
// - Returning from any call of a worker. Otherwise the worker could get a new lease, and resume a
//   job, before it sees the order to kill that job.
#include "libxce/failover/push_queue.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"

namespace xce::client {
namespace {

using Kind = PushQueue::Item::Kind;

size_t bytes_of(const PushQueue::Item& item) {
  return item.kind == Kind::kBatch ? sizeof item + item.batch.size() * sizeof(uint64_t) : 0;
}

}  // namespace

void PushQueue::add_batch(Words batch, uint64_t revision, int64_t now_ms) {
  if (stopped_) return;
  Item item{Kind::kBatch, revision, std::move(batch), now_ms + limits_.age_ms};
  if (bytes_ + bytes_of(item) > limits_.bytes) {
    std::deque<Item> kept;
    while (!empty()) kept.push_back(items_.front().kind == Kind::kAction ? pop() : pop_as_gap(0));
    items_ = std::move(kept);
    // Bytes that stayed counted would cause ever more gaps.
    XCE_CHECK(bytes_ == 0);
  }
  bytes_ += bytes_of(item);
  items_.push_back(std::move(item));
}

void PushQueue::add_action(Action action) {
  Item item{Kind::kAction};
  item.action = std::move(action);
  items_.push_back(std::move(item));
}

void PushQueue::add_urgent_action(Action action) {
  add_action(std::move(action));
  items_.back().is_urgent = true;
  ++urgent_actions_;
}

void PushQueue::stop() {
  stopped_ = true;
  const auto is_push = [](const Item& item) { return item.kind != Kind::kAction; };
  items_.erase(std::remove_if(items_.begin(), items_.end(), is_push), items_.end());
  bytes_ = 0;
}

PushQueue::Item PushQueue::take(int64_t now_ms) {
  const int64_t deadline_ms = std::min(items_.at(0).deadline_ms, urgent_deadline_ms(now_ms));
  Item item = items_.front().kind != Kind::kAction && now_ms >= deadline_ms ? pop_as_gap(0) : pop();
  if (item.is_urgent) {
    --urgent_actions_;
    urgent_deadlines_ms_.pop_front();
  }
  taken_revision_ = item.revision;
  taken_deadline_ms_ = item.deadline_ms;
  return item;
}

bool PushQueue::interrupt_batch(int64_t now_ms) {
  if (stopped_) return true;
  const int64_t deadline_ms = std::min(taken_deadline_ms_, urgent_deadline_ms(now_ms));
  if (limits_.whole_batches || now_ms < deadline_ms) return false;
  items_.push_front(pop_as_gap(taken_revision_));
  return true;
}

// Starts the time of new urgent actions, and returns the earliest deadline.
int64_t PushQueue::urgent_deadline_ms(int64_t now_ms) {
  urgent_deadlines_ms_.resize(urgent_actions_, now_ms + limits_.urgent_ms);
  return urgent_deadlines_ms_.empty() ? INT64_MAX : urgent_deadlines_ms_.front();
}

PushQueue::Item PushQueue::pop() {
  Item item = std::move(items_.front());
  items_.pop_front();
  bytes_ -= bytes_of(item);
  return item;
}

// Removes everything before the next action. That includes batches that are still in time, because
// the state that the program reads after the gap covers them. `revision` is used if there is none.
PushQueue::Item PushQueue::pop_as_gap(uint64_t revision) {
  while (!empty() && items_.front().kind != Kind::kAction) revision = pop().revision;
  return {Kind::kGap, revision};
}

}  // namespace xce::client
