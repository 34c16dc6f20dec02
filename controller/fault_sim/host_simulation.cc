// A run in which jobs of several hosts suffer host faults and controller faults together. At its
// end, every job and step must reach a final state, although some hosts never return.
#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/fault_sim/attempt_checker.h"
#include "controller/fault_sim/compute_host.h"
#include "controller/fault_sim/daemons.h"
#include "controller/fault_sim/faults.h"
#include "controller/fault_sim/machine.h"
#include "controller/fault_sim/simulation.h"

namespace xce::sim {
namespace {

constexpr int kComputeHosts = 6;
constexpr size_t kMostDeadHosts = 2;  // one more may be drained, and a job needs up to three
constexpr uint64_t kJobsEndWithin = 120 * kSecond;
constexpr HostId kSubmitHost = 100;

// Powers a host off after a moment, or fails.
class SimulatedFencer final : public service::Fencer {
 public:
  SimulatedFencer(World* world, std::function<void(const std::string&)> power_off)
      : world_(world), power_off_(std::move(power_off)) {}

  void start(const service::FenceRequest& request) override {
    if (world_->random().one_in(4)) return;
    world_->after(world_->random().between(10, 1000) * kMs, [this, request] {
      power_off_(request.host);
      world_->after(world_->random().between(0, 3000) * kMs,
                    [this, request] { confirmed_.push_back(request); });
    });
  }
  std::vector<service::FenceRequest> take_confirmed() override {
    return std::exchange(confirmed_, {});
  }

 private:
  World* const world_;
  const std::function<void(const std::string&)> power_off_;
  std::vector<service::FenceRequest> confirmed_;
};

class HostSimulation {
 public:
  HostSimulation(uint64_t seed, bool print)
      : world_(seed, print),
        random_(world_.random().fork()),
        network_(&world_),
        oracle_(&world_),
        acks_(&world_, /*old_standbys=*/false),
        checker_(&world_) {
    site_ = {&world_, &network_, &oracle_, &checker_, random_.one_in(6) ? 1 : 3};
    site_.user.role = Role::kUser;
    site_.user.user = "ann";
    site_.user.uid = site_.user.gid = 1000;
    oracle_.set_observer([this](const Entry& entry, const state::Applied& applied) {
      checker_.applied(entry, applied);
    });
    add_controllers(/*large=*/seed % 3 == 0);
    for (int i = 1; i <= kComputeHosts; ++i)
      hosts_.push_back(std::make_unique<ComputeHost>(&site_, absl::StrCat("n", i)));
    scheduler_ = std::make_unique<Scheduler>(&world_, &network_, &oracle_, 0, site_.controllers);
    user_ = std::make_unique<Context>(&world_, &network_, kSubmitHost, ClientId{7, 1}, site_.user,
                                      site_.controllers);
    faults_ = std::make_unique<Faults>(&world_, &network_, &machines_);
  }

  RunReport run() {
    for (const auto& machine : machines_) machine->start();
    for (const auto& host : hosts_) host->boot();
    scheduler_->start();
    peace_ = random_.between(10, 25) * kSecond;
    world_.after(2 * kSecond, [this] {
      act_as_user();
      harm_hosts();
      if (!random_.one_in(3)) faults_->start(peace_);
    });
    world_.run_until(peace_);
    for (const auto& host : hosts_) {
      host->set_cut_off(false);
      host->set_frozen(false);
    }
    faults_->end_all();
    wait_for_jobs();
    oracle_.check_model();
    RunReport report;
    report.wrong = world_.what_is_wrong();
    report.hash = world_.hash();
    report.events = world_.events();
    report.writes = oracle_.writes();
    report.terms = oracle_.terms();
    report.restarts = checker_.restarts();
    report.stale_checkpoints = checker_.stale_checkpoints();
    report.simulated_s = static_cast<double>(world_.now()) / 1e9;
    return report;
  }

 private:
  void add_controllers(bool large) {
    consensus::Options options;
    for (int id = 1; id <= site_.controllers; ++id)
      options.peers.push_back(
          {static_cast<uint64_t>(id), absl::StrCat("node-", id), static_cast<uint16_t>(id)});
    options.data_dir = "/data";
    options.segment_bytes = 64 << 10;
    options.snapshot_log_bytes = random_.between(60, 200) << 10;
    options.snapshot_retry_ms = 200;
    service::ServiceOptions service;
    service.lease_ms = static_cast<uint32_t>(random_.between(3000, 8000));
    service.short_lease_ms = static_cast<uint32_t>(random_.between(1000, 2000));
    service.host_timeout_ms = random_.between(3500, 8000);
    service.mass_silence_timeout_ms = 20'000;
    const bool fences = random_.one_in(3);
    for (const consensus::Peer& peer : std::vector(options.peers)) {
      options.self = peer.id;
      options.advertise_host = peer.host;
      options.advertise_port = peer.port;
      if (fences)
        service.fencer = std::make_shared<SimulatedFencer>(
            &world_, [this](const std::string& name) { power_cycle(site_.hosts.at(name)); });
      machines_.push_back(
          std::make_unique<Machine>(&world_, &network_, &oracle_, &acks_, options, false));
      machines_.back()->set_service_options(large ? as_large_cluster(service) : service);
    }
  }

  JobSpec random_job() {
    JobSpec spec;
    spec.name = absl::StrCat("train-", ++submissions_);
    auto body = std::make_shared<JobBody>();
    body->args = {"/bin/script"};
    spec.body = std::move(body);
    spec.nodes = static_cast<uint32_t>(random_.between(1, 3));
    spec.requeue = random_.one_in(2);
    if (random_.one_in(5)) spec.time_limit_s = static_cast<uint32_t>(random_.between(2, 6));
    Recovery recovery;
    recovery.expedite = random_.one_in(3);
    recovery.no_kill = random_.one_in(5);
    if (random_.one_in(3)) recovery.retries = 2;
    if (random_.one_in(3)) recovery.grace_s = 1;
    if (random_.one_in(5)) recovery.progress_timeout_s = 3;
    spec.recovery = std::move(recovery);
    return spec;
  }

  // Submits a job, or cancels or requeues a job or step that is running.
  void act_as_user() {
    if (world_.now() >= peace_) return;
    world_.after(random_.between(100, 900) * kMs, [this] { act_as_user(); });
    const auto ignore = [](const CallResult&) {};
    const std::vector<const Job*> running =
        oracle_.model().work_on(absl::StrCat("n", random_.between(1, kComputeHosts)));
    if (running.empty() || !random_.one_in(3))
      return user_->call(service::OpCode::kJobSubmit, Op(random_job()), 2000, ignore);
    JobControl control;
    control.ids = {running[random_.below(running.size())]->id};
    control.action = random_.one_in(2) ? JobAction::kKill : JobAction::kRequeue;
    user_->call(service::OpCode::kJobCtrl, Op(std::move(control)), 2000, ignore);
  }

  uint64_t outage() { return random_.between(200, random_.one_in(2) ? 25000 : 4000) * kMs; }

  void power_cycle(ComputeHost* host) {
    host->lose_power();
    world_.after(outage(), [this, host] {
      if (dead_.count(host) == 0) host->boot();
    });
  }

  void harm(ComputeHost* host, uint64_t kind, uint64_t duration) {
    switch (kind) {
      case 0:
        if (dead_.size() < kMostDeadHosts) dead_.insert(host);
        return power_cycle(host);
      case 1: return power_cycle(host);
      case 2: return host->restart_worker();
      case 3:
        host->set_frozen(true);
        return world_.after(duration, [host] { host->set_frozen(false); });
      default:
        host->set_cut_off(true);
        return world_.after(duration, [host] { host->set_cut_off(false); });
    }
  }

  void harm_hosts() {
    world_.after(random_.between(500, 5000) * kMs, [this] {
      if (world_.now() >= peace_) return;
      const uint64_t kind = random_.below(7), duration = outage();
      for (uint64_t left = random_.one_in(8) ? kComputeHosts : 1; left > 0; --left)
        harm(hosts_[random_.below(hosts_.size())].get(), kind, duration);
      if (random_.one_in(4)) crash_primary();
      harm_hosts();
    });
  }

  void crash_primary() {
    for (const auto& machine : machines_) {
      if (!machine->serving()) continue;
      machine->lose_power();
      world_.after(random_.between(100, 3000) * kMs, [&machine] { machine->start(); });
    }
  }

  const Job* unfinished_job() const {
    JobFilter filter;
    filter.states = (1U << static_cast<unsigned>(JobState::kCompleted)) - 1;
    const state::State::JobPage page = oracle_.model().jobs(filter, 1);
    return page.jobs.empty() ? nullptr : page.jobs.front();
  }

  void wait_for_jobs() {
    world_.run_until(peace_ + 2 * kSecond);  // for the last submissions
    while (!world_.is_wrong()) {
      const Job* const job = unfinished_job();
      if (job == nullptr) return;
      if (world_.now() > peace_ + kJobsEndWithin)
        return world_.wrong(absl::StrCat("job ", job->id, " is still ", name_of(job->state), " ",
                                         kJobsEndWithin / kSecond,
                                         " s after the last fault: ", job->reason));
      for (const auto& machine : machines_) machine->look_after();
      world_.run_until(world_.now() + 200 * kMs);
    }
  }

  World world_;
  Random random_;
  Network network_;
  Oracle oracle_;
  AckChecker acks_;
  AttemptChecker checker_;
  Site site_;
  std::vector<std::unique_ptr<Machine>> machines_;
  std::vector<std::unique_ptr<ComputeHost>> hosts_;
  std::set<ComputeHost*> dead_;  // for good
  std::unique_ptr<Scheduler> scheduler_;
  std::unique_ptr<Context> user_;
  std::unique_ptr<Faults> faults_;
  uint64_t peace_ = 0;
  uint64_t submissions_ = 0;
};

}  // namespace

RunReport simulate_hosts(uint64_t seed, bool print) { return HostSimulation(seed, print).run(); }

}  // namespace xce::sim
