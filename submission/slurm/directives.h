// The options in a batch script: #SBATCH lines, and the lines of PBS and LSF that sbatch also reads.
// PURE.
#ifndef XCE_SUBMISSION_SLURM_DIRECTIVES_H_
#define XCE_SUBMISSION_SLURM_DIRECTIVES_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace xce::slurm {

struct ScriptLine {
  int number = 0;                  // counted from 1
  std::vector<std::string> words;  // options of sbatch
  std::string warning;             // about parts of the line that have no effect
};

// The #SBATCH and #SLURM lines above the first command. InvalidArgument begins with a line number.
absl::StatusOr<std::vector<ScriptLine>> sbatch_lines(std::string_view script);

// The #BSUB lines and then the #PBS lines above the 100th command, translated.
absl::StatusOr<std::vector<ScriptLine>> foreign_lines(std::string_view script);

// --bbf: the script with `text` after its first line. InvalidArgument: `text` has a burst buffer
// directive.
absl::StatusOr<std::string> insert_buffer_file(std::string_view script, std::string_view text);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_DIRECTIVES_H_
