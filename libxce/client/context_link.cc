// See context_link.h; and xcecli_reflect, the reflector for C programs.
#include "libxce/client/context_link.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/trail.h"
#include "libxce/client/c_values.h"
#include "libxce/failover/client_log.h"
#include "libxce/client/context.h"
#include "libxce/failover/loop.h"

namespace xce::client {
namespace {

constexpr int kJitterMs = 50;

xce_error_t last_error_of_thread() {
  xce_error_t error = {};
  xcecli_last_error(&error);
  return error;
}

// The callbacks of a C program.
class CMember : public Reflector::Member {
 public:
  CMember(xcecli_ctx_t ctx, const xce_reflector_t& own, void* arg)
      : ctx_(ctx),
        own_(own),
        arg_(arg),
        link_(ctx),
        reflector_(&link_, this, own.hello_interval_ms) {
    link_.attach(&reflector_);
  }

  Reflector& reflector() { return reflector_; }

  int hello(bool* joined) override {
    xce_hello_t hello = {};
    if (const int rc = link_.hello(&hello, own_.hello_deadline_ms); rc < 0) return rc;
    *joined = hello.joined;
    if (own_.answered != nullptr) own_.answered(arg_, &hello);
    return 0;
  }
  int join(Index* revision) override {
    Result joined;
    is_subscribed_ = false;
    const int rc = link_.write(Join{static_cast<Role>(own_.role), {}, 0, 0}, &joined);
    *revision = joined_at_ = joined.revision;
    return rc;
  }
  int take_state(Index from) override {
    // The events continue after a gap. Another subscription would repeat them.
    if (is_subscribed_) return 0;
    if (from == 0) event(joined_at_, Gap{joined_at_});
    const int rc = from == 0 ? 0 : xcecli_subscribe(ctx_, from);
    is_subscribed_ = rc >= 0;
    return rc;
  }
  void in_step(Index revision) override {
    if (own_.in_step != nullptr) own_.in_step(arg_, revision);
  }
  bool failed(int) override {
    const xce_error_t error = last_error_of_thread();
    if (error.status >= 0) return true;  // they answer: it only has to join again
    return own_.failed == nullptr || own_.failed(arg_, &error);
  }
  void event(Index revision, Push push) override {
    if (own_.event == nullptr) return;
    Arena arena;
    const xce_event_t event = push_to_c(revision, push, &arena);
    own_.event(arg_, &event);
  }

 private:
  const xcecli_ctx_t ctx_;
  const xce_reflector_t own_;
  void* const arg_;
  ContextLink link_;
  Reflector reflector_;
  Index joined_at_ = 0;
  bool is_subscribed_ = false;  // since the last join
};

}  // namespace

ContextPtr make_context(const Settings& settings, std::string* wrong) {
  const absl::StatusOr<xce_client_config_t> config = config_of(settings);
  xcecli_ctx_t ctx = nullptr;
  if (!config.ok() || xcecli_ctx_init(&ctx, &*config) < 0) {
    *wrong = config.ok() ? last_error_of_thread().message : std::string(config.status().message());
    return nullptr;
  }
  for (int i = 0; i < config->nmasters; ++i)
    log_line(XCE_LOG_INFO,
             candidate_line(i, config->nmasters, config->masters[i], config->master_ports[i]));
  return ContextPtr(ctx);
}

void ContextLink::attach(Reflector* reflector) {
  xcecli_set_reconnect_handler(
      ctx_, [](xcecli_ctx_t, void* self) { return static_cast<Reflector*>(self)->connected(), 0; },
      reflector);
  xcecli_set_disconnect_handler(
      ctx_, [](xcecli_ctx_t, void* self) { static_cast<Reflector*>(self)->disconnected(); },
      reflector);
  set_push_handler(
      ctx_, [reflector](Index revision, Push push) { reflector->push(revision, std::move(push)); });
}

void ContextLink::await_pushes() { ctx_->await_pushes(); }

int ContextLink::more_patience_ms() { return ctx_->more_patience_ms(); }

void ContextLink::set_load(const HostLoad& load) { ctx_->set_load(load); }

std::string ContextLink::current_master() {
  char out[XCE_MAXHOSTNAME_LEN + 16] = "";
  xcecli_current_master(ctx_, out, sizeof out);
  return out;
}

std::string ContextLink::last_error() {
  const xce_error_t error = last_error_of_thread();
  const std::string outcomes = outcomes_by_candidate(error.trail);
  return absl::StrCat(error.message[0] != 0 ? error.message : xce_strerror(error.status),
                      outcomes.empty() ? "" : absl::StrCat(" [", outcomes, "]"));
}

std::string ContextLink::last_trail() { return last_error_of_thread().trail; }

int ContextLink::hello(xce_hello_t* out, int deadline_ms) {
  xcecli_set_deadline(ctx_, deadline_ms);
  int rc = xcecli_start(ctx_);
  const int64_t asked_ms = steady_ms();
  if (rc >= 0) rc = xcecli_hello(ctx_, out);
  xcecli_set_deadline(ctx_, 0);
  if (rc < 0) return rc;
  if (out->server_ms == 0) return 0;
  // The primary read its clock at some time between request and reply. A slow reply must not make
  // a correct clock seem wrong, because the controllers compare a report's time with their own.
  const int64_t now_ms = steady_ms();
  const int64_t least_ms = out->server_ms - now_ms;
  const int64_t assumed_ms = time_ms() - now_ms;
  const int64_t possible_ms = std::clamp(assumed_ms, least_ms, out->server_ms - asked_ms);
  if (std::abs(possible_ms - assumed_ms) > kJitterMs)
    ahead_ms_ = least_ms;
  else if (ahead_ms_ == 0)
    ahead_ms_ = possible_ms;
  return 0;
}

int64_t ContextLink::time_ms() {
  return ahead_ms_ == 0 ? Link::time_ms() : ahead_ms_ + steady_ms();
}

}  // namespace xce::client

int xcecli_reflect(xcecli_ctx_t ctx, const xce_reflector_t* reflector, void* arg) {
  if (ctx == nullptr || reflector == nullptr || reflector->hello_interval_ms <= 0 ||
      reflector->hello_deadline_ms < 0)
    return -EINVAL;
  const auto member = std::make_shared<xce::client::CMember>(ctx, *reflector, arg);
  // The handlers may run until the context is freed: it owns the member.
  xce::client::set_push_handler(ctx, [member](xce::Index revision, xce::Push push) {
    member->reflector().push(revision, std::move(push));
  });
  ctx->set_stop_handler([member] { member->reflector().stop(); });  // it may be pausing
  return member->reflector().run();
}
