// The patterns in file names that Slurm's commands prepare for the workers. PURE.
#ifndef XCE_SUBMISSION_SLURM_FILE_NAMES_H_
#define XCE_SUBMISSION_SLURM_FILE_NAMES_H_

#include <string>

#include "absl/strings/str_replace.h"

namespace xce::slurm {

// Replaces %x in a file name. A name with a backslash has no patterns.
inline void put_job_name(const std::string& name, std::string* file) {
  if (file->find('\\') != file->npos) return;
  const std::string text = absl::StrReplaceAll(name, {{"/", "_"}, {"\\", "_"}, {"%", "%%"}});
  for (size_t at = file->find('%'); at != file->npos; at = file->find('%', at)) {
    const size_t letter = file->find_first_not_of("0123456789", at + 1);
    if (letter == file->npos) break;
    const bool is_name = (*file)[letter] == 'x';
    if (is_name) file->replace(at, letter + 1 - at, text);
    at = is_name ? at + text.size() : letter + 1;
  }
}

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_FILE_NAMES_H_
