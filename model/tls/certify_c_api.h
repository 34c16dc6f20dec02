/* pki_vouch() of pki.h for the API server, which is written in Go. I/O; thread safe. */
#ifndef XCE_MODEL_TLS_CERTIFY_C_API_H_
#define XCE_MODEL_TLS_CERTIFY_C_API_H_

#include <stdbool.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Signs a user's public key with the certificate and key in these files. Sets *text to the chain in
 * PEM, or else to what is wrong, and the caller frees it with free(). The certificate does not
 * outlive the user's token. token_issued_s counts from the epoch, and is 0 if it is unknown. */
bool xce_certify_user(const char* cert_file, const char* key_file, const char* user, uint32_t uid,
                      uint32_t gid, const char* token_id, int64_t token_issued_s,
                      int64_t token_left_s, const char* open_key, char** text);

#ifdef __cplusplus
}
#endif

#endif /* XCE_MODEL_TLS_CERTIFY_C_API_H_ */
