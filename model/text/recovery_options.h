// The options for retries, grace periods and hangs, which `xce submit` and `sbatch` share. PURE.
#ifndef XCE_MODEL_TEXT_RECOVERY_OPTIONS_H_
#define XCE_MODEL_TEXT_RECOVERY_OPTIONS_H_

#include <string_view>

#include "absl/status/status.h"
#include "model/types/job.h"

namespace xce::cli {

enum class RecoveryOption {
  kRetries,          // "3"
  kRetryOn,          // "75,137"
  kRetryDelay,       // "30", "5m"
  kRetryMemory,      // "50", "50%"
  kGrace,            // "30", "5m"
  kProgressTimeout,  // "30", "5m"
};

// Sets one field of spec->recovery. InvalidArgument: `text` is not a value of that option.
absl::Status read_recovery_option(RecoveryOption option, std::string_view text, JobSpec* spec);

// Expediting a job implies requeueing it.
void set_expedite(bool expedite, JobSpec* spec);
void set_no_kill(bool no_kill, JobSpec* spec);

}  // namespace xce::cli

#endif  // XCE_MODEL_TEXT_RECOVERY_OPTIONS_H_
