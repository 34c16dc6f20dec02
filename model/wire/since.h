// Which version of the cluster a write needs, by the `$since` annotations of client.capnp: for
// controllers that are newer than the cluster (docs/internals/storage.md).
#ifndef XCE_MODEL_WIRE_SINCE_H_
#define XCE_MODEL_WIRE_SINCE_H_

#include <capnp/dynamic.h>

#include <optional>
#include <string>

#include "common/base/version.h"
#include "model/types/command.h"

namespace xce::wire {

// What `$since` says among the annotations of a field or of an enumeration's value; "": nothing.
std::string since(capnp::List<capnp::schema::Annotation>::Reader annotations);

// The newest `$since` of the fields that are set and of the values in them; 0: there is none.
ClusterVersion newest_in(capnp::DynamicStruct::Reader message);

ClusterVersion version_needed(const xce::Op& op);

struct NewerFeature {
  std::string name;  // of the field, operation or value, as in JSON: "container_image"
  ClusterVersion version = 0;
};
// The first field or value in use that is newer than `version`.
std::optional<NewerFeature> first_newer(capnp::DynamicStruct::Reader message,
                                        ClusterVersion version);

// The same without the fields that are newer than `version`.
xce::Op without_newer(const xce::Op& op, ClusterVersion version);
void clear_newer(capnp::DynamicStruct::Builder message, ClusterVersion version);

// Copies the fields that are newer than `version`, also those of member structs, but not of lists.
void copy_newer(capnp::DynamicStruct::Reader from, ClusterVersion version,
                capnp::DynamicStruct::Builder to);

}  // namespace xce::wire

#endif  // XCE_MODEL_WIRE_SINCE_H_
