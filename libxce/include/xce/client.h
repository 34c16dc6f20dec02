/* libxce, the client library of XCE. Every request follows failovers: it finds the new primary,
 * reconnects, and resends a write without applying it twice. docs/guide/failover.md has examples.
 *
 * Any thread may call any function, and many calls may be in progress on one context. A function
 * returns 0 or more on success, and -E_XCE_... or -errno on failure. xcecli_last_error then has the
 * details.
 *
 * The comments on the functions become the C reference. One that starts with "For ...:" is listed
 * with the calls for daemons. */
#ifndef XCE_CLIENT_H_
#define XCE_CLIENT_H_

#include <errno.h>

#include "xce/config.h"
#include "xce/errnox.h"
#include "xce/types.h"

#ifdef __cplusplus
extern "C" {
#endif

#define N_MAX_MASTERS MAX_HA_CANDIDATES
#ifdef __cplusplus
static_assert(N_MAX_MASTERS == MAX_HA_CANDIDATES, "one limit, one source (A1.7)");
#else
_Static_assert(N_MAX_MASTERS == MAX_HA_CANDIDATES, "one limit, one source (A1.7)");
#endif

#if defined(__GNUC__)
#define XCE_API __attribute__((visibility("default")))
#else
#define XCE_API
#endif

typedef struct xcecli_ctx* xcecli_ctx_t;

/* ---- Configuration --------------------------------------------------------------------------- */

/* How often and how soon a call tries the controllers again. */
typedef struct {
  int max_retries;      /* passes over all controllers after the first, per call; default 20 */
  int initial_delay_ms; /* longest pause after the first pass; default 10 */
  int max_delay_ms;     /* longest pause after any pass; default 5000 */
  double multiplier;    /* growth of the pause with each pass; default 2.0 */
} xce_retry_config_t;
#define XCE_RETRY_DEFAULTS \
  { 20, 10, 5000, 2.0 }

/* The settings of a context. Fill it with xce_client_config_init or xce_client_config_load. */
typedef struct {
  int nmasters; /* number of controllers, from 1 to N_MAX_MASTERS */
  char masters[N_MAX_MASTERS][XCE_MAXHOSTNAME_LEN];
  uint16_t master_ports[N_MAX_MASTERS];
  xce_host_role_t role;           /* HostRole_user, except in a daemon */
  char name[XCE_MAXHOSTNAME_LEN]; /* a worker's host name, or a daemon's name */
  char user[64];                  /* "": the process's effective user */
  int call_deadline_ms;           /* 0: XCE_DEFAULT_CALL_DEADLINE_MS */
  xce_retry_config_t retry;       /* all zero: XCE_RETRY_DEFAULTS */
  uint64_t client_id[2];          /* both 0: random */
  /* PEM files for TLS: all three, or none for plain connections. Changed files are read again at
   * the next connection. A user's certificate determines the user. */
  char tls_ca[XCE_MAX_PATH_LEN];   /* the trusted authorities */
  char tls_cert[XCE_MAX_PATH_LEN]; /* the certificate for this client's role and name */
  char tls_key[XCE_MAX_PATH_LEN];  /* its key, which others must not be able to read */
} xce_client_config_t;

typedef enum { XCE_LOG_DEBUG = 0, XCE_LOG_INFO, XCE_LOG_WARN, XCE_LOG_ERROR } xce_log_level_t;
/* Receives one line of the library's log, on any thread. */
typedef void (*xce_log_cb)(xce_log_level_t level, const char* line, void* arg);
/* Sets the log callback for the whole process. With NULL, the default, nothing is logged. Call it
 * before xcecli_start. */
XCE_API void xce_set_log_callback(xce_log_cb cb, void* arg);

/* Returns the release of the library that is in use, as "MAJOR.MINOR.PATCH". */
XCE_API const char* xce_version(void);

/* Fills `config` with the defaults: a user's client of localhost:9990, without TLS. */
XCE_API void xce_client_config_init(xce_client_config_t* config);
/* Sets every field of a job's specification to its default. */
XCE_API void xce_job_spec_init(xce_job_spec_t* spec);
/* Sets the paths of the three TLS files. NULL counts as "". Returns -ENAMETOOLONG if a path is too
 * long. */
XCE_API int xce_client_config_set_tls(xce_client_config_t* config, const char* ca, const char* cert,
                                      const char* key);
/* For all daemons: Formats the startup log line that names the controller at `index`, counted from
 * 0. Returns its length, or -ENOSPC if it was cut. */
XCE_API int xce_candidate_line(const xce_client_config_t* config, int index, char* out, size_t len);
/* For all daemons: Formats the log line for a startup attempt that reached no controller. `attempt`
 * counts from 1, `trail` is from xce_error_t, and `waiting` says that another attempt follows.
 * Returns its length, or -ENOSPC if it was cut. */
XCE_API int xce_unreached_line(int attempt, const char* trail, bool waiting, char* out, size_t len);

/* ---- Contexts -------------------------------------------------------------------------------- */

/* Creates a context, without network I/O. Returns -EINVAL if the configuration or its TLS files are
 * invalid. */
XCE_API int xcecli_ctx_init(xcecli_ctx_t* out, const xce_client_config_t* config);
/* Starts the context's thread and connects to the primary. Returns -E_XCE_NOT_READY if none answers
 * in time. The context is then still usable, and each call tries again. */
XCE_API int xcecli_start(xcecli_ctx_t ctx);
/* Makes every call in progress return -ECANCELED within a second. */
XCE_API void xcecli_stop(xcecli_ctx_t ctx);
/* Stops and frees a context, after the calls in progress have returned. Start no call on it
 * meanwhile. */
XCE_API void xcecli_ctx_free(xcecli_ctx_t ctx);

/* The rejoin hook. Runs on the thread of a waiting call after each new connection to a primary,
 * including the first, and before any request is sent on it. Return 0, or a negative value to drop
 * the connection and retry. A request on `ctx` returns -EDEADLK here, so set a flag and rejoin
 * later. */
typedef int (*xcecli_reconnect_cb)(xcecli_ctx_t ctx, void* arg);
/* Sets the rejoin hook, which gets `arg`. */
XCE_API int xcecli_set_reconnect_handler(xcecli_ctx_t ctx, xcecli_reconnect_cb cb, void* arg);
/* Runs when the connection is lost, even if no call is in progress. It runs on the push handler's
 * thread after the earlier events or a gap, or else on the context's thread. It must not block or
 * use `ctx`. To reconnect, wake a thread that calls xcecli_hello. */
typedef void (*xcecli_disconnect_cb)(xcecli_ctx_t ctx, void* arg);
/* Sets the handler for lost connections, which gets `arg`. */
XCE_API int xcecli_set_disconnect_handler(xcecli_ctx_t ctx, xcecli_disconnect_cb cb, void* arg);
/* Receives each event, in order of revision, on a thread of its own. It must not block or use
 * `ctx`. The event is valid until the handler returns. Replies can overtake waiting events, except
 * those to a worker, and to a join, subscribe or unsubscribe call. A handler that falls 10 s or
 * 32 MiB behind (a scheduler's: 10 minutes or 96 MiB) gets XCE_EVENT_GAP instead of the backlog. */
typedef void (*xcecli_push_cb)(xcecli_ctx_t ctx, const xce_event_t* event, void* arg);
/* Sets the handler for events, which gets `arg`. A context with this handler also watches its idle
 * connection, and drops it within five seconds if the primary is silent. */
XCE_API int xcecli_set_push_handler(xcecli_ctx_t ctx, xcecli_push_cb cb, void* arg);
/* Returns the number of connections to a primary that the context has made. When it changes, join
 * or subscribe again. */
XCE_API uint64_t xcecli_generation(xcecli_ctx_t ctx);
/* Writes the "host:port" of the current connection to `out`, or "" if there is none. */
XCE_API void xcecli_current_master(xcecli_ctx_t ctx, char* out, size_t len);
/* Sets the deadline of this thread's later calls on `ctx`, in milliseconds. 0 restores the
 * context's deadline. */
XCE_API void xcecli_set_deadline(xcecli_ctx_t ctx, int ms);
/* For API servers: Makes this thread's later calls on `ctx` on behalf of an authenticated user,
 * with that user's rights, or with all rights if `administrator` is set. NULL or "" ends this.
 * Returns -EPERM if the context has another role, or -ENAMETOOLONG. */
XCE_API int xcecli_act_for(xcecli_ctx_t ctx, const char* user, uint32_t uid, uint32_t gid,
                           bool administrator);
/* For API servers: Limits the user of xcecli_act_for to an ordinary user's rights, whatever roles
 * that user has, until the next xcecli_act_for. */
XCE_API int xcecli_act_without_roles(xcecli_ctx_t ctx);
/* For API servers: Names the token of the user of xcecli_act_for for the audit log, until the next
 * xcecli_act_for. `portal` is the token's own user if that is another one. Each text may be NULL.
 * Returns -ENAMETOOLONG if one has more than 255 bytes. */
XCE_API int xcecli_act_with_token(xcecli_ctx_t ctx, const char* id, const char* name,
                                  const char* role, const char* portal);
/* Writes the context's counters, such as `calls`, `retries` and `reconnects`, to `out` as JSON.
 * Returns the length, or -ENOSPC if the text was cut. */
XCE_API int xcecli_stats_json(xcecli_ctx_t ctx, char* out, size_t len);

/* ---- Errors ---------------------------------------------------------------------------------- */

/* Returns a static description of a status of either sign. */
XCE_API const char* xce_strerror(int status);
/* Returns the name of a status of either sign, such as "E_XCE_NOT_READY" or "ECONNREFUSED". */
XCE_API const char* xce_errname(int status);
/* Returns whether a call that failed with this status may succeed later. It does not say whether a
 * write was applied: check the `outcome` in xcecli_last_error. */
XCE_API bool xce_is_retriable(int status);
typedef enum { XCE_APPLIED = 0, XCE_NOT_APPLIED, XCE_OUTCOME_MAYBE } xce_outcome_t;
typedef struct {
  int status;            /* what the call returned */
  xce_outcome_t outcome; /* whether a write was applied */
  int attempts;
  uint64_t job;      /* with -E_XCE_DUP_JOB: the existing job */
  bool same_body;    /* with -E_XCE_DUP_JOB: its submission was identical */
  char message[512]; /* for users */
  char trail[1024];  /* each attempt's address, result and time */
  xce_why_t why;     /* the kind of refusal, or XCE_WHY_NONE */
} xce_error_t;
/* Copies the details of this thread's last call to `out`. */
XCE_API void xcecli_last_error(xce_error_t* out);

/* Whether a failed request may succeed when it is sent again. */
typedef enum {
  XCE_RETRY_NEVER = 0, /* not without a change */
  XCE_RETRY_SOON,      /* the obstacle is about to end, such as an election */
  XCE_RETRY_LATER,     /* when the cluster has changed, such as when a limit has room */
  XCE_RETRY_CHECK      /* it may have been applied, so check first */
} xce_retry_class_t;
/* Returns the cause of this thread's last failure, such as "job_not_found", given the `status` that
 * the call returned, or "" if that is not negative. The text is valid until the thread calls a
 * function of libxce other than xcecli_error_*. */
XCE_API const char* xcecli_error_code(int status);
/* Returns the named argument of that cause, such as "job", or NULL if it has none. The text is
 * valid as long as that of xcecli_error_code. */
XCE_API const char* xcecli_error_argument(int status, const char* name);
/* Returns whether and when this thread's last request may succeed if it is repeated. */
XCE_API xce_retry_class_t xcecli_error_retry_class(int status);
/* Describes this thread's last failure as a JSON object with `code`, `message`, `reason_code`,
 * `reason_arguments`, `retry_class` and `http_status`, and returns its length. Free it with
 * xce_free_json. Returns -EINVAL if `status` is not negative. */
XCE_API int xcecli_error_json(int status, char** out);

/* ---- Events ---------------------------------------------------------------------------------- */

/* The settings and callbacks of xcecli_reflect. Any callback may be NULL. All except `event` run on
 * the thread that called xcecli_reflect. */
typedef struct {
  xce_host_role_t role;                                  /* the context's role */
  int hello_interval_ms;                                 /* > 0 */
  int hello_deadline_ms;                                 /* 0: the context's deadline */
  void (*answered)(void* arg, const xce_hello_t* hello); /* the primary answered a hello */
  /* There is no primary, or the join was refused. Return false to give up. */
  bool (*failed)(void* arg, const xce_error_t* error);
  /* All events up to this revision were delivered, and later ones will be. */
  void (*in_step)(void* arg, uint64_t revision);
  /* Like xcecli_push_cb. After XCE_EVENT_GAP, read the state again. */
  void (*event)(void* arg, const xce_event_t* event);
} xce_reflector_t;
/* Delivers the cluster's events through every failover. It starts the context if necessary, and
 * after each lost connection rejoins and delivers the missed events, or else a gap. The first event
 * is a gap. Blocks until xcecli_stop, and returns -ECANCELED, or until `failed` gives up, and
 * returns that status. It permanently replaces the context's three handlers. */
XCE_API int xcecli_reflect(xcecli_ctx_t ctx, const xce_reflector_t* reflector, void* arg);

/* ---- Reads ----------------------------------------------------------------------------------- */

/* Asks the primary for its ID, term and release, and reconnects if necessary. `out` may be NULL and
 * needs no freeing. Its `version` is valid until this thread's next xcecli_hello. */
XCE_API int xcecli_hello(xcecli_ctx_t ctx, xce_hello_t* out);
/* Returns one page of the jobs that match `filter`, or of all jobs if it is NULL, without archived
 * ones. For the next page, set the filter's `after_id` to the page's `next_after_id`. */
XCE_API int xcecli_joblist(xcecli_ctx_t ctx, const xce_job_filter_t* filter, xce_job_page_t** out);
/* Returns a page with one job, including its script, arguments and environment if you may read
 * them. Returns -E_XCE_NOENT if there is no such job. */
XCE_API int xcecli_jobinfo(xcecli_ctx_t ctx, uint64_t id, xce_job_page_t** out);
/* Like xcecli_joblist, but lists finished jobs, including archived ones. */
XCE_API int xcecli_jobhist(xcecli_ctx_t ctx, const xce_job_filter_t* filter, xce_job_page_t** out);
/* Lists the hosts. Free the result with xce_free_hosts. */
XCE_API int xcecli_workerlist(xcecli_ctx_t ctx, xce_host_t** out, size_t* n);
/* Lists the queues. Free the result with xce_free_queues. */
XCE_API int xcecli_queuelist(xcecli_ctx_t ctx, xce_queue_t** out, size_t* n);
/* Lists the reservations. Free the result with xce_free_reservations. */
XCE_API int xcecli_reservationlist(xcecli_ctx_t ctx, xce_reservation_t** out, size_t* n);
/* Lists the accounts and their users, the QOS and the licenses. Free the result with
 * xce_free_policies. */
XCE_API int xcecli_policylist(xcecli_ctx_t ctx, xce_policy_t** out, size_t* n);
/* Lists the users with their job counts and CPU time. Free the result with xce_free_users. */
XCE_API int xcecli_userlist(xcecli_ctx_t ctx, xce_user_t** out, size_t* n);
/* Lists a user's request limits and usage, followed by those of all users together ("*"). `user` is
 * NULL for the caller. Operators and administrators can name another user, or "*" for everyone who
 * has jobs. Free the result with xce_free_limits. */
XCE_API int xcecli_limitlist(xcecli_ctx_t ctx, const char* user, xce_limit_use_t** out, size_t* n);
/* Lists the total resources of the hosts that are up: "cpus", "memory_mb" and each generic
 * resource. Free the result with xce_free_gres. */
XCE_API int xcecli_reslist(xcecli_ctx_t ctx, xce_gres_t** out, size_t* n);
/* Returns one total of xcecli_reslist by its name, and fails if no host that is up has that
 * resource. */
XCE_API int xcecli_resval(xcecli_ctx_t ctx, const char* name, uint32_t* out);
/* Like xcecli_clusterstatus, but fills in only the controllers, the cluster ID, the term, the
 * heartbeat interval and the election timeout. */
XCE_API int xcecli_clusterconf(xcecli_ctx_t ctx, xce_cluster_status_t** out);
/* Returns the cluster's status as one controller sees it: the primary if there is one, or else the
 * first that answers. Its `node_id`, `role` and `ready` describe that controller. */
XCE_API int xcecli_clusterstatus(xcecli_ctx_t ctx, xce_cluster_status_t** out);
/* Reads up to `limit` bytes of a job's output from its host, starting at `offset`. Free the result
 * with xce_free_log_chunk. */
XCE_API int xcecli_joblog(xcecli_ctx_t ctx, uint64_t id, xce_stream_t stream, uint64_t offset,
                          uint32_t limit, xce_log_chunk_t** out);
/* Like xcecli_joblog, but if there is no output at `offset` yet, waits until there is or the job
 * has ended, for at most `wait_ms`. The wait is capped at XCE_MAX_LOG_WAIT_MS. */
XCE_API int xcecli_joblog_wait(xcecli_ctx_t ctx, uint64_t id, xce_stream_t stream, uint64_t offset,
                               uint32_t limit, uint32_t wait_ms, xce_log_chunk_t** out);

/* ---- Administration -------------------------------------------------------------------------- */

/* With `id` 0, starts a backup and returns a part without data. With that part's `id`, returns the
 * next part; `offset` is where the previous one ended. Returns -E_XCE_STALE after a failover: start
 * again. Only administrators may call it. */
XCE_API int xcecli_backup(xcecli_ctx_t ctx, uint64_t id, uint64_t offset, xce_backup_part_t** out);

/* ---- Freeing results ------------------------------------------------------------------------- */

/* Frees a result of xcecli_backup. */
XCE_API void xce_free_backup_part(xce_backup_part_t* part);
/* Frees a page of jobs. Like the other functions of this group, it accepts NULL. */
XCE_API void xce_free_job_page(xce_job_page_t* page);
/* Frees a result of xcecli_workerlist. */
XCE_API void xce_free_hosts(xce_host_t* hosts, size_t n);
/* Frees a result of xcecli_queuelist. */
XCE_API void xce_free_queues(xce_queue_t* queues, size_t n);
/* Frees a result of xcecli_reservationlist. */
XCE_API void xce_free_reservations(xce_reservation_t* reservations, size_t n);
/* Frees a result of xcecli_policylist. */
XCE_API void xce_free_policies(xce_policy_t* policies, size_t n);
/* Frees a result of xcecli_userlist. */
XCE_API void xce_free_users(xce_user_t* users, size_t n);
/* Frees a result of xcecli_limitlist. */
XCE_API void xce_free_limits(xce_limit_use_t* limits, size_t n);
/* Frees a result of xcecli_reslist. */
XCE_API void xce_free_gres(xce_gres_t* gres, size_t n);
/* Frees a result of xcecli_clusterstatus or xcecli_clusterconf. */
XCE_API void xce_free_cluster_status(xce_cluster_status_t* status);
/* Frees a result of xcecli_joblog or xcecli_joblog_wait. */
XCE_API void xce_free_log_chunk(xce_log_chunk_t* chunk);

/* ---- Operation IDs --------------------------------------------------------------------------- */

/* An operation ID makes a write safe to repeat from any process of the same user: the repetition
 * returns the first result and changes nothing. A different request with the same ID is refused
 * with -E_XCE_INVALID. Results are kept for an hour after the ID was last used
 * (docs/start/guarantees.md). */
typedef struct {
  uint64_t hi, lo;
  uint64_t birth; /* a log index from before the ID's first use; 0: unknown */
} xce_op_id_t;
#define XCE_OP_ID_TEXT_LEN 64
/* Creates a unique operation ID, for which it asks the primary. Save it with xce_op_id_text before
 * you send the write. Once the cluster has forgotten the result, a repetition returns
 * -E_XCE_OUTCOME_UNKNOWN. */
XCE_API int xcecli_make_op_id(xcecli_ctx_t ctx, xce_op_id_t* out);
/* Derives an operation ID from a key of your choice, such as an order number. Once the cluster has
 * forgotten the result, a repetition is applied again. Returns -EINVAL without a key. */
XCE_API int xce_op_id_of_key(const char* key, xce_op_id_t* out);
/* Converts an operation ID to text. Returns -ENAMETOOLONG if `len` is less than
 * XCE_OP_ID_TEXT_LEN. */
XCE_API int xce_op_id_text(const xce_op_id_t* id, char* out, size_t len);
/* Reads the text of xce_op_id_text. Returns -EINVAL if it is not an operation ID. */
XCE_API int xce_op_id_parse(const char* text, xce_op_id_t* out);
/* Attaches an operation ID to this thread's next write on `ctx`, which can be any write except
 * xcecli_join. NULL detaches it. Returns -EINVAL if the ID is all zero. */
XCE_API int xcecli_set_op_id(xcecli_ctx_t ctx, const xce_op_id_t* id);

/* ---- Submitting and changing jobs ------------------------------------------------------------ */

/* For all daemons: Registers the client in its role and starts its events. Repeat it on every new
 * connection, or use xcecli_reflect. `host` describes a worker's host, and `instance` is a random
 * number for each start of the daemon. A scheduler gets its `epoch` in `out`. */
XCE_API int xcecli_join(xcecli_ctx_t ctx, xce_host_role_t role, const xce_host_attrs_t* host,
                        uint64_t instance, xce_joined_t* out);
/* Submits a job, an array or a step, exactly once. `out`, which may be NULL, gets the first ID and
 * the number of jobs. Returns -E_XCE_DUP_JOB if `submit_key` is in use; xcecli_last_error then has
 * that job. The job inherits neither your environment nor your directory. */
XCE_API int xcecli_jobsub(xcecli_ctx_t ctx, const xce_job_spec_t* spec, xce_submitted_t* out);
/* Kills, suspends, resumes, holds, releases or requeues jobs, and returns the number that it
 * changed. It succeeds if any job is accepted. For a kill, `signal` 0 means SIGTERM and then
 * SIGKILL. With `whole_array`, the IDs name arrays. */
XCE_API int xcecli_jobctrl(xcecli_ctx_t ctx, const uint64_t* ids, size_t nids,
                           xce_jobctrl_action_t action, uint32_t signal, bool whole_array);
/* In the mask of xcecli_jobmodify: the IDs name arrays. One write changes all their unfinished
 * tasks. */
#define XCE_MODIFY_WHOLE_ARRAY 0x80000000u
/* Changes the `fields` of jobs that `mask` selects, and returns the number of jobs that it changed.
 * The bits are: 1 `priority`, 2 `time_limit_s`, 4 `name`, 8 `queue`, 16 `cpus`, 32 `nodes`, 64
 * `options.tasks`, 128 `memory_mb`, 256 `options.memory_per_cpu_mb`, 512 `gres`, 1024
 * `options.features`, 2048 `options.wanted_hosts`, 4096 `options.refused_hosts`, 8192 `account`,
 * 16384 `options.qos`, 32768 `comment`, 65536 `dependencies`, 131072 `options.begin_ms`, 262144
 * `options.reservation`, 524288 `options.licenses`, 1048576 `requeue` and 2097152
 * `options.max_nodes`. The request of a running job cannot change. With XCE_MODIFY_WHOLE_ARRAY, the
 * IDs name arrays. */
XCE_API int xcecli_jobmodify(xcecli_ctx_t ctx, const uint64_t* ids, size_t nids,
                             const xce_job_spec_t* fields, uint32_t mask);

/* ---- Administration -------------------------------------------------------------------------- */

/* A closed queue accepts no jobs, and a stopped queue starts none. */
typedef enum {
  XCE_QUEUE_CREATE = 0,
  XCE_QUEUE_UPDATE,
  XCE_QUEUE_REMOVE,
  XCE_QUEUE_OPEN,
  XCE_QUEUE_CLOSE,
  XCE_QUEUE_START,
  XCE_QUEUE_STOP
} xce_queue_action_t;
/* Creates, updates, removes, opens, closes, starts or stops the queue that `queue` names. To change
 * only some settings, use xcecli_queuemodify. */
XCE_API int xcecli_queuectrl(xcecli_ctx_t ctx, xce_queue_action_t action, const xce_queue_t* queue);
typedef enum {
  XCE_QUEUE_PRIORITY = 1,
  XCE_QUEUE_DEFAULT_TIME = 2,
  XCE_QUEUE_MAX_TIME = 4,
  XCE_QUEUE_MAX_RUNNING = 8,
  XCE_QUEUE_MAX_RUNNING_PER_USER = 16,
  XCE_QUEUE_DEFAULT = 32,
  XCE_QUEUE_ALLOWED_USERS = 64,
  XCE_QUEUE_ALLOWED_GROUPS = 128,
  XCE_QUEUE_MAX_PENDING_PER_USER = 256,
  XCE_QUEUE_MAX_CPUS_PER_USER = 512,
  XCE_QUEUE_PREEMPTIBLE = 1024,
  XCE_QUEUE_HOSTS = 2048,
  XCE_QUEUE_DEFAULT_MEMORY_PER_CPU = 4096,
  XCE_QUEUE_MAX_NODES = 8192,
  XCE_QUEUE_ALLOWED_ACCOUNTS = 16384,
  XCE_QUEUE_ALLOWED_QOS = 32768
} xce_queue_field_t;
/* Changes the settings of a queue that `mask` selects, a combination of xce_queue_field_t
 * values. */
XCE_API int xcecli_queuemodify(xcecli_ctx_t ctx, const xce_queue_t* queue, uint32_t mask);
typedef enum { XCE_RESERVATION_CREATE = 0, XCE_RESERVATION_REMOVE } xce_reservation_action_t;
/* Creates a reservation, or removes one by its name. Returns -E_XCE_NOENT for an unknown host,
 * queue or name, and -E_XCE_BUSY if another reservation has these hosts at that time. */
XCE_API int xcecli_reservationctrl(xcecli_ctx_t ctx, xce_reservation_action_t action,
                                   const xce_reservation_t* reservation);
/* Creates or replaces an account, a user of an account, a QOS or a license, or removes one by its
 * kind and names. It resets the fields that the struct lacks; to set those, use xcecli_call. With a
 * `modify_index`, it returns -E_XCE_STALE if the record has changed since. */
XCE_API int xcecli_policyctrl(xcecli_ctx_t ctx, bool remove, const xce_policy_t* policy);
typedef enum {
  XCE_LIMIT_JOBS = 1,
  XCE_LIMIT_BYTES = 2,
  XCE_LIMIT_SESSIONS = 4,
  XCE_LIMIT_CONNECTIONS = 8,
  XCE_LIMIT_WATCHES = 16,
  XCE_LIMIT_REQUESTS_PER_S = 32
} xce_limit_t;
/* Sets the request limits that `mask` selects, a combination of xce_limit_t values. `user` is a
 * name, "" for the default of each user, or "*" for all users together. A mask of 0 removes a
 * user's own limits. */
XCE_API int xcecli_limitctrl(xcecli_ctx_t ctx, const char* user, const xce_limits_t* limits,
                             uint32_t mask);
typedef enum {
  XCE_HOST_DRAIN = 0,
  XCE_HOST_RESUME,
  XCE_HOST_REMOVE,     /* E_XCE_BUSY while it has jobs */
  XCE_HOST_REMOVE_LOST /* its jobs end as LOST or are requeued; E_XCE_BUSY if it is reachable */
} xce_host_action_t;
/* Drains, resumes or removes a host. `reason` may be NULL. */
XCE_API int xcecli_hostctrl(xcecli_ctx_t ctx, xce_host_action_t action, const char* host,
                            const char* reason);
/* For workers: Updates the generic resources of the worker's host. */
XCE_API int xcecli_update_resvals(xcecli_ctx_t ctx, const xce_gres_t* gres, size_t n);

/* ---- Submitting and changing jobs ------------------------------------------------------------ */

/* Starts a command as a step on the first host of a running job. To get the step's ID, and so its
 * output and result, use xcecli_jobsub with `spec.step` instead. */
XCE_API int xcecli_runtask(xcecli_ctx_t ctx, uint64_t job, const char* const* args, size_t nargs);
/* For the scheduler: Assigns pending jobs to hosts. `epoch` is from xcecli_join. `item_status`,
 * which may be NULL, gets 0 or a positive E_XCE_ value for each of the `n` items. */
XCE_API int xcecli_jobdispatch(xcecli_ctx_t ctx, uint64_t epoch, const xce_dispatch_t* items,
                               size_t n, int* item_status);
/* For the scheduler: Preempts running jobs, which return to their queues. Jobs that may not be
 * preempted, or no longer run the given attempt, are skipped. */
XCE_API int xcecli_jobevict(xcecli_ctx_t ctx, uint64_t epoch, const xce_eviction_t* items,
                            size_t n);
/* For the scheduler: Records why jobs are pending. */
XCE_API int xcecli_set_pend_reason(xcecli_ctx_t ctx, uint64_t epoch, const xce_pend_reason_t* items,
                                   size_t n);

/* ---- Reads ----------------------------------------------------------------------------------- */

/* Sends a query, such as "status", to the active scheduler, and writes the answer to `out`, cut to
 * `len` - 1 bytes. Returns -E_XCE_INVALID for an unknown query, and -E_XCE_BUSY if no scheduler
 * answers in time. The manual's C reference lists the queries. */
XCE_API int xcecli_schedadmin(xcecli_ctx_t ctx, const char* command, char* out, size_t len);

/* ---- Administration -------------------------------------------------------------------------- */

/* A change of the controllers. */
typedef enum {
  XCE_MEMBER_ADD = 0,
  XCE_MEMBER_REMOVE,
  XCE_MEMBER_REPLACE,
  XCE_MEMBER_TRANSFER
} xce_member_action_t;
/* Adds, removes or replaces a controller, or transfers the primary role. `host` and `port` are the
 * address of an added or replaced controller, and otherwise NULL and 0. It returns once the change
 * is complete and a new controller votes, and is safe to repeat. Returns -E_XCE_NOENT for an
 * unknown controller, and -E_XCE_BUSY if another change is in progress or this one continues past
 * the deadline. */
XCE_API int xcecli_memberctrl(xcecli_ctx_t ctx, xce_member_action_t action, uint64_t node_id,
                              const char* host, uint16_t port);

/* ---- Events ---------------------------------------------------------------------------------- */

/* Sends all events after `from_revision`, or from now on if it is 0, to the push handler. If those
 * are no longer kept, the first event is a gap. The subscription ends with its connection;
 * xcecli_reflect renews it for you. */
XCE_API int xcecli_subscribe(xcecli_ctx_t ctx, uint64_t from_revision);
/* Subscribes to later events of up to XCE_MAX_WATCHED_JOBS jobs, in place of any earlier
 * subscription. A gap event means that the connection is about to end. Subscribe first and then
 * read the jobs, and repeat both on every new connection. */
XCE_API int xcecli_subscribe_jobs(xcecli_ctx_t ctx, const uint64_t* ids, size_t nids);
/* Ends the context's subscription. */
XCE_API int xcecli_unsubscribe(xcecli_ctx_t ctx);
/* For all daemons: Sends a worker's answer to XCE_EVENT_LOG_QUERY, or the scheduler's to
 * XCE_EVENT_SCHED_ADMIN. There is no reply. */
XCE_API int xcecli_joblog_answer(xcecli_ctx_t ctx, const xce_log_chunk_t* chunk);

/* ---- Calls without a reply, which can be lost: 0 only means that the message was sent -------- */

/* For workers: Sends reports about jobs, each with its own `kind`. `instance` is that of
 * xcecli_join. There is no reply, so resend each report until the primary confirms its
 * `outbox_seq`. */
XCE_API int xcecli_notify(xcecli_ctx_t ctx, uint64_t instance, const xce_report_t* reports,
                          size_t n);
/* For workers: Like xcecli_notify, reports that a job has started. */
XCE_API int xcecli_notify_jobstart(xcecli_ctx_t ctx, uint64_t instance, const xce_report_t* report);
/* For workers: Like xcecli_notify, reports that a job has finished. */
XCE_API int xcecli_notify_jobfinish(xcecli_ctx_t ctx, uint64_t instance,
                                    const xce_report_t* report);
/* For workers: Like xcecli_notify, reports that a job has failed. */
XCE_API int xcecli_notify_jobfail(xcecli_ctx_t ctx, uint64_t instance, const xce_report_t* report);
/* For workers: Like xcecli_notify, reports that a job has been suspended. */
XCE_API int xcecli_notify_jobstop(xcecli_ctx_t ctx, uint64_t instance, const xce_report_t* report);
/* For workers: Like xcecli_notify, sends a report of the kind XCE_NOTIFY_CHKPT. Jobs use
 * xcecli_checkpoint instead. */
XCE_API int xcecli_notify_jobchkpt(xcecli_ctx_t ctx, uint64_t instance, const xce_report_t* report);
/* For the scheduler: Reports estimated start times, which the primary keeps until they are
 * replaced. There is no reply. */
XCE_API int xcecli_estimates(xcecli_ctx_t ctx, uint64_t epoch, const xce_estimate_t* items,
                             size_t n);
/* For all daemons: Shows the primary that the client is alive. There is no reply. */
XCE_API int xcecli_heartbeat(xcecli_ctx_t ctx);
/* For all daemons: Sends XCE_EVENT_WAKEUP to the schedulers. There is no reply. */
XCE_API int xcecli_wakeup(xcecli_ctx_t ctx);
/* For all daemons: Sends an empty message, and reconnects first if the connection is known to be
 * dead. It does not wait for a reply. */
XCE_API int xcecli_nop(xcecli_ctx_t ctx);

/* ---- JSON ------------------------------------------------------------------------------------ */

/* Runs an operation by its name, such as "jobinfo", with JSON objects as the request and the
 * answer. Returns the length of `answer`, which you free with xce_free_json, or -EINVAL for an
 * invalid request. If `ctx` is NULL, it only checks the request, and "jobsub" answers with the
 * parsed submission. The manual's C reference lists the operations. */
XCE_API int xcecli_json(xcecli_ctx_t ctx, const char* operation, const char* request,
                        char** answer);
/* Converts an event to JSON with its `kind`, `revision` and object, and returns the length. Call it
 * inside the push handler. Returns 0, and sets `out` to NULL, if the event is internal to the
 * daemons. */
XCE_API int xce_event_json(const xce_event_t* event, char** out);
/* For API servers: Like xce_event_json, but without the job's private fields. Returns 0, and sets
 * `out` to NULL, if the event has none. */
XCE_API int xce_event_public_json(const xce_event_t* event, char** out);
/* Frees a JSON text that libxce has returned. */
XCE_API void xce_free_json(char* text);

#ifdef __cplusplus
}
#endif

#endif /* XCE_CLIENT_H_ */
