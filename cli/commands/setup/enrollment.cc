#include "cli/commands/setup/enrollment.h"

#include <pwd.h>
#include <unistd.h>

#include <filesystem>

#include "absl/strings/str_cat.h"
#include "libxce/base/new_file.h"
#include "libxce/base/status_macros.h"
#include "libxce/net/key_pair.h"

namespace xce::cli {
namespace {

namespace fs = std::filesystem;

absl::StatusOr<FileOwner> owner_of(const Json& file) {
  const std::string name = file.at("owner");
  const passwd* const user = getpwnam(name.c_str());
  if (user == nullptr)
    return absl::FailedPreconditionError(
        absl::StrCat("there is no user ", name, ": install the package ", name, " first"));
  // Only root can give a file away.
  return geteuid() == 0 ? FileOwner{user->pw_uid, user->pw_gid} : FileOwner{};
}

void make_parent(const std::string& path) {
  std::error_code ignored;  // the write that follows reports it
  fs::create_directories(fs::path(path).parent_path(), ignored);
}

// The authority reserves the host's name for the key that it signs, and accepts a repeated request
// only for that key. So the key is stored before the request and reused by the next attempt.
absl::StatusOr<net::KeyPair> pending_key(const std::string& path) {
  if (auto stored = net::pki_parse_key(read_all(path)); stored.ok()) return stored;
  ASSIGN_OR_RETURN(net::KeyPair key, net::pki_new_key());
  make_parent(path);
  RETURN_IF_ERROR(write_new_file(path, key.secret, 0600));
  return key;
}

// A certificate in the machine's own directory is written together with its key.
absl::Status install(const Json& files, const std::string& path, const std::string& root) {
  const std::string certificate = fs::path(path).replace_extension(".crt");
  const std::string key = fs::path(path).replace_extension(".key");
  const bool is_pair =
      fs::path(path).parent_path() == kPki && files.contains(certificate) && files.contains(key);
  if (is_pair && path == certificate) return absl::OkStatus();
  const Json& file = files.at(path);
  const std::string text = file.at("text");
  ASSIGN_OR_RETURN(const FileOwner owner, owner_of(file));
  make_parent(root + path);
  if (is_pair && path == key)
    return net::replace_key_pair({root + certificate, root + key},
                                 {files.at(certificate).at("text"), text}, owner);
  return write_new_file(root + path, text, file.at("mode").get<mode_t>(), owner);
}

}  // namespace

absl::Status enroll(MachineFile machine, const std::string& host, const std::string& root) {
  for (const Json& file : machine.json().at("files"))  // before anything is changed
    RETURN_IF_ERROR(owner_of(file).status());
  const std::string pending_path = root + kPki + "/join.key";
  if (machine.json().contains("token")) {
    const Json& token = machine.json().at("token");
    const Token secret{token.at("until"),
                       absl::HexStringToBytes(token.at("secret").get<std::string>())};
    ASSIGN_OR_RETURN(const net::KeyPair key, pending_key(pending_path));
    ASSIGN_OR_RETURN(const Signed made, join_host(token.at("authority"), secret, host, key.open));
    machine.add_certificate("worker", made.certificate, key.secret);
  }
  const Json& files = machine.json().at("files");
  const std::string ca = kPki + "/ca.crt";
  // The revocation list of another cluster would keep every daemon from starting.
  if (files.contains(ca) && read_all(root + ca) != files.at(ca).at("text").get<std::string>())
    unlink((root + kPki + "/ca.crl").c_str());
  for (const auto& file : files.items())
    if (file.key() != ca) RETURN_IF_ERROR(install(files, file.key(), root));
  if (files.contains(ca)) RETURN_IF_ERROR(install(files, ca, root));
  return unlink(pending_path.c_str()) == 0 ? sync_directory_of(pending_path) : absl::OkStatus();
}

}  // namespace xce::cli
