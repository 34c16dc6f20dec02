// The tokens of the REST API that are listed or revoked. A token is valid by its signature alone,
// so a record matters only until the token expires. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_TOKEN_TABLE_H_
#define XCE_CONTROLLER_STATE_TABLES_TOKEN_TABLE_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "model/types/access.h"

namespace xce::state {

// By user and ID. The record without an ID revokes all tokens of its user that were issued up
// to its `revoked_ms`. It never expires. A restore leaves such a record without a user, for everyone.
using TokenTable = std::map<std::pair<std::string, std::string>, ApiToken>;

// The time up to which all tokens of this user are revoked. Without one, it is before any token's.
inline int64_t revoked_until_ms(const TokenTable& tokens, const std::string& user) {
  int64_t until_ms = INT64_MIN / 2;
  for (const std::string& each : {user, std::string()})
    if (const auto all = tokens.find({each, ""}); all != tokens.end())
      until_ms = std::max(until_ms, all->second.revoked_ms);
  return until_ms;
}

// A restored cluster does not know which tokens were revoked after its backup, so none stays valid.
inline void revoke_tokens_until(int64_t restored_ms, TokenTable* tokens) {
  for (auto& [key, token] : *tokens)
    if (token.revoked_ms == 0 && token.issued_ms <= restored_ms) token.revoked_ms = restored_ms;
  (*tokens)[{}].revoked_ms = restored_ms;
}

inline TokenState state_of(const TokenTable& tokens, const ApiToken& token) {
  const auto listed = token.id.empty() ? tokens.end() : tokens.find({token.user, token.id});
  const bool is_listed = listed != tokens.end();
  if (is_listed && listed->second.revoked_ms != 0) return TokenState::kRevoked;
  // A token's time is in whole seconds, so one that was listed just after the revocation may seem
  // to precede it. Listing an older one again does not revive it.
  if (token.issued_ms <= revoked_until_ms(tokens, token.user) - (is_listed ? 1000 : 0))
    return TokenState::kRevoked;
  return is_listed ? TokenState::kValid : TokenState::kUnlisted;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_TOKEN_TABLE_H_
