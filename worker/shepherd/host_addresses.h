// The addresses of a job's hosts, for names that only XCE knows. PURE.
#ifndef XCE_WORKER_SHEPHERD_HOST_ADDRESSES_H_
#define XCE_WORKER_SHEPHERD_HOST_ADDRESSES_H_

#include <string>

#include "model/types/job.h"

namespace xce::worker {

// In the job's directory: its addresses, followed by the machine's /etc/hosts.
inline constexpr char kHostsFile[] = "hosts";

// Lines for /etc/hosts, of a job or step. Empty if it needs none.
const std::string& host_addresses_of(const Job& job);

// The numeric address of one of its hosts, or else that host's name.
std::string address_of_host(const Job& job, const std::string& host);

}  // namespace xce::worker

#endif  // XCE_WORKER_SHEPHERD_HOST_ADDRESSES_H_
