// Names and enumerations that all of XCE shares. PURE. The numbers are those of
// libxce/schema/client.capnp.
#ifndef XCE_LIBXCE_MODEL_TYPES_H_
#define XCE_LIBXCE_MODEL_TYPES_H_

#include <cstdint>
#include <string>
#include <string_view>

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

enum class Role : uint8_t { kNone, kUser, kWorker, kScheduler, kApiserver, kController };

enum class JobState : uint8_t {
  kPending,
  kHeld,
  kStarting,
  kRunning,
  kSuspended,  // alive
  kCompleted,
  kFailed,
  kKilled,
  kTimeout,
  kLost,  // ended
};
inline constexpr int kJobStates = 10;
constexpr bool is_ended(JobState s) { return s >= JobState::kCompleted; }
constexpr bool is_waiting(JobState s) { return s == JobState::kPending || s == JobState::kHeld; }
constexpr bool has_hosts(JobState s) {
  return !is_ended(s) && !is_waiting(s);
}  // holds an allocation

enum class Desired : uint8_t { kRun, kSuspend, kKill };
enum class HostState : uint8_t { kUp, kDrained, kUnreachable, kGone };
enum class JobAction : uint8_t {
  kKill,
  kSuspend,
  kResume,
  kHold,
  kRelease,
  kRequeue,
  kModify,
  kRequeueHold,
  kNotified,
  kCheckpoint,
  kProgress,
  kConfirmHosts,
  kHung,
  kTaskFailed,
};
enum class QueueAction : uint8_t { kCreate, kUpdate, kRemove, kOpen, kClose, kStart, kStop };
enum class HostAction : uint8_t {
  kDrain,
  kResume,
  kRemove,
  kRemoveLost,
  kGiveUp,
  kFenced,
  kExpire,
  kOverdue,
  kTimeOut,
  kReboot,
  kCancelReboot,
  kRebootOverdue,
};
enum class RebootPhase : uint8_t { kNone, kWaiting, kIssued, kChecking, kFailed };
enum class AfterReboot : uint8_t { kKeep, kResume, kDrain };
// Why the controllers stop an attempt.
enum class StopCause : uint8_t {
  kNone,
  kCancelled,
  kPreempted,
  kRequeued,
  kHostLost,
  kHung,
  kTimeLimit,
};
enum class ReservationAction : uint8_t { kCreate, kRemove, kUpdate };
enum class Repetition : uint8_t { kNone, kHourly, kDaily, kWeekly, kWeekday, kWeekend };
enum class NotifyKind : uint8_t { kStart, kFinish, kFail, kStop, kChkpt, kResumed };
enum class SiteEvent : uint8_t { kNone, kPrologFailed, kEpilogFailed, kEpilogEnded, kGpuUsage };
enum class DependencyKind : uint8_t {
  kAfter,
  kAfterOk,
  kAfterNotOk,
  kAfterAny,
  kSingleton,
  kAfterCorr,
};
enum class Compatibility : uint8_t { kUnset, k04, k05 };  // see compatibility.h
enum class DeadDependency : uint8_t { kCluster, kEnd, kWait };
enum class Stream : uint8_t { kStdout, kStderr, kUsage, kSamples };
enum class Launch : uint8_t { kProgram, kTasks, kHold };
enum class SignalTo : uint8_t { kAll, kScript, kSteps };
enum class StepShare : uint8_t { kNone, kExact, kWhole };
enum class Steps : uint8_t { kAll, kNone, kOnly };  // which rows of a list
enum class PolicyKind : uint8_t { kAssociation, kQos, kLicense, kTopology, kPool };
enum class InstancePhase : uint8_t { kNone, kStarting, kRunning, kDraining, kStopping };
enum class InstanceAction : uint8_t {
  kDrain,
  kNotice,
  kAdopt,
  kForget,
  kStart,
  kStarted,
  kFailed,
  kCancel,
  kStop,
  kStopFailed,
  kGone,
  kStray,
  kError,
};

// Why a job waits, why it ended, or why a request was refused.
enum class Why : uint8_t {
  kNone,
  // it waits
  kHeld,
  kHeldByAdmin,
  kRequeuedHeld,
  kBegin,
  kDependency,
  kNeverDependency,
  kResources,
  kPriority,
  kArrayLimit,
  kQueueStopped,
  kQueueLimit,
  kAccountLimit,
  kQosLimit,
  kLicense,
  kReservation,
  kNoHost,
  // it ended
  kExitCode,
  kSignal,
  kTimeLimit,
  kMemory,
  kProcesses,
  kHostLost,
  kLaunch,
  kPreempted,
  // refused
  kBadQueue,
  kBadTime,
  kBadNodes,
  kBadHost,
  kBadFeature,
  kBadResources,
  kBadReservation,
  kBadDependency,
  kBadArray,
  kBadAccount,
  kBadQos,
  kDeadline,  // ended
  kHung,  // it ended: no progress within its progress timeout
};

// "PENDING", "RUNNING", ...: the words that people see and type.
const char* name_of(JobState state);
const char* name_of(HostState state);
const char* name_of(InstancePhase phase);    // "starting"
const char* name_of(InstanceAction action);  // "stop_failed"
const char* name_of(Compatibility value);    // "0.4"; "" if it is unset
const char* name_of(Role role);
const char* name_of(DependencyKind kind);
const char* name_of(StopCause cause);
const char* name_of(Why why);  // "held_by_admin"
// The state of that name in any case, or false.
bool parse_job_state(std::string_view word, JobState* state);

}  // namespace xce

#endif  // XCE_LIBXCE_MODEL_TYPES_H_
