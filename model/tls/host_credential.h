// The credential with which one instance of a pool joins the cluster (docs/internals/pools.md). The
// scheduler makes it, the provider carries it, and `xce join` turns it into the host's certificate.
// It is valid as long as the scheduler's certificate. Any thread.
#ifndef XCE_MODEL_TLS_HOST_CREDENTIAL_H_
#define XCE_MODEL_TLS_HOST_CREDENTIAL_H_

#include <string>

#include "absl/status/statusor.h"
#include "model/tls/key_pair.h"
#include "model/tls/tls.h"

namespace xce::net {

struct HostCredential {
  std::string host, instance_key;
  std::string masters;  // the controllers' addresses
  // In PEM, and empty in a cluster without TLS. `certificate` includes those of its signers.
  std::string ca, certificate, key;
};

// Returns the text of a join file: one line of JSON in ASCII. `scheduler` is empty in a cluster
// without TLS. Reads its files. InvalidArgument: a name is invalid, or the certificate is not a
// scheduler's. Other errors are those of read_key_pair().
absl::StatusOr<std::string> make_host_credential(const TlsFiles& scheduler,
                                                 const std::string& masters,
                                                 const std::string& host,
                                                 const std::string& instance_key);
// The same with a scheduler's certificate and key in memory. `credential` has all other fields.
absl::StatusOr<std::string> sign_host_credential(const PemPair& scheduler,
                                                 HostCredential credential);

// Whether the text is meant as a credential, and not as another kind of join file.
bool is_host_credential(const std::string& text);
// InvalidArgument: the text is not a complete credential.
absl::StatusOr<HostCredential> parse_host_credential(const std::string& text);

// Signs the host's own private key, in PEM, with the credential. Returns the worker's certificate
// chain in PEM. InvalidArgument: the credential is damaged, or is for another host or instance than
// it says.
absl::StatusOr<std::string> certify_host_key(const HostCredential& credential,
                                             const std::string& host_key);

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_HOST_CREDENTIAL_H_
