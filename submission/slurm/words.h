// XCE's states, reasons and refusals in the words that clients of Slurm know. PURE.
#ifndef XCE_SUBMISSION_SLURM_WORDS_H_
#define XCE_SUBMISSION_SLURM_WORDS_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "model/types/job.h"

namespace xce::slurm {

// Whether the job has its hosts, and waits for the prolog on the first one.
bool is_in_prolog(const Job& job);
// Whether a failed prolog is why the job has ended or is held.
bool has_failed_prolog(const Job& job);

// "CANCELLED", "OUT_OF_MEMORY"; short: "CA", "OOM".
const char* state_word(const Job& job);
const char* short_state_word(const Job& job);
// Why it waits or how it ended, in one word: "JobHeldUser", "Resources"; "None".
std::string reason_word(const Job& job);
// Whether it is the first job of a queue in which too many hosts are drained or unreachable.
bool waits_for_queue_hosts(const Job& job);
// What the controller of Slurm answers to a refused request: "Invalid partition name specified".
// kNone: the status's own words.
std::string refusal_words(const absl::Status& status, Why why);
// Slurm's answer for the refusal's code, if it is more specific than refusal_words(); otherwise "".
std::string specific_refusal_words(const absl::Status& status);

inline constexpr uint32_t kUnlimitedS = UINT32_MAX;  // a job's time limit: UNLIMITED

// Slurm's name for a limit on this resource: "QOSGrpCpuLimit" for "QOSGrp{total}" and "cpu". "" if
// Slurm has none.
std::string word_for_resource(std::string_view word, std::string_view resource);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_WORDS_H_
