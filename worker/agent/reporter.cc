#include "worker/agent/reporter.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "worker/agent/clock.h"

namespace xce::worker {
namespace {
constexpr std::chrono::milliseconds kRetry{100};
}  // namespace

void Reporter::start() {
  thread_ = std::thread([this] { run(); });
}

void Reporter::stop() {
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    stopping_ = true;
    changed_.notify_one();
  }
  if (thread_.joinable()) thread_.join();
}

void Reporter::wake() {
  const std::lock_guard<std::mutex> lock(mutex_);
  woken_ = true;
  if (outbox_->last_seq() > outbox_->confirmed()) changed_.notify_one();
}

void Reporter::rejoined() {
  const std::lock_guard<std::mutex> lock(mutex_);
  rejoined_ = true;
  changed_.notify_one();
}

void Reporter::wait() {
  std::unique_lock<std::mutex> lock(mutex_);
  const auto ready = [this] { return woken_ || rejoined_ || stopping_; };
  if (outbox_->last_seq() > outbox_->confirmed())
    changed_.wait_for(lock, kRetry, ready);
  else
    changed_.wait(lock, ready);
  woken_ = false;
}

void Reporter::run() {
  for (;;) {
    {
      const std::lock_guard<std::mutex> lock(mutex_);
      if (stopping_) return;
      if (rejoined_) sent_ = 0;
      rejoined_ = false;
    }
    if (!send_some()) wait();
  }
}

bool Reporter::send_some() {
  if (!connector_->joined()) return false;  // a new primary wants a join first
  // Under the numbers of another cluster, some reports would be dropped as repeated while others
  // are applied, and the confirmation would cover them all.
  const uint64_t first_join = connector_->first_join_of_cluster();
  if (outbox_->rebases() < first_join) return false;
  if (std::exchange(seen_first_join_, first_join) != first_join) sent_ = 0;
  const uint64_t confirmed = outbox_->confirmed();
  const int64_t now = monotonic_ms();
  if (confirmed != seen_confirmed_) {
    seen_confirmed_ = confirmed;
    progress_ms_ = now;
  }
  if (sent_ > confirmed && now - progress_ms_ > options_.resend_ms) sent_ = 0;
  std::vector<Report> reports =
      outbox_->pending(std::max(sent_, confirmed), options_.reports_a_message);
  if (reports.empty()) return false;
  const int64_t clock_lacks_ms = link_->time_ms() - wall_ms();
  for (Report& report : reports) report.time_ms += clock_lacks_ms;
  const uint64_t last = reports.back().outbox_seq;
  if (link_->write(Notify{options_.host, options_.instance, std::move(reports)}) < 0) return false;
  sent_ = last;
  progress_ms_ = now;
  return true;
}

}  // namespace xce::worker
