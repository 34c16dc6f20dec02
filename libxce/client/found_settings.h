// Where the controllers are, and the TLS files, for people's tools: from flags, the environment
// (XCE_MASTERS) and config files. I/O.
#ifndef XCE_LIBXCE_CLIENT_FOUND_SETTINGS_H_
#define XCE_LIBXCE_CLIENT_FOUND_SETTINGS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace xce::client {

struct Masters {
  std::string text;    // "host:port,..."
  std::string origin;  // "--masters", "XCE_MASTERS", a file's path, "the default"
};

// The first of: `flag` (when not empty), XCE_MASTERS, `masters` in each of `files` that exists,
// localhost:9990. InvalidArgument: a file cannot be read as TOML, or its masters is no string.
absl::StatusOr<Masters> find_masters(const std::string& flag,
                                     const std::vector<std::string>& files);

// Paths of PEM files; all empty: without TLS.
struct Tls {
  std::string ca, cert, key;
};
// Each of the three, by itself: the flag, else XCE_TLS_CA, XCE_TLS_CERT, XCE_TLS_KEY, else
// `tls_ca`, `tls_cert`, `tls_key` in the first of `files` that has it. Without a certificate and a
// key, `vouchers` stands for both (model/tls/voucher.h).
absl::StatusOr<Tls> find_tls(const Tls& flags, const std::vector<std::string>& files);

// Another text: the first of `files` that has `key` ("table.key" in a table); "": none. `example` is for the error's words.
absl::StatusOr<std::string> find_text(const std::string& key, const std::string& example,
                                      const std::vector<std::string>& files);

// ~/.config/xce/config.toml (or under XDG_CONFIG_HOME) and /etc/xce/xce.toml. Before them, while
// `xce up` runs, up_file(): unless another cluster is named by --masters, which is `flag`, or
// XCE_MASTERS. The user's file is left out if its folder is closed and in another user's HOME.
// The settings of `xce login URL` come first where they apply (model/tunnel/login.h).
std::vector<std::string> config_files(const std::string& flag = "");
// Where this user's `xce up` on this host writes how to reach its cluster. It holds a lock on that
// file for as long as it runs. "": there is no home directory.
std::string up_file();

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_FOUND_SETTINGS_H_
