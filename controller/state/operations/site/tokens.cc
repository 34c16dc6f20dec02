#include "controller/state/operations/site/tokens.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "libxce/codes/access.h"

namespace xce::state {
namespace {

constexpr size_t kMaxTokenTextBytes = 64;
// An API server's clock may be behind, and it accepts a token for a moment after its expiry.
constexpr int64_t kKeptAfterExpiryMs = 600'000;

using TokenRange = std::pair<TokenTable::iterator, TokenTable::iterator>;

// Without the record that revokes the unlisted ones.
TokenRange tokens_of(TokenTable& tokens, const std::string& user) {
  return {tokens.upper_bound({user, ""}), tokens.lower_bound({user + '\0', ""})};
}

bool is_plain_word(const std::string& text) {
  return text.size() <= kMaxTokenTextBytes && absl::c_all_of(text, [](unsigned char c) {
           return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-';
         });
}

void drop_expired(Tables& tables, TokenRange range) {
  for (auto it = range.first; it != range.second;) {
    tables.count_progress();
    const ApiToken& token = it->second;
    const bool expired = !token.id.empty() && token.expires_ms < tables.now_ms - kKeptAfterExpiryMs;
    it = expired ? tables.tokens.erase(it) : std::next(it);
  }
}

// A script may log in for each request, so a user's oldest unnamed token leaves the list. It stays
// valid, and is listed again at its next use.
Result make_room(Tables& tables, const std::string& user) {
  TokenTable& tokens = tables.tokens;
  drop_expired(tables, tokens_of(tokens, user));
  if (tokens.size() >= kMaxTokens) drop_expired(tables, {tokens.begin(), tokens.end()});
  const auto [begin, end] = tokens_of(tokens, user);
  auto oldest = end;
  size_t count = 0;
  for (auto it = begin; it != end; ++it, ++count) {
    const ApiToken& token = it->second;
    if (token.name.empty() && token.revoked_ms == 0 &&
        (oldest == end || token.issued_ms < oldest->second.issued_ms)) {
      oldest = it;
    }
  }
  if (count < kMaxTokensPerUser && tokens.size() < kMaxTokens) return {};
  if (oldest == end) {
    return refuse(count < kMaxTokensPerUser ? code::kTokenTableFull(kMaxTokens)
                                            : code::kTooManyTokens(user, kMaxTokensPerUser));
  }
  tokens.erase(oldest);
  return {};
}

Result list_token(Tables& tables, ApiToken token, bool is_new) {
  if (token.id.empty() || token.expires_ms <= 0 || !is_plain_word(token.id) ||
      !is_plain_word(token.name) || !is_plain_word(token.role)) {
    return refuse(code::kInvalidTokenRecord());
  }
  if (tables.tokens.count({token.user, token.id}) != 0) return {};
  // A new token's time is in whole seconds, so it may seem to precede a revocation.
  if (!is_new && state_of(tables.tokens, token) == TokenState::kRevoked)
    return refuse(code::kTokenWasRevoked());
  Result result = make_room(tables, token.user);
  if (result.status != 0) return result;
  token.revoked_ms = 0;
  ApiToken& listed = tables.tokens[{token.user, token.id}] = token;
  // Lists show the record itself, so it must not hide an earlier revocation of all tokens.
  if (state_of(tables.tokens, token) == TokenState::kRevoked)
    listed.revoked_ms = tables.tokens.at({token.user, ""}).revoked_ms;
  result.count = 1;
  return result;
}

Result revoke_token(Tables& tables, const ApiToken& wanted) {
  const bool is_id = !wanted.id.empty() && tables.tokens.count({wanted.user, wanted.id}) != 0;
  Result result;
  bool found = false;
  const auto [begin, end] = tokens_of(tables.tokens, wanted.user);
  for (auto it = begin; it != end && !wanted.id.empty(); ++it) {
    ApiToken& token = it->second;
    if ((is_id ? token.id : token.name) != wanted.id) continue;
    found = true;
    if (token.revoked_ms != 0) continue;
    token.revoked_ms = tables.now_ms;
    ++result.count;
  }
  if (found) return result;
  return refuse(code::kTokenNotFound(wanted.user, wanted.id.substr(0, kMaxTokenTextBytes)));
}

// This is never refused for lack of room: it adds at most one record for each user.
Result revoke_all_tokens(Tables& tables, const std::string& user) {
  constexpr int64_t kMaxClockLeadMs = 60'000;  // API servers refuse tokens from further ahead
  ApiToken& all = tables.tokens[{user, ""}];
  all.user = user;
  all.revoked_ms = std::max(all.revoked_ms, tables.now_ms);
  Result result;
  const auto [begin, end] = tokens_of(tables.tokens, user);
  for (auto it = begin; it != end;) {
    ApiToken& token = it->second;
    if (token.revoked_ms == 0 && token.expires_ms > tables.now_ms) ++result.count;
    if (token.issued_ms > tables.now_ms + kMaxClockLeadMs) {  // the clock was set back
      token.revoked_ms = tables.now_ms;
      ++it;
      continue;
    }
    all.revoked_ms = std::max(all.revoked_ms, token.issued_ms);
    it = tables.tokens.erase(it);
  }
  return result;
}

}  // namespace

Result control_tokens(ApplyContext& context, const Command& command, const TokenControl& control) {
  const Identity& who = command.who;
  ApiToken token = control.token;
  if (token.user.empty()) token.user = who.user;
  if ((who.role != Role::kUser || token.user != who.user) &&
      !has_right(who, authz::Right::kTokens)) {
    return refuse(authz::role_required(authz::Right::kTokens));
  }
  if (token.user.empty() || token.user == kAllUsers || token.user.size() > kMaxUserNameBytes)
    return refuse(code::kInvalidTokenUser(kMaxUserNameBytes));
  if (control.action == TokenAction::kRevoke) return revoke_token(context.tables, token);
  if (control.action == TokenAction::kRevokeAll)
    return revoke_all_tokens(context.tables, token.user);
  return list_token(context.tables, std::move(token), control.action == TokenAction::kIssue);
}

}  // namespace xce::state
