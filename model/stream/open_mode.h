// How an attempt opens the job's output files. PURE.
#ifndef XCE_MODEL_STREAM_OPEN_MODE_H_
#define XCE_MODEL_STREAM_OPEN_MODE_H_

#include "model/types/job.h"

namespace xce {

// By default, a first attempt empties the files, and a later one appends to them.
inline bool truncates_output(const JobOptions& options, bool is_later_attempt) {
  return options.always_truncate || (!is_later_attempt && !options.append);
}

}  // namespace xce

#endif  // XCE_MODEL_STREAM_OPEN_MODE_H_
