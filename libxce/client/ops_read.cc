// Operations that read: a reply, full failover.
#include <algorithm>
#include <cstring>
#include <string>
#include <vector>

#include "libxce/client/c_values.h"
#include "libxce/client/listed_reservations.h"
#include "libxce/client/operations.h"
#include "libxce/client/ops.h"
#include "model/wire/by_fields.h"

namespace xce::client {
namespace {

using Op = wire::Op::Builder;
using Reply = wire::Reply::Reader;

uint8_t* data_to_c(const std::string& from, Arena* arena) {
  return reinterpret_cast<uint8_t*>(const_cast<char*>(arena->text(from.data(), from.size())));
}

// What `list` gives, in C.
template <typename T, typename C, typename List>
int give_list(xcecli_ctx_t ctx, C** out, size_t* n, const List& list) {
  if (ctx == nullptr || out == nullptr || n == nullptr) return -EINVAL;
  std::vector<T> items;
  if (const int rc = list(ctx, &items); rc < 0) return rc;
  const auto result = new_result<C>(items.size());
  for (size_t i = 0; i < items.size(); ++i) to_c(items[i], &result.items[i], result.arena);
  *out = result.items;
  *n = items.size();
  result.arena->set_source(std::move(items));
  return 0;
}

template <typename Ask>
int give_page(xcecli_ctx_t ctx, xce_job_page_t** out, const Ask& ask) {
  if (ctx == nullptr || out == nullptr) return -EINVAL;
  *out = nullptr;
  JobPage page;
  if (const int rc = ask(&page); rc < 0) return rc;
  const auto result = new_result<xce_job_page_t>(1);
  xce_job_page_t& to = *result.items;
  to.revision = page.revision;
  to.next_after_id = page.next_after_id;
  to.total = page.total;
  to.njobs = page.jobs.size();
  to.jobs = result.arena->array<xce_job_t>(to.njobs);
  LastStep last_step;
  for (size_t i = 0; i < to.njobs; ++i)
    to.jobs[i] = job_to_c(page.jobs[i], result.arena, &last_step);
  result.arena->set_source(std::move(page.jobs));
  *out = result.items;
  return 0;
}

JobFilter filter_from_c(const xce_job_filter_t* from) {
  return from == nullptr ? JobFilter{} : value_from_c<JobFilter>(*from);
}

int give_status(const ClusterStatus& from, xce_cluster_status_t** out) {
  const auto result = new_result<xce_cluster_status_t>(1);
  to_c(from, result.items, result.arena);
  *out = result.items;
  return 0;
}

int accept_hello(Reply reply, xce_hello_t* out) {
  if (!reply.getBody().isHello()) return kWrongAnswer;
  if (out == nullptr) return 0;
  const auto from = reply.getBody().getHello();
  std::memset(out, 0, sizeof *out);
  out->node_id = from.getNodeId();
  out->applied = from.getApplied();
  out->outbox_applied = from.getOutboxApplied();
  out->scheduler_epoch = from.getSchedulerEpoch();
  out->cluster_id = reply.getClusterId();
  out->term = reply.getTerm();
  out->joined = from.getJoined();
  out->server_ms = from.getServerMs();
  thread_local char version[64];
  std::snprintf(version, sizeof version, "%s", from.getVersion().cStr());
  out->version = version;
  out->lease_ms = from.getLeaseMs();
  return 0;
}

}  // namespace
}  // namespace xce::client

using namespace xce::client;  // NOLINT: the C ABI below is a thin skin over it

extern "C" {

int xcecli_hello(xcecli_ctx_t ctx, xce_hello_t* out) {
  if (ctx == nullptr) return -EINVAL;
  return read(
      ctx, [&](Op op) { ctx->put_hello(op.initHello()); },
      [&](Reply r) { return accept_hello(r, out); });
}

int xcecli_joblist(xcecli_ctx_t ctx, const xce_job_filter_t* filter, xce_job_page_t** out) {
  return give_page(ctx, out, [&](JobPage* page) {
    return jobs(ctx, filter_from_c(filter), page, filter != nullptr && filter->stale_ok);
  });
}

int xcecli_jobinfo(xcecli_ctx_t ctx, uint64_t id, xce_job_page_t** out) {
  return give_page(ctx, out, [&](JobPage* page) { return job(ctx, id, page); });
}

int xcecli_jobhist(xcecli_ctx_t ctx, const xce_job_filter_t* filter, xce_job_page_t** out) {
  return give_page(ctx, out, [&](JobPage* page) {
    return history(ctx, filter_from_c(filter), page, filter != nullptr && filter->stale_ok);
  });
}

int xcecli_workerlist(xcecli_ctx_t ctx, xce_host_t** out, size_t* n) {
  return give_list<xce::Host>(ctx, out, n, hosts);
}
int xcecli_queuelist(xcecli_ctx_t ctx, xce_queue_t** out, size_t* n) {
  return give_list<xce::Queue>(ctx, out, n, queues);
}
int xcecli_reservationlist(xcecli_ctx_t ctx, xce_reservation_t** out, size_t* n) {
  return give_list<xce::Reservation>(ctx, out, n, listed_reservations);
}
int xcecli_policylist(xcecli_ctx_t ctx, xce_policy_t** out, size_t* n) {
  return give_list<xce::Policy>(ctx, out, n, [](xcecli_ctx_t of, std::vector<xce::Policy>* all) {
    const int rc = policies(of, all);
    // xce_policy_t cannot hold the topology or a pool.
    all->erase(std::remove_if(all->begin(), all->end(),
                              [](const xce::Policy& one) { return !is_accounting(one.kind); }),
               all->end());
    return rc;
  });
}
int xcecli_userlist(xcecli_ctx_t ctx, xce_user_t** out, size_t* n) {
  return give_list<xce::User>(ctx, out, n, users);
}
int xcecli_reslist(xcecli_ctx_t ctx, xce_gres_t** out, size_t* n) {
  return give_list<xce::Gres>(ctx, out, n, resources);
}
int xcecli_limitlist(xcecli_ctx_t ctx, const char* user, xce_limit_use_t** out, size_t* n) {
  return give_list<xce::LimitUse>(
      ctx, out, n, [user](xcecli_ctx_t c, auto* to) { return limits(c, or_empty(user), to); });
}

int xcecli_resval(xcecli_ctx_t ctx, const char* name, uint32_t* out) {
  if (name == nullptr || out == nullptr) return -EINVAL;
  return read(
      ctx, [&](Op op) { op.setResVal(name); },
      [&](Reply r) {
        if (!r.getBody().isGres()) return kWrongAnswer;
        *out = 0;
        for (const auto gres : r.getBody().getGres())
          if (gres.getName() == name) *out = gres.getCount();
        return 0;
      });
}

int xcecli_clusterconf(xcecli_ctx_t ctx, xce_cluster_status_t** out) {
  if (out == nullptr) return -EINVAL;
  *out = nullptr;
  return ask_any(
      ctx, [](Op op) { op.setClusterConf(); },
      [&](Reply reply) {
        if (!reply.getBody().isConf()) return kWrongAnswer;
        xce::ClusterConf conf;
        xce::wire::read_fields(reply.getBody().getConf(), &conf);
        xce::ClusterStatus status;
        status.nodes = std::move(conf.nodes);
        status.heartbeat_ms = conf.heartbeat_ms;
        status.election_timeout_ms = conf.election_timeout_ms;
        status.cluster_id = conf.cluster_id;
        status.term = reply.getTerm();
        return give_status(status, out);
      });
}

int xcecli_clusterstatus(xcecli_ctx_t ctx, xce_cluster_status_t** out) {
  if (out == nullptr) return -EINVAL;
  *out = nullptr;
  xce::ClusterStatus status;
  const int rc = cluster_status(ctx, &status);
  return rc < 0 ? rc : give_status(status, out);
}

int xcecli_joblog(xcecli_ctx_t ctx, uint64_t id, xce_stream_t stream, uint64_t offset,
                  uint32_t limit, xce_log_chunk_t** out) {
  return xcecli_joblog_wait(ctx, id, stream, offset, limit, 0, out);
}

int xcecli_joblog_wait(xcecli_ctx_t ctx, uint64_t id, xce_stream_t stream, uint64_t offset,
                       uint32_t limit, uint32_t wait_ms, xce_log_chunk_t** out) {
  if (out == nullptr) return -EINVAL;
  *out = nullptr;
  xce::OutputChunk chunk;
  const int rc = output(ctx,
                        {id, static_cast<xce::Stream>(stream), offset, limit,
                         std::min<uint32_t>(wait_ms, XCE_MAX_LOG_WAIT_MS)},
                        &chunk);
  if (rc < 0) return rc;
  const auto result = new_result<xce_log_chunk_t>(1);
  *result.items = {chunk.query_id,
                   chunk.status,
                   data_to_c(chunk.data, result.arena),
                   chunk.data.size(),
                   chunk.offset,
                   chunk.eof,
                   result.arena->text(chunk.message.text().data(), chunk.message.text().size())};
  *out = result.items;
  return 0;
}

int xcecli_backup(xcecli_ctx_t ctx, uint64_t id, uint64_t offset, xce_backup_part_t** out) {
  if (out == nullptr) return -EINVAL;
  *out = nullptr;
  xce::BackupPart part;
  if (const int rc = backup(ctx, {id, offset}, &part); rc < 0) return rc;
  const auto result = new_result<xce_backup_part_t>(1);
  *result.items = {
      part.id,          part.index, part.total, part.offset, data_to_c(part.data, result.arena),
      part.data.size(), part.crc};
  *out = result.items;
  return 0;
}

void xce_free_backup_part(xce_backup_part_t* part) { free_result(part); }

int xcecli_subscribe(xcecli_ctx_t ctx, uint64_t from_revision) {
  return read(ctx, [&](Op op) { op.initSubscribe().setFromRevision(from_revision); }, {});
}

int xcecli_subscribe_jobs(xcecli_ctx_t ctx, const uint64_t* ids, size_t nids) {
  if (ids == nullptr || nids == 0 || nids > XCE_MAX_WATCHED_JOBS) return -EINVAL;
  return read(ctx,
              [&](Op op) {
                auto jobs = op.initSubscribe().initJobs(static_cast<unsigned>(nids));
                for (unsigned i = 0; i < nids; ++i) jobs.set(i, ids[i]);
              },
              {});
}

int xcecli_unsubscribe(xcecli_ctx_t ctx) {
  return read(ctx, [](Op op) { op.setUnsubscribe(); }, {});
}

}  // extern "C"
