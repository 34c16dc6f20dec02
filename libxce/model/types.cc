#include "libxce/model/types.h"

#include <array>

#include "absl/strings/match.h"

namespace xce {
namespace {

constexpr std::array<const char*, kJobStates> kStateNames = {
    "PENDING",   "HELD",   "STARTING", "RUNNING", "SUSPENDED",
    "COMPLETED", "FAILED", "KILLED",   "TIMEOUT", "LOST"};
constexpr std::array<const char*, 4> kHostNames = {"UP", "DRAINED", "UNREACHABLE", "GONE"};
constexpr std::array<const char*, 6> kRoleNames = {"none",      "user",      "worker",
                                                   "scheduler", "apiserver", "controller"};
constexpr std::array<const char*, 6> kDependencyNames = {"after",    "afterok",   "afternotok",
                                                         "afterany", "singleton", "aftercorr"};
constexpr std::array<const char*, 38> kWhyNames = {
    "none",           "held",        "held_by_admin",    "requeued_held",
    "begin",          "dependency",  "never_dependency", "resources",
    "priority",       "array_limit", "queue_stopped",    "queue_limit",
    "account_limit",  "qos_limit",   "license",          "reservation",
    "no_host",        "exit_code",   "signal",           "time_limit",
    "memory",         "processes",   "host_lost",        "launch",
    "preempted",      "bad_queue",   "bad_time",         "bad_nodes",
    "bad_host",       "bad_feature", "bad_resources",    "bad_reservation",
    "bad_dependency", "bad_array",   "bad_account",      "bad_qos",
    "deadline",       "hung"};
static_assert(static_cast<size_t>(Why::kHung) + 1 == kWhyNames.size());
constexpr std::array<const char*, 7> kStopNames = {
    "none", "cancelled", "preempted", "requeued", "host_lost", "hung", "time_limit"};
constexpr std::array<const char*, 5> kPhaseNames = {"none", "starting", "running", "draining",
                                                    "stopping"};
constexpr std::array<const char*, 13> kInstanceActionNames = {
    "drain",  "notice", "adopt",       "forget", "start", "started", "failed",
    "cancel", "stop",   "stop_failed", "gone",   "stray", "error"};

template <size_t N, typename E>
const char* pick(const std::array<const char*, N>& names, E value) {
  const auto i = static_cast<size_t>(value);
  return i < N ? names[i] : "?";
}

}  // namespace

const char* name_of(JobState state) { return pick(kStateNames, state); }
const char* name_of(HostState state) { return pick(kHostNames, state); }
const char* name_of(InstancePhase phase) { return pick(kPhaseNames, phase); }
const char* name_of(InstanceAction action) { return pick(kInstanceActionNames, action); }
const char* name_of(Compatibility value) {
  switch (value) {
    case Compatibility::kUnset: return "";
    case Compatibility::k04: return "0.4";
    case Compatibility::k05: return "0.5";
  }
  return "?";
}
const char* name_of(Role role) { return pick(kRoleNames, role); }
const char* name_of(DependencyKind kind) { return pick(kDependencyNames, kind); }
const char* name_of(StopCause cause) { return pick(kStopNames, cause); }
const char* name_of(Why why) { return pick(kWhyNames, why); }

bool parse_job_state(std::string_view word, JobState* state) {
  for (size_t i = 0; i < kStateNames.size(); ++i) {
    if (absl::EqualsIgnoreCase(absl::string_view(word.data(), word.size()), kStateNames[i])) {
      *state = static_cast<JobState>(i);
      return true;
    }
  }
  return false;
}

}  // namespace xce
