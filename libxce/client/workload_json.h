// The answer of the JSON operation "workload", which docs/reference/c-api.md describes. PURE.
#ifndef XCE_LIBXCE_CLIENT_WORKLOAD_JSON_H_
#define XCE_LIBXCE_CLIENT_WORKLOAD_JSON_H_

#include <vector>

#include "model/json/json.h"

namespace xce::client {

Json workload_json(const WorkloadPage& workload, const std::vector<Host>& hosts,
                   const std::vector<Queue>& queues);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_WORKLOAD_JSON_H_
