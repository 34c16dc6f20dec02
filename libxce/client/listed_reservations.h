// Reservations as programs see them in JSON and in the C API.
#ifndef XCE_LIBXCE_CLIENT_LISTED_RESERVATIONS_H_
#define XCE_LIBXCE_CLIENT_LISTED_RESERVATIONS_H_

#include <algorithm>
#include <vector>

#include "libxce/client/operations.h"

namespace xce::client {

// As reservations(), but a reservation of all hosts also names the current ones. The controllers
// refuse such a record, so do not send it back.
inline int listed_reservations(xcecli_ctx_t ctx, std::vector<Reservation>* out) {
  const auto lacks_names = [](const Reservation& one) { return one.all_hosts; };
  const int rc = reservations(ctx, out);
  if (rc < 0 || std::none_of(out->begin(), out->end(), lacks_names)) return rc;
  std::vector<Host> current;
  if (const int failed = hosts(ctx, &current); failed < 0) return failed;
  for (Reservation& one : *out) {
    if (!lacks_names(one)) continue;
    for (const Host& host : current) one.hosts.push_back(host.attrs.name);
  }
  return rc;
}

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_LISTED_RESERVATIONS_H_
