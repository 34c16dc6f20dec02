// The lines that carry the worker's orders to a shepherd (worker/common/job_files.h). PURE.
#ifndef XCE_WORKER_LIFECYCLE_ORDERS_H_
#define XCE_WORKER_LIFECYCLE_ORDERS_H_

#include <string>

#include "worker/lifecycle/lifecycle.h"

namespace xce::worker {

// One or more lines, each with its newline.
std::string encode_order(const Order& order);

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_ORDERS_H_
