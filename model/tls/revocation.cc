// The revocation half of pki.h. The ledger holds every revocation, and ca.crl is derived from it
// without the certificates that have expired. A wrong clock or a crash therefore never loses a
// revocation: the next refresh lists it again.
#include <openssl/x509.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "model/tls/key_pair.h"
#include "model/tls/ledger.h"
#include "model/tls/pem.h"
#include "model/tls/pki.h"
#include "model/tls/signer.h"

namespace xce::net {
namespace {

using absl::StrCat;
using Crl = std::unique_ptr<X509_CRL, decltype(&X509_CRL_free)>;
using Time = std::unique_ptr<ASN1_TIME, decltype(&ASN1_TIME_free)>;

constexpr int64_t kDayS = 86400;

Time time_of(int64_t seconds) { return {ASN1_TIME_set(nullptr, seconds), ASN1_TIME_free}; }

Revocations entries_of(X509_CRL* crl) {
  Revocations listed;
  STACK_OF(X509_REVOKED)* const entries = X509_CRL_get_REVOKED(crl);
  for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
    const X509_REVOKED* const entry = sk_X509_REVOKED_value(entries, i);
    listed.emplace(digits_of(X509_REVOKED_get0_serialNumber(entry)),
                   seconds_of(X509_REVOKED_get0_revocationDate(entry)));
  }
  return listed;
}

// What ca.crl lists. An unreadable file is an error, so that its entries are never forgotten.
absl::StatusOr<Revocations> read_list(const std::string& dir) {
  const std::string path = dir + "/ca.crl";
  if (access(path.c_str(), F_OK) != 0) return Revocations();
  const Crl crl(read_pem<X509_CRL>(path, PEM_read_X509_CRL), X509_CRL_free);
  if (crl == nullptr) {
    ERR_clear_error();
    return absl::InternalError(
        "cannot read the revocation list " + path +
        "; check its permissions, and restore it from a backup if it is damaged");
  }
  return entries_of(crl.get());
}

Revocations parse_list(const std::string& pem) {
  const Crl crl(PEM_read_bio_X509_CRL(bio_reading(pem).get(), nullptr, no_password, nullptr),
                X509_CRL_free);
  ERR_clear_error();
  return crl != nullptr ? entries_of(crl.get()) : Revocations();
}

bool add_entry(X509_CRL* crl, const std::string& digits, int64_t revoked_s) {
  BIGNUM* number = nullptr;
  ASN1_INTEGER* const serial =
      BN_hex2bn(&number, digits.c_str()) != 0 ? BN_to_ASN1_INTEGER(number, nullptr) : nullptr;
  X509_REVOKED* const entry = X509_REVOKED_new();
  const bool ok = serial != nullptr && entry != nullptr &&
                  X509_REVOKED_set_serialNumber(entry, serial) == 1 &&
                  X509_REVOKED_set_revocationDate(entry, time_of(revoked_s).get()) == 1 &&
                  X509_CRL_add0_revoked(crl, entry) == 1;
  if (!ok) X509_REVOKED_free(entry);
  ASN1_INTEGER_free(serial);
  BN_free(number);
  return ok;
}

// Whether ca.crl was signed before the authority was replaced.
bool has_other_signer(const std::string& dir) {
  const Crl crl(read_pem<X509_CRL>(dir + "/ca.crl", PEM_read_X509_CRL), X509_CRL_free);
  const Certificate ca(read_pem<X509>(dir + "/ca.crt", PEM_read_X509), X509_free);
  const bool is_other = crl != nullptr && ca != nullptr &&
                        X509_CRL_verify(crl.get(), X509_get0_pubkey(ca.get())) != 1;
  ERR_clear_error();
  return is_other;
}

// Returns a signed list in PEM.
absl::StatusOr<std::string> sign_list(const std::string& dir, const Revocations& revocations) {
  ERR_clear_error();
  ASSIGN_OR_RETURN(const Signer signer, read_signer(dir));
  const auto& [ca, ca_key] = signer;
  const Crl crl(X509_CRL_new(), X509_CRL_free);
  const int64_t now_s = std::time(nullptr);
  bool ok = crl != nullptr;
  for (const auto& [serial, revoked_s] : revocations)
    ok = ok && add_entry(crl.get(), serial, revoked_s);
  ok = ok && X509_CRL_set_version(crl.get(), X509_CRL_VERSION_2) == 1 &&
       X509_CRL_set_issuer_name(crl.get(), X509_get_subject_name(ca.get())) == 1 &&
       X509_CRL_set1_lastUpdate(crl.get(), time_of(now_s).get()) == 1 &&
       X509_CRL_set1_nextUpdate(crl.get(), time_of(now_s + kCaDays * kDayS).get()) == 1 &&
       X509_CRL_sort(crl.get()) == 1 && X509_CRL_sign(crl.get(), ca_key.get(), EVP_sha256()) > 0;
  std::string pem =
      ok ? pem_of([&](BIO* bio) { return PEM_write_bio_X509_CRL(bio, crl.get()); }) : "";
  if (pem.empty()) return openssl_error("creating the revocation list");
  return pem;
}

// The revocations of certificates that some host may still consider valid.
Revocations unexpired(const Ledger& ledger, int64_t now_s) {
  Revocations out;
  for (const auto& [serial, revoked_s] : ledger.revoked) {
    const auto issued = ledger.issued.find(serial);
    // Release 0.3 recorded no expiry, but issued nothing for longer than kCaDays.
    const int64_t expiry_s =
        issued != ledger.issued.end() ? issued->second.expiry_s : revoked_s + kCaDays * kDayS;
    if (expiry_s >= now_s - kRevocationGraceDays * kDayS) out.emplace(serial, revoked_s);
  }
  return out;
}

// Revokes these serial numbers, which may be none, and brings ca.crl up to date.
absl::Status update_list(const std::string& dir, const std::vector<std::string>& serials,
                         int64_t now_s) {
  ASSIGN_OR_RETURN(const UniqueFd lock, lock_pki_directory(dir));
  ASSIGN_OR_RETURN(const Revocations listed, read_list(dir));
  ASSIGN_OR_RETURN(Ledger ledger, read_ledger(dir));
  Revocations added;
  for (const auto& entry : listed)  // older releases write only ca.crl
    if (ledger.revoked.insert(entry).second) added.insert(entry);
  const size_t size_before = unexpired(ledger, now_s).size();
  for (const std::string& serial : serials)
    if (ledger.revoked.emplace(serial, now_s).second) added.emplace(serial, now_s);
  const Revocations wanted = unexpired(ledger, now_s);
  if (wanted.size() > std::max(kMaxRevocations, size_before))
    return absl::ResourceExhaustedError(StrCat(
        "nothing was revoked because the revocation list is full: ", dir, "/ca.crl would list ",
        wanted.size(), " certificates, and the limit is ", kMaxRevocations,
        ". An entry is removed ", kRevocationGraceDays, " days after its certificate expires"));
  if (wanted == listed && serials.empty() && !has_other_signer(dir))
    return record_revocations(dir, added);
  ASSIGN_OR_RETURN(const std::string pem, sign_list(dir, wanted));
  RETURN_IF_ERROR(record_revocations(dir, added));
  return write_new_file(dir + "/ca.crl", pem, 0644);
}

}  // namespace

absl::StatusOr<int> pki_revoke(const std::string& dir, const CertIdentity& identity) {
  RETURN_IF_ERROR(read_signer(dir).status());
  std::vector<std::string> serials;
  if (!identity.name.empty()) serials = issued_serials(dir, identity.role, identity.name);
  if (serials.empty())
    return absl::NotFoundError(StrCat("this certificate authority has issued no certificate to ",
                                      to_string(identity), "; see ", dir, "/issued.txt"));
  RETURN_IF_ERROR(update_list(dir, serials, std::time(nullptr)));
  return static_cast<int>(serials.size());
}

absl::Status pki_refresh_revocations(const std::string& dir, int64_t now_s) {
  return update_list(dir, {}, now_s);
}

bool pki_list_includes(const std::string& list, const std::string& other) {
  const Revocations listed = parse_list(list), wanted = parse_list(other);
  return std::all_of(wanted.begin(), wanted.end(),
                     [&listed](const auto& entry) { return listed.count(entry.first) != 0; });
}

bool pki_has_issued(const std::string& dir, const CertIdentity& identity,
                    const std::string& open_key) {
  if (identity.name.empty()) return false;
  const std::vector<std::string> serials = issued_serials(dir, identity.role, identity.name);
  if (serials.empty()) return false;
  const Revocations listed = read_list(dir).value_or(Revocations{});
  const Ledger ledger = read_ledger(dir).value_or(Ledger{});
  return std::any_of(serials.begin(), serials.end(), [&](const std::string& serial) {
    if (listed.count(serial) != 0 || ledger.revoked.count(serial) != 0) return false;
    const auto issued = ledger.issued.find(serial);
    return open_key.empty() ||
           (issued != ledger.issued.end() && issued->second.key_digest == pki_digest(open_key));
  });
}

}  // namespace xce::net
