// The exit codes of `xce`, and which of them a status of libxce becomes. PURE.
//
// Inside the tools an absl::Status carries the exit code in its code, so that every error has one:
// kInvalidArgument 2, kNotFound 3, kPermissionDenied and kUnauthenticated 4, kUnavailable 5,
// kUnknown 6 (outcome unknown), kDeadlineExceeded 7, kCancelled 130, everything else 1.
#ifndef XCE_FRONTEND_SESSION_EXIT_CODE_H_
#define XCE_FRONTEND_SESSION_EXIT_CODE_H_

#include <cstdint>

#include "absl/status/status.h"
#include "model/types/types.h"

namespace xce::cli {

enum ExitCode : int {
  kOk = 0,
  kFailure = 1,
  kUsage = 2,
  kNotFound = 3,
  kPermission = 4,
  kNoLeader = 5,
  kOutcomeUnknown = 6,
  kWaitTimeout = 7,
  kInterrupted = 130,
};
// `xce wait` and `xce run` add this to their own failures, to tell them from the job's exit code.
inline constexpr int kOwnFailure = 120;

// From the row of the error's code (model/codes/coded_status.h) if it has one, otherwise as above.
int exit_code_of(const absl::Status& status);
// As exit_code_of, moved out of the way of a job's exit codes.
int own_exit_code_of(const absl::Status& status);

// The code that carries `status`, what a libxce call returned (either sign): E_XCE_ or errno.
absl::StatusCode code_of(int status);

// The exit code that stands for an ended job: its own, 128+signal, never 0 for a job that did not
// complete.
int exit_code_of_job(JobState state, int32_t exit_code, uint32_t exit_signal);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_SESSION_EXIT_CODE_H_
