// The limits and defaults of pools, and what follows from a pool's definition. The controllers, the
// scheduler and the commands share these rules. PURE.
#ifndef XCE_MODEL_CONFIGURATION_POOL_RULES_H_
#define XCE_MODEL_CONFIGURATION_POOL_RULES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "model/types/host.h"
#include "model/types/pool.h"

namespace xce {

inline constexpr size_t kMaxPools = 100;
inline constexpr size_t kMaxPoolHosts = 10'000;      // host names of one pool
inline constexpr size_t kMaxAllPoolHosts = 100'000;  // of all pools together
inline constexpr size_t kMaxPoolBytes = 16384;       // of all texts of its definition
inline constexpr size_t kMaxInstanceChanges = 1024;  // per request
inline constexpr size_t kMaxProviderIdBytes = 256;
inline constexpr uint64_t kMicrosPerUnit = 1'000'000;

inline constexpr uint32_t kDefaultIdleS = 600, kDefaultJoinTimeoutS = 600;
inline constexpr uint32_t kDefaultProviderTimeoutS = 60, kDefaultListDelayS = 60;

// The pool with the defaults in place of times of 0.
Pool with_defaults(Pool pool);

// Why the definition is invalid, or nothing.
CodedText check_pool(const Pool& pool);

// All names that the pool's hosts may have, in the order in which they are used.
std::vector<std::string> host_names_of(const Pool& pool);
// What a host of the pool is expected to offer.
HostAttrs shape_of(const Pool& pool, const std::string& host);
// How a host falls short of that shape, or nothing.
CodedText shortfall_of(const Pool& pool, const HostAttrs& host);

// Of the settings that decide where the provider looks for instances, and when it may be believed.
uint64_t provider_hash(const Pool& pool);
// The text with which all keys of the pool's instances begin.
std::string key_prefix_of(const Pool& pool);
// The same for the hosts that it has adopted, whose keys its provider has never seen.
std::string adopted_key_prefix_of(const Pool& pool);
// Whether this can be the key of one of the pool's instances. A key is also a valid host name.
bool is_key_of(const Pool& pool, std::string_view key);

inline constexpr int64_t kLongestBackoffMs = 600'000;
// Whether the pool starts no host now. A time too far ahead comes from a clock that was wrong.
inline bool is_backing_off(const PoolStatus& status, int64_t now_ms) {
  return now_ms < status.retry_ms && status.retry_ms - now_ms <= 2 * kLongestBackoffMs;
}

}  // namespace xce

#endif  // XCE_MODEL_CONFIGURATION_POOL_RULES_H_
