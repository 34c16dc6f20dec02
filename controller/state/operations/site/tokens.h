// Lists and revokes the tokens of the REST API. PURE.
#ifndef XCE_CONTROLLER_STATE_OPERATIONS_SITE_TOKENS_H_
#define XCE_CONTROLLER_STATE_OPERATIONS_SITE_TOKENS_H_

#include <cstddef>

#include "controller/state/tables/tables.h"

namespace xce::state {

inline constexpr size_t kMaxTokensPerUser = 1000, kMaxTokens = 100'000;

// The result's count is the number of listed tokens that were added or revoked.
Result control_tokens(ApplyContext& context, const Command& command, const TokenControl& control);

// Call after a step of the clock. A revocation of all of a user's tokens follows the step only
// towards its steady time, and back. One that was made with the right time thus never moves.
void move_revocations(Tables& tables);

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_OPERATIONS_SITE_TOKENS_H_
