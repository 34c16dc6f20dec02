// Recognises the snapshots and backups of release 0.1. Any thread.
#ifndef XCE_CONTROLLER_SAVED_STATE_RELEASE_0_1_H_
#define XCE_CONTROLLER_SAVED_STATE_RELEASE_0_1_H_

#include <capnp/any.h>

#include <cstddef>

#include "model/schema/snapshot.capnp.h"

namespace xce::service {

// Release 0.1 wrote its format number, 3, where later releases write the cluster version, so that
// field cannot distinguish 0.1 from 0.3. The struct's size can: it grew with servedMs in 0.2.
inline bool is_written_by_0_1(wire::SavedTotals::Reader totals) {
  constexpr size_t kDataBytes01 = 72;
  return capnp::AnyStruct::Reader(totals).getDataSection().size() == kDataBytes01;
}

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SAVED_STATE_RELEASE_0_1_H_
