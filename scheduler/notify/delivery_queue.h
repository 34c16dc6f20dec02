// The order in which notifications are attempted. PURE: the caller passes the time in.
//
// Each user has at most one attempt in progress, so a receiver that hangs delays only its own user.
// A delivery that waits for a retry delays no other. The queue holds only ids and progress, and it
// is bounded: a job that does not fit stays on the controllers' list and is offered again later.
#ifndef XCE_SCHEDULER_NOTIFY_DELIVERY_QUEUE_H_
#define XCE_SCHEDULER_NOTIFY_DELIVERY_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "model/types/types.h"

namespace xce::sched {

// The progress of the notification for one end of one job.
struct Delivery {
  JobId job = 0;
  int64_t end_ms = 0;
  std::string user;
  uint32_t event = 0;  // a MailEvent before the end, for which it is instead
  size_t attempts = 0;
  bool mail_done = false, webhook_done = false;  // delivered, or given up
  std::string failures;                          // of those that were given up
  bool acknowledging = false;  // a write that removes it from the controllers' list was sent
  int64_t retry_after_ms = 0;  // as the webhook has last asked
};

class DeliveryQueue {
 public:
  struct Limits {
    size_t at_once = 16;
    size_t per_user = 2000;
    size_t total = 20'000;
  };
  explicit DeliveryQueue(Limits limits) : limits_(limits) {}

  // Adds a delivery, unless its job already has one or a limit is reached.
  void offer(Delivery delivery, int64_t now_ms);
  // The time from which start() returns a delivery; INT64_MAX if that needs another event first.
  int64_t next_start_ms() const;
  // Returns the delivery that has been due longest among the users with no attempt in progress.
  std::optional<Delivery> start(int64_t now_ms);
  // Ends a started attempt. The delivery is due again at `retry_ms`, or is removed without one.
  void finish(Delivery delivery, std::optional<int64_t> retry_ms);
  // Removes every delivery that has no attempt in progress.
  void clear_waiting();

 private:
  using Waiting = std::multimap<int64_t, Delivery>;  // by the time at which each is due

  const Waiting* next_user() const;

  const Limits limits_;
  std::map<std::string, Waiting> waiting_;  // by user; no value is empty
  std::set<std::string> busy_users_;
  std::set<JobId> jobs_;  // waiting or in progress
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_NOTIFY_DELIVERY_QUEUE_H_
