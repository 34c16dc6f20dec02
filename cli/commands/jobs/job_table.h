// The table of `xce jobs` and `xce top`: what runs comes first, and an array is one row. Main thread.
#ifndef XCE_CLI_COMMANDS_JOBS_JOB_TABLE_H_
#define XCE_CLI_COMMANDS_JOBS_JOB_TABLE_H_

#include <cstdint>
#include <vector>

#include "frontend/session/session.h"
#include "model/text/table.h"

namespace xce::cli {

inline constexpr int64_t kRecentMs = 3600 * 1000;

std::vector<Column> job_columns();
std::vector<Cell> job_row(const Job& job, int64_t now_ms);
// The same for recurring jobs, with their schedules.
std::vector<Column> series_columns();
std::vector<Cell> series_row(const Job& job);

struct JobTable {
  Table table{job_columns()};
  bool more = false;  // rows were left out
};
// At most `rows` rows (0: any number), of jobs that run, wait, and have ended. recent:
// of those that have ended within kRecentMs only.
absl::StatusOr<JobTable> read_job_table(Session& session, const JobFilter& filter, bool recent,
                                        uint64_t rows);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_JOB_TABLE_H_
