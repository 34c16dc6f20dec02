// Keeps signals for a container's command away from Apptainer's own processes. Its parent process
// would forward a signal, which would then arrive twice. Its FUSE servers would exit, and the
// container would lose its files while the command is still shutting down. Thread-safe.
#ifndef XCE_WORKER_CONTAINER_CONTAINER_SIGNALS_H_
#define XCE_WORKER_CONTAINER_CONTAINER_SIGNALS_H_

#include <sys/types.h>

namespace xce::worker {

// Whether `pid` is such a process. Always false for SIGKILL, SIGSTOP and SIGCONT.
bool runtime_must_not_get(pid_t pid, int signal);

// Sends the signal to the process group that `leader` leads, without Apptainer's processes.
void signal_group_once(pid_t leader, int signal);

}  // namespace xce::worker

#endif  // XCE_WORKER_CONTAINER_CONTAINER_SIGNALS_H_
