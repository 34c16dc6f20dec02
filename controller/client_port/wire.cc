#include "controller/client_port/wire.h"

#include <capnp/message.h>
#include <capnp/serialize.h>
#include <kj/exception.h>

#include <cstdint>

#include "model/codes/coded_status.h"
#include "model/codes/service.h"
#include "common/net/frame.h"
#include "model/wire/by_fields.h"
#include "xce/config.h"

namespace xce::service {
namespace {

// Most messages fit into its first segment, which is on the stack: finding 8 KiB in a heap that holds
// a million jobs costs more than building the message.
struct FirstSegment {
  capnp::word words[capnp::SUGGESTED_FIRST_SEGMENT_WORDS] = {};
};
struct SmallMessage : private FirstSegment, capnp::MallocMessageBuilder {
  SmallMessage() : MallocMessageBuilder(kj::arrayPtr(words, std::size(words))) {}
};

constexpr size_t kMaxFailedCheckBytes = 512;  // a file, a line and a condition

using OpReader = wire::Op::Reader;

static_assert(static_cast<int>(wire::Op::SERVICE_LIST) == static_cast<int>(OpCode::kServiceList),
              "OpCode has Op's numbers");

using wire::read;
using wire::text;

Identity read_hello(wire::Hello::Reader from) {
  Identity to;
  wire::read_value(from.getRole(), &to.role, "role");
  to.name = text(from.getName());
  to.user = text(from.getUser());
  to.uid = from.getUid();
  to.gid = from.getGid();
  return to;
}

Subscription read_subscription(wire::Subscribe::Reader from) {
  if (from.getJobs().size() > XCE_MAX_WATCHED_JOBS)
    throw wire::CodecError("too many jobs to watch");
  return read<Subscription>(from);
}

absl::Status invalid_request(const CodedText& refusal) {
  return coded_status(absl::StatusCode::kInvalidArgument, refusal);
}

absl::Status read_what(OpReader op, size_t bytes, Decoded* out) {
  Request& request = out->request;
  if (op.which() > wire::Op::SERVICE_LIST) return invalid_request(code::kOperationUnsupported());
  request.ask = static_cast<OpCode>(op.which());
  switch (request.ask) {
    case OpCode::kTick:
    case OpCode::kHostLost: return invalid_request(code::kOperationReserved(name_of(request.ask)));
    case OpCode::kHello:
      out->hello = read_hello(op.getHello());
      request.release = version_of(op.getHello().getVersion().cStr());
      request.failed_check = text(op.getHello().getFailedCheck()).substr(0, kMaxFailedCheckBytes);
      request.load = read<HostLoad>(op.getHello().getLoad());
      break;
    case OpCode::kJobList: request.what = read<JobFilter>(op.getJobList()); break;
    case OpCode::kJobHist: request.what = read<JobFilter>(op.getJobHist()); break;
    case OpCode::kJobPreview: request.what = Op(wire::read_control(op.getJobPreview())); break;
    case OpCode::kJobInfo: request.what = uint64_t{op.getJobInfo()}; break;
    case OpCode::kResVal: request.what = text(op.getResVal()); break;
    case OpCode::kSchedAdmin: request.what = text(op.getSchedAdmin()); break;
    case OpCode::kLimitList: request.what = text(op.getLimitList()); break;
    case OpCode::kLedger: request.what = read<LedgerQuery>(op.getLedger()); break;
    case OpCode::kTokenList: request.what = text(op.getTokenList()); break;
    case OpCode::kAccessRead: request.what = read<ApiToken>(op.getAccessRead()); break;
    case OpCode::kAuditRead: request.what = read<AuditQuery>(op.getAuditRead()); break;
    case OpCode::kAuditDenial: request.what = read<AuditDenial>(op.getAuditDenial()); break;
    case OpCode::kJobLog: request.what = read<OutputRequest>(op.getJobLog()); break;
    case OpCode::kJobLogData: request.what = read<OutputChunk>(op.getJobLogData()); break;
    case OpCode::kBackupRead: request.what = read<BackupPosition>(op.getBackupRead()); break;
    case OpCode::kEstimates: request.what = read<EstimateList>(op.getEstimates()); break;
    case OpCode::kMemberCtrl: request.what = read<MemberControl>(op.getMemberCtrl()); break;
    case OpCode::kSubscribe: request.what = read_subscription(op.getSubscribe()); break;
    case OpCode::kJobSubmit:
      if (bytes > kMaxSubmitBytes)
        return invalid_request(code::kSubmissionTooLarge(bytes, kMaxSubmitBytes));
      request.what = wire::read_op(op);
      break;
    default:
      if (is_write(request.ask)) request.what = wire::read_op(op);
  }
  // Only the primary's own history may supply these records.
  if (auto* const control = std::get_if<JobControl>(std::get_if<Op>(&request.what))) {
    control->archived.clear();
    control->archived_index = 0;
  }
  return absl::OkStatus();
}

// ---- replies ------------------------------------------------------------------------------------

void write_job_for(const Recipient& recipient, const Job& job, wire::Detail detail,
                   wire::Job::Builder to) {
  const std::optional<Job> older = job_for_older(job, recipient);
  wire::write_job(older ? *older : job, detail, to);
}

struct BodyWriter {
  wire::Body::Builder to;
  Recipient recipient;

  void operator()(std::monostate) {}
  void operator()(const JobPageBody& from) {
    auto page = to.initJobs();
    auto jobs = page.initJobs(from.jobs.size());
    for (size_t i = 0; i < from.jobs.size(); ++i)
      write_job_for(recipient, from.jobs[i],
                    from.full ? wire::Detail::kFull : wire::Detail::kSummary, jobs[i]);
    page.setNextAfterId(from.next_after_id);
    page.setTotal(from.total);
    page.setDeletedUntilMs(from.deleted_until_ms);
  }
  void operator()(const HelloReply& from) { wire::write_fields(from, to.initHello()); }
  void operator()(const Joined& from) { wire::write_fields(from, to.initJoined()); }
  void operator()(const Submitted& from) { wire::write_fields(from, to.initSubmitted()); }
  void operator()(const AffectedBody& from) { to.setAffected(from.count); }
  void operator()(const ClusterConf& from) { wire::write_fields(from, to.initConf()); }
  void operator()(const ClusterStatus& from) { wire::write_fields(from, to.initCluster()); }
  void operator()(const BackupPart& from) { wire::write_fields(from, to.initBackup()); }
  void operator()(const OutputChunk& from) { wire::write_fields(from, to.initLog()); }
  void operator()(const std::string& from) { to.setText(from); }
  void operator()(const std::vector<Host>& from) {
    wire::write_list(from, to.initHosts(from.size()));
  }
  void operator()(const std::vector<Queue>& from) {
    wire::write_list(from, to.initQueues(from.size()));
  }
  void operator()(const std::vector<User>& from) {
    wire::write_list(from, to.initUsers(from.size()));
  }
  void operator()(const std::vector<Gres>& from) {
    wire::write_list(from, to.initGres(from.size()));
  }
  void operator()(const std::vector<LimitUse>& from) {
    wire::write_list(from, to.initLimits(from.size()));
  }
  void operator()(const std::vector<Reservation>& from) {
    wire::write_list(from, to.initReservations(from.size()));
  }
  void operator()(const std::vector<Policy>& from) {
    std::vector<Policy> known;
    const std::vector<Policy>& sent = policies_for(recipient, from, &known);
    wire::write_list(sent, to.initPolicies(sent.size()));
  }
  void operator()(const ConfigPage& from) { wire::write_fields(from, to.initConfig()); }
  void operator()(const WorkloadPage& from) { wire::write_fields(from, to.initWorkload()); }
  void operator()(const LedgerPage& from) { wire::write_fields(from, to.initLedger()); }
  void operator()(const ChangePreview& from) { wire::write_fields(from, to.initPreview()); }
  void operator()(const AccessInfo& from) { wire::write_fields(from, to.initAccess()); }
  void operator()(const std::vector<ApiToken>& from) {
    wire::write_list(from, to.initTokens(from.size()));
  }
  void operator()(const std::vector<CertificateRecord>& from) {
    wire::write_list(from, to.initCertificates(from.size()));
  }
  void operator()(const std::vector<ServiceRecord>& from) {
    wire::write_list(from, to.initServices(from.size()));
  }
  void operator()(const std::vector<int32_t>& from) {
    wire::write_list(from, to.initDispatched(from.size()));
  }
};

std::string encode_reply(const Answer& answer, const Recipient& recipient) {
  SmallMessage message;
  auto reply = message.initRoot<wire::ServerMessage>().initReply();
  reply.setSeq(answer.seq);
  reply.setStatus(answer.status);
  reply.setMessage(answer.message.text());
  if (!answer.message.code().empty()) wire::write_code(answer.message, reply.initMessageCode());
  reply.setRedirectHost(answer.redirect_host);
  reply.setRedirectPort(answer.redirect_port);
  reply.setTerm(answer.term);
  reply.setIndex(answer.index);
  reply.setOutcome(answer.outcome);
  reply.setWhy(static_cast<wire::Why>(answer.why));
  reply.setClusterId(answer.cluster_id);
  reply.setSpreadMs(answer.spread_ms);
  if (!answer.next_after.empty()) reply.setNextAfter(answer.next_after);
  std::visit(BodyWriter{reply.initBody(), recipient}, answer.body);
  return wire::flatten(message);
}

// ---- pushes -------------------------------------------------------------------------------------

struct ItemWriter {
  wire::Detail detail;
  wire::Event::Builder to;
  Recipient recipient;

  void operator()(const push::EventPtr& event) {
    if (const auto* const job = std::get_if<Job>(event.get()))
      write_job_for(recipient, *job, detail, to.initJob());
    else
      wire::write_event(*event, detail, to);
  }
  void operator()(const push::Gap& gap) { to.setGap(gap.revision); }
  void operator()(const push::Wakeup&) { to.setWakeup(); }
  void operator()(const OutputQuery& from) { wire::write_fields(from, to.initLogQuery()); }
  void operator()(const SchedAdmin& from) { wire::write_fields(from, to.initSchedAdmin()); }
};

}  // namespace

absl::Status decode_request(const std::vector<uint64_t>& payload, Decoded* out) {
  try {
    const size_t bytes = payload.size() * 8;
    capnp::FlatArrayMessageReader message(
        kj::arrayPtr(reinterpret_cast<const capnp::word*>(payload.data()), payload.size()),
        wire::reader_options(bytes));
    const auto from = message.getRoot<wire::Request>();
    Request& to = out->request;
    to.seq = from.getSeq();
    to.client = {from.getClientIdHi(), from.getClientIdLo()};
    to.op_seq = from.getOpSeq();
    to.lowest_unanswered = from.getLowestUnanswered();
    to.session_start_index = from.getBirth();
    to.deadline_ms = from.getDeadlineMs();
    to.op_hash = from.getOpHash();
    to.resent = from.getResent();
    to.origin_job = from.getOriginJob();
    to.origin_attempt = from.getOriginAttempt();
    to.origin_cluster_id = from.getOriginClusterId();
    to.stale_ok = from.getStaleOk();
    to.after = text(from.getAfter());
    if (from.hasOnBehalf()) out->on_behalf = read<Person>(from.getOnBehalf());
    return read_what(from.getOp(), bytes, out);
  } catch (const wire::CodecError& error) {
    return invalid_request(code::kInvalidRequestField(error.what()));
  } catch (const kj::Exception& error) {
    return invalid_request(code::kMalformedRequest(error.getDescription().cStr()));
  }
}

std::string encode_answer(const Answer& answer, const Recipient& recipient) {
  std::string bytes = encode_reply(answer, recipient);
  if (bytes.size() <= net::kMaxFrame) return bytes;
  Answer failed;
  failed.seq = answer.seq;
  failed.refuse(code::kReplyTooLarge(bytes.size(), net::kMaxFrame));
  failed.term = answer.term;
  failed.index = answer.index;
  failed.cluster_id = answer.cluster_id;
  return encode_reply(failed, recipient);
}

std::string encode_push(const push::Batch& batch, const Recipient& recipient) {
  SmallMessage message;
  auto to = message.initRoot<wire::ServerMessage>().initPush();
  to.setRevision(batch.revision);
  auto events = to.initEvents(batch.items.size());
  const wire::Detail detail = batch.full ? wire::Detail::kFull : wire::Detail::kSummary;
  for (size_t i = 0; i < batch.items.size(); ++i)
    std::visit(ItemWriter{detail, events[i], recipient}, batch.items[i]);
  return wire::flatten(message);
}

}  // namespace xce::service
