// Values in a submission that are valid, but probably not what was meant. No I/O.
#ifndef XCE_SUBMISSION_NATIVE_SUBMIT_MISTAKES_H_
#define XCE_SUBMISSION_NATIVE_SUBMIT_MISTAKES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/types/job.h"
#include "submission/native/options.h"

namespace xce::cli {

// Warns of a "~" or a variable in a path, which only a shell would expand.
void warn_of_unexpanded_path(const std::string& option, const std::string& path,
                             std::vector<std::string>* warnings);

// Warns of a start time before the current minute. 0 means that there is none.
void warn_of_past_begin(int64_t begin_ms, int64_t now_ms, std::vector<std::string>* warnings,
                        const char* option = "--begin");

// What a front end calls the fields that are checked. The defaults are XCE's keys in JSON.
struct CheckedFieldNames {
  const char* input = "stdin_path";
  const char* output = "stdout_path";
  const char* error = "stderr_path";
  const char* directory = "work_dir";
  const char* begin = "begin_time";
};

// Applies both to the fields of a job, or of a change of one. An empty value is no mistake there,
// because it is the default.
void warn_of_field_mistakes(const JobSpec& spec, int64_t now_ms, std::vector<std::string>* warnings,
                            const CheckedFieldNames& names = {});

}  // namespace xce::cli

#endif  // XCE_SUBMISSION_NATIVE_SUBMIT_MISTAKES_H_
