// Reads the records of many single jobs with few requests. I/O; the session's thread.
#ifndef XCE_FRONTEND_SESSION_JOB_RECORDS_H_
#define XCE_FRONTEND_SESSION_JOB_RECORDS_H_

#include <cstddef>
#include <functional>
#include <vector>

#include "absl/status/status.h"
#include "frontend/session/session.h"

namespace xce::cli {

inline constexpr size_t kIdsPerRead = 500;

// Calls `each` once for every job of `ids` that is not archived, in the order of the IDs. The
// record may represent several tasks of an array.
absl::Status for_each_record(Session& session, std::vector<JobId> ids,
                             const std::function<void(JobId id, const Job& record)>& each);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_JOB_RECORDS_H_
