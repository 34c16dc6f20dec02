// When a job with a calendar begins. The policy knows only times to begin, and no time zones.
#ifndef XCE_SCHEDULER_PIPELINE_CALENDAR_TIME_H_
#define XCE_SCHEDULER_PIPELINE_CALENDAR_TIME_H_

#include "absl/time/time.h"
#include "model/types/job.h"

namespace xce::sched {

// Moves begin_ms of a job that waits for its first start to its calendar's next time on the wall
// clock of `zone`, or of this machine. With daylight saving time, a skipped time counts as the
// moment of the change, and a repeated time counts once. Other jobs stay as they are.
void begin_by_calendar(const absl::TimeZone& zone, Job* job);
void begin_by_calendar(Job* job);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_CALENDAR_TIME_H_
