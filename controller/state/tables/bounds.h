// Fixed bounds on the size of the state, shared by several operations. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_BOUNDS_H_
#define XCE_CONTROLLER_STATE_TABLES_BOUNDS_H_

#include <cstddef>
#include <cstdint>

#include "model/types/attempt_numbers.h"

namespace xce::state {

// Of the ended jobs that are kept (max_ended_jobs() in rules.h); those that ended first depart.
inline constexpr size_t kMaxEndedBytes = size_t{64} << 20;
// One entry archives at most this many, or an eighth of what is too much: an entry that ends a
// hundred thousand jobs must not cost its followers a pause.
inline constexpr size_t kMaxDepartures = 1000;
inline constexpr size_t kMaxDepartureBytes = size_t{8} << 20;
// The maximum number of ended jobs that are kept longer because a notification is still unsent.
inline constexpr size_t kMaxKeptToNotify = 1000;
inline constexpr uint32_t kMaxLostStarts = 10;   // a job that was lost so often is not requeued
inline constexpr size_t kMaxReasonBytes = 1024;  // of a job, a host; longer ones are cut

inline constexpr size_t kMaxHosts = 100'000;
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

inline constexpr uint32_t kMaxGraceS = 3600;  // of a queue

// The job IDs that a restore skips (restore.h). An array takes 100,000 at once.
inline constexpr uint64_t kRestoreJobIds = 1000000000;

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_BOUNDS_H_
