// Shortcuts past OpenSSL's search for encoders and decoders, which costs a command a third of a
// millisecond per key. Private to model/tls. Any thread.
#ifndef XCE_MODEL_TLS_KEY_CODEC_H_
#define XCE_MODEL_TLS_KEY_CODEC_H_

#include <string>

#include "model/tls/pem.h"

namespace xce::net {

// The first unencrypted PKCS #8 key of a PEM file, if it belongs to the certificate. Otherwise
// null, and OpenSSL's error queue is empty.
Key read_pkcs8_key_of(X509* certificate, const std::string& path);

// What PEM_write_bio_PUBKEY writes for a key on the curve P-256, or "" on failure.
std::string public_pem_of_p256(EVP_PKEY* key);

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_KEY_CODEC_H_
