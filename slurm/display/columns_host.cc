// Hosts of queues as rows, and the columns of sinfo.
#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "frontend/text/labels.h"
#include "model/codes/worker.h"
#include "model/types/host_names.h"
#include "model/types/topology.h"
#include "slurm/display/completing.h"
#include "slurm/display/host_rows.h"
#include "slurm/display/reservation_words.h"

namespace xce::slurm {
namespace {

// As in Slurm, a host that is off, starting or stopping counts as idle.
bool takes_jobs(const Host& host) {
  if (host.is_changing_power()) return !is_drained_while_off(host);
  return host.state == HostState::kUp && !host.drained && host.attrs.fault.empty();
}
bool is_down(const Host& host) {
  return host.state >= HostState::kUnreachable && !host.is_changing_power();
}
bool is_used(const Host& host) {
  return busy_cpus(host) > 0 || host.running_jobs > host.completing.size() || runs_epilog(host);
}

// Rows of a queue are in this order.
int rank_of(const HostRow& row) {
  if (row.hosts.empty()) return 9;
  const Host& host = *row.hosts[0];
  if (is_down(host)) return 8;
  if (!takes_jobs(host)) return is_used(host) ? 0 : 1;
  if (host.is_changing_power()) return cli::is_unstarted(host) ? 6 : 5;
  if (!is_used(host)) return 4;
  return busy_cpus(host) < host.attrs.cpus ? 2 : 3;
}

#define TEXT(...)                                     \
  [](const HostRow& row) -> std::string {             \
    [[maybe_unused]] const Queue& queue = *row.queue; \
    [[maybe_unused]] const Facts& facts = *row.facts; \
    return __VA_ARGS__;                               \
  }
// Of the one host that the row has, or of hosts that are alike in it.
#define HOST_TEXT(none, ...)                           \
  [](const HostRow& row) -> std::string {              \
    if (row.hosts.empty()) return none;                \
    [[maybe_unused]] const Host& host = *row.hosts[0]; \
    [[maybe_unused]] const Facts& facts = *row.facts;  \
    return __VA_ARGS__;                                \
  }

// "16", or "16+" when some have more.
template <typename Number>
std::string least(const HostRow& row, const Number& number) {
  std::set<uint64_t> all;
  for (const Host* host : row.hosts) all.insert(number(*host));
  if (all.empty()) return "0";
  return absl::StrCat(*all.begin(), all.size() > 1 ? "+" : "");
}
#define LEAST(member) \
  [](const HostRow& row) { return least(row, [](const Host& host) { return host.attrs.member; }); }

// The lowest and the highest of a figure that hosts measure: "0.50-3.66", or "0.50-N/A" if some of
// them report none.
std::string measured_range(const HostRow& row, std::optional<uint64_t> (*figure)(const Host&),
                           std::string (*text)(uint64_t)) {
  constexpr uint64_t kUnknown = UINT64_MAX;
  std::set<uint64_t> all;
  for (const Host* host : row.hosts) all.insert(figure(*host).value_or(kUnknown));
  const auto shown = [text](uint64_t value) { return value == kUnknown ? "N/A" : text(value); };
  if (all.size() < 2) return shown(all.empty() ? kUnknown : *all.begin());
  return absl::StrCat(shown(*all.begin()), "-", shown(*all.rbegin()));
}

std::string load_range(const HostRow& row) {
  return measured_range(row, load_average_percent, [](uint64_t percent) {
    return absl::StrFormat("%d.%02d", percent / 100, percent % 100);
  });
}

std::string free_memory_range(const HostRow& row) {
  return measured_range(row, free_memory_mb, [](uint64_t mb) { return absl::StrCat(mb); });
}

std::string names_text(const HostRow& row) {
  std::vector<std::string> names;
  for (const Host* host : row.hosts) names.push_back(host->attrs.name);
  std::sort(names.begin(), names.end(), is_before);
  if (row.facts->sorting && names.empty()) return "~";  // after any name
  return row.facts->sorting && !names.empty() ? names[0] : fold(names);
}

// Sorts like the numbers that Slurm has for states, which is the reverse of rank_of().
std::string state_text(const HostRow& row, bool in_short) {
  if (row.facts->sorting) {
    const bool reserved =
        !row.hosts.empty() && row.facts->reserved.count(row.hosts[0]->attrs.name) != 0;
    return absl::StrCat(9 - rank_of(row), reserved ? "+" : "");  // a flag raises the number
  }
  if (row.hosts.empty()) return "n/a";
  const Host& host = *row.hosts[0];
  return reserved_state(host_state(host, in_short), host, *row.facts, in_short);
}

// "allocated/idle/other/total", of hosts or of their processors.
struct Counts {
  uint64_t used = 0, idle = 0, other = 0;
  void add(uint64_t of_it, uint64_t all, bool up) {
    used += of_it;
    (up ? idle : other) += all > of_it ? all - of_it : 0;
  }
  std::string text() const {
    return absl::StrCat(used, "/", idle, "/", other, "/", used + idle + other);
  }
};

std::string cpus_text(const HostRow& row) {
  Counts counts;
  for (const Host* host : row.hosts)
    counts.add(busy_cpus(*host), host->attrs.cpus, takes_jobs(*host));
  return counts.text();
}

Counts hosts_of(const HostRow& row) {
  Counts counts;
  for (const Host* host : row.hosts) counts.add(is_used(*host) ? 1 : 0, 1, takes_jobs(*host));
  return counts;
}

std::string reason_of(const Host& host) {
  if (takes_jobs(host)) return "none";
  if (host.drain_reason.is(code::kPrologFailed)) return "Prolog error";
  if (host.drain_reason.is(code::kEpilogFailed)) return "Epilog error";
  const HostReboot& reboot = host.reboot;
  if (!host.drained && reboot.stops_jobs() && (reboot.waiting() || reboot.issued())) {
    const std::string why =
        reboot.reason.empty() && !reboot.keep_scheduling ? "Reboot ASAP" : reboot.reason;
    return reboot.waiting() ? why : absl::StrCat(why, why.empty() ? "" : " : ", "reboot issued");
  }
  if (!host.drain_reason.empty()) return host.drain_reason;
  if (!host.attrs.fault.empty()) return host.attrs.fault;
  return is_down(host) ? "Not responding" : "none";
}

std::string reason_user_long(const Host& host) {
  if (reason_time_ms(host) == 0) return "Unknown";
  return absl::StrCat(reason_user(host), "(", host.drained_by_uid, ")");
}

Host without_reboot(Host host) {
  host.reboot.clear();
  return host;
}

// The host as Slurm would show it without power saving.
Host without_pool(Host host) {
  if (host.is_changing_power()) {
    host.drained = is_drained_while_off(host);
    host.state = host.drained ? HostState::kDrained : HostState::kUp;
    host.attrs.fault.clear();
  }
  host.instance_of_pool.clear();
  return host;
}

struct PowerWords {
  const char *suffix, *flags;
};
PowerWords power_words(const Host& host) {
  const Instance& instance = host.instance_of_pool;
  if (cli::is_unstarted(host)) return {"~", "+powered_down"};
  if (instance.starting()) return {"#", "+not_responding+powering_up"};
  if (instance.stopping()) return {"%", "+powering_down"};
  return instance.draining() ? PowerWords{"!", "+power_down"} : PowerWords{"", ""};
}

std::string queue_state(const Queue& queue) {
  if (queue.active) return queue.open ? "up" : "drain";
  return queue.open ? "down" : "inact";
}

std::string names_or(const std::vector<std::string>& names, const char* none) {
  return names.empty() ? none : absl::StrJoin(names, ",");
}

std::string limit_text(const Facts& facts, uint32_t seconds, const char* none) {
  return seconds == 0 ? none : short_duration(facts, seconds);
}

// "2:16:1": the number at that place.
std::string part_of(const std::string& text, size_t place) {
  size_t at = 0;
  for (; place > 0; --place) at = text.find(':', at) + 1;
  return text.substr(at, text.find(':', at) - at);
}

std::string reservation_name_text(const HostRow& row) {
  if (row.hosts.empty()) return "";
  const auto found = row.facts->reserved.find(row.hosts[0]->attrs.name);
  return found == row.facts->reserved.end() ? "" : found->second.reservation;
}

bool is_active(const ReservationRow& row) {
  return row.reservation->start_ms <= row.facts->now_ms &&
         row.facts->now_ms < row.reservation->end_ms;
}

constexpr Apart kApart = Apart::kAlways, kExact = Apart::kExact;

constexpr Field<HostRow> kFields[] = {
    // of the queue
    {"Partition", 'P', "PARTITION", 0, TEXT(queue.name + (queue.is_default ? "*" : "")), kApart},
    {"PartitionName", 'R', "PARTITION", 0, TEXT(queue.name), kApart},
    {"Available", 'a', "AVAIL", 0, TEXT(queue_state(queue)), kApart},
    {"Time", 'l', "TIMELIMIT", 0, TEXT(limit_text(facts, queue.max_time_s, "infinite")), kApart},
    {"DefaultTime", 'L', "DEFAULTTIME", 0, TEXT(limit_text(facts, queue.default_time_s, "n/a")),
     kApart},
    {"Size", 's', "JOB_SIZE", 0,
     TEXT(queue.max_nodes == 0   ? "1-infinite"
          : queue.max_nodes == 1 ? "1"
                                 : absl::StrCat("1-", queue.max_nodes)), kApart},
    {"Groups", 'g', "GROUPS", 0, TEXT(names_or(queue.allowed_groups, "all")), kApart},
    {"PriorityTier", 'p', "PRIO_TIER", 0, TEXT(absl::StrCat(std::max(queue.priority, 1))), kApart},
    {"Priority", 0, "PRIO_TIER", 0, TEXT(absl::StrCat(std::max(queue.priority, 1))), kApart},
    {"PriorityJobFactor", 'I', "PRIO_JOB_FACTOR", 0,
     TEXT(absl::StrCat(std::max(queue.priority_factor, 1U))), kApart},
    {"PreemptMode", 'M', "PREEMPT_MODE", 0, TEXT(queue.preemptible ? "REQUEUE" : "OFF"), kApart},
    {"Root", 'r', "ROOT", 0, TEXT("no"), kApart},
    {"OverSubscribe", 'h', "OVERSUBSCRIBE", 0, TEXT(queue.exclusive ? "EXCLUSIVE" : "NO"), kApart},
    {"AllocNodes", 'S', "ALLOCNODES", 0, TEXT("all"), kApart},
    {"MaxCPUsPerNode", 'B', "MAX_CPUS_PER_NODE", 0, TEXT("UNLIMITED"), kApart},
    // of its hosts
    {"NodeList", 'N', "NODELIST", 0, names_text},
    {"Nodes", 'D', "NODES", 0, TEXT(absl::StrCat(row.hosts.size()))},
    {"NodeAIOT", 'F', "NODES(A/I/O/T)", 0, TEXT(hosts_of(row).text())},
    {"NodeAI", 'A', "NODES(A/I)", 0,
     TEXT(absl::StrCat(hosts_of(row).used, "/", hosts_of(row).idle))},
    {"CPUsState", 'C', "CPUS(A/I/O/T)", 0, cpus_text},
    {"StateCompact", 't', "STATE", 0, TEXT(state_text(row, true)), kApart},
    {"StateLong", 'T', "STATE", 0, TEXT(state_text(row, false)), kApart},
    {"StateComplete", 0, "STATECOMPLETE", 0,
     HOST_TEXT("n/a", full_host_state(host) + reserved_flags(host, facts)), kApart},
    {"Reason", 'E', "REASON", 0,
     HOST_TEXT("none", facts.sorting && takes_jobs(host) ? "" : reason_of(host)), kApart},
    {"User", 'u', "USER", 0, HOST_TEXT("root", reason_user(host)), kApart},
    {"UserLong", 'U', "USER", 0, HOST_TEXT("root(0)", reason_user_long(host)), kApart},
    {"TimeStamp", 'H', "TIMESTAMP", 0,
     HOST_TEXT("Unknown", time_text(facts, reason_time_ms(host), "Unknown")), kApart},
    {"NodeHost", 'n', "HOSTNAMES", 0, HOST_TEXT("", host.attrs.name), kApart},
    {"NodeAddr", 'o', "NODE_ADDR", 0, HOST_TEXT("", host.attrs.address), kApart},
    {"Features", 'f', "AVAIL_FEATURES", 0,
     HOST_TEXT("(null)", names_or(host.attrs.features, "(null)")), kApart},
    {"features_act", 'b', "ACTIVE_FEATURES", 0,
     HOST_TEXT("(null)", names_or(host.attrs.features, "(null)")), kApart},
    {"Gres", 'G', "GRES", 0, HOST_TEXT("(null)", or_null(gres_text(host.attrs.gres))), kApart},
    {"GresUsed", 0, "GRES_USED", 0, HOST_TEXT("(null)", used_gres_text(host, facts)), kApart},
    {"CPUs", 'c', "CPUS", 0, LEAST(cpus), kExact},
    {"Memory", 'm', "MEMORY", 0, LEAST(memory_mb), kExact},
    {"AllocMem", 0, "ALLOCMEM", 0, HOST_TEXT("0", absl::StrCat(host.used_memory_mb)), kApart},
    {"SocketCoreThread", 'z', "S:C:T", 0, HOST_TEXT("0:0:0", cores_text(host)), kApart},
    {"Sockets", 'X', "SOCKETS", 0, HOST_TEXT("0", part_of(cores_text(host), 0)), kApart},
    {"Cores", 'Y', "CORES", 0, HOST_TEXT("0", part_of(cores_text(host), 1)), kApart},
    {"Threads", 'Z', "THREADS", 0, HOST_TEXT("0", part_of(cores_text(host), 2)), kApart},
    {"Version", 'v', "VERSION", 0, HOST_TEXT("", host.attrs.version), kApart},
    {"FreeMem", 'e', "FREE_MEM", 0, free_memory_range, kExact},
    {"CPUsLoad", 'O', "CPU_LOAD", 0, load_range, kExact},
    {"Weight", 'w', "WEIGHT", 0,
     HOST_TEXT("0", absl::StrCat(std::max(host.weight, kDefaultHostWeight))), kApart},
    {"Reservation", 'i', "RESERVATION", 0, reservation_name_text, kApart},
    // what XCE does not have or know
    {"Disk", 'd', "TMP_DISK", 0, HOST_TEXT("0", absl::StrCat(host.attrs.tmp_mb)), kApart},
    {"Cluster", 'V', "CLUSTER", 0, TEXT("N/A")},
    {"Port", 0, "PORT", 0, TEXT("0")},
    {"Comment", 0, "COMMENT", 0, TEXT("(null)")},
    {"Extra", 0, "EXTRA", 0, TEXT("(null)")},
};

#undef LEAST
#undef HOST_TEXT
#undef TEXT

#define TEXT(...) \
  []([[maybe_unused]] const ReservationRow& row) -> std::string { return __VA_ARGS__; }
constexpr Field<ReservationRow> kReservationFields[] = {
    {"Name", 'n', "RESV_NAME", 0, TEXT(row.reservation->name)},
    {"State", 's', "STATE", 0, TEXT(is_active(row) ? "ACTIVE" : "INACTIVE")},
    {"StartTime", 'b', "START_TIME", 0,
     TEXT(time_text(*row.facts, row.reservation->start_ms, "N/A"))},
    {"EndTime", 'e', "END_TIME", 0, TEXT(time_text(*row.facts, row.reservation->end_ms, "N/A"))},
    {"Duration", 'd', "DURATION", 0,
     TEXT(long_duration(*row.facts, (row.reservation->end_ms - row.reservation->start_ms) / 1000))},
    {"Nodes", 'N', "NODELIST", 0, TEXT(fold(row.reservation->hosts))},
    {"NodeCnt", 0, "NODES", 0, TEXT(absl::StrCat(row.reservation->hosts.size()))},
    {"Users", 0, "USERS", 0,
     TEXT(members_text(row.reservation->users, row.reservation->denied_users))},
    {"Accounts", 0, "ACCOUNTS", 0,
     TEXT(members_text(row.reservation->accounts, row.reservation->denied_accounts))},
    {"Flags", 0, "FLAGS", 0, TEXT(reservation_flags(*row.reservation))},
    {"PartitionName", 0, "PARTITION", 0,
     TEXT(names_or(row.reservation->queues, or_null(row.reservation->hosts_from).c_str()))},
};
#undef TEXT

}  // namespace

std::vector<HostRow> rows_of(const std::vector<Queue>& queues, const std::vector<Host>& hosts,
                             const Facts& facts) {
  std::vector<HostRow> rows;
  for (const Queue& queue : queues) {
    const auto names = HostNames::parse(queue.hosts);
    const size_t own = rows.size();
    for (const Host& host : hosts)
      if (queue.hosts.empty() || (names.ok() && names->contains(host.attrs.name)))
        rows.push_back({&queue, {&host}, &facts});
    if (rows.size() == own) rows.push_back({&queue, {}, &facts});
  }
  return rows;
}

std::vector<HostRow> joined(const std::vector<HostRow>& rows,
                            const std::vector<Column<HostRow>>& columns, bool exact) {
  std::map<std::vector<std::string>, size_t> places;
  std::set<std::pair<size_t, const Host*>> known;  // one host may be in several queues
  std::vector<HostRow> out;
  const bool of_queues = std::any_of(columns.begin(), columns.end(), [](const auto& column) {
    return column.field != nullptr && begins_with(column.field->name, "Partition");
  });
  for (const HostRow& row : rows) {
    if (row.hosts.empty() && !of_queues) continue;
    std::vector<std::string> key;
    for (const Column<HostRow>& column : columns)
      if (column.field != nullptr &&
          column.field->apart >= (exact ? Apart::kExact : Apart::kAlways))
        key.push_back(column.field->text(row));
    const auto [place, first] = places.emplace(std::move(key), out.size());
    if (first) out.push_back({row.queue, {}, row.facts});
    for (const Host* host : row.hosts)
      if (known.emplace(place->second, host).second) out[place->second].hosts.push_back(host);
  }
  // Queues stay in their order.
  for (auto from = out.begin(); from != out.end();) {
    const auto to =
        std::find_if(from, out.end(), [&](const HostRow& row) { return row.queue != from->queue; });
    std::stable_sort(from, to,
                     [](const HostRow& a, const HostRow& b) { return rank_of(a) < rank_of(b); });
    from = to;
  }
  return out;
}

bool is_drained_while_off(const Host& host) {
  return host.drained && (host.instance_of_pool->starting() || cli::is_unstarted(host));
}

std::string host_state(const Host& host, bool in_short) {
  if (const std::string suffix = power_words(host).suffix; !suffix.empty()) {
    const std::string state = host_state(without_pool(host), in_short);
    return state.substr(0, state.find_first_of("*@^+")) + suffix;
  }
  if (host.reboot->issued()) return in_short ? "boot^" : "reboot^";
  if (host.reboot->waiting() && !is_down(host)) {
    if (!is_used(host)) return in_short ? "boot" : "reboot";
    const std::string state = host_state(without_reboot(host), in_short);
    return state.substr(0, state.find('+')) + "@";  // a state has at most one suffix
  }
  if (is_down(host)) return host.state == HostState::kGone ? "down" : "down*";
  if (!takes_jobs(host) && is_used(host)) return in_short ? "drng" : "draining";
  if (!takes_jobs(host)) return in_short ? "drain" : "drained";
  if (!is_used(host)) return "idle";
  const bool full = busy_cpus(host) >= host.attrs.cpus;
  if (runs_epilog(host) && full) return in_short ? "alloc+" : "allocated+";
  if (runs_epilog(host)) return in_short ? "comp" : "completing";
  if (!full) return in_short ? "mix" : "mixed";
  return in_short ? "alloc" : "allocated";
}

std::string full_host_state(const Host& host) {
  if (!host.instance_of_pool.empty()) {
    std::string state = full_host_state(without_pool(host));
    state.insert(std::min(state.find('+'), state.size()), "+cloud");
    return state + power_words(host).flags;
  }
  if (host.reboot->waiting()) return full_host_state(without_reboot(host)) + "+reboot_requested";
  if (host.reboot->issued()) {
    const bool drains = host.drained || !host.reboot->keep_scheduling;
    return drains ? "down+drain+reboot_issued" : "down+reboot_issued";
  }
  if (is_down(host)) return host.state == HostState::kGone ? "down" : "down+not_responding";
  Host willing = host;
  willing.drained = false;
  willing.state = HostState::kUp;
  willing.attrs.fault.clear();
  for (CompletingJob& job : willing.completing) job.awaited = false;
  return host_state(willing, false) + (runs_epilog(host) ? "+completing" : "") +
         (takes_jobs(host) ? "" : "+drain");
}

int64_t reason_time_ms(const Host& host) {
  if (host.is_changing_power() && !is_drained_while_off(host)) return 0;
  return host.drained || host.drained_ms != 0 ? host.drained_ms : host.unreachable_ms;
}

std::string reason_user(const Host& host) {
  if (reason_time_ms(host) == 0) return "Unknown";
  return host.drained_by.empty() ? "root" : host.drained_by;
}

// A worker that reports no boot time reports no load average either.
std::optional<uint64_t> load_average_percent(const Host& host) {
  if (host.load->boot_ms == 0) return std::nullopt;
  return host.load->load_average_percent;
}

std::optional<uint64_t> free_memory_mb(const Host& host) {
  const HostLoad& load = host.load;
  if (load.empty()) return std::nullopt;
  return load.total_memory_mb - std::min(load.total_memory_mb, load.used_memory_mb);
}

std::string used_gres_text(const Host& host, const Facts& facts) {
  std::vector<Gres> all;
  for (const Gres& gres : host.attrs.gres) all.push_back({gres.name, 0});
  for (const std::string& kind : facts.gres)
    if (std::none_of(all.begin(), all.end(), [&](const Gres& gres) {
          return gres.name.substr(0, gres.name.find(':')) == kind;
        }))
      all.push_back({kind, 0});
  for (Gres& gres : all)
    for (const Gres& used : host.used_gres)
      if (used.name == gres.name) gres.count = used.count;
  return or_null(gres_text(all));
}

std::set<std::string> kinds_of_gres(const std::vector<Host>& hosts) {
  std::set<std::string> kinds;
  for (const Host& host : hosts)
    for (const Gres& gres : host.attrs.gres) kinds.insert(gres.name.substr(0, gres.name.find(':')));
  return kinds;
}

std::string cores_text(const Host& host) {
  const HostAttrs& attrs = host.attrs;
  // A host may pretend to have other processors than it has.
  const bool known = attrs.sockets * attrs.cores * attrs.threads == attrs.cpus;
  return known ? absl::StrCat(attrs.sockets, ":", attrs.cores, ":", attrs.threads)
               : absl::StrCat("1:", attrs.cpus, ":1");
}

Fields<HostRow> host_fields() { return kFields; }
Fields<ReservationRow> reservation_fields() { return kReservationFields; }

}  // namespace xce::slurm
