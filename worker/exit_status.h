// The exit statuses of xcecd after which starting it again is useless.
#ifndef XCE_WORKER_EXIT_STATUS_H_
#define XCE_WORKER_EXIT_STATUS_H_

namespace xce::worker {

inline constexpr int kExitBadSettings = 2;
// Only with --exit-if-dismissed.
inline constexpr int kExitInstanceEnded = 3;   // its pool is stopping the host, or has stopped it
inline constexpr int kExitCredentialUsed = 4;  // another machine has joined with the credential

}  // namespace xce::worker

#endif  // XCE_WORKER_EXIT_STATUS_H_
