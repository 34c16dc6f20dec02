#include "libxce/failover/loop.h"

#include <capnp/serialize.h>

#include <cerrno>
#include <utility>

#include "common/base/check.h"
#include "common/base/standard_files.h"
#include "common/base/supported_releases.h"
#include "common/base/version.h"
#include "libxce/failover/client_log.h"
#include "model/codes/client.h"
#include "model/codes/old_texts.h"
#include "model/wire/codec.h"

namespace xce::client {
namespace {

// A malformed code does not hide the refusal.
CodedText refusal_of(wire::Reply::Reader from) {
  try {
    return with_code(wire::read_coded_text(from.getMessage(), from.getMessageCode()));
  } catch (const wire::CodecError&) {
    return from.getMessage().cStr();
  }
}

}  // namespace

ReplyHeader read_reply(wire::Reply::Reader from) {
  ReplyHeader reply;
  reply.seq = from.getSeq();
  reply.status = from.getStatus();
  reply.outcome = from.getOutcome();
  reply.term = from.getTerm();
  reply.cluster_id = from.getClusterId();
  reply.index = from.getIndex();
  reply.spread_ms = from.getSpreadMs();
  if (reply.status != 0) {
    reply.redirect = {from.getRedirectHost().cStr(), from.getRedirectPort()};
    reply.message = refusal_of(from);
  }
  if (reply.seq == kHelloSeq && from.getBody().isHello()) {
    const auto hello = from.getBody().getHello();
    reply.node = hello.getNodeId();
    reply.applied = hello.getApplied();
    if (const ClusterVersion version = version_of(hello.getVersion().cStr()); version != 0) {
      reply.release = hello.getVersion().cStr();
      reply.is_older = version < own_version();
      if (reply.status == 0 && is_unsupported(version)) {
        // The engine treats this as a refused hello, so it sends that primary nothing.
        reply.status = E_XCE_INVALID;
        reply.message = code::kPrimaryReleaseUnsupported(reply.release, kRelease,
                                                         version_text(oldest_supported_version()));
      }
    }
    reply.slurm_release = hello.getSlurmRelease().cStr();
    reply.cluster_name = hello.getClusterName().cStr();
    reply.poll_ms = hello.getPollMs();
    for (const auto node : hello.getMembers())
      if (node.getPort() != 0 && node.getHost().size() > 0)
        reply.members.push_back({node.getHost().cStr(), node.getPort()});
  }
  return reply;
}

std::string frame_of(const Envelope& envelope, capnp::MessageBuilder& message) {
  auto request = message.getRoot<wire::Request>();
  request.setSeq(envelope.seq);
  request.setOpSeq(envelope.op_seq);
  request.setLowestUnanswered(envelope.lowest_unanswered);
  request.setBirth(envelope.session_start_index);
  request.setResent(envelope.resent);
  request.setDeadlineMs(envelope.deadline_ms);
  std::string frame;
  net::append_frame(wire::flatten(message), &frame);
  return frame;
}

int64_t steady_ms() { return static_cast<int64_t>(uv_hrtime() / 1000000); }

// ---- any thread ---------------------------------------------------------------------------------

Loop::Loop(Engine::Settings settings, std::shared_ptr<net::TlsCredentials> tls, Callbacks callbacks)
    : candidates_(settings.candidates),
      tls_(std::move(tls)),
      callbacks_(std::move(callbacks)),
      engine_(std::move(settings)),
      handlers_(callbacks_.push_limits, callbacks_.push, [this] {
        log_line(XCE_LOG_INFO, "this process fell behind the events; a gap replaces the backlog");
        post([this] { end_job_subscription(); });
      }) {}

Loop::~Loop() {
  stop();
  if (thread_.joinable()) thread_.join();
  handlers_.join();
}

int Loop::start(std::string hello, std::string ping) {
  std::lock_guard<std::mutex> lock(mu_);
  if (stopped_) return -ECANCELED;
  if (started_) return -EALREADY;
  hello_ = std::move(hello);
  ping_ = std::move(ping);
  open_standard_files();  // libuv aborts when it is to close one of them
  if (const int rc = uv_loop_init(&uv_); rc != 0) return rc;
  timer_.data = this;
  int rc = lender_.open(&uv_, &waker_);
  if (rc == 0) rc = waker_.open(&uv_, [this] { run_posted(); });
  if (rc != 0) {
    uv_loop_close(&uv_);
    return rc;
  }
  uv_timer_init(&uv_, &timer_);
  names_ = std::make_unique<net::Names>(&uv_);
  started_ = true;
  thread_ = start_library_thread("xce-client", [this] {
    thread_id_ = std::this_thread::get_id();
    lender_.run();
    uv_loop_close(&uv_);
  });
  return 0;
}

void Loop::stop() {
  std::lock_guard<std::mutex> lock(mu_);
  if (std::exchange(stopped_, true) || !started_) return;
  posted_.push_back([this] { close_all(); });  // the last thing posted
  waker_.wake();
}

int Loop::post(std::function<void()> fn) {
  std::unique_lock<std::mutex> lock(mu_);
  if (stopped_) return -ECANCELED;
  if (!started_) return -EINVAL;
  posted_.push_back(std::move(fn));
  if (posted_.size() > 1) return 0;  // the loop has been woken
  lock.unlock();
  waker_.wake();
  return 0;
}

int Loop::run(const std::shared_ptr<Call>& call) {
  if (!begin_on_this_thread(call))
    if (const int rc = post([this, call] { begin(call); }); rc < 0) return rc;
  while (call->wait() == Call::News::kHook) {
    hook_thread_ = std::this_thread::get_id();
    const bool ok = callbacks_.hook() >= 0;
    hook_thread_ = std::thread::id();
    post([this, ok] { feed([&](Engine& engine, int64_t now) { engine.hook_done(ok, now); }); });
  }
  return 0;
}

// Returns false if the call was not begun. If the next event is not the whole reply, the loop's
// thread finishes the call.
bool Loop::begin_on_this_thread(const std::shared_ptr<Call>& call) {
  const auto idle_connection = [this](const Engine& engine) -> ConnectionId {
    const bool idle = !stopped_ && !expects_pushes_ && posted_.empty() && engine.calls() == 0;
    return idle ? engine.primary_connection() : 0;
  };
  if (look(idle_connection) == 0) return false;
  net::LendableLoop::Loan loan(&lender_);
  if (!loan) return false;
  const auto found = connections_.find(look(idle_connection));
  if (found == connections_.end()) return false;
  const std::shared_ptr<Connection> connection = found->second;
  begin(call);
  if (!calls_.empty() && loan.wait_for_event()) connection->read_now();
  return true;
}

bool Loop::send_at_once(const std::shared_ptr<Call>& call) {
  const auto connected = [](const Engine& engine) { return engine.primary_connection() != 0; };
  return look(connected) && post([=] {
                              if (look(connected)) begin(call);  // else it dies with the connection
                            }) == 0;
}

bool Loop::is_callback() const {
  const std::thread::id self = std::this_thread::get_id();
  return self == thread_id_ || self == hook_thread_ || handlers_.is_current() ||
         lender_.is_borrowed_by_this_thread();
}

void Loop::read_engine(absl::FunctionRef<void(const Engine&)> read) { look(read); }

void Loop::watch_idle() {
  {
    std::lock_guard<std::mutex> lock(mu_);
    engine_.watch_idle();
    expects_pushes_ = true;
  }
  post([this] { feed([](Engine&, int64_t) {}); });  // for the timer
}

// ---- the loop's thread --------------------------------------------------------------------------

void Loop::run_posted() {
  std::vector<std::function<void()>> work;
  {
    std::lock_guard<std::mutex> lock(mu_);
    work.swap(posted_);
  }
  uv_update_time(&uv_);
  for (auto& fn : work) fn();
}

// Hands the engine an event and does what it says.
template <typename Event>
void Loop::feed(Event event) {
  std::vector<Effect> effects;
  int64_t next_ms;
  {
    std::lock_guard<std::mutex> lock(mu_);
    event(engine_, steady_ms());
    effects = engine_.take_effects();
    next_ms = engine_.next_tick_ms();
  }
  for (Effect& effect : effects) std::visit([this](auto& each) { this->carry_out(each); }, effect);
  if (next_ms >= timer_at_ms_) return;
  timer_at_ms_ = next_ms;
  const int64_t in_ms = std::max<int64_t>(0, next_ms - steady_ms());
  uv_timer_start(
      &timer_, [](uv_timer_t* timer) { static_cast<Loop*>(timer->data)->tick(); },
      static_cast<uint64_t>(in_ms), 0);
}

void Loop::begin(const std::shared_ptr<Call>& call) {
  feed([&](Engine& engine, int64_t now) { calls_[engine.begin(call->what, now)] = call; });
}

void Loop::tick() {
  timer_at_ms_ = INT64_MAX;
  feed([this](Engine& engine, int64_t now) {
    const auto primary = connections_.find(engine.primary_connection());
    if (primary != connections_.end())
      engine.heard(primary->first, static_cast<int64_t>(primary->second->last_heard_ms));
    engine.tick(now);
  });
}

void Loop::after_pushes(PushQueue::Action action) {
  if (expects_pushes_)
    handlers_.add_urgent_action(std::move(action));
  else
    action();
}

// xcecli_subscribe_jobs promises that the connection ends after a gap, and programs may react only
// to that.
void Loop::end_job_subscription() {
  const auto found = connections_.find(job_subscription_);
  if (found == connections_.end()) return;
  const std::shared_ptr<Connection> connection = found->second;
  connection->close();
  on_failed(connection.get(), ENOBUFS);
}

void Loop::close_all() {
  feed([](Engine& engine, int64_t now) { engine.stop(now); });
  for (auto& [id, connection] : connections_) connection->close();
  connections_.clear();
  handlers_.stop();
  names_.reset();
  uv_close(reinterpret_cast<uv_handle_t*>(&timer_), nullptr);
  waker_.close();
}

void Loop::on_connected(Connection* connection) {
  connection->write(std::string(net::kClientPreamble, net::kPreambleSize) + hello_);
}

void Loop::on_failed(Connection* connection, int error) {
  const ConnectionId id = connection->id();
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the connection is erased next
  const std::string rejection = connection->rejection();
  connections_.erase(id);
  feed([&](Engine& engine, int64_t now) {
    if (error == EKEYREJECTED) engine.rejected_because(rejection);
    engine.closed(id, error, now);
  });
}

void Loop::on_frame(Connection* connection, Words words) {
  const ConnectionId id = connection->id();
  ReplyHeader reply;
  try {
    capnp::FlatArrayMessageReader message(
        kj::arrayPtr(reinterpret_cast<const capnp::word*>(words.data()), words.size()),
        wire::reader_options(words.size() * 8));
    const auto root = message.getRoot<wire::ServerMessage>();
    if (root.isPush()) {
      if (look([](const Engine& engine) { return engine.primary_connection(); }) != id) return;
      const uint64_t revision = root.getPush().getRevision();
      if (expects_pushes_) handlers_.add_batch(std::move(words), revision);
      return;
    }
    reply = read_reply(root.getReply());
  } catch (const kj::Exception&) {
    connection->close();
    return on_failed(connection, EPROTO);
  }
  if (look([id](const Engine& engine) { return engine.is_spare(id); }) &&
      !connection->still_trusted()) {
    connection->close();
    return on_failed(connection, ECONNABORTED);
  }
  if (reply.seq == kHelloSeq)
    // Names are looked up now, while there is time: the controller that is needed next may have
    // been the name server.
    for (const auto* const addresses : {&candidates_, &std::as_const(reply.members)})
      for (const Address& each : *addresses) names_->known(each.host, each.port);
  frame_ = &words;
  feed([&](Engine& engine, int64_t now) { engine.received(id, reply, now); });
}

// ---- effects ------------------------------------------------------------------------------------

void Loop::carry_out(Dial& dial) {
  auto connection =
      std::make_shared<Connection>(&uv_, dial.connection, dial.to, names_.get(), tls_.get(), this);
  connections_[dial.connection] = connection;
  connection->open();
}

void Loop::carry_out(Greet& greet) {
  const auto connection = connections_.find(greet.connection);
  if (connection != connections_.end()) connection->second->write(hello_);
}

void Loop::carry_out(HangUp& hang_up) {
  const auto found = connections_.find(hang_up.connection);
  if (found == connections_.end()) return;
  found->second->close();
  connections_.erase(found);
}

void Loop::carry_out(Send& send) {
  const auto connection = connections_.find(send.connection);
  if (connection == connections_.end()) return;
  Call& call = *calls_.at(send.call);
  if (changes_subscription(&call)) {
    const auto op = call.message.getRoot<wire::Request>().asReader().getOp();
    job_subscription_ = op.isSubscribe() && op.getSubscribe().hasJobs() ? send.connection : 0;
  }
  connection->second->write(frame_of(send.envelope, call.message));
}

void Loop::carry_out(Ping& ping) {
  const auto connection = connections_.find(ping.connection);
  if (connection != connections_.end()) connection->second->write(ping_);
}

// The program must have seen the end of the old connection, which may be another cluster's.
void Loop::carry_out(RunHook& hook) {
  after_pushes([call = calls_.at(hook.call)] { call->tell(Call::News::kHook); });
}

void Loop::carry_out(EndCall& end) {
  const auto found = calls_.find(end.call);
  // The caller of a call that ended twice has returned, and has read the first result.
  XCE_CHECK(found != calls_.end());
  if (found == calls_.end()) return;
  const std::shared_ptr<Call> call = std::move(found->second);
  calls_.erase(found);
  call->result = std::move(end.result);
  if (call->result.answered) call->reply = std::move(*frame_);
  if (call->result.answered && call->follows_pushes)
    after_pushes([call] { call->tell(Call::News::kOver); });
  else
    call->tell(Call::News::kOver);
}

void Loop::carry_out(TellLoss&) {
  if (lender_.is_borrowed_by_this_thread())
    post([this] { after_pushes(callbacks_.lost); });
  else
    after_pushes(callbacks_.lost);
}

void Loop::carry_out(LogLine& line) { log_line(line.level, line.text); }

}  // namespace xce::client
