// The #XCE lines of a job script, as submission options.
#ifndef XCE_SUBMISSION_NATIVE_DIRECTIVES_H_
#define XCE_SUBMISSION_NATIVE_DIRECTIVES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/text/script.h"
#include "submission/native/options.h"

namespace xce::cli {

// InvalidArgument names the file and the line. Lines that look like options but have no effect are
// reported in `warnings`, unless that is null.
absl::StatusOr<SubmitOptions> options_of_script(const std::string& name, const std::string& bytes,
                                                std::vector<std::string>* warnings = nullptr);

}  // namespace xce::cli

#endif  // XCE_SUBMISSION_NATIVE_DIRECTIVES_H_
