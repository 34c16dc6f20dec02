#include "e2e/sim/planning/site_cluster.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/base/check.h"
#include "common/base/json_parse.h"
#include "controller/service/reads/dry_runs.h"
#include "controller/state/compat/rules.h"
#include "e2e/sim/planning/pool_checks.h"
#include "e2e/sim/planning/site_text.h"
#include "model/configuration/pool_rules.h"
#include "model/json/trial_job.h"
#include "scheduler/pipeline/job_questions.h"
#include "scheduler/policy/claims/claim_table.h"
#include "scheduler/policy/explain/estimate.h"
#include "scheduler/policy/explain/reasons.h"
#include "scheduler/policy/order/order.h"
#include "scheduler/pools/planner.h"

namespace xce::planning {
namespace {

std::string trace_line(const Job& job) {
  const auto host = [](std::string* out, const Alloc& alloc) { out->append(alloc.host); };
  return absl::StrCat("job ", job.id, job.tasks > 1 ? absl::StrCat("+", job.tasks - 1) : "", " ",
                      name_of(job.state), " ", job.spec.queue, " ",
                      absl::StrJoin(job.allocs, ",", host), " ", job.reason.text());
}

Places places_of(const sched::View& view, const sched::ClaimTable& claims) {
  static_assert(kNoTime == sched::kNever);
  Places places;
  const auto add = [&](const sched::HostSlot& host) {
    for (const sched::HostClaim& each : claims.on(host)) {
      const sched::Claim& claim = *each.claim;
      const sched::Need& need = each.need;
      places.push_back({claim.job, view.name(claim.queue),
                        Alloc{host.name, need.cpus, need.memory_mb, need.gres}, need.exclusive,
                        claim.is_firm(), claim.from_ms, claim.is_firm() ? kNoTime : claim.due_ms,
                        claim.ends_ms, claim.victims});
    }
  };
  for (const auto& [name, host] : view.hosts().hosts()) add(host);
  add(view.hosts().licenses());
  return places;
}

}  // namespace

SiteCluster::SiteCluster(const Site* site, std::string* trace, Findings* findings)
    : site_(*site), trace_(trace), findings_(*findings) {
  constexpr sched::Backfill kModes[] = {sched::Backfill::kNone, sched::Backfill::kEasy,
                                        sched::Backfill::kShortest, sched::Backfill::kConservative};
  limits_.backfill = kModes[site_.order.backfill];
  Entry first;
  first.time_ms = now_ms_;
  first.version = own_version();
  state_.apply(++index_, first);
  apply(Role::kScheduler, "s", Join{Role::kScheduler});
  for (const HostAttrs& host : site_.hosts) join(host, "");
  ConfigChange weights;
  weights.put.host_weights = site_.weights;
  if (!site_.weights.empty()) XCE_CHECK(apply(Role::kUser, "", weights).status == 0);
  // A site whose settings were refused would test less than it seems to.
  for (const Queue& queue : site_.queues)
    XCE_CHECK(apply(Role::kUser, "", QueueControl{QueueAction::kCreate, queue}).status == 0);
  for (const Policy& policy : site_.policies)
    XCE_CHECK(apply(Role::kUser, "", PolicyControl{false, policy, true}).status == 0);
  for (const Reservation& reservation : site_.reservations) {
    const ReservationControl control{ReservationAction::kCreate, reservation};
    XCE_CHECK(apply(Role::kUser, "", control).status == 0);
  }
  restart_scheduler();
}

void SiteCluster::restart_scheduler(const ShareUsage& usage) {
  const SiteOrder& order = site_.order;
  sched::OrderSettings settings;
  settings.smallest_first = order.smallest_first;
  settings.overdue_after_s = order.overdue_after_s;
  settings.weights = {
      order.age_weight, order.size_weight, order.fair_share_weight, order.qos_weight, 0,
      order.max_age_s};
  shared_ = std::make_unique<sched::SharedView>();
  view_ = &shared_->view;
  view_->set_fair_share(order.fair_share ? order.half_life_ms : 0);
  view_->set_order(settings);
  view_->set_now(now_ms_);
  for (const auto& [name, queue] : state_.queues()) view_->put_queue(queue);
  for (const auto& [key, policy] : state_.policies()) view_->put_policy(policy);
  for (const auto& [name, reservation] : state_.reservations()) view_->put_reservation(reservation);
  std::vector<const Host*> hosts;
  for (const auto& [name, host] : state_.hosts()) hosts.push_back(&host);
  if (site_.reverses_hosts) absl::c_reverse(hosts);
  for (const Host* const host : hosts) view_->put_host(*host);
  for (JobId id = 1; id < state_.next_job(); ++id)
    if (const Job* const job = state_.job(id); job != nullptr && job->id == id)
      view_->put_job(*job);
  answer_tracker();
  LedgerPage ledger;
  ledger.now_ms = now_ms_;
  for (const auto& [member, seconds] : usage)
    ledger.rows.push_back({member.first,
                           member.second,
                           site_.queues.front().name,
                           {{"billing", static_cast<uint64_t>(seconds)}}});
  if (!usage.empty()) view_->usage().put_ledger(ledger);
}

void SiteCluster::answer_tracker() {
  for (const JobId id : view_->tracker().take_unasked()) view_->tracker().set_array_told(id);
}

void SiteCluster::take(const Event& event) {
  if (const auto* const job = std::get_if<Job>(&event)) view_->put_job(*job);
  if (const auto* const host = std::get_if<Host>(&event)) view_->put_host(*host);
  if (const auto* const gone = std::get_if<HostRemoved>(&event))
    view_->remove_host(gone->name, index_);
  if (const auto* const queue = std::get_if<Queue>(&event)) view_->put_queue(*queue);
  if (const auto* const policy = std::get_if<Policy>(&event)) view_->put_policy(*policy);
  if (const auto* const kept = std::get_if<Reservation>(&event)) view_->put_reservation(*kept);
  if (const auto* const gone = std::get_if<ReservationRemoved>(&event))
    view_->remove_reservation(gone->name, index_);
}

Result SiteCluster::apply(Role role, const std::string& name, Op op, const JobSpec* owner) {
  Entry entry;
  entry.time_ms = now_ms_;
  Command& command = entry.commands.emplace_back();
  command.who.role = role;
  command.who.name = name;
  if (role == Role::kUser) command.who.user = owner != nullptr ? owner->user : "root";
  if (owner != nullptr) command.who.uid = owner->uid;
  command.op = std::move(op);
  const state::Applied applied = state_.apply(++index_, entry);
  if (view_ == nullptr) return applied.results.at(0);
  for (const Event& event : applied.events) {
    if (const auto* const job = std::get_if<Job>(&event); job != nullptr && trace_ != nullptr) {
      absl::StrAppend(trace_, (now_ms_ - kBeginningMs) / 1000, " ", trace_line(*job), "\n");
    }
    inbox_.push_back(event);
  }
  if (!is_in_pass()) take_inbox();
  return applied.results.at(0);
}

void SiteCluster::take_inbox() {
  view_->set_now(now_ms_);
  for (const Event& event : std::exchange(inbox_, {})) take(event);
  answer_tracker();
}

void SiteCluster::join(const HostAttrs& host, const std::string& instance_key) {
  Join join{Role::kWorker, host, 1, 30'000};
  join.host.worker_id = 7;
  join.instance_key = instance_key;
  if (!instance_key.empty()) join.host_key = "own";
  XCE_CHECK(apply(Role::kWorker, host.name, join).status == 0);
  if (trace_ != nullptr) absl::StrAppend(trace_, "host ", host.name, " joins\n");
}

void SiteCluster::report(NotifyKind kind, JobId id, JobState outcome) {
  const Job& job = *state_.job(id);
  const std::string host = job.allocs.front().host;
  Report report{state_.outbox_applied(host) + 1, kind, id, job.attempt};
  report.outcome = outcome;
  report.time_ms = now_ms_;
  if (kind != NotifyKind::kStart)
    report.usage.wall_ms = std::max<int64_t>(now_ms_ - job.start_ms, 1);
  apply(Role::kWorker, host, Notify{host, 1, {report}});
}

bool SiteCluster::end_due_jobs() {
  obey_stops();
  const size_t running = runs_.size();
  for (auto it = runs_.begin(); it != runs_.end();) {
    const auto [id, run] = *it++;
    if (run.end_ms > now_ms_) continue;
    runs_.erase(id);
    report(run.outcome == JobState::kCompleted ? NotifyKind::kFinish : NotifyKind::kFail, id,
           run.outcome);
  }
  return runs_.size() != running;
}

void SiteCluster::change_host(const HostChange& change) {
  const HostAttrs& host = site_.hosts.at(change.host);
  if (change.kind == HostChange::kJoin) return join(host, "");
  if (change.kind == HostChange::kFail) apply(Role::kController, "c", HostLost{host.name});
  constexpr HostAction kActions[] = {HostAction::kDrain, HostAction::kResume,
                                     HostAction::kRemoveLost};
  const HostControl control{kActions[change.kind], host.name};
  XCE_CHECK(apply(Role::kUser, "", control).status == 0);
  apply(Role::kController, "c", Tick{});  // which replaces the hosts of reservations
  for (auto it = runs_.begin(); it != runs_.end();)
    it = has_hosts(state_.job(it->first)->state) ? std::next(it) : runs_.erase(it);
  end_due_jobs();
}

std::string SiteCluster::why(const std::string& subject) {
  Json answer = parse_json<Json>(
      sched::answer_why(shared_.get(), now_ms_, estimate_limits(), Viewer(), subject));
  answer.erase("job_id");
  return json_text(answer);
}

Result SiteCluster::modify_as_owner(const JobControl& control) {
  return apply(Role::kUser, "", control, &state_.job(control.ids.front())->spec);
}

std::string SiteCluster::dry_run(const JobSpec& spec) {
  const std::string verb = "why ";
  std::string command = verb + json_text(trial_job_json(spec));
  Identity root;
  root.role = Role::kUser;
  root.user = "root";
  if (service::admit_dry_run({state_, root, Viewer(), now_ms_}, &command).status != 0) return "";
  return why(command.substr(verb.size()));
}

void SiteCluster::submit(const SiteJob& job) {
  JobSpec spec = job.spec;
  std::vector<Dependency> dependencies;
  for (const Dependency& dependency : spec.dependencies)
    if (ids_[dependency.job] != 0) dependencies.push_back({dependency.kind, ids_[dependency.job]});
  spec.dependencies = std::move(dependencies);
  const bool tries = site_.has_dry_runs && spec.array.empty() && spec.dependencies.empty();
  const std::string tried = tries ? dry_run(spec) : "";
  const Result result = apply(Role::kUser, "", std::move(spec));
  if (const std::string real = tries && result.status == 0 ? why(absl::StrCat(result.job)) : "";
      tried != real)
    findings_.push_back({"wrong dry run", absl::StrCat(tried, " instead of ", real)});
  ids_.push_back(result.status == 0 ? result.job : 0);
  if (result.status == 0) run_ms_[result.job] = job.run_ms;
  if (trace_ != nullptr)
    absl::StrAppend(trace_, "submission ", ids_.size() - 1, " is job ", ids_.back(), "\n");
}

void SiteCluster::change_time_limits() {
  for (const TimeChange& change : site_.time_changes) {
    if (change.time_ms != now_ms_) continue;
    const QueueControl control{
        QueueAction::kUpdate, change.queue,
        bit_of(QueueChange::default_time_s) | bit_of(QueueChange::max_time_s)};
    XCE_CHECK(apply(Role::kUser, "", control).status == 0);
  }
  for (size_t i = 0; i < ids_.size(); ++i) {
    if (site_.jobs[i].unlimit_ms != now_ms_ || ids_[i] == 0) continue;
    JobControl unlimit;
    unlimit.ids = {ids_[i]};
    unlimit.action = JobAction::kModify;
    unlimit.modify_mask = bit_of(JobChange::time_limit_s);
    apply(Role::kUser, "", unlimit);
  }
}

void SiteCluster::tick() {
  // A longer pause between entries would count as an outage.
  for (const int64_t end_ms = now_ms_ + kTickMs; now_ms_ < end_ms;) {
    now_ms_ = std::min(end_ms, now_ms_ + state::kMaxServedMs);
    apply(Role::kController, "c", Tick{});
  }
  end_due_jobs();
  for (const HostChange& change : site_.host_changes)
    if (change.time_ms == now_ms_) change_host(change);
  for (const auto& [name, time_ms] : std::map(boots_ms_)) {
    if (time_ms > now_ms_) continue;
    boots_ms_.erase(name);
    join(state_.hosts().at(name).attrs, state_.hosts().at(name).instance_of_pool->key);
  }
  while (ids_.size() < site_.jobs.size() && site_.jobs[ids_.size()].submit_ms <= now_ms_)
    submit(site_.jobs[ids_.size()]);
  for (size_t i = 0; i < ids_.size(); ++i) {
    if (site_.jobs[i].release_ms != now_ms_ || ids_[i] == 0) continue;
    JobControl release;
    release.ids = {ids_[i]};
    release.action = JobAction::kRelease;
    release.whole_array = !site_.jobs[i].spec.array.empty();
    apply(Role::kUser, "", release);
  }
  change_time_limits();
}

bool SiteCluster::has_arrivals() const {
  const auto is_to_come = [this](const HostChange& change) { return change.time_ms > now_ms_; };
  return site_.restart_ms > now_ms_ || absl::c_any_of(site_.host_changes, is_to_come) ||
         absl::c_any_of(site_.jobs, [this](const SiteJob& job) {
           return std::max({job.submit_ms, job.release_ms, job.unlimit_ms}) > now_ms_;
         });
}

sched::Plan SiteCluster::step() {
  if (!is_in_pass()) {
    round_index_ = index_;
    sched::PassOptions options = limits_;
    options.max_dispatches = options.max_evictors = 1;
    pass_ = std::make_unique<sched::Pass>(view_, now_ms_, options);
  }
  sched::Plan plan = pass_->step();
  if (limits_.backfill == sched::Backfill::kConservative && !plan.dispatches.empty()) {
    places_ = places_of(*view_, pass_->state()->claims);
    if (trace_ != nullptr) absl::StrAppend(trace_, places_text(places_));
  }
  if (pass_->has_ended()) stop_pass();
  return plan;
}

void SiteCluster::stop_pass() {
  pass_.reset();
  take_inbox();
}

std::vector<Eviction> SiteCluster::held_evictions() const {
  return is_in_pass() ? pass_->state()->held_evictions : std::vector<Eviction>();
}

bool SiteCluster::is_round_outdated() const {
  return absl::c_any_of(state_.policies(), [this](const auto& entry) {
    return !entry.second.association.budgets.empty() && entry.second.modify_index > round_index_;
  });
}

void SiteCluster::withdraw(const sched::Plan& round, size_t first) {
  stop_pass();
  for (size_t i = round.dispatches.size(); i-- > first;)
    view_->roll_back(round.dispatches[i].job, round.dispatches[i].attempt, 0);
  for (const Eviction& eviction : round.evictions)
    view_->undo_eviction(eviction.job, eviction.attempt);
}

bool SiteCluster::start(const Dispatch& dispatch) {
  const Dispatches one{state_.scheduler().epoch, {dispatch}};
  if (apply(Role::kScheduler, "s", one).item_status.at(0) != 0) return false;
  report(NotifyKind::kStart, dispatch.job, JobState::kCompleted);
  const int64_t run_ms = std::prev(run_ms_.upper_bound(dispatch.job))->second;
  const Request request{state_.job(dispatch.job)};
  runs_[dispatch.job] = {
      now_ms_ + (run_ms != 0 ? std::min(run_ms, request.longest_ms()) : request.longest_ms())};
  return true;
}

void SiteCluster::evict(const std::vector<Eviction>& evictions) {
  apply(Role::kScheduler, "s", Dispatches{state_.scheduler().epoch, {}, evictions});
}

void SiteCluster::obey_stops() {
  for (auto& [id, run] : runs_) {
    const Job& job = *state_.job(id);
    const int64_t end_ms = now_ms_ + int64_t{job.spec.recovery->grace_s} * 1000;
    // A victim may still finish its work, but a job that has lost a host or a reservation cannot.
    if (job.desired == Desired::kKill && (end_ms < run.end_ms || job.why != Why::kPreempted))
      run = {std::min(end_ms, run.end_ms), JobState::kKilled};
  }
}

bool SiteCluster::run_pool(Exemptions* exemptions) {
  if (!view_->rules().has_pools()) return false;
  sched::PlanOptions options;
  options.round = limits_;
  const auto send = [this](const InstanceChange& change) {
    if (trace_ != nullptr)
      absl::StrAppend(trace_, name_of(change.action), " ", change.host, " for ", change.for_job,
                      "\n");
    apply(Role::kScheduler, "s", PoolControl{state_.scheduler().epoch, {change}});
  };
  std::vector<InstanceChange> changes = sched::plan_pools(view_, now_ms_, options);
  if (absl::c_any_of(changes, [](const auto& one) { return one.action == InstanceAction::kStart; }))
    check_prices(Situation(state_, site_, line(), exemptions), changes, &findings_);
  for (InstanceChange& change : changes) {
    const bool starts = change.action == InstanceAction::kStart;
    if (starts) {
      change.key =
          key_prefix_of(state_.policies().at("pool " + change.pool).pool) + std::to_string(index_);
    }
    send(change);
    if (starts && state_.hosts().count(change.host) == 0) {
      // An earlier change of this plan can have made the pool back off.
      if (state_.policies().at("pool " + change.pool).pool->status.retry_ms <= now_ms_)
        findings_.push_back({"start of a host refused", change.host});
      continue;
    }
    if (starts) boots_ms_[change.host] = now_ms_ + kTickMs * (1 + change.host.back() % 3);
    if (starts || change.action == InstanceAction::kRelease) continue;
    boots_ms_.erase(change.host);
    change.action = InstanceAction::kGone;
    send(change);
  }
  return !changes.empty();
}

void SiteCluster::publish_reasons() {
  sched::ReasonLimits limits;
  limits.repeat_ms = 0;
  limits.backfill = limits_.backfill;
  for (bool more = true; more;) {
    const PendReasons reasons{state_.scheduler().epoch,
                              sched::collect_reasons(view_, now_ms_, limits, &more)};
    if (!reasons.items.empty()) apply(Role::kScheduler, "s", reasons);
  }
}

std::vector<LineEntry> SiteCluster::line() {
  std::map<sched::Member, double> charges;
  if (is_in_pass()) {
    charges = pass_->state()->walk.ranking().charges();
  } else {
    view_->set_now(now_ms_);  // as a pass does; a host that has joined can enlarge a running job
    view_->release_parked(now_ms_);
  }
  std::vector<LineEntry> entries;
  for (const sched::InLine& job : sched::first_in_line(*view_, now_ms_, SIZE_MAX, charges))
    entries.push_back({job.id, view_->name(job.key->queue)});
  return entries;
}

std::vector<LineEntry> SiteCluster::in_order_of_turns(std::vector<LineEntry> line) const {
  if (!is_in_pass()) return line;
  sched::PassState& pass = *pass_->state();
  // With weights, a start also frees the jobs that stayed behind its QOS.
  if (pass.walk.ranking().charges().empty() && !site_.order.has_weights()) return line;
  const auto turn_of = [&](const LineEntry& entry) {
    sched::Turn turn = SIZE_MAX;
    for (const sched::Claim* const claim : pass.claims.of(entry.id)) {
      const bool is_of_its_turn = claim->only_against == 0;
      if (is_of_its_turn && view_->name(claim->queue) == entry.queue)
        turn = std::min(turn, claim->turn);
    }
    return turn;
  };
  absl::c_stable_sort(
      line, [&](const LineEntry& a, const LineEntry& b) { return turn_of(a) < turn_of(b); });
  return line;
}

sched::EstimateLimits SiteCluster::estimate_limits() const {
  sched::EstimateLimits limits;
  limits.round = limits_;
  limits.tick_ms = kTickMs;
  return limits;
}

std::map<JobId, int64_t> SiteCluster::estimates() {
  const sched::EstimateLimits limits = estimate_limits();
  std::map<JobId, int64_t> starts;
  for (const Estimate& each : estimate_starts(gather_outlook(*view_, now_ms_, limits), limits))
    starts[each.job] = each.start_ms;
  return starts;
}

double SiteCluster::fair_share_usage(const std::string& user) const {
  return view_->usage_of(user, now_ms_);
}

}  // namespace xce::planning
