// Where a job's output is, also while the job waits to run again. PURE.
#ifndef XCE_MODEL_TYPES_JOB_OUTPUT_H_
#define XCE_MODEL_TYPES_JOB_OUTPUT_H_

#include <string>

#include "model/types/job.h"

namespace xce {

// Refers to the strings of a job.
struct OutputPlace {
  const std::string* host = nullptr;  // null: the job has no output that can be found
  const std::string* stdout_file = nullptr;
  const std::string* stderr_file = nullptr;
  bool is_earlier = false;  // of an earlier attempt

  // Empty until the attempt has started. `host` must not be null.
  const std::string& file(Stream stream) const {
    return stream == Stream::kStderr && !stderr_file->empty() ? *stderr_file : *stdout_file;
  }
};

// The output of the current attempt. If there is none, or the job ended before that attempt
// started, the output of the last attempt that did start.
inline OutputPlace output_place(const Job& job) {
  const EarlierOutput& earlier = job.attempts->earlier_output;
  const bool has_no_own = job.allocs.empty() || (is_ended(job.state) && job.start_ms == 0);
  if (has_no_own && !earlier.empty()) {
    return {&earlier.host, &earlier.stdout_file, &earlier.stderr_file, true};
  }
  if (job.allocs.empty()) return {};
  return {&job.allocs.front().host, &job.stdout_file.get(), &job.stderr_file.get()};
}

}  // namespace xce

#endif  // XCE_MODEL_TYPES_JOB_OUTPUT_H_
