#include "controller/state/operations/services/replicas.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "controller/state/operations/commands/control.h"
#include "controller/state/operations/commands/submit.h"
#include "controller/state/operations/jobs/admission/holds.h"
#include "controller/state/operations/jobs/attempts/attempts.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/jobs/attempts/unfenced.h"
#include "controller/state/operations/jobs/steps/failed_tasks.h"
#include "controller/state/operations/services/service_label.h"
#include "model/access/roles.h"
#include "model/codes/replicas.h"
#include "model/types/grace.h"

namespace xce::state {
namespace {

constexpr int64_t kSpreadMs = 2000;          // for which a new replica avoids the others' hosts
constexpr int64_t kNoRoomMs = 10'000;        // a replica that has waited this long has no room
constexpr int64_t kQuietMs = 2000;           // a retiring replica is idle after this long
constexpr int64_t kGiveUpMs = 30'000;        // on an unready replica
constexpr int64_t kStableMs = 60'000;        // a replica that has run this long ends a back-off
constexpr int64_t kMaxBackOffMs = 300'000;   // reached by doubling one second
constexpr int64_t kReadmitMs = 10'000;       // between tries to add a replica that was refused
constexpr int64_t kMaxHandOverMs = 600'000;  // before a replica's time limit

std::string cause_of_end(const Job& job) {
  if (!job.reason.empty()) return job.reason.text();
  if (job.exit_signal != 0) return absl::StrCat("signal ", job.exit_signal);
  return absl::StrCat("exit code ", job.exit_code);
}

// One look at one service.
class Upkeep {
 public:
  Upkeep(ApplyContext* context, StoredService* service)
      : context_(*context),
        tables_(context->tables),
        spec_(service->spec),
        record_(service->record) {}

  void run() {
    record_.due_ms = 0;
    drop_ended();
    stop_useless();
    retire_surplus();
    drop_ended();
    shrink_if_blocked();
    add_missing();
    stop_retired();
    drop_ended();
    end_back_off();
  }

 private:
  struct Counts {
    uint32_t current = 0;   // starting or ready, and not due for replacement
    uint32_t ready = 0;     // including `outgoing`
    uint32_t outgoing = 0;  // ready, but due for replacement
    uint32_t leaving = 0;   // retiring or stopping on a host that answers
  };

  // Whether the time has come. If not, the service is looked at again then.
  bool has_come(int64_t time_ms) {
    if (time_ms <= context_.now_ms) return true;
    if (record_.due_ms == 0 || time_ms < record_.due_ms) record_.due_ms = time_ms;
    return false;
  }

  const Job& job_of(const ServiceReplica& replica) const { return *tables_.jobs.find(replica.job); }

  static bool is_active(const ServiceReplica& replica) {
    return replica.phase == ReplicaPhase::kStarting || replica.phase == ReplicaPhase::kReady;
  }

  bool has_lost_host(const Job& job) const {
    return has_hosts(job.state) && !is_reachable(tables_, job.allocs.front().host);
  }

  bool is_due_for_replacement(const ServiceReplica& replica) {
    const Job& job = job_of(replica);
    if (replica.revision != record_.revision) return true;
    if (!has_hosts(job.state)) return false;
    const auto is_drained = [this](const Alloc& alloc) {
      const Host* const host = std::as_const(tables_.hosts).find(alloc.host);
      return host != nullptr && host->state == HostState::kDrained;
    };
    if (absl::c_any_of(job.allocs, is_drained)) return true;
    const int64_t limit_ms = int64_t{job.spec.time_limit_s} * 1000;
    return limit_ms != 0 && replica.phase == ReplicaPhase::kReady &&
           has_come(job.start_ms + limit_ms - std::min(limit_ms / 4, kMaxHandOverMs));
  }

  Counts count() {
    Counts counts;
    for (const ServiceReplica& replica : record_.replicas) {
      if (replica.phase == ReplicaPhase::kReady) ++counts.ready;
      if (is_active(replica))
        ++(is_due_for_replacement(replica) ? counts.outgoing : counts.current);
      if (replica.phase >= ReplicaPhase::kRetiring && !has_lost_host(job_of(replica)))
        ++counts.leaving;
    }
    return counts;
  }

  void enter(ServiceReplica& replica, ReplicaPhase phase) const {
    replica.phase = phase;
    replica.since_ms = context_.now_ms;
  }

  void stop(ServiceReplica& replica) {
    enter(replica, ReplicaPhase::kStopping);
    Command command;
    command.who.role = Role::kController;
    JobControl control;
    control.ids = {replica.job};
    control.action = JobAction::kKill;
    control_jobs(context_, command, control);
    settle_fenced_jobs(context_);
    settle_attempts(context_);
    end_waits(context_);
  }

  void retire(ServiceReplica& replica) {
    if (replica.phase != ReplicaPhase::kReady) return stop(replica);
    enter(replica, ReplicaPhase::kRetiring);
    replica.busy_ms = context_.now_ms;
  }

  void note_loss(const CodedText& reason) {
    ++record_.restarts;
    record_.reason = bounded_reason(tables_, reason);
  }

  // Any exit is a crash, because a replica should never end. The first restart has no delay.
  void note_end(const Job& job) {
    constexpr uint32_t kMaxDoublings = 20;
    note_loss(code::kReplicaEnded(job.id, cause_of_end(job)));
    const bool has_exited = job.state == JobState::kFailed || job.state == JobState::kCompleted;
    if (!has_exited && job.start_ms != 0) return;
    if (job.start_ms != 0 && job.end_ms - job.start_ms >= kStableMs) record_.crashes = 0;
    if (++record_.crashes == 1) return;
    const int64_t delay_ms = int64_t{1000} << std::min(record_.crashes - 2, kMaxDoublings);
    record_.retry_ms = context_.now_ms + std::min(delay_ms, kMaxBackOffMs);
  }

  // A salvaged state may lack a job.
  void drop_ended() {
    std::vector<ServiceReplica> kept;
    for (ServiceReplica& replica : record_.replicas) {
      const Job* const job = tables_.jobs.find(replica.job);
      if (job != nullptr && !is_ended(job->state))
        kept.push_back(std::move(replica));
      else if (job != nullptr && replica.phase < ReplicaPhase::kRetiring)
        note_end(*job);
    }
    record_.replicas = std::move(kept);
  }

  void stop_useless() {
    const bool has_enough = count().ready >= record_.wanted;
    for (ServiceReplica& replica : record_.replicas) {
      if (replica.phase == ReplicaPhase::kStopping) continue;
      const bool has_failed = replica.phase == ReplicaPhase::kUnready &&
                              (has_enough || has_come(replica.since_ms + kGiveUpMs));
      if (has_failed || has_lost_host(job_of(replica))) {
        if (replica.phase != ReplicaPhase::kRetiring)
          note_loss(code::kReplicaStoppedAnswering(replica.job));
        stop(replica);
      } else if (replica.phase == ReplicaPhase::kStarting && is_due_for_replacement(replica)) {
        stop(replica);
      }
    }
  }

  bool lacks_room() {
    return record_.reason.is(code::kReplicaNotAdmitted) ||
           absl::c_any_of(record_.replicas, [this](const ServiceReplica& replica) {
             return job_of(replica).state == JobState::kPending &&
                    has_come(replica.since_ms + kNoRoomMs);
           });
  }

  void retire_surplus() {
    Counts counts = count();
    for (const ReplicaPhase phase : {ReplicaPhase::kStarting, ReplicaPhase::kReady}) {
      for (auto it = record_.replicas.rbegin(); it != record_.replicas.rend(); ++it) {
        if (counts.current <= record_.wanted || it->phase != phase || is_due_for_replacement(*it))
          continue;
        retire(*it);
        --counts.current;
      }
    }
    counts = count();
    if (counts.outgoing == 0) return;
    const bool makes_room = record_.wanted > 1 && counts.leaving == 0 && lacks_room();
    const uint32_t needed = record_.wanted - (makes_room ? 1 : 0);
    for (ServiceReplica& replica : record_.replicas) {
      if (counts.ready <= needed || replica.phase != ReplicaPhase::kReady ||
          !is_due_for_replacement(replica))
        continue;
      retire(replica);
      --counts.ready;
    }
  }

  void stop_retired() {
    for (ServiceReplica& replica : record_.replicas) {
      if (replica.phase != ReplicaPhase::kRetiring) continue;
      const int64_t grace_ms = int64_t{grace_period_s(job_of(replica).spec)} * 1000;
      if (has_come(std::min(replica.busy_ms + kQuietMs, replica.since_ms + grace_ms)))
        stop(replica);
    }
  }

  // Whether the scheduler may still be placing a replica. One that waits longer ends the spreading.
  bool awaits_placement() {
    bool awaits = false;
    for (const ServiceReplica& replica : record_.replicas) {
      if (!is_waiting(job_of(replica).state)) continue;
      if (has_come(replica.since_ms + kSpreadMs)) return false;
      awaits = true;
    }
    return awaits;
  }

  // Hosts that may be dead come first.
  std::vector<std::string> hosts_to_avoid() {
    std::vector<std::string> hosts;
    for (const ServiceReplica& replica : record_.replicas) {
      const Job& job = job_of(replica);
      if (!has_hosts(job.state)) continue;
      if (replica.phase == ReplicaPhase::kUnready)
        hosts.insert(hosts.begin(), job.allocs.front().host);
      else if (is_active(replica) && !is_due_for_replacement(replica))
        hosts.push_back(job.allocs.front().host);
    }
    return hosts;
  }

  bool lacks_replica() {
    const Counts counts = count();
    const uint32_t active = counts.current + counts.outgoing;
    return counts.current < record_.wanted &&
           (active < record_.wanted || (active == record_.wanted && counts.leaving == 0));
  }

  // Like a held job, a replica that is missing during a block does not start when the block ends.
  void shrink_if_blocked() {
    if (authz::refusal_if_blocked(tables_.access, spec_.user).empty()) return;
    const Counts counts = count();
    record_.wanted = std::min(record_.wanted, counts.current + counts.outgoing);
  }

  void add_missing() {
    while (lacks_replica() && !awaits_placement() && has_come(record_.retry_ms)) {
      const Result added = submit_replica(context_, spec_);
      if (added.status != 0) {
        record_.reason = bounded_reason(tables_, code::kReplicaNotAdmitted(added.message));
        record_.retry_ms = context_.now_ms + kReadmitMs;
        continue;
      }
      if (record_.reason.is(code::kReplicaNotAdmitted)) record_.reason.clear();
      avoid_hosts(context_, tables_.jobs.at(added.job), hosts_to_avoid(),
                  context_.now_ms + kSpreadMs);
      ServiceReplica& replica = record_.replicas.emplace_back();
      replica.job = added.job;
      replica.revision = record_.revision;
      replica.ready_path = record_.ready_path;
      enter(replica, ReplicaPhase::kStarting);
    }
    // The avoidance ends with a tick.
    for (const ServiceReplica& replica : record_.replicas) {
      const Job& job = job_of(replica);
      if (!is_waiting(job.state)) continue;
      has_come(replica.since_ms + kSpreadMs);
      has_come(replica.since_ms + kNoRoomMs);
    }
  }

  void end_back_off() {
    const Counts counts = count();
    if (record_.reason.empty() || counts.current < record_.wanted) return;
    const auto is_stable = [this](const ServiceReplica& replica) {
      return replica.phase == ReplicaPhase::kReady && has_come(replica.since_ms + kStableMs);
    };
    if (!absl::c_all_of(record_.replicas, is_stable)) return;
    record_.crashes = 0;
    record_.retry_ms = 0;
    record_.reason.clear();
  }

  ApplyContext& context_;
  Tables& tables_;
  const JobSpec& spec_;
  ServiceRecord& record_;
};

void mark_service_of(ApplyContext& context, JobId id) {
  const auto& jobs = context.tables.jobs.all();
  const auto found = jobs.find(id);
  if (found == jobs.end() || found->second == nullptr) return;  // a step's row
  const JobSpec& spec = found->second->spec;
  if (!spec.options->service.empty())
    context.services.insert(service_label(spec.user, spec.options->service));
}

}  // namespace

void wake_services(ApplyContext& context) {
  for (const auto& [label, service] : context.tables.services)
    if (service.record.due_ms != 0 && service.record.due_ms <= context.now_ms)
      context.services.insert(label);
}

void follow_services(ApplyContext& context) {
  Tables& tables = context.tables;
  if (tables.services.empty()) return;
  for (const JobId id : context.jobs) mark_service_of(context, id);
  for (const std::string& name : context.hosts) {
    const Host* const host = std::as_const(tables.hosts).find(name);
    if (host == nullptr || host->state == HostState::kUp) continue;
    for (const JobId id : tables.jobs.of_host(name)) mark_service_of(context, id);
  }
  const WorkBudget for_each = tables.work;
  for (const std::string& label : context.services) {
    const auto found = tables.services.find(label);
    if (found == tables.services.end()) continue;
    tables.work = for_each;
    Upkeep(&context, &found->second).run();
    const ServiceRecord& record = found->second.record;
    if (record.stopping && record.replicas.empty()) tables.services.erase(found);
    context.count_progress();
  }
}

}  // namespace xce::state
