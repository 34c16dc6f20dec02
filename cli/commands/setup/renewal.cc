#include "cli/commands/setup/renewal.h"

#include <sys/stat.h>
#include <unistd.h>

#include <ctime>
#include <filesystem>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/commands/setup/authority.h"
#include "cli/commands/setup/machine_file.h"
#include "cli/commands/setup/pool_host.h"
#include "common/base/files.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "model/tls/key_pair.h"

namespace xce::cli {
namespace {

namespace fs = std::filesystem;

bool has_authority(const RenewalSettings& settings) {
  return access((settings.authority_dir + "/ca.key").c_str(), F_OK) == 0;
}

std::string revocation_list_in(const std::string& dir) {
  return read_whole_file(dir + "/ca.crl", kMaxAnswerBytes).value_or("");
}

// Gets the revocation list, whom to trust and, unless `open_key` is empty, a certificate for that
// key. `follows` is the digest of a step that the certificate's holder has followed.
absl::StatusOr<Signed> sign(const RenewalSettings& settings, const net::TlsFiles& files,
                            const std::string& open_key, const std::string& follows = "") {
  if (!has_authority(settings))
    return renew(settings.authority_address, files, open_key, revocation_list_in(settings.pki_dir),
                 follows);
  Signed made{"", revocation_list_in(settings.authority_dir),
              net::pki_trust(settings.authority_dir), settings.is_confirmed};
  if (open_key.empty() && follows.empty()) return made;
  ASSIGN_OR_RETURN(net::CertIdentity identity, net::pki_identity_of(files.cert));
  // An administrator has asked for it here, so it is valid although the old one is not.
  if (net::pki_is_revoked(settings.authority_dir, read_setup_file(files.cert).value_or("")))
    identity.serial.clear();
  RETURN_IF_ERROR(net::pki_record_follower(settings.authority_dir, identity, follows));
  if (open_key.empty()) return made;
  ASSIGN_OR_RETURN(made.certificate, net::pki_certify(settings.authority_dir, identity, open_key));
  return made;
}

// A certificate whose key is lost proves nothing, so only the authority's machine can replace it.
absl::Status check_replaceable(const RenewalSettings& settings, const net::TlsFiles& files,
                               const absl::Status& mismatch) {
  ASSIGN_OR_RETURN(const net::CertIdentity identity, net::pki_identity_of(files.cert));
  if (has_authority(settings) && net::pki_has_issued(settings.authority_dir, identity))
    return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(
      mismatch.message(), ". On the first controller, run 'xce pki issue ", settings.authority_dir,
      " --role ", name_of(identity.role), " --name ", identity.name,
      "', then copy the new certificate and key over these files, keeping their owners"));
}

// An expired certificate proves nothing either, so its machine must join again.
absl::Status check_not_expired(const RenewalSettings& settings, const std::string& certificate) {
  if (has_authority(settings) || !net::pki_has_expired(certificate)) return absl::OkStatus();
  ASSIGN_OR_RETURN(const net::CertIdentity identity, net::pki_identity_of(certificate));
  const std::string commands =
      identity.role == Role::kWorker
          ? absl::StrCat("'xce pki revoke ", settings.authority_dir, " --role worker --name ",
                         identity.name, "' and 'xce pki token'")
          : "'xce pki controller ID=HOST'";
  return absl::FailedPreconditionError(absl::StrCat(
      certificate, " has expired, so it cannot be renewed. On the first controller, run ", commands,
      ", then copy the join file here and run 'xce join --again FILE'. That replaces this "
      "machine's settings in /etc/xce, so save your changes first, put them back afterwards, and "
      "restart the services"));
}

absl::Status install_trust(const std::string& path, const net::Trust& trust, bool even_if_equal) {
  if (trust.trusted.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::string own, read_setup_file(path));
  const std::string merged = net::pki_merge_trust(own, trust);
  return merged != own || even_if_equal ? write_new_file(path, merged, 0644) : absl::OkStatus();
}

// A confirmed list lacks only entries that have expired.
absl::Status check_revives_nothing(const RenewalSettings& settings, const Signed& made) {
  if (made.is_confirmed || made.is_unchanged ||
      net::pki_list_includes(made.revoked, revocation_list_in(settings.pki_dir)))
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      "kept this machine's revocation list, because the authority lacks some of its entries and "
      "may be an old copy. The authority must first reach the controllers; see the log of "
      "xce-certificates on the first controller");
}

// One exchange with the authority. The files are usable after each write.
absl::StatusOr<net::Trust> update_files(const RenewalSettings& settings, const net::TlsFiles& files,
                                        const FileOwner& key_owner, bool renews) {
  net::KeyPair key;
  if (renews) {
    ASSIGN_OR_RETURN(key, net::pki_new_key());
  }
  ASSIGN_OR_RETURN(const Signed made, sign(settings, files, key.open));
  const auto install_pair = [&] {
    return net::replace_key_pair({files.cert, files.key}, {made.certificate, key.secret},
                                 key_owner);
  };
  if (absl::Status outdated = check_revives_nothing(settings, made); !outdated.ok()) {
    // The controllers may need renewals to start. An authority that was replaced must give none.
    if (renews && net::pki_is_from_signer(made.certificate, read_setup_file(files.ca).value_or("")))
      RETURN_IF_ERROR(install_pair());
    return outdated;
  }
  RETURN_IF_ERROR(install_trust(files.ca, made.trust, /*even_if_equal=*/false));
  if (!made.revoked.empty() && made.revoked != revocation_list_in(settings.pki_dir))
    RETURN_IF_ERROR(write_new_file(settings.pki_dir + "/ca.crl", made.revoked, 0644));
  if (!renews) return made.trust;
  RETURN_IF_ERROR(install_pair());
  // A new ca.crt makes running commands fetch a proxy certificate that is signed by this one.
  RETURN_IF_ERROR(install_trust(files.ca, made.trust, /*even_if_equal=*/true));
  return made.trust;
}

// Returns whether the certificate was replaced.
absl::StatusOr<bool> renew_one(const RenewalSettings& settings, const std::string& certificate,
                               bool forced) {
  const net::TlsFiles files{settings.pki_dir + "/ca.crt", certificate,
                            fs::path(certificate).replace_extension(".key")};
  struct stat key_file {};
  if (files.cert == files.ca || stat(files.key.c_str(), &key_file) != 0) return false;
  const absl::StatusOr<net::CertIdentity> holder = net::pki_identity_of(files.cert);
  // A valid certificate without a role is not XCE's. It may be the API server's for HTTPS.
  if (!holder.ok() && net::pki_is_due(files.cert).ok()) return false;
  if (holder.ok() && !holder->instance_key.empty())
    return renew_host_certificate(settings.authority_address, settings.pki_dir, forced);
  const absl::Status repaired = net::repair_key_pair({files.cert, files.key});
  RETURN_IF_ERROR(absl::IsDataLoss(repaired) ? check_replaceable(settings, files, repaired)
                                             : repaired);
  RETURN_IF_ERROR(check_not_expired(settings, files.cert));
  ASSIGN_OR_RETURN(const bool due, net::pki_is_due(files.cert));
  const FileOwner owner{key_file.st_uid, key_file.st_gid};
  // On other machines, a revoked certificate is refused when it connects.
  const bool is_revoked =
      has_authority(settings) &&
      net::pki_is_revoked(settings.authority_dir, read_setup_file(files.cert).value_or(""));
  const bool renews = (due && !is_revoked) || forced || !repaired.ok();
  // Something else issues this machine's certificates, as in the Helm chart.
  if (!renews && !has_authority(settings) && settings.authority_address.empty()) return false;
  ASSIGN_OR_RETURN(const net::Trust trust, update_files(settings, files, owner, renews));
  if (trust.trusted.empty() || is_revoked) return renews;
  const auto is_from_signer = [&] {
    return net::pki_is_from_signer(read_setup_file(files.cert).value_or(""), trust.trusted);
  };
  const bool switches = !is_from_signer();
  if (switches) RETURN_IF_ERROR(update_files(settings, files, owner, /*renews=*/true).status());
  if (is_from_signer())
    RETURN_IF_ERROR(sign(settings, files, "", net::pki_digest(trust.trusted)).status());
  return renews || switches;
}

}  // namespace

absl::StatusOr<int> renew_certificates(const RenewalSettings& settings, bool all) {
  absl::Status status;
  if (has_authority(settings))
    status = net::pki_refresh_revocations(settings.authority_dir, std::time(nullptr));
  std::set<std::string> certificates;  // listed before any is replaced
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(settings.pki_dir, error))
    if (entry.path().extension() == ".crt") certificates.insert(entry.path());
  int renewed = 0;
  for (const std::string& certificate : certificates) {
    const absl::StatusOr<bool> replaced = renew_one(settings, certificate, all);
    if (!status.ok() && !replaced.ok() &&
        !absl::StrContains(status.message(), replaced.status().message()))
      status = {status.code(), absl::StrCat(status.message(), "; ", replaced.status().message())};
    status.Update(replaced.status());
    if (replaced.value_or(false)) ++renewed;
  }
  if (!status.ok()) return status;
  return renewed;
}

}  // namespace xce::cli
