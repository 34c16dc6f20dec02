// The statuses of a step's hosts as bytes: SavedStep.hosts in snapshot.capnp.
#ifndef XCE_CONTROLLER_SAVED_STATE_STEP_CODEC_H_
#define XCE_CONTROLLER_SAVED_STATE_STEP_CODEC_H_

#include <cstddef>
#include <string>
#include <vector>

#include "controller/state/snapshot.h"

namespace xce::service {

// Encodes as many of the rows from *next on as one record may hold, and advances *next.
std::string encode_step_hosts(const state::SavedStep& step, size_t* next);
// Throws wire::CodecError or kj::Exception if the bytes are malformed.
std::vector<Job> decode_step_rows(const Job& common, const std::string& bytes);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SAVED_STATE_STEP_CODEC_H_
