#include "frontend/session/job_watch.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "frontend/session/terminal.h"
#include "libxce/client/crowding.h"

namespace xce::cli {
namespace {

constexpr long long kLongWaitMs = 1000;

}  // namespace

JobWatch::JobWatch(xcecli_ctx_t ctx)
    : ctx_(ctx), link_(ctx), reflector_(&link_, this, 0), wake_fd_(::eventfd(0, EFD_CLOEXEC)) {
  link_.attach(&reflector_);
}

JobWatch::~JobWatch() { ::close(wake_fd_); }

int JobWatch::join(Index*) { return xcecli_subscribe_jobs(ctx_, ids_.data(), ids_.size()); }

void JobWatch::wake() {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    woken_ = true;
  }
  (void)::eventfd_write(wake_fd_, 1);
}

void JobWatch::lost() { (void)::eventfd_write(wake_fd_, 1); }

void JobWatch::event(Index, Push push) {
  const auto* event = std::get_if<Event>(&push);
  if (event == nullptr) return;
  JobRemoved about;  // the jobs that it tells of
  if (const auto* job = std::get_if<Job>(event))
    about = {job->id, job->tasks};
  else if (const auto* removed = std::get_if<JobRemoved>(event))
    about = *removed;
  {
    std::lock_guard<std::mutex> lock(mutex_);
    for (auto id = std::lower_bound(ids_.begin(), ids_.end(), about.id);
         id != ids_.end() && *id - about.id < std::max(about.tasks, 1u); ++id)
      if (std::find(changed_.begin(), changed_.end(), *id) == changed_.end())
        changed_.push_back(*id);
  }
  (void)::eventfd_write(wake_fd_, 1);
}

bool JobWatch::covers(const std::vector<JobId>& ids) {
  return reflector_.in_step() && std::all_of(ids.begin(), ids.end(), [this](JobId id) {
           return std::binary_search(ids_.begin(), ids_.end(), id);
         });
}

int JobWatch::subscribe(std::vector<JobId> ids) {
  std::sort(ids.begin(), ids.end());
  {
    std::lock_guard<std::mutex> lock(mutex_);
    changed_.clear();
    ids_ = std::move(ids);
  }
  reflector_.rejoin();
  return reflector_.sync();
}

std::vector<JobId> JobWatch::wait(long long timeout_ms) {
  const long long end = steady_ms() + timeout_ms;
  while (true) {
    {
      std::lock_guard<std::mutex> lock(mutex_);
      if (std::exchange(woken_, false) || !changed_.empty()) return std::exchange(changed_, {});
    }
    const long long left = end - steady_ms();
    if (!reflector_.in_step() || interrupted() != 0 || left <= 0) return {};
    sleep_until_woken(left);
  }
}

std::vector<JobId> JobWatch::await_poll(const std::vector<JobId>& ids, long long timeout_ms) {
  if (std::exchange(polled_, ids) != ids) {
    expect_change(/*soon=*/true);
    return ids;
  }
  const long long end = steady_ms() + timeout_ms;
  const uint32_t asked_ms = client::poll_pause_ms(ctx_);
  while (true) {
    const long long now = steady_ms();
    std::unique_lock<std::mutex> lock(mutex_);
    if (now >= pace_.due_ms()) {
      pace_.polled(now, asked_ms);
      return ids;
    }
    if (std::exchange(woken_, false) || interrupted() != 0 || now >= end) return {};
    const long long left = std::min<long long>(end, pace_.due_ms()) - now;
    lock.unlock();
    // A caller that waits only briefly has other requests to make.
    if (timeout_ms >= kLongWaitMs) client::hang_up(ctx_);
    sleep_until_woken(left);
  }
}

void JobWatch::expect_change(bool soon) {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    soon ? pace_.hurry(steady_ms()) : pace_.relax(steady_ms());
  }
  (void)::eventfd_write(wake_fd_, 1);
}

void JobWatch::sleep_until_woken(long long timeout_ms) const {
  pollfd fds[] = {{wake_fd_, POLLIN, 0}, {interrupt_fd(), POLLIN, 0}};
  ::poll(fds, 2, static_cast<int>(timeout_ms));
  eventfd_t ignored = 0;
  if ((fds[0].revents & POLLIN) != 0) (void)::eventfd_read(wake_fd_, &ignored);
}

}  // namespace xce::cli
