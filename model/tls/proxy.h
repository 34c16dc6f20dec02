// Proxy certificates (RFC 3820): how they are signed, and whose identity a chain of them proves.
// Private to model/tls. No I/O; any thread.
//
// The signer of a proxy certificate chooses its contents freely. Its meaning therefore depends only
// on its position below the certificate that the authority has issued:
//   controller, worker or API server -> user
//   scheduler -> credential -> host [-> user]
// The last common name of a user is NAME/UID/GID, and that of a credential is HOST/INSTANCE_KEY.
// A host's certificate contributes only its public key. No other chain proves anything.
#ifndef XCE_MODEL_TLS_PROXY_H_
#define XCE_MODEL_TLS_PROXY_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/tls/pem.h"
#include "model/tls/tls.h"

namespace xce::net {

// Certificates, each followed by its signer.
using Chain = std::vector<Certificate>;

// All certificates in `pem`.
Chain parse_chain(const std::string& pem);
std::string pem_of(const Chain& chain);

// Gives the certificate a random serial number. Returns false on failure.
bool set_random_serial(X509* certificate);

// Signs a proxy certificate for `key`, and returns it in PEM. It is valid for `life_s` seconds from
// now or, if that is 0, exactly as long as the signer's certificate.
absl::StatusOr<std::string> sign_proxy(X509* signer, EVP_PKEY* signer_key, EVP_PKEY* key,
                                       const std::string& common_name, int life_s);

// The identity of the first certificate. Signatures and dates are not checked here.
// InvalidArgument: the chain proves no identity.
absl::StatusOr<CertIdentity> identity_of(const std::vector<X509*>& chain);
absl::StatusOr<CertIdentity> identity_of(const Chain& chain);

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_PROXY_H_
