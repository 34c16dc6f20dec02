// What the client I/O thread hands to the consensus thread: requests as values, with who asks.
// PURE.
#ifndef XCE_CONTROLLER_SERVICE_REQUEST_H_
#define XCE_CONTROLLER_SERVICE_REQUEST_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "controller/push/batch.h"
#include "common/base/version.h"
#include "model/types/command.h"
#include "model/types/ledger.h"
#include "model/types/out_of_line.h"
#include "model/types/push.h"
#include "model/types/request.h"

namespace xce::net {
class TlsSession;
}  // namespace xce::net

namespace xce::service {

using push::ConnId;

// The operations of client.capnp's Op, with its numbers and names.
enum class OpCode : uint16_t {
  kNop,
  kHello,
  kJobList,
  kJobInfo,
  kJobHist,
  kWorkerList,
  kQueueList,
  kUserList,
  kResList,
  kResVal,
  kClusterConf,
  kClusterStatus,
  kJobLog,
  kJoin,
  kJobSubmit,
  kJobCtrl,
  kQueueCtrl,
  kHostCtrl,
  kUpdateResvals,
  kRunTask,
  kJobDispatch,
  kSetPendReason,
  kSchedAdmin,
  kMemberCtrl,
  kNotify,
  kHeartbeat,
  kWakeup,
  kSubscribe,
  kUnsubscribe,
  kBackup,
  kTick,
  kHostLost,
  kJobLogData,
  kBackupRead,
  kEstimates,
  kReservationCtrl,
  kReservationList,
  kLimitCtrl,
  kLimitList,
  kPolicyCtrl,
  kPolicyList,
  kConfigChange,
  kConfigRead,
  kWorkload,
  kLedger,
  kPoolCtrl,
  kLedgerCtrl,
  kAccessRead,
  kTokenCtrl,
  kTokenList,
  kAuditRead,
  kAuditDenial,
  kCertificateCtrl,
  kCertificateList,
  kJobPreview,
  kServiceCtrl,
  kServiceList,
};
const char* name_of(OpCode ask);       // "jobSubmit", ...
constexpr bool is_write(OpCode ask) {  // becomes a command of the replicated log
  return (ask >= OpCode::kJoin && ask <= OpCode::kSetPendReason) || ask == OpCode::kNotify ||
         ask == OpCode::kReservationCtrl || ask == OpCode::kLimitCtrl ||
         ask == OpCode::kPolicyCtrl || ask == OpCode::kConfigChange || ask == OpCode::kPoolCtrl ||
         ask == OpCode::kLedgerCtrl || ask == OpCode::kTokenCtrl ||
         ask == OpCode::kCertificateCtrl || ask == OpCode::kServiceCtrl;
}
constexpr bool is_read(OpCode ask) {  // answered from the state, after a barrier
  return (ask >= OpCode::kJobList && ask <= OpCode::kResVal) || ask == OpCode::kReservationList ||
         ask == OpCode::kLimitList || ask == OpCode::kPolicyList || ask == OpCode::kConfigRead ||
         ask == OpCode::kWorkload || ask == OpCode::kLedger || ask == OpCode::kAccessRead ||
         ask == OpCode::kTokenList || ask == OpCode::kCertificateList ||
         ask == OpCode::kJobPreview || ask == OpCode::kServiceList;
}
constexpr bool is_one_way(OpCode ask) {  // no reply when all is well
  return ask == OpCode::kNotify || ask == OpCode::kHeartbeat || ask == OpCode::kWakeup ||
         ask == OpCode::kJobLogData || ask == OpCode::kEstimates;
}

// Stands for "no number is known": owns nothing, is nobody's operator.
inline constexpr uint32_t kNobodyId = 65534;

// What the site's submit filter has decided about a request.
struct FilterVerdict {
  bool rejected = false;
  bool busy = false;    // it did not run: too many requests wait for it
  std::string message;  // for the user
};

struct Request {
  ConnId conn = 0;
  uint64_t seq = 0;
  ClientId client;
  uint64_t op_seq = 0;
  uint64_t lowest_unanswered = 0;
  Index session_start_index = 0;
  uint64_t deadline_ms = 0;  // on the clock of now_ms() (uv_hrtime), 0: none
  uint64_t op_hash = 0;      // of a write whose op id the caller chose
  bool resent = false;
  bool stale_ok = false;
  std::string after;  // of a list of hosts, queues, ...: those behind this name
  size_t bytes = 0;   // as it came
  OpCode ask = OpCode::kNop;
  // Of writes and jobPreview an Op; of jobList and jobHist a JobFilter; of jobInfo a number; of
  // resVal and schedAdmin a text.
  std::variant<std::monostate, Op, JobFilter, uint64_t, std::string, OutputRequest, OutputChunk,
               MemberControl, BackupPosition, EstimateList, Subscription, LedgerQuery, ApiToken,
               AuditQuery, AuditDenial>
      what;
  std::shared_ptr<const Identity> who;
  std::vector<std::string> groups;  // of the user that it is for; only where they matter
  bool groups_known = false;        // the user database has said so
  bool without_roles = false;       // see OnBehalf in client.capnp
  std::shared_ptr<push::Flow> flow;
  std::optional<FilterVerdict> filter = std::nullopt;  // set once the request has passed the filter
  // Of a write from inside a job: see Request in client.capnp.
  JobId origin_job = 0;
  uint32_t origin_attempt = 0;
  uint64_t origin_cluster_id = 0;
  // For the submit filter: the jobs that the request would run again or change, as they are now.
  std::vector<Job> filter_jobs = {};
  uint64_t largest_memory_mb = 0;  // of any host
  bool has_archived = false;       // JobControl::archived has been filled in
  ClusterVersion release = 0;      // of the connection's hello; 0: it names none
  std::string failed_check = {};   // of a hello's sender; see common/base/check.h
  HostLoad load = {};              // of a worker's hello

  XCE_DECLARE_OUT_OF_LINE(Request);
};

struct Closed {  // the connection is gone; nothing can be sent to it any more
  ConnId conn = 0;
};
struct PeerConnection {  // another controller connected; the receiver owns fd
  int fd = -1;
  std::string already_read;              // bytes read so far, the preamble first, decrypted
  std::shared_ptr<net::TlsSession> tls;  // its session; null without TLS
};
struct Drained {};  // a connection that held up its pushes can take more

using Inbound = std::variant<Request, Closed, PeerConnection, Drained>;

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_REQUEST_H_
