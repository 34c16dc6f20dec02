#include "controller/state/operations/site/tokens.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "model/codes/access.h"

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

// The controllers' clocks may be ahead, so this is the earlier of cluster time and steady time.
int64_t cautious_now_ms(const Tables& tables) {
  return tables.now_ms - std::max<int64_t>(tables.ledger.head().clock_offset_ms, 0);
}

bool has_expired(const ApiToken& token, int64_t now_ms) {
  return token.expires_ms < now_ms - kKeptAfterExpiryMs;
}

// Steady time can be ahead too, after a power cut. A revoked token therefore leaves only a full list.
void drop_expired(Tables& tables, TokenRange range) {
  for (auto it = range.first; it != range.second;) {
    tables.count_progress();
    const bool drops =
        it->second.revoked_ms == 0 && has_expired(it->second, cautious_now_ms(tables));
    it = drops ? tables.tokens.erase(it) : std::next(it);
  }
}

// The order in which records leave a full list.
enum class Leaving { kExpired, kUnnamed, kSeemsExpired, kSeemsCovered, kNever };

// A script may log in for each request, so its user's unnamed tokens can leave. They stay valid, and
// are listed again at their next use.
Leaving leaving_of(const Tables& tables, const ApiToken& token, const std::string& user) {
  if (token.id.empty()) return Leaving::kNever;
  if (has_expired(token, cautious_now_ms(tables))) return Leaving::kExpired;
  const bool seems_expired = has_expired(token, tables.now_ms);
  if (token.revoked_ms == 0) {
    if (token.name.empty() && token.user == user) return Leaving::kUnnamed;
    return seems_expired ? Leaving::kSeemsExpired : Leaving::kNever;
  }
  const bool covered = token.issued_ms <= revoked_until_ms(tables.tokens, token.user);
  return seems_expired || covered ? Leaving::kSeemsCovered : Leaving::kNever;
}

Result make_room(Tables& tables, const std::string& user) {
  TokenTable& tokens = tables.tokens;
  drop_expired(tables, tokens_of(tokens, user));
  if (tokens.size() >= kMaxTokens) drop_expired(tables, {tokens.begin(), tokens.end()});
  const TokenRange own = tokens_of(tokens, user);
  const bool has_too_many =
      static_cast<size_t>(std::distance(own.first, own.second)) >= kMaxTokensPerUser;
  if (!has_too_many && tokens.size() < kMaxTokens) return {};
  const auto [begin, end] = has_too_many ? own : TokenRange(tokens.begin(), tokens.end());
  auto first = end;
  std::pair<Leaving, int64_t> first_rank{Leaving::kNever, INT64_MIN};
  for (auto it = begin; it != end; ++it) {
    tables.count_progress();
    const ApiToken& token = it->second;
    const Leaving leaving = leaving_of(tables, token, user);
    const std::pair rank(leaving,
                         leaving == Leaving::kUnnamed ? token.issued_ms : token.expires_ms);
    if (rank >= first_rank) continue;
    first = it;
    first_rank = rank;
  }
  if (first == end) {
    return refuse(has_too_many ? code::kTooManyTokens(user, kMaxTokensPerUser)
                               : code::kTokenTableFull(kMaxTokens));
  }
  tokens.erase(first);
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
    listed.revoked_ms = revoked_until_ms(tables.tokens, token.user);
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
  return refuse(
      code::kTokenNotFound(wanted.user, cut_text(tables.version, wanted.id, kMaxTokenTextBytes)));
}

// Whether the text is a list, a pattern or a group. Another issuer may call a user anything, so a
// listed token proves that it is a name.
bool names_several_users(TokenTable& tokens, const std::string& text) {
  const TokenRange listed = tokens_of(tokens, text);
  return listed.first == listed.second &&
         (text.find_first_of(",;*? \t\r\n") != std::string::npos || text[0] == authz::kGroupPrefix);
}

// This is never refused for lack of room: it adds at most one record for each user. In that record,
// issued_ms is the steady time of the revocation, and expires_ms its first revoked_ms.
Result revoke_all_tokens(Tables& tables, const std::string& user) {
  if (tables.follows(rule::kOneTokenUser) && names_several_users(tables.tokens, user))
    return refuse(code::kTokenUserIsList(user));
  ApiToken& all = tables.tokens[{user, ""}];
  all.user = user;
  all.issued_ms = tables.now_ms - tables.ledger.head().clock_offset_ms;
  all.expires_ms = all.revoked_ms = std::max(all.revoked_ms, tables.now_ms);
  Result result;
  const auto [begin, end] = tokens_of(tables.tokens, user);
  for (auto it = begin; it != end;) {
    ApiToken& token = it->second;
    if (token.revoked_ms == 0) {
      if (token.expires_ms > tables.now_ms) ++result.count;
      token.revoked_ms = tables.now_ms;
    }
    const bool stays_covered = token.issued_ms <= cautious_now_ms(tables);
    it = stays_covered ? tables.tokens.erase(it) : std::next(it);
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
  // A restore under a clock that was ahead must not lock everybody out until that time.
  if (const auto everyone = context.tables.tokens.find({}); everyone != context.tables.tokens.end())
    everyone->second.revoked_ms = std::min(everyone->second.revoked_ms, context.now_ms);
  if (control.action == TokenAction::kRevoke) return revoke_token(context.tables, token);
  if (control.action == TokenAction::kRevokeAll)
    return revoke_all_tokens(context.tables, token.user);
  return list_token(context.tables, std::move(token), control.action == TokenAction::kIssue);
}

void move_revocations(Tables& tables) {
  for (auto& [key, all] : tables.tokens) {
    tables.count_progress();
    if (!all.id.empty() || all.issued_ms == 0) continue;
    const auto [earliest_ms, latest_ms] = std::minmax(all.issued_ms, all.expires_ms);
    all.revoked_ms =
        std::clamp(all.issued_ms + tables.ledger.head().clock_offset_ms, earliest_ms, latest_ms);
  }
}

}  // namespace xce::state
