// Controllers, the scheduler's statistics and licenses.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "slurm/json/keys.h"

namespace xce::slurm::json {
namespace {

struct Ping {
  std::string host;
  size_t rank;  // 0: the primary
  bool responding;
  int64_t latency_us;
};

const Table<Ping>& ping_table() {
  static const auto* const kTable = new Table<Ping>(
      "ping",
      {
          {"hostname", AS_TEXT(row.host)},
          {"latency", AS_INTEGER(row.latency_us)},
          {"pinged", AS_TEXT(row.responding ? "UP" : "DOWN"), until(44)},
          {"mode", AS_TEXT(row.rank == 0 ? "primary" : absl::StrCat("backup", row.rank)),
           until(44)},
          {"responding", AS_BOOLEAN(row.responding), since(42)},
          {"primary", AS_BOOLEAN(row.rank == 0), since(42)},
          {"status", AS_TEXT(row.responding ? "No error" : "Unable to contact slurm controller"),
           since(45)},
      });
  return *kTable;
}

const Table<Ping>& accounting_ping_table() {
  static const auto* const kTable =
      new Table<Ping>("accounting_ping", {{"hostname", AS_TEXT(row.host)},
                                          {"latency", AS_INTEGER(row.latency_us)},
                                          {"responding", AS_BOOLEAN(row.responding)},
                                          {"primary", AS_BOOLEAN(row.rank == 0)}});
  return *kTable;
}

std::vector<Ping> pings_of(const ClusterStatus& cluster, int64_t latency_us) {
  std::vector<Ping> pings;
  size_t backups = 0;
  for (const NodeStatus& node : cluster.nodes) {
    if (node.id == cluster.leader_id) {
      pings.insert(pings.begin(), {node.host, 0, true, latency_us});
    } else {
      pings.push_back({node.host, ++backups, node.connected || node.id == cluster.node_id, 0});
    }
  }
  return pings;
}

// XCE has no agents, no accounting daemon and no separate backfill pass.
const Table<Statistics>& statistics_table() {
  static const auto* const kTable = new Table<Statistics>(
      "statistics",
      {
          {"req_time job_states_ts", AS_OPTIONAL(row.now_ms / 1000)},
          {"req_time_start", AS_OPTIONAL(row.since_ms / 1000)},
          {"jobs_submitted", AS_INTEGER(row.submitted)},
          {"jobs_started", AS_INTEGER(row.started)},
          {"jobs_completed", AS_INTEGER(row.completed)},
          {"jobs_canceled", AS_INTEGER(row.cancelled)},
          {"jobs_failed", AS_INTEGER(row.failed)},
          {"jobs_pending", AS_INTEGER(row.pending)},
          {"jobs_running", AS_INTEGER(row.running)},
          {"schedule_cycle_last", AS_INTEGER(row.last_round_us)},
          {"schedule_cycle_max", AS_INTEGER(row.longest_round_us)},
          {"schedule_cycle_mean", AS_INTEGER(row.mean_round_us)},
          {"schedule_cycle_sum", AS_INTEGER(row.total_round_us), since(41)},
          {"schedule_cycle_total schedule_exit/end_job_queue", AS_INTEGER(row.rounds)},
          {"schedule_cycle_per_minute", AS_INTEGER(row.rounds_per_minute)},
          {"schedule_cycle_depth", AS_INTEGER(row.tries), since(41)},
          {"schedule_cycle_mean_depth", AS_INTEGER(row.mean_tries)},
          {"schedule_queue_length", AS_INTEGER(row.queue_length)},
          {"bf_backfilled_jobs bf_last_backfilled_jobs", AS_INTEGER(row.backfilled)},
          {"server_thread_count", kOne},
          {"parts_packed", kOne, until(44)},
          {"agent_count agent_queue_size agent_thread_count dbd_agent_queue_size "
           "gettimeofday_latency schedule_exit/default_queue_depth schedule_exit/licenses "
           "schedule_exit/max_job_start schedule_exit/max_rpc_cnt schedule_exit/max_sched_time "
           "bf_backfilled_het_jobs bf_cycle_counter bf_cycle_last bf_cycle_mean bf_cycle_sum "
           "bf_depth_mean bf_depth_mean_try bf_depth_sum bf_depth_try_sum bf_last_depth "
           "bf_last_depth_try bf_queue_len bf_queue_len_mean bf_queue_len_sum bf_table_size "
           "bf_table_size_mean bf_exit/bf_max_job_start bf_exit/bf_max_job_test "
           "bf_exit/bf_max_time bf_exit/bf_node_space_size bf_exit/end_job_queue "
           "bf_exit/state_changed",
           kZero},
          {"bf_cycle_max bf_table_size_sum", kZero, since(41)},
          {"bf_exit/config_changed bf_exit/job_changed bf_exit/node_changed bf_exit/node_unavail "
           "bf_exit/part_changed bf_exit/resv_changed",
           kZero, since(46)},
          {"bf_when_last_cycle", kSetToZero},
          {"bf_active", kFalse},
          {"rpcs_by_message_type rpcs_by_user", kEmptyList},
          {"pending_rpcs pending_rpcs_by_hostlist", kEmptyList, since(41)},
      });
  return *kTable;
}

const Table<License>& license_table() {
  static const auto* const kTable = new Table<License>(
      "license",
      {
          {"LicenseName", AS_TEXT(row.name)},
          {"Total", AS_INTEGER(row.total)},
          {"Used", AS_INTEGER(row.used + row.elsewhere)},
          {"Free", AS_INTEGER(row.total - std::min(row.total, row.used + row.elsewhere))},
          {"Remote", kFalse},
          {"Reserved LastConsumed LastDeficit LastUpdate", kZero},
          {"Nodes", kNoText, since(44)},
          {"ConfTotal", AS_INTEGER(row.total), since(46)},
          {"Base", kEmptyList, since(46)},
          {"BaseUsage", kZero, since(46)},
          {"DisableHRES DisableLayer", kFalse, since(46)},
          {"LayerName ParentName", kNoText, since(46)},
      });
  return *kTable;
}

}  // namespace

const TableBase* cluster_table_of(Subject subject) {
  switch (subject) {
    case Subject::kPings: return &ping_table();
    case Subject::kAccountingPings: return &accounting_ping_table();
    case Subject::kStatistics: return &statistics_table();
    case Subject::kLicenses: return &license_table();
    default: return nullptr;
  }
}

Content pings_content(const ClusterStatus& cluster, int64_t latency_us, int version) {
  return {Subject::kPings, ping_table().items(pings_of(cluster, latency_us), version)};
}

Content accounting_pings_content(const ClusterStatus& cluster, int64_t latency_us, int version) {
  return {Subject::kAccountingPings,
          accounting_ping_table().items(pings_of(cluster, latency_us), version)};
}

Content statistics_content(const Statistics& statistics, int version) {
  return {Subject::kStatistics, statistics_table().items({statistics}, version)};
}

Content licenses_content(const std::vector<License>& licenses, int version) {
  return {Subject::kLicenses, license_table().items(licenses, version)};
}

}  // namespace xce::slurm::json
