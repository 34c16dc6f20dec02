// Owning pointers and PEM conversions for OpenSSL's objects. Private to model/tls.
#ifndef XCE_MODEL_TLS_PEM_H_
#define XCE_MODEL_TLS_PEM_H_

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <cstdint>
#include <cstdio>
#include <ctime>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"

namespace xce::net {

using Bio = std::unique_ptr<BIO, decltype(&BIO_free)>;
using Key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;

// An Internal error with the oldest reason in this thread's error queue, which it clears.
inline absl::Status openssl_error(const std::string& what) {
  char text[256];
  ERR_error_string_n(ERR_get_error(), text, sizeof text);
  ERR_clear_error();
  return absl::InternalError(what + ": " + text);
}

// A password callback that fails instead of prompting on the terminal.
inline int no_password(char* /*buffer*/, int /*size*/, int /*writing*/, void* /*data*/) {
  return -1;
}

// Reads from `text`, which must outlive the result.
inline Bio bio_reading(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free};
}

// The first object of that kind in `pem`, or null.
inline Certificate parse_certificate(const std::string& pem) {
  return {PEM_read_bio_X509(bio_reading(pem).get(), nullptr, no_password, nullptr), X509_free};
}
inline Key parse_private_key(const std::string& pem) {
  return {PEM_read_bio_PrivateKey(bio_reading(pem).get(), nullptr, no_password, nullptr),
          EVP_PKEY_free};
}

// What `write` writes to a BIO, or "" if it fails.
template <typename Write>
std::string pem_of(const Write& write) {
  const Bio bio(BIO_new(BIO_s_mem()), BIO_free);
  std::string out;
  if (bio != nullptr && write(bio.get()) == 1) {
    out.resize(BIO_ctrl_pending(bio.get()));
    BIO_read(bio.get(), out.data(), static_cast<int>(out.size()));
  }
  return out;
}

inline std::string pem_of(EVP_PKEY* key) {
  return pem_of([key](BIO* bio) {
    return PEM_write_bio_PrivateKey(bio, key, nullptr, nullptr, 0, nullptr, nullptr);
  });
}

inline std::string pem_of(X509* certificate) {
  return pem_of([certificate](BIO* bio) { return PEM_write_bio_X509(bio, certificate); });
}

// Reads the first object of a file with one of the PEM_read functions. Returns null on failure.
template <typename T, typename Read>
T* read_pem(const std::string& path, const Read& read) {
  std::FILE* file = std::fopen(path.c_str(), "re");
  if (file == nullptr) return nullptr;
  T* out = read(file, nullptr, nullptr, nullptr);
  std::fclose(file);
  return out;
}

// The URIs among the subject alternative names.
inline std::vector<std::string> uris_of(X509* certificate) {
  std::vector<std::string> out;
  auto* names = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names, i);
    if (name->type != GEN_URI) continue;
    const ASN1_IA5STRING* uri = name->d.uniformResourceIdentifier;
    out.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(uri)),
                     static_cast<size_t>(ASN1_STRING_length(uri)));
  }
  GENERAL_NAMES_free(names);
  return out;
}

// A serial number in upper-case hexadecimal digits.
inline std::string digits_of(const ASN1_INTEGER* serial) {
  BIGNUM* number = ASN1_INTEGER_to_BN(serial, nullptr);
  char* digits = BN_bn2hex(number);
  std::string out = digits;
  OPENSSL_free(digits);
  BN_free(number);
  return out;
}

// Seconds since the Unix epoch, or 0 for an invalid time.
inline int64_t seconds_of(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? static_cast<int64_t>(timegm(&parts)) : 0;
}

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_PEM_H_
