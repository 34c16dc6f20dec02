// Lets the command in a site stop and start its daemons, through the Unix socket named in
// XCE_SITE_CONTROL. e2e/system/recovery/faults.py is the client. A connection carries one request and one
// reply. N counts from 0.
//
// | Request                 | Effect                                      | Reply          |
// | primary                 |                                             | N, or -1       |
// | pid worker|controller N |                                             | The process ID |
// | start controller N      | Restarts it                                 | ok             |
// | start worker N          | Restarts it with a new boot ID              | ok             |
// | stop scheduler          | Kills it                                    | ok             |
// | certificate apiserver   | Issues one. Needs --network                 | Its two files  |
// | pull|plug ROLE N        | Its network cable. Needs --network          | ok             |
//
// I/O, one thread.
#ifndef XCE_E2E_FRAMEWORK_SITE_CONTROL_H_
#define XCE_E2E_FRAMEWORK_SITE_CONTROL_H_

#include <string>

#include "common/base/unique_fd.h"
#include "e2e/framework/cluster.h"

namespace xce::e2e {

// Writes a new random boot ID for a host, and returns the path for WorkerHost::boot_id_file.
std::string new_boot_id(const std::string& dir, const std::string& host);

class SiteControl {
 public:
  // Sets XCE_SITE_CONTROL. `network` may be null.
  SiteControl(Cluster* cluster, Network* network);

  // Answers a waiting request, if there is one.
  void serve();

 private:
  std::string answer(const std::string& request);

  Cluster* const cluster_;
  Network* const network_;
  UniqueFd dir_, listener_;
};

}  // namespace xce::e2e

#endif  // XCE_E2E_FRAMEWORK_SITE_CONTROL_H_
