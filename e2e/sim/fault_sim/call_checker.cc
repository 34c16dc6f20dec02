#include "e2e/sim/fault_sim/call_checker.h"

#include <capnp/serialize.h>

#include "controller/service/request.h"
#include "e2e/sim/fault_sim/mallory.h"
#include "xce/errnox.h"

namespace xce::sim {

void CallChecker::call_ended(const Identity& who, uint64_t began, client::Driver::Call& call,
                             const Message* reply) {
  if (call.what.category == client::Category::kConnect || who.user == Mallory::kName) return;
  const auto request = call.message.getRoot<wire::Request>().asReader();
  const auto op = static_cast<service::OpCode>(request.getOp().which());
  coverage_->operations.insert(static_cast<int>(op));
  const client::CallResult& result = call.result;
  const Oracle::WriteId write{Oracle::sender_of(who), result.op_seq};
  // A user's join is not logged, and the sequence number of a keyed write does not identify it.
  const bool logged = service::is_write(op) && !service::is_one_way(op) && !call.what.own_id &&
                      (op != service::OpCode::kJoin || who.role != Role::kUser);
  if (logged && result.status == -E_XCE_NOT_READY && !result.maybe_applied)
    oracle_->told_not_applied(write);
  else if (logged && result.status != 0 && result.outcome == XCE_NOT_APPLIED)
    oracle_->refused(write);
  if (reply != nullptr && answer_reader_) answer_reader_(who, request, began, *reply);
  if (reply == nullptr || !(logged || service::is_read(op))) return;

  capnp::FlatArrayMessageReader reader(
      kj::arrayPtr(reinterpret_cast<const capnp::word*>(reply->words.data()), reply->words.size()));
  const auto answer = reader.getRoot<wire::ServerMessage>().getReply();
  if (logged && result.status == 0) {
    Result told;
    if (answer.getBody().isSubmitted()) told.job = answer.getBody().getSubmitted().getJobId();
    oracle_->acknowledged(write, told, answer.getIndex());
  } else if (!logged && !request.getStaleOk() &&
             (result.status == 0 || result.status == -E_XCE_NOENT)) {
    oracle_->read(began, answer.getIndex(), service::name_of(op));
  }
}

}  // namespace xce::sim
