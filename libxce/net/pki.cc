#include "libxce/net/pki.h"

#include <fcntl.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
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
#include "libxce/base/new_file.h"
#include "libxce/base/status_macros.h"

namespace xce::net {
namespace {

using absl::StrCat;
using Key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;

constexpr long kSkewS = 300;  // clocks may differ: valid from a little earlier
constexpr long kDayS = 86400;

absl::Status openssl_error(const std::string& what) {
  char text[256];
  ERR_error_string_n(ERR_get_error(), text, sizeof text);
  ERR_clear_error();
  return absl::InternalError(StrCat(what, ": ", text));
}

template <typename Write>
std::string pem_of(const Write& write) {
  BIO* bio = BIO_new(BIO_s_mem());
  std::string out;
  if (bio != nullptr && write(bio) == 1) {
    out.resize(BIO_ctrl_pending(bio));
    BIO_read(bio, out.data(), static_cast<int>(out.size()));
  }
  BIO_free(bio);
  return out;
}

std::string pem_of(EVP_PKEY* key) {
  return pem_of([key](BIO* bio) {
    return PEM_write_bio_PrivateKey(bio, key, nullptr, nullptr, 0, nullptr, nullptr);
  });
}

std::string pem_of(X509* certificate) {
  return pem_of([certificate](BIO* bio) { return PEM_write_bio_X509(bio, certificate); });
}

absl::Status write_pair(const std::string& stem, X509* certificate, EVP_PKEY* key) {
  const std::string key_pem = pem_of(key), cert_pem = pem_of(certificate);
  if (key_pem.empty() || cert_pem.empty()) return openssl_error("writing PEM");
  const absl::Status status = write_new_file(stem + ".key", key_pem, 0600);
  return status.ok() ? write_new_file(stem + ".crt", cert_pem, 0644) : status;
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
  unsigned char serial[16];
  if (out == nullptr || RAND_bytes(serial, sizeof serial) != 1) return {nullptr, X509_free};
  serial[0] &= 0x7f;  // positive
  BIGNUM* number = BN_bin2bn(serial, sizeof serial, nullptr);
  const bool numbered =
      number != nullptr && BN_to_ASN1_INTEGER(number, X509_get_serialNumber(out.get())) != nullptr;
  BN_free(number);
  const long end_s = days * kDayS;
  const long begin_s = std::min(-kSkewS, end_s - kDayS);
  X509_NAME* name = X509_get_subject_name(out.get());
  // A common name has at most 64 bytes; who it is stands in the alternative names.
  const std::string shown = common_name.substr(0, 64);
  const bool ok = numbered && X509_set_version(out.get(), X509_VERSION_3) == 1 &&
                  X509_gmtime_adj(X509_getm_notBefore(out.get()), begin_s) != nullptr &&
                  X509_gmtime_adj(X509_getm_notAfter(out.get()), end_s) != nullptr &&
                  X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_UTF8,
                                             reinterpret_cast<const unsigned char*>(shown.c_str()),
                                             -1, -1, 0) == 1 &&
                  X509_set_pubkey(out.get(), key) == 1;
  return ok ? std::move(out) : Certificate(nullptr, X509_free);
}

template <typename T, typename Read>
T* read_pem(const std::string& path, const Read& read) {
  std::FILE* file = std::fopen(path.c_str(), "re");
  if (file == nullptr) return nullptr;
  T* out = read(file, nullptr, nullptr, nullptr);
  std::fclose(file);
  return out;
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
    return absl::InvalidArgumentError("that is no public key of the curve P-256 in PEM");
  return key;
}

absl::Status check_identity(const CertIdentity& identity) {
  if (!valid_cert_name(identity.name))
    return absl::InvalidArgumentError(
        StrCat("the name '", identity.name,
               "' cannot stand in a certificate: 1 to 255 letters, digits and . _ - @ +"));
  uint64_t id = 0;
  if (identity.role == Role::kController &&
      (!absl::SimpleAtoi(identity.name, &id) || id == 0 || StrCat(id) != identity.name))
    return absl::InvalidArgumentError(StrCat("a controller's certificate names its node id, as in ",
                                             "--role controller --name 1, not '", identity.name,
                                             "'"));
  return absl::OkStatus();
}

std::string alternative_names(const CertIdentity& identity) {
  return absl::StrJoin(cert_uris(identity), ",", [](std::string* out, const std::string& uri) {
    absl::StrAppend(out, "URI:", uri);
  });
}

std::string issued_line(const CertIdentity& identity, const std::string& serial) {
  return StrCat(serial, " ", name_of(identity.role), " ", identity.name, "\n");
}

// A certificate that nobody has written down could not be revoked: this comes before it.
absl::Status remember(const std::string& dir, const CertIdentity& identity, const X509* cert) {
  BIGNUM* number = ASN1_INTEGER_to_BN(X509_get0_serialNumber(cert), nullptr);
  char* digits = BN_bn2hex(number);
  const std::string line = issued_line(identity, digits);
  OPENSSL_free(digits);
  BN_free(number);
  const std::string path = dir + "/issued.txt";
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
  const bool ok =
      fd >= 0 && write(fd, line.data(), line.size()) == static_cast<ssize_t>(line.size());
  const int error = errno;
  if (fd >= 0) close(fd);
  return ok ? absl::OkStatus()
            : absl::UnavailableError(StrCat("cannot write ", path, ": ", std::strerror(error)));
}

// The serial numbers, in hexadecimal digits, of the certificates issued for this identity.
std::vector<std::string> serials_of(const std::string& dir, const CertIdentity& identity) {
  std::vector<std::string> serials;
  std::ifstream issued(dir + "/issued.txt");
  for (std::string line; std::getline(issued, line);) {
    const std::string serial = line.substr(0, line.find(' '));
    if (line + "\n" == issued_line(identity, serial)) serials.push_back(serial);
  }
  return serials;
}

using Revocations = std::unique_ptr<X509_CRL, decltype(&X509_CRL_free)>;
using Serial = std::unique_ptr<ASN1_INTEGER, decltype(&ASN1_INTEGER_free)>;

Serial serial_of(const std::string& digits) {
  BIGNUM* number = nullptr;
  const bool ok = BN_hex2bn(&number, digits.c_str()) != 0;
  Serial serial(ok ? BN_to_ASN1_INTEGER(number, nullptr) : nullptr, ASN1_INTEGER_free);
  BN_free(number);
  return serial;
}

bool is_revoked(X509_CRL* crl, const std::string& digits) {
  X509_REVOKED* entry = nullptr;
  const Serial serial = serial_of(digits);
  return serial != nullptr && X509_CRL_get0_by_serial(crl, &entry, serial.get()) != 0;
}

// Puts a serial number into a revocation list, once.
bool revoke(X509_CRL* crl, const std::string& digits) {
  const Serial serial = serial_of(digits);
  if (serial == nullptr) return false;
  bool ok = true;
  if (!is_revoked(crl, digits)) {
    X509_REVOKED* entry = X509_REVOKED_new();
    ASN1_TIME* now = X509_gmtime_adj(nullptr, 0);
    ok = X509_REVOKED_set_serialNumber(entry, serial.get()) == 1 &&
         X509_REVOKED_set_revocationDate(entry, now) == 1 && X509_CRL_add0_revoked(crl, entry) == 1;
    ASN1_TIME_free(now);
  }
  return ok;
}

}  // namespace

absl::StatusOr<int> pki_revoke(const std::string& dir, const CertIdentity& identity) {
  ERR_clear_error();
  const Certificate ca(read_pem<X509>(dir + "/ca.crt", PEM_read_X509), X509_free);
  const Key ca_key(read_pem<EVP_PKEY>(dir + "/ca.key", PEM_read_PrivateKey), EVP_PKEY_free);
  if (ca == nullptr || ca_key == nullptr)
    return absl::NotFoundError(StrCat("no authority in ", dir, ": name the directory of ca.key"));
  Revocations crl(read_pem<X509_CRL>(dir + "/ca.crl", PEM_read_X509_CRL), X509_CRL_free);
  if (crl == nullptr && access((dir + "/ca.crl").c_str(), F_OK) == 0)
    return openssl_error(StrCat("reading ", dir, "/ca.crl"));  // never forget what it lists
  if (crl == nullptr) crl.reset(X509_CRL_new());
  int revoked = 0;
  for (const std::string& serial : serials_of(dir, identity)) {
    if (!revoke(crl.get(), serial)) return openssl_error("revoking a certificate");
    ++revoked;
  }
  if (revoked == 0)
    return absl::NotFoundError(StrCat("no certificate of ", to_string(identity),
                                      " was issued here: see ", dir, "/issued.txt"));
  ASN1_TIME* now = X509_gmtime_adj(nullptr, 0);
  ASN1_TIME* next = X509_gmtime_adj(nullptr, kCaDays * kDayS);
  const bool ok = X509_CRL_set_version(crl.get(), X509_CRL_VERSION_2) == 1 &&
                  X509_CRL_set_issuer_name(crl.get(), X509_get_subject_name(ca.get())) == 1 &&
                  X509_CRL_set1_lastUpdate(crl.get(), now) == 1 &&
                  X509_CRL_set1_nextUpdate(crl.get(), next) == 1 && X509_CRL_sort(crl.get()) == 1 &&
                  X509_CRL_sign(crl.get(), ca_key.get(), EVP_sha256()) > 0;
  ASN1_TIME_free(now);
  ASN1_TIME_free(next);
  if (!ok) return openssl_error("making the revocation list");
  const std::string pem = pem_of([&](BIO* bio) { return PEM_write_bio_X509_CRL(bio, crl.get()); });
  const absl::Status status = write_new_file(dir + "/ca.crl", pem, 0644);
  return status.ok() ? absl::StatusOr<int>(revoked) : status;
}

absl::Status pki_init(const std::string& dir) {
  if (mkdir(dir.c_str(), 0755) != 0 && errno != EEXIST)
    return absl::UnavailableError(StrCat("cannot make ", dir, ": ", std::strerror(errno)));
  for (const char* file : {"/ca.key", "/ca.crt"})
    if (access((dir + file).c_str(), F_OK) == 0)
      return absl::AlreadyExistsError(
          StrCat(dir, file,
                 " exists already: a new authority would make every certificate of the "
                 "old one worthless; choose another directory"));
  ERR_clear_error();
  const Key key(EVP_EC_gen("P-256"), EVP_PKEY_free);
  if (key == nullptr) return openssl_error("making a key");
  const Certificate ca = draft(key.get(), "XCE cluster CA", kCaDays);
  const bool ok =
      ca != nullptr && X509_set_issuer_name(ca.get(), X509_get_subject_name(ca.get())) == 1 &&
      add_extension(ca.get(), ca.get(), NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
      add_extension(ca.get(), ca.get(), NID_key_usage, "critical,keyCertSign,cRLSign") &&
      add_extension(ca.get(), ca.get(), NID_subject_key_identifier, "hash") &&
      X509_sign(ca.get(), key.get(), EVP_sha256()) > 0;
  if (!ok) return openssl_error("making the authority's certificate");
  return write_pair(dir + "/ca", ca.get(), key.get());
}

namespace {

absl::StatusOr<Certificate> certify(const std::string& dir, const CertIdentity& identity,
                                    EVP_PKEY* key, int days) {
  if (const absl::Status status = check_identity(identity); !status.ok()) return status;
  ERR_clear_error();
  const Certificate ca(read_pem<X509>(dir + "/ca.crt", PEM_read_X509), X509_free);
  const Key ca_key(read_pem<EVP_PKEY>(dir + "/ca.key", PEM_read_PrivateKey), EVP_PKEY_free);
  if (ca == nullptr || ca_key == nullptr)
    return absl::NotFoundError(StrCat("no authority in ", dir, " (", ca ? "ca.key" : "ca.crt",
                                      " cannot be read): make one with xce pki init ", dir));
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
  if (const absl::Status status = remember(dir, identity, cert); !status.ok()) return status;
  return made;
}

}  // namespace

absl::StatusOr<TlsFiles> pki_issue(const std::string& dir, const CertIdentity& identity, int days) {
  const Key key(EVP_EC_gen("P-256"), EVP_PKEY_free);
  if (key == nullptr) return openssl_error("making a key");
  const absl::StatusOr<Certificate> made = certify(dir, identity, key.get(), days);
  if (!made.ok()) return made.status();
  const std::string stem = StrCat(dir, "/", name_of(identity.role), "-", identity.name);
  if (const absl::Status status = write_pair(stem, made->get(), key.get()); !status.ok())
    return status;
  return TlsFiles{dir + "/ca.crt", stem + ".crt", stem + ".key"};
}

absl::StatusOr<KeyPair> pki_new_key() {
  const Key key(EVP_EC_gen("P-256"), EVP_PKEY_free);
  if (key == nullptr) return openssl_error("making a key");
  return KeyPair{pem_of(key.get()),
                 pem_of([&key](BIO* bio) { return PEM_write_bio_PUBKEY(bio, key.get()); })};
}

absl::StatusOr<std::string> pki_vouch(const TlsFiles& daemon, const CertIdentity& user,
                                      const std::string& open_key, int life_s) {
  RETURN_IF_ERROR(check_identity(user));
  ASSIGN_OR_RETURN(const Key key, read_open_key(open_key));
  const Certificate signer(read_pem<X509>(daemon.cert, PEM_read_X509), X509_free);
  const Key signer_key(read_pem<EVP_PKEY>(daemon.key, PEM_read_PrivateKey), EVP_PKEY_free);
  if (signer == nullptr || signer_key == nullptr)
    return absl::NotFoundError(StrCat("cannot read ", daemon.cert, " or its key"));
  const Certificate made = draft(key.get(), user.name, 1);
  X509* cert = made.get();
  X509_NAME* issuer = X509_get_subject_name(signer.get());
  const std::string who = StrCat(user.name, "/", user.uid, "/", user.gid);
  const std::unique_ptr<PROXY_CERT_INFO_EXTENSION, decltype(&PROXY_CERT_INFO_EXTENSION_free)> proxy(
      PROXY_CERT_INFO_EXTENSION_new(), PROXY_CERT_INFO_EXTENSION_free);
  proxy->proxyPolicy->policyLanguage = OBJ_nid2obj(NID_Independent);  // none of the signer's rights
  const bool ok = cert != nullptr && X509_gmtime_adj(X509_getm_notAfter(cert), life_s) != nullptr &&
                  X509_set_issuer_name(cert, issuer) == 1 &&
                  X509_set_subject_name(cert, issuer) == 1 &&
                  X509_NAME_add_entry_by_txt(X509_get_subject_name(cert), "CN", V_ASN1_UTF8STRING,
                                             reinterpret_cast<const unsigned char*>(who.c_str()),
                                             -1, -1, 0) == 1 &&
                  X509_add1_ext_i2d(cert, NID_proxyCertInfo, proxy.get(), 1, 0) == 1 &&
                  X509_sign(cert, signer_key.get(), EVP_sha256()) > 0;
  if (!ok) return openssl_error("making the certificate");
  return pem_of(cert) + pem_of(signer.get());
}

absl::StatusOr<std::string> pki_certify(const std::string& dir, const CertIdentity& identity,
                                        const std::string& open_key, int days) {
  ASSIGN_OR_RETURN(const Key key, read_open_key(open_key));
  const absl::StatusOr<Certificate> made = certify(dir, identity, key.get(), days);
  if (!made.ok()) return made.status();
  return pem_of(made->get());
}

bool pki_has_issued(const std::string& dir, const CertIdentity& identity) {
  const Revocations crl(read_pem<X509_CRL>(dir + "/ca.crl", PEM_read_X509_CRL), X509_CRL_free);
  for (const std::string& serial : serials_of(dir, identity))
    if (crl == nullptr || !is_revoked(crl.get(), serial)) return true;
  return false;
}

absl::StatusOr<bool> pki_is_due(const std::string& certificate) {
  const Certificate cert(read_pem<X509>(certificate, PEM_read_X509), X509_free);
  int all_days = 0, all_s = 0, left_days = 0, left_s = 0;
  const bool ok = cert != nullptr &&
                  ASN1_TIME_diff(&all_days, &all_s, X509_get0_notBefore(cert.get()),
                                 X509_get0_notAfter(cert.get())) == 1 &&
                  ASN1_TIME_diff(&left_days, &left_s, nullptr, X509_get0_notAfter(cert.get())) == 1;
  ERR_clear_error();
  if (!ok) return absl::InvalidArgumentError(StrCat(certificate, " is no certificate"));
  return 3 * (left_days * kDayS + left_s) < all_days * kDayS + all_s;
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
