// Builds answers, counts them, and collects everything that leaves for the client I/O thread in
// one turn of the event loop. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_REPLIES_H_
#define XCE_CONTROLLER_SERVICE_REPLIES_H_

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "controller/consensus/replica.h"
#include "controller/service/access/audit.h"
#include "controller/service/admin/local_node.h"
#include "controller/service/answer.h"
#include "controller/service/options.h"
#include "controller/service/request.h"
#include "controller/service/time/timekeeper.h"
#include "controller/state/state.h"

namespace xce::service {

class Replies {
 public:
  using Counts = std::map<std::pair<OpCode, int32_t>, uint64_t>;  // by operation and status

  Replies(const ServiceOptions* options, const state::State* state,
          const consensus::Replica* replica, const Timekeeper* time, const LocalNode* node)
      : options_(options), state_(state), replica_(replica), time_(time), node_(node) {}

  // Null disables audit().
  void set_auditor(Auditor* auditor) { auditor_ = auditor; }

  // A successful answer without a body.
  Answer answer_to(const Request& request) const;
  Answer answer_to(ConnId conn, uint64_t seq, OpCode ask) const;
  // An answer which says why this node does not serve, and names the primary if it is known.
  Answer refusal_to(const Request& request) const;
  // Turns an answer into such a refusal.
  void fill_refusal(Answer* answer) const;

  // Counts the answer to a request and queues it. Audits a denial, and an answer that has other
  // users' scripts.
  void send(const Request& request, Answer answer);
  // The same for a write that went to the replicated log, which has its own audit lines.
  void send_result(Answer answer) {
    count(answer);
    outgoing_.emplace_back(std::move(answer));
  }
  void succeed(const Request& request) { send(request, answer_to(request)); }
  // Answers with a refusal of model/codes. Any status but E_XCE_OUTCOME_UNKNOWN says that nothing
  // was changed.
  void fail(const Request& request, CodedText refusal);
  // A refusal needs a code.
  void fail(const Request& request, std::string) = delete;
  void fail(const Request& request, const char*) = delete;
  // Counts an answer that is not sent.
  void count(const Answer& answer) { ++counts_[{answer.ask, answer.status}]; }
  // Queues any alternative of Outgoing without counting it.
  template <typename Item>
  void post(Item item) {
    outgoing_.emplace_back(std::move(item));
  }
  // Audits a request that has no entry in the replicated log. `refusal` is empty if it succeeded.
  void audit(const Request& request, const std::string& refusal);

  // Audits the denial that an API server reports, and answers it.
  void audit_reported_denial(const Request& request);
  // Audits a jobLog request for the output of another user's job.
  void audit_output_read(const Request& request, const std::string& owner);
  // Answers an auditRead request, now or when the files have been searched.
  void search_audit_log(const Request& request);

  // Removes and returns everything that is queued, in order.
  std::vector<Outgoing> take() { return std::exchange(outgoing_, {}); }
  const Counts& counts() const { return counts_; }

 private:
  AuditNote note_about(const Request& request, std::string what) const;
  void audit_script_read(const Request& request, const std::vector<Job>& jobs);

  const ServiceOptions* const options_;
  const state::State* const state_;
  const consensus::Replica* const replica_;
  const Timekeeper* const time_;
  const LocalNode* const node_;
  Auditor* auditor_ = nullptr;
  std::vector<Outgoing> outgoing_;
  Counts counts_;
  // The latest offset of each audited read of output, by connection, user, job and stream.
  std::map<std::tuple<ConnId, std::string, JobId, Stream>, uint64_t> output_reads_;
  uint64_t output_reads_since_ms_ = 0;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_REPLIES_H_
