#include "controller/state/operations/commands/removed_workers.h"

#include "controller/state/operations/jobs/attempts/drains.h"
#include "model/codes/reasons.h"

namespace xce::state {

void note_removal(Tables& tables, const Host& host) {
  if (!tables.follows(rule::kRemovedWorkers) || host.instance == 0) return;
  if (host.drained || host.state < HostState::kUnreachable)
    tables.removed_workers[host.attrs.name] = host.instance;
}

void drain_if_removed(ApplyContext& context, Host& host) {
  const auto removed = context.tables.removed_workers.extract(host.attrs.name);
  if (removed && removed.mapped() == host.instance)
    drain_automatically(context, host, code::kHostRemovedWhileRunning());
}

}  // namespace xce::state
