// The rules about pools. They compare the log with what the provider was asked for and really has.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_POOL_CHECKS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_POOL_CHECKS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "e2e/sim/fault_sim/system/scene.h"
#include "scheduler/pipeline/provider.h"

namespace xce::sim {

// The host key of a machine that must not join.
inline constexpr char kOutsiderKey[] = "outsider";

class PoolChecks {
 public:
  explicit PoolChecks(Scene* scene) : scene_(*scene) {}

  // After the reference state has applied the entry, and LogObserver has seen it.
  void applied(const Entry& entry, const state::Applied& applied);
  // A client has received this refusal.
  void refused(const Identity& who, const CodedText& why);
  // Before the call takes effect.
  void provider_called(const sched::ProviderCall& call);
  void instance_created(const std::string& key);
  // Call this often.
  void check_strays();
  // All pools have settled, so none may start or stop a host any more.
  void expect_no_changes() { has_settled_ = true; }

 private:
  struct Intent {
    size_t order = 0;
    uint32_t maximum = 0;  // of its pool, at that time
  };
  struct Bill {
    uint64_t hosts = 0, price_micros = 0;  // now
    uint64_t host_ms = 0, micro_ms = 0, entries = 0;
  };

  void note_definitions(const Op& op);
  void check_join(const Join& join, const Result& result);
  void check_outage(const Command& command);
  void accepted(const Command& command, const InstanceChange& change);
  void check_need(const std::string& pool, uint32_t hosts);
  void follow_records();
  bool could_start(const Job& job) const;
  void note_demand();
  void check_cost();
  void check_stop(const sched::ProviderCall& call, const std::string& key);

  Scene& scene_;
  std::map<std::string, uint32_t> maximums_;  // by pool
  std::map<std::string, Intent> intents_;     // by key, also of adoptions
  std::map<std::string, Instance> records_;   // by host, before the entry
  // Of the entry: the maximum at an adoption, and the hosts that an administrator has forgotten.
  uint32_t maximum_at_adoption_ = 0;
  std::set<std::string> forgotten_;
  std::set<JobId> have_ended_;  // at some time
  // By pool: the most hosts that it may start now, and until when each number held.
  std::map<std::string, uint32_t> demand_;
  std::map<std::string, std::map<uint32_t, uint64_t>> demand_until_;
  std::map<uint64_t, Bill> bills_;  // by the pool's ID
  int64_t billed_until_ms_ = 0;
  uint64_t faults_seen_at_ = 0;
  bool has_settled_ = false;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_POOL_CHECKS_H_
