#include "e2e/sim/fault_sim/system/token_checks.h"

#include <variant>

#include "absl/algorithm/container.h"

namespace xce::sim {

void TokenChecks::applied(const Entry& entry, const state::Applied& applied) {
  for (size_t i = 0; i < entry.commands.size(); ++i) {
    const Command& command = entry.commands[i];
    const auto* const control = std::get_if<TokenControl>(&command.op);
    if (control != nullptr && applied.results[i].status == 0 &&
        !absl::c_linear_search(applied.repeated, i))
      accepted(*control, control->token.user.empty() ? command.who.user : control->token.user);
  }
}

void TokenChecks::accepted(const TokenControl& control, const std::string& user) {
  const ApiToken& named = control.token;
  if (control.action == TokenAction::kIssue || control.action == TokenAction::kUse) {
    (listed_[named.id] = named).user = user;
    return;
  }
  const bool all = control.action == TokenAction::kRevokeAll;
  for (const auto& [id, token] : listed_)
    if (token.user == user && (all || id == named.id || token.name == named.id))
      revoked_at_.emplace(id, scene_.state.applied());
  for (const ApiToken& token : scene_.tokens)
    if (all && token.user == user && token.issued_ms <= scene_.state.now_ms())
      revoked_at_.emplace(token.id, scene_.state.applied());
}

void TokenChecks::reported(const std::string& id, TokenState state, Index index) {
  const auto revoked = revoked_at_.find(id);
  if (revoked == revoked_at_.end() || index < revoked->second) return;
  scene_.report.coverage.count(Situation::kRevokedToken);
  if (state != TokenState::kRevoked)
    scene_.findings.broken(Rule::kTokens, "token ", id, " is ",
                           state == TokenState::kValid ? "valid" : "unlisted", " at entry ", index,
                           ", but entry ", revoked->second, " has revoked it");
}

}  // namespace xce::sim
