// How a client that only waits leaves its connection to others. Any thread.
#ifndef XCE_LIBXCE_CLIENT_CROWDING_H_
#define XCE_LIBXCE_CLIENT_CROWDING_H_

#include <cstdint>

#include "xce/client.h"

namespace xce::client {

// Whether the primary had few connections left for this user at the last hello. It costs no request.
bool is_crowded(xcecli_ctx_t ctx);
// The longest pause between two polls that a crowded primary has asked for.
uint32_t poll_pause_ms(xcecli_ctx_t ctx);

// Closes the connection, unless a call is using it. The next call opens another one.
void hang_up(xcecli_ctx_t ctx);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_CROWDING_H_
