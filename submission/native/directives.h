// The #XCE lines of a job script, as submission options.
#ifndef XCE_SUBMISSION_NATIVE_DIRECTIVES_H_
#define XCE_SUBMISSION_NATIVE_DIRECTIVES_H_

#include <string>

#include "absl/status/statusor.h"
#include "model/text/script.h"
#include "submission/native/options.h"

namespace xce::cli {

// InvalidArgument names the file and the line. That includes any line that looks like an option
// but would have no effect, such as one for another scheduler.
absl::StatusOr<SubmitOptions> options_of_script(const std::string& name, const std::string& bytes);

}  // namespace xce::cli

#endif  // XCE_SUBMISSION_NATIVE_DIRECTIVES_H_
