/* Functions that do for a program what the `xce` command does for a user. Link with -lxce. */
#ifndef XCE_CONVENIENCE_H_
#define XCE_CONVENIENCE_H_

#include <xce/client.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- Configuration --------------------------------------------------------------------------- */

/* Fills `config` with the controllers and TLS files that the `xce` command would use: those of
 * XCE_MASTERS, XCE_TLS_CA, XCE_TLS_CERT and XCE_TLS_KEY, or else of your `xce up` cluster,
 * ~/.config/xce/config.toml or /etc/xce/xce.toml. All other settings get their defaults. Returns
 * -EINVAL if a setting is invalid. */
XCE_API int xce_client_config_load(xce_client_config_t* config);

/* ---- Submitting and changing jobs ------------------------------------------------------------ */

/* Waits until a job has ended, through every failover, and returns it like xcecli_jobinfo. It uses
 * a connection of its own, and ignores the context's deadline. Returns -ETIMEDOUT after
 * `timeout_ms`, unless that is negative. */
XCE_API int xcecli_jobwait(xcecli_ctx_t ctx, uint64_t id, int timeout_ms, xce_job_page_t** out);

/* Inside a job, records `path` as its latest checkpoint, which later attempts find in
 * XCE_CHECKPOINT, and resets its progress timeout. With a NULL `path`, it only resets the timeout.
 * A relative path is made absolute, and a URL is kept. Returns -EINVAL outside a job, and
 * -E_XCE_STALE if this attempt is no longer the current one. */
XCE_API int xcecli_checkpoint(xcecli_ctx_t ctx, const char* path);

#ifdef __cplusplus
}
#endif

#endif /* XCE_CONVENIENCE_H_ */
