// The process's limit of file descriptors (RLIMIT_NOFILE): raises it, fits the limits of client
// connections to it, and finds out how many descriptors are still free.
#ifndef XCE_CONTROLLER_CLIENT_PORT_DESCRIPTORS_H_
#define XCE_CONTROLLER_CLIENT_PORT_DESCRIPTORS_H_

#include <cstddef>

#include "controller/client_port/connection.h"
#include "model/types/coded_text.h"

namespace xce::service {

// Raises the soft limit to the hard one. How many this process may have; 0: not known.
size_t raise_descriptor_limit();

// Limits that leave enough descriptors for the log, the history and the other controllers, and keep
// places for daemons also when there are few. Spare descriptors become places for daemons. PURE.
Limits fit(Limits limits, size_t descriptors);

// Who may still take a descriptor. Files come first, because a controller that cannot open one
// stops. The other controllers come next, along with clients that only get a refusal.
enum class Room { kFilesOnly, kControllers, kDaemons, kUsers };

// Counts the free descriptors under the current limit, so it also notices a limit that was lowered
// and descriptors that other parts of the process hold. Any thread.
Room descriptor_room();

// Names the shortage, the current limit and the remedy, for the log and for clients.
CodedText out_of_descriptors();

}  // namespace xce::service

#endif  // XCE_CONTROLLER_CLIENT_PORT_DESCRIPTORS_H_
