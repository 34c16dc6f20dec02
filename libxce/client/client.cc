// The C ABI: contexts, settings, errors. The operations are in ops_read.cc and ops_write.cc.
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <map>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <utility>

#include "common/base/trail.h"
#include "common/base/version.h"
#include "libxce/client/c_values.h"
#include "libxce/failover/client_log.h"
#include "libxce/client/operations.h"
#include "libxce/client/ops.h"
#include "model/codes/client.h"

using namespace xce::client;  // NOLINT: the C ABI below is a thin skin over it

namespace {

bool usable(const xce_client_config_t& c) {
  if (c.nmasters < 1 || c.nmasters > N_MAX_MASTERS) return false;
  for (int i = 0; i < c.nmasters; ++i) {
    if (c.masters[i][0] == '\0' || c.master_ports[i] == 0) return false;
    if (std::memchr(c.masters[i], '\0', sizeof c.masters[i]) == nullptr) return false;
  }
  if (std::memchr(c.name, '\0', sizeof c.name) == nullptr ||
      std::memchr(c.user, '\0', sizeof c.user) == nullptr)
    return false;
  for (const auto* path : {&c.tls_ca, &c.tls_cert, &c.tls_key})
    if (std::memchr(*path, '\0', sizeof *path) == nullptr) return false;
  if (c.role < HostRole_none || c.role > HostRole_controller || c.call_deadline_ms < 0)
    return false;
  const xce_retry_config_t& r = c.retry;
  return r.max_retries >= 0 && r.initial_delay_ms >= 0 && r.max_delay_ms >= 0 && r.multiplier >= 0;
}

// xce_policy_t cannot hold the topology or a pool.
bool is_hidden_from_c(const xce::Push& push) {
  const auto* const event = std::get_if<xce::Event>(&push);
  const auto* const removed = std::get_if<xce::PolicyRemoved>(event);
  const auto* const policy = removed != nullptr ? &removed->policy : std::get_if<xce::Policy>(event);
  return policy != nullptr && !is_accounting(policy->kind);
}

int refused(const xce::CodedText& why) {
  log_line(XCE_LOG_ERROR, why);
  return refuse(-EINVAL, why);
}

int copy_out(const std::string& from, char* out, size_t len) {
  if (out != nullptr && len > 0) std::snprintf(out, len, "%s", from.c_str());
  return from.size() < len ? static_cast<int>(from.size()) : -ENOSPC;
}

// What threads have set for their calls, by context.
std::map<uint64_t, CallOptions>& thread_options() {
  thread_local std::map<uint64_t, CallOptions> options;
  return options;
}

}  // namespace

xce_error_t* xce::client::last_error() {
  thread_local xce_error_t error = {};
  return &error;
}

int xce::client::refuse(int status, const CodedText& message) {
  xce_error_t* const error = last_error();
  *error = {};
  error->status = status;
  error->outcome = XCE_NOT_APPLIED;
  std::snprintf(error->message, sizeof error->message, "%s", message.text().c_str());
  set_last_failure(message);
  return status;
}

int xcecli_ctx::run(Operation* op) {
  static const CallOptions kNone;
  const auto mine = thread_options().find(uid());
  const bool has_options = mine != thread_options().end();
  const int rc = Context::run(op, has_options ? mine->second : kNone, last_error());
  if (rc < 0) set_last_failure(op->failure);
  if (has_options && op->category == Category::kWrite) mine->second.op_id.reset();
  return rc;
}

int xcecli_ctx::thread_deadline_ms() const {
  const auto mine = thread_options().find(uid());
  return mine == thread_options().end() ? 0 : mine->second.deadline_ms;
}

extern "C" {

const char* xce_version(void) { return xce::kRelease; }

void xce_client_config_init(xce_client_config_t* config) {
  std::memset(config, 0, sizeof *config);
  config->nmasters = 1;
  std::strcpy(config->masters[0], XCE_DEFAULT_HOST);
  config->master_ports[0] = XCE_DEFAULT_PORT;
  config->role = HostRole_user;
  config->call_deadline_ms = XCE_DEFAULT_CALL_DEADLINE_MS;
  config->retry = XCE_RETRY_DEFAULTS;
}

int xce_candidate_line(const xce_client_config_t* config, int index, char* out, size_t len) {
  if (config == nullptr || index < 0 || index >= config->nmasters) return -EINVAL;
  return copy_out(xce::candidate_line(index, config->nmasters, config->masters[index],
                                      config->master_ports[index]),
                  out, len);
}

int xce_unreached_line(int attempt, const char* trail, bool waiting, char* out, size_t len) {
  return copy_out(xce::unreached_line(attempt, trail == nullptr ? "" : trail, waiting), out, len);
}

int xce_client_config_set_tls(xce_client_config_t* config, const char* ca, const char* cert,
                              const char* key) {
  if (config == nullptr) return -EINVAL;
  const char* const from[] = {ca, cert, key};
  char* const to[] = {config->tls_ca, config->tls_cert, config->tls_key};
  for (int i = 0; i < 3; ++i) {
    const char* path = from[i] == nullptr ? "" : from[i];
    if (std::strlen(path) >= XCE_MAX_PATH_LEN) return -ENAMETOOLONG;
    std::strcpy(to[i], path);
  }
  return 0;
}

void xce_job_spec_init(xce_job_spec_t* spec) { std::memset(spec, 0, sizeof *spec); }

int xcecli_ctx_init(xcecli_ctx_t* out, const xce_client_config_t* config) {
  if (out == nullptr) return -EINVAL;
  *out = nullptr;
  *last_error() = {};
  if (config == nullptr || !usable(*config)) return refused(xce::code::kInvalidClientConfig());
  const xce::net::TlsFiles files = {config->tls_ca, config->tls_cert, config->tls_key};
  std::shared_ptr<xce::net::TlsCredentials> tls;
  if (files.any()) {
    auto loaded = xce::net::TlsCredentials::load(files);
    if (!loaded.ok()) return refused(xce::code::kInvalidTlsFiles(loaded.status().message()));
    tls = *std::move(loaded);
  }
  xce_client_config_t own = *config;
  const bool certified = tls != nullptr && tls->own().role == xce::Role::kUser;
  if (own.role == HostRole_user && own.user[0] == '\0' && !certified) {
    // The controllers will take our word for it: no other name will do.
    const std::optional<std::string> user = effective_user();
    if (!user) return refused(xce::code::kUserLookupFailed());
    std::snprintf(own.user, sizeof own.user, "%s", user->c_str());
  }
  *out = new (std::nothrow) xcecli_ctx(own, std::move(tls));
  return *out == nullptr ? -ENOMEM : 0;
}

int xcecli_start(xcecli_ctx_t ctx) {
  const int rc = ctx == nullptr ? -EINVAL : ctx->start();
  if (rc != 0) return rc == -EALREADY ? 0 : rc;
  Operation connect;
  connect.category = Category::kConnect;
  return ctx->run(&connect);
}
void xcecli_stop(xcecli_ctx_t ctx) {
  if (ctx != nullptr) ctx->stop();
}
void xcecli_ctx_free(xcecli_ctx_t ctx) { delete ctx; }

int xcecli_set_reconnect_handler(xcecli_ctx_t ctx, xcecli_reconnect_cb cb, void* arg) {
  return ctx == nullptr ? -EINVAL : ctx->set_reconnect_handler(cb, arg);
}
int xcecli_set_disconnect_handler(xcecli_ctx_t ctx, xcecli_disconnect_cb cb, void* arg) {
  return ctx == nullptr ? -EINVAL : ctx->set_disconnect_handler(cb, arg);
}
int xcecli_set_push_handler(xcecli_ctx_t ctx, xcecli_push_cb cb, void* arg) {
  if (ctx == nullptr) return -EINVAL;
  if (cb == nullptr) {
    set_push_handler(ctx, nullptr);
    return 0;
  }
  set_push_handler(ctx, [ctx, cb, arg](xce::Index revision, const xce::Push& push) {
    if (is_hidden_from_c(push)) return;
    Arena arena;
    const xce_event_t event = push_to_c(revision, push, &arena);
    cb(ctx, &event, arg);
  });
  return 0;
}
uint64_t xcecli_generation(xcecli_ctx_t ctx) { return ctx == nullptr ? 0 : ctx->generation(); }
void xcecli_current_master(xcecli_ctx_t ctx, char* out, size_t len) {
  copy_out(ctx == nullptr ? "" : ctx->current_master(), out, len);
}
void xcecli_set_deadline(xcecli_ctx_t ctx, int ms) {
  if (ctx != nullptr) thread_options()[ctx->uid()].deadline_ms = ms;
}
int xcecli_act_for(xcecli_ctx_t ctx, const char* user, uint32_t uid, uint32_t gid,
                   bool administrator) {
  if (ctx == nullptr) return -EINVAL;
  Person person = {or_empty(user), uid, gid, administrator};
  if (!person.user.empty() && ctx->role() != HostRole_apiserver) return -EPERM;
  if (person.user.size() > kMaxPersonName) return -ENAMETOOLONG;
  thread_options()[ctx->uid()].person = std::move(person);
  return 0;
}
int xcecli_act_without_roles(xcecli_ctx_t ctx) {
  if (ctx == nullptr) return -EINVAL;
  thread_options()[ctx->uid()].person.without_roles = true;
  return 0;
}
int xcecli_act_with_token(xcecli_ctx_t ctx, const char* id, const char* name, const char* role,
                          const char* portal) {
  if (ctx == nullptr) return -EINVAL;
  xce::Bearer bearer = {or_empty(portal), or_empty(id), or_empty(name), or_empty(role)};
  for (const std::string* const text :
       {&bearer.portal, &bearer.token_id, &bearer.token_name, &bearer.token_role})
    if (text->size() > kMaxPersonName) return -ENAMETOOLONG;
  thread_options()[ctx->uid()].person.bearer = std::move(bearer);
  return 0;
}
int xcecli_stats_json(xcecli_ctx_t ctx, char* out, size_t len) {
  return ctx == nullptr ? -EINVAL : copy_out(ctx->stats_json(), out, len);
}
int xcecli_set_op_id(xcecli_ctx_t ctx, const xce_op_id_t* id) {
  if (ctx == nullptr || (id != nullptr && id->hi == 0 && id->lo == 0)) return -EINVAL;
  auto& chosen = thread_options()[ctx->uid()].op_id;
  chosen = id == nullptr ? std::nullopt : std::make_optional(*id);
  return 0;
}
void xcecli_last_error(xce_error_t* out) {
  if (out != nullptr) *out = *last_error();
}

void xce_free_job_page(xce_job_page_t* page) { free_result(page); }
void xce_free_hosts(xce_host_t* hosts, size_t) { free_result(hosts); }
void xce_free_queues(xce_queue_t* queues, size_t) { free_result(queues); }
void xce_free_reservations(xce_reservation_t* reservations, size_t) { free_result(reservations); }
void xce_free_policies(xce_policy_t* policies, size_t) { free_result(policies); }
void xce_free_users(xce_user_t* users, size_t) { free_result(users); }
void xce_free_limits(xce_limit_use_t* limits, size_t) { free_result(limits); }
void xce_free_gres(xce_gres_t* gres, size_t) { free_result(gres); }
void xce_free_cluster_status(xce_cluster_status_t* status) { free_result(status); }
void xce_free_log_chunk(xce_log_chunk_t* chunk) { free_result(chunk); }

}  // extern "C"
