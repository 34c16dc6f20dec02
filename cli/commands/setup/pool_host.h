// Installs the credential of a pool's host (model/tls/host_credential.h): the host's own key, its
// certificate and the settings. Every function can be interrupted and repeated, and then keeps the
// key, which the controllers may already know. Blocking.
#ifndef XCE_CLI_COMMANDS_SETUP_POOL_HOST_H_
#define XCE_CLI_COMMANDS_SETUP_POOL_HOST_H_

#include <string>

#include "absl/status/status.h"
#include "model/tls/host_credential.h"

namespace xce::cli {

// The worker's files in a directory of certificates.
net::TlsFiles worker_files_in(const std::string& pki_dir);

// Writes those files. Does nothing for a cluster without TLS.
absl::Status install_host_certificate(const net::HostCredential& credential,
                                      const std::string& pki_dir);

// Fetches the revocation list, and replaces those files with a new credential's if they are due or
// `forced`. `authorities` are the addresses at which the authority may be, with commas. Returns
// whether it has replaced them.
absl::StatusOr<bool> renew_host_certificate(const std::string& authorities,
                                            const std::string& pki_dir, bool forced);
// Those addresses for these controllers.
std::string authorities_beside(const std::string& masters);

// Installs the credential in /etc/xce, below `root`. Keeps the settings that the credential does
// not decide. AlreadyExists, unless `replace` is set: the machine belongs to another cluster, or
// has a permanent worker certificate.
absl::Status enroll_pool_host(const net::HostCredential& credential, bool replace,
                              const std::string& root = "");

// The settings file of a worker without installation, and of the commands in its jobs.
std::string private_worker_settings(const net::HostCredential& credential,
                                    const std::string& pki_dir, const std::string& voucher);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETUP_POOL_HOST_H_
