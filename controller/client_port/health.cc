#include "controller/client_port/health.h"

#include <charconv>
#include <iterator>
#include <map>
#include <type_traits>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "common/base/version.h"
#include "model/codes/alarms.h"
#include "xce/client.h"

namespace xce::service {
namespace {

using absl::StrAppend;
using absl::StrCat;

uint64_t age_ms(const Telemetry& telemetry, uint64_t now_us) {
  return now_us > telemetry.taken_us ? (now_us - telemetry.taken_us) / 1000 : 0;
}

std::string stuck_reason(const Telemetry& telemetry, uint64_t now_us) {
  const uint64_t age = age_ms(telemetry, now_us);
  if (age < kStuckMs) return "";
  return StrCat("the consensus thread has not responded for ", age, " ms");
}

// "REDIRECT" of -E_XCE_REDIRECT.
std::string status_name(int32_t status) {
  return std::string(absl::StripPrefix(xce_errname(status), "E_XCE_"));
}

// StrCat rounds a double to six digits. Fifteen keep the milliseconds of a timestamp.
template <typename Value>
std::string number(Value value) {
  if constexpr (std::is_floating_point_v<Value>) {
    char text[32];
    return {text, std::to_chars(text, std::end(text), value, std::chars_format::general, 15).ptr};
  } else {
    return StrCat(value);
  }
}

// Prometheus text format 0.0.4.
class Page {
 public:
  void family(const char* name, const char* type, const char* help) {
    name_ = name;
    StrAppend(&text_, "# HELP ", name, " ", help, "\n# TYPE ", name, " ", type, "\n");
  }
  template <typename Value>
  void value(const std::string& labels, Value value) {
    StrAppend(&text_, name_, labels.empty() ? "" : StrCat("{", labels, "}"), " ", number(value),
              "\n");
  }
  template <typename Value>
  void gauge(const char* name, const char* help, Value only) {
    family(name, "gauge", help);
    value("", only);
  }
  void counter(const char* name, const char* help, uint64_t only) {
    family(name, "counter", help);
    value("", only);
  }
  void histogram(const char* name, const char* help, const Histogram& from) {
    family(name, "histogram", help);
    uint64_t sum = 0;
    for (size_t i = 0; i < from.bounds().size(); ++i) {
      sum += from.counts()[i];
      StrAppend(&text_, name, "_bucket{le=\"", number(from.bounds()[i]), "\"} ", sum, "\n");
    }
    StrAppend(&text_, name, "_bucket{le=\"+Inf\"} ", from.count(), "\n", name, "_sum ",
              number(from.sum()), "\n", name, "_count ", from.count(), "\n");
  }
  std::string take() { return std::move(text_); }

 private:
  const char* name_ = "";
  std::string text_;
};

void put_raft(const Telemetry& t, Page* page) {
  const ClusterStatus& c = t.cluster;
  page->family("xce_raft_role", "gauge",
               "Current Raft role of this controller: 1 for the current role, 0 for the others");
  for (const char* role : {"leader", "follower", "candidate", "unknown"})
    page->value(StrCat("role=\"", role, "\""), c.role == role ? 1 : 0);
  page->gauge("xce_raft_term", "Current Raft term", c.term);
  page->gauge("xce_raft_leader_id", "Node ID of the primary, or 0 if no primary is known",
              c.leader_id);
  page->gauge("xce_raft_commit_index",
              "Highest log index stored on disk by a majority of controllers", c.commit);
  page->gauge("xce_raft_applied_index", "Last log index that was applied to the state", c.applied);
  page->gauge("xce_raft_last_index", "Last log index", c.last_index);
  page->family("xce_raft_peer_connected", "gauge",
               "Whether this controller is connected to the peer controller");
  for (const NodeStatus& node : c.nodes)
    if (node.id != c.node_id) page->value(StrCat("peer=\"", node.id, "\""), node.connected ? 1 : 0);
  page->family("xce_raft_peer_last_contact_seconds", "gauge",
               "Time since the last message from the peer controller, or -1 if there was none");
  for (const NodeStatus& node : c.nodes)
    if (node.id != c.node_id)
      page->value(StrCat("peer=\"", node.id, "\""),
                  node.last_contact_ms < 0 ? -1.0 : node.last_contact_ms / 1e3);
  page->family("xce_raft_peer_match_index", "gauge",
               "Last log index that the peer controller has stored; reported by the primary only");
  for (const NodeStatus& node : c.nodes)
    if (node.id != c.node_id && c.leader_id == c.node_id)
      page->value(StrCat("peer=\"", node.id, "\""), node.match_index);
  page->counter("xce_raft_elections_total",
                "Number of leader changes that this controller has seen", t.elections);
  page->gauge("xce_raft_last_failover_seconds",
              "How long this controller had no primary during the last failover",
              c.last_election_took_ms / 1e3);
  page->gauge("xce_raft_last_failover_timestamp_seconds",
              "Time of the last leader change, or 0 if there was none", c.last_election_ms / 1e3);
}

void put_work(const Telemetry& t, Page* page) {
  const ClusterStatus& c = t.cluster;
  page->gauge("xce_sessions", "Number of client sessions kept to detect repeated writes",
              c.sessions);
  page->family("xce_jobs", "gauge", "Jobs by state; archived jobs are not counted");
  for (int s = 0; s < kJobStates; ++s)
    page->value(StrCat("state=\"", absl::AsciiStrToLower(name_of(static_cast<JobState>(s))), "\""),
                t.jobs[s]);
  page->family("xce_hosts", "gauge", "Hosts by state");
  for (size_t s = 0; s < t.hosts.size(); ++s)
    page->value(StrCat("state=\"", absl::AsciiStrToLower(name_of(static_cast<HostState>(s))), "\""),
                t.hosts[s]);
  page->family("xce_gpus", "gauge", "GPUs that the hosts report, by health");
  page->value("health=\"ok\"", t.gpus[0]);
  page->value("health=\"failed\"", t.gpus[1]);
  page->gauge("xce_scheduler_active", "Whether a scheduler is active; reported by the primary only",
              c.scheduler.empty() ? 0 : 1);
  page->counter("xce_jobs_finished_total", "Jobs that have ended since the cluster was created",
                c.jobs_finished);
  page->family("xce_requests_total", "counter", "Requests answered, by operation and status");
  for (const auto& [key, count] : t.requests)
    page->value(StrCat("op=\"", name_of(key.first), "\",status=\"", status_name(key.second), "\""),
                count);
  page->histogram("xce_proposal_commands", "Number of commands batched into one log entry",
                  t.proposal_commands);
  page->histogram("xce_consensus_turn_cpu_seconds",
                  "CPU time of one turn of the consensus thread's event loop", t.turn_cpu_s);
  page->histogram("xce_disk_sync_seconds", "Duration of one durable log write", t.disk.sync_s);
  page->gauge("xce_disk_ok",
              "1 if the disk works; 0 if it has failed and this controller is out of service",
              c.disk == "ok" ? 1 : 0);
  page->gauge(
      "xce_trouble",
      "1 if 'xce cluster status' reports a problem, such as failing snapshots or low memory",
      t.trouble.empty() ? 0 : 1);
  page->counter("xce_state_mismatches_total",
                "Log entries after which the digests of the controllers' states differed",
                t.log.state_mismatches);
  page->gauge("xce_state_diverged",
              "1 while this controller's state differs from the majority's and is not repaired",
              t.log.state_diverged ? 1 : 0);
  page->gauge("xce_disk_backlog_bytes",
              "Bytes of the Raft log that are waiting to be written to disk", t.disk.backlog_bytes);
}

void put_upkeep(const Telemetry& t, Page* page) {
  page->gauge("xce_last_backup_timestamp_seconds",
              "Time at which the last backup was read to its end, or 0 if there was none",
              t.cluster.last_backup_ms / 1e3);
  page->family("xce_certificate_expiry_timestamp_seconds", "gauge",
               "Time at which the first holder of each role has no valid certificate left, or 0 "
               "if none is recorded");
  for (const Role role :
       {Role::kUser, Role::kWorker, Role::kScheduler, Role::kApiserver, Role::kController}) {
    const auto found = t.certificate_ends_s.find(role);
    page->value(StrCat("role=\"", name_of(role), "\""),
                found == t.certificate_ends_s.end() ? 0 : found->second);
  }
}

// The alarms of a standby are in that controller's own metrics.
void put_alarms(const Telemetry& t, Page* page) {
  std::map<std::string, uint64_t> by_code = {{code::kCheckFailed.name, 0}};
  for (const Alarm& alarm : t.cluster.alarms) by_code[alarm.message.code()] += 1 + alarm.more;
  page->family("xce_alarms", "gauge", "Alarms that this controller has raised, by code");
  for (const auto& [code, count] : by_code) page->value(StrCat("code=\"", code, "\""), count);
}

std::string metrics(const Telemetry& t, const GatewayCounts& gateway, uint64_t now_us) {
  Page page;
  page.family("xce_build_info", "gauge", "Always 1; the labels give the version and the node ID");
  page.value(StrCat("version=\"", kRelease, "\",node=\"", t.cluster.node_id, "\""), 1);
  page.gauge("xce_ready", "Whether /readyz reports this controller as ready",
             unready_reason(t, now_us).empty() ? 1 : 0);
  page.gauge("xce_uptime_seconds", "Time since this controller started", t.cluster.uptime_ms / 1e3);
  page.gauge("xce_telemetry_age_seconds", "Time since the controller last refreshed these metrics",
             age_ms(t, now_us) / 1e3);
  put_raft(t, &page);
  put_work(t, &page);
  put_upkeep(t, &page);
  put_alarms(t, &page);
  page.gauge("xce_connections",
             "Open connections from clients, and from other controllers that are still connecting",
             gateway.connections);
  page.counter("xce_connections_refused_total", "Connections refused because of a limit",
               gateway.refused_connections);
  page.counter("xce_requests_refused_total",
               "Requests refused because of malformed input, an unidentified client or too many "
               "concurrent requests",
               gateway.refused_requests);
  page.family("xce_queue_depth", "gauge", "Items waiting in each internal queue");
  page.value("queue=\"inbox\"", t.inbox);
  page.value("queue=\"outbox\"", gateway.outbox);
  page.value("queue=\"reads\"", t.reads_waiting);
  page.value("queue=\"entries_under_way\"", t.writes_under_way);
  page.gauge("xce_entries_under_way_bytes", "Bytes proposed to the log but not yet committed",
             t.writes_under_way_bytes);
  return page.take();
}

}  // namespace

std::string unready_reason(const Telemetry& t, uint64_t now_us) {
  std::string stuck = stuck_reason(t, now_us);
  if (!stuck.empty()) return stuck;
  const ClusterStatus& c = t.cluster;
  if (t.stopping) return "stopping";
  if (c.disk != "ok") return StrCat("not serving: ", c.disk);
  if (t.log.state_diverged) return "repairing its state, which differs from the majority's";
  if (c.role == "leader") return c.ready ? "" : "just elected as primary and still catching up";
  if (c.role == "candidate") return "electing a primary";
  if (c.role != "follower") return "starting";
  if (c.leader_id == 0) return "no primary is known";
  if (c.applied + kMaxBehind < c.commit)
    return StrCat("catching up: ", c.commit - c.applied, " entries behind");
  return "";
}

HttpReply answer_http(const std::string& path, const Telemetry& t, const GatewayCounts& gateway,
                      uint64_t now_us) {
  HttpReply reply;
  const auto say = [&reply](int status, std::string words) {
    reply.status = status;
    reply.body = std::move(words) + "\n";
  };
  if (path == "/metrics") {
    reply.content_type = "text/plain; version=0.0.4; charset=utf-8";
    reply.body = metrics(t, gateway, now_us);
  } else if (path == "/livez") {
    const std::string why = stuck_reason(t, now_us);
    say(why.empty() ? 200 : 503, why.empty() ? "ok" : why);
  } else if (path == "/readyz") {
    const std::string why = unready_reason(t, now_us);
    say(why.empty() ? 200 : 503, why.empty() ? "ok" : why);
  } else if (path == "/leader") {
    if (t.cluster.ready && unready_reason(t, now_us).empty())
      say(200, StrCat("primary: node ", t.cluster.node_id, ", term ", t.cluster.term));
    else if (t.cluster.leader_id != 0 && t.cluster.leader_id != t.cluster.node_id)
      say(503, StrCat("the primary is node ", t.cluster.leader_id, " at ", t.primary));
    else
      say(503, "this controller does not know of a primary");
  } else {
    say(404, "not found; the valid paths are /metrics, /livez, /readyz and /leader");
  }
  return reply;
}

}  // namespace xce::service
