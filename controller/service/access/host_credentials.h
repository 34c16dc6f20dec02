// Whether a connection that a pool's host has authenticated may be served. The credential of such a
// host is good only for one instance, and only with the key of its first join
// (docs/internals/pools.md). PURE.
//
// A state that is behind the log may not have the instance yet. A refusal from here is therefore
// final only after a read barrier.
#ifndef XCE_CONTROLLER_SERVICE_ACCESS_HOST_CREDENTIALS_H_
#define XCE_CONTROLLER_SERVICE_ACCESS_HOST_CREDENTIALS_H_

#include "controller/service/request.h"
#include "controller/state/state.h"

namespace xce::service {

// Why this worker, or the worker that has authenticated this user, is not the one that has joined
// as its host. Empty if it is, or if the identity does not come from a pool's credential.
CodedText doubt_host_credential(const Identity& who, const state::State& state);

// The same for a request. Anyone may ping and say hello, and an unused credential may join.
CodedText host_credential_refusal(const Request& request, const state::State& state);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ACCESS_HOST_CREDENTIALS_H_
