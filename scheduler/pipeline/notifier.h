// Delivers the mail and webhook calls of jobs that have ended, at least once.
//
// The controllers keep a replicated list of the notifications that are due. The active scheduler
// sends each one, retries temporary failures with backoff, and only then removes it from the list
// with a write that also records a final failure in the job's reason. If the scheduler dies before
// that write, its successor sends the notification again under the same id.
#ifndef XCE_SCHEDULER_PIPELINE_NOTIFIER_H_
#define XCE_SCHEDULER_PIPELINE_NOTIFIER_H_

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "common/base/log.h"
#include "libxce/client/link.h"
#include "scheduler/notify/delivery_queue.h"
#include "scheduler/notify/send.h"

namespace xce::sched {

struct NotifierOptions {
  std::string sendmail = "/usr/sbin/sendmail";
  std::string mail_from;  // empty: the mail system chooses the sender
  Webhooks webhooks;
  int most_an_hour = 1000;  // notifications per user
  // The pause before each retry. When the last retry fails, the failure is final.
  std::vector<int64_t> retry_pauses_ms = {1000, 4000, 15'000, 60'000, 240'000, 600'000, 900'000};
};

class Notifier {
 public:
  // Returns the epoch in which this scheduler is active, or 0 if it is not. Any thread.
  using ActiveEpoch = std::function<uint64_t()>;

  // `link` must outlive the notifier.
  Notifier(client::Link* link, ActiveEpoch active_epoch, NotifierOptions options, LogFn log);

  // Works until stop(). Call on one thread.
  void run();
  // Waits up to 10 s for the attempts in progress, which need the link, and then cancels them. Any
  // thread.
  void stop();
  // Reports that a notification may be due. Any thread.
  void wake();

 private:
  struct Attempted {
    Delivery delivery;
    std::optional<int64_t> again_in_ms;  // none: the delivery is over
  };

  // On run()'s thread.
  int list_due();
  void start(Delivery delivery);

  // On the thread of an attempt. attempt() and acknowledge() return Attempted::again_in_ms.
  std::optional<int64_t> attempt(Delivery* delivery);
  std::optional<int64_t> attempt_early_mail(Delivery* delivery);
  void send(const Job& job, const Message& message, Delivery* delivery);
  std::optional<int64_t> acknowledge(Delivery* delivery);
  bool charge(const std::string& user);  // false: over this hour's budget

  client::Link* const link_;
  const ActiveEpoch active_epoch_;
  const NotifierOptions options_;
  const LogFn log_;
  std::atomic<bool> cancelled_{false};

  // Owned by run()'s thread.
  DeliveryQueue queue_{{}};
  std::map<JobId, std::future<void>> threads_;

  std::mutex mutex_;  // guards the rest
  std::condition_variable changed_;
  bool stop_ = false, woken_ = false;
  int in_progress_ = 0;
  std::vector<Attempted> attempted_;
  std::map<std::string, int> charged_;  // by user
  int64_t charged_since_ms_ = 0;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_NOTIFIER_H_
