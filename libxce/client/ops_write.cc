// Operations that write (a reply, applied exactly once) and those without a reply.
#include <cstdio>

#include "libxce/client/c_values.h"
#include "libxce/client/operations.h"
#include "libxce/client/ops.h"

namespace xce::client {
namespace {

using OpBuilder = wire::Op::Builder;
using Reply = wire::Reply::Reader;

int notify_one(xcecli_ctx_t ctx, uint64_t instance, const xce_report_t* report,
               xce_notify_kind_t kind) {
  if (report == nullptr) return -EINVAL;
  xce_report_t copy = *report;
  copy.kind = kind;
  return xcecli_notify(ctx, instance, &copy, 1);
}

}  // namespace
}  // namespace xce::client

using namespace xce::client;  // NOLINT: the C ABI below is a thin skin over it

extern "C" {

int xcecli_join(xcecli_ctx_t ctx, xce_host_role_t role, const xce_host_attrs_t* host,
                uint64_t instance, xce_joined_t* out) {
  xce::Join join{static_cast<xce::Role>(role), {}, instance, 0};
  if (host != nullptr) from_c(*host, &join.host);
  xce::Result result;
  const int rc = write(ctx, join, &result);
  if (rc >= 0 && out != nullptr)
    *out = {result.revision, result.epoch, result.outbox_applied, result.active};
  return rc;
}

int xcecli_jobsub(xcecli_ctx_t ctx, const xce_job_spec_t* spec, xce_submitted_t* out) {
  if (spec == nullptr || !is_readable(*spec)) return -EINVAL;
  xce::Result result;
  const int rc = write(ctx, spec_from_c(*spec), &result);
  if (rc >= 0 && out != nullptr) *out = {result.job, result.count, result.existing};
  return rc;
}

int xcecli_jobctrl(xcecli_ctx_t ctx, const uint64_t* ids, size_t nids, xce_jobctrl_action_t action,
                   uint32_t signal, bool whole_array) {
  if (ids == nullptr && nids > 0) return -EINVAL;
  return write(
      ctx,
      xce::JobControl{
          {ids, ids + nids}, static_cast<xce::JobAction>(action), signal, whole_array, {}, 0, {}});
}

int xcecli_jobmodify(xcecli_ctx_t ctx, const uint64_t* ids, size_t nids,
                     const xce_job_spec_t* fields, uint32_t mask) {
  if (fields == nullptr || !is_readable(*fields) || (ids == nullptr && nids > 0)) return -EINVAL;
  return write(ctx, xce::JobControl{{ids, ids + nids},
                                    xce::JobAction::kModify,
                                    0,
                                    (mask & XCE_MODIFY_WHOLE_ARRAY) != 0,
                                    spec_from_c(*fields),
                                    mask & ~XCE_MODIFY_WHOLE_ARRAY,
                                    {}});
}

int xcecli_queuectrl(xcecli_ctx_t ctx, xce_queue_action_t action, const xce_queue_t* queue) {
  if (queue == nullptr) return -EINVAL;
  return write(ctx, xce::QueueControl{static_cast<xce::QueueAction>(action),
                                      value_from_c<xce::Queue>(*queue), 0});
}

int xcecli_queuemodify(xcecli_ctx_t ctx, const xce_queue_t* queue, uint32_t mask) {
  if (queue == nullptr || mask == 0) return -EINVAL;
  return write(
      ctx, xce::QueueControl{xce::QueueAction::kUpdate, value_from_c<xce::Queue>(*queue), mask});
}

int xcecli_reservationctrl(xcecli_ctx_t ctx, xce_reservation_action_t action,
                           const xce_reservation_t* reservation) {
  if (reservation == nullptr) return -EINVAL;
  return write(ctx, xce::ReservationControl{static_cast<xce::ReservationAction>(action),
                                            value_from_c<xce::Reservation>(*reservation)});
}

int xcecli_policyctrl(xcecli_ctx_t ctx, bool remove, const xce_policy_t* policy) {
  if (policy == nullptr) return -EINVAL;
  return write(ctx, xce::PolicyControl{remove, value_from_c<xce::Policy>(*policy)});
}

int xcecli_limitctrl(xcecli_ctx_t ctx, const char* user, const xce_limits_t* limits,
                     uint32_t mask) {
  if (user == nullptr || (limits == nullptr && mask != 0)) return -EINVAL;
  return write(
      ctx, xce::LimitControl{
               user, limits == nullptr ? xce::Limits{} : value_from_c<xce::Limits>(*limits), mask});
}

int xcecli_hostctrl(xcecli_ctx_t ctx, xce_host_action_t action, const char* host,
                    const char* reason) {
  if (host == nullptr) return -EINVAL;
  return write(ctx, xce::HostControl{static_cast<xce::HostAction>(action), host, or_empty(reason)});
}

int xcecli_update_resvals(xcecli_ctx_t ctx, const xce_gres_t* gres, size_t n) {
  if (gres == nullptr && n > 0) return -EINVAL;
  return write(ctx, xce::UpdateResvals{list_from_c<xce::Gres>(gres, n)});
}

int xcecli_runtask(xcecli_ctx_t ctx, uint64_t job, const char* const* args, size_t nargs) {
  if (args == nullptr || nargs == 0) return -EINVAL;
  return call(ctx, Category::kWrite, [&](OpBuilder op) {
    auto to = op.initRunTask();
    to.setJobId(job);
    auto list = to.initArgs(static_cast<unsigned>(nargs));
    for (size_t i = 0; i < nargs; ++i) list.set(static_cast<unsigned>(i), or_empty(args[i]));
  });
}

int xcecli_jobdispatch(xcecli_ctx_t ctx, uint64_t epoch, const xce_dispatch_t* items, size_t n,
                       int* item_status) {
  if (items == nullptr || n == 0) return -EINVAL;
  xce::Result result;
  const int rc =
      write(ctx, xce::Dispatches{epoch, list_from_c<xce::Dispatch>(items, n), {}}, &result);
  if (rc >= 0 && item_status != nullptr)
    std::copy(result.item_status.begin(), result.item_status.end(), item_status);
  return rc;
}

int xcecli_jobevict(xcecli_ctx_t ctx, uint64_t epoch, const xce_eviction_t* items, size_t n) {
  if (items == nullptr || n == 0) return -EINVAL;
  return write(ctx, xce::Dispatches{epoch, {}, list_from_c<xce::Eviction>(items, n)});
}

int xcecli_set_pend_reason(xcecli_ctx_t ctx, uint64_t epoch, const xce_pend_reason_t* items,
                           size_t n) {
  if (items == nullptr || n == 0) return -EINVAL;
  return write(ctx, xce::PendReasons{epoch, list_from_c<xce::PendReason>(items, n)});
}

int xcecli_schedadmin(xcecli_ctx_t ctx, const char* command, char* out, size_t len) {
  if (command == nullptr) return -EINVAL;
  return call(
      ctx, Category::kRead, [&](OpBuilder op) { op.setSchedAdmin(command); },
      [&](Reply reply) {
        if (out != nullptr && len > 0)
          std::snprintf(out, len, "%s",
                        reply.getBody().isText() ? reply.getBody().getText().cStr() : "");
        return 0;
      });
}

int xcecli_memberctrl(xcecli_ctx_t ctx, xce_member_action_t action, uint64_t node_id,
                      const char* host, uint16_t port) {
  return change_members(
      ctx, {static_cast<xce::MemberControl::Action>(action), node_id, or_empty(host), port});
}

// ---- without a reply ----------------------------------------------------------------------------

int xcecli_notify(xcecli_ctx_t ctx, uint64_t instance, const xce_report_t* reports, size_t n) {
  if (ctx == nullptr || reports == nullptr || n == 0) return -EINVAL;
  return write(ctx, xce::Notify{ctx->name(), instance, list_from_c<xce::Report>(reports, n)});
}

int xcecli_notify_jobstart(xcecli_ctx_t ctx, uint64_t instance, const xce_report_t* report) {
  return notify_one(ctx, instance, report, XCE_NOTIFY_START);
}
int xcecli_notify_jobfinish(xcecli_ctx_t ctx, uint64_t instance, const xce_report_t* report) {
  return notify_one(ctx, instance, report, XCE_NOTIFY_FINISH);
}
int xcecli_notify_jobfail(xcecli_ctx_t ctx, uint64_t instance, const xce_report_t* report) {
  return notify_one(ctx, instance, report, XCE_NOTIFY_FAIL);
}
int xcecli_notify_jobstop(xcecli_ctx_t ctx, uint64_t instance, const xce_report_t* report) {
  return notify_one(ctx, instance, report, XCE_NOTIFY_STOP);
}
int xcecli_notify_jobchkpt(xcecli_ctx_t ctx, uint64_t instance, const xce_report_t* report) {
  return notify_one(ctx, instance, report, XCE_NOTIFY_CHKPT);
}

int xcecli_joblog_answer(xcecli_ctx_t ctx, const xce_log_chunk_t* chunk) {
  if (chunk == nullptr || (chunk->data == nullptr && chunk->len > 0)) return -EINVAL;
  return answer_output(ctx, {chunk->query_id,
                             chunk->status,
                             {reinterpret_cast<const char*>(chunk->data), chunk->len},
                             chunk->offset,
                             chunk->eof,
                             or_empty(chunk->message)});
}

int xcecli_estimates(xcecli_ctx_t ctx, uint64_t epoch, const xce_estimate_t* items, size_t n) {
  if (items == nullptr || n == 0) return -EINVAL;
  return send_estimates(ctx, {epoch, list_from_c<xce::Estimate>(items, n)});
}

int xcecli_heartbeat(xcecli_ctx_t ctx) {
  return fire_and_forget(ctx, [](OpBuilder op) { op.setHeartbeat(); });
}
int xcecli_wakeup(xcecli_ctx_t ctx) {
  return fire_and_forget(ctx, [](OpBuilder op) { op.setWakeup(); });
}
int xcecli_nop(xcecli_ctx_t ctx) {
  return fire_and_forget(ctx, [](OpBuilder op) { op.setNop(); });
}

}  // extern "C"
