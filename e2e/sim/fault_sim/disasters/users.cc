#include "e2e/sim/fault_sim/disasters/users.h"

#include <csignal>
#include <list>
#include <utility>
#include <vector>

#include "e2e/sim/fault_sim/disasters/controllers.h"
#include "e2e/sim/fault_sim/disasters/programs.h"
#include "e2e/sim/fault_sim/disasters/tokens.h"
#include "libxce/client/operations.h"
#include "model/codes/site.h"
#include "model/types/fields.h"

namespace xce::sim::disasters {
namespace {

constexpr char kReservation[] = "maintenance";

UserClient connect_as(Scene& scene, Identity who) {
  return {&scene.clients, Process::current(), kLoginHost, std::move(who), kCommandDeadlineMs};
}

int send_as(Scene& scene, Identity who, const Op& op, Result* result = nullptr) {
  return client::write(connect_as(scene, std::move(who)).context(), op, result);
}

std::string with_outcome(const std::string& request, int status) {
  if (status >= 0) return request;
  xce_error_t error;
  xcecli_last_error(&error);
  return absl::StrCat(request, " [", error.message, "]");
}

// Adds the flags of the options to *text.
JobSpec make_job(const Scene& scene, Random& random, std::string* text) {
  const auto uses = [&](bool possible, uint64_t one_in, const auto&... flag) {
    const bool used = possible && random.one_in(one_in);
    if (used) absl::StrAppend(text, " --", flag...);
    return used;
  };
  JobSpec spec;
  JobOptions options;
  Recovery recovery;
  spec.name = absl::StrCat("job-", absl::Hex(random.next() >> 32));
  spec.account = spec.name;
  spec.body = std::make_shared<JobBody>(JobBody{"", {"/bin/work", absl::StrCat(random.next())}});
  spec.queue = kQueues[uses(true, 3, "queue other") ? 1 : 0];
  if (uses(scene.plan.hosts > 1, 3, "nodes 2")) spec.nodes = 2;
  if (uses(scene.plan.gpus, 2, "gpus 1")) spec.gres = std::vector<Gres>{{"gpu", 1}};
  if (uses(true, 3, "time 20")) spec.time_limit_s = 20;
  spec.requeue = uses(true, scene.plan.all_requeue ? 1 : 2, "requeue");
  spec.hold = uses(true, 10, "hold");
  recovery.grace_s = 2;
  if (uses(true, 3, "retries 2")) recovery.retries = 2;
  if (uses(recovery.retries != 0, 2, "retry-delay 3")) recovery.retry_delay_s = 3;
  const std::vector<JobId>& known = scene.facts.acknowledged;
  const JobId other = known.empty() ? 0 : one_of(random, known);
  if (uses(scene.plan.calendars, 5, "calendar '", kEveryMinute, "'"))
    options.calendar = kEveryMinute;
  else if (uses(scene.plan.calendars, 6, "calendar '", kLeapDay, "'"))
    options.calendar = kLeapDay;
  else if (uses(scene.plan.dependencies && other != 0, 3, "afterok ", other))
    spec.dependencies = std::vector<Dependency>{{DependencyKind::kAfterOk, other}};
  spec.options = std::move(options);
  spec.recovery = std::move(recovery);
  return spec;
}

std::string submit(Scene& scene, Random& random) {
  std::string flags;
  const JobSpec spec = make_job(scene, random, &flags);
  scene.facts.submitted[spec.name] = spec;
  Result result;
  const int status = send_as(scene, job_owner(), spec, &result);
  if (status >= 0 && scene.cluster->is_genuine()) scene.facts.acknowledged.push_back(result.job);
  return with_outcome(absl::StrCat("submit ", spec.name, " as job ", result.job, flags, " (",
                                   Behaviour::of(spec).describe(), ")"),
                      status);
}

// A request may reach another cluster than the one that its sender has looked at, so it counts for
// every job with this ID, including one that empty controllers create before the answer.
int control(Scene& scene, Identity who, JobId id, JobAction action, uint32_t signal = 0) {
  UserClient client = connect_as(scene, std::move(who));
  client.context();
  std::list<OpenRequest>& open = scene.facts.open_requests;
  const auto request = open.insert(open.end(), {id, action, signal});
  for (auto& [key, job] : scene.facts.jobs)
    if (key.second == id) request->count_for(&job, scene.world.now());
  const int status = client::write(client.context(), JobControl{{id}, action, signal});
  open.erase(request);
  return status;
}

// As the manual says: the job is killed if it has run again since the backup.
void settle_suspended_job(Scene& scene, const Job& job) {
  const Placement* const own = scene.facts.placement_of(job);
  bool has_run = false;
  for (const Placement& other : scene.facts.of(job).placements) {
    if (own == nullptr || other.placed <= own->placed) continue;
    if (other.alive()) return;
    has_run = true;
  }
  control(scene, administrator(), job.id, has_run ? JobAction::kKill : JobAction::kResume);
}

// A copy, because the record changes while a request is under way.
template <typename Suits>
std::optional<Job> choose_job(Scene& scene, Random& random, const Suits& suits) {
  std::vector<const Job*> jobs;
  for (const auto& [id, job] : scene.cluster->records)
    if (!job.spec.step && suits(job)) jobs.push_back(&job);
  if (jobs.empty()) return std::nullopt;
  return *one_of(random, jobs);
}

std::string send_signal(Scene& scene, Random& random) {
  const auto script_of = [&scene](const Job& job) -> Execution* {
    Placement* const placement = scene.facts.placement_of(job);
    if (job.state != JobState::kRunning || placement == nullptr || placement->disowned ||
        placement->lost_host || placement->script() == nullptr || !placement->script()->alive())
      return nullptr;
    return &placement->executions.front();
  };
  const std::optional<Job> job = choose_job(scene, random, script_of);
  if (!job) return "";
  Execution& script = *script_of(*job);
  const Cluster* const cluster = scene.cluster;
  const uint64_t sent = scene.world.now();
  const int status = control(scene, job_owner(), job->id, JobAction::kKill, SIGUSR1);
  if (status > 0 && scene.cluster == cluster && script.signalled < sent &&
      !scene.facts.of(*job).asked_to_stop)
    script.owed_signal = true;
  return with_outcome(absl::StrCat("signal job ", job->id), status);
}

std::string kill_job(Scene& scene, Random& random) {
  const auto job = choose_job(scene, random, [](const Job& one) { return !is_ended(one.state); });
  if (!job) return "";
  return with_outcome(absl::StrCat("kill job ", job->id),
                      control(scene, job_owner(), job->id, JobAction::kKill));
}

// The guarantees let a lost job overlap with itself if a user requeues it while it still runs.
std::string requeue_job(Scene& scene, Random& random) {
  const bool only_lost = random.one_in(2);
  const auto job = choose_job(scene, random, [&](const Job& one) {
    if (!one.spec.options->calendar.empty() || is_waiting(one.state)) return false;
    if (one.state == JobState::kLost) return !scene.facts.of(one).alive();
    return !only_lost && scene.calm();
  });
  if (!job) return "";
  return with_outcome(absl::StrCat("requeue job ", job->id),
                      control(scene, job_owner(), job->id, JobAction::kRequeue));
}

// The new limit counts once the shepherd has surely received it.
std::string raise_time_limit(Scene& scene, Random& random) {
  const auto job = choose_job(scene, random, [](const Job& one) {
    return one.state == JobState::kRunning && one.spec.time_limit_s != 0;
  });
  Placement* const placement = job ? scene.facts.placement_of(*job) : nullptr;
  if (placement == nullptr || !scene.calm()) return "";
  JobControl raise{{job->id}, JobAction::kModify};
  raise.modify_mask = bit_of(JobChange::time_limit_s);
  raise.modify.time_limit_s = 600;
  const uint64_t calm_from = scene.calm_from;
  const int status = send_as(scene, administrator(), raise);
  std::string text = with_outcome(absl::StrCat("raise the time limit of job ", job->id), status);
  Process::sleep(500 * kMs);
  if (status <= 0 || !scene.calm() || scene.calm_from != calm_from) return text;
  placement->spec.time_limit_s = raise.modify.time_limit_s;
  return text;
}

QueueControl about_queue(QueueAction action, const std::string& name, uint32_t max_running = 0) {
  QueueControl control;
  control.action = action;
  control.queue.name = name;
  control.queue.max_running = max_running;
  if (action == QueueAction::kUpdate) control.mask = bit_of(QueueChange::max_running);
  return control;
}

ReservationControl about_maintenance(ReservationAction action, int64_t now_ms) {
  ReservationControl control{action, {}};
  Reservation& window = control.reservation;
  window.name = kReservation;
  if (action == ReservationAction::kRemove) return control;
  window.all_hosts = window.maintenance = true;
  window.users = {administrator().user};
  window.end_ms = now_ms + 3'600'000;
  return control;
}

// Reverses one setting.
std::string change_setting(Scene& scene, Random& random) {
  const state::State& state = scene.cluster->state();
  const auto send = [&scene](const Op& op, const auto&... words) {
    const std::string text = absl::StrCat(words...);
    return with_outcome(text, send_as(scene, administrator(), op));
  };
  if (random.one_in(5)) {
    const bool adds = state.reservations().empty();
    return send(about_maintenance(adds ? ReservationAction::kCreate : ReservationAction::kRemove,
                                  state.now_ms()),
                adds ? "begin" : "end", " a maintenance");
  }
  const auto found = state.queues().find(one_of(random, kQueues));
  if (found == state.queues().end()) return "";
  const Queue& queue = found->second;
  if (random.one_in(3))
    return send(about_queue(queue.active ? QueueAction::kStop : QueueAction::kStart, queue.name),
                queue.active ? "stop" : "start", " queue ", queue.name);
  const uint32_t limit = queue.max_running == 0 ? 1 : 0;
  return send(about_queue(QueueAction::kUpdate, queue.name, limit), "set queue ", queue.name,
              " to max-running=", limit);
}

std::vector<Job> jobs_in(const Cluster& cluster) {
  std::vector<Job> jobs;
  for (const auto& [id, job] : cluster.records)
    if (!job.spec.step && !is_ended(job.state)) jobs.push_back(job);
  return jobs;
}

}  // namespace

std::string send_request(Scene& scene, Act act, Random& random) {
  switch (act) {
    case Act::kSubmit: return submit(scene, random);
    case Act::kSignal: return send_signal(scene, random);
    case Act::kKill: return kill_job(scene, random);
    case Act::kRequeue: return requeue_job(scene, random);
    case Act::kRaiseTimeLimit: return raise_time_limit(scene, random);
    case Act::kChangeTokens: return change_tokens(scene, random);
    default: return change_setting(scene, random);
  }
}

void set_up_site(Scene& scene) {
  send_as(scene, administrator(), about_queue(QueueAction::kCreate, kQueues[1], 1));
}

bool drain_until_idle(Scene& scene, const std::string& name) {
  const auto& hosts = scene.cluster->state().hosts();
  const auto insist = [&](HostAction action, bool drained) {
    for (; !Process::current()->ending() && hosts.at(name).drained != drained;
         Process::sleep(200 * kMs))
      send_as(scene, administrator(), HostControl{action, name});
  };
  if (hosts.count(name) == 0) return false;
  insist(HostAction::kDrain, true);
  const uint64_t end = scene.world.now() + 30 * kSecond;
  for (; !Process::current()->ending() && scene.world.now() < end; Process::sleep(200 * kMs))
    if (hosts.at(name).running_jobs == 0) return true;
  insist(HostAction::kResume, false);
  return false;
}

void remove_host(Scene& scene, const std::string& name) {
  for (; !Process::current()->ending() && scene.cluster->state().hosts().count(name) != 0;
       Process::sleep(200 * kMs))
    send_as(scene, administrator(), HostControl{HostAction::kRemove, name});
}

void add_controllers(Scene& scene) {
  const Cluster& cluster = *scene.cluster;
  for (int id = 2; id <= scene.plan.controllers; ++id) {
    const consensus::Peer peer = controller_numbered(id);
    const auto votes = [&] {
      const consensus::Node* const node = cluster.machines[0]->consensus();
      const consensus::Member* const member = node ? node->members().find(peer.id) : nullptr;
      return member != nullptr && member->voter;
    };
    for (; !Process::current()->ending() && !votes(); Process::sleep(200 * kMs))
      client::change_members(connect_as(scene, administrator()).context(),
                             {MemberControl::kAdd, peer.id, peer.host, peer.port});
  }
}

void release_restored_jobs(Scene& scene, Random& random) {
  const Cluster* const cluster = scene.cluster;
  for (const Job& job : jobs_in(*cluster)) {
    if (scene.cluster != cluster) return;
    if (awaits_resume(job) && !job.spec.step) settle_suspended_job(scene, job);
    if (job.state != JobState::kHeld || !job.reason.is(code::kRestoredHeld)) continue;
    const JobFacts& facts = scene.facts.of(job);
    const bool has_run = !facts.placements.empty() && facts.placements.back().forgotten != kNever;
    if (facts.alive()) continue;  // close_site() takes care of it
    control(scene, administrator(), job.id,
            has_run && random.one_in(2) ? JobAction::kKill : JobAction::kRelease);
  }
}

void close_site(Scene& scene) {
  for (; !Process::current()->ending(); Process::sleep(kSecond)) {
    const state::State& state = scene.cluster->state();
    std::vector<Op> changes;
    for (const auto& [name, queue] : state.queues()) {
      if (!queue.active) changes.emplace_back(about_queue(QueueAction::kStart, name));
      if (queue.max_running != 0) changes.emplace_back(about_queue(QueueAction::kUpdate, name));
    }
    if (!state.reservations().empty())
      changes.emplace_back(about_maintenance(ReservationAction::kRemove, 0));
    for (const Op& change : changes) send_as(scene, administrator(), change);
    for (const Job& job : jobs_in(*scene.cluster)) {
      // No release skips the wait for a job's own run, which can outlast the simulator's patience.
      const bool awaits_own_run = job.awaits_earlier_run && job.attempts->predecessor == job.id;
      if (!job.spec.options->calendar.empty() || awaits_own_run)
        control(scene, administrator(), job.id, JobAction::kKill);
      else if (awaits_resume(job) && !job.spec.step)
        settle_suspended_job(scene, job);
      else if (job.state == JobState::kHeld && !scene.facts.of(job).alive())
        control(scene, administrator(), job.id, JobAction::kRelease);
    }
  }
}

}  // namespace xce::sim::disasters
