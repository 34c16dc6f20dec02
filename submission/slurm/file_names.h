// The patterns in file names that Slurm's commands prepare for the workers. PURE.
#ifndef XCE_SUBMISSION_SLURM_FILE_NAMES_H_
#define XCE_SUBMISSION_SLURM_FILE_NAMES_H_

#include <string>
#include <utility>

#include "absl/strings/str_replace.h"
#include "model/meanings/file_patterns.h"
#include "submission/slurm/release.h"

namespace xce::slurm {

// Workers expand %b and %r, which are plain text before Slurm 23.11. Escapes them for such a
// release. Call it before script_pattern(), which escapes all of a name that has a backslash.
inline std::string escape_newer_patterns(std::string name, const Release& release) {
  if (release.at_least(23, 11) || name.find('\\') != name.npos) return name;
  return escape_slurm_patterns(std::move(name));
}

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
