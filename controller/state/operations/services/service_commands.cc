#include "controller/state/operations/services/service_commands.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "controller/state/operations/commands/submit.h"
#include "controller/state/operations/services/service_label.h"
#include "controller/state/tables/roles.h"
#include "model/codes/jobs.h"
#include "model/codes/replicas.h"
#include "model/codes/service.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

constexpr size_t kMaxServices = 1000, kMaxServicesPerUser = 32;
constexpr uint32_t kMaxReplicas = 100;
constexpr size_t kMaxServiceUsers = 100, kMaxReadyPathBytes = 256;
constexpr size_t kMaxServiceBytes = size_t{256} * 1024;

// What the request has that contradicts replicas that always restart, or null.
const char* option_against_service(const JobSpec& spec) {
  const JobOptions& options = spec.options;
  const Recovery& recovery = spec.recovery;
  if (spec.step != nullptr || options.launch != Launch::kProgram) return "steps or parallel tasks";
  if (!spec.array.empty() || !options.sheet_columns.empty()) return "an array";
  if (!spec.dependencies.empty()) return "dependencies";
  if (spec.hold) return "a hold";
  if (!spec.submit_key.empty()) return "a submit key";
  if (!options.calendar.empty() || options.begin_ms != 0 || options.deadline_ms != 0)
    return "a schedule, a begin time or a deadline";
  if (options.heterogeneous) return "heterogeneous jobs";
  if (spec.requeue || recovery.expedite || recovery.retries != 0)
    return "options for restarts, because its replicas are always replaced";
  return nullptr;
}

Result check_service_users(const std::vector<std::string>& users) {
  const auto is_name = [](const std::string& user) {
    return !user.empty() && user.size() <= kMaxUserNameBytes &&
           absl::c_none_of(user, absl::ascii_iscntrl);
  };
  if (users.size() <= kMaxServiceUsers && absl::c_all_of(users, is_name)) return {};
  return refuse(code::kInvalidServiceUsers(kMaxServiceUsers));
}

Result check_definition(const JobSpec& spec) {
  const JobOptions& options = spec.options;
  if (!is_service_name(spec.name)) return refuse(code::kInvalidServiceName(kMaxServiceNameBytes));
  if (options.service_replicas > kMaxReplicas) return refuse(code::kTooManyReplicas(kMaxReplicas));
  if (const std::string& path = options.service_ready_path;
      !path.empty() && (path.front() != '/' || path.size() > kMaxReadyPathBytes ||
                        !absl::c_all_of(path, absl::ascii_isgraph)))
    return refuse(code::kInvalidReadyPath(kMaxReadyPathBytes));
  if (const char* const option = option_against_service(spec))
    return refuse(code::kOptionNotForServices(option));
  if (const size_t bytes = encoded_bytes(spec, /*full=*/true); bytes > kMaxServiceBytes)
    return refuse(code::kServiceTooLarge(bytes, kMaxServiceBytes));
  return check_service_users(options.service_users);
}

// A replica has no lease, so it keeps running without a primary. It is replaced, never requeued.
JobSpec replica_spec(JobSpec spec) {
  drop_service_fields(spec);
  JobOptions options = spec.options;
  options.free_port = options.never_again = true;
  options.service = spec.name;
  spec.options = std::move(options);
  if (spec.body == nullptr) spec.body = std::make_shared<const JobBody>();
  return spec;
}

Result check_room_for_service(const ServiceTable& services, const std::string& user) {
  const auto owned =
      absl::c_count_if(services, [&](const auto& entry) { return entry.second.spec.user == user; });
  if (services.size() < kMaxServices && static_cast<size_t>(owned) < kMaxServicesPerUser) return {};
  return refuse(code::kTooManyServices(kMaxServicesPerUser, kMaxServices));
}

// Returns whether the observation changes anything.
bool note_observation(ApplyContext& context, ServiceRecord& record, const ServiceControl& control) {
  const auto replica = absl::c_find_if(
      record.replicas, [&](const ServiceReplica& each) { return each.job == control.job; });
  const Job* const job = context.tables.jobs.find(control.job);
  if (replica == record.replicas.end() || job == nullptr || job->state != JobState::kRunning)
    return false;
  const ReplicaPhase phase = replica->phase;
  if (control.action == ServiceAction::kBusy) {
    if (phase == ReplicaPhase::kRetiring) replica->busy_ms = context.now_ms;
    return phase == ReplicaPhase::kRetiring;
  }
  const bool is_ready = control.action == ServiceAction::kReady;
  const bool awaits_readiness = phase == ReplicaPhase::kStarting || phase == ReplicaPhase::kUnready;
  if (is_ready ? !awaits_readiness : phase != ReplicaPhase::kReady) return false;
  replica->phase = is_ready ? ReplicaPhase::kReady : ReplicaPhase::kUnready;
  replica->since_ms = context.now_ms;
  return true;
}

Result change_service(ServiceRecord& record, const ServiceControl& control) {
  Result result;
  if (control.action == ServiceAction::kStop) {
    result.count = std::exchange(record.stopping, true) ? 0 : 1;
    record.wanted = 0;
  } else if (control.action == ServiceAction::kAllow) {
    if (Result r = check_service_users(control.allowed_users); r.status) return r;
    result.count = record.allowed_users == control.allowed_users ? 0 : 1;
    record.allowed_users = control.allowed_users;
  } else {
    if (record.stopping) return refuse(code::kServiceIsStopping(record.name));
    if (control.replicas > kMaxReplicas) return refuse(code::kTooManyReplicas(kMaxReplicas));
    result.count = std::exchange(record.wanted, control.replicas) == control.replicas ? 0 : 1;
  }
  return result;
}

}  // namespace

Result define_service(ApplyContext& context, const Command& command, const JobSpec& request) {
  Tables& tables = context.tables;
  if (command.filter_rejected) return refuse(code::kFilterRejected(command.filter_message));
  if (Result r = check_definition(request); r.status) return r;
  JobSpec spec = replica_spec(request);
  Job trial;
  trial.spec = spec;
  if (Result r = try_submit(tables, command.who, context.now_ms, &trial); r.status) return r;
  spec.user = trial.spec.user;
  spec.uid = trial.spec.uid;
  JobOptions options = spec.options;  // the owner's groups are unknown when a replica is added
  options.admitted_groups = trial.spec.options->admitted_groups;
  options.access_by_operator = trial.spec.options->access_by_operator;
  spec.options = std::move(options);
  const std::string label = service_label(spec.user, spec.name);
  if (const auto found = tables.services.find(label); found == tables.services.end()) {
    if (Result r = check_room_for_service(tables.services, spec.user); r.status) return r;
  } else if (found->second.spec.user != spec.user) {
    return refuse(code::kServiceLabelTaken(spec.name));
  }

  StoredService& service = tables.services[label];
  ServiceRecord& record = service.record;
  const JobOptions& asked = request.options;
  const bool is_new = record.revision++ == 0 || std::exchange(record.stopping, false);
  if (is_new) record.created_ms = context.now_ms;
  if (is_new || asked.service_replicas != 0) record.wanted = std::max(asked.service_replicas, 1U);
  if (is_new || !asked.service_users.empty()) record.allowed_users = asked.service_users;
  record.name = spec.name;
  record.user = spec.user;
  record.label = label;
  record.ready_path = asked.service_ready_path;
  record.account = trial.spec.account;
  record.queue = trial.spec.queue;
  record.updated_ms = context.now_ms;
  record.crashes = 0;
  record.retry_ms = 0;
  record.reason.clear();
  service.spec = std::move(spec);
  context.services.insert(label);
  Result result;
  result.count = record.revision;
  return result;
}

Result control_service(ApplyContext& context, const Command& command,
                       const ServiceControl& control) {
  const Identity& who = command.who;
  const bool is_observation = control.action > ServiceAction::kAllow;
  if (is_observation && who.role != Role::kApiserver) return refuse(code::kReplicaReportDenied());
  const std::string& user = control.user.empty() ? who.user : control.user;
  const auto found = context.tables.services.find(service_label(user, control.name));
  if (found == context.tables.services.end() || found->second.record.user != user)
    return refuse(code::kNoSuchService(user, control.name));
  ServiceRecord& record = found->second.record;
  JobSpec owner;
  owner.user = record.user;
  owner.account = record.account;
  // To name a user is to share the service's data, which an operator may not read.
  const bool may_change =
      control.action == ServiceAction::kAllow
          ? who.user == user || has_right(who, authz::Right::kJobContents)
          : has_right_for(context.tables, who, authz::Right::kControlJobs, owner);
  if (!may_change) return refuse(code::kNoSuchService(user, control.name));
  context.services.insert(record.label);
  if (!is_observation) return change_service(record, control);
  Result result;
  result.count = note_observation(context, record, control) ? 1 : 0;
  return result;
}

}  // namespace xce::state
