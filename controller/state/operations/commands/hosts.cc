#include "controller/state/operations/commands/hosts.h"

#include <algorithm>
#include <utility>

#include "controller/state/compat/old_texts.h"
#include "controller/state/operations/commands/instances.h"
#include "controller/state/operations/commands/reboots.h"
#include "controller/state/operations/commands/removed_workers.h"
#include "controller/state/operations/jobs/attempts/drains.h"
#include "controller/state/operations/jobs/attempts/epilogs.h"
#include "controller/state/operations/jobs/attempts/failed_launches.h"
#include "controller/state/operations/jobs/attempts/gpu_faults.h"
#include "controller/state/operations/jobs/attempts/late_results.h"
#include "controller/state/operations/jobs/attempts/lost_hosts.h"
#include "controller/state/operations/jobs/attempts/moves.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/jobs/attempts/replaced_attempts.h"
#include "controller/state/operations/jobs/attempts/unfenced.h"
#include "controller/state/operations/jobs/steps/steps.h"
#include "controller/state/operations/site/charges.h"
#include "controller/state/operations/site/locations.h"
#include "controller/state/tables/job_facts.h"
#include "controller/state/tables/tables.h"
#include "model/codes/data_loss.h"
#include "model/codes/jobs.h"
#include "model/codes/pools.h"
#include "model/codes/reasons.h"
#include "model/configuration/topology_check.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

CodedText no_news(const Tables& tables, const std::string& host) {
  const CodedText reason = code::kHostUnreachable(host);
  return tables.follows(rule::kWordingIsFree) ? reason : reason.with_text(old_text::no_news(host));
}

bool lost_sight_of(const Host& host) { return host.state >= HostState::kUnreachable; }

// Gives up the jobs that hold something on a host that does not answer. Those that ask for it wait
// again; the others end as LOST if `all`, else they stay.
void give_up_jobs(ApplyContext& context, const std::string& host, bool all) {
  const IdSet& held = context.tables.jobs.of_host(host);
  const std::vector<JobId> ids(held.begin(), held.end());
  for (const JobId id : ids) {
    Job& job = context.tables.jobs.at(id);
    if (!has_hosts(job.state)) continue;
    // A job of many hosts runs, and has its lease, on its first one.
    if (!all && (!job.spec.requeue || job.allocs.front().host != host)) continue;
    lose_job(context, job, context.now_ms, code::kHostLost(host));
  }
}

// Tells the host's jobs that it is lost, or takes that back.
void mark_jobs(ApplyContext& context, const std::string& host, bool lost) {
  const CodedText reason = no_news(context.tables, host);
  const std::string old_reason = old_text::no_news(host);
  for (const JobId id : context.tables.jobs.of_host(host)) {
    Job& job = context.tables.jobs.at(id);
    if (!has_hosts(job.state)) continue;
    if (!lost && job.reason != reason.text() && job.reason != old_reason) {
      // The wording of a reason must not decide which jobs get a new modify index.
      if (context.tables.follows(rule::kWordingIsFree)) context.touch(job);
      continue;
    }
    if (lost && context.tables.follows(rule::kAttempts) &&
        job.attempts->stop == StopCause::kHostLost)
      continue;
    job.reason = lost ? reason : CodedText();
    context.touch(job);
  }
}

void bring_up(ApplyContext& context, Host& host) {
  const bool was_lost = lost_sight_of(host);
  host.state = HostState::kUp;
  host.unreachable_ms = 0;
  settle_host(context, host);
  if (!was_lost) return;
  mark_jobs(context, host.attrs.name, /*lost=*/false);
  const IdSet jobs = context.tables.jobs.of_host(host.attrs.name);  // a copy: steps may join them
  for (const JobId id : jobs) start_steps(context, context.tables.jobs.at(id));
}

// A cluster below version 0.5 stores no such ID, so its logs replay as before.
bool has_lost_its_data(const Host& host, const HostAttrs& joining) {
  return host.attrs.data_dir_id != 0 && joining.data_dir_id != 0 &&
         host.attrs.data_dir_id != joining.data_dir_id;
}

bool has_leased_work(const Tables& tables, const Host& host) {
  const IdSet& ids = tables.jobs.of_host(host.attrs.name);
  return std::any_of(ids.begin(), ids.end(), [&](JobId id) {
    const Job& job = *tables.jobs.find(id);
    return has_hosts(job.state) && has_lease(job, host);
  });
}

// The worker no longer knows which attempts it has launched, so none may be offered to it again.
// After a reboot, this is the same as an outage with fencing. Otherwise their processes may still
// run, where the worker cannot see them. The leases must then expire as in any outage, and the
// other attempts end without proof.
Result on_data_loss(ApplyContext& context, Host& host, bool new_boot) {
  const bool proven = new_boot || !context.tables.follows(rule::kDataLossIsNoProof);
  if (!proven && host.state != HostState::kGone && has_leased_work(context.tables, host))
    return refuse(code::kOldLeaseNotExpired(host.attrs.name));
  if (!lost_sight_of(host)) {
    host.state = HostState::kUnreachable;
    host.unreachable_ms = context.now_ms;
  }
  give_up_host(context, host, proven ? HostAction::kFenced : HostAction::kTimeOut);
  return {};
}

Result check_host_gres(const std::vector<Gres>& gres) {
  std::set<std::string> names;
  for (const Gres& item : gres) {
    if (item.name.empty() || !names.insert(item.name).second)
      return refuse(code::kHostGresNameInvalid(item.name));
    if (!item.indices.empty() && item.indices.size() != item.count)
      return refuse(code::kHostGresIndicesMismatch(item.count, item.name, item.indices.size()));
  }
  return {};
}

// Anybody with a worker's certificate may say what he likes of his host, and all controllers keep
// it.
Result check_host_size(const HostAttrs& attrs) {
  Host host;
  host.attrs = attrs;
  const size_t bytes = encoded_bytes(host);
  if (bytes <= kMaxHostBytes) return {};
  return refuse(code::kHostDescriptionTooLarge(kMaxHostBytes, bytes));
}

// A pool's host stays on record until its provider has stopped it.
Result stop_for_user(ApplyContext& context, Host& host, const Identity& who) {
  const CodedText reason = code::kPoolHostStoppedByUser(words_for(who, context.tables.version));
  fail_start(context, host, code::kPoolHostStoppedEarly(host.attrs.name, reason.text()));
  begin_stop(context, host, reason);
  Result result;
  result.message = code::kPoolHostIsBeingRemoved(host.attrs.name);
  return result;
}

}  // namespace

Result join_host(ApplyContext& context, const Join& join) {
  const std::string& name = join.host.name;
  if (name.empty()) return refuse(code::kHostNameEmpty());
  if (join.host.cpus == 0) return refuse(code::kHostHasNoCpus(name));
  if (Result r = check_host_gres(join.host.gres); r.status) return r;
  if (Result r = check_hardware(join.host.hardware); r.status) return r;
  if (Result r = check_host_size(join.host);
      r.status && context.tables.follows(rule::kBoundedSizes))
    return r;
  if (!join.host.own_location.empty())
    if (const CodedText why = check_location(join.host.own_location); !why.empty())
      return refuse(why);
  HostTable& hosts = context.tables.hosts;
  Host* host = hosts.find(name);
  if (!host && hosts.all().size() >= kMaxHosts && context.tables.follows(rule::kBoundedSizes))
    return refuse(code::kClusterHostLimit(kMaxHosts));
  if (Result r = check_instance_join(host, join); r.status) return r;
  if (host && host->attrs.worker_id != 0 && host->attrs.worker_id != join.host.worker_id) {
    return refuse(lost_sight_of(*host) && host->running_jobs ? code::kLostHostNameTaken(name)
                                                             : code::kHostNameTaken(name));
  }
  if (!host) host = &hosts.add(join.host);
  const std::string& boot_id = host->attrs.boot_id;
  const bool new_boot =
      !boot_id.empty() && !join.host.boot_id.empty() && boot_id != join.host.boot_id;
  if (has_lost_its_data(*host, join.host))
    if (Result r = on_data_loss(context, *host, new_boot); r.status) return r;
  if (context.tables.follows(rule::kAttempts) && new_boot) {
    on_reboot(context, *host);
    fence_host(context, *host);
  }
  host->short_lease_ms = join.short_leases ? join.short_lease_ms : 0;
  host->drain_after = std::min(join.drain_after, kMaxDrainAfter);
  host->attrs = join.host;
  host->attrs.fault = cut_text(context.tables.version, join.host.fault, kMaxReasonBytes);
  join_instance(context, *host, join);
  // A lease that was given may not be counted shorter than it is; one without end neither.
  if (host->running_jobs == 0)
    host->lease_ms = join.lease_ms;
  else if (host->lease_ms != 0)
    host->lease_ms = join.lease_ms == 0 ? 0 : std::max(host->lease_ms, join.lease_ms);
  on_hardware(context, *host);
  hosts.note_size(*host);
  locate_host(context, *host);
  if (!host->attrs.has_epilog) give_up_epilogs(context, *host);
  // A new worker process does not know which failed launches to check for a repair.
  if (host->instance != join.instance) forgive_failed_launches(context, *host);
  host->instance = join.instance;
  host->joined_term = join.term;
  drain_if_removed(context, *host);
  note_return(context, *host);
  host->joined_ms = context.now_ms;
  bring_up(context, *host);
  for (const Report& report : join.results) correct_assumed_end(context, name, report);
  suspend_replaceable_attempts(context, join);
  Result result;
  result.epoch = follow_reboot(context, *host, join, new_boot);
  result.revision = context.index;
  result.outbox_applied = host->outbox_applied;
  result.active =
      context.tables.follows(rule::kSitePrograms) && (join.host.has_prolog || join.host.has_epilog);
  return result;
}

void hear_from(ApplyContext& context, Host& host) {
  if (!lost_sight_of(host)) return;
  note_return(context, host);
  if (!host.unfenced.empty() || context.tables.follows(rule::kChargeKnownTime))
    host.joined_ms = context.now_ms;  // kKillRemainsMs counts from here
  bring_up(context, host);
}

Result control_host(ApplyContext& context, const Command& command, const HostControl& control) {
  const bool about_reboots =
      control.action == HostAction::kReboot || control.action == HostAction::kCancelReboot;
  const bool internal = control.action >= HostAction::kGiveUp &&
                        control.action != HostAction::kFenced && !about_reboots;
  if (!has_right(command.who, authz::Right::kHosts) ||
      (internal && command.who.role != Role::kController))
    return refuse(code::kHostControlNeedsAdmin());
  if (Result r = check_reboot_options(control); r.status) return r;
  if (control.seen_index != 0 && control.action != HostAction::kDrain)
    return refuse(code::kSeenIndexMisplaced());
  if (about_reboots) return control_reboots(context, command.who, control);
  Host* host = context.tables.hosts.find(control.name);
  if (!host) return refuse(code::kNoSuchHost(control.name));
  switch (control.action) {
    case HostAction::kDrain: {
      if (control.seen_index != 0 && host->drained && host->modify_index > control.seen_index)
        return refuse(code::kDrainOutdated(control.name));
      const CodedText reason = unless_empty(code::kDrainedByAdmin, control.reason);
      fail_start(context, *host, code::kPoolHostFaulty(control.name, reason.text()));
      drain_for_user(context, *host, reason, owner_of(command.who), command.who.uid);
      return {};
    }
    case HostAction::kResume: {
      Result result = check_instance_resume(context, *host);
      if (result.status != 0) return result;
      result.message = drop_reboot(context, *host);
      forgive_failed_launches(context, *host);
      undrain(context, *host);
      if (!host->attrs.fault.empty() && context.tables.follows(rule::kSitePrograms))
        result.message = code::kHostStaysOutOfService(control.name, host->attrs.fault);
      return result;
    }
    case HostAction::kRebootOverdue: fail_overdue_reboot(context, *host); return {};
    case HostAction::kRemove:
      // Its worker would join as a new host, and get jobs just before it goes down.
      if (host->reboot->issued()) return refuse(code::kHostIsRebooting(control.name));
      if (const size_t running = jobs_there(context, control.name))
        return refuse(lost_sight_of(*host) ? code::kLostHostHasJobs(control.name, running)
                                           : code::kHostHasJobs(control.name, running));
      if (!host->instance_of_pool.empty()) return stop_for_user(context, *host, command.who);
      note_removal(context.tables, *host);
      fence_host(context, *host);
      context.hosts_removed.insert(control.name);
      context.tables.hosts.remove(control.name);
      return {};
    case HostAction::kRemoveLost:
      if (!lost_sight_of(*host))
        return refuse(code::kHostNotLost(control.name, name_of(host->state)));
      if (context.tables.follows(rule::kAttempts))
        give_up_host(context, *host, control.action);
      else
        give_up_jobs(context, control.name, /*all=*/true);
      if (!host->instance_of_pool.empty()) return stop_for_user(context, *host, command.who);
      note_removal(context.tables, *host);
      context.hosts.erase(control.name);
      context.hosts_removed.insert(control.name);
      context.tables.hosts.remove(control.name);
      return {};
    case HostAction::kGiveUp:
      if (host->state != HostState::kUnreachable) return {};  // it was heard of meanwhile
      host->state = HostState::kGone;
      // A worker that knows no leases would not have ended its jobs.
      if (context.tables.follows(rule::kAttempts))
        give_up_host(context, *host, control.action);
      else if (host->lease_ms != 0 && host->attrs.worker_id != 0)
        give_up_jobs(context, control.name, /*all=*/false);
      break;
    case HostAction::kFenced:
    case HostAction::kExpire:
    case HostAction::kOverdue:
    case HostAction::kTimeOut:
      if (!context.tables.follows(rule::kAttempts)) return refuse(code::kHostActionNeedsRelease());
      if (!lost_sight_of(*host))
        return refuse(code::kCannotFenceReachableHost(control.name, name_of(host->state)));
      give_up_host(context, *host, control.action);
      return {};
    default: return refuse(code::kUnknownHostAction());
  }
  context.touch(*host);
  return {};
}

Result update_resvals(ApplyContext& context, const Command& command, const UpdateResvals& update) {
  if (command.who.role != Role::kWorker) return refuse(code::kResourceUpdateNeedsWorker());
  Host* host = context.tables.hosts.find(command.who.name);
  if (!host || host->is_changing_power()) return refuse(code::kHostNotJoined(command.who.name));
  if (Result r = check_host_gres(update.gres); r.status) return r;
  if (host->attrs.gres == update.gres) return {};
  HostAttrs attrs = host->attrs;
  attrs.gres = update.gres;
  if (Result r = check_host_size(attrs); r.status && context.tables.follows(rule::kBoundedSizes))
    return r;
  host->attrs = std::move(attrs);
  on_hardware(context, *host);
  context.tables.hosts.note_size(*host);
  context.touch(*host);
  return {};
}

Result lose_host(ApplyContext& context, const Command& command, const HostLost& lost) {
  if (command.who.role != Role::kController) return refuse(code::kHostLossNeedsPrimary());
  Host* host = context.tables.hosts.find(lost.name);
  if (!host) return refuse(code::kLostHostUnknown(lost.name));
  if (lost_sight_of(*host) || host->reboot->issued()) return {};
  host->state = HostState::kUnreachable;
  context.touch(*host);
  mark_jobs(context, lost.name, /*lost=*/true);
  if (context.tables.follows(rule::kAttempts)) on_unreachable(context, *host);
  return {};
}

}  // namespace xce::state
