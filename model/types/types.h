// Names and enumerations that all of XCE shares. PURE. The enumerations are generated from
// model/schema/client.capnp.
#ifndef XCE_MODEL_TYPES_TYPES_H_
#define XCE_MODEL_TYPES_TYPES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "model/types/enums.h"

namespace xce {

using JobId = uint64_t;
using Index = uint64_t;  // of the replicated log; 0: before everything

struct ClientId {  // random, 128 bits
  uint64_t hi = 0;
  uint64_t lo = 0;
  friend bool operator<(const ClientId& a, const ClientId& b) {
    return a.hi != b.hi ? a.hi < b.hi : a.lo < b.lo;
  }
  friend bool operator==(const ClientId& a, const ClientId& b) {
    return a.hi == b.hi && a.lo == b.lo;
  }
  friend bool operator!=(const ClientId& a, const ClientId& b) { return !(a == b); }
};

inline constexpr int kJobStates = static_cast<int>(kEnumNames<JobState>.size());
constexpr bool is_ended(JobState s) { return s >= JobState::kCompleted; }
constexpr bool is_waiting(JobState s) { return s == JobState::kPending || s == JobState::kHeld; }
constexpr bool has_hosts(JobState s) {
  return !is_ended(s) && !is_waiting(s);
}  // holds an allocation

// The states that meet a condition, as a mask of 1 << state such as JobFilter::states.
constexpr uint32_t states_where(bool (*condition)(JobState)) {
  uint32_t states = 0;
  for (int state = 0; state < kJobStates; ++state)
    if (condition(static_cast<JobState>(state))) states |= 1U << state;
  return states;
}
inline constexpr uint32_t kWaitingStates = states_where(is_waiting);
inline constexpr uint32_t kPlacedStates = states_where(has_hosts);
inline constexpr uint32_t kAliveStates = kWaitingStates | kPlacedStates;
inline constexpr uint32_t kEndedStates = states_where(is_ended);

// The value's name in the schema, such as "host_lost"; "?" for an unknown value.
template <typename Enum>
const char* schema_name(Enum value) {
  const auto index = static_cast<size_t>(value);
  return index < kEnumNames<Enum>.size() ? kEnumNames<Enum>[index] : "?";
}

// "PENDING", "RUNNING", ...: the words that people see and type.
const char* name_of(JobState state);
const char* name_of(HostState state);
const char* name_of(InstancePhase phase);    // "starting"
const char* name_of(InstanceAction action);  // "stop_failed"
const char* name_of(Role role);
const char* name_of(DependencyKind kind);
const char* name_of(StopCause cause);
const char* name_of(Why why);  // "held_by_admin"
// The state of that name in any case, or false.
bool parse_job_state(std::string_view word, JobState* state);

}  // namespace xce

#endif  // XCE_MODEL_TYPES_TYPES_H_
