// The series of recurring jobs. A series is stored only as its next or current job. Main thread.
#ifndef XCE_FRONTEND_SESSION_SERIES_H_
#define XCE_FRONTEND_SESSION_SERIES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/session/session.h"

namespace xce::cli {

// The IDs of those jobs that are not known to have no schedule.
std::vector<JobId> possibly_recurring(const std::vector<const Resolved*>& jobs);

// Call after a kill, with the jobs that accepted it. Prints a line for each series that has ended.
void report_ended_series(Session& session, const std::vector<const Resolved*>& killed);

// Replaces the waiting job of a series with a copy that has another schedule, and returns the
// copy's ID. At most one of the two can run. After a refusal, the series continues as before.
absl::StatusOr<JobId> reschedule_series(Session& session, const Job& job,
                                        const std::string& calendar);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_SERIES_H_
