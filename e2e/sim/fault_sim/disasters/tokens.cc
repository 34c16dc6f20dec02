#include "e2e/sim/fault_sim/disasters/tokens.h"

#include <algorithm>
#include <vector>

#include "libxce/client/operations.h"

namespace xce::sim::disasters {
namespace {

ApiToken new_token(const Scene& scene, uint64_t number) {
  ApiToken token;
  token.id = absl::StrCat(absl::Hex(number));
  token.user = job_owner().user;
  token.issued_ms = kEpochMs + static_cast<int64_t>(scene.world.now() / kMs);
  token.expires_ms = token.issued_ms + 3'600'000;
  return token;
}

TokenState present_state(const Cluster& cluster, const ApiToken& token) {
  return state::state_of(cluster.state().tokens(), token);
}

}  // namespace

std::string change_tokens(Scene& scene, Random& random) {
  Cluster& cluster = *scene.cluster;
  TokenControl control{TokenAction::kUse, new_token(scene, random.next())};
  std::vector<ApiToken> covered;
  if (!cluster.tokens.empty() && random.one_in(2)) {
    control = {random.one_in(3) ? TokenAction::kRevokeAll : TokenAction::kRevoke,
               one_of(random, cluster.tokens)};
    for (const ApiToken& token : cluster.tokens)
      if ((control.action == TokenAction::kRevokeAll || token.id == control.token.id) &&
          present_state(cluster, token) == TokenState::kValid)
        covered.push_back(token);
  }
  UserClient client(&scene.clients, Process::current(), kLoginHost, job_owner(),
                    kCommandDeadlineMs);
  if (client::write(client.context(), control) < 0 || scene.cluster != &cluster) return "";
  cluster.revoked_tokens.insert(cluster.revoked_tokens.end(), covered.begin(), covered.end());
  if (control.action == TokenAction::kRevokeAll) return "revoke all tokens";
  if (control.action == TokenAction::kRevoke) return "revoke token " + control.token.id;
  cluster.tokens.push_back(control.token);
  return "use token " + control.token.id;
}

void check_revocations(Scene& scene) {
  for (const ApiToken& token : scene.cluster->revoked_tokens)
    if (present_state(*scene.cluster, token) != TokenState::kRevoked)
      scene.findings.broken(Rule::kTokens, "the revoked token ", token.id, " is valid again");
}

// A step during a power cut or before a restore looks like time that has passed.
void check_valid_tokens(Scene& scene) {
  const auto is_power_cut = [](const Outage& outage) { return outage.power_cut; };
  if (scene.restored || std::any_of(scene.outages.begin(), scene.outages.end(), is_power_cut))
    return;
  for (const ApiToken& token : scene.cluster->tokens)
    if (present_state(*scene.cluster, token) == TokenState::kUnlisted)
      scene.findings.broken(Rule::kTokens, "token ", token.id, " has left the list");
  if (present_state(*scene.cluster, new_token(scene, 0)) == TokenState::kRevoked)
    scene.findings.broken(Rule::kTokens, "a new token counts as revoked");
}

}  // namespace xce::sim::disasters
