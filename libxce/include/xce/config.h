/* Limits and defaults of XCE. */
#ifndef XCE_CONFIG_H_
#define XCE_CONFIG_H_

#include <stdint.h>

#define MAX_HA_CANDIDATES 4     /* controllers in a client's list */
#define XCE_MAXHOSTNAME_LEN 256 /* bytes, including the final NUL */
#define XCE_MAX_PATH_LEN 1024   /* bytes of a TLS file's path, including the final NUL */
#define XCE_DEFAULT_PORT 9990   /* a controller's port, for clients and peers */
#define XCE_DEFAULT_HOST "localhost"
#define XCE_DEFAULT_CALL_DEADLINE_MS 120000
#define XCE_DEDUP_WINDOW 1024 /* unanswered writes per client */
#define XCE_MAX_SCRIPT_BYTES (1024 * 1024)
#define XCE_MAX_WATCHED_JOBS 4096 /* per xcecli_subscribe_jobs */
#define XCE_MAX_LOG_WAIT_MS 10000 /* per xcecli_joblog_wait */

#endif /* XCE_CONFIG_H_ */
