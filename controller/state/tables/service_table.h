// The services of a cluster. PURE.
#ifndef XCE_CONTROLLER_STATE_TABLES_SERVICE_TABLE_H_
#define XCE_CONTROLLER_STATE_TABLES_SERVICE_TABLE_H_

#include <map>
#include <string>

#include "model/types/job.h"
#include "model/types/service.h"

namespace xce::state {

struct StoredService {
  ServiceRecord record;
  JobSpec spec;  // of new replicas, before their admission
};

using ServiceTable = std::map<std::string, StoredService>;  // by ServiceRecord::label

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_SERVICE_TABLE_H_
