#include "frontend/session/token_record.h"

#include <algorithm>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/json_parse.h"
#include "common/base/status_macros.h"
#include "model/json/json.h"
#include "model/tls/pki.h"

namespace xce::cli {
namespace {

absl::StatusOr<ApiToken> record_of_token(const std::string& token) {
  constexpr size_t kIdDigits = 16;
  absl::Status invalid = absl::InternalError("the new token has an unknown format");
  const std::vector<std::string> parts = absl::StrSplit(token, '.');
  std::string payload;
  if (parts.size() != 3 || !absl::WebSafeBase64Unescape(parts[1], &payload)) return invalid;
  ApiToken record;
  record.id = net::pki_digest(absl::StrCat(parts[0], ".", parts[1])).substr(0, kIdDigits);
  try {
    const Json claims = parse_json<Json>(payload);
    record.user = claims.at("sub").get<std::string>();
    record.role = claims.at("xce_role").get<std::string>();
    record.issued_ms = claims.at("iat").get<int64_t>() * 1000;
    record.expires_ms = claims.at("exp").get<int64_t>() * 1000;
  } catch (const Json::exception&) {
    return invalid;
  }
  return record;
}

}  // namespace

absl::Status record_token(const Connection& connection, const std::string& token,
                          const std::string& name) {
  TokenControl control;
  control.action = TokenAction::kIssue;
  ASSIGN_OR_RETURN(control.token, record_of_token(token));
  control.token.name = name;
  ASSIGN_OR_RETURN(const auto session, Session::open(connection));
  return session->write("cannot store the token's name", control).status();
}

void try_to_record_token(Connection connection, const std::string& token) {
  constexpr int kPatienceMs = 400;
  connection.deadline_ms = std::min(connection.deadline_ms, kPatienceMs);
  connection.deadline_given = true;
  connection.notice = false;
  record_token(connection, token, "").IgnoreError();
}

}  // namespace xce::cli
