// The process's limit of file descriptors (RLIMIT_NOFILE): raises it, and fits the limits of client
// connections to it.
#ifndef XCE_CONTROLLER_CLIENT_PORT_DESCRIPTORS_H_
#define XCE_CONTROLLER_CLIENT_PORT_DESCRIPTORS_H_

#include <cstddef>

#include "controller/client_port/connection.h"

namespace xce::service {

// Raises the soft limit to the hard one. How many this process may have; 0: not known.
size_t raise_descriptor_limit();

// Limits that leave enough descriptors for the log, the history and the other controllers, and keep
// places for daemons also when there are few. Spare descriptors become places for daemons. PURE.
Limits fit(Limits limits, size_t descriptors);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_CLIENT_PORT_DESCRIPTORS_H_
