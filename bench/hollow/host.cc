#include "bench/hollow/host.h"

#include <capnp/serialize.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>

#include "absl/strings/match.h"
#include "common/base/version.h"
#include "model/wire/codec.h"

namespace xce::bench {

using client::Category;
using client::steady_ms;

namespace {

// Only what observe() uses. Real hosts decode the host list of a large job in parallel, whereas
// this one thread would decode it once for each of them.
Job read_essentials(wire::Job::Reader from) {
  Job job;
  job.id = from.getId();
  job.attempt = from.getAttempt();
  job.state = static_cast<JobState>(from.getState());
  job.desired = static_cast<Desired>(from.getDesired());
  if (from.getAllocs().size() != 0)
    job.allocs = {{wire::text(from.getAllocs()[0].getHost())}};
  AttemptLog log;
  log.lease_ms = from.getAttempts().getLeaseMs();
  job.attempts = std::move(log);
  auto body = std::make_shared<JobBody>();
  for (const auto arg : from.getSpec().getArgs()) body->args.push_back(wire::text(arg));
  job.spec.body = std::move(body);
  return job;
}

// In a step of srun, options for the worker precede the command.
int64_t run_time_ms(const std::vector<std::string>& args) {
  const bool sleeps = args.size() >= 2 && absl::EndsWith(args[args.size() - 2], "sleep");
  return sleeps ? 1000 * std::atoll(args.back().c_str()) : 0;
}

}  // namespace

HollowHost::HollowHost(Shared* shared, HostAttrs attrs, std::shared_ptr<net::TlsCredentials> tls,
                       int delay_ms)
    : shared_(shared),
      attrs_(std::move(attrs)),
      tls_(std::move(tls)),
      id_(1 + static_cast<uint64_t>(shared->engine.random() * 1e15)),
      engine_(shared->engine),
      step_at_ms_(steady_ms() + delay_ms) {
  uv_timer_init(shared->loop, &timer_);
  timer_.data = this;
  engine_.watch_idle();
  go_on();
}

// After each event: whatever is due, and the timer for the next.
void HollowHost::go_on() {
  const int64_t now = steady_ms();
  for (; !ends_.empty() && ends_.begin()->first <= now; ends_.erase(ends_.begin()))
    report(NotifyKind::kFinish, ends_.begin()->second);
  for (bool more = true; more;) {
    if (step_at_ms_ <= now) next_step();
    if (state_.in_step() && !outbox_.empty() &&
        std::exchange(sent_report_, last_report_) < last_report_) {
      const Op notify = Notify{attrs_.name, id_, {outbox_.begin(), outbox_.end()}};
      call(Category::kFireAndForget,
           {[notify](wire::Op::Builder op) { wire::write_op(notify, op); }});
    }
    std::vector<client::Effect> effects = engine_.take_effects();
    for (client::Effect& effect : effects) carry_out(effect);
    more = !effects.empty();
  }
  count(now);
  const int64_t next = std::min(
      {step_at_ms_, engine_.next_tick_ms(), ends_.empty() ? INT64_MAX : ends_.begin()->first});
  const auto tick = [](uv_timer_t* timer) {
    auto* const self = static_cast<HollowHost*>(timer->data);
    self->engine_.tick(steady_ms());
    self->go_on();
  };
  uv_timer_start(&timer_, tick, std::max<int64_t>(1, next - now), 0);
}

void HollowHost::count(int64_t now_ms) {
  HollowCounts& counts = shared_->counts;
  if (std::exchange(in_step_, state_.in_step()) != state_.in_step()) {
    counts.in_step += in_step_ ? 1 : -1;
    counts.joins += in_step_;
  }
  counts.spares -= std::exchange(spares_, engine_.ready_spares());
  counts.spares += spares_;
  if (now_ms < lease_until_ms_) return;
  ++counts.lost_leases;
  lease_until_ms_ = INT64_MAX;
}

// ---- what worker/agent/connector.cc asks

void HollowHost::fill_hello(wire::Op::Builder op) const {
  op.initHello().setRole(wire::Role::WORKER);
  op.getHello().setName(attrs_.name);
  op.getHello().setVersion(kRelease);
}

// As for a real worker, the lease counts from before the hello was sent.
void HollowHost::take_hello(wire::HelloReply::Reader hello, int64_t sent_ms) {
  confirm(hello.getOutboxApplied());
  sent_report_ = 0;  // the others are sent again
  const uint64_t generation = engine_.generation();
  if (!hello.getJoined() || state_.joined() != generation) return;
  count(steady_ms());
  lease_until_ms_ = hello.getLeaseMs() == 0 ? INT64_MAX : sent_ms + hello.getLeaseMs();
  shared_->counts.renewals += std::exchange(renewed_generation_, generation) != generation;
}

void HollowHost::next_step() {
  using Step = client::ReflectorState::Step;
  step_at_ms_ = INT64_MAX;
  switch (state_.next(steady_ms())) {
    case Step::kNone: step_at_ms_ = steady_ms() + state_.rest_ms(steady_ms()); return;
    case Step::kHello:
      return call(Category::kRead,
                  {[this](wire::Op::Builder op) { fill_hello(op); },
                   [this, sent_ms = steady_ms()](wire::Body::Reader body, Outcome* outcome) {
                     outcome->joined = body.getHello().getJoined();
                     take_hello(body.getHello(), sent_ms);
                   }});
    case Step::kJoin:
      return call(Category::kWrite, {[this](wire::Op::Builder op) {
                                       Join join{Role::kWorker, attrs_, id_};
                                       join.short_leases = true;
                                       wire::write_op(join, op);
                                     },
                                     [](wire::Body::Reader body, Outcome* outcome) {
                                       outcome->revision = body.getJoined().getRevision();
                                     }});
    case Step::kTakeState:
      return call(Category::kRead, {[](wire::Op::Builder op) {
                                      op.initJobList().setStates(1 << XCE_JOB_STARTING |
                                                                 1 << XCE_JOB_RUNNING |
                                                                 1 << XCE_JOB_SUSPENDED);
                                      op.getJobList().setFull(true);
                                    },
                                    [this](wire::Body::Reader body, Outcome*) {
                                      for (const auto job : body.getJobs().getJobs())
                                        observe(read_essentials(job));
                                    }});
  }
}

// ---- jobs: "sleep SECONDS" takes so long, any other command no time

void HollowHost::observe(const Job& job) {
  const bool short_lease = has_hosts(job.state) && job.attempts->lease_ms != 0;
  if (short_lease ? short_leases_.insert(job.id).second : short_leases_.erase(job.id) != 0) {
    state_.hurry(short_leases_.empty() ? 0 : 250);
    if (step_at_ms_ != INT64_MAX) step_at_ms_ = 0;
  }
  if (!has_hosts(job.state) || job.allocs[0].host != attrs_.name) {
    attempts_.erase(job.id);
  } else if (std::exchange(attempts_[job.id], job.attempt) != job.attempt) {
    if (job.state != JobState::kStarting) {  // it started before a reboot
      report(NotifyKind::kFail, job.id);
      outbox_.back().outcome = JobState::kLost;
      return;
    }
    report(NotifyKind::kStart, job.id);
    ends_.emplace(steady_ms() + run_time_ms(job.spec.body->args), job.id);
  } else if (job.desired == Desired::kKill) {
    report(NotifyKind::kFinish, job.id);
    outbox_.back().outcome = JobState::kKilled;
  }
}

void HollowHost::report(NotifyKind kind, JobId job) {
  if (attempts_.count(job) != 0) outbox_.push_back({++last_report_, kind, job, attempts_[job]});
}

void HollowHost::confirm(uint64_t seq) {
  last_report_ = std::max(last_report_, seq);
  while (!outbox_.empty() && outbox_.front().outbox_seq <= seq) outbox_.pop_front();
}

// ---- the engine's driver

void HollowHost::call(Category category, Call call) {
  const int64_t now = steady_ms();
  calls_[engine_.begin({category, now, now + XCE_DEFAULT_CALL_DEADLINE_MS}, now)] = std::move(call);
}

void HollowHost::write(client::ConnectionId to, const client::Envelope& envelope,
                       const Fill& fill) {
  const auto connection = connections_.find(to);
  if (connection == connections_.end()) return;
  capnp::MallocMessageBuilder message(64);
  auto request = message.initRoot<wire::Request>();
  request.setClientIdLo(id_);
  fill(request.initOp());
  connection->second->write(client::frame_of(envelope, message));
}

void HollowHost::carry_out(client::Effect& effect) {
  if (const auto* dial = std::get_if<client::Dial>(&effect)) {
    auto& made = connections_[dial->connection];
    made.reset(new client::Connection(shared_->loop, dial->connection, dial->to, shared_->names,
                                      tls_.get(), this));
    made->open();
  } else if (const auto* greet = std::get_if<client::Greet>(&effect)) {
    write(greet->connection, {client::kHelloSeq}, [this](wire::Op::Builder op) { fill_hello(op); });
  } else if (const auto* hang_up = std::get_if<client::HangUp>(&effect)) {
    if (const auto gone = connections_.extract(hang_up->connection)) gone.mapped()->close();
  } else if (const auto* send = std::get_if<client::Send>(&effect)) {
    write(send->connection, send->envelope, calls_.at(send->call).fill);
  } else if (const auto* ping = std::get_if<client::Ping>(&effect)) {
    write(ping->connection, {client::kPingSeq}, [](wire::Op::Builder op) { op.setNop(); });
  } else if (const auto* end = std::get_if<client::EndCall>(&effect)) {
    end_call(*end);
  } else if (std::holds_alternative<client::RunHook>(effect)) {
    state_.connected(engine_.generation());
    engine_.hook_done(true, steady_ms());
  } else if (std::holds_alternative<client::TellLoss>(effect)) {
    state_.disconnected();
    if (step_at_ms_ != INT64_MAX) step_at_ms_ = 0;
  }
}

void HollowHost::end_call(const client::EndCall& end) {
  const Take take = std::move(calls_.extract(end.call).mapped().take);
  if (take == nullptr) return;
  Outcome outcome{end.result.status};
  outcome.later_ms = static_cast<int>(2 * engine_.more_patience_ms());
  if (outcome.status >= 0) take(body_, &outcome);
  const int64_t now = steady_ms();
  step_at_ms_ = state_.done(outcome, now) < 0 ? now + state_.rest_ms(now) : 0;
}

void HollowHost::on_connected(client::Connection* connection) {
  ++shared_->counts.connections;
  connection->write(std::string(net::kClientPreamble, net::kPreambleSize));
  write(connection->id(), {client::kHelloSeq}, [this](wire::Op::Builder op) { fill_hello(op); });
}

void HollowHost::on_failed(client::Connection* connection, int error) {
  const client::ConnectionId id = connection->id();
  connections_.erase(id);
  engine_.closed(id, error, steady_ms());
  go_on();
}

void HollowHost::on_frame(client::Connection* connection, client::Words words) {
  if (engine_.is_spare(connection->id()) && !connection->still_trusted()) {
    connection->close();
    return on_failed(connection, ECONNABORTED);
  }
  capnp::FlatArrayMessageReader message(
      kj::arrayPtr(reinterpret_cast<const capnp::word*>(words.data()), words.size()));
  const auto root = message.getRoot<wire::ServerMessage>();
  if (root.isReply()) {
    body_ = root.getReply().getBody();
    engine_.received(connection->id(), client::read_reply(root.getReply()), steady_ms());
    return go_on();
  }
  engine_.heard(connection->id(), steady_ms());
  for (const auto event : root.getPush().getEvents()) {
    if (event.isJob()) observe(read_essentials(event.getJob()));
    if (event.isOutboxApplied()) confirm(event.getOutboxApplied());
    if (event.isGap()) state_.gap(event.getGap());
  }
  go_on();
}

}  // namespace xce::bench
