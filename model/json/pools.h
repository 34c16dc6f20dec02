// Pools with their hosts as JSON, and requests about those hosts. PURE.
#ifndef XCE_MODEL_JSON_POOLS_H_
#define XCE_MODEL_JSON_POOLS_H_

#include <array>
#include <cstdint>
#include <vector>

#include "model/json/json.h"

namespace xce {

inline constexpr std::array kPoolPhases = {InstancePhase::kStarting, InstancePhase::kRunning,
                                           InstancePhase::kDraining, InstancePhase::kStopping};

enum class PoolHosts { kListed, kCounted };  // kCounted leaves out status.instances

// An array of the pools among `policies`, with their cost and host time as of now_ms.
Json pools_json(const std::vector<Policy>& policies, const std::vector<Host>& hosts, int64_t now_ms,
                PoolHosts detail = PoolHosts::kListed);

// {"action", "host", "pool", "reason"}, with an administrator's action. Throws BadRequest.
PoolControl read_pool_control(const JsonRequest& from);

}  // namespace xce

#endif  // XCE_MODEL_JSON_POOLS_H_
