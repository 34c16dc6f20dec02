// Keeps OpenSSL usable while the program exits.
#ifndef XCE_COMMON_NET_OPENSSL_EXIT_H_
#define XCE_COMMON_NET_OPENSSL_EXIT_H_

#include <openssl/crypto.h>

namespace xce::net {

// Freeing OpenSSL's tables at exit delays short commands, and detached threads may still use them.
// This has an effect only before the process's first use of OpenSSL.
inline bool disable_openssl_cleanup() {
  return OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr) == 1;
}

}  // namespace xce::net

#endif  // XCE_COMMON_NET_OPENSSL_EXIT_H_
