#include "e2e/sim/fault_sim/disasters/programs.h"

#include <algorithm>
#include <csignal>
#include <utility>

#include "absl/strings/numbers.h"
#include "e2e/sim/fault_sim/disasters/process_checks.h"
#include "libxce/client/operations.h"
#include "model/types/gpu_fractions.h"

namespace xce::sim::disasters {
namespace {

class JobProgram final : public Program {
 public:
  JobProgram(Scene& scene, Placement& placement, Execution& execution, ComputeHost* host,
             Workload::Exit exit)
      : scene_(scene),
        placement_(placement),
        execution_(execution),
        address_(host->address()),
        exit_(std::move(exit)),
        behaviour_(Behaviour::of(placement.spec)),
        process_(&scene.world, &host->clock(),
                 {{"XCE_JOB_ID", absl::StrCat(placement.job)},
                  {"XCE_CLUSTER_ID", absl::StrCat(placement.cluster_id)},
                  {"XCE_ATTEMPT", absl::StrCat(placement.count)}}) {
    tell("starts");
    process_.spawn([this] { run(); });
  }
  ~JobProgram() override {
    if (execution_.alive()) execution_.ended = scene_.world.now();
    process_.end();
  }

  void signal(int number) override {
    if (!execution_.alive()) return;
    tell(absl::StrCat("gets signal ", number));
    if (number == SIGUSR1) return check_signal(scene_, placement_, execution_);
    told_to_stop();
    if (!behaviour_.ignores_sigterm) finish(0, number);
  }

  void set_stopped(bool stopped) override {
    process_.set_frozen(stopped);
    if (!execution_.alive()) return;
    tell(stopped ? "is paused" : "continues");
    const uint64_t now = scene_.world.now();
    if (!stopped) execution_.paused_for += now - execution_.paused_at;
    execution_.paused_at = stopped ? now : kNever;
    stopped ? check_pause(scene_, placement_) : check_continuation(scene_, placement_);
  }

  void killed(bool power_lost) override {
    if (!execution_.alive()) return;
    tell("is killed");
    if (!power_lost) told_to_stop();
    execution_.ended = scene_.world.now();
    process_.end();
  }

 private:
  bool over() const { return process_.ending() || !execution_.alive(); }

  void tell(const std::string& what) {
    scene_.world.tell(absl::StrCat(execution_.is_step ? "a step of " : "", placement_.name(),
                                   " on ", execution_.host, " ", what));
  }

  void told_to_stop() {
    if (!std::exchange(stopping_, true)) check_stop(scene_, placement_, execution_);
  }

  void finish(int code, int signal = 0) {
    if (over()) return;
    if (signal == 0) tell(absl::StrCat("exits with ", code));
    execution_.ended = scene_.world.now();
    execution_.completed = code == 0 && !stopping_;
    scene_.world.after(0, [alive = std::weak_ptr<bool>(alive_), exit = exit_, code, signal] {
      if (!alive.expired()) exit(code, signal);
    });
    if (execution_.is_step || !scene_.on_next_exit) return;
    std::exchange(scene_.on_next_exit, nullptr)();
  }

  void work(uint64_t duration) {
    for (uint64_t done = 0; done < duration && !over() && !scene_.closing; done += kSecond)
      Process::sleep(std::min(kSecond, duration - done));
  }

  void start_step() {
    JobSpec step;
    step.name = placement_.spec.name;
    step.body = placement_.spec.body;
    step.step = std::make_shared<const Step>(Step{placement_.job, {"*"}});
    UserClient client(&scene_.clients, &process_, address_, job_owner(), kCommandDeadlineMs);
    client::write(client.context(), step);
  }

  void run() {
    const JobFacts& job = scene_.facts.jobs.at({placement_.spec.name, placement_.job});
    const bool fails = !execution_.is_step && job.placements.size() <= behaviour_.failures;
    work(behaviour_.work / 3);
    if (execution_.is_step) return finish(0);
    if (behaviour_.starts_step && !over()) process_.spawn([this] { start_step(); });
    work(behaviour_.work / 3 * 2);
    finish(fails ? 1 : 0);
  }

  Scene& scene_;
  Placement& placement_;
  Execution& execution_;
  const HostId address_;
  const Workload::Exit exit_;
  const Behaviour behaviour_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  bool stopping_ = false;
  Process process_;
};

}  // namespace

Behaviour Behaviour::of(const JobSpec& spec) {
  uint64_t seed = 0;
  (void)absl::SimpleAtoi(spec.body->args.back(), &seed);
  Random random(seed);
  Behaviour made;
  made.work = (random.one_in(2) ? random.between(200, 4000) : random.between(4000, 45'000)) * kMs;
  if (random.one_in(spec.recovery->retries != 0 ? 1 : 6)) made.failures = random.between(1, 2);
  if (made.failures != 0) made.work /= 3;
  made.starts_step = random.one_in(4);
  made.ignores_sigterm = random.one_in(4);
  return made;
}

std::string Behaviour::describe() const {
  return absl::StrCat(
      "works ", work / kMs, " ms", failures != 0 ? absl::StrCat(", fails ", failures, "x") : "",
      starts_step ? ", runs a step" : "", ignores_sigterm ? ", ignores SIGTERM" : "");
}

std::unique_ptr<Program> Programs::execute(const Job& job, ComputeHost* host, Exit exit) {
  Placement* const placement = scene_.facts.placement_of(job);
  if (placement == nullptr) {
    scene_.findings.broken(Rule::kStartsOnce, "job ", job.id, " starts without a placement");
    return nullptr;
  }
  Execution started;
  started.record = job.id;
  started.host = host->name();
  started.is_step = job.spec.step != nullptr;
  started.started = scene_.world.now();
  for (const Gres& gres : job.allocs.front().gres)
    for (const uint32_t number : gres.indices)
      if (is_gpu(gres.name)) started.gpus.insert(host->gpus().uuid_of(number));
  check_start(scene_, *placement, started);
  if (!started.is_step) ++scene_.report.attempts;
  Execution& execution = placement->executions.emplace_back(std::move(started));
  return std::make_unique<JobProgram>(scene_, *placement, execution, host, std::move(exit));
}

uint64_t Programs::epilog(JobId job, uint32_t attempt, ComputeHost* /*host*/) {
  return Random(job * 1000 + attempt).between(100 * kMs, 3 * kSecond);
}

}  // namespace xce::sim::disasters
