#include "model/tls/pki.h"

#include <openssl/crypto.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <iterator>
#include <memory>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/base/files.h"
#include "common/base/status_macros.h"
#include "common/net/digest.h"
#include "model/tls/key_pair.h"
#include "model/tls/ledger.h"
#include "common/net/openssl_exit.h"
#include "model/tls/pem.h"
#include "model/tls/proxy.h"
#include "model/tls/records.h"
#include "model/tls/signer.h"

namespace xce::net {
namespace {

using absl::StrCat;

constexpr long kSkewS = 300;  // clocks may differ: valid from a little earlier
constexpr long kDayS = 86400;
constexpr size_t kMaxChainBytes = size_t{1} << 20;

// A program with this file may handle certificates before it has a TlsContext.
[[maybe_unused]] const bool kNoCleanupAtExit = disable_openssl_cleanup();

absl::Status write_pair(const std::string& stem, X509* certificate, EVP_PKEY* key) {
  const PemPair pair{pem_of(certificate), pem_of(key)};
  if (pair.certificate.empty() || pair.key.empty()) return openssl_error("writing PEM");
  return replace_key_pair({stem + ".crt", stem + ".key"}, pair);
}

std::string open_pem_of(EVP_PKEY* key) {
  return pem_of([key](BIO* bio) { return PEM_write_bio_PUBKEY(bio, key); });
}

bool add_extension(X509* certificate, X509* issuer, int nid, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, nid, value.c_str());
  if (extension == nullptr) return false;
  const int added = X509_add_ext(certificate, extension, -1);
  X509_EXTENSION_free(extension);
  return added == 1;
}

// A certificate with everything but its extensions and its signature.
Certificate draft(EVP_PKEY* key, const std::string& common_name, int days) {
  Certificate out(X509_new(), X509_free);
  if (out == nullptr || !set_random_serial(out.get())) return {nullptr, X509_free};
  const long end_s = days * kDayS;
  const long begin_s = std::min(-kSkewS, end_s - kDayS);
  X509_NAME* name = X509_get_subject_name(out.get());
  // A common name has at most 64 bytes; who it is stands in the alternative names.
  const std::string shown = common_name.substr(0, 64);
  const bool ok = X509_set_version(out.get(), X509_VERSION_3) == 1 &&
                  X509_gmtime_adj(X509_getm_notBefore(out.get()), begin_s) != nullptr &&
                  X509_gmtime_adj(X509_getm_notAfter(out.get()), end_s) != nullptr &&
                  X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8,
                                             reinterpret_cast<const unsigned char*>(shown.c_str()),
                                             -1, -1, 0) == 1 &&
                  X509_set_pubkey(out.get(), key) == 1;
  return ok ? std::move(out) : Certificate(nullptr, X509_free);
}

absl::StatusOr<Key> read_open_key(const std::string& pem) {
  BIO* bio = BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()));
  Key key(PEM_read_bio_PUBKEY(
              bio, nullptr, [](char*, int, int, void*) { return -1; }, nullptr),
          EVP_PKEY_free);
  BIO_free(bio);
  ERR_clear_error();
  char curve[32] = "";
  if (key == nullptr || EVP_PKEY_get_group_name(key.get(), curve, sizeof curve, nullptr) != 1 ||
      std::strcmp(curve, "prime256v1") != 0)
    return absl::InvalidArgumentError("not a P-256 public key in PEM format");
  return key;
}

absl::Status check_identity(const CertIdentity& identity) {
  if (!valid_cert_name(identity.name))
    return absl::InvalidArgumentError(
        StrCat("the name '", identity.name,
               "' cannot be used in a certificate: use 1 to 255 letters, digits and . _ - @ +"));
  uint64_t id = 0;
  if (identity.role == Role::kController &&
      (!absl::SimpleAtoi(identity.name, &id) || id == 0 || StrCat(id) != identity.name))
    return absl::InvalidArgumentError(
        StrCat("invalid name '", identity.name, "' for a controller certificate; ",
               "use the controller's node id, as in --role controller --name 1"));
  return absl::OkStatus();
}

std::string alternative_names(const CertIdentity& identity) {
  return absl::StrJoin(cert_uris(identity), ",", [](std::string* out, const std::string& uri) {
    absl::StrAppend(out, "URI:", uri);
  });
}

}  // namespace

absl::Status pki_init(const std::string& dir) {
  if (mkdir(dir.c_str(), 0755) != 0 && errno != EEXIST)
    return absl::UnavailableError(StrCat("cannot make ", dir, ": ", std::strerror(errno)));
  const auto exists = [&](const char* file) { return access((dir + file).c_str(), F_OK) == 0; };
  // A key that has signed nothing was left by an interrupted run, which this one completes.
  Key key(exists("/ca.crt") || exists("/issued.txt")
              ? nullptr
              : read_pem<EVP_PKEY>(dir + "/ca.key", PEM_read_PrivateKey),
          EVP_PKEY_free);
  for (const char* file : {"/ca.key", "/ca.crt"})
    if (key == nullptr && exists(file))
      return absl::AlreadyExistsError(
          StrCat(dir, file,
                 " already exists, and a new certificate authority would invalidate every "
                 "certificate that the old one issued; choose another directory"));
  ERR_clear_error();
  if (key == nullptr) key.reset(EVP_EC_gen("P-256"));
  if (key == nullptr) return openssl_error("making a key");
  const Certificate ca = draft(key.get(), "XCE cluster CA", kCaDays);
  const bool ok =
      ca != nullptr && X509_set_issuer_name(ca.get(), X509_get_subject_name(ca.get())) == 1 &&
      add_extension(ca.get(), ca.get(), NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
      add_extension(ca.get(), ca.get(), NID_key_usage, "critical,keyCertSign,cRLSign") &&
      add_extension(ca.get(), ca.get(), NID_subject_key_identifier, "hash") &&
      X509_sign(ca.get(), key.get(), EVP_sha256()) > 0;
  if (!ok) return openssl_error("creating the certificate authority's certificate");
  return write_pair(dir + "/ca", ca.get(), key.get());
}

namespace {

absl::StatusOr<Certificate> certify(const std::string& dir, const CertIdentity& identity,
                                    EVP_PKEY* key, int days, const std::string& renews) {
  if (const absl::Status status = check_identity(identity); !status.ok()) return status;
  ERR_clear_error();
  ASSIGN_OR_RETURN(const Signer signer, read_signer(dir));
  const auto& [ca, ca_key] = signer;
  Certificate made = draft(key, to_string(identity), days);
  X509* cert = made.get();
  const bool server = identity.role == Role::kController;
  const bool ok =
      cert != nullptr && X509_set_issuer_name(cert, X509_get_subject_name(ca.get())) == 1 &&
      add_extension(cert, ca.get(), NID_basic_constraints, "critical,CA:FALSE") &&
      add_extension(cert, ca.get(), NID_key_usage, "critical,digitalSignature") &&
      add_extension(cert, ca.get(), NID_ext_key_usage,
                    server ? "serverAuth,clientAuth" : "clientAuth") &&
      add_extension(cert, ca.get(), NID_subject_key_identifier, "hash") &&
      add_extension(cert, ca.get(), NID_authority_key_identifier, "keyid") &&
      add_extension(cert, ca.get(), NID_subject_alt_name, alternative_names(identity)) &&
      X509_sign(cert, ca_key.get(), EVP_sha256()) > 0;
  if (!ok) return openssl_error("making the certificate");
  // A certificate that is not on record could not be revoked.
  ASSIGN_OR_RETURN(CertificateRecord record, pki_record_of(pem_of(cert)));
  record.renews = renews;
  RETURN_IF_ERROR(record_issues(dir, {record}));
  return made;
}

}  // namespace

absl::StatusOr<TlsFiles> pki_issue(const std::string& dir, const CertIdentity& identity, int days) {
  const Key key(EVP_EC_gen("P-256"), EVP_PKEY_free);
  if (key == nullptr) return openssl_error("making a key");
  const absl::StatusOr<Certificate> made = certify(dir, identity, key.get(), days, "");
  if (!made.ok()) return made.status();
  const std::string stem = StrCat(dir, "/", name_of(identity.role), "-", identity.name);
  if (const absl::Status status = write_pair(stem, made->get(), key.get()); !status.ok())
    return status;
  return TlsFiles{dir + "/ca.crt", stem + ".crt", stem + ".key"};
}

absl::StatusOr<KeyPair> pki_new_key() {
  const Key key(EVP_EC_gen("P-256"), EVP_PKEY_free);
  if (key == nullptr) return openssl_error("making a key");
  return KeyPair{pem_of(key.get()), open_pem_of(key.get())};
}

absl::StatusOr<KeyPair> pki_parse_key(const std::string& secret) {
  const Key key = parse_private_key(secret);
  ERR_clear_error();
  if (key == nullptr) return absl::InvalidArgumentError("not a private key in PEM format");
  return KeyPair{secret, open_pem_of(key.get())};
}

std::string pki_digest(const std::string& text) {
  const auto [high, low] = digest128(text);
  return StrCat(absl::Hex(high, absl::kZeroPad16), absl::Hex(low, absl::kZeroPad16));
}

absl::StatusOr<std::string> pki_vouch(const TlsFiles& daemon, const CertIdentity& user,
                                      const std::string& open_key, int life_s) {
  RETURN_IF_ERROR(check_identity(user));
  ASSIGN_OR_RETURN(const Key key, read_open_key(open_key));
  const absl::StatusOr<PemPair> pair = read_key_pair({daemon.cert, daemon.key});
  if (!pair.ok()) return absl::NotFoundError(pair.status().message());
  const Chain signers = parse_chain(pair->certificate);
  std::string name = StrCat(user.name, "/", user.uid, "/", user.gid);
  if (!user.token_id.empty()) absl::StrAppend(&name, " ", user.token_issued_s, " ", user.token_id);
  ASSIGN_OR_RETURN(
      const std::string proxy,
      sign_proxy(signers[0].get(), parse_private_key(pair->key).get(), key.get(), name, life_s));
  return proxy + pem_of(signers);
}

absl::StatusOr<std::string> pki_certify(const std::string& dir, const CertIdentity& identity,
                                        const std::string& open_key, int days) {
  ASSIGN_OR_RETURN(const Key key, read_open_key(open_key));
  const absl::StatusOr<Certificate> made = certify(dir, identity, key.get(), days, identity.serial);
  if (!made.ok()) return made.status();
  return pem_of(made->get());
}

absl::StatusOr<CertIdentity> pki_identity_of(const std::string& certificate) {
  const Chain chain = parse_chain(read_whole_file(certificate, kMaxChainBytes).value_or(""));
  if (chain.empty())
    return absl::InvalidArgumentError(StrCat("cannot read a certificate from ", certificate));
  auto identity = identity_of(chain);
  if (identity.ok()) return identity;
  return absl::InvalidArgumentError(StrCat(certificate, ": ", identity.status().message()));
}

absl::StatusOr<bool> pki_is_due(const std::string& certificate) {
  const Certificate cert(read_pem<X509>(certificate, PEM_read_X509), X509_free);
  int all_days = 0, all_s = 0, left_days = 0, left_s = 0;
  const bool ok = cert != nullptr &&
                  ASN1_TIME_diff(&all_days, &all_s, X509_get0_notBefore(cert.get()),
                                 X509_get0_notAfter(cert.get())) == 1 &&
                  ASN1_TIME_diff(&left_days, &left_s, nullptr, X509_get0_notAfter(cert.get())) == 1;
  ERR_clear_error();
  if (!ok) return absl::InvalidArgumentError(StrCat(certificate, " is not a certificate"));
  return 3 * (left_days * kDayS + left_s) < all_days * kDayS + all_s;
}

bool pki_has_expired(const std::string& certificate) {
  const Certificate cert(read_pem<X509>(certificate, PEM_read_X509), X509_free);
  const bool expired = cert != nullptr && X509_cmp_current_time(X509_get0_notAfter(cert.get())) < 0;
  ERR_clear_error();
  return expired;
}

std::string pki_secret(const std::string& dir, const std::string& text) {
  std::ifstream in(dir + "/ca.key");
  return hmac_sha256(std::string(std::istreambuf_iterator<char>(in), {}), text);
}

std::string hmac_sha256(const std::string& key, const std::string& text) {
  unsigned char out[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (key.empty() ||
      HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
           reinterpret_cast<const unsigned char*>(text.data()), text.size(), out, &size) == nullptr)
    return "";
  return {reinterpret_cast<const char*>(out), size};
}

}  // namespace xce::net
