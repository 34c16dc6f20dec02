// A call of a pool's provider, and its answer. docs/reference/providers.md says what each part means.
// PURE.
#ifndef XCE_SCHEDULER_POOLS_PROVIDER_CALL_H_
#define XCE_SCHEDULER_POOLS_PROVIDER_CALL_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "model/types/pool.h"

namespace xce::sched {

inline constexpr size_t kMaxInstancesPerCall = 64;  // of start and stop

enum class ProviderAction : uint8_t { kStart, kStop, kList };
inline const char* name_of(ProviderAction action) {
  if (action == ProviderAction::kList) return "list";
  return action == ProviderAction::kStart ? "start" : "stop";
}

struct ProviderInstance {
  std::string key, host, id;
  JobId job = 0;
  bool joined = false;
};

struct ProviderCall {
  ProviderAction action = ProviderAction::kList;
  Pool pool;
  std::vector<ProviderInstance> instances;
  int64_t began_ms = 0, deadline_ms = 0;  // on the scheduler's monotonic clock
};

enum class InstanceState : uint8_t { kUnknown, kRunning, kStopping, kStopped, kFailed };

struct InstanceReport {
  std::string key;
  InstanceState state = InstanceState::kUnknown;
  std::string id = {}, host = {}, error = {}, notice = {};
  bool retry = false;  // a start has failed only because the call had no time left
};

struct ProviderAnswer {
  std::string error;  // if it is set, nothing is known
  std::vector<InstanceReport> instances = {};
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_PROVIDER_CALL_H_
