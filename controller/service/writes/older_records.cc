#include "controller/service/writes/older_records.h"

#include <capnp/dynamic.h>
#include <capnp/message.h>

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "model/configuration/records.h"
#include "model/wire/codec.h"
#include "model/wire/since.h"

namespace xce::service {
namespace {

template <typename Record>
const Record* find(const std::map<std::string, Record>& records, const std::string& key) {
  const auto found = records.find(key);
  return found == records.end() ? nullptr : &found->second;
}

// The stored counterpart of each record, in the same order. A record without one stands for itself.
// So does a repeated one, which keeps the result no larger than the state and the request.
template <typename Record, typename Stored>
std::vector<Record> counterparts(const std::vector<Record>& given, const Stored& stored) {
  std::set<std::string> seen;
  std::vector<Record> all;
  all.reserve(given.size());
  for (const Record& record : given) {
    const Record* const old = seen.insert(record_key(record)).second ? stored(record) : nullptr;
    all.push_back(old == nullptr ? record : *old);
  }
  return all;
}

ConfigChange stored_records(const state::State& state, const Configuration& put) {
  const auto policy = [&state](const auto& record) {
    return find(state.policies(), record_key(record));
  };
  ConfigChange stored;
  stored.put.queues = counterparts(
      put.queues, [&state](const Queue& queue) { return find(state.queues(), queue.name); });
  stored.put.associations = counterparts(put.associations, [&policy](const Association& of) {
    const Policy* const old = policy(of);
    return old == nullptr ? nullptr : &old->association;
  });
  stored.put.qos = counterparts(put.qos, [&policy](const Qos& qos) {
    const Policy* const old = policy(qos);
    return old == nullptr ? nullptr : &old->qos;
  });
  stored.put.pools = counterparts(put.pools, [&policy](const Pool& pool) {
    const Policy* const old = policy(pool);
    return old == nullptr ? nullptr : &old->pool.get();
  });
  stored.put.reservations = counterparts(put.reservations, [&state](const Reservation& given) {
    const Reservation* const old = find(state.reservations(), given.name);
    // Other hosts replace a number of hosts, as they do in an update.
    return old != nullptr && old->hosts == given.hosts && !given.all_hosts ? old : nullptr;
  });
  return stored;
}

}  // namespace

void keep_newer_settings(const state::State& state, ClusterVersion release, ConfigChange* change) {
  if (release == 0 || release >= state.version()) return;
  capnp::MallocMessageBuilder old_message, new_message;
  auto old_op = old_message.initRoot<wire::Op>();
  auto new_op = new_message.initRoot<wire::Op>();
  wire::write_op(stored_records(state, change->put), old_op);
  wire::write_op(*change, new_op);
  const capnp::DynamicStruct::Reader from = old_op.asReader().getConfigChange().getPut();
  capnp::DynamicStruct::Builder to = new_op.getConfigChange().getPut();
  for (const auto field : from.getSchema().getFields()) {
    if (!field.getType().isList()) continue;
    const auto stored = from.get(field).as<capnp::DynamicList>();
    for (unsigned i = 0; i < stored.size(); ++i) {
      wire::copy_newer(stored[i].as<capnp::DynamicStruct>(), release,
                       to.get(field).as<capnp::DynamicList>()[i].as<capnp::DynamicStruct>());
    }
  }
  *change = std::get<ConfigChange>(wire::read_op(new_op.asReader()));
}

void keep_newer_settings(const state::State& state, ClusterVersion release,
                         PolicyControl* control) {
  if (control->remove || control->policy.kind != PolicyKind::kQos) return;
  ConfigChange change;
  change.put.qos = {control->policy.qos};
  keep_newer_settings(state, release, &change);
  control->policy.qos = std::move(change.put.qos.front());
}

}  // namespace xce::service
