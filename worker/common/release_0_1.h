// Reads the records that a worker of release 0.1 wrote with one named field per value: a job's
// `spec` and the outbox's reports. Later releases store one encoded value. Status, launch and lease
// records have not changed. Nothing is rewritten, so there is no migration step. Any thread.
#ifndef XCE_WORKER_COMMON_RELEASE_0_1_H_
#define XCE_WORKER_COMMON_RELEASE_0_1_H_

#include "model/types/command.h"
#include "worker/common/job_files.h"
#include "worker/common/record.h"

namespace xce::worker {

bool is_spec_of_0_1(const Record& record);
ShepherdSpec spec_of_0_1(const Record& record);

bool is_report_of_0_1(const Record& record);
// Throws wire::CodecError for an unknown kind or outcome.
Report report_of_0_1(const Record& record);

}  // namespace xce::worker

#endif  // XCE_WORKER_COMMON_RELEASE_0_1_H_
