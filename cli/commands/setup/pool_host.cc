#include "cli/commands/setup/pool_host.h"

#include <unistd.h>

#include <filesystem>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/setup/authority.h"
#include "cli/commands/setup/machine_file.h"
#include "cli/commands/setup/settings_tables.h"
#include "common/base/files.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "model/text/parse.h"
#include "model/tls/key_pair.h"
#include "model/tls/replacement.h"
#include "model/tls/voucher.h"

namespace xce::cli {
namespace {

void make_directory(const std::string& path) {
  std::error_code ignored;  // the write that follows reports it
  std::filesystem::create_directories(path, ignored);
}

// The key of an earlier attempt with this credential, or else a new one.
absl::StatusOr<std::string> own_key(const net::HostCredential& credential,
                                    const net::TlsFiles& files) {
  const absl::StatusOr<net::CertIdentity> installed = net::pki_identity_of(files.cert);
  if (installed.ok() && installed->instance_key == credential.instance_key) {
    ASSIGN_OR_RETURN(const net::PemPair pair, net::read_key_pair({files.cert, files.key}));
    return pair.key;
  }
  ASSIGN_OR_RETURN(const net::KeyPair key, net::pki_new_key());
  return key.secret;
}

// Without TLS, the paths are empty, which removes those of an earlier cluster.
net::TlsFiles files_of(const net::HostCredential& credential, const std::string& pki_dir) {
  return credential.ca.empty() ? net::TlsFiles() : worker_files_in(pki_dir);
}

std::string with_worker_table(const std::string& settings, const net::HostCredential& credential,
                              const net::TlsFiles& files) {
  return with_settings(settings, "worker",
                       {{"name", credential.host},
                        {"peers", ""},
                        {"tls_ca", files.ca},
                        {"tls_cert", files.cert},
                        {"tls_key", files.key}});
}

absl::Status check_is_free(bool has_other_ca, const net::TlsFiles& files) {
  if (has_other_ca)
    return absl::AlreadyExistsError(
        "this machine already belongs to another cluster; use --again to replace its settings and "
        "certificates");
  const absl::StatusOr<net::CertIdentity> installed = net::pki_identity_of(files.cert);
  if (!installed.ok() || !installed->instance_key.empty()) return absl::OkStatus();
  return absl::AlreadyExistsError("this machine already has a permanent certificate as " +
                                  net::to_string(*installed) + "; use --again to replace it");
}

// Only one controller has the list. A cluster may also have no such service, which is no error.
absl::Status fetch_revocations(const std::string& authorities, const std::string& pki_dir) {
  const std::string path = pki_dir + "/ca.crl";
  const std::string known = read_whole_file(path, kMaxAnswerBytes).value_or("");
  net::TlsFiles with_offered = worker_files_in(pki_dir);
  with_offered.crl = path + ".offered";
  for (const std::string& address : split_commas(authorities)) {
    const absl::StatusOr<Signed> offer = renew(address, worker_files_in(pki_dir), "", known);
    if (!offer.ok() || offer->revoked.empty() ||
        !(offer->is_confirmed || net::pki_list_includes(offer->revoked, known)))
      continue;
    RETURN_IF_ERROR(write_new_file(with_offered.crl, offer->revoked, 0644));
    const bool is_trusted = net::TlsContext::load(with_offered).ok();
    unlink(with_offered.crl.c_str());
    if (is_trusted) return write_new_file(path, offer->revoked, 0644);
  }
  return absl::OkStatus();
}

}  // namespace

net::TlsFiles worker_files_in(const std::string& pki_dir) {
  return {pki_dir + "/ca.crt", pki_dir + "/worker.crt", pki_dir + "/worker.key"};
}

absl::Status install_host_certificate(const net::HostCredential& credential,
                                      const std::string& pki_dir) {
  if (credential.ca.empty()) return absl::OkStatus();
  const net::TlsFiles files = worker_files_in(pki_dir);
  ASSIGN_OR_RETURN(const std::string key, own_key(credential, files));
  ASSIGN_OR_RETURN(const std::string chain, net::certify_host_key(credential, key));
  make_directory(pki_dir);
  RETURN_IF_ERROR(net::replace_key_pair({files.cert, files.key}, {chain, key}));
  // The worker would not start with the list of an authority that it no longer trusts.
  if (read_setup_file(files.ca).value_or("") != credential.ca)
    unlink((pki_dir + "/ca.crl").c_str());
  return write_new_file(files.ca, credential.ca, 0644);
}

absl::StatusOr<bool> renew_host_certificate(const std::string& authorities,
                                            const std::string& pki_dir, bool forced) {
  RETURN_IF_ERROR(fetch_revocations(authorities, pki_dir));
  const net::TlsFiles files = worker_files_in(pki_dir);
  ASSIGN_OR_RETURN(const bool due, net::pki_is_due(files.cert));
  if (!due && !forced) return false;
  std::vector<std::string> refusals;
  for (const std::string& address : split_commas(authorities)) {
    const absl::StatusOr<std::string> text = renew_credential(address, files);
    if (!text.ok()) {
      refusals.push_back(absl::StrCat(address, ": ", text.status().message()));
      continue;
    }
    ASSIGN_OR_RETURN(const net::HostCredential credential, net::parse_host_credential(*text));
    RETURN_IF_ERROR(install_host_certificate(credential, pki_dir));
    RETURN_IF_ERROR(fetch_revocations(authorities, pki_dir));  // in case the authority is new
    return true;
  }
  return absl::UnavailableError(absl::StrCat("no controller has renewed this host's credential: ",
                                             absl::StrJoin(refusals, "; ")));
}

std::string authorities_beside(const std::string& masters) {
  std::vector<std::string> addresses = split_commas(masters);
  for (std::string& address : addresses) address = authority_beside(address);
  return absl::StrJoin(addresses, ",");
}

absl::Status enroll_pool_host(const net::HostCredential& credential, bool replace,
                              const std::string& root) {
  const net::TlsFiles installed = worker_files_in(root + kPki);
  ASSIGN_OR_RETURN(const std::string old_ca, read_setup_file_if_any(installed.ca));
  ASSIGN_OR_RETURN(const std::string old, read_setup_file_if_any(root + kSettings));
  const bool has_other_ca = !old_ca.empty() && !net::pki_share_authority(old_ca, credential.ca);
  if (!replace) RETURN_IF_ERROR(check_is_free(has_other_ca, installed));
  // The revocation list of another cluster would keep the worker from starting.
  if (has_other_ca) unlink((root + kPki + "/ca.crl").c_str());
  RETURN_IF_ERROR(install_host_certificate(credential, root + kPki));
  const net::TlsFiles files = files_of(credential, kPki);
  const std::string settings =
      with_worker_table(with_settings(old, "",
                                      {{"masters", credential.masters},
                                       {"tls_ca", files.ca},
                                       {"vouchers", files.any() ? kVoucherSocket : ""}}),
                        credential, files);
  if (settings == old) return absl::OkStatus();
  make_directory(std::filesystem::path(root + kSettings).parent_path());
  if (!old.empty()) RETURN_IF_ERROR(write_new_file(root + kSettings + ".old", old, 0644));
  return write_new_file(root + kSettings, settings, 0644);
}

std::string private_worker_settings(const net::HostCredential& credential,
                                    const std::string& pki_dir, const std::string& voucher) {
  const net::TlsFiles files = files_of(credential, pki_dir);
  // Not `vouchers`, which would yield to the user's certificate for another cluster.
  const std::string vouched = files.any() ? net::kVouchers + voucher : "";
  return with_worker_table(with_settings("", "",
                                         {{"masters", credential.masters},
                                          {"tls_ca", files.ca},
                                          {"tls_cert", vouched},
                                          {"tls_key", vouched}}),
                           credential, files);
}

}  // namespace xce::cli
