#include "e2e/sim/fault_sim/os/client_driver.h"

#include <capnp/serialize.h>

#include <cerrno>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "common/net/frame.h"
#include "libxce/failover/loop.h"
#include "model/wire/codec.h"

namespace xce::sim {
namespace {

constexpr uint64_t kPatience = 3 * kSecond;  // TCP_USER_TIMEOUT

client::Engine::Settings with_random(client::Engine::Settings settings, Random* random) {
  settings.random = [random] { return random->unit(); };
  return settings;
}

// So that the few events of a simulation can overflow the queue.
client::PushLimits with_little_room(client::PushLimits limits) {
  limits.bytes = 8192;
  return limits;
}

}  // namespace

Message Message::of(std::string_view flat) {
  Message message{client::Words(flat.size() / sizeof(uint64_t))};
  std::memcpy(message.words.data(), flat.data(), flat.size());
  return message;
}

ClientDriver::ClientDriver(Place place, client::Engine::Settings settings, Callbacks callbacks)
    : place_(std::move(place)),
      callbacks_(std::move(callbacks)),
      random_(place_.process->world()->random().fork()),
      engine_(with_random(std::move(settings), &random_)),
      has_slow_handler_(random_.one_in(3)),
      handlers_(
          has_slow_handler_ ? with_little_room(callbacks_.push_limits) : callbacks_.push_limits,
          [this](const auto& words, auto is_interrupted) { handle_push(words, is_interrupted); },
          [] {}) {
  if (place_.process->ending()) {
    stop();
    return;
  }
  place_.process->at_end([self = self_] {
    if (*self != nullptr) (*self)->stop();
  });
}

ClientDriver::~ClientDriver() {
  stop();
  *place_.successors_followed += engine_.stats().successors;
}

int ClientDriver::start(std::string hello, std::string ping) {
  if (stopped_) return -ECANCELED;
  if (std::exchange(started_, true)) return -EALREADY;
  hello_ = std::move(hello);
  ping_ = std::move(ping);
  return 0;
}

void ClientDriver::stop() {
  if (std::exchange(stopped_, true)) return;
  *self_ = nullptr;
  for (const auto& [id, connection] : std::exchange(connections_, {}))
    place_.network->close(connection, 0);
  engine_.stop(now_ms());
  carry_out_effects();
  handlers_.stop();
}

void ClientDriver::begin(const std::shared_ptr<Call>& call) {
  const uint64_t began = place_.observer == nullptr ? 0 : place_.observer->call_began();
  calls_[engine_.begin(call->what, now_ms())] = {call, began};
  carry_out_effects();
}

int ClientDriver::run(const std::shared_ptr<Call>& call) {
  if (stopped_) return -ECANCELED;
  if (!started_) return -EINVAL;
  begin(call);
  while (call->wait() == Call::News::kHook) {
    // A user's own hook may take a while, and may fail.
    const bool of_user = place_.who->role == Role::kUser;
    if (of_user) Process::sleep(random_.below(3 * kMs));
    const bool ok = callbacks_.hook() >= 0 && !(of_user && random_.one_in(30));
    if (stopped_) continue;
    engine_.hook_done(ok, now_ms());
    carry_out_effects();
  }
  return 0;
}

bool ClientDriver::send_at_once(const std::shared_ptr<Call>& call) {
  if (stopped_ || engine_.primary_connection() == 0) return false;
  begin(call);
  return true;
}

void ClientDriver::watch_idle() {
  expects_pushes_ = true;
  engine_.watch_idle();
  carry_out_effects();
}

// ---- input --------------------------------------------------------------------------------------

void ClientDriver::arrived(client::ConnectionId id, NetEvent event) {
  if (!place_.process->frozen() && inbox_.empty())
    return place_.process->enter([&] { take(id, event); });
  inbox_.emplace_back(id, std::move(event));
  if (inbox_.size() > 1) return;
  place_.process->after(0, [self = self_] {
    if (*self != nullptr) (*self)->read_inbox();
  });
}

void ClientDriver::read_inbox() {
  for (const auto& [id, event] : std::exchange(inbox_, {})) take(id, event);
}

void ClientDriver::take(client::ConnectionId id, const NetEvent& event) {
  const auto connection = connections_.find(id);
  if (connection == connections_.end()) return;
  if (event.kind == NetEvent::kEnd) {
    connections_.erase(connection);
    engine_.closed(id, event.refused ? ECONNREFUSED : ECONNRESET, now_ms());
  } else if (event.kind == NetEvent::kUp) {
    place_.network->send(connection->second, 0, ClientPreamble{place_.who});
    send(id, hello_);
  } else {
    take_message(id, std::any_cast<const Message&>(event.data));
  }
  carry_out_effects();
}

void ClientDriver::take_message(client::ConnectionId id, const Message& message) {
  if (place_.observer != nullptr) place_.observer->received(*place_.who, message);
  capnp::FlatArrayMessageReader reader(kj::arrayPtr(
      reinterpret_cast<const capnp::word*>(message.words.data()), message.words.size()));
  const auto root = reader.getRoot<wire::ServerMessage>();
  if (root.isPush()) {
    if (engine_.primary_connection() != id) return;
    engine_.heard(id, now_ms());
    if (expects_pushes_) handlers_.add_batch(message.words, root.getPush().getRevision());
    return;
  }
  const client::ReplyHeader header = client::read_reply(root.getReply());
  if (header.seq == client::kHelloSeq && header.status != 0 && !xce_is_retriable(header.status))
    place_.process->world()->wrong(absl::StrCat("hello was answered with status ", header.status));
  reply_ = &message;
  engine_.received(id, header, now_ms());
}

// A slow handler lets replies overtake pushes, and causes gaps.
void ClientDriver::handle_push(const client::Words& words,
                               absl::FunctionRef<bool()> is_interrupted) {
  const auto stall = [this] {
    if (has_slow_handler_ && random_.one_in(20)) Process::sleep(random_.below(300 * kMs));
  };
  stall();
  if (stopped_) return;
  callbacks_.push(words, [&] {
    stall();
    return is_interrupted();
  });
}

void ClientDriver::after_pushes(client::PushQueue::Action action) {
  if (expects_pushes_ && !stopped_)
    handlers_.add_urgent_action(std::move(action));
  else
    action();
}

// ---- effects ------------------------------------------------------------------------------------

void ClientDriver::carry_out_effects() {
  for (const client::Effect& effect : engine_.take_effects())
    std::visit([this](const auto& each) { carry_out(each); }, effect);
  const int64_t next_ms = engine_.next_tick_ms();
  if (stopped_ || next_ms >= tick_at_ms_) return;
  tick_at_ms_ = next_ms;
  const int64_t in_ns = next_ms * 1'000'000 - place_.process->monotonic_ns();
  place_.process->after(place_.process->clock().true_duration(in_ns), [self = self_, next_ms] {
    ClientDriver* const driver = *self;
    if (driver == nullptr || driver->tick_at_ms_ != next_ms) return;
    driver->tick_at_ms_ = INT64_MAX;
    driver->engine_.tick(driver->now_ms());
    driver->carry_out_effects();
  });
}

void ClientDriver::send(client::ConnectionId id, std::string_view frame) {
  const auto connection = connections_.find(id);
  if (connection != connections_.end())
    place_.network->send(connection->second, 0, Message::of(frame.substr(net::kFrameHeaderSize)));
}

void ClientDriver::carry_out(const client::Dial& dial) {
  if (stopped_) return;
  connections_[dial.connection] = place_.network->dial(
      place_.address, dial.to.port, kPatience,
      [this, id = dial.connection](NetEvent event) { arrived(id, std::move(event)); });
}

void ClientDriver::carry_out(const client::HangUp& hang_up) {
  const auto found = connections_.find(hang_up.connection);
  if (found == connections_.end()) return;
  place_.network->close(found->second, 0);
  connections_.erase(found);
}

void ClientDriver::carry_out(const client::Send& what) {
  send(what.connection, client::frame_of(what.envelope, calls_.at(what.call).call->message));
}

void ClientDriver::carry_out(const client::RunHook& hook) {
  after_pushes([call = calls_.at(hook.call).call] { call->tell(Call::News::kHook); });
}

void ClientDriver::carry_out(const client::EndCall& end) {
  const OpenCall open = std::move(calls_.extract(end.call).mapped());
  const Message* const reply = end.result.answered ? reply_ : nullptr;
  open.call->result = end.result;
  if (reply != nullptr) open.call->reply = reply->words;
  if (place_.observer != nullptr && !stopped_)
    place_.observer->call_ended(*place_.who, open.began, *open.call, reply);
  if (reply != nullptr && open.call->follows_pushes)
    after_pushes([call = open.call] { call->tell(Call::News::kOver); });
  else
    open.call->tell(Call::News::kOver);
}

void ClientDriver::carry_out(const client::TellLoss& /*loss*/) {
  after_pushes([this] {
    if (!stopped_) callbacks_.lost();
  });
}

void ClientDriver::carry_out(const client::LogLine& line) {
  if (place_.process->world()->prints() && place_.who->role != Role::kUser)
    place_.process->world()->print(absl::StrCat(place_.who->name, ": ", line.text));
}

}  // namespace xce::sim
