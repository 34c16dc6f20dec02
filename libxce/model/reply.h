// What controllers tell of themselves and of the cluster. PURE. client.capnp documents the fields.
#ifndef XCE_LIBXCE_MODEL_REPLY_H_
#define XCE_LIBXCE_MODEL_REPLY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "libxce/model/coded_text.h"
#include "libxce/model/out_of_line.h"
#include "libxce/model/types.h"

namespace xce {

struct HostPort {
  std::string host;
  uint16_t port = 0;

  friend bool operator==(const HostPort& a, const HostPort& b) {
    return a.host == b.host && a.port == b.port;
  }
};
#define XCE_HOST_PORT_FIELDS(F) F(host, Host) F(port, Port)

struct HelloReply {
  uint64_t node_id = 0;
  Index applied = 0;
  uint64_t outbox_applied = 0;
  bool joined = false;
  int64_t server_ms = 0;
  uint64_t scheduler_epoch = 0;
  std::string version;
  bool host_known = false;
  std::vector<HostPort> members;
  uint32_t lease_ms = 0;
  Compatibility compatibility = Compatibility::kUnset;
  Compatibility earlier_compatibility = Compatibility::kUnset;
};
#define XCE_HELLO_REPLY_FIELDS(F)    \
  F(node_id, NodeId)                 \
  F(applied, Applied)                \
  F(outbox_applied, OutboxApplied)   \
  F(joined, Joined)                  \
  F(server_ms, ServerMs)             \
  F(scheduler_epoch, SchedulerEpoch) \
  F(version, Version)                \
  F(host_known, HostKnown)           \
  F(members, Members)                \
  F(lease_ms, LeaseMs)               \
  F(compatibility, Compatibility)    \
  F(earlier_compatibility, EarlierCompatibility)

struct Joined {
  Index revision = 0;
  uint64_t epoch = 0;
  bool active = false;
  uint64_t outbox_applied = 0;
};
#define XCE_JOINED_FIELDS(F) \
  F(revision, Revision) F(epoch, Epoch) F(active, Active) F(outbox_applied, OutboxApplied)

struct Submitted {
  JobId job = 0;
  uint32_t count = 0;
  bool existing = false;
};
#define XCE_SUBMITTED_FIELDS(F) F(job, JobId) F(count, Count) F(existing, Existing)

struct Alarm {  // a condition that needs an administrator
  CodedText message;
  std::string remedy;
  uint64_t controller = 0;
  uint32_t more = 0;
};
#define XCE_ALARM_FIELDS(F) \
  F(message, Message) F(remedy, Remedy) F(controller, Controller) F(more, More)

struct NodeStatus {  // a controller, as the answering one sees it
  uint64_t id = 0;
  std::string host;
  uint16_t port = 0;
  std::string role;  // "leader", "follower", "candidate", "joining", "unknown"
  bool connected = false;
  uint64_t match_index = 0;
  int64_t last_contact_ms = -1;  // ago; -1: never
  std::string release;           // of its program, "0.2.0"; "": not known
  // Known to controllers only:
  bool voter = true;     // false: it is joining
  uint32_t cut_off = 0;  // hosts that reach it and not the primary, by its own word
  int64_t clock_ms = 0;  // its wall clock; 0: not known
  std::vector<Alarm> alarms = {};  // as it last reported them
};
#define XCE_NODE_STATUS_FIELDS(F)   \
  F(id, Id)                         \
  F(host, Host)                     \
  F(port, Port)                     \
  F(role, Role)                     \
  F(connected, Connected)           \
  F(match_index, MatchIndex)        \
  F(last_contact_ms, LastContactMs) \
  F(release, Release)

struct ClusterStatus {
  uint64_t node_id = 0;  // that answers
  std::string role;
  uint64_t leader_id = 0, term = 0, commit = 0, applied = 0, last_index = 0;
  std::vector<NodeStatus> nodes;
  int64_t uptime_ms = 0;
  uint64_t jobs_pending = 0, jobs_running = 0, jobs_finished = 0, sessions = 0;
  int64_t last_election_ms = 0, last_election_took_ms = 0;
  bool ready = false;
  std::string disk;       // "ok", or what an operator should mend
  std::string scheduler;  // the active one's name
  uint32_t heartbeat_ms = 0, election_timeout_ms = 0;
  uint64_t cluster_id = 0;
  std::string version;  // the cluster's, "0.2"
  uint64_t founder_id = 0;
  int64_t restored_ms = 0;
  std::vector<Alarm> alarms;
  Compatibility compatibility = Compatibility::kUnset;

  XCE_DECLARE_OUT_OF_LINE(ClusterStatus);
};
#define XCE_CLUSTER_STATUS_FIELDS(F)           \
  F(node_id, NodeId)                           \
  F(role, Role)                                \
  F(leader_id, LeaderId)                       \
  F(term, Term)                                \
  F(commit, Commit)                            \
  F(applied, Applied)                          \
  F(last_index, LastIndex)                     \
  F(nodes, Nodes)                              \
  F(uptime_ms, UptimeMs)                       \
  F(jobs_pending, JobsPending)                 \
  F(jobs_running, JobsRunning)                 \
  F(jobs_finished, JobsFinished)               \
  F(sessions, Sessions)                        \
  F(last_election_ms, LastElectionMs)          \
  F(last_election_took_ms, LastElectionTookMs) \
  F(ready, Ready)                              \
  F(disk, Disk)                                \
  F(scheduler, SchedulerName)                  \
  F(heartbeat_ms, HeartbeatMs)                 \
  F(election_timeout_ms, ElectionTimeoutMs)    \
  F(cluster_id, ClusterId)                     \
  F(founder_id, FounderId)                     \
  F(restored_ms, RestoredMs)                   \
  F(alarms, Alarms)                            \
  F(compatibility, Compatibility)              \
  F(version, Version)

struct ClusterConf {
  std::vector<NodeStatus> nodes;
  uint32_t heartbeat_ms = 0, election_timeout_ms = 0;
  uint64_t cluster_id = 0;
};
#define XCE_CLUSTER_CONF_FIELDS(F)          \
  F(nodes, Nodes)                           \
  F(heartbeat_ms, HeartbeatMs)              \
  F(election_timeout_ms, ElectionTimeoutMs) \
  F(cluster_id, ClusterId)

struct WorkloadRow {  // sums over the unfinished jobs that have the same first four fields
  std::string queue, account;
  bool waiting = false;
  Why why = Why::kNone;
  uint64_t jobs = 0, cpus = 0, gpus = 0, memory_mb = 0;
  int64_t oldest_ms = 0;
};
#define XCE_WORKLOAD_ROW_FIELDS(F) \
  F(queue, Queue)                  \
  F(account, Account)              \
  F(waiting, Waiting)              \
  F(why, Why)                      \
  F(jobs, Jobs)                    \
  F(cpus, Cpus)                    \
  F(gpus, Gpus)                    \
  F(memory_mb, MemoryMb)           \
  F(oldest_ms, OldestMs)

struct StartWaits {  // a histogram of how long jobs waited until they were dispatched
  std::string queue, account;
  std::vector<uint64_t> counts;
  uint64_t sum_ms = 0;
};
#define XCE_START_WAITS_FIELDS(F) \
  F(queue, Queue) F(account, Account) F(counts, Counts) F(sum_ms, SumMs)

struct WorkloadPage {
  std::vector<WorkloadRow> rows;
  std::vector<StartWaits> start_waits;
  std::vector<uint32_t> wait_bounds_s;
  uint64_t epoch = 0;
};
#define XCE_WORKLOAD_PAGE_FIELDS(F) \
  F(rows, Rows) F(start_waits, StartWaits) F(wait_bounds_s, WaitBoundsS) F(epoch, Epoch)

struct BackupPart {
  uint64_t id = 0;
  Index index = 0;
  uint64_t total = 0, offset = 0;
  std::string data;
  uint32_t crc = 0;
};
#define XCE_BACKUP_PART_FIELDS(F) \
  F(id, Id) F(index, Index) F(total, Total) F(offset, Offset) F(data, Data) F(crc, Crc)

}  // namespace xce

#endif  // XCE_LIBXCE_MODEL_REPLY_H_
