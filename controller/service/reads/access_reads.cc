#include "controller/service/reads/access_reads.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "model/access/roles.h"
#include "model/types/size.h"

namespace xce::service {

void answer_access(const state::State& state, const Request& request, Answer* answer) {
  AccessInfo info;
  info.viewer = state.viewer(*request.who);
  info.policy = state.access();
  if (info.viewer.hides_accounts) info.policy.administrators = info.policy.operators = {};
  if (!state::has_right(*request.who, authz::Right::kSeeHidden)) info.policy.blocked_users.clear();
  ApiToken token = std::get<ApiToken>(request.what);
  if (token.user.empty() || !state::has_right(*request.who, authz::Right::kTokens))
    token.user = request.who->user;
  if (!token.id.empty()) info.token = state::state_of(state.tokens(), token);
  answer->body = std::move(info);
}

// A position is the last token's user in hexadecimal, a comma and its ID. These sort as the keys do.
void answer_tokens(const state::State& state, int64_t time_ms, const Request& request,
                   Answer* answer) {
  constexpr size_t kTokensPerPage = 2000;
  const Identity& who = *request.who;
  const auto& asked = std::get<std::string>(request.what);
  const std::string& user = asked.empty() ? who.user : asked;
  const bool of_all = asked == state::kAllUsers;
  if ((of_all || user != who.user) && !state::has_right(who, authz::Right::kTokens))
    return answer->refuse(authz::role_required(authz::Right::kTokens));
  std::pair<std::string, std::string> after{of_all ? "" : user, ""};
  if (const size_t comma = request.after.find(','); comma != std::string::npos) {
    after = std::max(after, {absl::HexStringToBytes(request.after.substr(0, comma)),
                             request.after.substr(comma + 1)});
  }
  std::vector<ApiToken> page;
  for (auto it = state.tokens().upper_bound(after);
       it != state.tokens().end() && (of_all || it->first.first == user); ++it) {
    const ApiToken& token = it->second;
    if (token.id.empty() || token.expires_ms <= time_ms) continue;
    if (page.size() == kTokensPerPage) {
      answer->next_after =
          absl::StrCat(absl::BytesToHexString(page.back().user), ",", page.back().id);
      break;
    }
    answer->bytes += static_cast<int64_t>(encoded_bytes(token));
    page.push_back(token);
  }
  answer->body = std::move(page);
}

void answer_certificates(const state::State& state, const Request& request, Answer* answer) {
  constexpr size_t kRecordsPerPage = 2000;
  constexpr int64_t kRecordBytes = 256;  // without its name
  if (!state::has_right(*request.who, authz::Right::kControllers))
    return answer->refuse(authz::role_required(authz::Right::kControllers));
  const state::CertificateTable& all = state.certificates();
  std::vector<CertificateRecord> page;
  for (auto it = all.upper_bound(request.after); it != all.end(); ++it) {
    if (page.size() == kRecordsPerPage) {
      answer->next_after = page.back().serial;
      break;
    }
    answer->bytes += kRecordBytes + static_cast<int64_t>(it->second.name.size());
    page.push_back(it->second);
  }
  answer->body = std::move(page);
}

}  // namespace xce::service
