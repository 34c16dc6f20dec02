/* Lists of controllers, in the syntax that all daemons and commands share. No I/O. */
#ifndef XCE_CLUSTER_H_
#define XCE_CLUSTER_H_

#include "xce/client.h"
#include "xce/config.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct {
  char name[64]; /* optional; in a controller's --peers, the controller's ID */
  char host[XCE_MAXHOSTNAME_LEN];
  uint16_t port;
} xce_candidate_t;

typedef struct {
  int candidates_count;
  xce_candidate_t candidates[MAX_HA_CANDIDATES];
} xce_cluster_config_t;

/* ---- Configuration --------------------------------------------------------------------------- */

/* Parses a list of controllers in the form `[name=]host:port[,...]`, with brackets around an IPv6
 * address. On -EINVAL, `err`, which may be NULL, names the invalid entry and the cause. */
XCE_API int xce_parse_peers(const char* text, xce_cluster_config_t* out, char* err, size_t err_len);

/* Checks a list's length, ports and names, and that it has no duplicates. On -EINVAL, `err` has the
 * cause. */
XCE_API int xce_cluster_config_validate(const xce_cluster_config_t* cfg, char* err, size_t err_len);

/* Copies a valid list, in order, to the controllers of `out`, and leaves its other settings
 * unchanged. Entries beyond N_MAX_MASTERS are dropped with a warning in the log. */
XCE_API int xce_cluster_config_to_client_config(const xce_cluster_config_t* cfg,
                                                xce_client_config_t* out);

#ifdef __cplusplus
}
#endif

#endif /* XCE_CLUSTER_H_ */
