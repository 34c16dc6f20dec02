#include "frontend/session/login.h"

#include <unistd.h>

#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/base/files.h"
#include "common/base/status_macros.h"
#include "common/base/user_database.h"
#include "frontend/session/authority_call.h"
#include "frontend/session/token_key.h"
#include "model/text/parse.h"
#include "model/tunnel/login.h"

namespace xce::cli {
namespace {

constexpr size_t kMaxKeyBytes = size_t{1} << 20;

// `xce up` keeps its secret next to its token.
absl::StatusOr<std::string> read_up_key() {
  ASSIGN_OR_RETURN(const std::string token, find_text("token_file", "", {up_file()}));
  return read_whole_file(std::filesystem::path(token).replace_extension(".key"), kMaxKeyBytes);
}

// Makes tokens with equal claims differ, so that each can be revoked alone.
std::string random_token_id() {
  std::string bytes(12, '\0');
  if (getentropy(bytes.data(), bytes.size()) != 0) std::abort();
  return absl::BytesToHexString(bytes);
}

absl::StatusOr<net::CertIdentity> identity_of_user(const std::string& name) {
  const auto found = unix_user_named(name).entry;
  if (!found) {
    return absl::NotFoundError(absl::StrCat("user ", name, " does not exist on this machine"));
  }
  return net::CertIdentity{Role::kUser, name, true, found->uid, found->gid};
}

}  // namespace

std::string web_token(const std::string& secret, const net::CertIdentity& user, bool administrator,
                      int64_t life_s) {
  const int64_t now_s = std::time(nullptr);
  const Json claims{{"sub", user.name},
                    {"sun", user.name},  // Slurm's name for it
                    {"xce_role", administrator ? "admin" : "user"},
                    {"xce_uid", user.uid},
                    {"xce_gid", user.gid},
                    {"jti", random_token_id()},
                    {"iat", now_s},
                    {"exp", now_s + life_s}};
  const std::string text = absl::StrCat(absl::WebSafeBase64Escape(R"({"alg":"HS256","typ":"JWT"})"),
                                        ".", absl::WebSafeBase64Escape(json_text(claims)));
  return text + "." + absl::WebSafeBase64Escape(net::hmac_sha256(signing_secret(secret), text));
}

absl::StatusOr<std::string> log_in(const std::string& address, const net::TlsFiles& files,
                                   uint32_t hours, uint32_t seconds) {
  ASSIGN_OR_RETURN(auto context, net::TlsContext::load(files));
  Json request = Json::object();
  if (hours != 0) request["hours"] = absl::StrCat(hours);
  if (seconds != 0) request["seconds"] = absl::StrCat(seconds);
  const absl::StatusOr<Json> answer =
      authority::ask(address, authority::kLogin, std::move(context), request);
  if (!answer.ok()) return answer.status();
  return authority::text_of(*answer, "token");
}

absl::StatusOr<std::string> own_token(const Masters& masters, const Tls& tls,
                                      const std::string& user, uint32_t life_s) {
  if (masters.origin == up_file()) {
    ASSIGN_OR_RETURN(const std::string text, read_up_key());
    return web_token(text, {Role::kUser, user, true, geteuid(), getegid()}, true,
                     life_s == 0 ? kMaxLoginHours * 3600 : life_s);  // a restart changes the key
  }
  if (tunnel::is_outside()) {
    return absl::FailedPreconditionError(
        "this machine gets no new tokens through the API server; to renew its own, run "
        "'xce login URL'");
  }
  if (tls.ca.empty()) {
    return absl::FailedPreconditionError(
        "a cluster without TLS cannot authenticate you; create a token with 'xce_apiserver token'");
  }
  // A refusal may come from one controller's incomplete setup, so the others are asked too.
  absl::Status failure = absl::UnavailableError("no controller is configured");
  for (const std::string& master : split_commas(masters.text)) {
    absl::StatusOr<std::string> token =
        log_in(authority_beside(master), {tls.ca, tls.cert, tls.key}, (life_s + 3599) / 3600,
               life_s % 3600 == 0 ? 0 : life_s);
    if (token.ok()) return token;
    if (absl::IsUnavailable(failure)) failure = token.status();
  }
  return failure;
}

absl::StatusOr<std::string> token_for_user(const Masters& masters, const Tls& tls,
                                           const std::string& user, uint32_t life_s) {
  ASSIGN_OR_RETURN(const net::CertIdentity who, identity_of_user(user));
  const bool is_own = who.uid == geteuid();
  absl::StatusOr<std::string> secret;
  if (masters.origin == up_file()) {
    secret = read_up_key();
  } else if (geteuid() == 0) {
    secret = read_whole_file(kPki + "/token.key", kMaxKeyBytes);
  }
  if (secret.ok()) return web_token(*secret, who, is_own || who.uid == 0, life_s);
  if (is_own) return own_token(masters, tls, user, life_s);
  return absl::PermissionDeniedError("only root on a controller can get a token for another user");
}

}  // namespace xce::cli
