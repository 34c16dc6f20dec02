// The tokens of the REST API that are listed or revoked. A token is valid by its signature alone,
// so a record matters only until the token expires. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_TOKEN_TABLE_H_
#define XCE_CONTROLLER_STATE_TABLES_TOKEN_TABLE_H_

#include <map>
#include <string>
#include <utility>

#include "model/types/access.h"

namespace xce::state {

// By user and ID. The record without an ID revokes all tokens of its user that were issued up
// to its `revoked_ms`. It never expires.
using TokenTable = std::map<std::pair<std::string, std::string>, ApiToken>;

inline TokenState state_of(const TokenTable& tokens, const ApiToken& token) {
  const auto listed = token.id.empty() ? tokens.end() : tokens.find({token.user, token.id});
  const bool is_listed = listed != tokens.end();
  if (is_listed && listed->second.revoked_ms != 0) return TokenState::kRevoked;
  // A token's time is in whole seconds, so one that was listed just after the revocation may seem
  // to precede it. Listing an older one again does not revive it.
  const auto all = tokens.find({token.user, ""});
  if (all != tokens.end() && token.issued_ms <= all->second.revoked_ms - (is_listed ? 1000 : 0))
    return TokenState::kRevoked;
  return is_listed ? TokenState::kValid : TokenState::kUnlisted;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_TOKEN_TABLE_H_
