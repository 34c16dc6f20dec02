#include "e2e/sim/fault_sim/system/cluster_faults.h"

#include <algorithm>
#include <utility>

#include "e2e/sim/fault_sim/system/host_faults.h"

namespace xce::sim {
namespace {

// With syncs of up to 800 ms.
constexpr uint64_t kElectWithin = 15 * kSecond;

std::string for_ms(uint64_t duration) { return absl::StrCat(" for ", duration / kMs, " ms"); }

}  // namespace

ClusterFaults::ClusterFaults(Scene* scene, std::vector<std::unique_ptr<Machine>>* controllers,
                             std::vector<std::unique_ptr<SchedulerHost>>* schedulers)
    : scene_(*scene),
      controllers_(*controllers),
      schedulers_(*schedulers),
      faults_(&scene->world, &scene->network, controllers) {}

void ClusterFaults::until(uint64_t duration, std::function<void()> end) {
  end_time_ = std::max(end_time_, scene_.world.now() + duration);
  scene_.world.after(duration, std::move(end));
}

std::string ClusterFaults::cause(EventKind kind, Random& random) {
  const uint64_t duration = fault_duration(scene_.setup, random);
  switch (kind) {
    case EventKind::kControllerFault: return short_fault(random);
    case EventKind::kOutage: return outage(random, std::max(duration, kSecond), /*of_all=*/false);
    case EventKind::kLongOutage:  // sometimes also beyond the wait for a lost host
      return outage(random, scene_.setup.lease_ms * kMs + random.between(1, 15) * kSecond,
                    /*of_all=*/true);
    case EventKind::kSlowDisks: return delay_disks(random, duration, /*hang=*/false);
    case EventKind::kHungDisk: return delay_disks(random, duration, /*hang=*/true);
    case EventKind::kCorruptState: return corrupt_state(random);
    case EventKind::kFilterBan: {
      if (!scene_.setup.filter) return "";
      const std::string user = one_of(random, kJobOwners);
      scene_.banned_since.emplace(user, scene_.world.now());
      return "the submit filter rejects " + user + " from now on";
    }
    default: return hit_scheduler(kind, random, duration);
  }
}

std::string ClusterFaults::short_fault(Random& random) {
  const auto kind = static_cast<Faults::Kind>(random.below(Faults::kKinds));
  if (kind == Faults::kClock) {  // only ever of a minority
    if (controllers_.size() < 3) return "";
    scene_.troubles.begin(Trouble::kClock);
    controllers_[0]->jump_wall_clock(static_cast<int64_t>(random.below(7'200'000)) - 3'600'000);
    return "the clock of node 1 is set wrong";
  }
  // These may keep a controller that still counts itself as the primary from answering.
  const bool degrades = kind == Faults::kIsolate || kind == Faults::kCutOne ||
                        kind == Faults::kCutOneWay || kind == Faults::kDelay ||
                        kind == Faults::kSlowDisk || kind == Faults::kRefuse;
  // A write that has begun on a slow disk outlasts the fault.
  const uint64_t duration = Faults::kLongest * (kind == Faults::kSlowDisk ? 2 : 1);
  if (degrades) scene_.troubles.begin(Trouble::kControllers, "", duration);
  disrupted_until_ = std::max(disrupted_until_, scene_.world.now() + duration);
  until(duration, [] {});
  return faults_.cause(kind, random.next());
}

std::string ClusterFaults::outage(Random& random, uint64_t duration, bool of_all) {
  const bool power = random.one_in(2);
  const size_t count = controllers_.size();
  const size_t spared = count > 1 && !of_all ? random.below(2 * count) : count;
  for (size_t i = 0; i < controllers_.size(); ++i) {
    if (i == spared) continue;
    Machine* const machine = controllers_[i].get();
    power ? machine->lose_power() : machine->kill();
    until(duration, [machine] { machine->start(); });
  }
  disrupted_until_ = std::max(disrupted_until_, scene_.world.now() + duration);
  return absl::StrCat(spared < controllers_.size() ? "most" : "all", " controllers ",
                      power ? "lose power" : "are killed", for_ms(duration));
}

std::string ClusterFaults::delay_disks(Random& random, uint64_t duration, bool hang) {
  const uint64_t sync = hang ? duration : random.between(100, 800) * kMs;
  const size_t only = hang ? random.below(controllers_.size()) : 0;
  for (size_t i = 0; i < controllers_.size(); ++i) {
    if (hang && i != only) continue;
    Machine* const machine = controllers_[i].get();
    if (hang)
      machine->hang_disk_until(scene_.world.now() + duration);
    else
      machine->set_disk_delay(sync, sync);
    until(duration, [machine] { machine->set_disk_delay(50 * kUs, 2 * kMs); });
  }
  scene_.troubles.begin(Trouble::kControllers, "", duration + (hang ? 0 : 2 * sync));
  if (!hang)
    return absl::StrCat("syncs of all controllers take ", sync / kMs, " ms", for_ms(duration));
  disrupted_until_ = std::max(disrupted_until_, scene_.world.now() + duration);
  return absl::StrCat("the disk of node ", only + 1, " hangs", for_ms(duration));
}

// Once in a run, so that the majority stays right.
std::string ClusterFaults::corrupt_state(Random& random) {
  Machine* const machine = controllers_[random.below(controllers_.size())].get();
  if (has_corrupted_ || controllers_.size() < 3 || !machine->up()) return "";
  has_corrupted_ = true;
  machine->corrupt_state();
  return absl::StrCat("the state of node ", machine->id(), " is corrupted");
}

std::string ClusterFaults::hit_scheduler(EventKind kind, Random& random, uint64_t duration) {
  SchedulerHost* const scheduler = schedulers_[random.below(schedulers_.size())].get();
  scene_.troubles.begin(Trouble::kScheduler, "", duration);
  std::string what = name_of(kind);
  if (kind == EventKind::kKillScheduler) {
    scheduler->kill();
    until(duration, [scheduler] { scheduler->start(); });
  } else if (kind == EventKind::kPauseScheduler) {
    scheduler->set_paused(true);
    until(duration, [scheduler] { scheduler->set_paused(false); });
  } else {
    const uint64_t delay = random.between(20, 900) * kMs;
    absl::StrAppend(&what, " by ", delay / kMs, " ms:");
    scene_.network.set_extra_delay(scheduler->address(), delay);
    until(duration, [this, scheduler] { scene_.network.set_extra_delay(scheduler->address(), 0); });
  }
  return absl::StrCat(what, " ", scheduler->name(), for_ms(duration));
}

void ClusterFaults::watch() {
  const uint64_t now = scene_.world.now();
  bool serves = false;
  for (const auto& machine : controllers_) {
    if (machine->serving() && !machine->paused()) {
      serves = true;
      if (std::exchange(primary_, machine.get()) != machine.get()) scene_.primary_since = now;
    }
    if (!has_corrupted_ && machine->up() && machine->consensus()->log().state_mismatches != 0)
      scene_.findings.broken(Rule::kPrimary, "node ", machine->id(),
                             " raises a false alarm: ", machine->consensus()->log().state_alarm);
    if (now <= disrupted_until_) continue;
    machine->look_after();
    machine->start();
  }
  if (serves) {
    if (no_primary_) scene_.troubles.end(*std::exchange(no_primary_, std::nullopt));
    return;
  }
  if (!no_primary_) no_primary_ = scene_.troubles.begin(Trouble::kControllers);
  if (now > std::max(scene_.troubles.at(*no_primary_).from, disrupted_until_) + kElectWithin)
    scene_.findings.broken(Rule::kPrimary,
                           "all controllers run and reach each other, but none has ", "served for ",
                           kElectWithin / kSecond, " s");
}

}  // namespace xce::sim
