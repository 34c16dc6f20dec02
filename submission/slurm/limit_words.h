// What Slurm's commands make of a refusal at a limit. PURE.
#ifndef XCE_SUBMISSION_SLURM_LIMIT_WORDS_H_
#define XCE_SUBMISSION_SLURM_LIMIT_WORDS_H_

#include <string>

#include "absl/status/status.h"

namespace xce::slurm {

// Slurm's name for the limit that has refused a job, such as "QOSMaxSubmitJobPerUserLimit", or "".
std::string refusing_limit_word(const absl::Status& status);

// Whether the refusal's code says that the same request cannot succeed later.
bool is_final_refusal(const absl::Status& status);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_LIMIT_WORDS_H_
