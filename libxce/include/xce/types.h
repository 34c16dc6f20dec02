/* The values that operations take and return. Strings are NUL-terminated UTF-8. In an input, NULL
 * means "not given"; a result has no NULL strings. Any thread can free a result with the
 * xce_free_... function of its type.
 *
 * The layout of every struct in these headers is frozen, so that compiled programs keep working
 * with newer libraries. Fields added after release 0.3 are accessed by name: see xce/fields.h. */
#ifndef XCE_TYPES_H_
#define XCE_TYPES_H_

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "xce/config.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef enum {
  HostRole_none = 0,
  HostRole_user = 1,
  HostRole_worker = 2,
  HostRole_scheduler = 3,
  HostRole_apiserver = 4,
  HostRole_controller = 5
} xce_host_role_t;

typedef enum {
  XCE_JOB_PENDING = 0,
  XCE_JOB_HELD,
  XCE_JOB_STARTING,
  XCE_JOB_RUNNING,
  XCE_JOB_SUSPENDED,
  XCE_JOB_COMPLETED,
  XCE_JOB_FAILED,
  XCE_JOB_KILLED,
  XCE_JOB_TIMEOUT,
  XCE_JOB_LOST
} xce_job_state_t;
typedef enum { XCE_DESIRED_RUN = 0, XCE_DESIRED_SUSPEND, XCE_DESIRED_KILL } xce_desired_t;
typedef enum {
  XCE_JOBCTRL_KILL = 0,
  XCE_JOBCTRL_SUSPEND,
  XCE_JOBCTRL_RESUME,
  XCE_JOBCTRL_HOLD,
  XCE_JOBCTRL_RELEASE,
  XCE_JOBCTRL_REQUEUE,
  XCE_JOBCTRL_MODIFY,
  XCE_JOBCTRL_REQUEUE_HOLD /* requeue, and wait until released */
} xce_jobctrl_action_t;
typedef enum {
  XCE_HOST_UP = 0,
  XCE_HOST_DRAINED,
  XCE_HOST_UNREACHABLE,
  XCE_HOST_GONE
} xce_host_state_t;
typedef enum {
  XCE_DEP_AFTER = 0,
  XCE_DEP_AFTEROK,
  XCE_DEP_AFTERNOTOK,
  XCE_DEP_AFTERANY,
  XCE_DEP_SINGLETON,
  XCE_DEP_AFTERCORR
} xce_dependency_kind_t;
typedef enum {
  XCE_STDOUT = 0,
  XCE_STDERR = 1,
  XCE_USAGE = 2,  /* the job's current usage, as one line */
  XCE_SAMPLES = 3 /* one line per sample: time_ms, cpu_ms, memory_kb, gpu_percent */
} xce_stream_t;
typedef enum { XCE_LAUNCH_PROGRAM = 0, XCE_LAUNCH_TASKS, XCE_LAUNCH_HOLD } xce_launch_t;
typedef enum { XCE_TO_ALL = 0, XCE_TO_SCRIPT, XCE_TO_STEPS } xce_signal_to_t;
typedef enum {
  XCE_DEAD_DEPENDENCY_CLUSTER = 0,
  XCE_DEAD_DEPENDENCY_END,
  XCE_DEAD_DEPENDENCY_WAIT
} xce_dead_dependency_t;
typedef enum { XCE_SHARE_NONE = 0, XCE_SHARE_EXACT, XCE_SHARE_WHOLE } xce_step_share_t;
typedef enum { XCE_STEPS_ALL = 0, XCE_STEPS_NONE, XCE_STEPS_ONLY } xce_steps_t;
/* Why a job waits, why it ended, or why a request was refused. */
typedef enum {
  XCE_WHY_NONE = 0,
  XCE_WHY_HELD, /* why a job waits */
  XCE_WHY_HELD_BY_ADMIN,
  XCE_WHY_REQUEUED_HELD,
  XCE_WHY_BEGIN,
  XCE_WHY_DEPENDENCY,
  XCE_WHY_NEVER_DEPENDENCY,
  XCE_WHY_RESOURCES,
  XCE_WHY_PRIORITY,
  XCE_WHY_ARRAY_LIMIT,
  XCE_WHY_QUEUE_STOPPED,
  XCE_WHY_QUEUE_LIMIT,
  XCE_WHY_ACCOUNT_LIMIT,
  XCE_WHY_QOS_LIMIT,
  XCE_WHY_LICENSE,
  XCE_WHY_RESERVATION,
  XCE_WHY_NO_HOST,
  XCE_WHY_EXIT_CODE, /* why a job ended */
  XCE_WHY_SIGNAL,
  XCE_WHY_TIME_LIMIT,
  XCE_WHY_MEMORY,
  XCE_WHY_PROCESSES,
  XCE_WHY_HOST_LOST,
  XCE_WHY_LAUNCH,
  XCE_WHY_PREEMPTED,
  XCE_WHY_BAD_QUEUE, /* why a request was refused */
  XCE_WHY_BAD_TIME,
  XCE_WHY_BAD_NODES,
  XCE_WHY_BAD_HOST,
  XCE_WHY_BAD_FEATURE,
  XCE_WHY_BAD_RESOURCES,
  XCE_WHY_BAD_RESERVATION,
  XCE_WHY_BAD_DEPENDENCY,
  XCE_WHY_BAD_ARRAY,
  XCE_WHY_BAD_ACCOUNT,
  XCE_WHY_BAD_QOS,
  XCE_WHY_DEADLINE
} xce_why_t;

typedef struct {
  const char* name;
  uint32_t count;
  const uint32_t* indices; /* in an allocation: the assigned units, from 0; else NULL */
  size_t nindices;
} xce_gres_t;
typedef struct {
  xce_dependency_kind_t kind;
  uint64_t job;
  uint32_t delay_s; /* wait this long after the dependency is met */
} xce_dependency_t;

/* The running job in which a step runs. If `job` is 0, the submission is not a step. The
 * controllers fill in all members except `job` and `hosts`. */
typedef struct {
  uint64_t job;
  /* In a submission, each of these hosts gets a step: "*" means all the job's hosts, and none means
   * its first. In a result, these are all the job's hosts. */
  const char* const* hosts;
  size_t nhosts;
  uint32_t attempt;  /* the job's attempt */
  uint64_t array_id; /* the job's array */
  uint32_t array_index;
  uint32_t number;       /* the step's number within the job */
  const uint32_t* tasks; /* tasks on each host; none: one per host */
  size_t ntasks;
  xce_step_share_t share; /* CPUs of the job that the step waits for */
  bool cyclic;            /* ranks go to the hosts in turn */
} xce_step_t;

/* The less common options of a job. */
typedef struct {
  uint32_t tasks;              /* total number of parallel tasks; 0: one per host */
  uint32_t tasks_per_host;     /* maximum; 0: no limit */
  uint32_t max_nodes;          /* maximum; 0: `nodes`, or no limit if `tasks` is set */
  uint32_t memory_per_cpu_mb;  /* instead of memory_mb */
  bool all_memory;             /* all memory of each host, instead of memory_mb */
  const xce_gres_t* task_gres; /* per task */
  size_t ntask_gres;
  const char* features;       /* required host features: "intel&(ib|opa)" */
  const char* wanted_hosts;   /* hosts that the job must use: "n[1-3,7]" */
  const char* refused_hosts;  /* hosts to exclude */
  const xce_gres_t* licenses; /* cluster-wide licenses */
  size_t nlicenses;
  const char* qos;
  const char* reservation; /* run only in this reservation */
  int64_t begin_ms;        /* earliest start, in milliseconds since the epoch */
  bool spread;             /* use as many hosts as possible */
  xce_launch_t launch;
  xce_signal_to_t warn_to;               /* the processes that get warn_signal */
  bool append;                           /* append to the output files */
  bool any_dependency;                   /* one met dependency is enough */
  xce_dead_dependency_t dead_dependency; /* if a dependency can never be met */
  bool never_again;                      /* the job cannot be restarted or requeued */
  bool must_fit;                         /* refuse the job if no hosts could ever run it */
  bool slurm;                            /* also set the SLURM_... variables */
  const char* command;                   /* the command line that the user typed */
  const char* mail;                      /* comma-separated addresses to notify at the job's end */
  const char* webhook;                   /* URL or name of a webhook to call at the job's end */
  bool notify_failure_only;              /* notify only if the job does not complete */
  const char* calendar;                  /* cron schedule of a recurring job */
} xce_job_options_t;

/* A submission. Start with xce_job_spec_init: zero is the default of every member. */
typedef struct {
  const char* name;
  const char* user; /* NULL: the connection's user */
  uint32_t uid, gid;
  const char* queue;       /* NULL: the default queue */
  const void* script;      /* a script with a #! line; NULL when args is the command */
  size_t script_len;       /* bytes, at most XCE_MAX_SCRIPT_BYTES */
  const char* const* args; /* arguments of the script, or the command and its arguments */
  size_t nargs;
  const char* const* env; /* KEY=VALUE */
  size_t nenv;
  const char* work_dir;
  const char* stdin_path;
  const char* stdout_path; /* %j job, %A array, %a index, %x name, %u user; NULL: xce-%j.out */
  const char* stderr_path; /* NULL: the same file as stdout */
  uint32_t cpus;           /* per task, or per host without options.tasks; 0: 1 */
  uint64_t memory_mb;      /* per host, in MiB */
  const xce_gres_t* gres;  /* per host */
  size_t ngres;
  uint32_t nodes; /* hosts; 0 counts as 1 */
  bool exclusive, hold, requeue;
  uint32_t time_limit_s, warn_signal, warn_before_s;
  int32_t priority;
  const char* submit_key; /* a key creates at most one job; NULL: libxce chooses one */
  const uint32_t* array;  /* indices */
  size_t narray;
  uint32_t array_limit;
  const xce_dependency_t* dependencies;
  size_t ndependencies;
  const char* comment;
  /* A step uses its job's resources and queue, and by default its environment and directory. */
  xce_step_t step;
  uint32_t umask;      /* XCE_UMASK(mask); 0: 022 */
  uint64_t body_hash;  /* set by libxce: a hash of everything except the key */
  const char* account; /* the account to charge */
  xce_job_options_t options;
} xce_job_spec_t;
#define XCE_UMASK(mask) (01000u | (mask))

typedef struct {
  const char* host;
  uint32_t cpus;
  uint64_t memory_mb;
  const xce_gres_t* gres;
  size_t ngres;
  uint32_t tasks; /* 0: one */
} xce_alloc_t;

typedef struct {
  uint64_t cpu_ms, peak_memory_kb, wall_ms;
} xce_usage_t;

typedef struct {
  uint64_t id;
  uint64_t array_id; /* ID of the array; 0: no array */
  uint32_t array_index;
  xce_job_spec_t spec; /* script, args and env only with xcecli_jobinfo or `full` */
  xce_job_state_t state;
  xce_desired_t desired;
  uint32_t kill_signal;
  uint32_t attempt; /* the ID of its latest placement, which can exceed XCE_ATTEMPT; 0: none */
  uint32_t starts;
  const xce_alloc_t* allocs;
  size_t nallocs;
  const char* reason;
  int64_t submit_ms, eligible_ms, start_ms, end_ms; /* milliseconds since the epoch; 0: not yet */
  int32_t exit_code;                                /* 128 + signal when a signal ended it */
  uint32_t exit_signal;
  xce_usage_t usage;
  const char* stdout_file;
  const char* stderr_file;
  uint64_t modify_index;
  int64_t estimated_start_ms; /* of a pending job; 0: unknown */
  /* If more than 1, the record represents this many array tasks that have never started, with
   * consecutive IDs from `id`. */
  uint32_t tasks;
  const char* indices; /* their indices, such as "2-499", cut if long; else "" */
  bool admin_hold;     /* held by an administrator: its owner cannot release it */
  xce_why_t why;       /* why it waits or ended */
  uint32_t ended_by;   /* 1 + the UID of the user who killed it; 0: nobody did */
  uint32_t signals;    /* signals sent to this attempt; the last one is `signal` */
  uint32_t signal;
  xce_signal_to_t signal_to;
  uint32_t steps; /* number of steps created so far */
} xce_job_t;

typedef struct {
  uint64_t revision;      /* log index that the page reflects */
  uint64_t next_after_id; /* after_id for the next page; 0 after the last page */
  uint64_t total;         /* jobs that match, on all pages */
  xce_job_t* jobs;
  size_t njobs;
} xce_job_page_t;

typedef struct { /* all zero: a summary of every job */
  const uint64_t* ids;
  size_t nids;
  uint32_t states; /* bits of 1u << xce_job_state_t; 0: all */
  const char* user;
  const char* queue;
  const char* host; /* allocated to this host */
  const char* name;
  uint64_t array_id;
  uint64_t after_id;
  uint32_t limit; /* rows per page; 0: the server chooses */
  bool descending;
  bool full;
  bool stale_ok;     /* any controller may answer from what it has applied */
  int64_t since_ms;  /* ended at or after this time, in milliseconds since the epoch; 0: no limit */
  int64_t until_ms;  /* ended before this time; 0: no limit */
  xce_steps_t steps; /* jobs and steps, only jobs, or only steps */
  const uint64_t* steps_of; /* only the steps of these jobs */
  size_t nsteps_of;
  const char* account;
  bool to_notify; /* ended jobs whose mail or webhook is still to be sent */
} xce_job_filter_t;

typedef struct {
  const char* name;
  const char* version;
  const char* address;
  const char* boot_id;
  uint32_t cpus;
  uint64_t memory_mb;
  const xce_gres_t* gres;
  size_t ngres;
  uint64_t worker_id;          /* ID of the data directory that owns the name; 0: none */
  const char* fault;           /* why the worker can start no jobs; "" or NULL: it can */
  const char* const* features; /* features that jobs can request */
  size_t nfeatures;
  uint32_t sockets, cores, threads; /* per host, per socket and per core; 0: unknown */
} xce_host_attrs_t;

typedef struct {
  xce_host_attrs_t attrs;
  xce_host_state_t state;
  bool drained;
  const char* drain_reason;
  uint32_t used_cpus;
  uint64_t used_memory_mb;
  const xce_gres_t* used_gres;
  size_t nused_gres;
  uint32_t running_jobs;
  int64_t joined_ms;
  uint64_t outbox_applied;
  uint64_t instance;
  uint64_t modify_index;
  uint32_t lease_ms; /* lease of its `requeue` jobs after each hello; 0: no limit */
} xce_host_t;

typedef struct {
  const char* name;
  int32_t priority;
  uint32_t default_time_s, max_time_s, max_running, max_running_per_user;
  bool open, active, is_default;
  uint32_t pending, running;
  uint64_t modify_index;
  const char* const* allowed_users; /* users and groups that may submit; none: all */
  size_t nallowed_users;
  const char* const* allowed_groups;
  size_t nallowed_groups;
  uint32_t max_pending_per_user;       /* further submissions are refused; 0: no limit */
  uint32_t max_cpus_per_user;          /* CPUs of a user's running jobs in it; 0: no limit */
  bool preemptible;                    /* jobs of higher-priority queues may preempt its jobs */
  const char* hosts;                   /* its hosts: "n[1-3,7]"; "" or NULL: all */
  uint32_t default_memory_per_cpu_mb;  /* for jobs that request no memory */
  uint32_t max_nodes;                  /* per job; 0: no limit */
  const char* const* allowed_accounts; /* none: all */
  size_t nallowed_accounts;
  const char* const* allowed_qos;
  size_t nallowed_qos;
} xce_queue_t;

typedef struct { /* hosts or CPUs that are reserved for a period */
  const char* name;
  const char* const* hosts;
  size_t nhosts;
  uint32_t cpus;            /* per host; 0: all */
  int64_t start_ms, end_ms; /* milliseconds since the epoch; a start of 0: now */
  const char* const* users; /* a job must match one of the users, queues or accounts */
  size_t nusers;
  const char* const* queues;
  size_t nqueues;
  const char* comment;
  uint64_t modify_index;
  const char* const* accounts; /* see `users` */
  size_t naccounts;
} xce_reservation_t;

typedef struct { /* 0: no limit */
  uint32_t max_running, max_pending, max_cpus, max_gpus;
  uint32_t max_nodes, max_time_s; /* per job */
} xce_quota_t;
typedef struct { /* an account, or a user in one */
  const char* account;
  const char* user;   /* "" or NULL: the account itself */
  const char* parent; /* of an account */
  uint32_t shares;
  bool is_default; /* the user's account for jobs that name none */
  xce_quota_t quota;
  const char* const* qos; /* allowed QOS, the default first; none: all */
  size_t nqos;
} xce_association_t;
typedef struct {
  const char* name;
  int32_t priority;
  xce_quota_t all, each_user;
} xce_qos_t;
typedef struct {
  const char* name;
  uint32_t total, elsewhere; /* elsewhere: in use outside this cluster */
  uint32_t used;             /* by running jobs; read-only */
} xce_license_t;
typedef enum { XCE_ASSOCIATION = 0, XCE_QOS, XCE_LICENSE } xce_policy_kind_t;
typedef struct { /* `kind` selects the member */
  xce_policy_kind_t kind;
  xce_association_t association;
  xce_qos_t qos;
  xce_license_t license;
  uint64_t modify_index;
} xce_policy_t;

typedef struct {
  const char* name;
  uint32_t pending, running;
  uint64_t finished, cpu_ms;
} xce_user_t;

typedef struct {     /* a user's request limits; 0: no limit */
  uint64_t jobs;     /* unfinished jobs; the pending tasks of an array count as one */
  uint64_t bytes;    /* size of those jobs, with scripts and environments */
  uint64_t sessions; /* clients whose results are remembered */
  uint64_t connections;
  uint64_t watches; /* jobs whose events the user subscribes to */
  uint64_t requests_per_s;
} xce_limits_t;
typedef struct {
  const char* user; /* "*": all users together */
  xce_limits_t limits, used;
} xce_limit_use_t;

typedef struct {
  uint64_t id;
  const char* host;
  uint16_t port;
  const char* role; /* "leader", "follower", "candidate", "joining", "unknown" */
  bool connected;
  uint64_t match_index;
  int64_t last_contact_ms; /* time since the last contact; -1: never */
  const char* release;     /* the controller's release; "": unknown */
} xce_node_t;

typedef struct {
  uint64_t node_id; /* the controller that answered */
  const char* role;
  bool ready;
  uint64_t leader_id, term, commit, applied, last_index, cluster_id;
  xce_node_t* nodes;
  size_t nnodes;
  int64_t uptime_ms;
  uint64_t jobs_pending, jobs_running, jobs_finished, sessions;
  int64_t last_election_ms; /* since the epoch */
  int64_t last_election_took_ms;
  uint32_t heartbeat_ms, election_timeout_ms;
  const char* disk;      /* "ok", or what is wrong */
  const char* scheduler; /* the active one; "" when there is none */
  const char* version;   /* cluster version: the oldest release that can join */
} xce_cluster_status_t;

typedef struct {   /* one part of a backup */
  uint64_t id;     /* pass it to get the next part */
  uint64_t index;  /* the backup includes the log up to this index */
  uint64_t total;  /* size of the whole backup */
  uint64_t offset; /* position of `data` in the backup */
  uint8_t* data;
  size_t len;
  uint32_t crc; /* CRC32C of all bytes up to the end of data */
} xce_backup_part_t;

typedef struct { /* the result of xcecli_hello */
  uint64_t node_id, applied, outbox_applied, scheduler_epoch, cluster_id, term;
  bool joined; /* this connection has joined */
  int64_t server_ms;
  const char* version;
  uint32_t lease_ms; /* a joined worker's lease, counted from when it sent this hello */
} xce_hello_t;

typedef struct {
  uint64_t revision, epoch, outbox_applied;
  bool active;
} xce_joined_t;
typedef struct {
  uint64_t job;
  uint32_t count;
  bool existing;
} xce_submitted_t;

typedef struct {
  uint64_t job;
  uint32_t attempt;
  const xce_alloc_t* allocs;
  size_t nallocs;
} xce_dispatch_t;
typedef struct {
  uint64_t job;
  const char* reason;
  bool hopeless; /* a dependency can never be met: the job is ended with that reason */
  xce_why_t why;
  uint32_t tasks; /* tasks of its record, starting at `job`; 0: all */
} xce_pend_reason_t;
typedef struct { /* preempts a running job */
  uint64_t job;
  uint32_t attempt;
  const char* reason;
} xce_eviction_t;
typedef struct {
  uint64_t job;
  int64_t start_ms; /* milliseconds since the epoch; 0: not known any more */
} xce_estimate_t;

typedef enum {
  XCE_NOTIFY_START = 0,
  XCE_NOTIFY_FINISH,
  XCE_NOTIFY_FAIL,
  XCE_NOTIFY_STOP,
  XCE_NOTIFY_CHKPT,
  XCE_NOTIFY_RESUMED
} xce_notify_kind_t;
typedef struct {          /* a worker's report about a job */
  uint64_t outbox_seq;    /* rises by one per report of a host, also across restarts */
  xce_notify_kind_t kind; /* set by xcecli_notify_* */
  uint64_t job;
  uint32_t attempt;
  int32_t exit_code;
  uint32_t exit_signal;
  xce_job_state_t outcome;
  xce_usage_t usage;
  const char* message;
  int64_t time_ms;
  const char* stdout_file;
  const char* stderr_file;
  xce_why_t why;
} xce_report_t;

typedef struct {
  uint64_t query_id;
  int32_t status;
  uint8_t* data;
  size_t len;
  uint64_t offset;
  bool eof;
  const char* message;
} xce_log_chunk_t;

typedef enum {
  XCE_EVENT_JOB = 0,
  XCE_EVENT_JOB_REMOVED,
  XCE_EVENT_HOST,
  XCE_EVENT_HOST_REMOVED,
  XCE_EVENT_QUEUE,
  XCE_EVENT_QUEUE_REMOVED,
  XCE_EVENT_GAP,
  XCE_EVENT_WAKEUP,
  XCE_EVENT_LOG_QUERY,
  XCE_EVENT_OUTBOX_APPLIED,
  XCE_EVENT_SCHEDULER,
  XCE_EVENT_SCHED_ADMIN,
  XCE_EVENT_RESERVATION,
  XCE_EVENT_RESERVATION_REMOVED,
  XCE_EVENT_POLICY,
  XCE_EVENT_POLICY_REMOVED /* has only the record's kind and names */
} xce_event_kind_t;
typedef struct {
  xce_event_kind_t kind;
  uint64_t revision;
  const xce_job_t* job;     /* JOB */
  const xce_host_t* host;   /* HOST */
  const xce_queue_t* queue; /* QUEUE */
  uint64_t id; /* JOB_REMOVED: job; GAP: revision; OUTBOX_APPLIED: sequence; SCHEDULER: epoch */
  const char* name;          /* ..._REMOVED, SCHEDULER: the name; SCHED_ADMIN: the query */
  uint64_t query_id, offset; /* LOG_QUERY, with id = job; SCHED_ADMIN */
  uint32_t limit;
  xce_stream_t stream;
  uint32_t wait_ms;                     /* LOG_QUERY: how long to wait for output */
  uint32_t tasks;                       /* JOB_REMOVED: number of IDs, starting at `id` */
  const xce_reservation_t* reservation; /* RESERVATION */
  const xce_policy_t* policy;           /* POLICY, POLICY_REMOVED */
  const void* push;                     /* for xce_event_json */
} xce_event_t;

#ifdef __cplusplus
}
#endif

#endif /* XCE_TYPES_H_ */
