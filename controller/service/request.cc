#include "controller/service/request.h"

#include <capnp/schema.h>

#include "model/schema/client.capnp.h"

namespace xce::service {

const char* name_of(OpCode ask) {
  static const auto ops = capnp::Schema::from<wire::Op>().getUnionFields();
  const auto i = static_cast<unsigned>(ask);
  return i < ops.size() ? ops[i].getProto().getName().cStr() : "?";
}

XCE_DEFINE_OUT_OF_LINE(Request);

}  // namespace xce::service
