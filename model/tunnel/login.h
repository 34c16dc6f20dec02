// What `xce login URL` has stored for this user, and whether this process uses it. The folder is
// written by xce_tunnel (apiserver/xce_tunnel/folder.go lists its files). I/O; any thread.
#ifndef XCE_MODEL_TUNNEL_LOGIN_H_
#define XCE_MODEL_TUNNEL_LOGIN_H_

#include <cstdint>
#include <optional>
#include <string>

namespace xce::tunnel {

// ~/.config/xce, or that under XDG_CONFIG_HOME. "": there is no home directory.
std::string config_folder();
// Where this user's `xce up` on this host writes how to reach its cluster. "": as above.
std::string up_file();
// Whether that `xce up` runs, during which it holds a lock on the file.
bool is_up_running();

// Where a login is stored, whether or not there is one. "": as above.
std::string login_folder();

// Whether this process reaches its cluster through an API server. It then shares neither files nor
// user accounts with the cluster. A login does not apply inside a job, which may share the folder,
// nor while `xce up` runs or XCE_TLS_CERT names another certificate.
bool is_outside();

// A user as the cluster knows them.
struct Account {
  std::string name;
  uint32_t uid = 0;
  std::string home;
};
// Empty unless is_outside().
std::optional<Account> cluster_account();

}  // namespace xce::tunnel

#endif  // XCE_MODEL_TUNNEL_LOGIN_H_
