// What controllers tell of themselves and of the cluster. PURE. client.capnp documents the fields.
#ifndef XCE_MODEL_TYPES_REPLY_H_
#define XCE_MODEL_TYPES_REPLY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/types/coded_text.h"
#include "model/types/members.h"
#include "model/types/types.h"

namespace xce {

struct HostPort {
  std::string host;
  uint16_t port = 0;

  friend bool operator==(const HostPort& a, const HostPort& b) {
    return a.host == b.host && a.port == b.port;
  }
};
#define XCE_HOST_PORT_FIELDS(F) F(host, Host) F(port, Port)

struct HelloReply {
  XCE_MEMBERS(HelloReply);
};

struct Joined {
  XCE_MEMBERS(Joined);
};

struct Submitted {
  XCE_MEMBERS(Submitted);
};

struct Alarm {  // a condition that needs an administrator
  XCE_MEMBERS(Alarm);
};

struct NodeStatus {  // a controller, as the answering one sees it
  XCE_MEMBERS(NodeStatus);

  // Known to controllers only:
  bool voter = true;     // false: it is joining
  uint32_t cut_off = 0;  // hosts that reach it and not the primary, by its own word
  int64_t clock_ms = 0;  // its wall clock; 0: not known
  std::vector<Alarm> alarms = {};  // as it last reported them
};

struct ClusterStatus {
  XCE_MEMBERS(ClusterStatus);
};

struct ClusterConf {
  XCE_MEMBERS(ClusterConf);
};

struct WorkloadRow {  // sums over the unfinished jobs that have the same first four fields
  XCE_MEMBERS(WorkloadRow);
};

struct StartWaits {  // a histogram of how long jobs waited until they were dispatched
  XCE_MEMBERS(StartWaits);
};

struct WorkloadPage {
  XCE_MEMBERS(WorkloadPage);
};

struct BackupPart {
  XCE_MEMBERS(BackupPart);
};

}  // namespace xce

#endif  // XCE_MODEL_TYPES_REPLY_H_
