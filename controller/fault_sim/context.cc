#include "controller/fault_sim/context.h"

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "controller/fault_sim/client_message.h"

namespace xce::sim {
namespace {

constexpr uint64_t kPatience = 3 * kSecond;  // TCP_USER_TIMEOUT

client::ReplyHeader header_of(const service::Answer& answer) {
  client::ReplyHeader header;
  header.seq = answer.seq;
  header.status = answer.status;
  header.outcome = answer.outcome;
  header.term = answer.term;
  header.cluster_id = answer.cluster_id;
  header.index = answer.index;
  header.redirect = {answer.redirect_host, answer.redirect_port};
  header.message = answer.message;
  header.spread_ms = answer.spread_ms;
  if (const auto* const hello = std::get_if<service::HelloBody>(&answer.body)) {
    header.node = hello->node_id;
    header.applied = hello->applied;
    for (const auto& [host, port] : hello->members) header.members.push_back({host, port});
  }
  return header;
}

}  // namespace

Context::Context(World* world, Network* network, HostId host, ClientId client, Identity who,
                 int controllers)
    : world_(world),
      network_(network),
      host_(host),
      client_(client),
      who_(std::make_shared<const Identity>(std::move(who))),
      random_(world->random().fork()),
      engine_(settings(controllers)) {}

client::Engine::Settings Context::settings(int controllers) {
  client::Engine::Settings settings;
  const int first = static_cast<int>(random_.below(static_cast<uint64_t>(controllers)));
  for (int i = 0; i < controllers; ++i) {
    const int id = (first + i) % controllers + 1;
    settings.candidates.push_back({"node-" + std::to_string(id), static_cast<uint16_t>(id)});
  }
  settings.random = [this] { return random_.unit(); };
  return settings;
}

void Context::call(service::OpCode ask, decltype(service::Request::what) what, uint64_t deadline_ms,
                   CallDone done) {
  client::NewCall call;
  call.category = service::is_one_way(ask) ? client::Category::kFireAndForget
                  : service::is_write(ask) ? client::Category::kWrite
                                           : client::Category::kRead;
  call.started_ms = now_ms();
  call.deadline_ms = call.started_ms + static_cast<int64_t>(deadline_ms);
  Call& ours = calls_[engine_.begin(call, now_ms())];
  ours.request.client = client_;
  ours.request.ask = ask;
  ours.request.what = std::move(what);
  ours.done = std::move(done);
  carry_out_all();
}

void Context::on_event(client::ConnectionId id, const NetEvent& event) {
  if (connections_.count(id) == 0) return;
  if (event.kind == NetEvent::kEnd) {
    connections_.erase(id);
    engine_.closed(id, event.refused ? ECONNREFUSED : ECONNRESET, now_ms());
  } else if (event.kind == NetEvent::kUp) {
    network_->send(connections_.at(id), 0, ClientPreamble{who_});
    carry_out(client::Greet{id});
  } else {
    answer_ = &std::any_cast<const ToClient>(&event.data)->answer;
    if (answer_->seq == client::kHelloSeq && answer_->status != 0 &&
        !xce_is_retriable(answer_->status))
      world_->wrong("hello was answered with status " + std::to_string(answer_->status));
    engine_.received(id, header_of(*answer_), now_ms());
  }
  carry_out_all();
}

void Context::send(client::ConnectionId id, service::Request request) {
  const auto connection = connections_.find(id);
  if (connection != connections_.end())
    network_->send(connection->second, 0, ToServer{std::move(request)});
}

// What a caller does when its call ends may have effects of its own: they come last.
void Context::carry_out_all() {
  std::vector<client::Effect> more = engine_.take_effects();
  std::move(more.begin(), more.end(), std::back_inserter(effects_));
  if (carrying_out_) return;
  carrying_out_ = true;
  while (!effects_.empty()) {
    const client::Effect effect = std::move(effects_.front());
    effects_.pop_front();
    std::visit([this](const auto& each) { carry_out(each); }, effect);
  }
  carrying_out_ = false;
  const int64_t next_ms = engine_.next_tick_ms();
  if (next_ms >= tick_at_ms_) return;
  tick_at_ms_ = next_ms;
  world_->at(static_cast<uint64_t>(next_ms) * kMs, [this, next_ms] {
    if (next_ms != tick_at_ms_) return;  // an earlier one has taken its place
    tick_at_ms_ = INT64_MAX;
    engine_.tick(now_ms());
    carry_out_all();
  });
}

void Context::carry_out(const client::Dial& dial) {
  connections_[dial.connection] =
      network_->dial(host_, dial.to.port, kPatience,
                     [this, id = dial.connection](const NetEvent& event) { on_event(id, event); });
}

void Context::carry_out(const client::Greet& greet) {
  service::Request hello;
  hello.client = client_;
  hello.seq = client::kHelloSeq;
  hello.ask = service::OpCode::kHello;
  send(greet.connection, std::move(hello));
}

void Context::carry_out(const client::HangUp& hang_up) {
  const auto found = connections_.find(hang_up.connection);
  if (found == connections_.end()) return;
  network_->close(found->second, 0);
  connections_.erase(found);
}

void Context::carry_out(const client::Send& what) {
  service::Request request = calls_.at(what.call).request;
  request.seq = what.envelope.seq;
  request.op_seq = what.envelope.op_seq;
  request.lowest_unanswered = what.envelope.lowest_unanswered;
  request.session_start_index = what.envelope.session_start_index;
  request.resent = what.envelope.resent;
  request.deadline_ms = what.envelope.deadline_ms;
  send(what.connection, std::move(request));
}

void Context::carry_out(const client::Ping& ping) {
  service::Request request;
  request.client = client_;
  request.seq = client::kPingSeq;
  send(ping.connection, std::move(request));
}

// The program's hook takes a while, and says no now and then.
void Context::carry_out(const client::RunHook&) {
  world_->after(random_.below(3 * kMs), [this] {
    engine_.hook_done(!random_.one_in(30), now_ms());
    carry_out_all();
  });
}

void Context::carry_out(const client::EndCall& end) {
  const auto found = calls_.find(end.call);
  const Call call = std::move(found->second);
  calls_.erase(found);
  CallResult result;
  result.result = end.result.status;
  result.maybe_applied = end.result.outcome == XCE_OUTCOME_MAYBE;
  if (end.result.answered) result.answer = *answer_;
  result.op_seq = end.result.op_seq;
  call.done(result);
}

}  // namespace xce::sim
