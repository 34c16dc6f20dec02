// Ends this process's connections the moment it dies.
//
// A process that is killed gives its memory back before it closes its descriptors: a tenth of a
// millisecond and more for each MB, during which the standbys hold a dead primary for a live one.
// The reaper is a small child that shares our table of descriptors and waits for a robust futex,
// which the kernel releases before it looks at the memory. Then it shuts every socket down, so that
// peers and clients hear of the death at once. Then it ends.
#ifndef XCE_CONTROLLER_CLIENT_PORT_CONNECTION_REAPER_H_
#define XCE_CONTROLLER_CLIENT_PORT_CONNECTION_REAPER_H_

namespace xce {

// Starts the reaper of the calling thread, which must be the main one and the only one so far, and
// whose process should still be small. False: there is none, for errno's reason; then connections
// end a little later, as for any other process.
bool start_reaper();

// The reaper leaves this socket to the kernel. For workers: shutting thousands of sockets down takes
// half a second, and the standbys' might be the last. Any thread.
void leave_to_kernel(int socket);

}  // namespace xce

#endif  // XCE_CONTROLLER_CLIENT_PORT_CONNECTION_REAPER_H_
