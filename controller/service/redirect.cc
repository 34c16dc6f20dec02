#include "controller/service/redirect.h"

#include <cstdint>

#include "common/base/host_port.h"
#include "model/codes/service.h"

namespace xce::service {

void redirect_or_refuse(const LocalNode& node, const consensus::Members& members, Answer* answer) {
  const uint64_t self = node.id();
  const consensus::RoleInfo& role = node.role();
  if (!node.disk_ok()) {
    answer->refuse(code::kControllerOutOfService(self, node.disk()));
    return;
  }
  switch (role.role) {
    case consensus::NodeRole::kLeader: answer->refuse(code::kControllerCatchingUp(self)); return;
    case consensus::NodeRole::kCandidate: answer->refuse(code::kControllerElecting(self)); return;
    case consensus::NodeRole::kUnavailable: answer->refuse(code::kControllerStarting(self)); return;
    case consensus::NodeRole::kFollower: break;
  }
  const consensus::Member* const primary = members.find(role.leader);
  if (primary == nullptr || role.leader == self) {
    answer->refuse(code::kNoKnownPrimary(self));
    return;
  }
  answer->redirect_host = primary->host;
  answer->redirect_port = primary->port;
  answer->refuse(
      code::kRedirectToPrimary(self, role.leader, address_text(primary->host, primary->port)));
}

}  // namespace xce::service
