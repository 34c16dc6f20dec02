#include "e2e/sim/fault_sim/simulation.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/consensus/core/failover.h"
#include "e2e/sim/fault_sim/admin.h"
#include "e2e/sim/fault_sim/bare_majorities.h"
#include "e2e/sim/fault_sim/call_checker.h"
#include "e2e/sim/fault_sim/faults.h"
#include "e2e/sim/fault_sim/hosts/compute_host.h"
#include "e2e/sim/fault_sim/machine.h"
#include "e2e/sim/fault_sim/mallory.h"
#include "e2e/sim/fault_sim/network.h"
#include "e2e/sim/fault_sim/oracle.h"
#include "e2e/sim/fault_sim/scheduler_host.h"
#include "e2e/sim/fault_sim/short_disk.h"
#include "e2e/sim/fault_sim/short_jobs.h"
#include "e2e/sim/fault_sim/stale_snapshot.h"
#include "e2e/sim/fault_sim/user.h"
#include "e2e/sim/fault_sim/world.h"

namespace xce::sim {
namespace {

constexpr uint64_t kHealWithin = 10 * kSecond;
constexpr uint64_t kServedWithin = 25 * kSecond;
constexpr HostId kFirstClient = 100, kLastClient = 300;  // users, daemons and Mallory
constexpr HostId kFirstDaemon = 200;

class Simulation {
 public:
  Simulation(uint64_t seed, const RunOptions& run)
      : options_(run),
        world_(seed, run.print),
        network_(&world_),
        oracle_(&world_),
        acks_(&world_) {
    Random& random = world_.random();
    const uint64_t size = random.below(10);
    const int controllers = size == 0 ? 1 : size <= 7 ? 3 : 5;
    const int spares = random.one_in(3) ? 2 : 0;  // members change
    world_.tell(absl::StrCat("seed ", seed, ", ", controllers, " controllers and ", spares));
    report_.story.push_back(world_.last_line());
    service::ServiceOptions service;
    service.host_grace_ms = 3000;
    consensus::Options options;
    for (int id = 1; id <= controllers; ++id)
      options.peers.push_back(
          {static_cast<uint64_t>(id), absl::StrCat("node-", id), static_cast<uint16_t>(id)});
    options.data_dir = "/data";
    options.segment_bytes = 64 << 10;
    options.snapshot_log_bytes = random.one_in(4) ? 0 : random.between(4, 60) << 10;
    options.plain_log_bytes = 1 << 10;
    options.snapshot_trailing = random.below(30);
    options.snapshot_retry_ms = 200;
    for (int id = 1; id <= controllers + spares; ++id) {
      options.self = static_cast<uint64_t>(id);
      options.advertise_host = absl::StrCat("node-", id);
      options.advertise_port = static_cast<uint16_t>(id);
      options.join = id > controllers;
      machines_.push_back(
          std::make_unique<Machine>(&world_, &network_, &oracle_, &acks_, options, spares > 0));
      machines_.back()->set_service_options(seed % 3 == 0 ? as_large_cluster(service, 2) : service);
    }
    admin_ = std::make_unique<Admin>(&world_, &machines_, controllers);
    clients_ = std::make_unique<Clients>(&world_, &network_, controllers + spares, &calls_);
    const int users = static_cast<int>(random.between(2, 4));
    for (int i = 0; i < users; ++i)
      users_.push_back(std::make_unique<User>(&world_, clients_.get(), &oracle_, &gossip_, i));
    scheduler_ = std::make_unique<SchedulerHost>(&world_, clients_.get(),
                                                 SchedulerHost::Options{"s1", kFirstDaemon});
    for (int i = 1; i <= 2; ++i) {
      ComputeHost::Options host;
      host.attrs.name = absl::StrCat("n", i);
      host.attrs.cpus = 4;
      host.attrs.memory_mb = 4096;
      host.address = kFirstDaemon + i;
      hosts_.push_back(std::make_unique<ComputeHost>(&world_, clients_.get(), &jobs_, host));
    }
    mallory_ = std::make_unique<Mallory>(&world_, clients_.get(), users_[0]->client_number());
    faults_ = std::make_unique<Faults>(&world_, &network_, &machines_);
    members_change_ = spares > 0;
  }

  RunReport run() {
    Random& random = world_.random();
    for (const auto& machine : machines_)
      world_.after(random.below(300) * kMs, [&machine] { machine->start(); });
    for (const auto& user : users_) {
      const uint64_t pause = random.between(10, 60) * kMs;
      user->start(static_cast<int>(random.between(1, 4)), pause);
    }
    start_daemons();
    mallory_->start();
    const uint64_t peace = random.between(4, 12) * kSecond;
    report_.planned_events = faults_->plan(kSecond, peace, options_, &report_.story);
    world_.after(kSecond, [this, peace] {
      if (members_change_) admin_->start(peace);
    });
    world_.run_until(peace);
    faults_->end_all();
    stop_load();
    BareMajorities bare(&world_, &network_, &machines_, admin_.get(), users_.front().get());
    if (random.one_in(2)) bare.check_one();
    heal();
    if (members().size() == 3 && random.one_in(4)) snapshot_outlasts_its_term();
    if (members().size() > 2 && random.one_in(4)) clients_alone_lose_the_primary();
    if (members().size() > 2) one_standby_alone_deposes_nobody();
    network_.heal_all();
    if (members().size() > 2) bare.check_each_after_failed_elections();
    if (members_change_) {
      using Change = consensus::MemberChange;
      for (const auto action : {Change::kAdd, Change::kRemove, Change::kReplace})
        bare.check_one_during(action);
    }
    report_.bare_majorities = bare.checked();
    heal();
    if (!world_.is_wrong() && random.one_in(4)) {
      wait_until_all_are_connected();
      check_short_disk(members(), clients_.get(), users_.front().get());
      heal();
    }
    return report();
  }

 private:
  std::vector<Machine*> members() const {
    std::vector<Machine*> members;
    for (const auto& machine : machines_)
      if (admin_->is_member(*machine)) members.push_back(machine.get());
    return members;
  }
  bool all_equal() const {
    for (const Machine* const machine : members())
      if (machine->state() == nullptr || machine->state()->applied() != oracle_.last_index())
        return false;
    return true;
  }
  bool all_connected() const {
    for (Machine* const machine : members()) {
      if (machine->consensus() == nullptr) return false;
      for (const NodeStatus& peer : machine->consensus()->nodes())
        if (!peer.connected) return false;
    }
    return true;
  }
  bool all_idle() const {
    if (!admin_->idle() || !mallory_->idle()) return false;
    for (const auto& user : users_)
      if (!user->idle()) return false;
    return true;
  }
  void start_daemons() {
    scheduler_->start();
    for (const auto& host : hosts_) {
      host->boot();
      host->start_worker();
    }
  }
  void stop_daemons() {
    scheduler_->kill();
    for (const auto& host : hosts_) host->kill_worker();
  }

  void stop_load() {
    for (const auto& user : users_) user->stop();
    stop_daemons();
    mallory_->stop();
  }

  // Everybody is answered, and all nodes come to the same state, in time.
  void heal() {
    if (world_.is_wrong()) return;
    const uint64_t since = world_.now();
    bool answered = false;
    users_.front()->probe(&answered);
    while (!world_.is_wrong()) {
      world_.run_until(world_.now() + 20 * kMs);
      for (const auto& machine : machines_) machine->look_after();
      if (answered && all_equal() && all_idle()) break;
      if (world_.now() - since < kHealWithin) continue;
      for (const auto& machine : machines_) world_.tell(machine->in_words());
      world_.wrong(absl::StrCat("not healed ", kHealWithin / kMs,
                                " ms after the last fault: ", answered ? "" : "nobody serves; ",
                                all_equal() ? "" : "not all nodes have caught up; ",
                                all_idle() ? "" : "calls are not answered; ",
                                admin_->idle() ? "" : "a change of members is not done"));
    }
    healed_ms_ = std::max(healed_ms_, static_cast<double>(world_.now() - since) / 1e6);
    if (world_.is_wrong()) return;
    oracle_.check_model();
    for (const Machine* const machine : members())
      oracle_.check_equal(machine->id(), *machine->state());
    world_.tell(absl::StrCat("all is well after ", oracle_.writes(), " writes"));
  }

  Machine* primary() const {
    for (Machine* const machine : members())
      if (machine->serving()) return machine;
    return nullptr;
  }
  bool may_hand_over() const {
    Machine* const serving = primary();
    if (serving == nullptr) return true;
    const std::vector<NodeStatus> nodes = serving->consensus()->nodes();
    return std::any_of(nodes.begin(), nodes.end(),
                       [](const NodeStatus& node) { return node.cut_off != 0; });
  }
  void wait_until_all_are_connected() {
    for (int i = 0; i < 250 && !all_connected(); ++i) world_.run_until(world_.now() + 20 * kMs);
  }

  void snapshot_outlasts_its_term() {
    wait_until_all_are_connected();
    Machine* const sender = primary();
    if (sender == nullptr || world_.is_wrong()) return;
    std::vector<Machine*> standbys = members();
    standbys.erase(std::find(standbys.begin(), standbys.end(), sender));
    run_stale_snapshot({sender, standbys[0], standbys[1]}, users_.front().get());
    heal();
  }

  // The other controllers still reach it, but hosts and users do not: another one must lead.
  void clients_alone_lose_the_primary() {
    wait_until_all_are_connected();
    const Machine* const lost = primary();
    if (lost == nullptr || world_.is_wrong() || lost->state()->hosts().empty()) return;
    start_daemons();
    world_.run_until(world_.now() + kSecond);
    world_.tell(absl::StrCat("all clients are cut off from node ", lost->id()));
    for (HostId client = kFirstClient; client <= kLastClient; ++client) {
      network_.cut(client, lost->id());
      network_.cut(lost->id(), client);
    }
    bool answered = false;
    users_.front()->probe(&answered);
    for (const uint64_t until = world_.now() + kServedWithin; world_.now() < until && !answered;)
      world_.run_until(world_.now() + 20 * kMs);
    if (!answered)
      world_.wrong(absl::StrCat("node ", lost->id(), ", which no client reaches, keeps its role"));
    network_.heal_all();
    stop_daemons();
    for (int i = 0; i < 500 && !all_idle(); ++i) world_.run_until(world_.now() + 20 * kMs);
  }

  // The primary's process looks gone to one standby, and perhaps nothing more comes from it there.
  void one_standby_alone_deposes_nobody() {
    // The workers are stopped now. While a standby still remembers hosts that could reach only that
    // standby, the primary may hand its role over (controller/service/monitors/reach.h).
    for (int i = 0; i < 500 && may_hand_over(); ++i) world_.run_until(world_.now() + 20 * kMs);
    wait_until_all_are_connected();
    // What another one suspected while there were faults still counts for a moment.
    world_.run_until(world_.now() + consensus::kSuspicionLifetimeMs * kMs + 100 * kMs);
    const std::vector<Machine*> members = this->members();
    Machine* primary = nullptr;
    size_t at = 0;
    for (size_t i = 0; i < members.size(); ++i)
      if (members[i]->serving()) primary = members[at = i];
    if (primary == nullptr || world_.is_wrong()) return;
    const uint64_t term = primary->consensus()->role().term;
    const HostId a = primary->id();
    const HostId b = members[(at + 1) % members.size()]->id();
    world_.tell(absl::StrCat("node ", a, " looks gone to node ", b));
    network_.refuse(b, a, true);
    if (world_.random().one_in(2)) network_.cut(a, b);
    network_.reset_between(a, b);
    world_.run_until(world_.now() + 1500 * kMs);
    if (!primary->serving() || primary->consensus()->role().term != term)
      world_.wrong(
          absl::StrCat("node ", b, " alone deposed node ", a, ", which serves the others"));
  }

  RunReport report() {
    stop_daemons();
    RunReport report = report_;
    report.wrong = world_.what_is_wrong();
    if (world_.is_wrong()) report.broken[report.rule = kConsensusRule] = report.wrong;
    report.hash = world_.hash();
    report.events = world_.events();
    report.writes = oracle_.writes();
    report.terms = oracle_.terms();
    report.member_changes = admin_->changes();
    report.stale_snapshot_answers = acks_.stale_snapshot_answers();
    for (const auto& user : users_) report.reads_and_writes += user->done();
    report.successors = clients_->successors_followed();
    report.simulated_s = static_cast<double>(world_.now()) / 1e9;
    report.healed_ms = healed_ms_;
    return report;
  }

  const RunOptions options_;
  RunReport report_;
  World world_;
  Network network_;
  Oracle oracle_;
  AckChecker acks_;
  CallChecker calls_{&oracle_, &report_.coverage};
  Gossip gossip_;
  ShortJobs jobs_{&world_};
  std::vector<std::unique_ptr<Machine>> machines_;
  std::unique_ptr<Clients> clients_;
  std::vector<std::unique_ptr<User>> users_;
  std::unique_ptr<SchedulerHost> scheduler_;
  std::vector<std::unique_ptr<ComputeHost>> hosts_;
  std::unique_ptr<Mallory> mallory_;
  std::unique_ptr<Faults> faults_;
  std::unique_ptr<Admin> admin_;
  bool members_change_ = false;
  double healed_ms_ = 0;
};

}  // namespace

RunReport simulate_controllers(uint64_t seed, const RunOptions& options) {
  return Simulation(seed, options).run();
}

}  // namespace xce::sim
