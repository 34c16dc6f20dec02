#include "model/tls/proxy.h"

#include <openssl/rand.h>
#include <openssl/sha.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"

namespace xce::net {
namespace {

using absl::InvalidArgumentError;

constexpr long kSkewS = 300;  // clocks may differ: valid from a little earlier
// The number of proxy certificates below a scheduler's.
constexpr size_t kHostDepth = 2, kHostUserDepth = 3;

bool is_proxy(X509* certificate) {
  return (X509_get_extension_flags(certificate) & EXFLAG_PROXY) != 0;
}

// The last common name, split at its first slash.
std::pair<std::string, std::string> name_parts(const X509* proxy) {
  const X509_NAME* subject = X509_get_subject_name(proxy);
  const ASN1_STRING* last =
      X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, X509_NAME_entry_count(subject) - 1));
  if (last == nullptr) return {};
  return absl::StrSplit(
      absl::string_view(reinterpret_cast<const char*>(ASN1_STRING_get0_data(last)),
                        ASN1_STRING_length(last)),
      absl::MaxSplits('/', 1));
}

// The SHA-256 of the certificate's public key with its algorithm and parameters, or "".
std::string key_digest(const X509* certificate) {
  unsigned char* encoded = nullptr;
  const int size = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &encoded);
  unsigned char digest[SHA256_DIGEST_LENGTH];
  const bool ok = size > 0 && SHA256(encoded, static_cast<size_t>(size), digest) != nullptr;
  OPENSSL_free(encoded);
  return ok ? absl::BytesToHexString({reinterpret_cast<const char*>(digest), sizeof digest}) : "";
}

absl::StatusOr<CertIdentity> host_of(const X509* own, const X509* credential) {
  const auto [name, instance_key] = name_parts(credential);
  if (!valid_cert_name(name) || !valid_cert_name(instance_key))
    return InvalidArgumentError("the host's credential does not name a host and an instance");
  CertIdentity host{Role::kWorker, name};
  host.instance_key = instance_key;
  host.host_key = key_digest(own);
  if (host.host_key.empty() || host.host_key == key_digest(credential))
    return InvalidArgumentError("the host's certificate does not have a key of its own");
  return host;
}

// The common name is "NAME/UID/GID". An API server adds " ISSUED ID" of the user's token.
absl::StatusOr<CertIdentity> user_of(const X509* proxy, const CertIdentity& voucher) {
  const auto [name, rest] = name_parts(proxy);
  const std::vector<std::string> words = absl::StrSplit(rest, ' ');
  ASSIGN_OR_RETURN(CertIdentity user,
                   parse_cert_uris({cert_uris({Role::kUser, name})[0], "xce:ids/" + words[0]}));
  if (words.size() > 1) {
    if (words.size() != 3 || !absl::SimpleAtoi(words[1], &user.token_issued_s) ||
        user.token_issued_s < 0 || user.token_issued_s > INT64_MAX / 1000 ||
        !valid_cert_name(words[2]))
      return InvalidArgumentError("the user certificate names an invalid token");
    user.token_id = words[2];
  }
  user.voucher = voucher.role;
  user.voucher_name = voucher.name;
  user.instance_key = voucher.instance_key;
  user.host_key = voucher.host_key;
  return user;
}

bool set_validity(X509* proxy, const X509* signer, int life_s) {
  if (life_s == 0)
    return X509_set1_notBefore(proxy, X509_get0_notBefore(signer)) == 1 &&
           X509_set1_notAfter(proxy, X509_get0_notAfter(signer)) == 1;
  return X509_gmtime_adj(X509_getm_notBefore(proxy), -kSkewS) != nullptr &&
         X509_gmtime_adj(X509_getm_notAfter(proxy), life_s) != nullptr;
}

}  // namespace

Chain parse_chain(const std::string& pem) {
  Chain chain;
  const Bio bio = bio_reading(pem);
  while (X509* certificate = PEM_read_bio_X509(bio.get(), nullptr, no_password, nullptr))
    chain.emplace_back(certificate, X509_free);
  ERR_clear_error();
  return chain;
}

std::string pem_of(const Chain& chain) {
  std::string pem;
  for (const Certificate& certificate : chain) pem += pem_of(certificate.get());
  return pem;
}

bool set_random_serial(X509* certificate) {
  unsigned char serial[16];
  if (RAND_bytes(serial, sizeof serial) != 1) return false;
  serial[0] &= 0x7f;  // positive
  const std::unique_ptr<BIGNUM, decltype(&BN_free)> number(
      BN_bin2bn(serial, sizeof serial, nullptr), BN_free);
  return number != nullptr &&
         BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate)) != nullptr;
}

absl::StatusOr<std::string> sign_proxy(X509* signer, EVP_PKEY* signer_key, EVP_PKEY* key,
                                       const std::string& common_name, int life_s) {
  const Certificate made(X509_new(), X509_free);
  const std::unique_ptr<PROXY_CERT_INFO_EXTENSION, decltype(&PROXY_CERT_INFO_EXTENSION_free)> info(
      PROXY_CERT_INFO_EXTENSION_new(), PROXY_CERT_INFO_EXTENSION_free);
  if (made == nullptr || info == nullptr) return openssl_error("making the certificate");
  info->proxyPolicy->policyLanguage = OBJ_nid2obj(NID_Independent);  // none of the signer's rights
  X509* const proxy = made.get();
  const X509_NAME* const issuer = X509_get_subject_name(signer);
  const bool ok =
      set_random_serial(proxy) && X509_set_version(proxy, X509_VERSION_3) == 1 &&
      set_validity(proxy, signer, life_s) && X509_set_pubkey(proxy, key) == 1 &&
      X509_set_issuer_name(proxy, issuer) == 1 && X509_set_subject_name(proxy, issuer) == 1 &&
      X509_NAME_add_entry_by_txt(X509_get_subject_name(proxy), "CN", V_ASN1_UTF8STRING,
                                 reinterpret_cast<const unsigned char*>(common_name.c_str()), -1,
                                 -1, 0) == 1 &&
      X509_add1_ext_i2d(proxy, NID_proxyCertInfo, info.get(), 1, 0) == 1 &&
      X509_sign(proxy, signer_key, EVP_sha256()) > 0;
  if (!ok) return openssl_error("making the certificate");
  return pem_of(proxy);
}

namespace {

// `depth` is the number of proxy certificates before the one from the authority.
absl::StatusOr<CertIdentity> holder_of(const std::vector<X509*>& chain, size_t depth) {
  ASSIGN_OR_RETURN(CertIdentity owner, parse_cert_uris(uris_of(chain[depth])));
  if (depth == 0) return owner;
  if (owner.role == Role::kScheduler && (depth == kHostDepth || depth == kHostUserDepth)) {
    ASSIGN_OR_RETURN(CertIdentity host, host_of(chain[depth - 2], chain[depth - 1]));
    if (depth == kHostDepth) return host;
    return user_of(chain[0], host);
  }
  if (depth > 1)
    return InvalidArgumentError("the user certificate was not signed by a controller or worker");
  if (owner.role == Role::kController || owner.role == Role::kWorker ||
      owner.role == Role::kApiserver)
    return user_of(chain[0], owner);
  return InvalidArgumentError("only controllers, workers and API servers may authenticate users");
}

}  // namespace

absl::StatusOr<CertIdentity> identity_of(const std::vector<X509*>& chain) {
  const auto issued = std::find_if_not(chain.begin(), chain.end(), is_proxy);
  if (issued == chain.end())
    return InvalidArgumentError("the chain lacks a certificate from the certificate authority");
  ASSIGN_OR_RETURN(CertIdentity holder,
                   holder_of(chain, static_cast<size_t>(issued - chain.begin())));
  holder.serial = digits_of(X509_get0_serialNumber(*issued));
  return holder;
}

absl::StatusOr<CertIdentity> identity_of(const Chain& chain) {
  std::vector<X509*> certificates;
  for (const Certificate& certificate : chain) certificates.push_back(certificate.get());
  return identity_of(certificates);
}

}  // namespace xce::net
