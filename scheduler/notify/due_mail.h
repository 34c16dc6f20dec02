// Chooses which of a job's listed notifications to send now. PURE.
#ifndef XCE_SCHEDULER_NOTIFY_DUE_MAIL_H_
#define XCE_SCHEDULER_NOTIFY_DUE_MAIL_H_

#include <cstdint>
#include <optional>

#include "model/types/job.h"
#include "scheduler/notify/delivery_queue.h"

namespace xce::sched {

// The earliest notification of a job on the controllers' list. Mail about the time limit is on that
// list from the job's start, so there is none if only such mail remains and its time has not come.
std::optional<Delivery> due_delivery(const Job& job, int64_t now_ms);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_NOTIFY_DUE_MAIL_H_
