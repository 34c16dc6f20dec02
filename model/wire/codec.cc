#include "model/wire/codec.h"

#include <capnp/serialize.h>

#include <algorithm>
#include <cstring>
#include <memory>
#include <utility>

#include "model/wire/by_fields.h"

namespace xce::wire {
namespace {

thread_local int newer_peers = 0;

// Of one set of dispatches. Items may share one list in the message, but not in memory.
constexpr size_t kMaxDispatchedHosts = 131072;

int64_t possible_time(int64_t ms) { return std::clamp(ms, -kLastClockMs, kLastClockMs); }

struct OpWriter {
  Op::Builder to;

  void operator()(std::monostate) { to.setNop(); }
  void operator()(const xce::Join& join) { write_fields(join, to.initJoin()); }
  void operator()(const xce::JobSpec& spec) { write_spec(spec, Detail::kFull, to.initJobSubmit()); }
  void operator()(const xce::JobControl& control) { write_control(control, to.initJobCtrl()); }
  void operator()(const xce::QueueControl& control) { write_fields(control, to.initQueueCtrl()); }
  void operator()(const xce::HostControl& control) { write_fields(control, to.initHostCtrl()); }
  void operator()(const xce::Dispatches& dispatches) {
    write_fields(dispatches, to.initJobDispatch());
  }
  void operator()(const xce::PendReasons& reasons) {
    write_fields(reasons, to.initSetPendReason());
  }
  void operator()(const xce::Notify& notify) { write_fields(notify, to.initNotify()); }
  void operator()(const xce::UpdateResvals& update) {
    write_list(update.gres, to.initUpdateResvals(static_cast<unsigned>(update.gres.size())));
  }
  void operator()(const xce::Tick&) { to.setTick(); }
  void operator()(const xce::HostLost& lost) { to.setHostLost(lost.name); }
  void operator()(const xce::ReservationControl& control) {
    write_fields(control, to.initReservationCtrl());
  }
  void operator()(const xce::LimitControl& control) { write_fields(control, to.initLimitCtrl()); }
  void operator()(const xce::PolicyControl& control) { write_fields(control, to.initPolicyCtrl()); }
  void operator()(const xce::ConfigChange& change) { write_fields(change, to.initConfigChange()); }
  void operator()(const xce::PoolControl& control) { write_fields(control, to.initPoolCtrl()); }
  void operator()(const xce::LedgerCorrection& from) { write_fields(from, to.initLedgerCtrl()); }
  void operator()(const xce::TokenControl& from) { write_fields(from, to.initTokenCtrl()); }
  void operator()(const xce::ServiceControl& from) { write_fields(from, to.initServiceCtrl()); }
  void operator()(const xce::CertificateControl& from) {
    write_fields(from, to.initCertificateCtrl());
  }
};

xce::Dispatches read_dispatches(Dispatches::Reader from) {
  size_t hosts = 0;
  for (auto item : from.getItems()) {
    hosts += item.getAllocs().size();
    if (hosts > kMaxDispatchedHosts) throw CodecError("too many hosts in one scheduling decision");
  }
  return read<xce::Dispatches>(from);
}

void read_spec_into(JobSpec::Reader from, xce::JobSpec* to) {
  static const auto* const none = new auto(std::make_shared<const JobBody>());  // of summaries
  read_fields(from, to);
  read_value(from.getArray(), &to->array, "array");
#define XCE_HAS(member, Name) || from.has##Name()
  const bool has_body = false XCE_JOB_BODY_FIELDS(XCE_HAS);
#undef XCE_HAS
  to->body = has_body ? std::make_shared<const JobBody>(read<JobBody>(from)) : *none;
}

// The short form of a submission.
xce::JobSpec read_task(RunTask::Reader from) {
  xce::JobSpec to;
  auto body = std::make_shared<JobBody>();
  read_value(from.getArgs(), &body->args, "args");
  to.body = std::move(body);
  xce::Step step;
  step.job = from.getJobId();
  to.step = std::make_shared<const xce::Step>(std::move(step));
  return to;
}

}  // namespace

NewerPeer::NewerPeer() { ++newer_peers; }
NewerPeer::~NewerPeer() { --newer_peers; }
bool NewerPeer::expected() { return newer_peers > 0; }

std::string text(capnp::Text::Reader from) {
  if (std::memchr(from.begin(), '\0', from.size()) != nullptr)
    throw CodecError("a text field contains a zero byte");
  return std::string(from.begin(), from.size());
}

void write_code(const CodedText& from, Code::Builder to) {
  to.setName(Bytes{from.code()});
  if (from.arguments().empty()) return;
  write_list(from.arguments(), to.initArguments(static_cast<unsigned>(from.arguments().size())));
}

CodedText read_coded_text(capnp::Text::Reader words, Code::Reader code) {
  if (code.getName().size() == 0) return words.size() == 0 ? CodedText() : CodedText(text(words));
  bounded(code.getName(), kMaxCodeBytes, "a code");
  bounded(code.getArguments(), kMaxCodeArguments, "the list of a code's arguments");
  std::vector<std::string> arguments;
  read_value(code.getArguments(), &arguments, "arguments");
  return {text(words), text(code.getName()), std::move(arguments)};
}

void write_spec(const xce::JobSpec& from, Detail detail, JobSpec::Builder to) {
  write_fields(from, to);
  if (detail == Detail::kSummary) return;
  if (!from.array.empty())
    write_list(from.array.get(), to.initArray(static_cast<unsigned>(from.array.size())));
  if (from.body != nullptr) write_fields(*from.body, to);
}

xce::JobSpec read_spec(JobSpec::Reader from) {
  xce::JobSpec to;
  read_spec_into(from, &to);
  return to;
}

void write_job(const xce::Job& from, Detail detail, Job::Builder to) {
  write_fields(from, to);
  write_spec(from.spec, detail, to.initSpec());
  if (from.tasks == 1) return;
  to.setTasks(from.tasks);
  const std::vector<xce::IndexRange> ranges = from.indices.get().part(
      from.indices_at, from.tasks,
      detail == Detail::kSummary ? kShownRanges : kMostItems<xce::IndexRange>);
  write_list(ranges, to.initIndices(static_cast<unsigned>(ranges.size())));
}

xce::Job read_job(Job::Reader from) {
  auto to = read<xce::Job>(from);
  read_spec_into(from.getSpec(), &to.spec);
  if (from.getTasks() > 1) {
    to.tasks = from.getTasks();
    std::vector<xce::IndexRange> ranges;
    read_value(from.getIndices(), &ranges, "indices");
    to.indices = TaskIndices(std::move(ranges));
  }
  return to;
}

void write_event(const xce::Event& from, Detail detail, Event::Builder to) {
  struct Visitor {
    Detail detail;
    Event::Builder to;
    void operator()(const xce::Job& job) { write_job(job, detail, to.initJob()); }
    void operator()(const JobRemoved& removed) {
      if (removed.tasks == 1) return to.setJobRemoved(removed.id);
      auto range = to.initJobsRemoved();
      range.setFirst(removed.id);
      range.setCount(removed.tasks);
    }
    void operator()(const xce::Host& host) { write_fields(host, to.initHost()); }
    void operator()(const HostRemoved& removed) { to.setHostRemoved(removed.name); }
    void operator()(const xce::Queue& queue) { write_fields(queue, to.initQueue()); }
    void operator()(const QueueRemoved& removed) { to.setQueueRemoved(removed.name); }
    void operator()(const SchedulerChanged& changed) {
      auto b = to.initScheduler();
      b.setEpoch(changed.epoch);
      b.setName(changed.name);
    }
    void operator()(const OutboxApplied& applied) { to.setOutboxApplied(applied.seq); }
    void operator()(const xce::Reservation& reservation) {
      write_fields(reservation, to.initReservation());
    }
    void operator()(const ReservationRemoved& removed) { to.setReservationRemoved(removed.name); }
    void operator()(const xce::Policy& policy) { write_fields(policy, to.initPolicy()); }
    void operator()(const PolicyRemoved& removed) {
      write_fields(removed.policy, to.initPolicyRemoved());
    }
  };
  std::visit(Visitor{detail, to}, from);
}

xce::Push read_push(Event::Reader from, Index revision) {
  switch (from.which()) {
    case Event::JOB: return read_job(from.getJob());
    case Event::JOB_REMOVED: return JobRemoved{from.getJobRemoved(), 1};
    case Event::JOBS_REMOVED:
      return JobRemoved{from.getJobsRemoved().getFirst(), from.getJobsRemoved().getCount()};
    case Event::HOST: return read<xce::Host>(from.getHost());
    case Event::HOST_REMOVED: return HostRemoved{text(from.getHostRemoved())};
    case Event::QUEUE: return read<xce::Queue>(from.getQueue());
    case Event::QUEUE_REMOVED: return QueueRemoved{text(from.getQueueRemoved())};
    case Event::SCHEDULER:
      return SchedulerChanged{from.getScheduler().getEpoch(), text(from.getScheduler().getName())};
    case Event::OUTBOX_APPLIED: return OutboxApplied{"", from.getOutboxApplied()};
    case Event::RESERVATION: return read<xce::Reservation>(from.getReservation());
    case Event::RESERVATION_REMOVED: return ReservationRemoved{text(from.getReservationRemoved())};
    case Event::POLICY: return read<xce::Policy>(from.getPolicy());
    case Event::POLICY_REMOVED: return PolicyRemoved{read<xce::Policy>(from.getPolicyRemoved())};
    case Event::GAP: return Gap{from.getGap()};
    case Event::WAKEUP: return Wakeup{};
    case Event::SCHED_ADMIN: return read<xce::SchedAdmin>(from.getSchedAdmin());
    case Event::LOG_QUERY: return read<xce::OutputQuery>(from.getLogQuery());
    default: return Gap{revision};
  }
}

void write_control(const xce::JobControl& from, JobCtrl::Builder to) {
  write_fields(from, to);
  if (from.modify_mask != 0) write_fields(from.modify, to.initModify());
  if (from.archived.empty()) return;
  auto jobs = to.initArchived(static_cast<unsigned>(from.archived.size()));
  for (unsigned i = 0; i < jobs.size(); ++i) write_job(from.archived[i], Detail::kFull, jobs[i]);
}

xce::JobControl read_control(JobCtrl::Reader from) {
  auto control = read<xce::JobControl>(from);
  if (control.modify_mask != 0) control.modify = read_spec(from.getModify());
  for (const Job::Reader job : from.getArchived()) control.archived.push_back(read_job(job));
  return control;
}

void write_op(const xce::Op& from, Op::Builder to) { std::visit(OpWriter{to}, from); }

xce::Op read_op(Op::Reader from) {
  switch (from.which()) {
    case Op::JOIN: return read<xce::Join>(from.getJoin());
    case Op::JOB_SUBMIT: return read_spec(from.getJobSubmit());
    case Op::RUN_TASK: return read_task(from.getRunTask());
    case Op::JOB_CTRL: return read_control(from.getJobCtrl());
    case Op::QUEUE_CTRL: return read<xce::QueueControl>(from.getQueueCtrl());
    case Op::HOST_CTRL: return read<xce::HostControl>(from.getHostCtrl());
    case Op::JOB_DISPATCH: return read_dispatches(from.getJobDispatch());
    case Op::SET_PEND_REASON: return read<xce::PendReasons>(from.getSetPendReason());
    case Op::NOTIFY: return read<xce::Notify>(from.getNotify());
    case Op::UPDATE_RESVALS: {
      UpdateResvals update;
      read_value(from.getUpdateResvals(), &update.gres, "resources");
      return update;
    }
    case Op::TICK: return xce::Tick{};
    case Op::HOST_LOST: return HostLost{text(from.getHostLost())};
    case Op::RESERVATION_CTRL: return read<xce::ReservationControl>(from.getReservationCtrl());
    case Op::LIMIT_CTRL: return read<xce::LimitControl>(from.getLimitCtrl());
    case Op::POLICY_CTRL: return read<xce::PolicyControl>(from.getPolicyCtrl());
    case Op::CONFIG_CHANGE: return read<xce::ConfigChange>(from.getConfigChange());
    case Op::POOL_CTRL: return read<xce::PoolControl>(from.getPoolCtrl());
    case Op::LEDGER_CTRL: return read<xce::LedgerCorrection>(from.getLedgerCtrl());
    case Op::TOKEN_CTRL: return read<xce::TokenControl>(from.getTokenCtrl());
    case Op::SERVICE_CTRL: return read<xce::ServiceControl>(from.getServiceCtrl());
    case Op::CERTIFICATE_CTRL: return read<xce::CertificateControl>(from.getCertificateCtrl());
    default: return std::monostate{};
  }
}

std::string encode_entry(const xce::Entry& entry) {
  // The first segment is zeroed, so it should not be much larger than the entry.
  capnp::MallocMessageBuilder message(std::clamp<size_t>(256 * entry.commands.size(), 1024, 8192));
  auto root = message.initRoot<Entry>();
  root.setVersion(entry.version);
  root.setTimeMs(entry.time_ms);
  root.setClockOffsetMs(entry.clock_offset_ms);
  root.setServingSinceMs(entry.serving_since_ms);
  root.setClusterId(entry.cluster_id);
  root.setInitialCompatibility(static_cast<Compatibility>(entry.initial_compatibility));
  root.setInitialBaseRelease(static_cast<BaseRelease>(entry.initial_base_release));
  root.setBackupTaken(entry.backup_taken);
  auto commands = root.initCommands(entry.commands.size());
  for (size_t i = 0; i < entry.commands.size(); ++i) {
    const xce::Command& from = entry.commands[i];
    auto to = commands[i];
    to.setClientIdHi(from.client.hi);
    to.setClientIdLo(from.client.lo);
    write_fields(from, to);
    write_fields(from.who, to);
    write_op(from.op, to.initOp());
  }
  return flatten(message);
}

xce::Entry decode_entry(std::string_view bytes) {
  xce::Entry entry;
  read_message(bytes, [&entry](capnp::MessageReader& message) {
    auto root = message.getRoot<Entry>();
    entry.version = root.getVersion();
    entry.time_ms = possible_time(root.getTimeMs());
    entry.clock_offset_ms = possible_time(root.getClockOffsetMs());
    entry.serving_since_ms = possible_time(root.getServingSinceMs());
    entry.cluster_id = root.getClusterId();
    entry.backup_taken = root.getBackupTaken();
    read_value(root.getInitialCompatibility(), &entry.initial_compatibility, "compatibility");
    read_value(root.getInitialBaseRelease(), &entry.initial_base_release, "base release");
    entry.commands.reserve(bounded(root.getCommands(), kMostItems<xce::JobSpec>, "commands"));
    for (auto from : root.getCommands()) {
      xce::Command& to = entry.commands.emplace_back();  // in place: commands are large
      read_fields(from, &to);
      to.client = {from.getClientIdHi(), from.getClientIdLo()};
      read_fields(from, &to.who);
      if (const auto op = from.getOp(); op.isJobSubmit())
        read_spec_into(op.getJobSubmit(), &to.op.emplace<xce::JobSpec>());
      else
        to.op = read_op(op);
    }
  });
  return entry;
}

std::string encode_job(const xce::Job& job) {
  capnp::MallocMessageBuilder message;
  write_job(job, Detail::kFull, message.initRoot<Job>());
  return flatten(message);
}

xce::Job decode_job(std::string_view bytes) {
  xce::Job job;
  read_message(bytes,
               [&job](capnp::MessageReader& message) { job = read_job(message.getRoot<Job>()); });
  return job;
}

std::string flatten(capnp::MessageBuilder& message) {
  std::string bytes(capnp::computeSerializedSizeInWords(message) * sizeof(capnp::word), '\0');
  kj::ArrayOutputStream out(kj::arrayPtr(bytes.data(), bytes.size()).asBytes());
  capnp::writeMessage(out, message);
  return bytes;
}

void read_message(std::string_view bytes,
                  const std::function<void(capnp::MessageReader& message)>& take) {
  constexpr size_t kWord = sizeof(capnp::word);
  if (bytes.empty() || bytes.size() % kWord != 0)
    throw CodecError(std::to_string(bytes.size()) + " bytes is not a valid message size");
  const auto* words = reinterpret_cast<const capnp::word*>(bytes.data());
  kj::Array<capnp::word> aligned;
  if (reinterpret_cast<uintptr_t>(words) % kWord != 0) {
    aligned = kj::heapArray<capnp::word>(bytes.size() / kWord);
    std::memcpy(aligned.begin(), bytes.data(), bytes.size());
    words = aligned.begin();
  }
  try {
    capnp::FlatArrayMessageReader message(kj::arrayPtr(words, bytes.size() / kWord),
                                          reader_options(bytes.size()));
    take(message);
  } catch (const kj::Exception& e) {
    throw CodecError(e.getDescription().cStr());
  }
}

capnp::ReaderOptions reader_options(size_t payload_bytes) {
  capnp::ReaderOptions options;
  options.traversalLimitInWords = payload_bytes / 8 * 8 + 1024;
  options.nestingLimit = 16;
  return options;
}

}  // namespace xce::wire
