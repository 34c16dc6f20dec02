// Finds the sessions that began under release 0.1, which derived their ids differently. A write
// that is repeated across the upgrade must reach its old session to get its first answer.
// Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_RELEASE_0_1_H_
#define XCE_CONTROLLER_SERVICE_RELEASE_0_1_H_

#include <optional>

#include "absl/strings/str_cat.h"
#include "common/net/digest.h"
#include "controller/service/request.h"
#include "controller/state/state.h"

namespace xce::service {

// Returns the id that 0.1 gave to this write's session, if the state still has that session.
inline std::optional<ClientId> session_from_0_1(const state::State& state, const Request& request) {
  if (!state.has_sessions_of_0_1()) return std::nullopt;
  ClientId id = request.client;
  if (request.op_hash != 0) {  // the caller chose an operation id
    const Identity& who = *request.who;
    const auto digest = net::digest128(absl::StrCat(
        "op id ", id.hi, " ", id.lo, " ", name_of(who.role), " ", who.uid, " ", who.user));
    id = {digest[0], digest[1]};
  }
  return state.has_session_of_0_1(id) ? std::optional(id) : std::nullopt;
}

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_RELEASE_0_1_H_
