#include "controller/state/operations/jobs/attempts/outages.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controller/state/operations/jobs/attempts/drains.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/jobs/attempts/stopping.h"
#include "model/codes/reasons.h"
#include "model/types/attempt_numbers.h"

namespace xce::state {
namespace {

// At most a tenth of the hosts is drained like this, because a common cause is not their fault.
bool may_drain_another(const HostTable& hosts) {
  const auto& all = hosts.all();
  const size_t drained =
      std::count_if(all.begin(), all.end(), [](const auto& each) { return each.second.drained; });
  return all.size() > 1 && drained < std::max<size_t>(1, all.size() / 10);
}

}  // namespace

void count_loss(ApplyContext& context, Host& host, const Job& job) {
  std::vector<HostLoss>& losses = host.losses;
  if (!losses.empty() && host.unreachable_ms != 0 && losses.back().time_ms >= host.unreachable_ms)
    return;
  losses.push_back({std::max(context.now_ms, host.unreachable_ms), job.id, attempt_number(job)});
  while (losses.size() > kMaxDrainAfter || losses.front().time_ms < context.now_ms - kLossWindowMs)
    losses.erase(losses.begin());
  context.touch(host);
  if (host.drained || host.drain_after == 0 || losses.size() < host.drain_after ||
      !may_drain_another(context.tables.hosts))
    return;
  const auto describe = [](std::string* out, const HostLoss& loss) {
    absl::StrAppend(out, "job ", loss.job, " attempt ", loss.attempt);
  };
  const std::string attempts = absl::StrJoin(losses, ", ", describe);
  drain_automatically(context, host, code::kHostLostRepeatedly(losses.size(), attempts));
}

void blame_unreachable_host(ApplyContext& context, Job& job) {
  if (job.spec.recovery->no_kill) return;
  const auto silent = std::find_if(job.allocs.begin() + 1, job.allocs.end(), [&](const Alloc& on) {
    return !is_reachable(context.tables, on.host);
  });
  if (silent == job.allocs.end()) return;
  Host& host = *context.tables.hosts.find(silent->host);
  count_loss(context, host, job);
  fail_attempt(context, job, host.attrs.name);
}

}  // namespace xce::state
