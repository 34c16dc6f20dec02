#include "e2e/sim/fault_sim/system/host_faults.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_join.h"
#include "e2e/sim/fault_sim/system/pools.h"
#include "e2e/sim/fault_sim/system/racks.h"

namespace xce::sim {
namespace {

constexpr uint64_t kUnkillableAtLeast = 25 * kSecond;  // a shepherd gives up after 30 s
constexpr uint64_t kKillOrphansTime = 11 * kSecond;    // that a starting worker may spend in vain

uint64_t known_data_dir(const Scene& scene, const std::string& host) {
  const auto found = scene.state.hosts().find(host);
  return found == scene.state.hosts().end() ? 0 : found->second.attrs.data_dir_id;
}

// The controllers go on placing jobs on a wiped host until its new worker has joined, which can take
// until its old connection has timed out. They cannot know that these jobs did not start.
void damage_until_rejoined(Scene& scene, const std::string& host, uint64_t wiped_dir) {
  constexpr uint64_t kLookEvery = 200 * kMs;
  if (wiped_dir == 0 || known_data_dir(scene, host) != wiped_dir) return;
  scene.troubles.begin(Trouble::kDamage, host, kLookEvery);
  scene.world.after(kLookEvery,
                    [&scene, host, wiped_dir] { damage_until_rejoined(scene, host, wiped_dir); });
}

}  // namespace

uint64_t fault_duration(const Setup& setup, Random& random) {
  const uint64_t most = setup.longest_fault >> (random.one_in(2) ? 0 : random.between(1, 3));
  return random.between(200 * kMs, most);
}

std::string HostFaults::cause(EventKind kind, Random& random, JobId job) {
  std::vector<std::string> hosts = {absl::StrCat("n", random.between(1, scene_.setup.hosts))};
  const uint64_t which = random.one_in(2) ? 0 : random.next();
  if (const Job* const record = scene_.state.job(job); record != nullptr && !record->allocs.empty())
    hosts = {record->allocs[which % record->allocs.size()].host};
  if (random.one_in(7))
    for (const auto& [name, host] : scene_.hosts)
      if (!random.one_in(4) && name != hosts[0]) hosts.push_back(name);
  if (hosts.size() == 1 && which % 3 == 1) {
    hosts = rack_of(scene_.setup, hosts[0]);
    if (hosts.size() > 1) scene_.report.coverage.count(Situation::kRackFault);
  }
  uint64_t duration = fault_duration(scene_.setup, random);
  if (kind == EventKind::kUnkillable) duration += kUnkillableAtLeast;
  if (kind == EventKind::kGpuFault) duration += kGpuNoticeTime;
  const bool can_be_final = kind == EventKind::kPowerCut || kind == EventKind::kHungHostDisk;
  if (random.one_in(4) && can_be_final && hosts.size() == 1 &&
      !may_be_pooled(scene_.setup, hosts[0]) && 2 * (dead_.size() + 1) <= scene_.hosts.size()) {
    dead_.insert(hosts[0]);
    duration = kForever;
  }
  // The hosts of pools come and go, so they may not be part of a mass silence to its end.
  const size_t lasting = std::count_if(hosts.begin(), hosts.end(), [this](const std::string& host) {
    return !may_be_pooled(scene_.setup, host);
  });
  const bool most = lasting > 1 && 2 * lasting > scene_.hosts.size();
  for (const std::string& host : hosts) hit(kind, host, random, duration, most);
  const bool lasts = kind != EventKind::kKillShepherd && kind != EventKind::kHostClock;
  return absl::StrCat(name_of(kind), " ", absl::StrJoin(hosts, ","),
                      !lasts                 ? ""
                      : duration == kForever ? " for ever"
                                             : absl::StrCat(" for ", duration / kMs, " ms"));
}

void HostFaults::power_cycle(const std::string& host, uint64_t duration) {
  hold(host, kOff, duration);
}

void HostFaults::set_present(const std::string& host, bool present) {
  if (present) {
    absent_.erase(host);
    delay_start(host);
  } else {
    absent_.insert(host);
  }
  apply_conditions(host);
}

void HostFaults::hit(EventKind kind, const std::string& host, Random& random, uint64_t duration,
                     bool most) {
  ComputeHost& machine = *scene_.hosts.at(host);
  switch (kind) {
    case EventKind::kPowerCut: return hold(host, kOff, duration);
    case EventKind::kDisklessReboot:
    case EventKind::kWipe:
      hold(host, kind == EventKind::kWipe ? kWorkerDown : kOff, duration);
      // Without a fixed ID, the worker is now another machine to the controllers. They refuse it
      // until an administrator removes the host.
      scene_.troubles.begin(Trouble::kDamage, host, scene_.setup.diskless ? duration : kForever);
      if (scene_.setup.diskless)
        scene_.world.after(duration, [this, host, wiped_dir = known_data_dir(scene_, host)] {
          damage_until_rejoined(scene_, host, wiped_dir);
        });
      return machine.wipe_data_directory();
    case EventKind::kKillWorker: return hold(host, kWorkerDown, duration, most);
    case EventKind::kKillShepherd:
      scene_.troubles.begin(Trouble::kDamage, host, 0);
      return machine.kill_shepherd(random.next());
    case EventKind::kFreeze: return hold(host, kFrozen, duration, most);
    case EventKind::kUnplug: return hold(host, kUnplugged, duration, most);
    case EventKind::kSlowHostDisk: return hold(host, kSlowDisk, duration);
    case EventKind::kHungHostDisk: return hold(host, kHungDisk, duration);
    case EventKind::kGpuFault: return fail_gpu(host, random, duration);
    case EventKind::kCannotLaunch:
      scene_.troubles.begin(Trouble::kCannotLaunch, host, duration);
      end_time_ = std::max(end_time_, scene_.world.now() + duration);
      return machine.fail_launches(scene_.world.now() + duration);
    case EventKind::kUnkillable:
      scene_.troubles.begin(Trouble::kUnkillable, host, duration);
      end_time_ = std::max(end_time_, scene_.world.now() + duration);
      return machine.make_unkillable(scene_.world.now() + duration);
    default:
      machine.clock().set_wall_offset_ms(static_cast<int64_t>(random.below(7'200'000)) - 3'600'000);
  }
}

void HostFaults::hold(const std::string& host, Condition condition, uint64_t duration, bool most) {
  constexpr Trouble::Kind kTroubles[kConditions] = {Trouble::kPowerOff, Trouble::kSilent,
                                                    Trouble::kSilent,   Trouble::kSilent,
                                                    Trouble::kSlowDisk, Trouble::kHungDisk};
  const size_t trouble = scene_.troubles.begin(kTroubles[condition], host, duration);
  scene_.troubles.at(trouble).with_most_hosts = most;
  ++conditions_[host][condition];
  apply_conditions(host);
  if (duration == kForever) return;
  end_time_ = std::max(end_time_, scene_.world.now() + duration);
  scene_.world.after(duration, [this, host, condition] {
    scene_.world.tell(absl::StrCat("a fault of ", host, " ends"));
    --conditions_[host][condition];
    if (condition == kOff || condition == kWorkerDown) delay_start(host);
    apply_conditions(host);
  });
}

// Programs notice at once, and the worker a moment later.
void HostFaults::fail_gpu(const std::string& host, Random& random, uint64_t duration) {
  SimulatedGpus* const gpus = &scene_.hosts.at(host)->gpus();
  const std::string card = gpus->uuid_of(random.one_in(3) ? kHostGpus - 1 : 0);
  const bool harmless = random.one_in(3);
  const Trouble::Kind kind = harmless ? Trouble::kWarnedGpu : Trouble::kFailedGpu;
  for (const Trouble* const fault : scene_.troubles.find(kind, host, scene_.world.now()))
    if (fault->gpu == card) return;
  scene_.troubles.at(scene_.troubles.begin(kind, host, duration)).gpu = card;
  end_time_ = std::max(end_time_, scene_.world.now() + duration);
  const auto set = harmless ? &SimulatedGpus::set_warned : &SimulatedGpus::set_failed;
  scene_.world.after(random.below(kGpuNoticeTime), [=] { (gpus->*set)(card, true); });
  scene_.world.after(duration, [=] { (gpus->*set)(card, false); });
  if (harmless) return;
  for (auto& [id, job] : scene_.history.jobs) {
    const AttemptFacts* const attempt = job.open_attempt();
    if (attempt == nullptr || attempt->gpus.count(card) == 0) continue;
    const Execution* const script = attempt->script();
    if (script != nullptr && script->running() && script->crash) script->crash();
  }
}

// A worker that starts needs its disk before it can join.
void HostFaults::delay_start(const std::string& host) {
  const uint64_t now = scene_.world.now();
  uint64_t until = scene_.troubles.any(Trouble::kSlowDisk, host, now) ? now + 4 * kSecond : now;
  for (const Trouble* const hang : scene_.troubles.find(Trouble::kHungDisk, host, now))
    until = std::max(until, hang->to);
  if (scene_.troubles.any(Trouble::kUnkillable, host, now)) until += kKillOrphansTime;
  if (until > now) scene_.troubles.begin(Trouble::kSilent, host, until - now);
}

void HostFaults::apply_conditions(const std::string& name) {
  ComputeHost& host = *scene_.hosts.at(name);
  const std::array<int, kConditions>& holds = conditions_[name];
  for (HostId controller = 1; controller <= scene_.setup.controllers; ++controller) {
    for (const auto& [from, to] :
         {std::pair(host.address(), controller), {controller, host.address()}}) {
      if (holds[kFrozen] + holds[kUnplugged] != 0)
        scene_.network.cut(from, to);
      else
        scene_.network.heal(from, to);
    }
  }
  if (holds[kOff] != 0 || absent_.count(name) != 0) return host.lose_power();
  const bool slow = holds[kSlowDisk] != 0;
  host.set_disk_delay(slow ? 100 * kMs : 50 * kUs, slow ? 800 * kMs : 2 * kMs);
  host.set_disk_hung(holds[kHungDisk] != 0);
  host.boot();
  if (holds[kWorkerDown] != 0)
    host.kill_worker();
  else
    host.start_worker();
  host.set_frozen(holds[kFrozen] != 0);
}

}  // namespace xce::sim
