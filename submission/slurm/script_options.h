// Turns the option lines of a batch script into options. PURE.
//
// libxce also uses this, so it cannot rely on getopt_long, which has global state.
#ifndef XCE_SUBMISSION_SLURM_SCRIPT_OPTIONS_H_
#define XCE_SUBMISSION_SLURM_SCRIPT_OPTIONS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "submission/slurm/options.h"

namespace xce::slurm {

// Adds an option that has an effect to `given`, and refuses one whose effect XCE cannot provide.
// `text` is null if the option has no value.
absl::Status take_option(const Option& option, const char* text, Given* given,
                         std::vector<std::string>* warnings);

// One of the memory options may override another only from a source that takes precedence.
absl::Status check_memory_options(const Given& given);

// Reads the #SBATCH, #PBS and #BSUB lines. InvalidArgument names the file and the line. Lines that
// have no effect are reported in `warnings`. "#SBATCH hetjob" becomes kNextPart.
absl::StatusOr<Given> read_script_options(const std::vector<Option>& options,
                                          const std::string& name, const std::string& script,
                                          bool ignore_pbs, std::vector<std::string>* warnings);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_SCRIPT_OPTIONS_H_
