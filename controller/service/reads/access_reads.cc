#include "controller/service/reads/access_reads.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "model/access/roles.h"
#include "model/types/size.h"

namespace xce::service {

void answer_access(const VisibleState& state, const Request& request, Answer* answer) {
  answer->body = state.access(std::get<ApiToken>(request.what));
}

// A position is the last token's user in hexadecimal, a comma and its ID. These sort as the keys do.
void answer_tokens(const VisibleState& state, int64_t time_ms, const Request& request,
                   Answer* answer) {
  constexpr size_t kTokensPerPage = 2000;
  const auto& asked = std::get<std::string>(request.what);
  std::pair<std::string, std::string> after;
  if (const size_t comma = request.after.find(','); comma != std::string::npos) {
    after = {absl::HexStringToBytes(request.after.substr(0, comma)),
             request.after.substr(comma + 1)};
  }
  std::vector<ApiToken> page;
  const auto add = [&](const ApiToken& token) {
    if (token.id.empty() || token.expires_ms <= time_ms) return true;
    if (page.size() == kTokensPerPage) {
      answer->next_after =
          absl::StrCat(absl::BytesToHexString(page.back().user), ",", page.back().id);
      return false;
    }
    answer->bytes += static_cast<int64_t>(encoded_bytes(token));
    page.push_back(token);
    return true;
  };
  if (!state.visit_tokens(asked.empty() ? state.who().user : asked, std::move(after), add))
    return answer->refuse(authz::role_required(authz::Right::kTokens));
  answer->body = std::move(page);
}

void answer_services(const VisibleState& state, const Request& request, Answer* answer) {
  constexpr size_t kPageBytes = size_t{512} * 1024;
  std::vector<ServiceRecord> page;
  size_t bytes = 0;
  state.visit_services(request.after, [&](const std::string&, const ServiceRecord& record) {
    if (bytes >= kPageBytes) {
      answer->next_after = page.back().label;
      return false;
    }
    bytes += encoded_bytes(record);
    page.push_back(record);
    return true;
  });
  answer->bytes += static_cast<int64_t>(bytes);
  answer->body = std::move(page);
}

void answer_certificates(const VisibleState& state, const Request& request, Answer* answer) {
  constexpr size_t kRecordsPerPage = 2000;
  constexpr int64_t kRecordBytes = 256;  // without its name
  const state::CertificateTable* const all = state.certificates();
  if (all == nullptr) return answer->refuse(authz::role_required(authz::Right::kControllers));
  std::vector<CertificateRecord> page;
  for (auto it = all->upper_bound(request.after); it != all->end(); ++it) {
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
