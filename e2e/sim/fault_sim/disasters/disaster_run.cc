// A disaster run: builds the cluster of a seed's plan, carries the plan out, watches the calm that
// follows, and waits for all jobs.
#include <algorithm>
#include <memory>
#include <vector>

#include "e2e/sim/fault_sim/disasters/bills.h"
#include "e2e/sim/fault_sim/disasters/director.h"
#include "e2e/sim/fault_sim/disasters/history_check.h"
#include "e2e/sim/fault_sim/disasters/programs.h"
#include "e2e/sim/fault_sim/disasters/tokens.h"
#include "e2e/sim/fault_sim/disasters/users.h"
#include "e2e/sim/fault_sim/disasters/waits.h"
#include "e2e/sim/fault_sim/simulation.h"

namespace xce::sim::disasters {
namespace {

constexpr uint64_t kCheckEvery = 500 * kMs;
constexpr uint64_t kPatience = 240 * kSecond;  // for each phase after the last planned act

class DisasterRun {
 public:
  DisasterRun(uint64_t seed, const RunOptions& options)
      : options_(options), world_(seed, options.print), plan_(make_plan(world_.random().fork())) {
    report_.planned_events = plan_.acts.size();
    report_.story = {plan_.describe()};
    world_.tell(report_.story[0]);
    for (int i = 1; i <= plan_.schedulers; ++i)
      schedulers_.push_back(std::make_unique<SchedulerHost>(
          &world_, &clients_,
          SchedulerHost::Options{absl::StrCat("s", i), kFirstSchedulerHost + i}));
    for (int i = 1; i <= plan_.hosts; ++i) add_host(i);
  }

  DisasterRun(const DisasterRun&) = delete;
  DisasterRun& operator=(const DisasterRun&) = delete;
  // Processes refer to most other members, so they end first.
  ~DisasterRun() {
    login_.end();
    for (const auto& [name, host] : scene_.hosts) host->lose_power();
    scene_.hosts.clear();
    schedulers_.clear();
  }

  RunReport run() {
    controllers_.found(Cluster::Origin::kFirst);
    for (const auto& scheduler : schedulers_) scheduler->start();
    for (const auto& [name, host] : scene_.hosts) host->boot();
    login_.spawn([this] { set_up_site(scene_); });
    for (size_t i = 0; i < plan_.acts.size(); ++i)
      if (options_.includes(i))
        world_.at(plan_.acts[i].time, [this, i] { director_.perform(plan_.acts[i]); });
    run_for(plan_.acts.back().time + kCommandDeadlineMs * kMs);
    if (run_until([this] { return scene_.calm(); }))
      finish();
    else
      findings_.broken(Rule::kRestore, "the controllers cannot be added to the restored cluster");
    return final_report();
  }

 private:
  void add_host(int number) {
    ComputeHost::Options options;
    options.attrs.name = absl::StrCat("n", number);
    options.attrs.cpus = plan_.cpus;
    options.attrs.memory_mb = 1024;
    options.attrs.gres = usual_gres();
    options.address = kFirstComputeHost + number;
    options.fixed_worker_id = true;  // or a new data directory would make it another worker
    options.prolog = plan_.site_programs;
    options.prolog_at_placement = number % 3 != 0;
    scene_.hosts[options.attrs.name] =
        std::make_unique<ComputeHost>(&world_, &clients_, &programs_, options);
  }

  void run_for(uint64_t duration) {
    for (const uint64_t end = world_.now() + duration; !world_.is_wrong() && world_.now() < end;) {
      world_.run_until(world_.now() + kCheckEvery);
      waits_.check();
      check_revocations(scene_);
    }
  }

  template <typename Done>
  bool run_until(const Done& done) {
    for (uint64_t waited = 0; waited < kPatience && !world_.is_wrong(); waited += kCheckEvery) {
      run_for(kCheckEvery);
      if (done()) return true;
    }
    return false;
  }

  std::string unfinished_job() {
    for (const auto& [id, job] : scene_.cluster->records)
      if (!is_ended(job.state))
        return absl::StrCat("job ", id, " is still ", name_of(job.state), " (", job.reason.text(),
                            ")");
    for (const Placement* const placement : scene_.facts.placements())
      if (placement->alive()) return placement->name() + " still has processes";
    return "";
  }

  std::string unavailable_host() const {
    const auto& hosts = scene_.cluster->state().hosts();
    for (const auto& [name, machine] : scene_.hosts) {
      const auto host = hosts.find(name);
      if (host == hosts.end() || host->second.state != HostState::kUp ||
          !host->second.attrs.fault.empty() ||
          host->second.used_cpus + host->second.running_jobs != 0)
        return name;
    }
    return "";
  }

  void finish() {
    // The administrator's requests could repair what is stuck, so they come after these waits.
    run_until([this, now = world_.now()] { return !waits_.any_since(now + 1); });
    scene_.closing = true;
    director_.return_resources();
    login_.spawn([this] { close_site(scene_); });
    if (!run_until([this] { return scene_.calm() && unfinished_job().empty(); }))
      return findings_.broken(Rule::kJobsEnd, unfinished_job(), " long after the last fault");
    if (!run_until([this] { return unavailable_host().empty(); }))
      findings_.broken(Rule::kResourcesFree, "host ", unavailable_host(), " is not up and free");
    scene_.cluster->oracle.check_model();
    check_bills(scene_);
    check_valid_tokens(scene_);
    if (plan_.checks_history) check_history(scene_);
  }

  RunReport final_report() {
    findings_.close();
    RunReport report = report_;
    report.wrong = world_.what_is_wrong();
    if (world_.is_wrong() && report.rule.empty())
      report.broken[report.rule = kConsensusRule] = report.wrong;
    report.hash = world_.hash();
    report.events = world_.events();
    report.writes = scene_.cluster->oracle.writes();
    report.simulated_s = static_cast<double>(world_.now()) / 1e9;
    return report;
  }

  const RunOptions options_;
  RunReport report_;
  World world_;
  const Plan plan_;
  Network network_{&world_};
  Clients clients_{&world_, &network_, plan_.controllers, nullptr};
  Findings findings_{&world_, &options_, &report_};
  Scene scene_{world_, network_, clients_, plan_, findings_, report_};
  Programs programs_{&scene_};
  Waits waits_{&scene_};
  Controllers controllers_{&scene_};
  std::vector<std::unique_ptr<SchedulerHost>> schedulers_;
  const Clock login_clock_{&world_};
  Process login_{&world_, &login_clock_};
  Director director_{&scene_, &login_, &controllers_, &schedulers_};
};

}  // namespace
}  // namespace xce::sim::disasters

namespace xce::sim {

RunReport simulate_disasters(uint64_t seed, const RunOptions& options) {
  return disasters::DisasterRun(seed, options).run();
}

}  // namespace xce::sim
