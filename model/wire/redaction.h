// The private fields of a job: all that client.capnp does not mark as $public. Reads, the history and
// events remove them here before a job goes to anyone but its owner, an administrator or its worker.
// PURE.
#ifndef XCE_MODEL_WIRE_REDACTION_H_
#define XCE_MODEL_WIRE_REDACTION_H_

#include <capnp/schema.h>

#include "model/types/job.h"

namespace xce {

bool is_public(capnp::StructSchema::Field field);

// Whether any private field is set.
bool has_private_fields(const Job& job);
// Gives every private field its default value. Sets hides_container if the job has a container.
void remove_private_fields(Job* job);

}  // namespace xce

#endif  // XCE_MODEL_WIRE_REDACTION_H_
