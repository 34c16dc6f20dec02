#include "e2e/sim/fault_sim/os/user_client.h"

#include <utility>

#include "libxce/failover/loop.h"

namespace xce::sim {
namespace {

client::Settings user_settings(int deadline_ms) {
  client::Settings settings;
  settings.call_deadline_ms = deadline_ms;
  return settings;
}

}  // namespace

Identity user_named(const std::string& name, uint32_t uid) {
  Identity who;
  who.role = Role::kUser;
  who.user = name;
  who.uid = who.gid = uid;
  return who;
}

UserClient::UserClient(Clients* clients, Process* process, HostId address, Identity who,
                       int deadline_ms, uint64_t impersonated)
    : who_(std::move(who)),
      deadline_ms_(deadline_ms),
      opened_(clients->open(process, address, user_settings(deadline_ms), who_, impersonated)),
      number_(opened_.number),
      id_(impersonated != 0 ? impersonated : number_) {}

xcecli_ctx_t UserClient::context() {
  if (!std::exchange(started_, true)) xcecli_start(opened_.context.get());
  return opened_.context.get();
}

std::shared_ptr<client::Driver::Call> UserClient::call(
    client::Category category, const std::function<void(wire::Request::Builder)>& fill) {
  context();
  auto call = std::make_shared<client::Driver::Call>();
  call->what.category = category;
  call->what.started_ms = client::steady_ms();
  call->what.deadline_ms = call->what.started_ms + deadline_ms_;
  auto request = call->message.initRoot<wire::Request>();
  request.setClientIdHi(Clients::kIdHigh);
  request.setClientIdLo(id_);
  fill(request);
  if (const int error = opened_.driver->run(call); error < 0) call->result.status = error;
  return call;
}

}  // namespace xce::sim
