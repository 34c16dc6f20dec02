// What `xce setup` writes for a machine, and `xce join` puts in place there. JSON:
//   {"start": ["xce-controller", ...],    units of systemd
//    "files": {"/etc/xce/xce.toml": {"owner": "root", "mode": 420, "text": "..."}, ...},
//    "token": {"authority": "ctl1:9989", "until": 1767225600, "secret": "hex", "login": false}}
// With a token the machine gets its certificate from the authority. The file is then good for any
// number of workers, until that time (seconds since the epoch).
#ifndef XCE_CLI_COMMANDS_SETUP_MACHINE_FILE_H_
#define XCE_CLI_COMMANDS_SETUP_MACHINE_FILE_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "cli/commands/setup/authority.h"
#include "common/base/files.h"
#include "common/base/json_parse.h"
#include "model/json/json.h"

namespace xce::cli {

inline const std::string kSettings = "/etc/xce/xce.toml";
inline const std::string kAuthority = "/etc/xce/authority";  // on the first controller
inline const std::string kVoucherSocket = "/run/xce/voucher";

// That of the first controller has the records of all certificates.
inline constexpr size_t kMaxJoinFileBytes = size_t{64} << 20;

// Reads a settings file, a key or a certificate, of at most 1 MiB.
inline absl::StatusOr<std::string> read_setup_file(const std::string& path) {
  return read_whole_file(path, size_t{1} << 20);
}
// The same, but a missing file is empty.
absl::StatusOr<std::string> read_setup_file_if_any(const std::string& path);
// The lines of a settings file that name a certificate of `folder`, NAME.crt, and its key.
std::string tls_lines(const std::string& folder, const std::string& name);
// What tokens of the REST interface are signed with.
std::string new_web_secret();

class MachineFile {
 public:
  MachineFile() = default;
  // Throws Json::exception.
  explicit MachineFile(const std::string& text) : json_(parse_json<Json>(text)) {}

  void start(const std::vector<std::string>& units) { json_["start"] = units; }
  void add(const std::string& path, const std::string& text, const std::string& owner = "root",
           mode_t mode = 0644) {
    json_["files"][path] = Json{{"owner", owner}, {"mode", mode}, {"text", text}};
  }
  void add_certificate(const std::string& name, const std::string& certificate,
                       const std::string& key, const std::string& owner = "root") {
    add(kPki + "/" + name + ".crt", certificate);
    add(kPki + "/" + name + ".key", key, owner, 0600);
  }
  void add_token(const std::string& authority, const Token& token) {
    json_["token"] = Json{{"authority", authority},
                          {"until", token.until_s},
                          {"secret", absl::BytesToHexString(token.secret)},
                          {"login", token.for_login}};
  }
  const Json& json() const { return json_; }

 private:
  Json json_;
};

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_SETUP_MACHINE_FILE_H_
