// Hosts, queues and reservations.
#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "model/types/host_names.h"
#include "slurm/display/completing.h"
#include "slurm/display/reservation_words.h"
#include "slurm/json/keys.h"

namespace xce::slurm::json {
namespace {

int64_t unused_memory_mb(const Host& host) {
  return static_cast<int64_t>(free_memory_mb(host).value_or(0));
}

// ---- values of sinfo's columns ------------------------------------------------------------------

std::string column_text(const HostRow& row, std::string_view name) {
  const Field<HostRow>* const field = find_name(host_fields(), name);
  return field == nullptr ? "" : field->text(row);
}

// A number of a column such as "2/14/0/16" or "2:8:1".
int64_t column_number(const HostRow& row, std::string_view name, size_t place = 0) {
  const std::vector<std::string> parts =
      absl::StrSplit(column_text(row, name), absl::ByAnyChar("/:"));
  int64_t number = 0;
  return place < parts.size() && absl::SimpleAtoi(parts[place], &number) ? number : 0;
}

std::vector<std::string> node_state_flags(const HostRow& row) {
  if (row.hosts.empty()) return {"UNKNOWN"};
  return absl::StrSplit(absl::AsciiStrToUpper(column_text(row, "StateComplete")), '+',
                        absl::SkipEmpty());
}

std::string node_reason(const HostRow& row) {
  const std::string reason = column_text(row, "Reason");
  return reason == "none" ? "" : reason;
}

// ---- hosts --------------------------------------------------------------------------------------

struct NodeRow : HostRow {
  std::vector<std::string> queues;

  const Host& host() const { return *hosts[0]; }
};

std::string reason_author(const Host& host) {
  return reason_time_ms(host) == 0 ? "" : reason_user(host);
}

std::string used_gres(const Host& host) {
  return host.attrs.gres.empty() ? "" : used_gres_text(host, Facts());
}

std::string reservation_on(const Host& host, const Facts& facts) {
  const auto found = facts.reserved.find(host.attrs.name);
  return found == facts.reserved.end() ? "" : found->second.reservation;
}

const char* state_after_reboot(const Host& host) {
  if (host.reboot->after == AfterReboot::kKeep) return "INVALID";
  return host.reboot->after == AfterReboot::kDrain ? "DOWN" : "RESUME";
}

std::string used_tres_text(const NodeRow& row) {
  const Host& host = row.host();
  if (busy_cpus(host) == 0) return "";
  return tres_text(*row.facts, busy_cpus(host), host.used_memory_mb, 0, host.used_gres, false);
}

const Table<NodeRow>& node_table() {
  static const auto* const kTable = new Table<NodeRow>(
      "node",
      {
          {"name hostname", AS_TEXT(row.host().attrs.name)},
          {"address", AS_TEXT(row.host().attrs.address)},
          {"architecture", AS_TEXT(row.host().attrs.hardware->architecture)},
          {"operating_system", AS_TEXT("Linux")},
          {"version", AS_TEXT(row.host().attrs.version)},
          {"partitions", AS_TEXTS(row.queues)},
          {"features active_features", AS_TEXTS(row.host().attrs.features)},
          {"state", AS_TEXTS(node_state_flags(row))},
          {"next_state_after_reboot", AS_FLAG(state_after_reboot(row.host()))},
          {"reason", AS_TEXT(node_reason(row))},
          {"reason_changed_at", AS_OPTIONAL(reason_time_ms(row.host()) / 1000)},
          {"reason_set_by_user", AS_TEXT(reason_author(row.host()))},
          {"reservation", AS_TEXT(reservation_on(row.host(), *row.facts))},
          {"boot_time", AS_OPTIONAL(row.host().load->boot_ms / 1000)},
          {"slurmd_start_time", AS_OPTIONAL(row.host().joined_ms / 1000)},
          {"cpus effective_cpus", AS_INTEGER(row.host().attrs.cpus)},
          {"sockets", AS_INTEGER(column_number(row, "Sockets"))},
          {"cores", AS_INTEGER(column_number(row, "Cores"))},
          {"threads", AS_INTEGER(column_number(row, "Threads"))},
          {"real_memory", AS_INTEGER(row.host().attrs.memory_mb)},
          {"temporary_disk", AS_INTEGER(row.host().attrs.tmp_mb)},
          {"gres", AS_TEXT(gres_text(row.host().attrs.gres))},
          {"tres", AS_TEXT(tres_text(*row.facts, row.host().attrs.cpus, row.host().attrs.memory_mb,
                                     0, row.host().attrs.gres))},
          {"alloc_cpus", AS_INTEGER(busy_cpus(row.host()))},
          {"alloc_idle_cpus", AS_INTEGER(row.host().attrs.cpus -
                                         std::min(row.host().attrs.cpus, busy_cpus(row.host())))},
          {"alloc_memory", AS_INTEGER(row.host().used_memory_mb)},
          {"gres_used", AS_TEXT(used_gres(row.host()))},
          {"tres_used", AS_TEXT(used_tres_text(row))},
          {"tres_weighted", AS_NUMBER(busy_cpus(row.host())), until(44)},
          {"cpu_load", AS_INTEGER(row.host().load->load_average_percent)},
          {"free_mem",
           AS_OPTIONAL(only_if(!row.host().load.empty(), unused_memory_mb(row.host())))},
          {"gres_drained", AS_TEXT("N/A"), until(45)},
          {"drained_tres hres", kEmptyList, since(46)},
          {"gres_chunks max_drained_tres", kNoText, since(46)},
          {"kv", kEmptyObject, since(46)},
          {"parameters", kNoTexts, since(46)},
          {"boards", kOne},
          {"weight", AS_INTEGER(std::max(row.host().weight, kDefaultHostWeight))},
          {"burstbuffer_network_address cluster_name comment extra instance_id instance_type "
           "mcs_label owner specialized_cpus",
           kNoText},
          {"gpu_spec", kNoText, since(41)},
          {"topology", kNoText, since(43)},
          {"cpu_binding port specialized_cores specialized_memory energy/average_watts "
           "energy/base_consumed_energy energy/consumed_energy energy/previous_consumed_energy "
           "energy/last_collected",
           kZero},
          {"res_cores_per_gpu", kZero, since(41)},
          {"energy/current_watts last_busy resume_after", kSetToZero},
          {"tls_cert_last_renewal", kSetToZero, since(43)},
          {"suspend_time", kNotSet, since(45)},
          {"cert_flags", kNoTexts, since(43)},
          {"external_sensors power", kEmptyObject, until(44)},
      });
  return *kTable;
}

// ---- queues -------------------------------------------------------------------------------------

// One row per queue, with all its hosts.
std::vector<HostRow> whole_queues(const std::vector<Queue>& queues, const std::vector<Host>& hosts,
                                  const Facts& facts) {
  std::vector<HostRow> whole;
  for (HostRow& row : rows_of(queues, hosts, facts)) {
    if (!whole.empty() && whole.back().queue == row.queue) {
      whole.back().hosts.push_back(row.hosts[0]);
    } else {
      whole.push_back(std::move(row));
    }
  }
  return whole;
}

std::string queue_tres_text(const HostRow& row) {
  uint64_t cpus = 0, memory_mb = 0;
  std::vector<Gres> gres;
  for (const Host* host : row.hosts) {
    cpus += host->attrs.cpus;
    memory_mb += host->attrs.memory_mb;
    gres.insert(gres.end(), host->attrs.gres.begin(), host->attrs.gres.end());
  }
  return tres_text(*row.facts, cpus, memory_mb, row.hosts.size(), gres);
}

const char* partition_state(const Queue& queue) {
  if (queue.active) return queue.open ? "UP" : "DRAIN";
  return queue.open ? "DOWN" : "INACTIVE";
}

// Slurm sets the highest bit of an amount that is per CPU.
int64_t per_cpu_number(int64_t mb) { return mb == 0 ? 0 : INT64_MIN + mb; }

const Table<HostRow>& partition_table() {
  static const auto* const kTable = new Table<HostRow>(
      "partition",
      {
          {"name", AS_TEXT(row.queue->name)},
          {"partition/state", AS_FLAG(partition_state(*row.queue))},
          {"flags", AS_FLAG(row.queue->is_default ? "DEFAULT" : ""), since(45)},
          {"nodes/configured", AS_TEXT(column_text(row, "NodeList"))},
          {"nodes/total", AS_INTEGER(row.hosts.size())},
          {"cpus/total", AS_INTEGER(column_number(row, "CPUsState", 3))},
          {"tres/configured", AS_TEXT(queue_tres_text(row))},
          {"tres/billing_weights", AS_TEXT(row.queue->billing_weights)},
          {"accounts/allowed", AS_TEXT(absl::StrJoin(row.queue->allowed_accounts, ","))},
          {"accounts/deny", AS_TEXT(absl::StrJoin(row.queue->denied_accounts, ","))},
          {"groups/allowed", AS_TEXT(absl::StrJoin(row.queue->allowed_groups, ","))},
          {"qos/allowed", AS_TEXT(absl::StrJoin(row.queue->allowed_qos, ","))},
          {"qos/deny", AS_TEXT(absl::StrJoin(row.queue->denied_qos, ","))},
          {"qos/assigned", AS_TEXT(row.queue->limits_qos)},
          {"defaults/time", AS_OPTIONAL(unset_if_zero(minutes_of(row.queue->default_time_s)))},
          {"defaults/memory_per_cpu",
           AS_INTEGER(per_cpu_number(row.queue->default_memory_per_cpu_mb)), until(45)},
          {"defaults/partition_memory_per_cpu",
           AS_OPTIONAL(unset_if_zero(row.queue->default_memory_per_cpu_mb))},
          {"defaults/partition_memory_per_node",
           AS_OPTIONAL(
               only_if(row.queue->default_memory_per_cpu_mb == 0, row.queue->default_memory_mb))},
          {"maximums/time", AS_OPTIONAL(infinite_if_zero(minutes_of(row.queue->max_time_s)))},
          {"maximums/nodes", AS_OPTIONAL(infinite_if_zero(row.queue->max_nodes))},
          {"grace_time", AS_INTEGER(row.queue->preempt_notice_s)},
          {"priority/job_factor", AS_INTEGER(column_number(row, "PriorityJobFactor"))},
          {"priority/tier", AS_INTEGER(column_number(row, "PriorityTier"))},
          {"preempt_mode", AS_FLAG(row.queue->preemptible ? "REQUEUE" : "DISABLED"), since(45)},
          {"partition/exclusive", AS_TEXT(row.queue->exclusive ? "NODE" : "NO"), since(45)},
          {"partition/oversubscribe", AS_TEXT("NO"), since(45)},
          {"alternate cluster defaults/job node_sets nodes/allowed_allocation", kNoText},
          {"topology", kNoText, since(43)},
          {"maximums/memory_per_cpu", AS_INTEGER(per_cpu_number(row.queue->max_memory_per_cpu_mb)),
           until(45)},
          {"minimums/nodes", kZero},
          {"cpus/task_binding", kZero, until(44)},
          {"cpus/task_binding", kNoTexts, since(45)},
          {"maximums/shares maximums/oversubscribe/jobs", AS_INTEGER(row.queue->exclusive ? 0 : 1),
           until(45)},
          {"maximums/oversubscribe/flags", kNoTexts, until(45)},
          {"kv", kEmptyObject, since(46)},
          {"select_type", kNoTexts, since(41)},
          {"maximums/cpus_per_node maximums/cpus_per_socket", kNoLimit},
          {"maximums/partition_memory_per_cpu",
           AS_OPTIONAL(unset_if_zero(row.queue->max_memory_per_cpu_mb))},
          {"maximums/partition_memory_per_node",
           AS_OPTIONAL(only_if(row.queue->max_memory_per_cpu_mb == 0, 0))},
          {"maximums/over_time_limit suspend_time timeouts/resume timeouts/suspend", kNotSet},
      });
  return *kTable;
}

// ---- sinfo's groups of hosts --------------------------------------------------------------------

struct NodeGroup : HostRow {
  const std::string* partition;  // its JSON text
  Host first;                    // empty if the group is
};

using HostNumber = int64_t (*)(const Host& host);

std::set<int64_t> numbers_of(const HostRow& row, HostNumber number) {
  std::set<int64_t> all;
  for (const Host* host : row.hosts) all.insert(number(*host));
  if (all.empty()) all.insert(0);
  return all;
}

int64_t least_of(const HostRow& row, HostNumber number) { return *numbers_of(row, number).begin(); }
int64_t most_of(const HostRow& row, HostNumber number) { return *numbers_of(row, number).rbegin(); }

int64_t cpus_in(const Host& host) { return host.attrs.cpus; }
int64_t memory_in(const Host& host) { return static_cast<int64_t>(host.attrs.memory_mb); }
int64_t disk_in(const Host& host) { return host.attrs.tmp_mb; }
int64_t load_in(const Host& host) { return host.load->load_average_percent; }
int64_t weight_in(const Host& host) { return std::max(host.weight, kDefaultHostWeight); }

// The sockets, cores per socket or threads per core.
template <size_t kPlace>
int64_t level_in(const Host& host) {
  const Queue none;
  const Facts facts;
  return column_number({&none, {&host}, &facts}, "SocketCoreThread", kPlace);
}

std::vector<std::string> names_in(const HostRow& row) {
  std::vector<std::string> names;
  names.reserve(row.hosts.size());
  for (const Host* host : row.hosts) names.push_back(host->attrs.name);
  std::sort(names.begin(), names.end(), is_before);
  return names;
}

bool has_free_memory(const NodeGroup& group) {
  return group.hosts.empty() || !group.first.load.empty();
}

const Table<NodeGroup>& node_group_table() {
  static const auto* const kTable = new Table<NodeGroup>(
      "node_group",
      {
          {"partition", XCE_JSON_VALUE(kObject, &partition_table(), out.json += *row.partition)},
          {"node/state", AS_TEXTS(node_state_flags(row))},
          {"nodes/nodes", AS_TEXTS(names_in(row))},
          {"nodes/allocated", AS_INTEGER(column_number(row, "NodeAIOT", 0))},
          {"nodes/idle", AS_INTEGER(column_number(row, "NodeAIOT", 1))},
          {"nodes/other", AS_INTEGER(column_number(row, "NodeAIOT", 2))},
          {"nodes/total", AS_INTEGER(row.hosts.size())},
          {"cpus/allocated", AS_INTEGER(column_number(row, "CPUsState", 0))},
          {"cpus/idle", AS_INTEGER(column_number(row, "CPUsState", 1))},
          {"cpus/other", AS_INTEGER(column_number(row, "CPUsState", 2))},
          {"cpus/total", AS_INTEGER(column_number(row, "CPUsState", 3))},
          {"cpus/minimum", AS_INTEGER(least_of(row, cpus_in))},
          {"cpus/maximum", AS_INTEGER(most_of(row, cpus_in))},
          {"cpus/load/minimum", AS_INTEGER(least_of(row, load_in))},
          {"cpus/load/maximum", AS_INTEGER(most_of(row, load_in))},
          {"sockets/minimum", AS_INTEGER(least_of(row, level_in<0>))},
          {"sockets/maximum", AS_INTEGER(most_of(row, level_in<0>))},
          {"cores/minimum", AS_INTEGER(least_of(row, level_in<1>))},
          {"cores/maximum", AS_INTEGER(most_of(row, level_in<1>))},
          {"threads/minimum", AS_INTEGER(least_of(row, level_in<2>))},
          {"threads/maximum", AS_INTEGER(most_of(row, level_in<2>))},
          {"disk/minimum", AS_INTEGER(least_of(row, disk_in))},
          {"disk/maximum", AS_INTEGER(most_of(row, disk_in))},
          {"memory/minimum", AS_INTEGER(least_of(row, memory_in))},
          {"memory/maximum", AS_INTEGER(most_of(row, memory_in))},
          {"memory/free/minimum",
           AS_OPTIONAL(only_if(has_free_memory(row), least_of(row, unused_memory_mb)))},
          {"memory/free/maximum",
           AS_OPTIONAL(only_if(has_free_memory(row), most_of(row, unused_memory_mb)))},
          {"memory/allocated", AS_INTEGER(row.first.used_memory_mb)},
          {"features/total features/active", AS_TEXT(absl::StrJoin(row.first.attrs.features, ","))},
          {"gres/total", AS_TEXT(gres_text(row.first.attrs.gres))},
          {"gres/used", AS_TEXT(used_gres(row.first))},
          {"reason/description", AS_TEXT(node_reason(row))},
          {"reason/time", AS_INTEGER(reason_time_ms(row.first) / 1000)},
          {"reason/user", AS_TEXT(row.hosts.empty() ? "root" : reason_author(row.first))},
          {"reservation", AS_TEXT(reservation_on(row.first, *row.facts))},
          {"cpus/per_node/max", AS_OPTIONAL(row.hosts.empty() ? 0 : kInfinite)},
          {"weight/minimum", AS_INTEGER(least_of(row, weight_in))},
          {"weight/maximum", AS_INTEGER(most_of(row, weight_in))},
          {"nodes/hostnames nodes/addresses", kNoTexts},
          {"cluster comment extra", kNoText},
          {"port", kZero},
          {"resource_spec/cpus", kNoText, since(42)},
          {"resource_spec/memory", kZero, since(42)},
      });
  return *kTable;
}

// ---- reservations -------------------------------------------------------------------------------

struct ReservedHosts : Reservation {
  uint64_t total_cpus = 0;
};

std::vector<std::string> flags_of(const Reservation& reservation) {
  return absl::StrSplit(reservation_flags(reservation), ',', absl::SkipEmpty());
}

std::string members_or_none(const std::vector<std::string>& allowed,
                            const std::vector<std::string>& denied) {
  return allowed.empty() && denied.empty() ? "" : members_text(allowed, denied);
}

const Table<ReservedHosts>& reservation_table() {
  static const auto* const kTable = new Table<ReservedHosts>(
      "reservation",
      {
          {"name", AS_TEXT(row.name)},
          {"start_time", AS_OPTIONAL(row.start_ms / 1000)},
          {"end_time", AS_OPTIONAL(row.end_ms / 1000)},
          {"flags", AS_TEXTS(flags_of(row))},
          {"node_list", AS_TEXT(fold(row.hosts))},
          {"node_count", AS_INTEGER(row.hosts.size())},
          {"core_count", AS_INTEGER(row.total_cpus)},
          {"tres", AS_TEXT(absl::StrCat("cpu=", row.total_cpus))},
          {"partition",
           AS_TEXT(row.queues.empty() ? row.hosts_from : absl::StrJoin(row.queues, ","))},
          {"users", AS_TEXT(members_or_none(row.users, row.denied_users))},
          {"accounts", AS_TEXT(members_or_none(row.accounts, row.denied_accounts))},
          {"burst_buffer features groups licenses", kNoText},
          {"core_specializations", kEmptyList},
          {"max_start_delay", kZero},
          {"purge_completed/time", AS_OPTIONAL(300)},  // unused; Slurm's default
          {"kv", kEmptyObject, since(46)},
          {"watts", kEmptyObject, until(44)},
      });
  return *kTable;
}

}  // namespace

const TableBase* host_table_of(Subject subject) {
  switch (subject) {
    case Subject::kNodes: return &node_table();
    case Subject::kNodeGroups: return &node_group_table();
    case Subject::kPartitions: return &partition_table();
    case Subject::kReservations: return &reservation_table();
    default: return nullptr;
  }
}

Content nodes_content(const std::vector<Queue>& queues, const std::vector<Host>& hosts,
                      const Facts& facts, int version) {
  std::map<const Host*, std::vector<std::string>> queues_of;
  for (const HostRow& row : rows_of(queues, hosts, facts)) {
    if (!row.hosts.empty()) queues_of[row.hosts[0]].push_back(row.queue->name);
  }
  const Queue none;
  std::vector<NodeRow> rows;
  rows.reserve(hosts.size());
  for (const Host& host : hosts) {
    rows.push_back({{&none, {&host}, &facts}, std::move(queues_of[&host])});
  }
  return {Subject::kNodes, node_table().items(rows, version)};
}

Content node_groups_content(const std::vector<HostRow>& rows, const std::vector<Host>& all,
                            int version) {
  std::map<const Queue*, std::string> partitions;
  std::vector<NodeGroup> groups;
  for (const HostRow& row : rows) {
    std::string& partition = partitions[row.queue];
    if (partition.empty()) {
      partition = partitions_content({*row.queue}, all, *row.facts, version).items;
    }
    groups.push_back({row, &partition, row.hosts.empty() ? Host() : *row.hosts[0]});
  }
  return {Subject::kNodeGroups, node_group_table().items(groups, version)};
}

Content partitions_content(const std::vector<Queue>& queues, const std::vector<Host>& hosts,
                           const Facts& facts, int version) {
  return {Subject::kPartitions,
          partition_table().items(whole_queues(queues, hosts, facts), version)};
}

Content reservations_content(const std::vector<Reservation>& reservations,
                             const std::vector<Host>& hosts, int version) {
  std::map<std::string, uint32_t> cpus;
  for (const Host& host : hosts) cpus[host.attrs.name] = host.attrs.cpus;
  std::vector<ReservedHosts> rows;
  for (const Reservation& one : reservations) {
    uint64_t total = 0;
    for (const std::string& name : one.hosts) total += one.cpus == 0 ? cpus[name] : one.cpus;
    rows.push_back({one, total});
  }
  return {Subject::kReservations, reservation_table().items(rows, version)};
}

}  // namespace xce::slurm::json
