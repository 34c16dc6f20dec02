// A submission becomes a job, or the tasks of an array under consecutive ids, which are one record
// while they wait. PURE.
#ifndef XCE_CONTROLLER_STATE_SUBMIT_H_
#define XCE_CONTROLLER_STATE_SUBMIT_H_

#include "controller/state/tables.h"

namespace xce::state {

inline constexpr size_t kMaxArrayTasks = 100000;
inline constexpr uint32_t kMaxNodes = 10000;
inline constexpr uint32_t kMaxTasks = 1'000'000;
inline constexpr size_t kMaxNameBytes = 256;   // of a job's name
inline constexpr size_t kMaxTextBytes = 4096;  // of a path, a comment, a submit key
inline constexpr size_t kMaxResources = 32;    // kinds of generic resources, of a job or a host
inline constexpr size_t kMaxHostName = 64;     // as Linux has it; of a resource, too
inline constexpr size_t kMaxTexts = 100000;    // arguments; variables of the environment
// With all that a job may become, such as its hosts: it fits into a frame of the wire.
inline constexpr size_t kMaxJobBytes = size_t{7} << 19;

// Adds the jobs, or refuses with E_XCE_PERM, E_XCE_INVALID, E_XCE_NOENT (queue), E_XCE_BUSY, or
// E_XCE_DUP_JOB (submit key).
Result submit(ApplyContext& context, const Command& command, const JobSpec& spec);

// Whether the modified request of a waiting job is well-formed. E_XCE_INVALID.
Result check_change(const Tables& tables, const JobSpec& spec);

// Why a job waits that nobody holds, until the scheduler tells.
Why why_waits(const JobSpec& spec, int64_t now_ms);

// Whether the job, which has no hosts yet, can always be read back: E_XCE_INVALID.
Result check_size(const Job& job);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_SUBMIT_H_
