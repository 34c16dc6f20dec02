#include "cli/commands/setup/enrollment.h"

#include <pwd.h>
#include <unistd.h>

#include <filesystem>
#include <set>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/commands/setup/settings_tables.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "model/tls/key_pair.h"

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
  if (auto stored = net::pki_parse_key(read_setup_file(path).value_or("")); stored.ok())
    return stored;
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

// Whether the machine's ca.crt at `path` is of the join file's cluster.
absl::StatusOr<bool> is_same_cluster(const Json& files, const std::string& path,
                                     const std::string& root) {
  if (!files.contains(path)) return false;
  ASSIGN_OR_RETURN(const std::string text, read_setup_file_if_any(root + path));
  return net::pki_share_authority(text, files.at(path).at("text"));
}

// Combines the join file's settings with those of the machine, and saves any that it replaces.
absl::Status merge_settings(MachineFile* machine, bool same_cluster, const std::string& root) {
  const Json& files = machine->json().at("files");
  if (!files.contains(kSettings)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::string old, read_setup_file_if_any(root + kSettings));
  std::string text = files.at(kSettings).at("text");
  if (same_cluster && !old.empty()) text = merge_tables(old, text);
  if (!absl::StartsWith(text, old))
    RETURN_IF_ERROR(write_new_file(root + kSettings + ".old", old, 0644));
  machine->add(kSettings, text);
  return absl::OkStatus();
}

// Returns the files of the machine's authority that must be kept. Its records have grown since
// `xce setup`, and a certificate that they do not list cannot be revoked. Another authority's
// records are deleted instead.
absl::StatusOr<std::set<std::string>> keep_own_records(const Json& files, const std::string& root) {
  std::set<std::string> kept;
  if (!files.contains(kAuthority + "/ca.crt")) return kept;
  ASSIGN_OR_RETURN(const bool same, is_same_cluster(files, kAuthority + "/ca.crt", root));
  for (const char* name : {"/issued.txt", "/ledger.txt", "/ca.crl"}) {
    const std::string path = root + kAuthority + name;
    if (!same) unlink(path.c_str());
    if (access(path.c_str(), F_OK) == 0) kept.insert(kAuthority + name);
  }
  return kept;
}

// The file of the first controller has the authority as it was at `xce setup`.
absl::Status check_keeps_new_authority(const Json& files, const std::string& root) {
  const net::Trust trust = net::pki_trust(root + kAuthority);
  const auto file = files.find(kAuthority + "/ca.crt");
  if (trust.trusted.empty() || file == files.end() ||
      !net::pki_share_authority(trust.trusted + trust.previous, file->at("text")))
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      "this join file is older than 'xce pki replace', and would bring back the old authority");
}

}  // namespace

absl::Status check_replaces_nothing(const MachineFile& machine, const std::string& root) {
  const Json& files = machine.json().at("files");
  const std::string ca = kPki + "/ca.crt";
  if (access((root + ca).c_str(), F_OK) != 0) return absl::OkStatus();
  ASSIGN_OR_RETURN(const bool same_cluster, is_same_cluster(files, ca, root));
  if (!same_cluster)
    return absl::AlreadyExistsError(
        "this machine already belongs to another cluster; use --again to replace its settings and "
        "certificates");
  ASSIGN_OR_RETURN(const std::string old, read_setup_file_if_any(root + kSettings));
  const std::string table = shared_table(old, files.at(kSettings).at("text"));
  if (table.empty()) return absl::OkStatus();
  return absl::AlreadyExistsError(
      absl::StrCat("this machine already belongs to a cluster, and ", kSettings, " has a [", table,
                   "] table; use --again to replace that table and its certificates"));
}

absl::Status enroll(MachineFile machine, const std::string& host, const std::string& root) {
  for (const Json& file : machine.json().at("files"))  // before anything is changed
    RETURN_IF_ERROR(owner_of(file).status());
  RETURN_IF_ERROR(check_keeps_new_authority(machine.json().at("files"), root));
  const std::string pending_path = root + kPki + "/join.key";
  if (machine.json().contains("token")) {
    const Json& token = machine.json().at("token");
    const Token secret{token.at("until"),
                       absl::HexStringToBytes(token.at("secret").get<std::string>()),
                       token.value("login", false)};
    ASSIGN_OR_RETURN(const net::KeyPair key, pending_key(pending_path));
    ASSIGN_OR_RETURN(const Signed made, join_host(token.at("authority"), secret, host, key.open));
    machine.add_certificate("worker", made.certificate, key.secret);
  }
  const Json& files = machine.json().at("files");
  const std::string ca = kPki + "/ca.crt";
  ASSIGN_OR_RETURN(const bool same_cluster, is_same_cluster(files, ca, root));
  RETURN_IF_ERROR(merge_settings(&machine, same_cluster, root));
  if (same_cluster) {  // either may be a step ahead in a replacement of the authority
    ASSIGN_OR_RETURN(const std::string own, read_setup_file(root + ca));
    machine.add(ca, net::pki_merge_trust(own, {files.at(ca).at("text")}));
  }
  // The revocation list of another cluster would keep every daemon from starting.
  if (files.contains(ca) && !same_cluster) unlink((root + kPki + "/ca.crl").c_str());
  ASSIGN_OR_RETURN(std::set<std::string> skipped, keep_own_records(files, root));
  // The next attempt takes each of these as proof that the files before it are in place.
  const std::vector<std::string> last = {kAuthority + "/ca.crt", kSettings, ca};
  skipped.insert(last.begin(), last.end());
  for (const auto& file : files.items())
    if (skipped.count(file.key()) == 0) RETURN_IF_ERROR(install(files, file.key(), root));
  for (const std::string& path : last)
    if (files.contains(path)) RETURN_IF_ERROR(install(files, path, root));
  return unlink(pending_path.c_str()) == 0 ? sync_directory_of(pending_path) : absl::OkStatus();
}

}  // namespace xce::cli
