// Serves an operator's requests to add, remove or replace a controller, and to transfer the primary
// role. The caller checks permissions. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_ADMIN_CLUSTER_ADMIN_H_
#define XCE_CONTROLLER_SERVICE_ADMIN_CLUSTER_ADMIN_H_

#include <cstdint>
#include <map>

#include "absl/status/status.h"
#include "controller/consensus/replica.h"
#include "controller/service/admin/local_node.h"
#include "controller/service/replies.h"
#include "controller/service/request.h"

namespace xce::service {

class ClusterAdmin {
 public:
  ClusterAdmin(consensus::Replica* replica, const LocalNode* node, Replies* replies)
      : replica_(replica), node_(node), replies_(replies) {}

  // Starts a memberCtrl request, and answers it when the operation ends.
  void serve(const Request& request);
  // Answers the membership changes whose caller's deadline is near. The changes continue.
  void expire(uint64_t now_ms);

 private:
  void transfer(const Request& request);
  void change_members(const Request& request);
  void answer_change(const Request& request, const absl::Status& status);

  consensus::Replica* const replica_;
  const LocalNode* const node_;
  Replies* const replies_;
  std::map<uint64_t, Request> waiting_;  // unanswered membership changes, in order of arrival
  uint64_t next_key_ = 0;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ADMIN_CLUSTER_ADMIN_H_
