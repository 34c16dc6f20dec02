// The OpenAPI document of Slurm's REST API, derived from the routes and the tables of keys.
#ifndef XCE_SLURM_REST_OPENAPI_H_
#define XCE_SLURM_REST_OPENAPI_H_

#include <string>

namespace xce::slurm::rest {

// For all versions. Any thread.
const std::string& openapi_text();

}  // namespace xce::slurm::rest

#endif  // XCE_SLURM_REST_OPENAPI_H_
