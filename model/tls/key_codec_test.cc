#include "model/tls/key_codec.h"

#include <gtest/gtest.h>

#include <fstream>
#include <string>

namespace xce::net {
namespace {

Key new_p256_key() { return {EVP_EC_gen("P-256"), EVP_PKEY_free}; }

Key read_for_owner_of(const Key& key, const std::string& contents) {
  const std::string path = ::testing::TempDir() + "/key_codec_test.key";
  std::ofstream(path) << contents;
  const Certificate certificate(X509_new(), X509_free);
  EXPECT_EQ(X509_set_pubkey(certificate.get(), key.get()), 1);
  return read_pkcs8_key_of(certificate.get(), path);
}

TEST(KeyCodec, WritesThePublicKeyAsOpenSslDoes) {
  const Key key = new_p256_key();
  EXPECT_EQ(public_pem_of_p256(key.get()),
            pem_of([&key](BIO* bio) { return PEM_write_bio_PUBKEY(bio, key.get()); }));
}

TEST(KeyCodec, ReadsTheKeyOfACertificate) {
  const Key key = new_p256_key();
  const Key read = read_for_owner_of(key, pem_of(key.get()));
  ASSERT_NE(read, nullptr);
  EXPECT_EQ(pem_of(read.get()), pem_of(key.get()));
}

TEST(KeyCodec, RefusesAnyOtherKeyWithoutLeavingAnError) {
  const Key key = new_p256_key();
  const Key of_other_type(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), EVP_PKEY_free);
  for (const std::string& contents :
       {pem_of(new_p256_key().get()), pem_of(of_other_type.get()), std::string("no key")}) {
    EXPECT_EQ(read_for_owner_of(key, contents), nullptr);
    EXPECT_EQ(ERR_peek_error(), 0);
  }
}

}  // namespace
}  // namespace xce::net
