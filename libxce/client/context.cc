#include "libxce/client/context.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <random>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/check.h"
#include "common/base/detached.h"
#include "common/base/user_database.h"
#include "common/base/version.h"
#include "libxce/failover/client_log.h"
#include "libxce/client/older_release.h"
#include "libxce/failover/worker_search.h"
#include "model/codes/client.h"
#include "model/wire/by_fields.h"
#include "model/wire/codec.h"

namespace xce::client {
namespace {

std::atomic<uint64_t> next_uid{1};

FailoverConfig failover_config(xce_retry_config_t retry, xce_host_role_t role) {
  const bool none = retry.max_retries == 0 && retry.initial_delay_ms == 0 &&
                    retry.max_delay_ms == 0 && retry.multiplier == 0;
  if (none && role == HostRole_worker) return worker_retry();
  if (none) retry = XCE_RETRY_DEFAULTS;
  FailoverConfig out;
  out.max_retries = retry.max_retries;
  out.initial_delay_ms = retry.initial_delay_ms;
  out.max_delay_ms = retry.max_delay_ms;
  out.multiplier = retry.multiplier < 1 ? 1 : retry.multiplier;
  return out;
}

// A scheduler decides nothing while it loads the state, which takes longer than handling the events.
// So it may lag as far as a controller would let it, and it resumes after a gap if it can.
PushLimits push_limits(xce_host_role_t role) {
  PushLimits limits;
  if (role != HostRole_scheduler) return limits;
  limits.bytes = size_t{96} << 20;
  limits.age_ms = 600'000;
  limits.whole_batches = true;
  return limits;
}

// Most replies overtake the pushes that wait for the handler, but not these:
// - A program could not distinguish the pushes of its previous subscription from the new one's.
// - A hello renews a worker's lease, and an overtaken order to start or kill would misuse it.
bool follows_pushes(xce_host_role_t role, Driver::Call* call) {
  return role == HostRole_worker || changes_subscription(call);
}

template <typename Number>
Number number_in_environment(const char* name) {
  const char* const text = std::getenv(name);
  Number number = 0;
  return text != nullptr && absl::SimpleAtoi(text, &number) ? number : 0;
}

// Names the attempt of a job that this process runs in, if any: see
// controller/state/operations/commands/origin.h.
void put_origin(wire::Request::Builder request) {
  request.setOriginJob(number_in_environment<uint64_t>("XCE_JOB_ID"));
  request.setOriginAttempt(number_in_environment<uint32_t>("XCE_ATTEMPT"));
  request.setOriginClusterId(number_in_environment<uint64_t>("XCE_CLUSTER_ID"));
}

template <size_t N>
void copy_text(const std::string& from, char (&to)[N]) {
  std::snprintf(to, N, "%s", from.c_str());
}

}  // namespace

std::optional<std::string> effective_user() {
  return call_within(std::chrono::seconds(5),
                     [uid = geteuid()]() -> std::optional<std::string> {
                       const auto [user, error] = unix_user_with_id(uid);
                       if (user) return user->name;
                       if (error == 0 || error == ENOENT || error == ESRCH)
                         return absl::StrCat(uid);
                       return std::nullopt;
                     })
      .value_or(std::nullopt);
}

// ---- life ---------------------------------------------------------------------------------------

Context::Context(const xce_client_config_t& config, std::shared_ptr<net::TlsCredentials> tls)
    : config_(config), uid_(next_uid++), pid_(getpid()) {
  user_ = config_.user;
  if (user_.empty() && tls != nullptr && tls->own().role == Role::kUser)
    user_ = tls->own().name;  // whom the controllers will take us for
  if (user_.empty()) user_ = effective_user().value_or(absl::StrCat(geteuid()));
  loop_ = std::make_unique<Loop>(engine_settings(), std::move(tls), callbacks());
}

Context::Context(const xce_client_config_t& config, const MakeDriver& make_driver)
    : config_(config), uid_(next_uid++), pid_(getpid()), user_(config.user) {
  loop_ = make_driver(engine_settings(), callbacks());
}

xcecli_ctx_t new_context(const xce_client_config_t& config, const MakeDriver& make_driver) {
  return new xcecli_ctx(config, make_driver);
}

Driver::Callbacks Context::callbacks() {
  return {[this](const Words& words, auto is_interrupted) { on_push(words, is_interrupted); },
          [this] {
            const auto lost = handler(&disconnect_);
            if (lost.function != nullptr) lost.function(static_cast<xcecli_ctx*>(this), lost.arg);
          },
          [this] {
            const auto hook = handler(&reconnect_);
            return hook.function == nullptr
                       ? 0
                       : hook.function(static_cast<xcecli_ctx*>(this), hook.arg);
          },
          push_limits(role())};
}

// Settles the client's id, too.
Engine::Settings Context::engine_settings() {
  Engine::Settings settings;
  for (int i = 0; i < config_.nmasters; ++i)
    settings.candidates.push_back({config_.masters[i], config_.master_ports[i]});
  settings.retry = failover_config(config_.retry, config_.role);
  std::random_device device;
  const auto random64 = [&] { return (uint64_t{device()} << 32) ^ device(); };
  settings.random = [random = std::mt19937_64(random64())]() mutable {
    return std::uniform_real_distribution<double>(0, 1)(random);
  };
  std::copy_n(config_.client_id, 2, client_id_);
  if (client_id_[0] == 0 && client_id_[1] == 0) {
    for (uint64_t& half : client_id_) half = random64();
  } else {
    // The id may have written before, in a process that is gone: start beyond anything that it can
    // have used.
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    next_number_ = settings.first_op_seq =
        static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::microseconds>(now).count());
  }
  return settings;
}

Context::~Context() {
  if (forked()) {
    // The thread lives in the parent only: nothing of it can be joined or closed here.
    (void)loop_.release();
    return;
  }
  stop();
  const std::unique_lock<std::shared_mutex> all_calls_have_returned(calling_);
}

bool Context::forked() const { return getpid() != pid_; }

int Context::start() {
  return forked() ? -E_XCE_FORKED : loop_->start(own_frame(kHelloSeq), own_frame(kPingSeq));
}

void Context::stop() {
  if (forked()) return;
  loop_->stop();
  {
    std::lock_guard<std::mutex> lock(mu_);
    stopped_ = true;
    for (Context* other : called_by_) other->stop();
  }
  if (const auto stopped = handler(&on_stop_)) stopped();
}

// What the context sends by itself: hello on a new connection, nop as a ping.
std::string Context::own_frame(uint64_t seq) const {
  capnp::MallocMessageBuilder message;
  auto request = message.initRoot<wire::Request>();
  request.setSeq(seq);
  request.setClientIdHi(client_id_[0]);
  request.setClientIdLo(client_id_[1]);
  request.setDeadlineMs(2000);
  if (seq == kHelloSeq)
    put_hello(request.initOp().initHello());
  else
    request.initOp().setNop();
  std::string out;
  net::append_frame(wire::flatten(message), &out);
  return out;
}

void Context::put_hello(wire::Hello::Builder hello) const {
  hello.setRole(static_cast<wire::Role>(config_.role));
  hello.setName(config_.name);
  hello.setUser(user_);
  hello.setUid(geteuid());
  hello.setGid(getegid());
  hello.setVersion(kRelease);
  hello.setPid(static_cast<uint32_t>(pid_));
  const bool is_daemon = role() == HostRole_worker || role() == HostRole_scheduler;
  if (is_daemon && *first_failed_check() != '\0') hello.setFailedCheck(first_failed_check());
  if (role() != HostRole_worker) return;
  const std::lock_guard<std::mutex> lock(load_mutex_);
  if (!load_.empty()) wire::write_fields(load_, hello.initLoad());
}

void Context::set_load(const HostLoad& load) {
  const std::lock_guard<std::mutex> lock(load_mutex_);
  load_ = load;
}

// ---- calls --------------------------------------------------------------------------------------

int Context::run(Operation* op, const CallOptions& options, xce_error_t* error) {
  *error = {};
  error->outcome = XCE_NOT_APPLIED;
  if (forked()) return fail(op, error, -E_XCE_FORKED);
  if (loop_->is_callback()) return fail(op, error, -EDEADLK);
  const std::shared_lock<std::shared_mutex> inside(calling_);
  const auto call = new_call();
  const int given_ms = options.deadline_ms > 0 ? options.deadline_ms : config_.call_deadline_ms;
  call->what.category = op->category;
  call->what.started_ms = steady_ms();
  call->what.deadline_ms =
      call->what.started_ms + (given_ms > 0 ? given_ms : XCE_DEFAULT_CALL_DEADLINE_MS);
  const bool has_request = op->category != Category::kConnect && op->category != Category::kHangUp;
  if (has_request) {
    encode(op, options, &call->message);
    if (capnp::computeSerializedSizeInWords(call->message) * 8 > net::kMaxFrame)
      return fail(op, error, -E_XCE_INVALID, code::kRequestExceedsFrame(net::kMaxFrame));
    call->follows_pushes = follows_pushes(role(), call.get());
  }
  call->what.own_id = op->chosen.has_value();
  call->what.session_start_index = op->chosen ? op->chosen->birth : 0;
  const bool sent = op->category == Category::kFireAndForget && loop_->send_at_once(call);
  const int rc = sent ? 0 : loop_->run(call);
  if (rc < 0) return fail(op, error, rc, rc == -EINVAL ? code::kContextNotStarted() : CodedText());
  if (has_request) ++calls_;
  *error = {};  // the hook may have left some of its own
  if (!sent) return finish(op, *call, error);
  error->attempts = 1;
  return 0;
}

std::shared_ptr<Loop::Call> Context::new_call() {
  auto call = std::make_shared<Loop::Call>();
  // Daemons are not refused: they work without the fields that an older primary ignores.
  if (role() == HostRole_worker || role() == HostRole_scheduler) return call;
  call->what.check_older = [message = &call->message](const std::string& release) {
    return too_new_for(message->getRoot<wire::Request>().getOp().asReader(), release);
  };
  return call;
}

// Reads the answer, if there is one, and says how the call went.
int Context::finish(Operation* op, const Loop::Call& call, xce_error_t* error) {
  const CallResult& result = call.result;
  op->maybe_applied = result.maybe_applied;
  error->outcome = result.outcome;
  error->attempts = result.attempts;
  copy_text(result.trail, error->trail);
  int status = result.status;
  CodedText message = result.message;
  if (result.answered) {
    try {
      status = take_answer(op, call);
      if (status != result.status) message = code::kUnexpectedReply();
    } catch (const kj::Exception& e) {
      status = -EPROTO;
      message = code::kMalformedReply(e.getDescription().cStr());
    }
    if (status < 0 && status != result.status && op->category == Category::kWrite)
      error->outcome = XCE_OUTCOME_MAYBE;
  }
  error->job = op->dup.job;
  error->same_body = op->dup.existing;
  error->why = op->why;
  error->status = status;
  return status < 0 ? fail(op, error, status, message) : status;
}

void Context::encode(Operation* op, const CallOptions& options, capnp::MessageBuilder* message) {
  if (op->category == Category::kWrite) {
    op->chosen = options.op_id;
    op->number = op->chosen ? 1 : next_number_++;
  }
  auto request = message->initRoot<wire::Request>();
  request.setClientIdHi(op->chosen ? op->chosen->hi : client_id_[0]);
  request.setClientIdLo(op->chosen ? op->chosen->lo : client_id_[1]);
  request.setStaleOk(op->stale_ok);
  if (!op->after.empty()) request.setAfter(op->after);
  if (!options.person.user.empty()) {
    auto to = request.initOnBehalf();
    to.setUser(options.person.user);
    to.setUid(options.person.uid);
    to.setGid(options.person.gid);
    to.setAdministrator(options.person.administrator);
    to.setWithoutRoles(options.person.without_roles);
    if (const Bearer& bearer = options.person.bearer; !bearer.empty())
      wire::write_fields(bearer, to.initBearer());
  }
  if (op->category == Category::kWrite && role() == HostRole_user) put_origin(request);
  op->encode(request.initOp());
  if (op->chosen)
    request.setOpHash(op->hash != 0 ? op->hash : canonical_hash(request.getOp().asReader()));
}

int Context::take_answer(Operation* op, const Loop::Call& call) {
  capnp::FlatArrayMessageReader message(
      kj::arrayPtr(reinterpret_cast<const capnp::word*>(call.reply.data()), call.reply.size()),
      wire::reader_options(call.reply.size() * 8));
  const auto reply = message.getRoot<wire::ServerMessage>().getReply();
  if (reply.getStatus() == 0) return op->accept ? op->accept(reply) : 0;
  op->why = static_cast<xce_why_t>(reply.getWhy());
  if (reply.getBody().isAffected()) op->refused_item = reply.getBody().getAffected();
  if (reply.getStatus() == E_XCE_DUP_JOB && reply.getBody().isSubmitted()) {
    const auto dup = reply.getBody().getSubmitted();
    op->dup = {dup.getJobId(), dup.getCount(), dup.getExisting()};
  }
  return call.result.status;
}

int Context::fail(Operation* op, xce_error_t* error, int status, const CodedText& message) {
  ++failures_;
  error->status = status;
  op->failure = message.text().empty() ? message.with_text(xce_strerror(status)) : message;
  copy_text(op->failure, error->message);
  return status;
}

// ---- handlers -----------------------------------------------------------------------------------

int Context::set_reconnect_handler(xcecli_reconnect_cb cb, void* arg) {
  std::lock_guard<std::mutex> lock(mu_);
  reconnect_ = {cb, arg};
  return 0;
}

int Context::set_disconnect_handler(xcecli_disconnect_cb cb, void* arg) {
  std::lock_guard<std::mutex> lock(mu_);
  disconnect_ = {cb, arg};
  return 0;
}

void Context::set_push_handler(PushHandler handler) {
  if (handler != nullptr) loop_->watch_idle();
  std::lock_guard<std::mutex> lock(mu_);
  push_ = handler == nullptr ? nullptr : std::make_shared<const PushHandler>(std::move(handler));
}

void Context::await_pushes() {
  if (!forked()) loop_->await_pushes();
}

void Context::set_stop_handler(std::function<void()> handler) {
  std::lock_guard<std::mutex> lock(mu_);
  on_stop_ = std::move(handler);
}

int Context::call_by(Context* other, const std::function<int()>& call) {
  if (forked()) return -E_XCE_FORKED;
  const std::shared_lock<std::shared_mutex> inside(calling_);
  {
    std::lock_guard<std::mutex> lock(mu_);
    if (stopped_) return refuse(-ECANCELED, xce_strerror(-ECANCELED));
    called_by_.insert(other);
  }
  const int rc = call();
  std::lock_guard<std::mutex> lock(mu_);
  called_by_.erase(other);
  return rc;
}

void Context::on_push(const Words& words, absl::FunctionRef<bool()> is_interrupted) {
  std::string problem;
  try {
    capnp::FlatArrayMessageReader message(
        kj::arrayPtr(reinterpret_cast<const capnp::word*>(words.data()), words.size()),
        wire::reader_options(words.size() * 8));
    const auto push = message.getRoot<wire::ServerMessage>().getPush();
    bool is_first = true;
    for (const auto event : push.getEvents()) {
      const std::shared_ptr<const PushHandler> take = handler(&push_);
      if (take == nullptr || (!std::exchange(is_first, false) && is_interrupted())) return;
      (*take)(push.getRevision(), event);
    }
  } catch (const kj::Exception& e) {
    problem = e.getDescription().cStr();
  } catch (const wire::CodecError& e) {
    problem = e.what();
  }
  if (!problem.empty()) log_line(XCE_LOG_WARN, absl::StrCat("dropped a malformed push: ", problem));
}

// ---- what programs may ask ----------------------------------------------------------------------

uint64_t Context::generation() {
  return look([](const Engine& engine) { return engine.generation(); });
}

int Context::more_patience_ms() {
  return static_cast<int>(look([](const Engine& engine) { return engine.more_patience_ms(); }));
}

std::string Context::current_master() {
  return look([](const Engine& engine) { return engine.primary(); });
}

std::string Context::cluster_name() {
  return look([](const Engine& engine) { return engine.cluster_name(); });
}

std::string Context::slurm_release() {
  return look([](const Engine& engine) { return engine.slurm_release(); });
}

uint32_t Context::poll_ms() {
  return look([](const Engine& engine) { return engine.poll_ms(); });
}

std::string Context::stats_json() {
  return look([this](const Engine& engine) {
    const Engine::Stats& stats = engine.stats();
    return absl::StrCat(
        "{\"calls\":", calls_.load(), ",\"failures\":", failures_.load(),
        ",\"retries\":", stats.retries, ",\"reconnects\":", stats.reconnects,
        ",\"rotations\":", stats.rotations, ",\"redirects\":", stats.redirects,
        ",\"backoff_ms\":", stats.backoff_ms, ",\"exhaustions\":", stats.exhaustions,
        ",\"ff_dropped\":", stats.ff_dropped, ",\"generation\":", engine.generation(),
        ",\"writes_in_flight\":", engine.writes_in_flight(),
        ",\"connected\":", engine.primary_connection() != 0 ? "true" : "false", "}");
  });
}

}  // namespace xce::client
