// The structs whose fields are listed, and functions that go through the fields of one. PURE.
//
// Each list stands under its struct, as F(member, Name): the member's name, and the field's name in
// the Cap'n Proto schema, which says what it means.
#ifndef XCE_LIBXCE_MODEL_FIELDS_H_
#define XCE_LIBXCE_MODEL_FIELDS_H_

#include <string>
#include <type_traits>
#include <vector>

#include "libxce/model/command.h"
#include "libxce/model/event.h"
#include "libxce/model/ledger.h"
#include "libxce/model/push.h"
#include "libxce/model/reply.h"
#include "libxce/model/request.h"

// S(type, its list)
#define XCE_LISTED_STRUCTS(S)                           \
  S(DeviceId, XCE_DEVICE_ID_FIELDS)                     \
  S(GpuUsage, XCE_GPU_USAGE_FIELDS)                     \
  S(GpuDevice, XCE_GPU_DEVICE_FIELDS)                   \
  S(NetworkCard, XCE_NETWORK_CARD_FIELDS)               \
  S(Hardware, XCE_HARDWARE_FIELDS)                      \
  S(Rack, XCE_RACK_FIELDS)                              \
  S(Topology, XCE_TOPOLOGY_FIELDS)                      \
  S(Instance, XCE_INSTANCE_FIELDS)                      \
  S(InstanceChange, XCE_INSTANCE_CHANGE_FIELDS)         \
  S(PoolStatus, XCE_POOL_STATUS_FIELDS)                 \
  S(Pool, XCE_POOL_FIELDS)                              \
  S(PoolControl, XCE_POOL_CONTROL_FIELDS)               \
  S(Gres, XCE_GRES_FIELDS)                              \
  S(Dependency, XCE_DEPENDENCY_FIELDS)                  \
  S(Step, XCE_STEP_FIELDS)                              \
  S(JobBody, XCE_JOB_BODY_FIELDS)                       \
  S(JobOptions, XCE_JOB_OPTIONS_FIELDS)                 \
  S(Recovery, XCE_RECOVERY_FIELDS)                      \
  S(JobSpec, XCE_JOB_SPEC_FIELDS)                       \
  S(Alloc, XCE_ALLOC_FIELDS)                            \
  S(Usage, XCE_USAGE_FIELDS)                            \
  S(TaskFailure, XCE_TASK_FAILURE_FIELDS)               \
  S(OutputStart, XCE_OUTPUT_START_FIELDS)               \
  S(AvoidedHosts, XCE_AVOIDED_HOSTS_FIELDS)             \
  S(EarlierOutput, XCE_EARLIER_OUTPUT_FIELDS)           \
  S(Attempt, XCE_ATTEMPT_FIELDS)                        \
  S(AttemptLog, XCE_ATTEMPT_LOG_FIELDS)                 \
  S(Job, XCE_JOB_FIELDS)                                \
  S(IndexRange, XCE_INDEX_RANGE_FIELDS)                 \
  S(Enforcement, XCE_ENFORCEMENT_FIELDS)                \
  S(HostAttrs, XCE_HOST_ATTRS_FIELDS)                   \
  S(HostLoss, XCE_HOST_LOSS_FIELDS)                     \
  S(CompletingJob, XCE_COMPLETING_JOB_FIELDS)           \
  S(UnfencedRun, XCE_UNFENCED_RUN_FIELDS)               \
  S(HostReboot, XCE_HOST_REBOOT_FIELDS)                 \
  S(HostLoad, XCE_HOST_LOAD_FIELDS)                     \
  S(Host, XCE_HOST_FIELDS)                              \
  S(Queue, XCE_QUEUE_FIELDS)                            \
  S(Reservation, XCE_RESERVATION_FIELDS)                \
  S(User, XCE_USER_FIELDS)                              \
  S(Quota, XCE_QUOTA_FIELDS)                            \
  S(TimeBudget, XCE_TIME_BUDGET_FIELDS)                 \
  S(TimeUsed, XCE_TIME_USED_FIELDS)                     \
  S(Association, XCE_ASSOCIATION_FIELDS)                \
  S(Qos, XCE_QOS_FIELDS)                                \
  S(License, XCE_LICENSE_FIELDS)                        \
  S(Policy, XCE_POLICY_FIELDS)                          \
  S(Limits, XCE_LIMITS_FIELDS)                          \
  S(LimitUse, XCE_LIMIT_USE_FIELDS)                     \
  S(JobFilter, XCE_JOB_FILTER_FIELDS)                   \
  S(JobControl, XCE_JOB_CONTROL_FIELDS)                 \
  S(HostControl, XCE_HOST_CONTROL_FIELDS)               \
  S(QueueControl, XCE_QUEUE_CONTROL_FIELDS)             \
  S(ReservationControl, XCE_RESERVATION_CONTROL_FIELDS) \
  S(LimitControl, XCE_LIMIT_CONTROL_FIELDS)             \
  S(PolicyControl, XCE_POLICY_CONTROL_FIELDS)           \
  S(Configuration, XCE_CONFIGURATION_FIELDS)            \
  S(ConfigPage, XCE_CONFIG_PAGE_FIELDS)                 \
  S(ConfigChange, XCE_CONFIG_CHANGE_FIELDS)             \
  S(WorkloadRow, XCE_WORKLOAD_ROW_FIELDS)               \
  S(StartWaits, XCE_START_WAITS_FIELDS)                 \
  S(WorkloadPage, XCE_WORKLOAD_PAGE_FIELDS)             \
  S(LedgerQuery, XCE_LEDGER_QUERY_FIELDS)               \
  S(UsageChange, XCE_USAGE_CHANGE_FIELDS)               \
  S(LedgerCorrection, XCE_LEDGER_CORRECTION_FIELDS)     \
  S(LedgerRow, XCE_LEDGER_ROW_FIELDS)                   \
  S(LedgerPage, XCE_LEDGER_PAGE_FIELDS)                 \
  S(Join, XCE_JOIN_FIELDS)                              \
  S(Dispatch, XCE_DISPATCH_FIELDS)                      \
  S(Eviction, XCE_EVICTION_FIELDS)                      \
  S(Dispatches, XCE_DISPATCHES_FIELDS)                  \
  S(PendReason, XCE_PEND_REASON_FIELDS)                 \
  S(PendReasons, XCE_PEND_REASONS_FIELDS)               \
  S(Report, XCE_REPORT_FIELDS)                          \
  S(Notify, XCE_NOTIFY_FIELDS)                          \
  S(SchedAdmin, XCE_SCHED_ADMIN_FIELDS)                 \
  S(OutputQuery, XCE_OUTPUT_QUERY_FIELDS)               \
  S(OutputChunk, XCE_OUTPUT_CHUNK_FIELDS)               \
  S(OutputRequest, XCE_OUTPUT_REQUEST_FIELDS)           \
  S(Subscription, XCE_SUBSCRIPTION_FIELDS)              \
  S(Estimate, XCE_ESTIMATE_FIELDS)                      \
  S(EstimateList, XCE_ESTIMATE_LIST_FIELDS)             \
  S(MemberControl, XCE_MEMBER_CONTROL_FIELDS)           \
  S(BackupPosition, XCE_BACKUP_POSITION_FIELDS)         \
  S(Person, XCE_PERSON_FIELDS)                          \
  S(HostPort, XCE_HOST_PORT_FIELDS)                     \
  S(HelloReply, XCE_HELLO_REPLY_FIELDS)                 \
  S(Joined, XCE_JOINED_FIELDS)                          \
  S(Submitted, XCE_SUBMITTED_FIELDS)                    \
  S(Alarm, XCE_ALARM_FIELDS)                            \
  S(NodeStatus, XCE_NODE_STATUS_FIELDS)                 \
  S(ClusterStatus, XCE_CLUSTER_STATUS_FIELDS)           \
  S(ClusterConf, XCE_CLUSTER_CONF_FIELDS)               \
  S(BackupPart, XCE_BACKUP_PART_FIELDS)                 \
  S(Identity, XCE_IDENTITY_FIELDS)                      \
  S(Command, XCE_COMMAND_FIELDS)                        \
  S(Result, XCE_RESULT_FIELDS)

namespace xce {

// Calls visit(name, value) for each field of the list.
#define XCE_VISIT_FIELD(member, Name) visit(#member, of.member);
#define XCE_EACH_FIELD(Struct, FIELDS)                    \
  template <typename Visit>                               \
  void each_field(const Struct& of, const Visit& visit) { \
    FIELDS(XCE_VISIT_FIELD)                               \
  }
XCE_LISTED_STRUCTS(XCE_EACH_FIELD)
#undef XCE_EACH_FIELD
#undef XCE_VISIT_FIELD

// Whether T has a list.
template <typename T>
struct is_listed : std::false_type {};
#define XCE_IS_LISTED(Struct, FIELDS) \
  template <>                         \
  struct is_listed<Struct> : std::true_type {};
XCE_LISTED_STRUCTS(XCE_IS_LISTED)
#undef XCE_IS_LISTED

// What a member holds, without the wrapper that saves memory.
template <typename T>
const T& plain(const T& value) {
  return value;
}
template <typename T>
const T& plain(const Rare<T>& value) {
  return value.get();
}
inline const std::vector<std::string>& plain(const SharedTexts& value) { return value.list(); }
inline const std::vector<Alloc>& plain(const Allocation& value) { return value.get(); }

template <typename T>
struct is_rare : std::false_type {};
template <typename T>
struct is_rare<Rare<T>> : std::true_type {};
template <>
struct is_rare<Allocation> : std::true_type {};

// Whether a member is there at all: a struct that is rare may not be.
template <typename T>
bool is_given(const T&) {
  return true;
}
template <typename T>
bool is_given(const Rare<T>& value) {
  return !value.empty();
}

template <typename T>
struct is_vector : std::false_type {};
template <typename T>
struct is_vector<std::vector<T>> : std::true_type {};

}  // namespace xce

#endif  // XCE_LIBXCE_MODEL_FIELDS_H_
