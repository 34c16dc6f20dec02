/* Status values. A function returns 0 or more on success, and -E_XCE_... or -errno on failure. The
 * `outcome` in xcecli_last_error says whether a failed write was applied. docs/guide/failover.md
 * says how to handle each status. */
#ifndef XCE_ERRNOX_H_
#define XCE_ERRNOX_H_

#define E_XCE_BASE 2000
#define E_XCE_REDIRECT 2001        /* the reply names the primary; libxce follows it */
#define E_XCE_NOMASTER 2002        /* the controller knows no primary; libxce tries another */
#define E_XCE_STANDBY 2003         /* the controller is no longer primary; libxce tries another */
#define E_XCE_NOT_READY 2004       /* no primary answered in time */
#define E_XCE_OUTCOME_UNKNOWN 2005 /* the write may have been applied */
#define E_XCE_DUP_JOB 2006         /* the submit key is in use by the job in xce_error_t */
#define E_XCE_AUTH 2007            /* authentication failed */
#define E_XCE_PERM 2008            /* permission denied */
#define E_XCE_INVALID 2009         /* invalid request; the message says why */
#define E_XCE_NOENT 2010           /* no such job, host or queue */
#define E_XCE_STALE 2011           /* an outdated attempt, epoch or revision */
#define E_XCE_BUSY 2012            /* a limit was reached; try again later */
#define E_XCE_FORKED 2013          /* the context was created before fork */
#define E_XCE_LAST 2013

#endif /* XCE_ERRNOX_H_ */
