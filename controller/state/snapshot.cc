#include "controller/state/snapshot.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/state/operations/jobs/admission/racks.h"
#include "controller/state/operations/site/capacity.h"
#include "controller/state/operations/site/charges.h"
#include "controller/state/operations/site/host_charges.h"
#include "controller/state/state_impl.h"
#include "model/types/pauses.h"

namespace xce::state {

void State::save(StateSink& sink) const {
  const Tables& tables = impl_->tables;
  SavedTotals totals;
  totals.version = tables.version;
  totals.applied = tables.applied;
  totals.now_ms = tables.now_ms;
  totals.served_ms = tables.served_ms;
  totals.next_job = tables.jobs.next_id();
  totals.finished = tables.jobs.finished();
  totals.session_floor = tables.sessions.floor();
  totals.scheduler = tables.scheduler;
  totals.lineage = tables.lineage;
  totals.meanings = tables.meanings;
  totals.slurm_release = tables.slurm_release;
  totals.cluster_name = tables.cluster_name;
  totals.to_notify.assign(tables.jobs.to_notify().begin(), tables.jobs.to_notify().end());
  totals.host_weights = tables.host_weights.lists();
  totals.ledger = tables.ledger.head();
  totals.books = tables.books.head();
  totals.periods_deleted_until_ms = tables.host_history.deleted_until_ms();
  totals.last_backup_ms = tables.last_backup_ms;
  sink.totals(totals);
  for (const auto& [name, queue] : tables.queues) sink.queue(queue);
  for (const auto& [name, reservation] : tables.reservations) sink.reservation(reservation);
  for (const auto& [key, policy] : tables.policies.all()) sink.policy(policy);
  if (!tables.access.empty()) sink.access(tables.access);
  for (const auto& [key, token] : tables.tokens) sink.token(token);
  for (const auto& [serial, record] : tables.certificates) sink.certificate(record);
  for (const auto& [label, service] : tables.services) sink.service(service);
  const LimitTable& limits = tables.limits;
  sink.limit({"", limits.each(), kAllLimits});
  sink.limit({kAllUsers, limits.all(), kAllLimits});
  for (const auto& [user, own] : limits.own()) sink.limit({user, own.limits, own.mask});
  for (const auto& [name, record] : tables.jobs.users()) sink.user(record.user);
  for (const auto& [name, host] : tables.hosts.all())
    sink.host(host, tables.hosts.has_shrunk(name), tables.hosts.exclusive_holder(name));
  for (const auto& [name, seq] : tables.hosts.removed_outboxes()) sink.outbox(name, seq);
  for (const auto& [name, instance] : tables.removed_workers) sink.removed_worker(name, instance);
  for (const auto& [key, line] : tables.ledger.lines()) sink.ledger_line(key, line);
  for (const auto& [id, meter] : tables.ledger.meters()) sink.meter(id, meter);
  for (const auto& [key, tally] : tables.books.tallies()) sink.tally(key, tally);
  for (const auto& [name, periods] : tables.host_history.all()) sink.host_periods(periods);
  SavedStep step;
  for (const auto& [id, job] : tables.jobs.all()) {
    const StepRecord* const record =
        job == nullptr || is_row_of_step(*job) ? tables.jobs.step_with(id) : nullptr;
    const Job* const common = record != nullptr ? &record->common() : nullptr;
    if (step.common != common && step.common != nullptr) sink.step(std::exchange(step, {}));
    step.common = common;
    if (record != nullptr)
      step.hosts.emplace_back(id, record->status(id));
    else
      sink.job(*job, tables.requeue_wanted.count(id) != 0);
  }
  if (step.common != nullptr) sink.step(step);
  for (const auto& [client, session] : tables.sessions.all())
    sink.session({client, std::string(session.owner->name), session.owner->floor,
                  session.session_start_index, session.used_ms, session.lowest, &session.results});
  for (const auto& [user, keys] : tables.keys.all())
    keys.for_each([&, &user = user](const Hash128& key, const SubmitKeys::Made& made) {
      sink.key({user, key, made.job, made.count, made.kept, made.body_hash});
    });
  for (const auto& [user, orphans] : tables.keys.orphans())
    for (const auto& orphan : orphans) sink.orphan(orphan);
}

void State::swap(State& other) { impl_.swap(other.impl_); }

StateBuilder::StateBuilder() : state_(std::make_unique<State>()) {
  state_->impl_->tables.queues.clear();
}
StateBuilder::~StateBuilder() = default;

void StateBuilder::fault(std::string what) {
  if (fault_.empty()) fault_ = std::move(what);
}

void StateBuilder::totals(const SavedTotals& totals) {
  Tables& tables = state_->impl_->tables;
  has_totals_ = true;
  tables.version = totals.version;
  if (tables.version == kVersion01) tables.use_rules_of_0_1();
  if (tables.follows(rule::kWordingIsFree)) tables.sessions.use_fixed_message_size();
  tables.applied = totals.applied;
  tables.now_ms = totals.now_ms;
  tables.served_ms = totals.served_ms;
  tables.scheduler = totals.scheduler;
  tables.lineage = totals.lineage;
  // Totals that were salvaged may lack the setting.
  if (tables.follows(rule::kCompatibility) && !tables.follows(rule::kOneBehavior))
    tables.meanings = totals.meanings.at(totals.version);
  if (!tables.follows(rule::kBaseRelease))
    tables.meanings.base = tables.meanings.earlier_base = BaseRelease::kUnset;
  tables.slurm_release = totals.slurm_release;
  tables.cluster_name = totals.cluster_name;
  tables.host_weights.change(totals.host_weights);
  tables.ledger.restore(totals.ledger);
  tables.books.restore(totals.books);
  tables.host_history.restore(totals.periods_deleted_until_ms);
  tables.last_backup_ms = totals.last_backup_ms;
  tables.jobs.restore_counts(totals.next_job, totals.finished);
  tables.jobs.to_notify().insert(totals.to_notify.begin(), totals.to_notify.end());
  tables.sessions.restore_floor(totals.session_floor);
}

void StateBuilder::queue(const Queue& queue) {
  Queue& kept = state_->impl_->tables.queues[queue.name];
  kept = queue;
  kept.pending = kept.running = 0;  // counted anew from the jobs
}

void StateBuilder::reservation(const Reservation& reservation) {
  state_->impl_->tables.reservations[reservation.name] = reservation;
}

void StateBuilder::policy(const Policy& policy) { state_->impl_->tables.policies.put(policy); }

void StateBuilder::ledger_line(const LedgerKey& key, const LedgerLine& line) {
  if (!state_->impl_->tables.ledger.restore(key, line))
    fault(absl::StrCat("the recorded usage of user ", key.user, " is malformed"));
}

void StateBuilder::meter(JobId id, const LedgerMeter& meter) {
  if (!state_->impl_->tables.ledger.restore(id, meter))
    fault(absl::StrCat("the recorded usage of job ", id, " is malformed"));
}

void StateBuilder::tally(const TallyKey& key, const Tally& tally) {
  if (!state_->impl_->tables.books.restore(key, tally))
    fault("a record of capacity, efficiency or losses is malformed");
}

void StateBuilder::host_periods(const std::vector<HostPeriod>& of_one_host) {
  if (!state_->impl_->tables.host_history.restore(of_one_host))
    fault("the history of a host is malformed");
}

void StateBuilder::repair_ledger() {
  repair_capacity(state_->impl_->tables);
  repair_charges(state_->impl_->tables);
  repair_host_meters(state_->impl_->tables);
}

void StateBuilder::limit(const LimitControl& limit) { state_->impl_->tables.limits.set(limit); }

void StateBuilder::access(const AccessPolicy& policy) { state_->impl_->tables.access = policy; }

void StateBuilder::token(const ApiToken& token) {
  state_->impl_->tables.tokens[{token.user, token.id}] = token;
}

void StateBuilder::certificate(const CertificateRecord& record) {
  state_->impl_->tables.certificates[record.serial] = record;
}

void StateBuilder::service(const StoredService& service) {
  state_->impl_->tables.services[service.record.label] = service;
}

void StateBuilder::user(const User& user) { state_->impl_->tables.jobs.restore_user(user); }

void StateBuilder::host(const Host& host, bool shrunk, JobId holder) {
  Tables& tables = state_->impl_->tables;
  tables.hosts.restore(host, shrunk, holder);
  for (const UnfencedRun& run : host.unfenced) tables.unfenced.add(run);
}

void StateBuilder::removed_worker(const std::string& host, uint64_t instance) {
  state_->impl_->tables.removed_workers[host] = instance;
}

void StateBuilder::outbox(const std::string& host, uint64_t seq) {
  state_->impl_->tables.hosts.restore_outbox(host, seq);
}

void StateBuilder::job(const Job& job, bool requeue_wanted) { take_job(job, requeue_wanted); }

void StateBuilder::take_job(Job job, bool requeue_wanted) {
  Tables& tables = state_->impl_->tables;
  const JobId id = job.id;
  if (job.spec.body == nullptr) return fault(absl::StrCat("job ", id, " has no script or command"));
  if (requeue_wanted) tables.requeue_wanted.insert(id);
  if (is_waiting(job.state)) job.reason = tables.interner.share(std::move(job.reason));
  if (job.awaits_earlier_run && job.attempts->predecessor != 0)
    tables.successors.insert({job.attempts->predecessor, id});
  if (job.spec.step && !is_ended(job.state)) {
    const Job* const owner = tables.jobs.find(job.spec.step->job);
    if (owner != nullptr && !has_hosts(owner->state)) tables.ended_with_steps.insert(owner->id);
  }
  if (has_hosts(job.state) && !job.spec.step) {  // what a step has is its job's
    for (const Alloc& alloc : job.allocs) tables.hosts.restore_indices(alloc);
    for (size_t place = 0; place < job.allocs.size(); ++place)
      if (lent_cpus(job, place) != 0) tables.hosts.restore_lender(job.allocs[place].host, id);
    hold_racks(tables, job);
    tables.policies.use_licenses(job.spec, 1);
  }
  if (job.tasks > 1 && uint64_t{job.indices_at} + job.tasks > job.indices.get().size())
    return fault(absl::StrCat("job ", id, " lacks indices"));
  if (!tables.jobs.restore(std::move(job)))
    fault(absl::StrCat("job ", id, " is stored out of order"));
}

void StateBuilder::session(const SavedSession& session) {
  Sessions::Session kept;
  kept.session_start_index = session.session_start_index;
  kept.used_ms = session.used_ms;
  kept.lowest = session.lowest;
  if (session.results != nullptr) kept.results = *session.results;
  Tables& tables = state_->impl_->tables;
  tables.sessions.restore(session.client,
                          tables.version == kVersion01 ? kSessionOwner01 : session.owner,
                          session.owners_floor, std::move(kept));
}

void StateBuilder::key(const SavedKey& key) {
  state_->impl_->tables.keys.restore(key.user, key.key,
                                     {key.job, key.count, key.kept, key.body_hash});
}

void StateBuilder::orphan(const SubmitKeys::Orphan& orphan) {
  state_->impl_->tables.keys.restore_orphan(orphan);
}

absl::StatusOr<std::unique_ptr<State>> StateBuilder::finish() {
  if (!has_totals_) fault("the record of totals is missing");
  if (!fault_.empty()) return absl::DataLossError(fault_);
  JobTable& jobs = state_->impl_->tables.jobs;  // of a salvaged snapshot some may be missing
  absl::erase_if(jobs.to_notify(), [&jobs](JobId id) { return jobs.all().count(id) == 0; });
  if (state_->impl_->tables.follows(rule::kStepRecords)) jobs.close_steps();
  return std::move(state_);
}

}  // namespace xce::state
