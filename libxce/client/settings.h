// The connection settings of XCE's own programs, as their flags give them. Reads no file.
#ifndef XCE_LIBXCE_CLIENT_SETTINGS_H_
#define XCE_LIBXCE_CLIENT_SETTINGS_H_

#include <string>

#include "absl/status/statusor.h"
#include "model/types/types.h"
#include "xce/client.h"

namespace xce::client {

struct Settings {
  std::string peers;  // "[name=]host:port[,...]"
  Role role = Role::kUser;
  std::string name;                       // of a host or a daemon
  std::string tls_ca, tls_cert, tls_key;  // paths of PEM files; all three, or none
  int call_deadline_ms = 0;               // 0: libxce's default
};

// For xcecli_ctx_init. InvalidArgument names the entry of the peers, or the path, that is wrong.
absl::StatusOr<xce_client_config_t> config_of(const Settings& settings);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_SETTINGS_H_
