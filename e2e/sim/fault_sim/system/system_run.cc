// A whole-system run: builds the cluster of a seed's plan, carries the plan out, lets the faults end,
// and waits for all jobs.
#include <algorithm>
#include <list>
#include <memory>
#include <vector>

#include "e2e/sim/fault_sim/call_checker.h"
#include "e2e/sim/fault_sim/simulation.h"
#include "e2e/sim/fault_sim/system/aftermath.h"
#include "e2e/sim/fault_sim/system/cloud.h"
#include "e2e/sim/fault_sim/system/code_checks.h"
#include "e2e/sim/fault_sim/system/director.h"
#include "e2e/sim/fault_sim/system/gpu_usage_checks.h"
#include "e2e/sim/fault_sim/system/join_checks.h"
#include "e2e/sim/fault_sim/system/launch_checks.h"
#include "e2e/sim/fault_sim/system/log_observer.h"
#include "e2e/sim/fault_sim/system/notice_checks.h"
#include "e2e/sim/fault_sim/system/outcome_checks.h"
#include "e2e/sim/fault_sim/system/plan_checks.h"
#include "e2e/sim/fault_sim/system/pool_checks.h"
#include "e2e/sim/fault_sim/system/pools.h"
#include "e2e/sim/fault_sim/system/programs.h"
#include "e2e/sim/fault_sim/system/racks.h"
#include "e2e/sim/fault_sim/system/reboot_checks.h"
#include "e2e/sim/fault_sim/system/removal_checks.h"
#include "e2e/sim/fault_sim/system/reply_checks.h"
#include "e2e/sim/fault_sim/system/requests.h"
#include "e2e/sim/fault_sim/system/role_checks.h"
#include "e2e/sim/fault_sim/system/site_programs.h"
#include "e2e/sim/fault_sim/system/spending_checks.h"
#include "e2e/sim/fault_sim/system/watcher.h"

namespace xce::sim {
namespace {

constexpr uint64_t kWatchEvery = 50 * kMs, kCheckEvery = 500 * kMs;
constexpr uint64_t kJobsEndWithin = 240 * kSecond;
// Until then, a late request or a host that has just gone silent may still change a pool.
constexpr uint64_t kLateEffectsWithin = 12 * kSecond;
constexpr uint64_t kPoolsStayFor = 8 * kSecond;  // longer than any idle time
// A run that its worker never reports counts as stopped this long after the worker's return.
constexpr uint64_t kProofOfStopWithin = 300 * kSecond;

class SystemRun {
 public:
  SystemRun(uint64_t seed, const RunOptions& options, Extra extra)
      : options_(options),
        world_(seed, options.print),
        plan_(make_plan(world_.random().fork(), extra)) {
    report_.planned_events = plan_.events;
    report_.story = {plan_.setup.describe()};
    world_.tell(report_.story[0]);
    oracle_.set_observer([this](const auto& entry, const auto& applied) {
      if (plan_.setup.has_roles) {
        check_roles(scene_, entry, applied);
        tokens_.applied(entry, applied);
        replies_.applied(applied);
      }
      gpu_usage_.applied(applied);
      if (cloud_) notices_.applied(entry, applied);
      if (cloud_) spending_.applied(entry, applied);
      log_observer_.applied(entry, applied);
      if (cloud_) spending_.check_stopped_jobs(applied);
      joins_.applied(oracle_.applied_term(), entry, applied);
      plan_checks_.applied(entry, applied);
      reboots_.applied(entry, applied);
      removals_.applied(entry, applied);
      check_launches(scene_, entry, applied);
      if (cloud_) pool_checks_.applied(entry, applied);
      if (cloud_) cloud_->applied(applied);
    });
    calls_.set_reader([this](const auto& who, const auto& message) {
      replies_.received(who, message);
      pool_checks_.refused(who, check_refusal_code(findings_, message));
    });
    if (plan_.setup.has_roles)
      calls_.set_answer_reader([this](const auto&... call) { replies_.answered(call...); });
    scene_.restart_worker = [this](const std::string& host, uint64_t downtime) {
      host_faults_.restart_worker(host, downtime);
    };
    scene_.on_moment = [this](Moment moment, JobId job) { director_.reached(moment, job); };
    Random random = world_.random().fork();
    add_controllers(random);
    add_schedulers();
    add_hosts(random);
    if (plan_.setup.watcher) watchers_.emplace_back(&scene_, kOnlooker);
    if (plan_.setup.has_roles) watchers_.emplace_back(&scene_, kJobOwners[0]);
  }

  SystemRun(const SystemRun&) = delete;
  SystemRun& operator=(const SystemRun&) = delete;
  // Processes refer to most other members, so they end first.
  ~SystemRun() {
    login_.end();
    watchers_.clear();
    if (cloud_) cloud_->end_processes();
    for (const auto& [name, host] : scene_.hosts) host->lose_power();
    scene_.hosts.clear();
    schedulers_.clear();
  }

  RunReport run() {
    for (const auto& machine : controllers_) machine->start();
    for (const auto& scheduler : schedulers_) scheduler->start();
    for (const auto& [name, host] : scene_.hosts)
      scene_.pooled.count(name) == 0 ? host->boot() : host_faults_.set_present(name, false);
    login_.spawn([this] { set_up(); });
    director_.schedule(plan_, options_);
    run_until(plan_.end);
    run_until(director_.stop() + kMs);
    while (!world_.is_wrong() && world_.now() < faults_end()) run_until(faults_end());
    cluster_faults_.end_all();
    scene_.peace = true;
    run_until(world_.now() + kCommandDeadlineMs * kMs / 5);
    wait_for_jobs();
    return final_report();
  }

 private:
  void add_controllers(Random& random) {
    const Setup& setup = plan_.setup;
    consensus::Options options;
    for (int id = 1; id <= setup.controllers; ++id)
      options.peers.push_back(
          {static_cast<uint64_t>(id), absl::StrCat("node-", id), static_cast<uint16_t>(id)});
    options.data_dir = "/data";
    options.segment_bytes = 64 << 10;
    options.snapshot_log_bytes = random.between(20, 200) << 10;
    options.plain_log_bytes = 8 << 10;
    options.snapshot_retry_ms = 200;
    service::ServiceOptions service;
    service.lease_ms = setup.lease_ms;
    service.host_grace_ms = setup.host_grace_ms;
    service.host_timeout_ms = setup.host_timeout_ms;
    service.mass_silence_timeout_ms = setup.mass_silence_timeout_ms;
    if (setup.spare_connections) service = as_large_cluster(service, setup.hosts);
    for (const consensus::Peer& peer : std::vector(options.peers)) {
      options.self = peer.id;
      options.advertise_host = peer.host;
      options.advertise_port = peer.port;
      if (setup.fencing) service.fencer = std::make_shared<FencingProgram>(&scene_, &host_faults_);
      Machine& machine = *controllers_.emplace_back(
          std::make_unique<Machine>(&world_, &network_, &oracle_, &acks_, options, false));
      machine.set_service_options(service);
      if (setup.filter)
        machine.set_filter([this](auto* request) { return run_submit_filter(scene_, request); });
    }
  }

  void add_schedulers() {
    for (int i = 1; i <= plan_.setup.schedulers; ++i) {
      SchedulerHost::Options options{absl::StrCat("s", i), kFirstSchedulerHost + i};
      if (plan_.setup.conservative_backfill)
        options.round.backfill = sched::Backfill::kConservative;
      if (plan_.setup.fair_share) options.fair_share_half_life_ms = 60'000;
      options.provider = cloud_.get();
      schedulers_.push_back(std::make_unique<SchedulerHost>(&world_, &clients_, options));
    }
  }

  void add_hosts(Random& random) {
    for (int i = 1; i <= plan_.setup.hosts; ++i) {
      ComputeHost::Options options;
      options.attrs.name = host_named(i);
      if (may_be_pooled(plan_.setup, options.attrs.name) && i != plan_.setup.adoptable_host)
        scene_.pooled.insert(options.attrs.name);
      options.attrs.own_location = own_location_of(plan_.setup, i);
      options.attrs.cpus = plan_.setup.cpus;
      options.attrs.memory_mb = kHostMemoryMb;
      if (i % 2 == 0) options.attrs.memory_per_cpu_mb = kHostMemoryMb / plan_.setup.cpus;
      options.attrs.gres = {{"gpu", kHostGpus}};
      options.reboot = [this, name = options.attrs.name](Index order, const std::string& boot_id) {
        return reboots_.run_program(name, order, boot_id);
      };
      options.address = kFirstComputeHost + i;
      if (random.one_in(3))
        options.clock_rate_percent = static_cast<int64_t>(random.between(91, 109));
      options.fixed_worker_id = plan_.setup.diskless;
      options.prolog = plan_.setup.prolog;
      options.prolog_at_placement = plan_.setup.prolog_at_placement;
      gpu_usage_.equip(&options);
      scene_.hosts[options.attrs.name] =
          std::make_unique<ComputeHost>(&world_, &clients_, &programs_, options);
    }
  }

  void set_up() {
    Random random(plan_.setup.has_roles ? plan_.end : 0);  // the roles differ between seeds
    UserClient client(&clients_, &login_, kLoginHost, identity_of(kAdministrator),
                      /*deadline_ms=*/120'000);
    Caller caller{scene_, client, random};
    set_up_site(caller);
  }

  uint64_t faults_end() const {
    return std::max(host_faults_.end_time(), cluster_faults_.end_time()) + kMs;
  }

  void run_until(uint64_t time) {
    while (!world_.is_wrong() && world_.now() < time) {
      world_.run_until(std::min(time, world_.now() + kWatchEvery));
      cluster_faults_.watch();
      if (world_.now() < next_check_) continue;
      next_check_ = world_.now() + kCheckEvery;
      check_deadlines(scene_);
      plan_checks_.check_pending_jobs();
      pool_checks_.check_strays();
    }
  }

  std::optional<std::pair<Rule, std::string>> not_settled() const {
    if (auto open = unfinished_business(scene_, host_faults_.dead())) return open;
    if (const std::string open = unsettled_pool(scene_); !open.empty())
      return {{Rule::kPoolSettles, open}};
    for (const Watcher& watcher : watchers_)
      if (const JobId job = watcher.outdated_job(); job != 0)
        return {{Rule::kEvents, absl::StrCat("a subscriber has an old state of job ", job)}};
    for (const auto& machine : controllers_)
      if (machine->state() == nullptr || machine->state()->applied() != oracle_.last_index())
        return {{Rule::kPrimary, absl::StrCat("node ", machine->id(), " has not caught up")}};
    for (const auto& machine : controllers_)
      if (oracle_.awaits_repair(*machine->state()))
        return {{Rule::kPrimary, absl::StrCat("node ", machine->id(), " has a corrupt state")}};
    return std::nullopt;
  }

  void settle_within(uint64_t limit) {
    const uint64_t deadline = world_.now() + limit;
    do {
      run_until(world_.now() + kCheckEvery / 2);
    } while (!world_.is_wrong() && not_settled() && world_.now() < deadline);
  }

  bool any_job_awaits_proof() const {
    return std::any_of(scene_.history.jobs.begin(), scene_.history.jobs.end(), [](const auto& job) {
      const Job& record = job.second.record;
      return record.state == JobState::kHeld && record.attempts->predecessor != 0;
    });
  }

  void wait_for_jobs() {
    login_.spawn([this] { clean_up_as_administrator(scene_, host_faults_.dead()); });
    const uint64_t began = world_.now();
    if (cloud_) run_until(began + kLateEffectsWithin);
    settle_within(kJobsEndWithin);
    if (!world_.is_wrong() && any_job_awaits_proof()) settle_within(kProofOfStopWithin);
    if (cloud_ && !not_settled()) {  // a pool must also stay at its size
      pool_checks_.expect_no_changes();
      run_until(world_.now() + kPoolsStayFor);
      settle_within(kSecond);
    }
    if (world_.is_wrong()) return;
    if (const auto open = not_settled())
      return findings_.broken(open->first, open->second, " ", (world_.now() - began) / kSecond,
                              " s after the last fault");
    oracle_.check_model();
    for (const auto& machine : controllers_) oracle_.check_equal(machine->id(), *machine->state());
  }

  RunReport final_report() {
    findings_.close();
    login_.end();  // requests that are under way complete their lines of the story
    RunReport report = report_;
    report.wrong = world_.what_is_wrong();
    if (world_.is_wrong() && report.rule.empty())
      report.broken[report.rule = kConsensusRule] = report.wrong;
    report.story.erase(std::remove(report.story.begin(), report.story.end(), ""),
                       report.story.end());
    report.hash = world_.hash();
    report.events = world_.events();
    report.writes = oracle_.writes();
    report.terms = oracle_.terms();
    for (const auto& scheduler : schedulers_) report.scheduler_resumes += scheduler->resumes();
    report.simulated_s = static_cast<double>(world_.now()) / 1e9;
    return report;
  }

  const RunOptions options_;
  RunReport report_;
  World world_;
  const Plan plan_;
  Network network_{&world_};
  Oracle oracle_{&world_};
  AckChecker acks_{&world_};
  CallChecker calls_{&oracle_, &report_.coverage};
  Clients clients_{&world_, &network_, plan_.setup.controllers, &calls_};
  Findings findings_{&world_, &options_, &report_};
  Scene scene_{world_, network_, clients_, plan_.setup, oracle_.model(), findings_, report_};
  LogObserver log_observer_{&scene_};
  JoinChecks joins_{&scene_};
  TokenChecks tokens_{&scene_};
  ReplyChecks replies_{&scene_, &tokens_};
  PlanChecks plan_checks_{&scene_, &schedulers_};
  GpuUsageChecks gpu_usage_{&scene_};
  Programs programs_{&scene_};
  HostFaults host_faults_{&scene_};
  RebootChecks reboots_{&scene_, &host_faults_};
  RemovalChecks removals_{&scene_};
  NoticeChecks notices_{&scene_};
  PoolChecks pool_checks_{&scene_};
  SpendingChecks spending_{&scene_};
  const std::unique_ptr<Cloud> cloud_ =
      plan_.setup.pools.empty() ? nullptr
                                : std::make_unique<Cloud>(&scene_, &host_faults_, &cluster_faults_,
                                                          &programs_, &pool_checks_);
  std::vector<std::unique_ptr<Machine>> controllers_;
  std::vector<std::unique_ptr<SchedulerHost>> schedulers_;
  ClusterFaults cluster_faults_{&scene_, &controllers_, &schedulers_};
  const Clock login_clock_{&world_};
  Process login_{&world_, &login_clock_};
  Director director_{&scene_, &login_, &host_faults_, &cluster_faults_, cloud_.get()};
  std::list<Watcher> watchers_;
  uint64_t next_check_ = 0;
};

}  // namespace

RunReport simulate_system(uint64_t seed, const RunOptions& options) {
  return SystemRun(seed, options, Extra::kNone).run();
}

RunReport simulate_pools(uint64_t seed, const RunOptions& options) {
  return SystemRun(seed, options, Extra::kPools).run();
}

RunReport simulate_roles(uint64_t seed, const RunOptions& options) {
  return SystemRun(seed, options, Extra::kRoles).run();
}

}  // namespace xce::sim
