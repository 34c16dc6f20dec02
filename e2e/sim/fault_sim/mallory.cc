#include "e2e/sim/fault_sim/mallory.h"

#include <capnp/message.h>
#include <capnp/serialize.h>

#include "controller/client_port/wire.h"
#include "e2e/sim/fault_sim/os/client_driver.h"
#include "model/wire/codec.h"

namespace xce::sim {
namespace {

constexpr HostId kHost = 300;
constexpr int kDeadlineMs = 4000;
constexpr size_t kMostBytes = 30'000;  // of a request: the simulated disks are small

}  // namespace

Mallory::Mallory(World* world, Clients* clients, uint64_t victim)
    : clients_(clients),
      victim_(victim),
      random_(world->random().fork()),
      clock_(world),
      process_(world, &clock_),
      hostile_(random_.next()) {}

Mallory::~Mallory() {
  stopped_ = true;
  process_.end();
}

void Mallory::start() {
  process_.spawn([this] {
    UserClient client(clients_, &process_, kHost, user_named(kName, 4001), kDeadlineMs, victim_);
    for (;;) {
      Process::sleep(random_.between(5, 80) * kMs);
      if (stopped_) return;
      calling_ = true;
      act(client);
      calling_ = false;
    }
  });
}

void Mallory::act(UserClient& client) {
  capnp::MallocMessageBuilder message;
  auto request = message.initRoot<wire::Request>();
  request.setSeq(1);
  hostile_.fill(request.initOp(), kMostBytes);
  service::Decoded decoded;
  const bool readable =
      service::decode_request(Message::of(wire::flatten(message)).words, &decoded).ok();
  const service::OpCode ask = decoded.request.ask;
  if (!readable || ask == service::OpCode::kHello) return;
  const client::Category category = service::is_one_way(ask) ? client::Category::kFireAndForget
                                    : service::is_write(ask) ? client::Category::kWrite
                                                             : client::Category::kRead;
  const auto call = client.call(category, [&](wire::Request::Builder to) {
    to.setOp(request.getOp().asReader());
  });
  if (!call->result.answered) return;
  capnp::FlatArrayMessageReader reply(
      kj::arrayPtr(reinterpret_cast<const capnp::word*>(call->reply.data()), call->reply.size()));
  const auto body = reply.getRoot<wire::ServerMessage>().getReply().getBody();
  if (body.isSubmitted()) hostile_.know_job(body.getSubmitted().getJobId());
}

}  // namespace xce::sim
