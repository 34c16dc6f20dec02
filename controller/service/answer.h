// What the consensus thread hands to the client I/O thread: replies, pushes and orders as values.
// PURE.
#ifndef XCE_CONTROLLER_SERVICE_ANSWER_H_
#define XCE_CONTROLLER_SERVICE_ANSWER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "controller/push/batch.h"
#include "controller/service/request.h"
#include "model/types/coded_text.h"
#include "model/types/command.h"
#include "model/types/ledger.h"
#include "model/types/out_of_line.h"
#include "model/types/reply.h"

namespace xce::service {

enum Outcome : uint8_t {
  kNone = 0,
  kNotApplied = 1,
  kUnknown = 2,
  kApplied = 3
};  // of a failed write, as in Reply

struct JobPageBody {
  std::vector<Job> jobs;
  bool full = false;
  JobId next_after_id = 0;
  uint64_t total = 0;
  int64_t deleted_until_ms = 0;
};
struct AffectedBody {
  uint32_t count = 0;
};
using HelloBody = HelloReply;
using JoinedBody = Joined;
using SubmittedBody = Submitted;

using Body =
    std::variant<std::monostate, HelloReply, JobPageBody, std::vector<Host>, std::vector<Queue>,
                 std::vector<User>, std::vector<Gres>, ClusterConf, ClusterStatus, OutputChunk,
                 Joined, Submitted, AffectedBody, std::vector<int32_t>, std::string, BackupPart,
                 std::vector<Reservation>, std::vector<LimitUse>, std::vector<Policy>, ConfigPage,
                 WorkloadPage, LedgerPage, AccessInfo, std::vector<ApiToken>,
                 std::vector<CertificateRecord>, std::vector<ServiceRecord>, ChangePreview>;

struct Answer {
  ConnId conn = 0;
  uint64_t seq = 0;
  int32_t status = 0;
  CodedText message;
  std::string redirect_host;
  uint16_t redirect_port = 0;
  uint64_t term = 0;
  Index index = 0;
  uint8_t outcome = kNone;
  Why why = Why::kNone;  // of a refusal
  uint64_t cluster_id = 0;
  uint32_t spread_ms = 0;
  std::string next_after;     // the list in the body goes on behind this name; "": it does not
  OpCode ask = OpCode::kNop;  // what is answered, for the statistics
  bool counted = true;        // false: of a one-way request, which nobody counts as in flight
  Body body;
  int64_t bytes = 0;  // of the rows in it, in memory, about

  // Sets the message, and from its row in model/codes the status, the Why and the outcome.
  void refuse(CodedText refusal);

  XCE_DECLARE_OUT_OF_LINE(Answer);
};

struct CloseConn {
  ConnId conn = 0;
  bool flush = false;  // send what is queued first
  std::string why;     // for the log; empty: not worth a line
};
struct LookUpGroups {  // the request comes back with its user's groups, or is answered as too early
  std::string user;
  Request request;
};
struct GroupsFound {};  // the user database has answered
struct LimitUsers {     // what each user's connections may ask of this controller, from now on
  std::function<xce::Limits(const std::string& user)> limits_of;
};
struct StopAccepting {};
struct Finish {};  // send what is queued, close every connection and end the I/O thread

using Outgoing = std::variant<Answer, push::Delivery, CloseConn, LookUpGroups, GroupsFound,
                              LimitUsers, StopAccepting, Finish>;

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ANSWER_H_
