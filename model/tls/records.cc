#include "model/tls/records.h"

#include <algorithm>
#include <ctime>
#include <map>
#include <set>
#include <utility>

#include "common/base/files.h"
#include "common/base/status_macros.h"
#include "model/access/certificate_record.h"
#include "model/tls/key_pair.h"
#include "model/tls/ledger.h"
#include "model/tls/pem.h"
#include "model/tls/pki.h"
#include "model/tls/proxy.h"

namespace xce::net {
namespace {

Chain authorities_in(const std::string& path) {
  constexpr size_t kMaxBytes = size_t{1} << 20;
  return parse_chain(read_whole_file(path, kMaxBytes).value_or(""));
}

Role role_named(const std::string& word) {
  for (const Role role :
       {Role::kUser, Role::kWorker, Role::kScheduler, Role::kApiserver, Role::kController})
    if (word == name_of(role)) return role;
  return Role::kNone;
}

// Later certificates of ca.crt may be foreign authorities that an administrator has added.
bool is_signed_here(const std::string& dir, const std::string& pem) {
  Chain signers = authorities_in(dir + "/previous.crt");
  if (Chain trusted = authorities_in(dir + "/ca.crt"); !trusted.empty())
    signers.push_back(std::move(trusted.front()));
  const Certificate certificate = parse_certificate(pem);
  const bool is_signed = std::any_of(signers.begin(), signers.end(), [&](const auto& signer) {
    return X509_verify(certificate.get(), X509_get0_pubkey(signer.get())) == 1;
  });
  ERR_clear_error();
  return is_signed;
}

absl::Status append_missing(const std::string& dir, const std::vector<CertificateRecord>& records) {
  ASSIGN_OR_RETURN(const UniqueFd lock, lock_pki_directory(dir));
  ASSIGN_OR_RETURN(const Ledger ledger, read_ledger(dir));
  std::set<std::string> named;
  for (Issued& one : read_issued(dir)) named.insert(std::move(one.serial));
  std::vector<CertificateRecord> issued;
  Revocations revoked;
  for (const CertificateRecord& one : records) {
    if (one.role != Role::kNone && named.count(one.serial) == 0) issued.push_back(one);
    if (one.revoked_s != 0 && ledger.revoked.count(one.serial) == 0)
      revoked.emplace(one.serial, one.revoked_s);
  }
  // In this order, a crash leaves no revoked certificate on record as valid.
  RETURN_IF_ERROR(record_revocations(dir, revoked));
  return record_issues(dir, issued);
}

}  // namespace

absl::StatusOr<CertificateRecord> pki_record_of(const std::string& certificate) {
  const Chain chain = parse_chain(certificate);
  ASSIGN_OR_RETURN(const CertIdentity holder, identity_of(chain));
  X509* const first = chain.front().get();
  CertificateRecord record;
  record.serial = digits_of(X509_get0_serialNumber(first));
  record.role = holder.role;
  record.name = holder.name;
  record.key_digest = pki_digest(
      pem_of([first](BIO* bio) { return PEM_write_bio_PUBKEY(bio, X509_get0_pubkey(first)); }));
  record.expires_s = seconds_of(X509_get0_notAfter(first));
  return record;
}

absl::StatusOr<std::vector<CertificateRecord>> pki_records(const std::string& dir) {
  std::map<std::string, CertificateRecord> all;
  // issued.txt is written last, so the ledger then has the details of each of its lines.
  for (const Issued& one : read_issued(dir)) {
    if (role_named(one.role) == Role::kNone) continue;
    all[one.serial].role = role_named(one.role);
    all[one.serial].name = one.name;
  }
  ASSIGN_OR_RETURN(const Ledger ledger, read_ledger(dir));
  for (const auto& [serial, time_s] : ledger.revoked)
    all[serial].revoked_s = std::max<int64_t>(time_s, 1);
  std::vector<CertificateRecord> records;
  for (auto& [serial, record] : all) {
    record.serial = serial;
    if (const auto details = ledger.issued.find(serial); details != ledger.issued.end()) {
      record.key_digest = details->second.key_digest;
      record.expires_s = details->second.expiry_s;
    }
    if (const auto old = ledger.renews.find(serial); old != ledger.renews.end())
      record.renews = old->second;
    if (is_valid_record(record)) records.push_back(std::move(record));
  }
  return records;
}

absl::Status pki_add_records(const std::string& dir,
                             const std::vector<CertificateRecord>& records) {
  if (records.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(append_missing(dir, records));
  return pki_refresh_revocations(dir, std::time(nullptr));
}

absl::StatusOr<bool> pki_adopt(const std::string& dir, const std::string& certificate) {
  ASSIGN_OR_RETURN(const CertificateRecord record, pki_record_of(certificate));
  const std::vector<std::string> known = issued_serials(dir, record.role, record.name);
  if (!known.empty() && !pki_has_issued(dir, {record.role, record.name})) return false;
  if (std::find(known.begin(), known.end(), record.serial) != known.end()) return true;
  if (!is_signed_here(dir, certificate)) return false;
  RETURN_IF_ERROR(append_missing(dir, {record}));
  return true;
}

std::vector<std::string> pki_authority_serials(const std::string& dir) {
  std::vector<std::string> serials;
  for (const Certificate& one : authorities_in(dir + "/ca.crt"))
    serials.push_back(digits_of(X509_get0_serialNumber(one.get())));
  return serials;
}

}  // namespace xce::net
