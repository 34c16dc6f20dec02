#include "e2e/sim/fault_sim/disasters/director.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "e2e/sim/fault_sim/disasters/observer.h"
#include "e2e/sim/fault_sim/disasters/users.h"

namespace xce::sim::disasters {
namespace {

constexpr uint64_t kReconnectTime = 3 * kSecond;
constexpr size_t kTrailerBytes = 24;  // a backup that lacks only these loses nothing

int64_t some_step_ms(Random& random) {
  constexpr std::pair<uint64_t, uint64_t> kRangesS[] = {
      {2, 50}, {70, 3600}, {86'400, 40 * 86'400}, {300 * 86'400, 4000 * 86'400}};
  const auto [least, most] = one_of(random, kRangesS);
  const auto size = static_cast<int64_t>(random.between(least * 1000, most * 1000));
  return random.one_in(2) ? size : -size;
}

}  // namespace

std::vector<Gres> usual_gres() { return {{"gpu", kHostGpus, {0, 1}}}; }

void Director::narrate(const std::string& what) {
  if (what.empty()) return;
  scene_.world.tell(what);
  scene_.report.story.push_back(scene_.world.stamped(what));
}

void Director::perform(const PlannedAct& act) {
  Random random(act.seed);
  switch (act.act) {
    case Act::kBackUp:
      if (random.one_in(2)) return back_up();
      // The end of an attempt passes through several states, and a backup may catch any of them.
      scene_.on_next_exit = [this, delay = random.below(random.one_in(2) ? 5 * kMs : 300 * kMs)] {
        scene_.world.after(delay, [this] { back_up(); });
      };
      return;
    case Act::kRestore: return lose_controllers(random, /*restores=*/true);
    case Act::kEmptyDisks: return lose_controllers(random, /*restores=*/false);
    case Act::kStepClock: return step_clock(random);
    case Act::kMoveDataDirectory: return move_data_directory(random);
    case Act::kChangeResources: return change_resources(random);
    case Act::kRestartDaemon: return restart_daemon(random);
    case Act::kCutOffHost: return cut_off_host(random);
    case Act::kLoseTwoDisks: return lose_two_disks(random);
    case Act::kRenameHost: return login_.spawn([this, random] { rename_host(random); });
    default:
      login_.spawn(
          [this, act, random]() mutable { narrate(send_request(scene_, act.act, random)); });
  }
}

void Director::back_up() {
  login_.spawn([this] {
    if (controllers_busy_) return;
    const Cluster* const cluster = scene_.cluster;
    const uint64_t began = scene_.world.now();
    UserClient client(&scene_.clients, &login_, kLoginHost, administrator(), kCommandDeadlineMs);
    std::optional<std::string> file = download_backup(client);
    if (!file || scene_.cluster != cluster) return;
    backups_.push_back({*std::move(file), began, scene_.world.now()});
    narrate(absl::StrCat("take backup ", backups_.size()));
  });
}

// ---- controllers --------------------------------------------------------------------------------

void Director::lose_controllers(Random random, bool restores) {
  if (controllers_busy_ || (restores && backups_.empty())) return;
  controllers_busy_ = true;
  ++scene_.disasters;
  controller_outage_ = scene_.outages.size();
  scene_.outages.push_back({scene_.world.now(), kNever, /*power_cut=*/random.one_in(3)});
  narrate("all controllers stop");
  controllers_.stop(scene_.outages.back().power_cut);
  uint64_t delay = random.between(200 * kMs, random.one_in(4) ? 15 * kSecond : 2 * kSecond);
  if (!restores || random.one_in(4)) {
    scene_.world.after(delay, [this] {
      narrate("the controllers start with empty disks");
      scene_.report.coverage.count(Situation::kEmptyControllers);
      controllers_.found(Cluster::Origin::kEmptyDisks);
    });
    delay += random.between(kSecond, 12 * kSecond);
    scene_.world.after(delay, [this] { controllers_.stop(/*power_cut=*/false); });
    delay += random.between(kMs, kSecond);
  }
  scene_.world.after(delay, [this, random, restores, old = scene_.cluster] {
    if (restores) return restore(random);
    narrate("the controllers start with their old disks");
    controllers_.start(old);
    end_controller_outage();
  });
}

void Director::end_controller_outage() {
  controllers_busy_ = false;
  --scene_.disasters;
  scene_.outages[controller_outage_].until = scene_.world.now();
  scene_.disturb(kReconnectTime);
}

void Director::restore(Random random) {
  const size_t number = random.one_in(4) ? random.below(backups_.size()) : backups_.size() - 1;
  const Backup& backup = backups_[number];
  const std::vector<Placement*> all = scene_.facts.placements();
  const bool none_started = std::none_of(all.begin(), all.end(), [&](const Placement* placement) {
    return placement->placed >= backup.began || placement->alive();
  });
  RestoreRequest request{backup.file, none_started && random.one_in(2), random.one_in(8)};
  if (request.accept_loss)
    request.file.resize(backup.file.size() - random.between(1, kTrailerBytes));
  narrate(absl::StrCat("restore backup ", number + 1,
                       request.keep_pending ? " with --restore-pending" : "",
                       request.accept_loss ? ", truncated, with --accept-loss" : ""));
  auto saved = controllers_.restore(request);
  if (!saved.ok()) {
    scene_.findings.broken(Rule::kRestore, "the restore fails: ", saved.status().message());
    saved = controllers_.restore({backup.file});
    if (!saved.ok()) return;
  }
  observe_restore(scene_, **saved, backup.ended);
  Coverage& coverage = scene_.report.coverage;
  coverage.count(restored_backups_.insert(number).second ? Situation::kRestore
                                                         : Situation::kSecondRestore);
  if (request.accept_loss) coverage.count(Situation::kTruncatedBackup);
  rebuild_controllers(random);
}

void Director::rebuild_controllers(Random random) {
  login_.spawn([this, random]() mutable {
    add_controllers(scene_);
    end_controller_outage();
    ++scene_.disasters;
    Process::sleep(random.between(kMs, 4 * kSecond));
    if (!controllers_busy_) release_restored_jobs(scene_, random);
    --scene_.disasters;
  });
}

void Director::cut_off_host(Random& random) {
  const ComputeHost& host = some_host(random);
  narrate(absl::StrCat("cut off ", host.name()));
  const auto set_links = [this, &host](auto set) {
    for (HostId controller = 1; controller <= scene_.plan.controllers; ++controller) {
      (scene_.network.*set)(host.address(), controller);
      (scene_.network.*set)(controller, host.address());
    }
  };
  set_links(&Network::cut);
  ++scene_.disasters;
  // The controllers go on placing jobs there until they notice.
  for (uint64_t delay = 0; delay < kCutOffTime; delay += kSecond)
    scene_.world.after(delay, [this, &host] { observe_lost_host(scene_, host); });
  scene_.world.after(kCutOffTime, [this, set_links] {
    set_links(&Network::heal);
    --scene_.disasters;
    scene_.disturb(kReconnectTime);
  });
}

// The survivor may have stopped before the others, which have then committed more.
void Director::lose_two_disks(Random random) {
  const size_t survivor = random.below(scene_.cluster->machines.size());
  Machine& machine = *scene_.cluster->machines[survivor];
  if (controllers_busy_ || machine.state() == nullptr || machine.state()->applied() == 0) return;
  controllers_busy_ = true;
  ++scene_.disasters;
  const Index had = machine.state()->applied();
  const uint64_t stopped = scene_.world.now();
  const bool power_cut = random.one_in(3);
  controller_outage_ = scene_.outages.size();
  scene_.outages.push_back({stopped, kNever, power_cut});
  narrate(absl::StrCat("controller ", machine.id(), " stops"));
  power_cut ? machine.lose_power() : machine.kill();
  uint64_t delay = random.one_in(2) ? 0 : random.between(kMs, 6 * kSecond);
  scene_.world.after(delay, [this] {
    narrate("the other controllers lose their disks");
    controllers_.stop(/*power_cut=*/true);
  });
  delay += random.between(200 * kMs, 2 * kSecond);
  if (random.one_in(2)) {
    const uint64_t duration = random.between(kSecond, 6 * kSecond);
    scene_.world.after(delay, [=] { start_beside_survivor(survivor, duration); });
    delay += duration + kMs;
  }
  scene_.world.after(delay, [=] { continue_from(survivor, had, stopped, random); });
}

void Director::start_beside_survivor(size_t survivor, uint64_t duration) {
  narrate("all controllers start, two of them with empty disks");
  scene_.report.coverage.count(Situation::kBesideSurvivor);
  scene_.world.after(duration, [this, &empty = controllers_.found_beside(survivor)] {
    if (empty.oracle.terms() != 0)
      scene_.findings.broken(Rule::kRestore, "empty controllers elect a primary beside a survivor");
    for (const auto& machine : empty.machines) machine->kill();
    controllers_.stop(/*power_cut=*/false);
  });
}

// `had` is the last entry that the survivor had applied.
void Director::continue_from(size_t survivor, Index had, uint64_t stopped, Random random) {
  narrate(absl::StrCat("continue from the log of controller ", survivor + 1));
  const Index committed = scene_.cluster->oracle.last_index();
  const auto saved = controllers_.continue_from(survivor);
  if (!saved.ok())
    return scene_.findings.broken(Rule::kRestore,
                                  "--force-new-cluster fails: ", saved.status().message());
  if ((*saved)->applied() < had)
    scene_.findings.broken(Rule::kRestore, "--force-new-cluster loses entry ", had);
  observe_restore(scene_, **saved, stopped);
  scene_.report.coverage.count(Situation::kSurvivor);
  if ((*saved)->applied() < committed) scene_.report.coverage.count(Situation::kLaggingSurvivor);
  rebuild_controllers(random);
}

void Director::step_clock(Random& random) {
  if (std::exchange(clock_is_wrong_, true)) return;
  const int64_t step_ms = some_step_ms(random);
  const size_t count = scene_.plan.controllers;
  const size_t spared = count > 1 && random.one_in(2) ? random.below(count) : count;
  const auto set_clocks = [this, count, spared](int64_t offset_ms, int64_t by_ms) {
    narrate(absl::StrCat(spared == count ? "all" : "most", " controllers' clocks ",
                         offset_ms == 0 ? "are corrected" : "step", " by ", by_ms / 1000, " s"));
    for (size_t i = 0; i < count; ++i)
      if (i != spared) controllers_.set_clock(i, offset_ms);
    if (by_ms < 0) scene_.steps_back.push_back(scene_.world.now());
    if (by_ms < 0) scene_.step_back_sizes.push_back(-by_ms * kMs);
    scene_.disturb(kReconnectTime);
  };
  scene_.largest_step_ms = std::max(scene_.largest_step_ms, std::abs(step_ms));
  scene_.report.coverage.count(step_ms > 0 ? Situation::kClockAhead : Situation::kClockBehind);
  set_clocks(step_ms, step_ms);
  const uint64_t duration = random.between(2 * kSecond, 25 * kSecond);
  scene_.disturb(duration);
  scene_.world.after(duration, [this, set_clocks, step_ms] {
    set_clocks(0, -step_ms);
    clock_is_wrong_ = false;
  });
}

// ---- workers and schedulers ---------------------------------------------------------------------

ComputeHost& Director::some_host(Random& random) {
  return *std::next(scene_.hosts.begin(), static_cast<int>(random.below(scene_.hosts.size())))
              ->second;
}

void Director::restart_worker(ComputeHost& host, uint64_t delay,
                              const std::function<void()>& change) {
  host.kill_worker();
  if (change) change();
  scene_.outages.push_back({scene_.world.now(), scene_.world.now() + delay});
  scene_.disturb(delay + kReconnectTime);
  scene_.world.after(delay, [&host] { host.start_worker(); });
}

void Director::move_data_directory(Random& random) {
  ComputeHost& host = some_host(random);
  narrate(absl::StrCat("the worker of ", host.name(), " restarts with another data directory"));
  restart_worker(host, random.below(2 * kSecond), [&host] { host.move_data_directory(); });
  observe_new_directory(scene_, host);
}

// An idle host gets another name and keeps its data directory. Its worker crashes later.
void Director::rename_host(Random random) {
  if (std::exchange(is_renaming_, true)) return;
  ++scene_.disasters;
  ComputeHost& host = some_host(random);
  const std::string old_name = host.name();
  if (drain_until_idle(scene_, old_name)) {
    const std::string name = old_name.back() == 'r' ? old_name.substr(0, 2) : old_name + "r";
    narrate(absl::StrCat("the worker of ", old_name, " restarts as ", name));
    scene_.report.coverage.count(Situation::kRenamedHost);
    scene_.world.after(0, [this, &host, old_name, name] {
      host.stop_worker();
      auto entry = scene_.hosts.extract(old_name);
      entry.key() = name;
      scene_.hosts.insert(std::move(entry));
      restart_worker(host, kMs, [&] { host.rename(name); });
    });
    Process::sleep(kMs);
    remove_host(scene_, old_name);
    Process::sleep(random.between(kMs, 8 * kSecond));
    scene_.world.after(0, [this, &host] { restart_worker(host, kMs, nullptr); });
    Process::sleep(kMs);
  }
  --scene_.disasters;
  is_renaming_ = false;
}

void Director::change_resources(Random& random) {
  const std::vector<Gres> choices[] = {usual_gres(),
                                       {{"gpu:h100", kHostGpus, {0, 1}}},
                                       {{"gpu:a100", kHostGpus, {0, 1}}},
                                       {{"gpu:a100", 1, {0}}, {"gpu:h100", 1, {1}}},
                                       {{"gpu:h100", 1, {0}}, {"gpu", 1, {1}}}};
  ComputeHost& host = some_host(random);
  const std::vector<Gres>& gres = one_of(random, choices);
  const auto cpus = static_cast<uint32_t>(random.one_in(3) ? random.between(1, scene_.plan.cpus)
                                                           : scene_.plan.cpus);
  std::string text = absl::StrCat("the worker of ", host.name(), " restarts with ", cpus, " CPUs");
  for (const Gres& each : gres) absl::StrAppend(&text, ", ", each.name, ":", each.count);
  narrate(text);
  scene_.report.coverage.count(Situation::kOtherResources);
  changed_hosts_.insert(host.name());
  restart_worker(host, random.below(2 * kSecond), [&] { host.reconfigure(cpus, gres); });
}

void Director::return_resources() {
  for (const std::string& name : std::exchange(changed_hosts_, {})) {
    ComputeHost& host = *scene_.hosts.at(name);
    restart_worker(host, kMs, [&] { host.reconfigure(scene_.plan.cpus, usual_gres()); });
  }
}

void Director::restart_daemon(Random& random) {
  const uint64_t delay = random.below(2 * kSecond);
  const uint64_t choice = random.below(5);
  if (choice < 2) {
    ComputeHost& host = some_host(random);
    narrate(absl::StrCat("the worker of ", host.name(), " restarts"));
    return restart_worker(host, delay, nullptr);
  }
  scene_.disturb(delay + kReconnectTime);
  if (choice < 4) {
    SchedulerHost& scheduler = *one_of(random, schedulers_);
    narrate(absl::StrCat("scheduler ", scheduler.name(), " restarts"));
    scheduler.kill();
    return scene_.world.after(delay, [&scheduler] { scheduler.start(); });
  }
  if (std::exchange(controllers_busy_, true)) return;
  Machine& machine = *one_of(random, scene_.cluster->machines);
  narrate(absl::StrCat("controller ", machine.id(), " restarts"));
  machine.kill();
  scene_.outages.push_back({scene_.world.now(), scene_.world.now() + delay});
  scene_.world.after(delay, [this, &machine] {
    machine.start();
    controllers_busy_ = false;
  });
}

}  // namespace xce::sim::disasters
