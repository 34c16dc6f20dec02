// The pools of a simulated cluster: what follows from their plan, and how they must end up.
#ifndef XCE_E2E_SIM_FAULT_SIM_SYSTEM_POOLS_H_
#define XCE_E2E_SIM_FAULT_SIM_SYSTEM_POOLS_H_

#include <cstdint>
#include <set>
#include <string>

#include "e2e/sim/fault_sim/system/scene.h"

namespace xce::sim {

// Whether the host belongs to a pool, or may be adopted by one.
bool may_be_pooled(const Setup& setup, const std::string& host);
// Such a host must stay in the log. Otherwise its pool may start a second one of that name.
bool awaits_adoption(const Scene& scene, const std::string& host);
const PoolPlan& plan_of_pool(const Setup& setup, const std::string& name);
// The number of its first host, which may be one that it has adopted.
int first_pooled_host(const Scene& scene, const PoolPlan& plan);
// The maximum that a pool gets when the faults have ended.
uint32_t final_maximum(const Scene& scene, const PoolPlan& plan);
// The `dead` hosts, and those of pools that are too small for the job or beyond the final maximum.
std::set<std::string> unusable_for(const Scene& scene, const JobSpec& spec,
                                   std::set<std::string> dead);

// From the reference state. Each returns null if there is none.
const Pool* stored_pool(const Scene& scene, const std::string& name);
const Host* stored_host(const Scene& scene, const std::string& name);
const Host* record_of_key(const Scene& scene, const std::string& key);

// Whether a pool still calls the provider with the key prefix and settings of this instance.
bool is_findable(const Scene& scene, const InstanceFacts& instance);
// How the log or the provider differs from what an empty queue calls for, or "".
std::string unsettled_pool(const Scene& scene);

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_SYSTEM_POOLS_H_
