// The state of a cluster that release 0.1 ran. PURE.
//
// Release 0.1 had no cluster version: it wrote its format number, 1, into every log entry. No later
// release writes 1, so 1 now selects the rules of 0.1. A state has that version if its first entry
// has it, or if it was loaded from a snapshot of 0.1. Under those rules a replay returns the
// results that 0.1 acknowledged and passes through the states that 0.1 saved. rules.h names the
// differences. In addition, all users share one pool of sessions.
//
// The first entry of a later release calls upgrade_from_0_1(). Every controller does that at the
// same entry and on the same state, wherever its own snapshot was taken.
#ifndef XCE_CONTROLLER_STATE_COMPAT_RELEASE_0_1_H_
#define XCE_CONTROLLER_STATE_COMPAT_RELEASE_0_1_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/hash.h"
#include "common/base/version.h"
#include "model/types/job.h"

namespace xce::state {

inline constexpr ClusterVersion kVersion01 = 1;
// Owns the sessions that began under 0.1, which did not record their users.
inline constexpr char kSessionOwner01[] = "release:0.1";
inline constexpr size_t kMaxSessions01 = 100'000;
inline constexpr size_t kMaxWaitingJobs01 = 2'000'000;

// The hash under which 0.1 stored a submit key. Such keys stay as they are: the text of a key whose
// jobs are archived is no longer known.
Hash128 key_hash_0_1(std::string_view key);

// The environment of a step: its job's, with the step's changes.
std::vector<std::string> step_env_0_1(const SharedTexts& env, const SharedTexts& changes);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_COMPAT_RELEASE_0_1_H_
