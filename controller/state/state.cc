#include "controller/state/state.h"

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <utility>

#include "common/base/check.h"
#include "common/base/utf8.h"
#include "controller/state/compat/rules.h"
#include "controller/state/operations/commands/clock_steps.h"
#include "controller/state/operations/commands/control.h"
#include "controller/state/operations/commands/hosts.h"
#include "controller/state/operations/commands/instances.h"
#include "controller/state/operations/commands/origin.h"
#include "controller/state/operations/commands/reboots.h"
#include "controller/state/operations/commands/reports.h"
#include "controller/state/operations/commands/scheduler.h"
#include "controller/state/operations/commands/submit.h"
#include "controller/state/operations/jobs/admission/deadlines.h"
#include "controller/state/operations/jobs/admission/former_members.h"
#include "controller/state/operations/jobs/admission/holds.h"
#include "controller/state/operations/jobs/admission/queue_time.h"
#include "controller/state/operations/jobs/attempts/after_end.h"
#include "controller/state/operations/jobs/attempts/assumed_ends.h"
#include "controller/state/operations/jobs/attempts/attempts.h"
#include "controller/state/operations/jobs/attempts/failing_hosts.h"
#include "controller/state/operations/jobs/attempts/reservation_ends.h"
#include "controller/state/operations/jobs/attempts/unfenced.h"
#include "controller/state/operations/jobs/steps/steps.h"
#include "controller/state/operations/services/replicas.h"
#include "controller/state/operations/services/service_commands.h"
#include "controller/state/operations/site/capacity.h"
#include "controller/state/operations/site/certificates.h"
#include "controller/state/operations/site/charges.h"
#include "controller/state/operations/site/config_change.h"
#include "controller/state/operations/site/corrections.h"
#include "controller/state/operations/site/counted_reservations.h"
#include "controller/state/operations/site/host_charges.h"
#include "controller/state/operations/site/limits.h"
#include "controller/state/operations/site/policies.h"
#include "controller/state/operations/site/queues.h"
#include "controller/state/operations/site/reservations.h"
#include "controller/state/operations/site/tokens.h"
#include "controller/state/queries/changes.h"
#include "controller/state/queries/check.h"
#include "controller/state/queries/config_read.h"
#include "controller/state/queries/listing.h"
#include "controller/state/state_impl.h"
#include "controller/state/tables/roles.h"
#include "controller/state/tables/tables.h"
#include "controller/state/upgrade_0_1.h"
#include "controller/state/upgrade_0_8.h"
#include "model/codes/site.h"

namespace xce::state {
namespace {

constexpr size_t kMaxMessageBytes = 500;
constexpr uint64_t kWorkPerCommand = 100'000;

void renew_work_budget(Tables& tables) {
  tables.work = tables.follows(rule::kBoundedWork) ? WorkBudget(kWorkPerCommand) : WorkBudget();
}

Result join(ApplyContext& context, const Command& command, const Join& join) {
  const Identity& who = command.who;
  if (who.role != join.role)
    return refuse(code::kCannotJoinInOtherRole(name_of(who.role), name_of(join.role)));
  if (join.role == Role::kWorker) {
    if (who.name != join.host.name)
      return refuse(code::kCannotJoinAsOtherHost(who.name, join.host.name));
    return join_host(context, join);
  }
  if (join.role == Role::kScheduler) return join_scheduler(context, command);
  Result result;
  result.revision = context.index;
  return result;
}

Result tick(ApplyContext& context, const Command& command) {
  if (command.who.role != Role::kController) return refuse(code::kTickDenied());
  context.tables.sessions.expire(context.tables.served_ms);
  context.tables.keys.expire(context.tables.served_ms);
  stop_jobs_of_ended_reservations(context);
  end_reservations(context);
  end_overdue_jobs(context);
  fence_returned_hosts(context);
  end_launch_drains(context);
  replace_reserved_hosts(context);
  wake_services(context);
  context.check_reboots = true;
  return {};
}

struct Operate {
  ApplyContext& context;
  const Command& command;

  Result operator()(std::monostate) { return {}; }
  Result operator()(const Join& op) { return join(context, command, op); }
  Result operator()(const JobSpec& op) {
    return (op.options->defines_service ? define_service : submit)(context, command, op);
  }
  Result operator()(const JobControl& op) { return control_jobs(context, command, op); }
  Result operator()(const QueueControl& op) { return control_queue(context, command, op); }
  Result operator()(const HostControl& op) { return control_host(context, command, op); }
  Result operator()(const Dispatches& op) { return dispatch(context, command, op); }
  Result operator()(const PendReasons& op) { return set_pend_reasons(context, command, op); }
  Result operator()(const Notify& op) { return notify(context, command, op); }
  Result operator()(const UpdateResvals& op) { return update_resvals(context, command, op); }
  Result operator()(const Tick&) { return tick(context, command); }
  Result operator()(const HostLost& op) { return lose_host(context, command, op); }
  Result operator()(const ReservationControl& op) {
    return control_reservation(context, command, op);
  }
  Result operator()(const PolicyControl& op) { return control_policy(context, command, op); }
  Result operator()(const LimitControl& op) { return control_limits(context, command, op); }
  Result operator()(const ConfigChange& op) { return change_config(context, command, op); }
  Result operator()(const PoolControl& op) { return control_pools(context, command, op); }
  Result operator()(const LedgerCorrection& op) { return correct_ledger(context, command, op); }
  Result operator()(const TokenControl& op) { return control_tokens(context, command, op); }
  Result operator()(const ServiceControl& op) { return control_service(context, command, op); }
  Result operator()(const CertificateControl& op) {
    return record_certificates(context, command, op);
  }
};

Result operate_as(ApplyContext& context, const Command& command) {
  if (const CodedText why = refusal_if_blocked(context.tables.access, command.who); !why.empty()) {
    const auto* const spec = std::get_if<JobSpec>(&command.op);
    if (spec == nullptr) return refuse(why);
    return repeated_submission(context.tables, command.who, *spec).value_or(refuse(why));
  }
  if (Result stale = check_origin(context.tables, command); stale.status) {
    note_refused_write(context.tables, command.origin_job, command.origin_attempt);
    return stale;
  }
  renew_work_budget(context.tables);
  Result result = std::visit(Operate{context, command}, command.op);
  settle_fenced_jobs(context);
  settle_attempts(context);
  end_waits(context);
  if (std::holds_alternative<PolicyControl>(command.op) ||
      std::holds_alternative<ConfigChange>(command.op))
    hold_jobs_of_former_members(context);
  if (const auto* const change = std::get_if<ConfigChange>(&command.op)) {
    hold_jobs_of_blocked_users(context, change->put.access->blocked_users);
    update_reasons_of_unblocked_users(context, change->remove.access->blocked_users);
  }
  return result;
}

// The role may have been withdrawn since the primary accepted the command.
Result operate(ApplyContext& context, const Command& command) {
  if (!command.who.with_roles) return operate_as(context, command);
  Command with_role = command;
  with_role.who.site_role = role_of(context.tables, command.who);
  return operate_as(context, with_role);
}

// Call before the command's result is added to `applied`.
Result operate_and_note(ApplyContext& context, const Command& command, Applied* applied) {
  std::optional<CommandChanges> changes = note_old_values(context.tables, command);
  Result result = operate(context, command);
  const bool denied_a_job = std::exchange(context.denied_a_job, false);
  if (!changes) return result;
  note_new_values(context.tables, command, result, &*changes);
  changes->denied_a_job = denied_a_job;
  if (applied->changes == nullptr) applied->changes = std::make_shared<Changes>();
  applied->changes->of_command.emplace(applied->results.size(), *std::move(changes));
  return result;
}

// What a message repeats of a request may be of any length; the answer is kept and sent.
void shorten(CodedText& message) {
  const std::string& text = message.text();
  if (text.size() <= kMaxMessageBytes) return;
  message = message.with_text(utf8::cut(text, kMaxMessageBytes) + "...");
}

void add_filter_message(const Command& command, Result* result) {
  if (command.filter_message.empty() || result->status != 0) return;
  CodedText& message = result->message;
  message = message.text().empty()
                ? code::kFilterMessage(command.filter_message)
                : message.with_text(command.filter_message + "\n" + message.text());
}

// The jobs that ended first leave for the history.
std::vector<Job> depart(ApplyContext& context) {
  JobTable& jobs = context.tables.jobs;
  const auto above = [](size_t has, size_t most) { return has > most ? has - most : 0; };
  const size_t bytes = jobs.ended_bytes();
  const size_t most = max_ended_jobs(context.tables.version);
  const size_t max_jobs = std::max(kMaxDepartures, above(jobs.ended().size(), most) / 8);
  constexpr size_t kAny = std::numeric_limits<size_t>::max();
  const bool by_bytes = context.tables.follows(rule::kArchiveBySize);
  const size_t most_bytes = by_bytes ? kMaxEndedBytes : kAny;
  const size_t max_bytes =
      by_bytes ? std::max(kMaxDepartureBytes, above(bytes, kMaxEndedBytes) / 8) : kAny;
  std::vector<Job> departed;
  std::pair<Index, JobId> passed;  // the last one that stays for its notification
  size_t staying = 0;
  while ((jobs.ended().size() > most || jobs.ended_bytes() > most_bytes) &&
         departed.size() < max_jobs && bytes - jobs.ended_bytes() < max_bytes) {
    const auto oldest = staying == 0 ? jobs.ended().begin() : jobs.ended().upper_bound(passed);
    if (oldest == jobs.ended().end()) break;
    const JobId id = oldest->second;
    if (staying < kMaxKeptToNotify && jobs.ended_bytes() <= 2 * kMaxEndedBytes &&
        jobs.to_notify().contains(id)) {
      passed = *oldest;
      ++staying;
      continue;
    }
    departed.push_back(jobs.remove(id));
    const Job& job = departed.back();
    context.tables.books.take_assumed_loss(id);
    context.tables.keys.job_removed(job.spec, job.tasks, context.tables.served_ms);
    context.jobs.erase(id);
    context.jobs_removed[id] = job.tasks;
    context.count_progress();
  }
  return departed;
}

template <typename Visit>
void each_changed_record(const ApplyContext& context, const Visit& visit) {
  constexpr int kNearby = 4;  // walking past so few records is cheaper than a search
  const auto& records = context.tables.jobs.all();
  auto record = records.end();
  for (const JobId id : context.jobs) {
    for (int i = 0; i < kNearby && record != records.end() && record->first < id; ++i) ++record;
    if (record == records.end() || record->first != id) record = records.find(id);
    visit(*record);
  }
}

std::vector<Event> events_of(ApplyContext& context) {
  const Tables& tables = context.tables;
  std::vector<Event> events;
  events.reserve(context.jobs_removed.size() + context.jobs.size() + context.hosts.size() +
                 context.policies.size() + context.policies_removed.size() +
                 context.outboxes.size());
  for (const auto& [id, tasks] : context.jobs_removed) events.push_back(JobRemoved{id, tasks});
  for (const std::string& name : context.hosts_removed) {
    if (!tables.hosts.find(name)) events.push_back(HostRemoved{name});
  }
  for (const std::string& name : context.queues_removed) {
    if (!tables.queues.count(name)) events.push_back(QueueRemoved{name});
  }
  for (const std::string& name : context.reservations_removed) {
    if (!tables.reservations.count(name)) events.push_back(ReservationRemoved{name});
  }
  for (const auto& [key, policy] : context.policies_removed) {
    if (tables.policies.find(key) == nullptr) events.push_back(PolicyRemoved{policy});
    context.count_progress();
  }
  for (const std::string& key : context.policies) {
    if (const Policy* const policy = tables.policies.find(key)) events.push_back(*policy);
    context.count_progress();
  }
  for (const std::string& name : context.reservations) {
    const auto it = tables.reservations.find(name);
    if (it != tables.reservations.end()) events.push_back(it->second);
  }
  for (const std::string& name : context.queues) {
    const auto it = tables.queues.find(name);
    if (it != tables.queues.end()) events.push_back(it->second);
  }
  for (const std::string& name : context.hosts) {
    if (const Host* host = tables.hosts.find(name)) events.push_back(*host);
    context.count_progress();
  }
  each_changed_record(context, [&](const auto& record) {
    events.push_back(tables.jobs.row(record));
    context.count_progress();
  });
  if (context.scheduler_changed) {
    events.push_back(SchedulerChanged{tables.scheduler.epoch, tables.scheduler.name});
  }
  for (const auto& [host, seq] : context.outboxes) events.push_back(OutboxApplied{host, seq});
  return events;
}

// Freeing a large set at once would take as long as many slices of an entry.
template <typename Set>
void clear_gradually(const Tables& tables, Set& set) {
  for (auto it = set.begin(); it != set.end(); it = set.erase(it)) tables.count_progress();
}

// Keeps the result for a repetition, within what its user may have.
void remember(Tables& tables, const Command& command, const Result& result) {
  const size_t most =
      is_privileged(command.who) ? 0 : tables.limits.of(owner_of(command.who)).sessions;
  tables.sessions.record(command, result, most, tables.limits.all().sessions);
}

// Converts what is stored, for the rules that begin with the entry's version. Returns what to log.
std::vector<std::string> begin_rules(ApplyContext& context, const Entry& entry) {
  Tables& tables = context.tables;
  const auto begins = [&](const Rule& rule) {
    return !tables.follows(rule) && rule.holds_at(entry.version);
  };
  if (begins(rule::kHoldFlags)) convert_holds_of_04(context);
  if (begins(rule::kWordingIsFree)) tables.sessions.use_fixed_message_size();
  if (begins(rule::kAdminTimeLimit)) keep_time_limits_of_04(context);
  if (begins(rule::kLedger)) begin_ledger(context);
  if (begins(rule::kPoolSpending)) meter_all_hosts(tables, context.now_ms);
  if (begins(rule::kCompatibility))
    tables.meanings.begin_compatibility(tables.version, entry.initial_compatibility);
  if (begins(rule::kBaseRelease)) {
    const bool is_first_choice = begins(rule::kCompatibility);  // a cluster of 0.6 has made it
    tables.meanings.begin_base(tables.version,
                               is_first_choice ? entry.initial_base_release : BaseRelease::kUnset);
  }
  if (begins(rule::kPlacedWeights))
    for (const auto& [name, queue] : tables.queues) record_placed_weights(context, queue);
  if (begins(rule::kOneBehavior)) return upgrade_to_0_8(context);
  return {};
}

}  // namespace

State::State() : impl_(std::make_unique<StateImpl>()) {
  Queue queue = first_queue();
  impl_->tables.queues.emplace(queue.name, queue);
}

State::~State() = default;

Applied State::apply(Index index, const Entry& entry, bool skip,
                     const std::function<void()>& on_progress) {
  return apply(index, entry, skip, /*with_events=*/true, on_progress);
}

Applied State::replay(Index index, const Entry& entry) {
  return apply(index, entry, /*skip=*/false, /*with_events=*/false, {});
}

Applied State::apply(Index index, const Entry& entry, bool skip, bool with_events,
                     const std::function<void()>& on_progress) {
  if (entry.version != kVersion01)
    upgrade_from_0_1(this);
  else if (impl_->tables.applied == 0)
    impl_->tables.use_rules_of_0_1();
  Tables& tables = impl_->tables;
  // Applying twice would do acknowledged work twice.
  if (index <= tables.applied) abort_because("a log entry was about to be applied twice");
  const bool is_first = std::exchange(tables.applied, index) == 0;
  if (entry.cluster_id != 0) tables.lineage.cluster_id = entry.cluster_id;
  const int64_t second_before = tables.now_ms / 1000;
  tables.on_progress = on_progress;
  tables.progress = 0;
  ApplyContext context{tables, index, tables.now_ms};
  follow_clock(context, entry);
  if (is_first && rule::kOneBehavior.holds_at(entry.version)) {
    // A new cluster starts at its own version. Older logs applied their first entry as 0.2.
    begin_rules(context, entry);
    tables.version = entry.version;
  }
  Applied applied;
  applied.results.reserve(entry.commands.size());
  for (const Command& command : entry.commands) {
    if (std::optional<Result> known = tables.sessions.admit(command, index, tables.served_ms)) {
      applied.repeated.push_back(applied.results.size());
      applied.results.push_back(std::move(*known));
      continue;
    }
    applied.results.push_back(skip ? refuse(code::kEntrySkipped())
                                   : operate_and_note(context, command, &applied));
    add_filter_message(command, &applied.results.back());
    shorten(applied.results.back().message);
    keep_to(tables.version, &applied.results.back());
    remember(tables, command, applied.results.back());
  }
  renew_work_budget(tables);
  follow_services(context);
  renew_work_budget(tables);
  hold_jobs_of_removed_reservations(context);
  start_waiting_steps(context);
  follow_ends(context);
  issue_reboots(context);
  follow_instances(context);
  if (!tables.follows(rule::kWhyCodes)) {
    each_changed_record(context, [&tables](const auto& record) {
      const auto& [id, job] = record;
      keep_to(tables.version, job != nullptr ? job : &tables.jobs.at(id));
    });
  }
  if (entry.version > tables.version) applied.migration = begin_rules(context, entry);
  tables.ledger.compact(ledger_time(tables.now_ms));
  if (rule::kBooks.holds_at(std::max(tables.version, entry.version))) record_capacity(context);
  if (entry.backup_taken) tables.last_backup_ms = tables.now_ms;
  applied.departed = depart(context);
  if (with_events) applied.events = events_of(context);
  applied.limits_changed = context.limits_changed;
  if (with_events && tables.version == own_version()) {
    impl_->digester.add_entry(context, applied.results, applied.events);
    if (tables.now_ms / 1000 != second_before) applied.digest = impl_->digester.take(tables);
  } else {
    impl_->digester.miss_entry();
  }
  if (tables.follows(rule::kStepRecords))
    tables.jobs.close_steps([&tables] { tables.count_progress(); });
  impl_->policy_hashes.update(context);
  clear_gradually(tables, context.jobs);
  clear_gradually(tables, context.policies_removed);
  tables.on_progress = nullptr;
  tables.version = std::max(tables.version, entry.version);  // from the next entry on
  return applied;
}

const Job* State::job(JobId id) const { return impl_->tables.jobs.find(id); }

JobId State::next_job() const { return impl_->tables.jobs.next_id(); }

State::JobPage State::jobs(const JobFilter& filter, size_t max_rows) const {
  return list_jobs(impl_->tables.jobs, filter, max_rows);
}

bool State::runs_on(const std::string& host, const std::string& user, uint32_t uid) const {
  const JobTable& jobs = impl_->tables.jobs;
  const IdSet& there = jobs.of_host(host);
  return std::any_of(there.rbegin(), there.rend(), [&](JobId id) {
    const Job& job = *jobs.find(id);
    return has_hosts(job.state) && job.spec.uid == uid && job.spec.user == user;
  });
}

std::vector<const Job*> State::work_on(const std::string& host) const {
  const JobTable& jobs = impl_->tables.jobs;
  std::vector<const Job*> found;
  for (const JobId id : jobs.of_host(host))
    if (const Job* const job = jobs.find(id); has_hosts(job->state)) found.push_back(job);
  return found;
}

std::vector<const Job*> State::monitored_jobs() const {
  const JobTable& jobs = impl_->tables.jobs;
  std::vector<const Job*> found;
  for (const JobId id : jobs.monitored()) found.push_back(jobs.find(id));
  return found;
}

const std::map<std::string, Host>& State::hosts() const { return impl_->tables.hosts.all(); }

const std::map<std::string, Queue>& State::queues() const { return impl_->tables.queues; }

const std::map<std::string, Reservation>& State::reservations() const {
  return impl_->tables.reservations;
}

const std::map<std::string, Policy>& State::policies() const {
  return impl_->tables.policies.all();
}

Result State::try_submit(const Identity& who, int64_t now_ms, Job* job) const {
  return state::try_submit(impl_->tables, who, now_ms, job);
}

Result State::preview(Command command, int64_t now_ms,
                      const std::function<void()>& on_progress, ChangePreview* out) const {
  Tables& tables = impl_->tables;
  ApplyContext context{tables, tables.applied, now_ms};
  renew_work_budget(tables);
  tables.on_progress = on_progress;
  if (command.who.with_roles) command.who.site_role = role_of(command.who);
  Result result = preview_control(context, command, std::get<JobControl>(command.op), out);
  tables.on_progress = nullptr;
  return result;
}

std::string State::default_account(const std::string& user) const {
  return impl_->tables.policies.default_account(user);
}

std::vector<User> State::users(const std::string& after, size_t most) const {
  const auto& all = impl_->tables.jobs.users();
  std::vector<User> users;
  for (auto it = after.empty() ? all.begin() : all.upper_bound(after);
       it != all.end() && users.size() < most; ++it)
    users.push_back(it->second.user);
  return users;
}

const User* State::user(const std::string& name) const {
  const auto& all = impl_->tables.jobs.users();
  const auto found = all.find(name);
  return found == all.end() ? nullptr : &found->second.user;
}

const AccessPolicy& State::access() const { return impl_->tables.access; }
bool State::has_roles() const { return state::has_roles(impl_->tables); }
bool State::has_roles_for_groups() const { return state::has_roles_for_groups(impl_->tables); }
SiteRole State::role_of(const Identity& who) const { return state::role_of(impl_->tables, who); }
bool State::may_control(const Identity& who, const JobSpec& job) const {
  return has_right_for(impl_->tables, who, authz::Right::kControlJobs, job);
}
Viewer State::viewer(const Identity& who) const { return viewer_of(impl_->tables, who); }
uint64_t State::rights_version() const {
  return impl_->tables.access_changes + impl_->tables.policies.association_changes();
}
const TokenTable& State::tokens() const { return impl_->tables.tokens; }
const ServiceTable& State::services() const { return impl_->tables.services; }
const CertificateTable& State::certificates() const { return impl_->tables.certificates; }

const LimitTable& State::limits() const { return impl_->tables.limits; }
std::vector<LimitUse> State::limit_use(const std::string& user) const {
  return list_limits(impl_->tables, user);
}

ConfigPage State::configuration(const std::string& after, std::string* next_after) const {
  return read_configuration(impl_->tables, &impl_->policy_hashes, after, next_after);
}

std::vector<WorkloadRow> State::workload(JobId after, JobId* next_after) const {
  return sum_workload(impl_->tables, after, next_after);
}

const Ledger& State::ledger() const { return impl_->tables.ledger; }
const Books& State::books() const { return impl_->tables.books; }
const HostHistory& State::host_history() const { return impl_->tables.host_history; }
int64_t State::last_backup_ms() const { return impl_->tables.last_backup_ms; }

State::Stats State::stats() const {
  const Tables& tables = impl_->tables;
  return {tables.jobs.waiting(),         tables.jobs.holding(),
          tables.jobs.finished(),        tables.sessions.size(),
          tables.jobs.tasks_of_states(), tables.jobs.by_latest_start().size()};
}

uint64_t State::job_bytes() const {
  return impl_->tables.jobs.live().all().bytes + impl_->tables.jobs.ended_bytes();
}

std::map<std::string, uint64_t> State::job_bytes_by_user() const {
  std::map<std::string, uint64_t> bytes = impl_->tables.jobs.ended_bytes_by_user();
  for (const auto& [user, use] : impl_->tables.jobs.live().users()) bytes[user] += use.bytes;
  return bytes;
}

const State::Scheduler& State::scheduler() const { return impl_->tables.scheduler; }
const Lineage& State::lineage() const { return impl_->tables.lineage; }
Meanings State::meanings() const { return impl_->tables.meanings.at(version()); }
const std::string& State::slurm_release() const { return impl_->tables.slurm_release; }
const std::string& State::cluster_name() const { return impl_->tables.cluster_name; }
int64_t State::now_ms() const { return impl_->tables.now_ms; }
Index State::applied() const { return impl_->tables.applied; }
ClusterVersion State::version() const {
  const Tables& tables = impl_->tables;
  return tables.applied == 0 && tables.version == kFirstVersion ? own_version() : tables.version;
}
uint64_t State::outbox_applied(const std::string& host) const {
  return impl_->tables.hosts.outbox_applied(host);
}
bool State::has_session_of_0_1(const ClientId& client) const {
  const auto& sessions = impl_->tables.sessions.all();
  const auto it = sessions.find(client);
  return it != sessions.end() && it->second.owner->name == kSessionOwner01;
}
bool State::has_sessions_of_0_1() const {
  static const auto* const owner = new std::string(kSessionOwner01);
  return impl_->tables.sessions.owners().count(*owner) != 0;
}
std::vector<std::string> State::check_invariants() const { return find_faults(impl_->tables); }

}  // namespace xce::state
