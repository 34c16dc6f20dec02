#include "model/tls/certify_c_api.h"

#include <cstdlib>
#include <cstring>
#include <string>

#include "model/tls/pki.h"
#include "model/tunnel/stream.h"

bool xce_certify_user(const char* cert_file, const char* key_file, const char* user, uint32_t uid,
                      uint32_t gid, const char* open_key, char** text) {
  const absl::StatusOr<std::string> chain =
      xce::net::pki_vouch({"", cert_file, key_file}, {xce::Role::kUser, user, true, uid, gid},
                          open_key, xce::tunnel::kCertificateLifeS);
  *text = strdup(chain.value_or(std::string(chain.status().message())).c_str());
  if (*text == nullptr) std::abort();
  return chain.ok();
}
