// The queues of a job's parts, for a submission and for a trial of one. PURE.
#ifndef XCE_MODEL_FIT_PART_QUEUES_H_
#define XCE_MODEL_FIT_PART_QUEUES_H_

#include <functional>
#include <string>

#include "model/types/host.h"
#include "model/types/job.h"

namespace xce::fit {

// Returns the queue with this name, or the default queue for "". Null if there is none.
using FindQueue = std::function<const Queue*(const std::string&)>;

// Gives the job the queue of its first part. If the parts are in several queues, each then names
// its own. Otherwise none names a queue. Returns why a part has no queue, or nothing. There must be
// parts.
CodedText settle_part_queues(const FindQueue& find, JobSpec* spec);

}  // namespace xce::fit

#endif  // XCE_MODEL_FIT_PART_QUEUES_H_
