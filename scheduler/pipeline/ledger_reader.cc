#include "scheduler/pipeline/ledger_reader.h"

#include <algorithm>
#include <chrono>
#include <vector>

namespace xce::sched {

void LedgerReader::run() {
  constexpr std::chrono::nanoseconds kInterval = std::chrono::seconds(60),
                                     kRetryInterval = std::chrono::seconds(5),
                                     kMinPause = std::chrono::milliseconds(200);
  constexpr int kPauseFactor = 20;  // bounds the load on the primary
  if (half_life_ms_ <= 0) return;
  bool failed = false;
  std::unique_lock<std::mutex> lock(mutex_);
  while (true) {
    changed_.wait_for(lock, failed ? kRetryInterval : kInterval,
                      [this] { return stop_ || (wanted_ && started_); });
    if (stop_) return;
    if (!started_) continue;
    wanted_ = false;
    lock.unlock();
    const auto began = std::chrono::steady_clock::now();
    failed = !read();
    const std::chrono::nanoseconds took = std::chrono::steady_clock::now() - began;
    lock.lock();
    changed_.wait_for(lock, std::clamp(kPauseFactor * took, kMinPause, 2 * kRetryInterval),
                      [this] { return stop_; });
  }
}

void LedgerReader::stop() {
  std::lock_guard<std::mutex> lock(mutex_);
  stop_ = true;
  changed_.notify_all();
}

void LedgerReader::wake() {
  std::lock_guard<std::mutex> lock(mutex_);
  wanted_ = true;
  changed_.notify_all();
}

void LedgerReader::synced() {
  if (half_life_ms_ <= 0) return;
  const bool fresh = !started_ && read();
  std::lock_guard<std::mutex> lock(mutex_);
  started_ = true;
  wanted_ = wanted_ || !fresh;
  changed_.notify_all();
}

bool LedgerReader::read() {
  constexpr int64_t kHalfLivesToForget = 20;
  LedgerQuery query;
  query.half_life_s =
      static_cast<uint32_t>(std::clamp<int64_t>(half_life_ms_ / 1000, 1, UINT32_MAX));
  LedgerPage page;
  if (link_->ledger(query, &page) < 0) return false;
  has_past_ = has_past_ || page.began_ms == 0 ||
              (page.now_ms - page.began_ms) / half_life_ms_ >= kHalfLivesToForget ||
              read_jobs_before(page.began_ms);
  shared_->call([&] { shared_->view.usage().put_ledger(page); });
  return has_past_;
}

bool LedgerReader::read_jobs_before(int64_t began_ms) {
  JobFilter filter;
  filter.descending = true;
  filter.limit = 1000;
  filter.until_ms = filter.submitted_until_ms = began_ms;
  std::vector<Job> past;
  while (past.size() < past_jobs_) {
    client::JobPage page;
    if (link_->history(filter, &page) < 0) return false;
    past.insert(past.end(), page.jobs.begin(), page.jobs.end());
    filter.after_id = page.next_after_id;
    if (filter.after_id == 0) break;
  }
  shared_->call([&] {
    for (const Job& job : past) shared_->view.usage().put_before_ledger(job);
  });
  return true;
}

}  // namespace xce::sched
