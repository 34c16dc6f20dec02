// Before 0.6, %b and %r in a file name were text, so those clients do not escape them. PURE.
#ifndef XCE_CONTROLLER_SERVICE_WRITES_OLDER_FILE_NAMES_H_
#define XCE_CONTROLLER_SERVICE_WRITES_OLDER_FILE_NAMES_H_

#include <string>
#include <variant>

#include "model/meanings/file_patterns.h"
#include "model/types/command.h"

namespace xce::service {

// Escapes them in a Slurm command's submission or change of a job.
inline void escape_older_file_names(Op* op) {
  auto* const control = std::get_if<JobControl>(op);
  JobSpec* const spec = control != nullptr ? &control->modify : std::get_if<JobSpec>(op);
  if (spec == nullptr || !spec->options->slurm) return;
  for (Rare<std::string>* const path : {&spec->stdin_path, &spec->stdout_path, &spec->stderr_path})
    *path = escape_slurm_patterns(path->get());
}

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_WRITES_OLDER_FILE_NAMES_H_
