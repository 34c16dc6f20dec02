// Defines and lists services. Results and errors are as in operations.h.
#ifndef XCE_LIBXCE_CLIENT_SERVICES_H_
#define XCE_LIBXCE_CLIENT_SERVICES_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "model/types/job.h"
#include "model/types/service.h"
#include "xce/client.h"

namespace xce::client {

struct ServiceSettings {
  uint32_t replicas = 0;  // 0: unchanged, or 1 for a new service
  std::string ready_path;
  std::vector<std::string> allowed_users;  // empty: unchanged
};

// What write() takes to create or update the service with the job's name. Result::count is then the
// service's revision.
inline JobSpec service_definition(JobSpec job, ServiceSettings settings) {
  JobOptions options = job.options;
  options.defines_service = true;
  options.service_replicas = settings.replicas;
  options.service_ready_path = std::move(settings.ready_path);
  options.service_users = std::move(settings.allowed_users);
  job.options = std::move(options);
  return job;
}

// Those that the caller may call or change.
int services(xcecli_ctx_t ctx, std::vector<ServiceRecord>* out);

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_SERVICES_H_
