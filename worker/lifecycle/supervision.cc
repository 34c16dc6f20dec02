// The worker kills leftover processes at these times:
// - At startup, it kills processes whose variable `XCE_JOB_MARK` names a job that it does not know.
// - After it first joins the cluster, it kills the jobs that it had started with an earlier data
//   directory.
// - Each time it joins, it kills the jobs that the controllers no longer list.
//
// If a newer attempt of such a job may already be running, the worker sends SIGKILL without a grace
// period. It starts no other job until those processes are gone.
//
// A hung disk can block the worker's thread that starts and stops jobs. The thread that sends
// heartbeats detects this. When the disk recovers, the worker rejoins the cluster before it starts
// any job, in case jobs were cancelled meanwhile.
#include "worker/lifecycle/supervision.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "model/codes/worker.h"

namespace xce::worker {
namespace {

constexpr int64_t kRetryMs = 50;
constexpr int64_t kMaxGatherMs = 20;

Exited exited_event(Key key, const StatusExit& exit) {
  Exited event;
  event.key = key;
  event.time_ms = exit.time_ms;
  event.outcome = JobState::kFailed;
  parse_job_state(exit.outcome, &event.outcome);
  event.exit_code = exit.exit_code;
  event.exit_signal = exit.exit_signal;
  event.usage = {exit.cpu_ms,      exit.peak_memory_kb, exit.wall_ms,
                 exit.user_cpu_ms, exit.system_cpu_ms,  exit.peak_task_memory_kb};
  event.message = exit.message;
  event.why = static_cast<Why>(exit.why);
  return event;
}

}  // namespace

Supervision::Supervision(Settings settings, JobHost* host, Journal* journal, const Clocks* clocks,
                         Daemon* daemon)
    : settings_(std::move(settings)),
      host_(host),
      journal_(journal),
      clocks_(clocks),
      daemon_(daemon),
      lifecycle_(settings_.host),
      health_(settings_.data_dir, settings_.health),
      remains_(host, clocks),
      site_jobs_(settings_.host, host),
      site_reports_(settings_.host, host, journal),
      gpu_meter_(settings_.host, settings_.gpu_report_interval_ms, journal, clocks) {}

// ---- turns --------------------------------------------------------------------------------------

// A backlog of jobs that start or end keeps the CPUs or the controllers busy for about 1 ms each. A
// pause of that length lets many jobs share one sync, one report and one scheduling round.
int64_t Supervision::gather_ms() const {
  const int64_t cpus = settings_.cpus;
  if (static_cast<int64_t>(tracks_.size()) < 4 * cpus) return 0;
  const int64_t backlog = std::count_if(tracks_.begin(), tracks_.end(), [](const auto& item) {
    return !item.second.started || item.second.exited;
  });
  return backlog >= 4 * cpus ? std::min(backlog / cpus, kMaxGatherMs) : 0;
}

int64_t Supervision::timeout_ms() const {
  int64_t most_ms = settings_.look_ms;
  if (journal_failing_ || !unsent_.empty() || (!to_ask_.empty() && !out_of_contact_))
    most_ms = kRetryMs;
  if (!remains_.empty()) most_ms = Remains::kRoundMs;
  return std::clamp<int64_t>(next_look_ms_ - clocks_->monotonic_ms(), 0, most_ms);
}

void Supervision::handle(const HostEvent& event) {
  std::visit([this](const auto& each) { on(each); }, event);
}

void Supervision::handle(const Input& input) {
  std::visit([this](const auto& each) { on(each); }, input);
}

void Supervision::finish_turn() {
  for (const Order& order : std::exchange(unsent_, {})) act(order);
  for (const Vanished& event : remains_.sweep()) {
    if (!host_->survivors_fault().empty()) look_at_health();
    step(event);
  }
  if (clocks_->monotonic_ms() >= next_look_ms_) look_at_all();
  if (waits_for_remains_ && !may_have_remains()) {
    waits_for_remains_ = false;
    launch_deferred();
  }
  report_site_events();
  if (!may_have_remains() && !out_of_contact_ && !daemon_->has_lost_contact())
    site_jobs_.begin_prologs();
  if (lifecycle_.needs_fast_hellos() != fast_hellos_) {
    fast_hellos_ = !fast_hellos_;
    daemon_->fast_hellos_changed(fast_hellos_);
  }
  commit();
  publish_deferred_keys();
}

void Supervision::publish_deferred_keys() {
  std::set<Key> keys;
  for (const Launch& launch : deferred_) keys.insert(launch.key);
  if (out_of_contact_) keys.insert(to_ask_.begin(), to_ask_.end());
  if (keys != deferred_keys_) daemon_->exclusively([&] { deferred_keys_.swap(keys); });
}

// Commits the journal, and then does what had to wait for that.
void Supervision::commit() {
  const absl::Status status = journal_->commit();
  const bool was_failing = std::exchange(journal_failing_, !status.ok());
  if (journal_failing_ && !was_failing)
    daemon_->log(Severity::kError,
                 absl::StrCat(status.message(),
                              "; no jobs will be started or reported until the file is writable"));
  if (journal_failing_) return;
  if (was_failing)
    daemon_->log(Severity::kInfo, "the file of unsent job reports is writable again");
  ask_for_shepherds();
  for (const Key key : std::exchange(to_remove_, {})) {
    host_->unwatch(key);
    tracks_.erase(key);
    host_->remove(key);
  }
  daemon_->reports_committed();
}

std::vector<Key> Supervision::alive() const {
  std::vector<Key> keys;
  for (const auto& [key, job] : lifecycle_.jobs())
    if (job.phase != Phase::kEnded) keys.push_back(key);
  return keys;
}

bool Supervision::runs(Key key) const {
  const LocalJob* const job = lifecycle_.find(key);
  return job != nullptr && job->phase != Phase::kEnded;
}

bool Supervision::is_launching(Key key) const {
  const LocalJob* const job = lifecycle_.find(key);
  return job != nullptr && job->phase == Phase::kLaunching;
}

// ---- what the controllers say -------------------------------------------------------------------

void Supervision::on(const Observed& input) {
  if (std::optional<Job> job = dropped_.take_if_restored(input.job)) on(Observed{*std::move(job)});
  site_jobs_.observe(input.job, lifecycle_);
  step(input);
  const Key key{input.job.id, input.job.attempt};
  if (is_completing(input.job)) site_reports_.await_epilog(key);
  if (!runs(key) || lifecycle_.find(key)->modify_index != input.job.modify_index) return;
  gpu_meter_.observe(input.job);
  if (input.job.spec.requeue && input.job.attempts->restored_ms != 0) note_restored_attempt();
}

void Supervision::note_restored_attempt() {
  bool waits = false;
  daemon_->exclusively(
      [&] { waits = leases_.note_restore(lifecycle_.cluster_id(), clocks_->boot_ms()); });
  if (waits)
    daemon_->log(Severity::kWarning,
                 "jobs that can restart stay paused for the length of one more lease, because "
                 "they may have restarted elsewhere before the cluster was restored");
}

void Supervision::on(const Disowned& input) { step(input); }

void Supervision::on(const JobDeleted& input) {
  for (const Key key : alive())
    if (key.job == input.job) step(Disowned{key, input.why});
}

void Supervision::on(const ReportsApplied& input) {
  for (const Key key : journal_->confirm(input.seq)) step(FinalConfirmed{key});
  site_reports_.confirmed();
}

void Supervision::on(const ClusterFound& input) {
  reconciling_ = !alive().empty();  // a new job can overtake the join's answer
  host_->set_cluster_id(input.id);
  bool changed = false;
  daemon_->exclusively([&] {
    if (lifecycle_.cluster_id() == 0) lifecycle_.set_cluster(input.id_at_start);
    changed = lifecycle_.set_cluster(input.id);
  });
  if (!changed) return;
  cluster_changed_ = true;
  journal_->mark_inherited();
}

void Supervision::on(const JoinAnswered& input) {
  dropped_.add(deferred_, /*has_lease=*/clocks_->boot_ms() < lease().until_ms);
  const bool is_new_cluster = std::exchange(cluster_changed_, false);
  if (!is_new_cluster && (input.revision < revision_ || input.applied < journal_->confirmed())) {
    daemon_->log(
        Severity::kWarning,
        absl::StrCat("the controllers reverted to an earlier state (now at revision ",
                     input.revision, ", previously ", revision_, "); job IDs may be reused"));
    step(ControllersReset{});
  }
  for (const Launch& launch : std::exchange(deferred_, {})) {
    step(NotLaunched{launch.key});
    act(Release{launch.key});
  }
  joined_fault_ = input.fault;
  revision_ = input.revision;
  reconciling_ = !alive().empty();
  site_jobs_.joined();
  site_reports_.joined();
  // Another cluster's count of reports says nothing about those in the journal.
  if (!is_new_cluster) on(ReportsApplied{input.applied});
  journal_->rebase(input.applied);
}

void Supervision::on(const Reconciled& /*input*/) {
  reconciling_ = out_of_contact_ = false;
  dropped_.clear();
  site_jobs_.reconciled();
  site_reports_.reconciled();
}

void Supervision::on(const ContactLost& /*input*/) { out_of_contact_ = true; }

void Supervision::preview(const Input& input) {
  if (const auto* const observed = std::get_if<Observed>(&input))
    leases_.note_short_lease(observed->job.attempts->lease_ms);
  if (const auto* const grant = std::get_if<LeaseGranted>(&input)) {
    leases_.extend(*grant, clocks_->boot_ms());
    host_->share_lease(leases_.lease());
  }
}

void Supervision::on(const LeaseGranted& input) {
  gpu_meter_.note_contact();
  daemon_->exclusively([&] {
    if (can_renew_leases()) leases_.renew(input, clocks_->boot_ms());
    host_->share_lease(leases_.lease());
  });
  const absl::Status written = host_->write_lease(lease());
  if (!std::exchange(lease_file_failing_, !written.ok()) && !written.ok())
    daemon_->log(Severity::kError,
                 absl::StrCat(written.message(), "; jobs that can restart may be paused"));
  launch_deferred();
}

Lease Supervision::lease() {
  Lease lease;
  daemon_->exclusively([&] { lease = leases_.lease(); });
  return lease;
}

// A paused job resumes when its lease is renewed, so every order to kill must reach its shepherd
// first. Only a shepherd that is still starting can have missed one.
bool Supervision::can_renew_leases() const {
  return std::none_of(unsent_.begin(), unsent_.end(), [this](const Order& order) {
    return order.control == Control::kKill && is_launching(order.key);
  });
}

// ---- the lifecycle's actions --------------------------------------------------------------------

void Supervision::step(const Event& event) {
  std::vector<Action> actions;
  daemon_->exclusively([&] { actions = lifecycle_.step(event, clocks_->wall_ms()); });
  for (const Action& action : actions) std::visit([this](const auto& each) { act(each); }, action);
}

void Supervision::act(const Launch& launch) {
  daemon_->log(Severity::kDebug, absl::StrCat("launching job ", launch.key.job, " (attempt ",
                                              launch.key.attempt, ")"));
  this->launch(launch);
}

void Supervision::act(const Send& send) {
  const Report& report = send.report;
  daemon_->log(Severity::kDebug, absl::StrCat("job ", report.job, " (attempt ", report.attempt,
                                              "): report ", static_cast<int>(report.kind), " ",
                                              name_of(report.outcome), " ", report.message.text()));
  if (!runs({report.job, report.attempt})) {
    gpu_meter_.end({report.job, report.attempt});
    site_jobs_.ended(report);
  }
  journal_->add_report(report);
}

void Supervision::act(const Order& order) {
  if (!runs(order.key)) return;
  const bool kills = order.control == Control::kKill;
  if (kills && cancel_launch(order.key)) return;
  const bool queued = std::any_of(unsent_.begin(), unsent_.end(),
                                  [&order](const Order& other) { return other.key == order.key; });
  if (!queued && host_->send(order)) {
    if (order.confirms != 0) step(Signalled{order.key, order.confirms});
    return;
  }
  // If the job's directory was removed, the shepherd still receives signals.
  if (kills && !host_->launched(order.key) && host_->terminate_watched(order.key)) return;
  unsent_.push_back(order);  // repeated until it is taken or the job has ended
}

void Supervision::act(const Remove& remove) { to_remove_.push_back(remove.key); }

void Supervision::act(const Release& release) {
  gpu_meter_.end(release.key);
  site_jobs_.release(release.key);
  host_->release(release.key);
}

void Supervision::act(const Note& note) {
  daemon_->log(note.warning ? Severity::kWarning : Severity::kInfo, note.text);
}

// ---- launches -----------------------------------------------------------------------------------

void Supervision::launch(const Launch& launch) {
  look_at_health();
  if (give_back_after_site_failure(launch)) return;
  const JobSpec& spec = launch.job.spec;
  if (health_.prevents_launch(spec.step != nullptr) ||
      (spec.requeue && clocks_->boot_ms() >= lease().until_ms))
    return defer_or_give_back(launch);
  const Key job = spec.step != nullptr ? job_of_step(launch.job) : launch.key;
  const LocalJob* const local = lifecycle_.find(job);
  // The resources of an abandoned attempt may have been given to this job. On its first host, the
  // script has waited for them.
  const bool script_has_waited =
      spec.step != nullptr && local != nullptr && local->phase != Phase::kElsewhere;
  if (!script_has_waited && may_have_remains()) {
    waits_for_remains_ = true;
    return deferred_.push_back(launch);
  }
  if (spec.step != nullptr && site_jobs_.awaits_record(job)) {
    waits_for_remains_ = true;  // so that each turn tries it again
    return deferred_.push_back(launch);
  }
  const HeldResources held =
      local == nullptr ? HeldResources()
                       : HeldResources{local->cpus, local->memory_mb, &lifecycle_.lenders()};
  const Preparation prepared = host_->prepare(launch, job, held);
  if (spec.step != nullptr && host_->owes_epilog(job)) site_jobs_.step_began_prolog(job);
  switch (prepared.result) {
    case Preparation::Result::kReady:
      tracks_[launch.key] = Track{0, /*asked=*/false};
      journal_->add_launch(launch.key, settings_.boot_id);
      return to_ask_.push_back(launch.key);
    case Preparation::Result::kWait: return deferred_.push_back(launch);
    case Preparation::Result::kHostFault:
      host_failed(prepared.message);
      return defer_or_give_back(launch);
    case Preparation::Result::kDeviceFault:
      return give_back(launch.key, clocks_->wall_ms(), prepared.message);
    case Preparation::Result::kRefused: launch_failed(launch.job, prepared.message); break;
  }
  step(Exited{
      launch.key, clocks_->wall_ms(), JobState::kFailed, 1, 0, {}, prepared.message, Why::kLaunch});
}

void Supervision::ask_for_shepherds() {
  if (to_ask_.empty() || out_of_contact_ || daemon_->has_lost_contact()) return;
  const std::vector<Key> keys = std::exchange(to_ask_, {});
  for (auto key = keys.begin(); key != keys.end(); ++key) {
    const auto track = tracks_.find(*key);
    if (track == tracks_.end() || !is_launching(*key)) continue;
    const absl::Status asked = host_->ask_for_shepherd(*key);
    if (asked.ok()) {
      track->second.asked = true;
      continue;
    }
    to_ask_.assign(key, keys.end());
    if (absl::IsUnavailable(asked)) on(LauncherExited{});
    return;
  }
}

// The steps of other jobs still start, as on any drained host.
bool Supervision::give_back_after_site_failure(const Launch& launch) {
  const bool is_step = launch.job.spec.step != nullptr;
  const Key job = is_step ? job_of_step(launch.job) : launch.key;
  if (const CodedText own = site_reports_.prolog_failure(job); !own.empty()) {
    step(GivenBack{launch.key, clocks_->wall_ms(), own, Why::kLaunch});
    return true;
  }
  const CodedText other = site_reports_.obstacle_to(job);
  if (is_step || other.empty()) return false;
  give_back(launch.key, clocks_->wall_ms(), other);
  return true;
}

// A job is given back only once the controllers know the fault. Before that, it would come back.
void Supervision::defer_or_give_back(const Launch& launch) {
  if (health_.prevents_launch(launch.job.spec.step != nullptr) && !joined_fault_.empty())
    give_back(launch.key, clocks_->wall_ms(), health_.fault());
  else
    deferred_.push_back(launch);
}

void Supervision::give_back(Key key, int64_t time_ms, const CodedText& fault) {
  step(GivenBack{key, time_ms, code::kHostCouldNotStartJob(settings_.host, fault.code(), fault)});
}

void Supervision::launch_deferred() {
  for (const Launch& each : std::exchange(deferred_, {}))
    if (is_launching(each.key)) launch(each);
}

// Ends a job for which no shepherd has been requested. False: it is too late for that.
bool Supervision::cancel_launch(Key key) {
  const auto deferred = std::find_if(deferred_.begin(), deferred_.end(),
                                     [key](const Launch& launch) { return launch.key == key; });
  if (deferred != deferred_.end()) {
    deferred_.erase(deferred);
  } else if (const auto track = tracks_.find(key); track == tracks_.end() || track->second.asked) {
    return false;
  }
  step(Vanished{key, clocks_->wall_ms(), JobState::kKilled, code::kKilledBeforeLaunch()});
  return true;
}

void Supervision::on(const LaunchesUnblocked& /*event*/) {
  report_site_events();
  look_at_health();
  launch_deferred();
}

void Supervision::on(const LaunchAnswer& answer) {
  if (answer.pid > 0) {
    const auto track = tracks_.find(answer.key);
    if (track == tracks_.end()) return;
    track->second.shepherd = answer.pid;
    if (track->second.started) begin_watching(answer.key);
  } else if (!answer.launched_before) {
    const CodedText fault = code::kShepherdStartFailed(answer.error);
    host_failed(fault);
    give_back(answer.key, clocks_->wall_ms(), fault);
  }
}

void Supervision::on(const LauncherExited& /*event*/) {
  daemon_->log(Severity::kWarning, "the job launcher process exited; restarting it");
  if (const absl::Status status = host_->restart_launcher(); !status.ok())
    return daemon_->log(Severity::kError, std::string(status.message()));
  for (const auto& [key, track] : tracks_) {
    if (!is_launching(key) || host_->launched(key)) continue;
    if (std::find(to_ask_.begin(), to_ask_.end(), key) == to_ask_.end()) to_ask_.push_back(key);
  }
}

void Supervision::report_site_events() {
  for (const CodedText& failure : site_reports_.report())
    daemon_->log(Severity::kError, failure.text());
}

void Supervision::look_at_health() {
  health_.look(clocks_->monotonic_ms(), host_->site_fault(), host_->survivors_fault());
  if (health_.fault() == fault_) return;
  fault_ = health_.fault().text();
  if (fault_.empty())
    daemon_->log(Severity::kInfo, "this host can start jobs again");
  else
    daemon_->log(Severity::kError, "this host cannot start jobs and is draining itself: " + fault_);
  daemon_->fault_changed(fault_);
  if (fault_.empty()) launch_deferred();
}

void Supervision::host_failed(const CodedText& why) {
  health_.failed(why, clocks_->monotonic_ms());
  look_at_health();
}

void Supervision::launch_failed(const Job& job, const CodedText& error) {
  if (job.spec.step != nullptr) return;  // only jobs are tried elsewhere
  daemon_->log(Severity::kWarning,
               absl::StrCat("job ", job.id, " could not start: ", error.text()));
  host_->watch_failed_launch(job.spec, error);
}

// ---- what the shepherds do ----------------------------------------------------------------------

void Supervision::on(const StatusWritten& event) { look_at(event.key, /*dead=*/false); }

// The watched process of a leased job is its guard. The shepherd may live on and end the job.
void Supervision::on(const WatchedEnded& event) {
  host_->unwatch(event.key);
  look_at(event.key, !host_->alive(event.key));
}

void Supervision::begin_watching(Key key) {
  const auto it = tracks_.find(key);
  if (it == tracks_.end() || it->second.exited || it->second.shepherd == 0) return;
  watch(key, std::exchange(it->second.shepherd, 0));
}

// If the lock is free, the shepherd is gone and its PID may be another process's.
void Supervision::watch(Key key, int32_t shepherd) {
  const bool exists = host_->watch(key, shepherd);
  if (!exists || !host_->alive(key)) look_at(key, /*dead=*/true);
}

// Reads what the shepherd wrote and passes on what is new. `dead`: the shepherd has ended.
void Supervision::look_at(Key key, bool dead) {
  const auto it = tracks_.find(key);
  if (it == tracks_.end() || it->second.exited) return;
  Track& track = it->second;
  const Status status = host_->read_status(key);
  if (status.started && !track.started) {
    track.started = true;
    step(Started{key, status.started->time_ms, status.started->stdout_file,
                 status.started->stderr_file, status.started->output_start(),
                 static_cast<uint16_t>(status.started->port)});
  }
  for (; track.changes < status.changes.size(); ++track.changes) {
    const StatusChange& change = status.changes[track.changes];
    if (change.suspended)
      step(Suspended{key, change.time_ms});
    else
      step(Resumed{key, change.time_ms});
  }
  for (; track.stops < status.stops.size(); ++track.stops)
    step(Stopping{key, status.stops[track.stops]});
  if (std::exchange(track.lease_paused_s, status.lease_paused_s) < status.lease_paused_s)
    step(LeasePauseEnded{key, status.lease_paused_s});
  track.exited = status.exit || dead;
  if (status.exit)
    exited(key, *status.exit, status.started.has_value());
  else if (dead)
    vanished(key, status);
  if (track.exited) host_->unwatch(key);
  if (track.started) begin_watching(key);
}

void Supervision::look_at_all() {
  next_look_ms_ = clocks_->monotonic_ms() + settings_.look_ms;
  if (host_->kill_silent_launcher())
    daemon_->log(Severity::kError, "the job launcher process was not responding and was killed");
  look_at_health();
  if (health_.fault().empty()) journal_->keep_reserve();
  if (host_->take_launch_repair()) site_reports_.report_launch_repair();
  launch_deferred();  // a user lookup may have timed out
  for (const Key key : alive()) {
    begin_watching(key);
    if (!host_->launched(key)) continue;
    // The lock is tested first, so that a shepherd that writes its result and exits between the two
    // calls is not taken for one that left no result.
    look_at(key, !host_->alive(key));
  }
}

void Supervision::exited(Key key, const StatusExit& exit, bool started) {
  const Exited event = exited_event(key, exit);
  if (event.outcome == JobState::kPending) {
    host_failed(exit.message);
    return give_back(key, exit.time_ms, exit.message);
  }
  if (!started && event.why == Why::kLaunch) {
    if (const auto spec = host_->read_spec(key); spec.ok()) launch_failed(spec->job, exit.message);
  }
  if (!host_->survivors_fault().empty()) look_at_health();  // before its resources become free
  step(event);
}

// The job of a killed shepherd is killed too, because nothing supervises it any more.
void Supervision::vanished(Key key, const Status& status) {
  if (status.started && status.started->boot_id != settings_.boot_id) return lost_in_reboot(key);
  if (status.started) host_->kill_session(*status.started);
  remains_.add(key, host_->launched(key) ? code::kShepherdKilled()
                                         : code::kJobDirectoryRemoved(settings_.host));
}

void Supervision::lost_in_reboot(Key key) {
  step(Vanished{key, clocks_->wall_ms(), JobState::kLost, code::kHostRebooted(settings_.host)});
}

// ---- recovery -----------------------------------------------------------------------------------

// Of a job whose script runs on another host, the next join shows whether it still runs.
void Supervision::recover() {
  const Lease lease = host_->read_lease().value_or(Lease());
  daemon_->exclusively([&] { leases_.restore(lease); });
  site_reports_.recover();
  const std::vector<PreparedJob> prologs = host_->restore_prologs();
  adopt_jobs();
  for (const PreparedJob& each : prologs) {
    if (runs(each.job)) continue;
    if (each.script_is_elsewhere)
      step(Found{each.job, Phase::kElsewhere});
    else
      host_->release(each.job);  // its epilog is due
  }
  remains_.kill_orphans([this](Key key) { return runs(key); },
                        [this](const std::string& text) {
                          act(Note{true, text});
                        });
  look_at_health();
  commit();
  for (const PreparedJob& each : host_->restore_private_tmp()) {
    if (runs(each.job)) continue;
    if (each.script_is_elsewhere)
      step(Found{each.job, Phase::kElsewhere});
    else
      host_->remove_private_tmp(each.job);
  }
}

// There are three sources: the journal (what was launched and reported), the directories (what the
// shepherds wrote), and the locks on the status files (which shepherds live). Every launched attempt
// is watched again, reported with its result, or reported as lost.
void Supervision::adopt_jobs() {
  constexpr uint64_t kEarlierCluster = ~uint64_t{0};  // the journal does not record its ID
  const std::map<Key, Journal::LaunchState> launches = journal_->launches();
  std::set<Key> handled;
  for (const Report& report : journal_->unconfirmed_finals()) {
    const Key key{report.job, report.attempt};
    handled.insert(key);
    Found found{key, Phase::kEnded, false, false, report.stdout_file, report.stderr_file};
    if (report.inherited) found.cluster_id = kEarlierCluster;
    // Nothing watches for this failure's repair any more, so jobs must find out.
    if (report.why == Why::kLaunch && report.outcome == JobState::kFailed)
      site_reports_.report_launch_repair();
    step(found);
  }
  for (const Key key : host_->scan()) {
    const auto launch = launches.find(key);
    if (handled.insert(key).second)
      adopt(key, launch == launches.end() ? nullptr : &launch->second);
  }
  for (const auto& [key, state] : launches) {
    if (!handled.insert(key).second) continue;
    step(Found{key, Phase::kLaunching, state.start_reported, state.suspend_reported, "", ""});
    step(Vanished{key, clocks_->wall_ms(), JobState::kLost,
                  code::kJobDirectoryMissing(settings_.host)});
  }
}

// Adopts one directory. `launch` is null if the journal does not have the attempt.
void Supervision::adopt(Key key, const Journal::LaunchState* launch) {
  Found found{key};
  const absl::StatusOr<ShepherdSpec> spec = host_->read_spec(key);
  if (spec.ok())
    found.part_of = job_of_step(spec->job);
  else if (launch != nullptr)
    daemon_->log(
        Severity::kError,
        absl::StrCat(spec.status().message(), "; job ", key.job,
                     " was recovered from its status file, but its CPU binding is unknown"));
  if (spec.ok()) found.cluster_id = spec->cluster_id;
  found.leased = spec.ok() && spec->leased();
  if (launch != nullptr) {
    found.start_reported = launch->start_reported;
    found.suspend_reported = launch->suspend_reported;
  }
  if (!host_->launched(key)) {
    if (launch == nullptr) return host_->remove(key);  // the controllers will ask for it again
    step(found);
    if (launch->boot_id != settings_.boot_id) return lost_in_reboot(key);
    tracks_[key] = Track{};
    return to_ask_.push_back(key);
  }
  const bool alive = host_->alive(key);  // before the status: see look_at_all()
  const Status status = host_->read_status(key);
  if (launch == nullptr && status.exit) return host_->remove(key);  // its end was confirmed
  if (spec.ok()) host_->restore_binding(key, *spec);
  Track& track = tracks_[key];
  if (status.started) {
    const bool suspended = !status.changes.empty() && status.changes.back().suspended;
    found.phase = suspended ? Phase::kSuspended : Phase::kRunning;
    found.started_ms = status.started->time_ms;
    found.stdout_file = status.started->stdout_file;
    found.stderr_file = status.started->stderr_file;
    found.output_start = status.started->output_start();
    found.port = static_cast<uint16_t>(status.started->port);
    track.started = true;
    track.changes = status.changes.size();
  }
  step(found);
  if (launch != nullptr && launch->boot_id != settings_.boot_id && !status.exit) {
    track.exited = true;
    return lost_in_reboot(key);
  }
  if (!alive) return look_at(key, /*dead=*/true);
  daemon_->log(Severity::kInfo,
               absl::StrCat("job ", key.job, " (attempt ", key.attempt,
                            ") is still running; the worker has resumed monitoring it"));
  // Otherwise look_at_all() watches the lock.
  if (status.started && status.started->boot_id == settings_.boot_id &&
      host_->is_same_shepherd(*status.started))
    watch(key, status.started->shepherd_pid);
}

}  // namespace xce::worker
