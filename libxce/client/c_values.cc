#include "libxce/client/c_values.h"

#include <cstring>

namespace xce::client {
namespace {

// Fills in what an event of C says of a push.
struct EventFiller {
  xce_event_t* to;
  Arena* arena;

  template <typename C, typename From>
  const C* one(const From& from) {
    C* const value = arena->array<C>(1);
    to_c(from, value, arena);
    return value;
  }
  void named(xce_event_kind_t kind, const std::string& name) {
    to->kind = kind;
    to->name = arena->text(name.data(), name.size());
  }

  void operator()(const Event& event) { std::visit(*this, event); }
  void operator()(const Job& job) {
    auto* const value = arena->array<xce_job_t>(1);
    *value = job_to_c(job, arena);
    to->kind = XCE_EVENT_JOB;
    to->job = value;
    to->id = job.id;
  }
  void operator()(const JobRemoved& removed) {
    to->kind = XCE_EVENT_JOB_REMOVED;
    to->id = removed.id;
    to->tasks = removed.tasks;
  }
  void operator()(const Host& host) {
    named(XCE_EVENT_HOST, host.attrs.name);
    to->host = one<xce_host_t>(host);
  }
  void operator()(const HostRemoved& removed) { named(XCE_EVENT_HOST_REMOVED, removed.name); }
  void operator()(const Queue& queue) {
    named(XCE_EVENT_QUEUE, queue.name);
    to->queue = one<xce_queue_t>(queue);
  }
  void operator()(const QueueRemoved& removed) { named(XCE_EVENT_QUEUE_REMOVED, removed.name); }
  void operator()(const Reservation& reservation) {
    named(XCE_EVENT_RESERVATION, reservation.name);
    to->reservation = one<xce_reservation_t>(reservation);
  }
  void operator()(const ReservationRemoved& removed) {
    named(XCE_EVENT_RESERVATION_REMOVED, removed.name);
  }
  void operator()(const Policy& policy) {
    to->kind = XCE_EVENT_POLICY;
    to->policy = one<xce_policy_t>(policy);
  }
  void operator()(const PolicyRemoved& removed) {
    to->kind = XCE_EVENT_POLICY_REMOVED;
    to->policy = one<xce_policy_t>(removed.policy);
  }
  void operator()(const SchedulerChanged& changed) {
    named(XCE_EVENT_SCHEDULER, changed.name);
    to->id = changed.epoch;
  }
  void operator()(const OutboxApplied& applied) {
    to->kind = XCE_EVENT_OUTBOX_APPLIED;
    to->id = applied.seq;
  }
  void operator()(const Gap& gap) {
    to->kind = XCE_EVENT_GAP;
    to->id = gap.revision;
  }
  void operator()(const Wakeup&) { to->kind = XCE_EVENT_WAKEUP; }
  void operator()(const SchedAdmin& admin) {
    named(XCE_EVENT_SCHED_ADMIN, admin.command);
    to->query_id = admin.query_id;
  }
  void operator()(const OutputQuery& query) {
    to->kind = XCE_EVENT_LOG_QUERY;
    to->query_id = query.query_id;
    to->id = query.job;
    to->stream = static_cast<xce_stream_t>(query.stream);
    to->offset = query.offset;
    to->limit = query.limit;
    to->wait_ms = query.wait_ms;
  }
};

bool is_same_step(const Step& a, const Step& b) {
#define XCE_IS_SAME(member, Name) &&a.member == b.member
  return true XCE_STEP_FIELDS(XCE_IS_SAME);
#undef XCE_IS_SAME
}

template <typename C>
C zeroed() {
  C value;
  std::memset(&value, 0, sizeof value);
  return value;
}

}  // namespace

JobSpec spec_from_c(const xce_job_spec_t& from) {
  auto to = value_from_c<JobSpec>(from);
  to.cpus = std::max(to.cpus, 1U);
  to.nodes = std::max(to.nodes, 1U);
  if (from.narray > 0) to.array = std::vector<uint32_t>(from.array, from.array + from.narray);
  auto body = std::make_shared<JobBody>();
  if (from.script_len > 0)
    body->script.assign(static_cast<const char*>(from.script), from.script_len);
  body->args = list_from_c<std::string>(from.args, from.nargs);
  body->env = list_from_c<std::string>(from.env, from.nenv);
  to.body = std::move(body);
  return to;
}

xce_job_t job_to_c(const Job& from, Arena* arena, LastStep* last_step) {
  auto to = zeroed<xce_job_t>();
  to_c(from, &to, arena);
  to_c(from.spec, &to.spec, arena);
  if (from.spec.step != nullptr && is_packed(*from.spec.step)) {
    LastStep own;
    LastStep& last = last_step != nullptr ? *last_step : own;
    if (last.packed == nullptr || !is_same_step(*last.packed, *from.spec.step)) {
      last.packed = from.spec.step;
      to_c(unpacked(last.packed), &last.in_c, arena);
    }
    to.spec.step = last.in_c;
  }
  list_to_c(from.spec.array.get(), &to.spec.array, arena);
  to.spec.narray = from.spec.array.size();
  static const JobBody none;
  const JobBody& body = from.spec.body == nullptr ? none : *from.spec.body;
  to.spec.script = arena->text(body.script.data(), body.script.size());
  to.spec.script_len = body.script.size();
  list_to_c(body.args, &to.spec.args, arena);
  to.spec.nargs = body.args.size();
  list_to_c(body.env.list(), &to.spec.env, arena);
  to.spec.nenv = body.env.size();
  to.tasks = from.tasks;
  const std::vector<IndexRange> indices =
      from.indices.get().part(from.indices_at, from.tasks, kShownRanges);
  to_c(indices.empty() ? std::string() : text_of(indices, from.tasks), &to.indices, arena);
  return to;
}

xce_event_t push_to_c(Index revision, const Push& from, Arena* arena) {
  auto to = zeroed<xce_event_t>();
  to.revision = revision;
  to.name = "";
  to.push = &from;
  std::visit(EventFiller{&to, arena}, from);
  return to;
}

}  // namespace xce::client
