#include "slurm/commands/scontrol_show.h"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/base/status_macros.h"
#include "frontend/session/caller.h"
#include "frontend/session/unstarted_hosts.h"
#include "frontend/text/labels.h"
#include "frontend/text/saved_queue.h"
#include "model/configuration/scheduling.h"
#include "model/review/pool_hosts.h"
#include "model/text/plain_text.h"
#include "model/text/words.h"
#include "model/types/array_spec.h"
#include "model/types/grace.h"
#include "model/types/host_names.h"
#include "slurm/cluster_name.h"
#include "slurm/commands/assoc_mgr.h"
#include "slurm/display/array_ids.h"
#include "slurm/display/host_rows.h"
#include "slurm/display/job_times.h"
#include "slurm/display/read_reservations.h"
#include "slurm/display/records.h"
#include "slurm/display/show.h"
#include "slurm/display/topology_records.h"
#include "slurm/imitated_release.h"

namespace xce::slurm {
namespace {

constexpr size_t kMostHosts = 1000000;  // that a list is spelled out to
constexpr char kNoJob[] = "Invalid job id specified";

struct Request {
  cli::Session& session;
  const Facts& facts;
  std::string id;  // "": all
  bool one_line, details, verbose;
  std::vector<std::string> words;  // after the entity
};

// For things of which there may be none, or not the one that is asked for.
int none_found(const Request& request, const std::string& none, const std::string& what) {
  cli::print(request.id.empty() ? none + "\n" : what + " " + request.id + " not found\n");
  return request.id.empty() ? 0 : 1;
}

// In Slurm, the pending tasks of an array share its ID until one is started or changed on its own.
// Here, that is as long as they share a record.
absl::Status share_array_ids(cli::Session& session, std::vector<Job>* jobs) {
  std::map<JobId, std::map<JobId, JobId>> shared;  // by array: the first and last IDs of records
  for (Job& job : *jobs) {
    if (job.array_id == 0 || job.state != JobState::kPending || job.starts != 0) continue;
    const auto inserted = shared.try_emplace(job.array_id);
    std::map<JobId, JobId>& records = inserted.first->second;
    if (inserted.second) {
      JobFilter filter;
      filter.array_id = job.array_id;
      filter.states = bit_of(JobState::kPending);
      filter.steps = Steps::kNone;
      RETURN_IF_ERROR(session.all_jobs(filter, [&records](const Job& record) {
        if (record.tasks > 1) records[record.id] = record.id + record.tasks - 1;
        return true;
      }));
    }
    const auto next = records.upper_bound(job.id);
    if (next != records.begin() && std::prev(next)->second >= job.id) job.id = job.array_id;
  }
  return absl::OkStatus();
}

absl::Status keep_tasks_with_index(cli::Session& session, uint32_t index, std::vector<Job>* jobs) {
  for (const Job& record : std::exchange(*jobs, {})) {
    if (record.array_id == 0) continue;
    ASSIGN_OR_RETURN(const RecordTasks tasks, read_tasks(session, record));
    for (size_t i = 0; i < tasks.size(); ++i) {
      Job task = tasks.at(i);
      if (task.array_index > index) break;
      if (task.array_index == index) jobs->push_back(std::move(task));
    }
  }
  return absl::OkStatus();
}

int show_jobs(const Request& request) {
  // Job 0 stands for every job, and "0_3" for task 3 of every array.
  uint32_t index = 0;
  const bool by_index =
      absl::StartsWith(request.id, "0_") && absl::SimpleAtoi(request.id.substr(2), &index);
  const auto refs = parse_steps(by_index || request.id == "0" ? "" : request.id);
  std::vector<Job> jobs;
  size_t missing = refs.ok() ? 0 : 1;
  absl::Status status;
  const auto keep = [&](const Job& job) { jobs.push_back(job); };
  if (refs.ok()) status = read_jobs(request.session, {}, *refs, false, keep, &missing);
  if (missing != 0) status = absl::NotFoundError(kNoJob);
  if (status.ok() && by_index) status = keep_tasks_with_index(request.session, index, &jobs);
  Facts facts = request.facts;
  if (status.ok()) {
    facts.array_heirs = find_array_heirs(jobs, *refs);
    order_named_array(*refs, facts, /*last_first=*/true, &jobs);
  }
  if (status.ok() && !request.id.empty()) status = share_array_ids(request.session, &jobs);
  if (status.ok()) status = estimate_nodes(request.session, &jobs);
  if (!status.ok()) return complain("slurm_load_jobs", status);
  if (jobs.empty()) cli::print("No jobs in the system\n");
  const auto steps = request.details ? read_steps(request.session, jobs, true) : std::vector<Job>();
  if (!steps.ok()) return complain("slurm_load_jobs", steps.status());
  for (const JobRow& row : rows_of(jobs, *steps, facts))
    if (row.step.empty()) cli::print(job_record(row, request.one_line, request.details));
  return 0;
}

int show_steps(const Request& request) {
  const auto refs = parse_steps(request.id);
  std::vector<Job> jobs;
  size_t missing = refs.ok() ? 0 : 1;
  absl::Status status;
  JobFilter filter;
  filter.states = kAliveStates;
  const auto keep = [&](const Job& job) { jobs.push_back(job); };
  if (refs.ok()) status = read_jobs(request.session, filter, *refs, false, keep, &missing);
  if (missing != 0) status = absl::NotFoundError(kNoJob);
  if (!status.ok()) return complain("slurm_get_job_steps", status);
  const auto records = read_steps(request.session, jobs, false);
  if (!records.ok()) return complain("slurm_get_job_steps", records.status());
  std::vector<JobRow> rows = rows_of(jobs, *records, request.facts);
  clear_inherited_limits(&rows);
  for (const JobRow& row : rows)
    if (!row.step.empty() && !is_ended(row.job.state) && is_meant(row, *refs))
      cli::print(step_record(row, request.one_line));
  return 0;
}

struct Cluster {
  std::vector<Queue> queues;
  std::vector<Host> hosts;
};

absl::StatusOr<Cluster> read_cluster(cli::Session& session) {
  Cluster cluster;
  ASSIGN_OR_RETURN(cluster.queues,
                   session.read<std::vector<Queue>>("cannot list queues", client::queues));
  ASSIGN_OR_RETURN(cluster.hosts, cli::read_possible_hosts(session));
  return cluster;
}

int show_hosts(const Request& request) {
  const auto cluster = read_cluster(request.session);
  if (!cluster.ok()) return complain("slurm_load_node", cluster.status());
  Facts facts = request.facts;
  if (const auto read = read_reserved_hosts(request.session, cluster->hosts, &facts); !read.ok())
    return complain("slurm_load_node", read);
  std::vector<std::string> names;
  if (request.id.empty()) {
    for (const Host& host : cluster->hosts) names.push_back(host.attrs.name);
  } else if (const auto asked = HostNames::parse(request.id); asked.ok()) {
    names = asked->expand(kMostHosts);
  }
  std::map<std::string, const Host*> by_name;
  for (const Host& host : cluster->hosts) by_name[host.attrs.name] = &host;
  std::map<const Host*, std::vector<std::string>> queues;
  for (const HostRow& row : rows_of(cluster->queues, cluster->hosts, request.facts))
    if (!row.hosts.empty()) queues[row.hosts[0]].push_back(row.queue->name);
  int code = 0;
  for (const std::string& name : names) {
    const Host* const host = by_name[name];
    if (host == nullptr) code = 1;
    cli::print(host == nullptr ? "Node " + name + " not found\n"
                               : host_record(*host, queues[host], facts, request.one_line,
                                             request.details));
  }
  return code;
}

// One row per queue, with all its hosts.
std::vector<HostRow> queue_rows(const Cluster& cluster, const Facts& facts) {
  std::vector<HostRow> queues;
  for (HostRow& row : rows_of(cluster.queues, cluster.hosts, facts)) {
    if (!queues.empty() && queues.back().queue == row.queue)
      queues.back().hosts.push_back(row.hosts[0]);
    else
      queues.push_back(std::move(row));
  }
  return queues;
}

int show_queues(const Request& request) {
  const auto cluster = read_cluster(request.session);
  if (!cluster.ok()) return complain("slurm_load_partitions", cluster.status());
  const std::vector<HostRow> queues = queue_rows(*cluster, request.facts);
  if (request.verbose)
    cli::print(absl::StrCat("last_update_time=", request.facts.now_ms / 1000,
                            ", records=", queues.size(), "\n"));
  bool found = false;
  for (const HostRow& row : queues) {
    if (!request.id.empty() && request.id != row.queue->name) continue;
    found = true;
    cli::print(queue_record(row, request.one_line));
  }
  return found ? 0 : none_found(request, "No partitions in the system", "Partition");
}

int show_reservations(const Request& request) {
  const auto all = read_reservations(request.session, request.facts.now_ms);
  if (!all.ok()) return complain("slurm_load_reservations", all.status());
  const auto hosts = cli::read_possible_hosts(request.session);
  if (!hosts.ok()) return complain("slurm_load_reservations", hosts.status());
  bool found = false;
  for (const Reservation& one : *all) {
    if (!request.id.empty() && request.id != one.name) continue;
    found = true;
    cli::print(reservation_record({&one, &request.facts}, *hosts, request.one_line));
  }
  return found ? 0 : none_found(request, "No reservations in the system", "Reservation");
}

int show_licenses(const Request& request) {
  const auto all =
      request.session.read<std::vector<Policy>>("cannot list licences", client::policies);
  if (!all.ok()) return complain("slurm_load_licenses", all.status());
  bool found = false;
  for (const Policy& policy : *all) {
    if (policy.kind != PolicyKind::kLicense) continue;
    if (!request.id.empty() && request.id != policy.license.name) continue;
    found = true;
    cli::print(license_record(policy.license, request.one_line));
  }
  return found ? 0 : none_found(request, "No licenses configured in Slurm.", "License");
}

int show_topology(const Request& request) {
  auto hosts = request.session.read<std::vector<Host>>("cannot list hosts", client::hosts);
  if (!hosts.ok()) return complain("slurm_load_topo", hosts.status());
  const auto policies =
      request.session.read<std::vector<Policy>>("cannot read the topology", client::policies);
  if (!policies.ok()) return complain("slurm_load_topo", policies.status());
  const std::string text = topology_records(cli::with_unstarted_hosts(*std::move(hosts), *policies),
                                            *policies, request.id);
  cli::print(text);
  return text.empty() ? none_found(request, "No topology information available", "Switch or node")
                      : 0;
}

using ConfigLines = std::vector<std::pair<std::string, std::string>>;

// The resources that the records of hosts and jobs can name.
std::string tracked_resources(const std::vector<Host>& hosts) {
  std::set<std::string> names = {"gres/gpu"};
  for (const Host& host : hosts)
    for (const Gres& gres : host.attrs.gres)
      names.insert({"gres/" + gres.name, "gres/" + gres.name.substr(0, gres.name.find(':'))});
  return "cpu,mem,node,billing," + absl::StrJoin(names, ",");
}

// The value that all queues have, or else 0.
template <typename Value>
Value common_value(const std::vector<Queue>& queues, Value Queue::*field) {
  const auto differs = [&](const Queue& queue) { return queue.*field != queues.front().*field; };
  const bool is_common = !queues.empty() && std::none_of(queues.begin(), queues.end(), differs);
  return is_common ? queues.front().*field : Value();
}

absl::StatusOr<uint64_t> read_max_job_count(cli::Session& session) {
  const auto read = [](xcecli_ctx_t ctx, std::vector<LimitUse>* to) {
    return client::limits(ctx, "", to);
  };
  ASSIGN_OR_RETURN(const auto uses,
                   session.read<std::vector<LimitUse>>("cannot list limits", read));
  for (const LimitUse& use : uses)
    if (use.user == "*" && use.limits.jobs != 0) return use.limits.jobs;
  return UINT32_MAX;
}

// Those that take jobs. An import leaves the built-in queue closed, with XCE's own defaults.
std::vector<Queue> queues_in_use(const std::vector<Queue>& all) {
  std::vector<Queue> used;
  std::copy_if(all.begin(), all.end(), std::back_inserter(used),
               [](const Queue& queue) { return queue.open || queue.is_default; });
  return used.empty() ? all : used;
}

void add_priority_lines(const Scheduling& settings, ConfigLines* lines) {
  if (settings.fair_share_half_life_s == 0 && !has_priority_weights(settings)) {
    lines->emplace_back("PriorityType", "priority/basic");
    return;
  }
  const Facts facts;
  lines->insert(lines->end(),
                {{"PriorityDecayHalfLife", long_duration(facts, settings.fair_share_half_life_s)},
                 {"PriorityFavorSmall", settings.priority_favor_small ? "yes" : "no"},
                 {"PriorityMaxAge", long_duration(facts, settings.priority_max_age_s)},
                 {"PriorityType", "priority/multifactor"},
                 {"PriorityWeightAge", absl::StrCat(settings.priority_weight_age)},
                 {"PriorityWeightFairShare", absl::StrCat(settings.priority_weight_fair_share)},
                 {"PriorityWeightJobSize", absl::StrCat(settings.priority_weight_size)},
                 {"PriorityWeightPartition", absl::StrCat(settings.priority_weight_queue)},
                 {"PriorityWeightQOS", absl::StrCat(settings.priority_weight_qos)}});
}

// The Slurm settings that come closest to XCE's behavior. Those that XCE has per queue are the
// common ones of `queues`.
absl::StatusOr<ConfigLines> read_config(cli::Session& session, const Cluster& cluster,
                                        const std::vector<Queue>& queues) {
  ASSIGN_OR_RETURN(const auto conf,
                   session.read<ClusterConf>("cannot list controllers", client::cluster_conf));
  ASSIGN_OR_RETURN(const auto policies,
                   session.read<std::vector<Policy>>("cannot list accounts", client::policies));
  ConfigLines lines;
  const auto line = [&lines](const std::string& name, const std::string& value) {
    lines.emplace_back(name, value);
  };
  ASSIGN_OR_RETURN(const AccessInfo access, cli::read_access(session));
  const bool accounts = access.viewer.hides_accounts ||
                        (!policies.empty() && policies.front().kind == PolicyKind::kAssociation);
  line("AccountingStorageEnforce", accounts ? "associations,limits,qos,safe" : "none");
  line("AccountingStorageTRES", tracked_resources(cluster.hosts));
  line("AccountingStorageType", "accounting_storage/slurmdbd");
  line("AcctGatherProfileType", "acct_gather_profile/none");
  line("ClusterName", cluster_name());
  if (const uint32_t mb = common_value(queues, &Queue::default_memory_per_cpu_mb); mb != 0)
    line("DefMemPerCPU", absl::StrCat(mb));
  line("EnforcePartLimits", "ANY");
  std::set<std::string> kinds = kinds_of_gres(cluster.hosts);
  kinds.insert("gpu");
  line("GresTypes", absl::StrJoin(kinds, ","));
  line("InactiveLimit", "0 sec");
  line("JobRequeue", common_value(queues, &Queue::no_requeue) ? "0" : "1");
  line("KillOnBadExit", common_value(queues, &Queue::kill_on_bad_exit) ? "1" : "0");
  const uint32_t grace_s = common_value(queues, &Queue::grace_s);
  line("KillWait", absl::StrCat(grace_s == 0 ? kDefaultGraceS : grace_s, " sec"));
  line("MaxArraySize", absl::StrCat(kMaxArrayTasks + 1));
  ASSIGN_OR_RETURN(const uint64_t max_jobs, read_max_job_count(session));
  line("MaxJobCount", absl::StrCat(max_jobs));
  if (const uint32_t mb = common_value(queues, &Queue::max_memory_per_cpu_mb); mb != 0)
    line("MaxMemPerCPU", absl::StrCat(mb));
  line("MaxTasksPerNode", "512");  // safe on any host; the worker's --max-processes is the limit
  line("MinJobAge", "3600 sec");
  line("OverTimeLimit", "0 min");
  const bool by_qos = std::any_of(policies.begin(), policies.end(),
                                  [](const Policy& one) { return !one.qos.preempts.empty(); });
  const bool by_queue =
      std::any_of(queues.begin(), queues.end(), [](const Queue& one) { return one.preemptible; });
  line("PreemptMode", by_qos || by_queue ? "REQUEUE" : "OFF");
  line("PreemptType", by_qos ? "preempt/qos" : by_queue ? "preempt/partition_prio" : "(null)");
  const Scheduling scheduling = scheduling_in(policies);
  add_priority_lines(scheduling, &lines);
  const std::vector<std::string>& hidden = access.policy.private_data;
  line("PrivateData", hidden.empty() ? "none" : absl::StrJoin(hidden, ","));
  line("ProctrackType", "proctrack/pgid");  // a signal reaches a task's whole process group
  line("PropagateResourceLimits", "ALL");
  line("PropagateResourceLimitsExcept", "(null)");
  line("SchedulerType", scheduling.backfill == "none" ? "sched/builtin" : "sched/backfill");
  line("SelectType", "select/cons_tres");
  line("SelectTypeParameters", "CR_CPU_MEMORY");
  for (size_t i = 0; i < conf.nodes.size(); ++i)
    line(absl::StrCat("SlurmctldHost[", i, "]"), conf.nodes[i].host);
  line("SlurmdUser", "root(0)");
  line("SlurmUser", "root(0)");  // the administrator
  ASSIGN_OR_RETURN(const Release release, imitated_release(session));
  line("SLURM_VERSION", version_text(release));
  line("TmpFS", "/tmp");
  const std::string topology = topology_plugin(policies);
  line("TopologyPlugin", topology == "topology/none" ? "topology/default" : topology);
  line("WaitTime", absl::StrCat(common_value(queues, &Queue::wait_time_s), " sec"));
  return lines;
}

int show_config(const Request& request) {
  const auto cluster = read_cluster(request.session);
  if (!cluster.ok()) return complain("slurm_load_ctl_conf", cluster.status());
  auto lines = read_config(request.session, *cluster, queues_in_use(cluster->queues));
  if (!lines.ok()) return complain("slurm_load_ctl_conf", lines.status());
  std::string out = absl::StrCat("Configuration data as of ",
                                 time_text(request.facts, request.facts.now_ms, ""), "\n");
  for (auto& [name, value] : *lines) {
    name.resize(std::max<size_t>(name.size(), 23), ' ');
    absl::StrAppend(&out, name, " = ", value, "\n");
  }
  cli::print(out);
  return 0;
}

// The KEY=VALUE words of a one-line record that have one of the keys and a value.
std::string config_line(const std::string& record, std::initializer_list<absl::string_view> keys) {
  std::vector<absl::string_view> kept;
  for (const absl::string_view word : absl::StrSplit(record, absl::ByAnyChar(" \n"))) {
    const absl::string_view key = word.substr(0, word.find('=')), value = word.substr(key.size());
    const bool unset = value == "=(null)" || value == "=N/A" || value == "=NONE";
    if (!unset && std::count(keys.begin(), keys.end(), key) != 0) kept.push_back(word);
  }
  return absl::StrJoin(kept, " ") + "\n";
}

// The settings, hosts and queues in the format of slurm.conf.
absl::StatusOr<std::string> config_file(cli::Session& session, const Facts& facts) {
  ASSIGN_OR_RETURN(const Cluster cluster, read_cluster(session));
  ASSIGN_OR_RETURN(const ConfigLines lines, read_config(session, cluster, cluster.queues));
  std::string text = "# A description of the cluster. XCE's daemons do not read this file.\n";
  const bool requeue = !common_value(cluster.queues, &Queue::no_requeue);
  for (const auto& [name, value] : lines) {
    const std::string plain = value.substr(0, value.find_first_of(" ("));  // "5 sec", "root(0)"
    if (name == "SLURM_VERSION") continue;
    absl::StrAppend(&text, plain.empty() ? "#" : "", name.substr(0, name.find('[')), "=", plain,
                    "\n");
  }
  for (const Host& host : cluster.hosts) {
    const std::string record = absl::StrReplaceAll(host_record(host, {}, facts, true),
                                                   {{"AvailableFeatures=", "Features="}});
    text += config_line(record, {"NodeName", "CoresPerSocket", "Features", "Gres", "RealMemory",
                                 "Sockets", "ThreadsPerCore", "TmpDisk"});
    text.insert(text.size() - 1, absl::StrCat(" CPUs=", host.attrs.cpus));
    if (host.weight != 0) text.insert(text.size() - 1, absl::StrCat(" Weight=", host.weight));
  }
  for (const Queue& queue : cluster.queues) text += cli::saved_queue_lines(queue, requeue);
  return text;
}

int show_limits(const Request& request) {
  return show_assoc_mgr(request.session, request.words, request.one_line);
}

// Adds the names of one pattern in Slurm's order: the last range changes fastest, then the first,
// the second and so on.
void expand_pattern(const std::string& pattern, std::vector<std::string>* names) {
  const auto expand = [names](const std::string& text) {
    const auto parsed = HostNames::parse(text);
    return parsed.ok() ? parsed->expand(kMostHosts - names->size()) : std::vector<std::string>();
  };
  const size_t last = pattern.rfind('[');
  if (last == std::string::npos) {
    for (std::string& name : expand(pattern)) names->push_back(std::move(name));
    return;
  }
  const size_t open = std::min(last, pattern.substr(0, last).rfind('['));
  const size_t close = pattern.find(']', open);
  const std::string before = pattern.substr(0, open), after = pattern.substr(close + 1);
  // Each range alone, because ranges may overlap.
  for (const std::string& range : cli::split_commas(pattern.substr(open + 1, close - open - 1))) {
    for (const std::string& number : expand("n[" + range + "]")) {
      if (names->size() >= kMostHosts) return;
      std::string name = absl::StrCat(before, number.substr(1), after);
      if (open == last)
        names->push_back(std::move(name));
      else
        expand_pattern(name, names);
    }
  }
}

// A host is there once for each pattern or range that names it.
std::vector<std::string> expand_with_repeats(const std::string& list) {
  std::vector<std::string> names;
  bool in_range = false;
  for (size_t begin = 0, end = 0; end <= list.size(); ++end) {
    if (end < list.size()) in_range = list[end] == '[' || (in_range && list[end] != ']');
    if (end < list.size() && (in_range || list[end] != ',')) continue;
    expand_pattern(list.substr(begin, end - begin), &names);
    begin = end + 1;
  }
  return names;
}

// Those that need no cluster.
int show_hostnames(const std::string& id) {
  const char* const own = std::getenv("SLURM_NODELIST");
  const std::string list = !id.empty() ? id : own == nullptr ? "" : own;
  if (list.empty()) return complain("host list is empty"), 0;
  if (!HostNames::parse(list).ok()) return complain("Invalid hostlist: " + list);
  const std::vector<std::string> names = expand_with_repeats(list);
  std::string out;
  for (const std::string& name : names) absl::StrAppend(&out, name, "\n");
  cli::print(out);
  return 0;
}

// id: a list, or the path of a file with names.
int show_hostlist(const std::string& id, bool sorted) {
  std::string list = id, word;
  if (!id.empty() && id[0] == '/') {
    list.clear();
    for (std::ifstream file(id); file >> word;)
      absl::StrAppend(&list, list.empty() ? "" : ",", absl::StripPrefix(word, cli::kUtf8Mark));
  }
  const auto parsed = HostNames::parse(list);
  if (list.empty() || !parsed.ok()) return complain("Invalid hostlist: " + id);
  std::vector<std::string> names = expand_with_repeats(list);
  if (sorted) std::stable_sort(names.begin(), names.end(), is_before);
  cli::print(fold(names) + "\n");
  return 0;
}

struct Entity {
  const char* name;
  int (*show)(const Request& request);
  const char* instead = "";  // of what XCE has not
};
constexpr Entity kEntities[] = {
    {"jobs", show_jobs},
    {"nodes", show_hosts},
    {"partitions", show_queues},
    {"steps", show_steps},
    {"config", show_config},
    {"licenses", show_licenses},
    {"reservations", show_reservations},
    {"jobid", show_jobs},
    {"nodename", show_hosts},
    {"partitionname", show_queues},
    {"reservationname", show_reservations},
    {"stepid", show_steps},
    {"configuration", show_config},
    {"aliases", nullptr, "XCE does not support host aliases"},
    {"assoc_mgr", show_limits},
    {"bbstat", nullptr, "XCE does not support burst buffers"},
    {"burstbuffer", nullptr, "XCE does not support burst buffers"},
    {"daemons", nullptr, "not supported; use 'xce cluster status'"},
    {"dwstat", nullptr, "XCE does not support burst buffers"},
    {"federation", nullptr, "XCE has only one cluster"},
    {"frontend", nullptr, "XCE does not support front-end nodes"},
    {"slurmd", nullptr, "not supported; use 'scontrol show node'"},
    {"topology", show_topology},
};

}  // namespace

int scontrol_show(const Given& given, const std::vector<std::string>& words) {
  const size_t equals = words.empty() ? std::string::npos : words[0].find('=');
  const std::string what = words.empty() ? "" : words[0].substr(0, equals);
  const std::string id = equals != what.npos ? words[0].substr(equals + 1)
                         : words.size() > 1  ? words[1]
                                             : "";
  if (what.empty()) return cli::write_all(2, "too few arguments for keyword:show\n"), 1;
  if (same_name(what, "hostlist")) return show_hostlist(id, false);
  if (same_name(what, "hostlistsorted")) return show_hostlist(id, true);
  if (begins_with("hostnames", what)) return show_hostnames(id);
  for (const Entity& entity : kEntities) {
    if (!begins_with(entity.name, what)) continue;
    if (entity.show == nullptr) return complain(absl::StrCat(entity.name, ": ", entity.instead));
    const std::string call = absl::StrCat("slurm_load_", entity.name);
    const auto session = connect();
    if (!session.ok()) return complain(call, session.status());
    auto facts = read_facts(**session);
    if (!facts.ok()) return complain(call, facts.status());
    if (entity.show == show_jobs)
      if (const absl::Status read = read_billing_weights(**session, &*facts); !read.ok())
        return complain(call, read);
    return entity.show({**session,
                        *facts,
                        id,
                        given.has("oneliner"),
                        given.has("details"),
                        given.has("verbose"),
                        {words.begin() + 1, words.end()}});
  }
  cli::write_all(2, "invalid entity:" + what + " for keyword:show \n");
  return 1;
}

int scontrol_write_config(std::string path) {
  constexpr char kCall[] = "slurm_load_ctl_conf";
  const auto session = connect();
  if (!session.ok()) return complain(kCall, session.status());
  const auto facts = read_facts(**session);
  if (!facts.ok()) return complain(kCall, facts.status());
  const auto text = config_file(**session, *facts);
  if (!text.ok()) return complain(kCall, text.status());
  const char* const variable = std::getenv("SLURM_CONF_OUT");
  if (path.empty() && variable != nullptr) path = variable;
  if (path.empty()) path = "slurm.conf." + time_text(Facts(), facts->now_ms, "");
  if (!(std::ofstream(path) << *text << std::flush)) return complain("cannot write " + path);
  cli::print("Slurm config saved to " + path + "\n");
  return 0;
}

int scontrol_completing() {
  const auto session = connect();
  if (!session.ok()) return complain("slurm_load_jobs", session.status());
  JobFilter filter;
  filter.states = kAliveStates;
  const absl::Status read = read_jobs(**session, filter, {}, false, [](const Job& job) {
    if (has_hosts(job.state) && job.desired == Desired::kKill && job.attempts->notice_s == 0)
      cli::print(absl::StrCat("JobId=", job.id, " Nodes(COMPLETING)=", hosts_text(job), "\n"));
  });
  return read.ok() ? 0 : complain("slurm_load_jobs", read);
}

int scontrol_ping() {
  const auto session = connect();
  if (!session.ok()) return complain("slurm_ping", session.status());
  const auto status =
      (*session)->read<ClusterStatus>("cannot list controllers", client::cluster_status);
  if (!status.ok()) return complain("slurm_ping", status.status());
  for (const NodeStatus& node : status->nodes)
    if (node.id == status->leader_id) cli::print("Slurmctld(primary) at " + node.host + " is UP\n");
  return 0;
}

}  // namespace xce::slurm
