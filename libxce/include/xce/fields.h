/* Fields by name: how a C program sets and reads the fields that the structs do not have.
 *
 * The structs of xce/types.h are frozen. Every field of a job, host or queue, old or new, is
 * available here under its name in REST and `xce --json`, with the same type and unit.
 *
 *   xce_fields_t* more = xce_fields_new();
 *   xce_fields_set_text(more, "qos", "urgent");
 *   xcecli_jobsub_with(ctx, &spec, more, &submitted);
 *   xce_free_fields(more);
 *
 * Functions return 0, or a negative status with a message in xcecli_last_error; a NULL argument is
 * -EINVAL. Many threads may read one xce_fields_t at once; a setter needs exclusive access. */
#ifndef XCE_FIELDS_H_
#define XCE_FIELDS_H_

#include "xce/client.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- Fields by name -------------------------------------------------------------------------- */

/* A set of named values. */
typedef struct xce_fields xce_fields_t;

/* Returns an empty set, or NULL if there is no memory. */
XCE_API xce_fields_t* xce_fields_new(void);
/* Frees a set of fields. NULL is allowed. */
XCE_API void xce_free_fields(xce_fields_t* fields);

/* Sets or replaces an integer field. The call that receives the set checks names and types. Returns
 * -EILSEQ if the name is not UTF-8. */
XCE_API int xce_fields_set_int(xce_fields_t* fields, const char* name, int64_t value);
/* Like xce_fields_set_int, for a Boolean field. */
XCE_API int xce_fields_set_bool(xce_fields_t* fields, const char* name, bool value);
/* Like xce_fields_set_int, for a text in UTF-8. */
XCE_API int xce_fields_set_text(xce_fields_t* fields, const char* name, const char* value);
/* Like xce_fields_set_int, for a list, an object or null. Returns -EINVAL if the JSON is invalid,
 * over 16 MiB, or nested more than 8 deep. */
XCE_API int xce_fields_set_json(xce_fields_t* fields, const char* name, const char* json);

/* Reads an integer field. `path` is a name, or names and list indices joined by '/', such as
 * "allocations/0/host". Returns -ENOENT if there is no such field, for example because the library
 * is older than the field, -ENODATA if it is null, and -EINVAL if it has another type. A failure
 * leaves `out` unchanged. */
XCE_API int xce_fields_get_int(const xce_fields_t* fields, const char* path, int64_t* out);
/* Like xce_fields_get_int, for a Boolean field. */
XCE_API int xce_fields_get_bool(const xce_fields_t* fields, const char* path, bool* out);
/* Like xce_fields_get_int, for a text, which is valid until the set is changed or freed. */
XCE_API int xce_fields_get_text(const xce_fields_t* fields, const char* path, const char** out);
/* Like xce_fields_get_int, for the number of items in a list. */
XCE_API int xce_fields_get_count(const xce_fields_t* fields, const char* path, size_t* out);

/* Copies all fields of one job into a new set, without asking the cluster. `page` must be the
 * pointer that the library returned, not a copy. Returns -ERANGE if the page has no such index. */
XCE_API int xce_job_fields(const xce_job_page_t* page, size_t index, xce_fields_t** out);
/* Like xce_job_fields, for a host. `hosts` must point to the first item of the result. */
XCE_API int xce_host_fields(const xce_host_t* hosts, size_t index, xce_fields_t** out);
/* Like xce_job_fields, for a queue. `queues` must point to the first item of the result. */
XCE_API int xce_queue_fields(const xce_queue_t* queues, size_t index, xce_fields_t** out);
/* Copies the fields of xce_event_json, such as "job/state", into a new set. Call it inside the push
 * handler. Returns -ENODATA if the event is internal to the daemons. */
XCE_API int xce_event_fields(const xce_event_t* event, xce_fields_t** out);

/* Like xcecli_jobsub, with additional fields that override those of `spec`. The script, arguments,
 * environment and array come only from `spec`. Returns -EINVAL, and sends nothing, for an unknown
 * name or an invalid value. */
XCE_API int xcecli_jobsub_with(xcecli_ctx_t ctx, const xce_job_spec_t* spec,
                               const xce_fields_t* more, xce_submitted_t* out);
/* Like xcecli_jobsub_with, but as with `xce submit`, the job inherits the directory, environment,
 * umask and resource limits of this process, where it has none of its own. `more` may be NULL.
 * Returns -EINVAL if the current directory has been deleted. */
XCE_API int xcecli_jobsub_here(xcecli_ctx_t ctx, const xce_job_spec_t* spec,
                               const xce_fields_t* more, xce_submitted_t* out);

/* Like xcecli_json, with sets instead of JSON text. `request` may be NULL if it is empty, and
 * `answer` if it is not needed. */
XCE_API int xcecli_call(xcecli_ctx_t ctx, const char* operation, const xce_fields_t* request,
                        xce_fields_t** answer);

#ifdef __cplusplus
}
#endif

#endif /* XCE_FIELDS_H_ */
