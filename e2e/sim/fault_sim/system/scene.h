// What all parts of a whole-system run share.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_SCENE_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_SCENE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "controller/state/state.h"
#include "e2e/sim/fault_sim/hosts/compute_host.h"
#include "e2e/sim/fault_sim/os/user_client.h"
#include "e2e/sim/fault_sim/system/findings.h"
#include "e2e/sim/fault_sim/system/history.h"
#include "e2e/sim/fault_sim/system/plan.h"
#include "e2e/sim/fault_sim/system/rights.h"
#include "e2e/sim/fault_sim/system/troubles.h"

namespace xce::sim {

inline constexpr HostId kLoginHost = 100, kFirstSchedulerHost = 150, kFirstComputeHost = 200;
inline constexpr int kCommandDeadlineMs = 5000;

// The site: its users, and what its administrator sets up.
inline constexpr const char* kJobOwners[] = {"ann", "bob"};
inline constexpr char kOnlooker[] = "eve", kAdministrator[] = "root";
inline constexpr const char* kQueueNames[] = {"default", "low", "high"};
inline constexpr char kAccount[] = "lab", kQosName[] = "fast", kLicenseName[] = "solver";
// Jobs of kQosName may preempt those of this QOS, once they have run for kSlowQosMinRunS.
inline constexpr char kSlowQos[] = "slow";
inline constexpr uint32_t kSlowQosMinRunS = 3;
inline constexpr char kGuaranteedAccount[] = "core";  // may preempt the jobs of kAccount
inline constexpr char kUnknownAccount[] = "lba";      // is never added
inline constexpr uint64_t kHostMemoryMb = 1024, kFilterMemoryMb = 512;
inline constexpr uint32_t kPreemptNoticeS = 3;  // of the queue "low", with Feature::kGrace
inline constexpr uint32_t kHostGpus = 2;

inline Identity identity_of(const std::string& user) {
  return user_named(user, user == kAdministrator ? 0 : 1000 + static_cast<uint32_t>(user[0]));
}
// A text that a user puts into every private field.
inline constexpr char kSecretPrefix[] = "secret-of-";
inline std::string secret_of(const std::string& user) { return kSecretPrefix + user; }

struct Scene {
  World& world;
  Network& network;
  Clients& clients;
  const Setup& setup;
  const state::State& state;  // the reference state, after the newest committed entry
  Findings& findings;
  RunReport& report;
  Troubles troubles{&world};
  History history = {};
  std::map<std::string, std::unique_ptr<ComputeHost>> hosts = {};
  std::set<std::string> pooled = {};  // hosts that have power only as an instance of a pool
  std::map<std::string, uint64_t> banned_since = {};  // users whom the submit filter rejects
  // Only role runs change these four.
  std::vector<Rights> rights = {{}};                 // the newest is last
  std::map<const Command*, SiteRole> acted_as = {};  // for accepted commands of the newest entry
  std::vector<ApiToken> tokens = {};                 // that users hold, whether listed or not
  std::set<std::string> revoked_serials = {};        // of certificates, as acknowledged
  std::function<void(Moment, JobId)> on_moment = {};
  std::function<void(const std::string& host, uint64_t downtime)> restart_worker = {};
  uint64_t primary_since = 0;  // when the present primary was first seen to serve
  size_t awaited_hosts = 0;    // that are up, but have not joined that primary
  bool peace = false;          // all faults have ended
};

inline std::string host_named(int number) { return absl::StrCat("n", number); }

// Of a true duration, an attempt pays only what the clock of its first host has measured.
inline uint64_t billable(const Scene& scene, const AttemptFacts& attempt, uint64_t duration) {
  const Clock& clock = scene.hosts.at(attempt.hosts.front())->clock();
  return std::min(duration, static_cast<uint64_t>(clock.scaled(duration)));
}

template <typename T, size_t kSize>
const T& one_of(Random& random, const T (&choices)[kSize]) {
  return choices[random.below(kSize)];
}

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_SCENE_H_
