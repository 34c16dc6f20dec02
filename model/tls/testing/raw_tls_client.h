// A TLS client in memory, for tests. It can send records that TlsSession never sends.
#ifndef XCE_MODEL_TLS_TESTING_RAW_TLS_CLIENT_H_
#define XCE_MODEL_TLS_TESTING_RAW_TLS_CLIENT_H_

#include <openssl/ssl.h>

#include <memory>
#include <string>
#include <string_view>

#include "model/tls/tls.h"

namespace xce::net {

class RawTlsClient {
 public:
  // Starts the handshake with this certificate. It does not verify the server.
  explicit RawTlsClient(const TlsFiles& files) {
    SSL_CTX_use_certificate_chain_file(context_.get(), files.cert.c_str());
    SSL_CTX_use_PrivateKey_file(context_.get(), files.key.c_str(), SSL_FILETYPE_PEM);
    ssl_.reset(SSL_new(context_.get()));
    SSL_set_bio(ssl_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_connect(ssl_.get());
  }

  // Continues the handshake with bytes from the server. Returns whether it is complete.
  bool handshake(std::string_view received) {
    BIO_write(SSL_get_rbio(ssl_.get()), received.data(), static_cast<int>(received.size()));
    return SSL_connect(ssl_.get()) == 1;
  }
  void write(std::string_view plain) {
    SSL_write(ssl_.get(), plain.data(), static_cast<int>(plain.size()));
  }
  void close_notify() { SSL_shutdown(ssl_.get()); }
  void request_key_update() {
    SSL_key_update(ssl_.get(), SSL_KEY_UPDATE_REQUESTED);
    SSL_do_handshake(ssl_.get());
  }

  std::string take_output() {
    BIO* const out = SSL_get_wbio(ssl_.get());
    std::string bytes(BIO_ctrl_pending(out), '\0');
    BIO_read(out, bytes.data(), static_cast<int>(bytes.size()));
    return bytes;
  }

 private:
  std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context_{SSL_CTX_new(TLS_client_method()),
                                                             SSL_CTX_free};
  std::unique_ptr<SSL, decltype(&SSL_free)> ssl_{nullptr, SSL_free};
};

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_TESTING_RAW_TLS_CLIENT_H_
