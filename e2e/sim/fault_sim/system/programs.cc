#include "e2e/sim/fault_sim/system/programs.h"

#include <xce/convenience.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include "absl/strings/str_cat.h"
#include "e2e/sim/fault_sim/system/gpu_checks.h"
#include "e2e/sim/fault_sim/system/job_maker.h"
#include "e2e/sim/fault_sim/system/requests.h"
#include "e2e/sim/fault_sim/system/signal_checks.h"
#include "e2e/sim/fault_sim/system/srun.h"
#include "model/types/attempt_numbers.h"

namespace xce::sim {
namespace {

constexpr uint64_t kSlice = kSecond;  // between two reports of progress
constexpr uint32_t kAttemptsWithRequests = 2;

// Whether the script would still be running when its lease expires, if no controller answered.
bool can_outlast_lease(const Setup& setup, const JobSpec& spec) {
  const uint64_t lease = setup.lease_ms * kMs + kSecond;
  return spec.requeue && !spec.recovery->expedite && Behaviour::of(setup, spec).work > lease &&
         (spec.time_limit_s == 0 || spec.time_limit_s * kSecond > lease);
}

class JobProgram final : public Program {
 public:
  JobProgram(Scene& scene, ExecutionChecks& checks, AttemptFacts& attempt, Execution& execution,
             ComputeHost* host, Workload::Exit exit)
      : scene_(scene),
        checks_(checks),
        attempt_(attempt),
        execution_(execution),
        host_(host),
        exit_(std::move(exit)),
        behaviour_(Behaviour::of(scene.setup, attempt.spec)),
        random_(behaviour_.work * 1000 + execution.record * 31 + attempt.number),
        process_(&scene.world, &host->clock(),
                 {{"XCE_JOB_ID", absl::StrCat(attempt.job)},
                  {"XCE_ATTEMPT", absl::StrCat(attempt.count)}}) {
    execution_.hangs = behaviour_.hangs && !scene_.peace && !execution_.is_step;
    if (!execution_.is_step && !random_.one_in(3))
      execution_.crash = [this] { process_.spawn([this] { finish(kGpuFailedExitCode); }); };
    process_.spawn([this] { execution_.is_step ? run_step() : run_script(); });
  }
  ~JobProgram() override {
    execution_.crash = nullptr;
    if (execution_.alive()) execution_.ended = scene_.world.now();
    process_.end();
  }

  void signal(int number) override {
    if (!execution_.alive()) return;
    tell(absl::StrCat("gets signal ", number));
    if (!execution_.is_step) check_received_signal(scene_, attempt_, number);
    if (execution_.signalled == 0) execution_.signalled = scene_.world.now();
    execution_.got_sigterm = execution_.got_sigterm || number == SIGTERM;
    if (behaviour_.on_signal == Behaviour::OnSignal::kIgnore || std::exchange(handling_, true))
      return;
    process_.spawn([this, number] { handle(number); });
  }

  void set_stopped(bool stopped) override {
    if (!execution_.alive() || execution_.stopped == stopped) return;
    tell(stopped ? "is stopped" : "continues");
    execution_.stopped = stopped;
    execution_.was_stopped = true;
    const uint64_t now = scene_.world.now();
    if (!stopped) execution_.stopped_for += now - execution_.stopped_at;
    execution_.stopped_at = now;
    process_.set_frozen(stopped);
    if (stopped) return checks_.stopped(attempt_, execution_);
    checks_.continued(attempt_, execution_);
    // A thawed script cannot know whether it has been replaced.
    if (!execution_.is_step && !execution_.hangs)
      process_.spawn([this] { report(behaviour_.checkpoints); });
  }

  void killed(bool power_lost) override {
    if (!execution_.alive()) return;
    tell(power_lost ? "loses power" : "is killed");
    execution_.ended = scene_.world.now();
    execution_.was_killed = true;
    process_.end();
  }

  void stop_begins(stream::StopKind mark) override { execution_.stop = mark; }
  void notice_begins() override { execution_.noticed = true; }

 private:
  bool over() const { return process_.ending() || !execution_.alive(); }

  void tell(const std::string& what) {
    scene_.world.tell(absl::StrCat(execution_.is_step ? "a step of " : "", attempt_.name(), " on ",
                                   execution_.host, " ", what));
  }

  // Runs `body` as a command inside the job.
  void command(const std::function<void(Caller&)>& body) {
    if (over()) return;
    UserClient client(&scene_.clients, &process_, host_->address(), identity_of(attempt_.spec.user),
                      kCommandDeadlineMs);
    scene_.history.clients_in_jobs[client.number()] = {attempt_.job, attempt_.number};
    Caller caller{scene_, client, random_, attempt_.job};
    body(caller);
  }

  void send(EventKind kind, Sender sender) {
    if (attempt_.count > kAttemptsWithRequests || scene_.peace) return;
    command([&](Caller& caller) { tell("sent: " + send_request(caller, kind, sender)); });
  }

  void report(bool checkpoint) {
    command([&](Caller& caller) {
      const std::string path = "/saved/" + secret_of(attempt_.spec.user);
      xcecli_checkpoint(caller.client.context(), checkpoint ? path.c_str() : nullptr);
    });
  }

  void finish(int code, int signal = 0) {
    if (over()) return;
    tell(signal == 0 ? absl::StrCat("exits with ", code) : absl::StrCat("dies of signal ", signal));
    execution_.ended = scene_.world.now();
    if (signal == 0) execution_.exit_code = code;
    if (!execution_.is_step) scene_.on_moment(Moment::kExited, attempt_.job);
    scene_.world.after(0, [alive = std::weak_ptr<bool>(alive_), exit = exit_, code, signal] {
      if (!alive.expired()) exit(code, signal);
    });
  }

  bool a_peer_died() const {
    return std::any_of(attempt_.executions.begin(), attempt_.executions.end(),
                       [this](const Execution& each) {
                         return each.is_step && !scene_.hosts.at(each.host)->powered();
                       });
  }

  // As in `srun work; echo done`.
  void run_srun() {
    const JobSpec spec = make_step(random_, attempt_.spec.user, attempt_.job);
    Result step;
    command([&](Caller& caller) { caller.write(spec, &step); });
    if (behaviour_.step != Behaviour::Step::kForeground) return;
    if (!Srun(&scene_, &attempt_, spec, step).returns_for_stop([this] { return over(); })) return;
    attempt_.skipped_step = true;
    finish(0);
  }

  // Once the faults have ended, long work is cut short to keep the run short.
  void work(uint64_t duration) {
    const bool reports = attempt_.spec.recovery->progress_timeout_s != 0;
    for (uint64_t done = 0; done < duration && !over(); done += kSlice) {
      Process::sleep(std::min(kSlice, duration - done));
      if (execution_.is_step) continue;
      if (behaviour_.fails_with_peer && a_peer_died()) return finish(kPeerDiedExitCode);
      const bool checkpoint = behaviour_.checkpoints && done % (4 * kSlice) == 0;
      // An attempt on a silent host is the likeliest to be replaced while it still runs.
      const bool at_risk =
          !execution_.hangs && done % (4 * kSlice) == 0 &&
          scene_.troubles.any(Trouble::kSilent, execution_.host, scene_.world.now());
      if (checkpoint || reports || at_risk)
        process_.spawn([this, checkpoint] { report(checkpoint); });
      if (scene_.peace) return;
    }
  }

  void run_script() {
    if (behaviour_.step != Behaviour::Step::kNone) process_.spawn([this] { run_srun(); });
    const uint64_t half = behaviour_.work / 2;
    work(execution_.hangs ? std::min(half, kSlice) : half);
    if (behaviour_.request) process_.spawn([this] { send(*behaviour_.request, Sender::kJob); });
    while (execution_.hangs && !over()) Process::sleep(1000 * kSecond);
    work(half);
    finish(attempt_.count <= behaviour_.failing_attempts ? 1 : 0);
  }

  void run_step() {
    work(behaviour_.step == Behaviour::Step::kForeground ? behaviour_.work / 10 * 9
                                                         : 3 * behaviour_.work + 5 * kSecond);
    finish(0);
  }

  void handle(int number) {
    if (over()) return;
    if (behaviour_.on_signal == Behaviour::OnSignal::kDie) return finish(0, number);
    checks_.handles_signal(attempt_, execution_, number);
    if (behaviour_.on_signal == Behaviour::OnSignal::kRequest)
      send(behaviour_.handler_request, Sender::kSignalHandler);
    else
      report(/*checkpoint=*/true);
    Process::sleep(behaviour_.save_time);
    finish(behaviour_.on_signal == Behaviour::OnSignal::kSaveAndFail ? 1 : 0);
  }

  Scene& scene_;
  ExecutionChecks& checks_;
  AttemptFacts& attempt_;
  Execution& execution_;
  ComputeHost* const host_;
  const Workload::Exit exit_;
  const Behaviour behaviour_;
  Random random_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  bool handling_ = false;
  Process process_;
};

}  // namespace

std::unique_ptr<Program> Programs::execute(const Job& job, ComputeHost* host, Exit exit) {
  const Step* const step = job.spec.step.get();
  const JobId id = step != nullptr ? step->job : job.id;
  AttemptFacts& attempt =
      scene_.history.jobs.at(id).attempts.at(step != nullptr ? step->attempt : job.attempt);
  if (scene_.setup.prolog && attempt.epilogs_owed.count(host->name()) == 0 &&
      !scene_.troubles.any_on(host->name(), attempt.placed))
    scene_.findings.broken(Rule::kEpilog, attempt.name(), " starts on ", host->name(),
                           " before its prolog there, or after its epilog");
  if (const auto prolog = attempt.prologs_ended.find(host->name());
      prolog != attempt.prologs_ended.end()) {
    const uint64_t ended = prolog->second;
    for (const Trouble* const off : scene_.troubles.find(Trouble::kPowerOff, host->name(), ended))
      if (off->from > ended)
        scene_.findings.broken(Rule::kEpilog, attempt.name(), " starts on ", host->name(),
                               ", which has rebooted since its prolog");
  }
  if (own_attempt_number(job) != attempt.count)
    scene_.findings.broken(Rule::kResult, attempt.name(), " has the XCE_ATTEMPT ",
                           own_attempt_number(job), " instead of ", attempt.count);
  Execution& execution = attempt.executions.emplace_back();
  execution.record = job.id;
  execution.host = host->name();
  execution.started = scene_.world.now();
  execution.is_step = step != nullptr;
  scene_.world.tell(absl::StrCat(step != nullptr ? absl::StrCat("step ", job.id, " of ") : "",
                                 attempt.name(), " starts on ", host->name()));
  checks_.started(attempt, execution);
  check_opened_gpus(scene_, attempt, job, execution);
  if (step == nullptr) {
    ++scene_.report.attempts;
    if (attempt.count > 1) ++scene_.report.restarts;
  }
  scene_.on_moment(step == nullptr ? Moment::kStarted : Moment::kStepStarted, id);
  if (step == nullptr && can_outlast_lease(scene_.setup, attempt.spec))
    scene_.on_moment(Moment::kLeasedRunStarted, id);
  return std::make_unique<JobProgram>(scene_, checks_, attempt, execution, host, std::move(exit));
}

uint64_t Programs::prolog(const Job& job, ComputeHost* host) {
  if (job.spec.step == nullptr) {
    const JobFacts& logged = scene_.history.jobs.at(job.id);
    const AttemptFacts& facts = logged.attempts.at(job.attempt);
    const std::vector<std::string> given = job.allocs.hosts(), kept = logged.record.allocs.hosts();
    std::vector<std::string> expected;  // a --no-kill job may have lost hosts already
    for (const std::string& name : facts.hosts)
      if (!facts.spec.recovery->no_kill || std::count(kept.begin(), kept.end(), name) != 0 ||
          std::count(given.begin(), given.end(), name) != 0)
        expected.push_back(name);
    if (given != expected)
      scene_.findings.broken(Rule::kEpilog, "the prolog of ", facts.name(), " on ", host->name(),
                             " does not get the job's hosts");
  }
  Random random(job.id * 1000 + job.attempt * 100 + host->address());
  return random.below(random.one_in(4) && !scene_.peace ? 8 * kSecond : 200 * kMs);
}

uint64_t Programs::epilog(JobId job, uint32_t attempt, ComputeHost* host) {
  Random random(job * 2000 + uint64_t{attempt} * 100 + host->address());
  return random.below(random.one_in(4) && !scene_.peace ? 3 * kSecond : 100 * kMs);
}

bool Programs::site_program_ended(JobId job, uint32_t attempt, ComputeHost* host, bool is_epilog) {
  AttemptFacts& facts = scene_.history.jobs.at(job).attempts.at(attempt);
  if (!is_epilog && !scene_.setup.prolog_at_placement && host->name() != facts.hosts[0] &&
      !scene_.history.jobs.at(job).has_steps)
    scene_.findings.broken(Rule::kEpilog, facts.name(), " has no step, but a prolog on ",
                           host->name());
  // A prolog's failure is most dangerous while the script's result is on its way.
  const bool races = !is_epilog && facts.script() != nullptr && facts.script()->exit_code == 0 &&
                     facts.decided == 0;
  // It is also dangerous while the script waits for a step, if the order to stop it comes late.
  const bool has_step =
      !is_epilog && facts.script() != nullptr && facts.script()->alive() &&
      Behaviour::of(scene_.setup, facts.spec).step == Behaviour::Step::kForeground;
  const bool fails = !scene_.peace && Random(scene_.world.now()).one_in(races || has_step ? 2 : 40);
  if (fails && has_step)
    scene_.world.after(0, [this, first = facts.hosts[0]] {
      if (!scene_.peace) scene_.restart_worker(first, 3 * kSecond);
    });
  scene_.world.tell(absl::StrCat(is_epilog ? "the epilog of " : "the prolog of ", facts.name(),
                                 fails ? " fails on " : " ends on ", host->name()));
  if (is_epilog)
    facts.epilogs_owed.erase(host->name());
  else
    facts.epilogs_owed.insert(host->name());
  if (is_epilog) facts.epilogs_ended.insert(host->name());
  if (!is_epilog) facts.prologs_ended[host->name()] = scene_.world.now();
  if (fails && !is_epilog) facts.prolog_failed = true;
  return !fails;
}

}  // namespace xce::sim
