#include "e2e/soak/plan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "e2e/sim/fault_sim/random.h"

namespace xce::e2e {
namespace {

constexpr int kCalmMs[] = {400, 2200};
constexpr int kRestartMs[] = {0, 1500};  // how long a daemon is gone
constexpr int kPauseMs[] = {300, 2500};
constexpr int kPartitionMs[] = {300, 3000};
constexpr uint64_t kLongOneIn = 5;       // of partitions and pauses of workers,
constexpr int kLongMs[] = {6000, 9000};  // longer than their leases

bool is_of_ways(Harm harm) {
  return harm == Harm::kFreeze || harm == Harm::kMute || harm == Harm::kDeaf ||
         harm == Harm::kCut || harm == Harm::kApart;
}

template <class T>
void shuffle(std::vector<T>* items, sim::Random* random) {
  for (size_t i = items->size(); i > 1; --i) std::swap((*items)[i - 1], (*items)[random->below(i)]);
}

int lasts_ms(const Fault& fault, sim::Random* random) {
  const auto between = [random](const int(&range)[2]) {
    return static_cast<int>(
        random->between(static_cast<uint64_t>(range[0]), static_cast<uint64_t>(range[1])));
  };
  const bool restart =
      fault.harm == Harm::kKill || fault.harm == Harm::kTerminate || fault.harm == Harm::kPoor;
  if (fault.victim == Victim::kWorker && !restart && random->one_in(kLongOneIn))
    return between(kLongMs);
  if (restart) return between(kRestartMs);
  return is_of_ways(fault.harm) ? between(kPartitionMs) : between(kPauseMs);
}

}  // namespace

const std::vector<Harm>& harms_of(Victim victim) {
  static const std::vector<Harm> kAnyDaemon = {Harm::kKill,   Harm::kTerminate, Harm::kPause,
                                               Harm::kFreeze, Harm::kMute,      Harm::kDeaf,
                                               Harm::kCut,    Harm::kApart,     Harm::kUnread};
  static const std::vector<Harm> kController = [] {
    std::vector<Harm> all = kAnyDaemon;
    all.insert(all.end(), {Harm::kClock, Harm::kDisk, Harm::kPoor});
    return all;
  }();
  static const std::vector<Harm> kControllers = {Harm::kKill,   Harm::kTerminate, Harm::kPause,
                                                 Harm::kFreeze, Harm::kCut,       Harm::kUnread};
  static const std::vector<Harm> kTwo = {Harm::kKill, Harm::kTerminate, Harm::kPause};
  switch (victim) {
    case Victim::kPrimary:
    case Victim::kStandby: return kController;
    case Victim::kAllControllers: return kControllers;
    case Victim::kPrimaryAndWorker:
    case Victim::kNamesAndPrimary: return kTwo;
    default: return kAnyDaemon;
  }
}

Fault among_hosts(Fault fault) {
  if (fault.victim == Victim::kNamesAndPrimary) fault.victim = Victim::kPrimary;
  if (fault.victim == Victim::kApiserver && is_of_ways(fault.harm)) fault.harm = Harm::kPause;
  return fault;
}

std::vector<Fault> make_plan(uint64_t seed, size_t count) {
  sim::Random random(seed);
  std::vector<Victim> round;
  std::vector<std::vector<Harm>> left(kVictims);  // not done to each victim yet
  for (int i = 0; i < kVictims; ++i) round.push_back(static_cast<Victim>(i));
  std::vector<Fault> plan;
  while (plan.size() < count) {
    if (plan.size() % kVictims == 0) shuffle(&round, &random);
    Fault fault;
    fault.victim = round[plan.size() % kVictims];
    std::vector<Harm>& harms = left[static_cast<size_t>(fault.victim)];
    if (harms.empty()) {
      harms = harms_of(fault.victim);
      shuffle(&harms, &random);
    }
    fault.harm = harms.back();
    harms.pop_back();
    fault.which = static_cast<uint32_t>(random.below(1u << 20));
    fault.calm_ms = static_cast<int>(random.between(kCalmMs[0], kCalmMs[1]));
    fault.lasts_ms = lasts_ms(fault, &random);
    plan.push_back(fault);
  }
  return plan;
}

const char* name_of(Victim victim) {
  switch (victim) {
    case Victim::kPrimary: return "primary";
    case Victim::kStandby: return "standby";
    case Victim::kAllControllers: return "all controllers";
    case Victim::kActiveScheduler: return "active scheduler";
    case Victim::kStandbyScheduler: return "standby scheduler";
    case Victim::kWorker: return "worker";
    case Victim::kApiserver: return "apiserver";
    case Victim::kPrimaryAndWorker: return "primary and worker";
    case Victim::kNamesAndPrimary: return "name server and primary";
  }
  return "?";
}

const char* name_of(Harm harm) {
  switch (harm) {
    case Harm::kKill: return "killed";
    case Harm::kTerminate: return "restarted";
    case Harm::kPause: return "paused";
    case Harm::kFreeze: return "partitioned";
    case Harm::kMute: return "not heard";
    case Harm::kDeaf: return "hears nothing";
    case Harm::kCut: return "connections cut";
    case Harm::kApart: return "one controller out of reach";
    case Harm::kClock: return "clock a day ahead";
    case Harm::kDisk: return "slow disk";
    case Harm::kUnread: return "log unread";
    case Harm::kPoor: return "killed, back with few descriptors";
  }
  return "?";
}

std::string describe(const Fault& fault) {
  return absl::StrCat(name_of(fault.victim), ": ", name_of(fault.harm), " for ", fault.lasts_ms,
                      " ms");
}

}  // namespace xce::e2e
