/* The controllers' rules for private data, for a server that shares its own events and sums among
 * several users. Functions return 0, or a negative status with a message in xcecli_last_error; a
 * NULL argument is -EINVAL. Many threads may use one viewer at once. */
#ifndef XCE_PRIVACY_H_
#define XCE_PRIVACY_H_

#include "xce/client.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- Private data ---------------------------------------------------------------------------- */

/* What one user may see. */
typedef struct xce_viewer xce_viewer_t;

/* The kinds of data for which the rules differ. */
typedef enum {
  XCE_SUBJECT_PUBLIC,      /* nothing of it is private */
  XCE_SUBJECT_JOB,         /* a job */
  XCE_SUBJECT_ASSOCIATION, /* an account, or a membership in it */
  XCE_SUBJECT_POOL_HOST,   /* a host that a job pays for */
  XCE_SUBJECT_SUMS         /* sums over the jobs of a user, an account or, without both, anyone */
} xce_subject_kind_t;

/* Data and its owners. */
typedef struct {
  xce_subject_kind_t kind;
  const char* user;    /* may be empty */
  const char* account; /* may be empty */
} xce_subject_t;

/* How much of a subject a viewer gets. */
typedef enum { XCE_SEES_NOTHING, XCE_SEES_REDACTED, XCE_SEES_ALL } xce_sight_t;

/* Makes a viewer from the answer of the operation "access". `user` and `admin` are those of
 * xcecli_act_for. */
XCE_API int xce_viewer_new(const char* access, const char* user, bool admin, xce_viewer_t** out);
/* Frees a viewer. NULL is allowed. */
XCE_API void xce_free_viewer(xce_viewer_t* viewer);
/* Returns how much of the subject the viewer gets: nothing if an argument is invalid. */
XCE_API xce_sight_t xce_viewer_sees(const xce_viewer_t* viewer, const xce_subject_t* subject);
/* Returns whether both viewers get the same of every subject. */
XCE_API bool xce_viewer_sees_same(const xce_viewer_t* one, const xce_viewer_t* other);

/* Finds an event's subject. Call it inside the push handler, until whose end the texts are
 * valid. */
XCE_API int xce_event_subject(const xce_event_t* event, xce_subject_t* out);
/* Like xce_event_json, for a viewer that gets XCE_SEES_REDACTED. Returns 0, and sets `out` to NULL,
 * if that is the whole event. */
XCE_API int xce_event_redacted_json(const xce_event_t* event, char** out);

#ifdef __cplusplus
}
#endif

#endif /* XCE_PRIVACY_H_ */
