// Requests that only an administrator may make. Other users send them too.
#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/state/compat/rules.h"
#include "e2e/sim/fault_sim/system/gpu_usage_checks.h"
#include "e2e/sim/fault_sim/system/pools.h"
#include "e2e/sim/fault_sim/system/racks.h"
#include "e2e/sim/fault_sim/system/reboot_checks.h"
#include "e2e/sim/fault_sim/system/requests.h"
#include "model/accounting/inheritance.h"
#include "model/accounting/quota.h"
#include "model/configuration/scheduling.h"
#include "model/types/reservation.h"

namespace xce::sim {
namespace {

constexpr char kSpareQueue[] = "spare", kReservationName[] = "window";
constexpr uint32_t kLicenses = 2;
constexpr uint32_t kQueueLimits =
    bit_of(QueueChange::max_time_s) | bit_of(QueueChange::max_running) |
    bit_of(QueueChange::max_running_per_user) | bit_of(QueueChange::max_cpus_per_user) |
    bit_of(QueueChange::max_pending_per_user) | bit_of(QueueChange::allowed_users) |
    bit_of(QueueChange::allowed_groups) | bit_of(QueueChange::min_run_s) |
    bit_of(QueueChange::max_memory_per_cpu_mb) | bit_of(QueueChange::exclusive);

struct AdminRequest {
  Op op;
  std::string text;
};

uint32_t few(Random& random, uint32_t most) {
  return static_cast<uint32_t>(random.between(1, most));
}

QueueControl about_queue(QueueAction action, const std::string& name) {
  QueueControl control;
  control.action = action;
  control.queue.name = name;
  return control;
}

PolicyControl put_association(const std::string& user) {
  PolicyControl control;
  control.complete = control.with_job_limits = true;
  control.policy.association.account = kAccount;
  control.policy.association.user = user;
  return control;
}

PolicyControl put_qos() {
  PolicyControl control;
  control.complete = control.with_job_limits = true;
  control.policy.kind = PolicyKind::kQos;
  control.policy.qos.name = kQosName;
  control.policy.qos.for_everyone = true;
  return control;
}

PolicyControl put_guarantee(uint32_t cpus) {
  PolicyControl control = put_association("");
  control.with_preemption = true;
  control.policy.association.account = kGuaranteedAccount;
  control.policy.association.guaranteed_cpus = cpus;
  return control;
}

PolicyControl put_license(uint32_t total) {
  PolicyControl control;
  control.policy.kind = PolicyKind::kLicense;
  control.policy.license = {kLicenseName, total};
  return control;
}

// Usually the queue of the job that the caller is concerned with.
std::string some_queue(Caller& caller) {
  const Job* const job = caller.scene.state.job(caller.job);
  const std::string any = one_of(caller.random, kQueueNames);
  return job == nullptr || caller.random.one_in(4) ? any : job->spec.queue;
}

AdminRequest change_queue_state(Caller& caller) {
  constexpr std::pair<QueueAction, const char*> kChoices[] = {
      {QueueAction::kClose, "close"},  {QueueAction::kClose, "close"},
      {QueueAction::kOpen, "open"},    {QueueAction::kStop, "stop"},
      {QueueAction::kStart, "start"},  {QueueAction::kCreate, "add"},
      {QueueAction::kRemove, "remove"}};
  const auto [action, verb] = one_of(caller.random, kChoices);
  const bool spare = action == QueueAction::kCreate || action == QueueAction::kRemove;
  const std::string name = spare ? kSpareQueue : some_queue(caller);
  return {about_queue(action, name), absl::StrCat(verb, " queue ", name)};
}

AdminRequest change_queue_settings(Caller& caller) {
  Random& random = caller.random;
  QueueControl control = about_queue(QueueAction::kUpdate, some_queue(caller));
  Queue& queue = control.queue;
  control.mask = kQueueLimits;
  std::string text;
  switch (random.below(11)) {
    case 0: text = absl::StrCat("max-time=", queue.max_time_s = few(random, 12)); break;
    case 1: text = absl::StrCat("max-running=", queue.max_running = few(random, 2)); break;
    case 2: text = absl::StrCat("max-running-per-user=", queue.max_running_per_user = 1); break;
    case 3: text = absl::StrCat("max-cpus=", queue.max_cpus_per_user = few(random, 4)); break;
    case 4: text = absl::StrCat("max-pending=", queue.max_pending_per_user = few(random, 2)); break;
    case 5:
      queue.allowed_users = {one_of(random, kJobOwners)};
      text = "allow-users=" + queue.allowed_users[0];
      break;
    case 6:
      queue.allowed_groups = {one_of(random, kJobOwners)};
      text = "allow-groups=" + queue.allowed_groups[0];
      break;
    case 7: text = absl::StrCat("min-run-time=", queue.min_run_s = few(random, 15)); break;
    case 8:
      queue.max_memory_per_cpu_mb = 150 + 150 * few(random, 3);
      text = absl::StrCat("max-memory-per-cpu=", queue.max_memory_per_cpu_mb);
      break;
    case 9:
      queue.exclusive = true;
      text = "exclusive";
      break;
    default: text = "no limits";
  }
  return {control, absl::StrCat("set queue ", queue.name, " to ", text)};
}

std::string limit_quota(Random& random, Quota* quota) {
  switch (random.below(4)) {
    case 0: return absl::StrCat("max-running=", quota->max_running = few(random, 2));
    case 1: return absl::StrCat("max-cpus=", quota->max_cpus = few(random, 4));
    case 2: return absl::StrCat("max-time=", quota->max_time_s = few(random, 12));
    default: return set_quota_limit(quota, &Quota::max_submitted, 0), "max-submitted=0";
  }
}

AdminRequest change_account(Caller& caller) {
  Random& random = caller.random;
  if (!caller.scene.setup.has(Feature::kAccounts)) {
    const uint32_t total = few(random, 3);
    return {put_license(total), absl::StrCat("set the license count to ", total)};
  }
  const std::string user = one_of(random, kJobOwners);
  PolicyControl control = put_association("");
  Association& association = control.policy.association;
  std::string text = absl::StrCat("set account ", kAccount, " to ");
  switch (random.below(11)) {
    case 0: text += limit_quota(random, &association.quota); break;
    case 1:
      association.user = user;
      text = absl::StrCat("set user ", user, " to ", limit_quota(random, &association.quota));
      break;
    case 2:
      association.user = user;
      control.remove = true;
      text = absl::StrCat("remove ", user, " from account ", kAccount);
      break;
    case 3:
      control = put_qos();
      text =
          absl::StrCat("set QOS ", kQosName, " to ", limit_quota(random, &control.policy.qos.all));
      control.policy.qos.deny_on_limit = random.one_in(2);
      if (control.policy.qos.deny_on_limit) text += " deny-on-limit";
      control.policy.qos.min_nodes = random.one_in(3) ? 2 : 0;
      if (control.policy.qos.min_nodes != 0) text += " min-nodes=2";
      break;
    case 4: {
      const uint32_t cpus = few(random, 6);
      return {put_guarantee(cpus),
              absl::StrCat("guarantee ", cpus, " CPUs to ", kGuaranteedAccount)};
    }
    case 5:
    case 6: {
      association.user = user;
      QueueQuota& entry = association.queue_limits.emplace_back();
      entry.queue = some_queue(caller);
      text = absl::StrCat("set user ", user, " in queue ", entry.queue, " to ",
                          limit_quota(random, &entry.quota));
      if (random.one_in(2)) text += ", and elsewhere to " + limit_quota(random, &association.quota);
      break;
    }
    case 7:
      association.job_budgets = {{"cpu", 1}};
      text += "a budget of 1 CPU minute per job";
      break;
    default:
      association.budgets = {{"cpu", few(random, 2)}};
      absl::StrAppend(&text, "a budget of ", association.budgets[0].minutes, " CPU minutes");
  }
  return {control, text};
}

std::string some_host(Caller& caller) {
  return absl::StrCat("n", few(caller.random, caller.scene.setup.hosts));
}

// Moves a waiting job into the reservation, if it has an owner who may use it.
std::optional<AdminRequest> use_reservation(Caller& caller) {
  const auto window = caller.scene.state.reservations().find(kReservationName);
  if (!caller.is_admin() || window == caller.scene.state.reservations().end()) return std::nullopt;
  for (const auto& [id, job] : caller.scene.history.jobs) {
    if (!is_waiting(job.record.state) || job.record.spec.user != window->second.users[0]) continue;
    JobControl control;
    control.ids = {id};
    control.action = JobAction::kModify;
    control.modify_mask = bit_of(JobChange::reservation);
    JobOptions options;
    options.reservation = kReservationName;
    control.modify.options = std::move(options);
    return AdminRequest{control, absl::StrCat("move job ", id, " into the reservation")};
  }
  return std::nullopt;
}

// Half of the requests depend on the present revision, as those of the dashboard do.
Index seen_index(const Caller& caller) {
  const Index applied = caller.scene.state.applied();
  return caller.scene.state.version() >= state::kVersion08 && applied % 2 == 0 ? applied : 0;
}

AdminRequest change_reservation(Caller& caller) {
  ReservationControl control;
  Reservation& window = control.reservation;
  window.name = kReservationName;
  if (caller.random.one_in(3)) {
    control.action = ReservationAction::kRemove;
    control.seen_index = seen_index(caller);
    return {control, "remove the reservation"};
  }
  window.hosts = {some_host(caller)};
  window.users = {one_of(caller.random, kJobOwners)};
  const uint32_t length_s = few(caller.random, 30);
  window.end_ms = Process::current()->wall_ns() / 1'000'000 + int64_t{length_s} * 1000;
  if (caller.scene.state.reservations().count(kReservationName) != 0 || caller.random.one_in(4)) {
    control.action = ReservationAction::kUpdate;
    control.mask = bit_of(ReservationChange::end_ms);
    return {control, absl::StrCat("let the reservation end in ", length_s, " s")};
  }
  window.all_hosts = window.maintenance = caller.random.one_in(4);
  if (window.all_hosts) window.hosts.clear();
  if (caller.random.one_in(4)) window.repeat = Repetition::kHourly;
  std::string hosts = window.all_hosts ? "all hosts" : window.hosts[0];
  if (!window.all_hosts && length_s % 3 == 0) {
    window.hosts.clear();
    window.host_count = 1;
    hosts = "any host";
  }
  return {control, absl::StrCat("reserve ", hosts, " for ", window.users[0], ", ", length_s,
                                " s, repeat ", name_of(window.repeat))};
}

AdminRequest plan_reboots(Caller& caller) {
  HostControl control;
  control.all = caller.random.one_in(3);
  if (!control.all) control.name = some_host(caller);
  const std::string hosts = control.all ? "all hosts" : control.name;
  control.action = caller.random.one_in(4) ? HostAction::kCancelReboot : HostAction::kReboot;
  if (control.action != HostAction::kReboot) return {control, "cancel the reboot of " + hosts};
  control.at_once = reboots_at_once(caller.scene.setup);
  control.timeout_s = static_cast<uint32_t>(caller.random.between(3, 30));
  control.keep_scheduling = caller.random.one_in(2);
  control.after = static_cast<AfterReboot>(caller.random.below(3));
  return {control, absl::StrCat("reboot ", hosts, " within ", control.timeout_s, " s")};
}

AdminRequest control_host(Caller& caller) {
  // An administrator declares a host dead only if it is off, and will stay off for a while.
  const uint64_t later = caller.scene.world.now() + uint64_t{3} * kCommandDeadlineMs * kMs;
  const std::vector<const Trouble*> off = caller.scene.troubles.find(Trouble::kPowerOff, "", later);
  const auto stays_off = [](const Trouble* trouble) { return !trouble->ends_with_record; };
  if (const auto dead = std::find_if(off.begin(), off.end(), stays_off); dead != off.end()) {
    const std::string name = (*dead)->host;
    const bool fenced = caller.random.one_in(2) || awaits_adoption(caller.scene, name);
    return {HostControl{fenced ? HostAction::kFenced : HostAction::kRemoveLost, name, ""},
            absl::StrCat(fenced ? "declare fenced: " : "remove as lost: ", name)};
  }
  if (caller.random.one_in(2)) return plan_reboots(caller);
  constexpr std::pair<HostAction, const char*> kChoices[] = {{HostAction::kDrain, "drain "},
                                                             {HostAction::kResume, "undrain "},
                                                             {HostAction::kRemove, "remove "}};
  const auto& choice = one_of(caller.random, kChoices);
  const std::string name = some_host(caller);
  const bool must_stay = choice.first == HostAction::kRemove && awaits_adoption(caller.scene, name);
  const auto [action, verb] = must_stay ? kChoices[0] : choice;
  HostControl control{action, name, "maintenance"};
  if (action == HostAction::kDrain) control.seen_index = seen_index(caller);
  return {control, verb + name};
}

AdminRequest toggle_block(Caller& caller) {
  const std::vector<std::string>& blocked = caller.scene.state.access().blocked_users;
  AccessPolicy policy;
  policy.blocked_users = {blocked.empty() ? one_of(caller.random, kJobOwners) : blocked.front()};
  const std::string text = (blocked.empty() ? "block " : "unblock ") + policy.blocked_users[0];
  ConfigChange change;
  (blocked.empty() ? change.put : change.remove).access = std::move(policy);
  return {change, text};
}

AdminRequest change_limits(Caller& caller) {
  LimitControl control;
  control.user = one_of(caller.random, kJobOwners);
  control.limits.jobs = caller.random.between(2, 12);
  control.mask = 1;
  return {control, absl::StrCat("limit ", control.user, " to ", control.limits.jobs, " jobs")};
}

// There are few keys, so some requests repeat a correction or conflict with one.
AdminRequest correct_usage(Caller& caller) {
  Random& random = caller.random;
  LedgerCorrection correction;
  if (caller.scene.setup.has(Feature::kAccounts)) correction.account = kAccount;
  correction.user = one_of(random, kJobOwners);
  correction.queue = some_queue(caller);
  const int64_t seconds = int64_t{few(random, 6)} * (random.one_in(3) ? 1 : -1);
  correction.changes = {{"cpu", seconds}};
  correction.reason = "simulated";
  if (random.one_in(2)) correction.key = absl::StrCat("key", few(random, 2));
  return {correction, absl::StrCat("correct the usage of ", correction.user, " in queue ",
                                   correction.queue, " by ", seconds, " CPU seconds")};
}

AdminRequest apply_configuration(Caller& caller) {
  const Queue& now = caller.scene.state.queues().at(some_queue(caller));
  ConfigChange change;
  change.put.queues = {now};
  change.put.queues[0].max_running = few(caller.random, 3);
  change.put.licenses = {{kLicenseName, few(caller.random, 3)}};
  if (caller.scene.setup.has(Feature::kRacks))
    change.put.topology = make_topology(caller.scene.setup, caller.random.next());
  if (caller.random.one_in(2))
    change.put.host_weights.push_back({some_host(caller), few(caller.random, 3)});
  if (change.put.licenses[0].total == 1) {
    Scheduling settings = default_scheduling();
    settings.overdue_after_s += change.put.queues[0].max_running;
    change.put.scheduling = std::move(settings);
  }
  change.check_only = caller.random.one_in(5);
  if (caller.random.below(12) % 3 != 0)
    change.put.slurm_release = change.put.queues[0].max_running % 2 == 0 ? "24.11" : "25.11";
  return {change,
          absl::StrCat(change.check_only ? "check" : "apply", " a configuration with queue ",
                       now.name, " at max-running=", change.put.queues[0].max_running)};
}

std::string maintain(Caller& caller) {
  xcecli_ctx_t context = caller.client.context();
  if (caller.random.one_in(2)) {
    if (caller.may_have_role()) caller.scene.troubles.begin(Trouble::kControllers, "", kSecond);
    MemberControl transfer;
    transfer.action = MemberControl::kTransfer;
    return with_outcome("transfer the primary role", client::change_members(context, transfer));
  }
  BackupPart part;
  int status = client::backup(context, {}, &part);
  if (status >= 0) status = client::backup(context, {part.id, 0}, &part);
  return with_outcome("take a backup", status);
}

AdminRequest choose(Caller& caller, EventKind kind) {
  switch (kind) {
    case EventKind::kQueueState: return change_queue_state(caller);
    case EventKind::kQueueSettings: return change_queue_settings(caller);
    case EventKind::kAccount: return change_account(caller);
    case EventKind::kReservation: return change_reservation(caller);
    case EventKind::kHostControl: return control_host(caller);
    case EventKind::kLimits:
      return caller.random.one_in(3) ? toggle_block(caller) : change_limits(caller);
    case EventKind::kCorrection: return correct_usage(caller);
    default: return apply_configuration(caller);
  }
}

void put_policies(Caller& caller) {
  caller.write(put_license(kLicenses));
  if (caller.scene.setup.has(Feature::kRacks)) {
    PolicyControl topology;
    topology.policy.kind = PolicyKind::kTopology;
    topology.policy.topology = make_topology(caller.scene.setup, 0);
    caller.write(topology);
  }
  if (!caller.scene.setup.has(Feature::kAccounts)) return;
  PolicyControl slow = put_qos(), fast = put_qos();
  slow.with_preemption = fast.with_preemption = true;
  slow.policy.qos.name = kSlowQos;
  slow.policy.qos.min_run_s = kSlowQosMinRunS;
  fast.policy.qos.preempts = {kSlowQos};
  for (const PolicyControl& control : {slow, fast, put_association(""), put_guarantee(2)})
    caller.write(control);
  for (const char* const user : kJobOwners) {
    PolicyControl member = put_association(user);
    caller.write(member);
    member.policy.association.account = kGuaranteedAccount;
    caller.write(member);
  }
}

}  // namespace

std::string send_admin_request(Caller& caller, EventKind kind) {
  if (kind == EventKind::kMaintenance) return maintain(caller);
  if (caller.scene.state.queues().size() < std::size(kQueueNames)) return "";  // not set up yet
  if (needs_pools(kind)) return send_pool_request(caller, kind);
  const AdminRequest request = choose(caller, kind);
  const int status = caller.write(request.op);
  if (status >= 0 && !caller.may_have_role())
    caller.scene.findings.broken(Rule::kPermission, caller.client.who().user, " could ",
                                 request.text);
  if (const auto use = kind == EventKind::kReservation ? use_reservation(caller) : std::nullopt)
    return with_outcome(request.text, status) + "; " +
           with_outcome(use->text, caller.write(use->op));
  return with_outcome(request.text, status);
}

void set_up_site(Caller& caller) {
  QueueControl low = about_queue(QueueAction::kCreate, "low");
  low.queue.priority = -10;
  low.queue.preemptible = true;
  low.queue.idle_gpu_warn_s = kIdleGpuWarnS;
  low.queue.idle_gpu_end_s = kIdleGpuEndS;
  caller.write(low);
  if (caller.scene.setup.has(Feature::kGrace)) {
    QueueControl notice = about_queue(QueueAction::kUpdate, "low");
    notice.queue.preempt_notice_s = kPreemptNoticeS;
    notice.mask = bit_of(QueueChange::preempt_notice_s);
    caller.write(notice);
  }
  QueueControl high = about_queue(QueueAction::kCreate, "high");
  high.queue.priority = 10;
  caller.write(high);
  QueueControl usual = about_queue(QueueAction::kUpdate, "default");
  usual.queue.idle_gpu_end_s = kIdleGpuEndS;
  usual.mask = bit_of(QueueChange::idle_gpu_end_s);
  caller.write(usual);
  put_policies(caller);
  define_pools(caller);
  if (caller.scene.setup.has_roles) set_up_roles(caller);
}

void lift_restrictions(Caller& caller) {
  AccessPolicy everybody;
  everybody.blocked_users.assign(std::begin(kJobOwners), std::end(kJobOwners));
  ConfigChange unblock;
  unblock.remove.access = std::move(everybody);
  caller.write(unblock);
  for (const char* const name : kQueueNames) {
    QueueControl unlimited = about_queue(QueueAction::kUpdate, name);
    unlimited.mask = kQueueLimits;
    caller.write(unlimited);
    caller.write(about_queue(QueueAction::kOpen, name));
    caller.write(about_queue(QueueAction::kStart, name));
  }
  put_policies(caller);
  ReservationControl none{ReservationAction::kRemove, {}};
  none.reservation.name = kReservationName;
  caller.write(none);
  for (const char* const user : kJobOwners) caller.write(LimitControl{user, {}, 0});
}

}  // namespace xce::sim
