#include "model/tls/certify_c_api.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <string>

#include "model/tls/pki.h"
#include "model/tunnel/stream.h"

bool xce_certify_user(const char* cert_file, const char* key_file, const char* user, uint32_t uid,
                      uint32_t gid, const char* token_id, int64_t token_issued_s,
                      int64_t token_left_s, const char* open_key, char** text) {
  xce::net::CertIdentity identity{xce::Role::kUser, user, true, uid, gid};
  identity.token_id = token_id;
  identity.token_issued_s = token_issued_s;
  const int64_t life_s = std::clamp<int64_t>(token_left_s, 1, xce::tunnel::kCertificateLifeS);
  const absl::StatusOr<std::string> chain =
      xce::net::pki_vouch({"", cert_file, key_file}, identity, open_key, static_cast<int>(life_s));
  *text = strdup(chain.value_or(std::string(chain.status().message())).c_str());
  if (*text == nullptr) std::abort();
  return chain.ok();
}
