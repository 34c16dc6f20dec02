#include "controller/service/access/host_credentials.h"

#include "model/codes/pools.h"

namespace xce::service {

CodedText doubt_host_credential(const Identity& who, const state::State& state) {
  if (who.instance_key.empty()) return {};
  const auto host = state.hosts().find(who.name);
  if (host == state.hosts().end() || host->second.instance_of_pool->key != who.instance_key)
    return code::kHostCredentialObsolete(who.name);
  const Instance& instance = host->second.instance_of_pool.get();
  if (instance.host_key.empty()) return code::kHostNotRunning(who.name, name_of(instance.phase));
  if (instance.host_key != who.host_key) return code::kHostCredentialUsed(who.name);
  return {};
}

CodedText host_credential_refusal(const Request& request, const state::State& state) {
  if (request.ask == OpCode::kHello || request.ask == OpCode::kNop) return {};
  CodedText why = doubt_host_credential(*request.who, state);
  const bool is_first_join = request.ask == OpCode::kJoin && request.who->role == Role::kWorker &&
                             why.is(code::kHostNotRunning);
  return is_first_join ? CodedText() : why;
}

}  // namespace xce::service
