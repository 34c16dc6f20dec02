#include "controller/service/writes/scheduler_release.h"

#include <algorithm>
#include <cstdint>
#include <variant>

#include "model/accounting/inheritance.h"

namespace xce::service {
namespace {

// Only the settings that `mask` names count.
DaemonRelease release_for_changes(const Queue& given, uint64_t mask) {
  Queue changed;
#define XCE_TAKE(member) \
  if (mask & bit_of(QueueChange::member)) changed.member = given.member;
  XCE_QUEUE_CHANGES(XCE_TAKE)
#undef XCE_TAKE
  return scheduler_release_for(changed);
}

// The release that the settings of the job's queue, accounts and QOS need.
ClusterVersion release_for_settings_of(const state::State& state, const JobSpec& spec) {
  ClusterVersion needed = 0;
  if (const auto queue = state.queues().find(spec.queue); queue != state.queues().end())
    needed = scheduler_release_for(queue->second).version;
  const auto& policies = state.policies();
  for (const Association* const link : account_chain(policies, spec.account, spec.user))
    needed = std::max(needed, scheduler_release_for(*link).version);
  if (const auto qos = policies.find("qos " + spec.options->qos); qos != policies.end())
    needed = std::max(needed, scheduler_release_for(qos->second).version);
  return needed;
}

struct ReleaseForOp {
  DaemonRelease operator()(const JobSpec& spec) const { return scheduler_release_for_job(spec); }
  DaemonRelease operator()(const JobControl& control) const {
    return scheduler_release_for(control.modify);
  }
  DaemonRelease operator()(const QueueControl& control) const {
    if (control.action == QueueAction::kUpdate)
      return release_for_changes(control.queue, changes_of(control));
    if (control.action != QueueAction::kCreate) return {};
    return scheduler_release_for(control.queue);
  }
  DaemonRelease operator()(const PolicyControl& control) const {
    return control.remove ? DaemonRelease() : scheduler_release_for(control.policy);
  }
  DaemonRelease operator()(const ReservationControl& control) const {
    return scheduler_release_for(control.reservation);
  }
  DaemonRelease operator()(const ConfigChange& change) const {
    return scheduler_release_for(change.put);
  }
  template <typename Other>
  DaemonRelease operator()(const Other& /*op*/) const {
    return {};
  }
};

}  // namespace

DaemonRelease scheduler_release_for_op(const Op& op) { return std::visit(ReleaseForOp{}, op); }

DaemonRelease scheduler_release_for_job(const JobSpec& spec) {
  if (spec.step != nullptr) return {};  // no scheduler places it
  return scheduler_release_for(spec);
}

DaemonRelease scheduler_release_for_site(const state::State& state) {
  DaemonRelease newest;
  const auto include = [&newest](const auto& table) {
    for (const auto& [name, row] : table) newest = newer_of(newest, scheduler_release_for(row));
  };
  include(state.queues());
  include(state.policies());
  include(state.reservations());
  return newest;
}

void void_decisions_of_older_scheduler(const state::State& state, ClusterVersion release,
                                       Dispatches* dispatches) {
  for (Dispatch& item : dispatches->items) {
    const Job* const job = state.job(item.job);
    if (job == nullptr || !is_waiting(job->state)) continue;
    if (release_for_settings_of(state, job->spec) > release) item.attempt = 0;  // they count from 1
  }
  if (!dispatches->evictions.empty() && scheduler_release_for_site(state).version > release)
    dispatches->evictions.clear();
}

}  // namespace xce::service
