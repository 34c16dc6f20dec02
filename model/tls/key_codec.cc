#include "model/tls/key_codec.h"

#include <openssl/decoder.h>

#include <memory>

namespace xce::net {
namespace {

Key decode_pkcs8(const char* key_type, const unsigned char* der, size_t size) {
  EVP_PKEY* key = nullptr;
  OSSL_DECODER_CTX* const decoder = OSSL_DECODER_CTX_new_for_pkey(
      &key, "DER", "PrivateKeyInfo", key_type, EVP_PKEY_KEYPAIR, nullptr, nullptr);
  if (decoder != nullptr) OSSL_DECODER_from_data(decoder, &der, &size);
  OSSL_DECODER_CTX_free(decoder);
  return {key, EVP_PKEY_free};
}

}  // namespace

Key read_pkcs8_key_of(X509* certificate, const std::string& path) {
  const EVP_PKEY* const public_key = X509_get0_pubkey(certificate);
  const Bio file(BIO_new_file(path.c_str(), "r"), BIO_free);
  unsigned char* der = nullptr;
  long size = 0;  // NOLINT(google-runtime-int): OpenSSL's type
  Key key(nullptr, EVP_PKEY_free);
  if (public_key != nullptr && file != nullptr &&
      PEM_bytes_read_bio_secmem(&der, &size, nullptr, PEM_STRING_PKCS8INF, file.get(), no_password,
                                nullptr) == 1) {
    key = decode_pkcs8(EVP_PKEY_get0_type_name(public_key), der, static_cast<size_t>(size));
    OPENSSL_secure_clear_free(der, static_cast<size_t>(size));
  }
  if (key != nullptr && X509_check_private_key(certificate, key.get()) != 1) key.reset();
  ERR_clear_error();
  return key;
}

std::string public_pem_of_p256(EVP_PKEY* key) {
  const std::unique_ptr<X509_PUBKEY, decltype(&X509_PUBKEY_free)> info(X509_PUBKEY_new(),
                                                                       X509_PUBKEY_free);
  unsigned char* point = nullptr;
  const size_t size = EVP_PKEY_get1_encoded_public_key(key, &point);
  // On success, `info` owns the point.
  if (info == nullptr || size == 0 ||
      X509_PUBKEY_set0_param(info.get(), OBJ_nid2obj(NID_X9_62_id_ecPublicKey), V_ASN1_OBJECT,
                             OBJ_nid2obj(NID_X9_62_prime256v1), point,
                             static_cast<int>(size)) != 1) {
    OPENSSL_free(point);
    return "";
  }
  return pem_of([&info](BIO* bio) { return PEM_write_bio_X509_PUBKEY(bio, info.get()); });
}

}  // namespace xce::net
