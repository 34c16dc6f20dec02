// Before release 0.6, %b and %r in the file names of a Slurm job were text. PURE.
#ifndef XCE_CONTROLLER_STATE_COMPAT_FILE_PATTERNS_H_
#define XCE_CONTROLLER_STATE_COMPAT_FILE_PATTERNS_H_

#include <string>
#include <utility>

#include "model/types/job.h"

namespace xce::state {

// Escapes %b and %r, so that workers take them as text.
inline std::string escape_slurm_patterns(std::string name) {
  for (size_t at = name.find('%'); at != std::string::npos;) {
    size_t letter = name.find_first_not_of("0123456789", at + 1);
    if (letter == std::string::npos) break;
    if (name[letter] == 'b' || name[letter] == 'r') {
      name.insert(at, "%");
      ++letter;
    }
    at = name.find('%', letter + 1);
  }
  return name;
}

// The same for all of a job's files. Returns whether a name has changed.
inline bool escape_slurm_patterns(JobSpec* spec) {
  bool changed = false;
  for (Rare<std::string>* const path :
       {&spec->stdin_path, &spec->stdout_path, &spec->stderr_path}) {
    std::string escaped = escape_slurm_patterns(path->get());
    if (escaped == path->get()) continue;
    *path = std::move(escaped);
    changed = true;
  }
  return changed;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_COMPAT_FILE_PATTERNS_H_
