// xcecli_jobwait. A context has one subscription, which is the program's: each wait has a context of
// its own, with the same settings.
#include <xce/convenience.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <utility>

#include "libxce/client/context.h"
#include "libxce/client/context_link.h"
#include "model/codes/client.h"

namespace xce::client {
namespace {

constexpr int64_t kPauseMs = 500;  // after a failure
constexpr int kCallMs = 10000;     // so that the wait ends not much later than it should

// That something may have changed.
class News {
 public:
  void tell() {
    const std::lock_guard<std::mutex> lock(mutex_);
    any_ = true;
    told_.notify_all();
  }
  // True when told since the last take, or before ms have passed; < 0: however long it takes.
  bool take(int64_t ms) {
    std::unique_lock<std::mutex> lock(mutex_);
    const auto any = [this] { return std::exchange(any_, false); };
    if (ms >= 0) return told_.wait_for(lock, std::chrono::milliseconds(ms), any);
    told_.wait(lock, any);
    return true;
  }

 private:
  std::mutex mutex_;
  std::condition_variable told_;
  bool any_ = false;
};

bool ended(const xce_job_page_t& page) {
  return page.njobs == 1 && page.jobs[0].state >= XCE_JOB_COMPLETED &&
         page.jobs[0].state <= XCE_JOB_LOST;
}

// Subscribes before it looks, so that no change falls in between.
int wait_for_end(xcecli_ctx_t own, uint64_t id, int64_t end_ms, News* news, xce_job_page_t** out) {
  while (true) {
    const int64_t left = end_ms < 0 ? -1 : std::max<int64_t>(end_ms - steady_ms(), 0);
    int rc = xcecli_subscribe_jobs(own, &id, 1);
    if (rc >= 0) rc = xcecli_jobinfo(own, id, out);
    if (rc >= 0 && ended(**out)) return 0;
    if (rc >= 0) {
      const bool known = (*out)->njobs > 0;
      const uint64_t asked = std::exchange(id, known ? (*out)->jobs[0].id : id);
      xce_free_job_page(*out);
      *out = nullptr;
      if (!known) return refuse(-E_XCE_NOENT, code::kAwaitedJobNotFound());
      if (id != asked) continue;  // an array's ID means its first task
    } else if (!xce_is_retriable(rc)) {
      return rc;
    }
    const bool told = news->take(rc >= 0 ? left : kPauseMs);
    if (left == 0 || (rc >= 0 && !told)) return refuse(-ETIMEDOUT, code::kJobWaitTimedOut());
  }
}

}  // namespace
}  // namespace xce::client

using namespace xce::client;  // NOLINT: the C ABI below is a thin skin over it

int xcecli_jobwait(xcecli_ctx_t ctx, uint64_t id, int timeout_ms, xce_job_page_t** out) {
  if (ctx == nullptr || out == nullptr) return -EINVAL;
  *out = nullptr;
  const int64_t end_ms = timeout_ms < 0 ? -1 : steady_ms() + timeout_ms;
  xce_client_config_t config = ctx->config();
  std::fill_n(config.client_id, 2, 0);  // another client
  config.call_deadline_ms = timeout_ms < 0 ? kCallMs : std::clamp(timeout_ms, 100, kCallMs);
  News news;
  xcecli_ctx_t made = nullptr;
  if (const int rc = xcecli_ctx_init(&made, &config); rc != 0) return rc;
  const ContextPtr own(made);
  own->set_stop_handler([&news] { news.tell(); });
  xcecli_set_disconnect_handler(
      own.get(), [](xcecli_ctx_t, void* to) { static_cast<News*>(to)->tell(); }, &news);
  xcecli_set_push_handler(
      own.get(), [](xcecli_ctx_t, const xce_event_t*, void* to) { static_cast<News*>(to)->tell(); },
      &news);
  return ctx->call_by(own.get(), [&] {
    const int rc = own->start();
    return rc == 0 ? wait_for_end(own.get(), id, end_ms, &news, out) : rc;
  });
}
