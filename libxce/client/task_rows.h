// Lists of jobs with one row per array task, as in release 0.1. Later releases combine the tasks
// that have not started, so this is an option: XCE_ARRAY_ROWS=tasks.
#ifndef XCE_LIBXCE_CLIENT_TASK_ROWS_H_
#define XCE_LIBXCE_CLIENT_TASK_ROWS_H_

#include <functional>

#include "libxce/client/operations.h"

namespace xce::client {

// Reads one page of records. Returns 0 or a negative error code.
using ReadRecords = std::function<int(const JobFilter&, JobPage*)>;

// Reads the page of `filter` with a row for each task, in up to two calls of `read`. Its total
// counts the tasks of this page's records, and the other records once.
int read_task_rows(const ReadRecords& read, JobFilter filter, JobPage* out);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_TASK_ROWS_H_
