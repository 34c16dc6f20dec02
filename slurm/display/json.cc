#include "slurm/display/json.h"

#include <algorithm>
#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/base/json_parse.h"
#include "model/json/json.h"
#include "model/types/cpu_time.h"
#include "model/types/job_queues.h"
#include "model/types/pauses.h"
#include "slurm/display/array_ids.h"
#include "submission/slurm/words.h"
#include "slurm/display/completing.h"
#include "slurm/display/reservation_words.h"

namespace xce::slurm {
namespace {

// Keys of squeue's jobs that XCE never has a value for.
constexpr char kJobDefaults[] = R"({
  "association_id": 0, "batch_features": "", "flags": [], "burst_buffer": "",
  "burst_buffer_state": "", "cluster_features": "", "container": "",
  "core_spec": null, "thread_spec": null, "cores_per_socket": null, "billable_tres": null,
  "cpu_frequency_minimum": null, "cpu_frequency_maximum": null, "cpu_frequency_governor": null,
  "cpus_per_tres": "", "delay_boot": 0, "federation_origin": "",
  "federation_siblings_active": "", "federation_siblings_viable": "", "mcs_label": "",
  "memory_per_tres": "", "tasks_per_core": null, "tasks_per_board": 0,
  "preempt_time": 0, "profile": null,
  "reboot": false, "resize_time": 0, "show_flags": [], "sockets_per_board": 0,
  "sockets_per_node": null, "system_comment": "",
  "threads_per_core": null, "tres_bind": "", "tres_freq": "",
  "tres_per_socket": "", "wckey": ""})";

constexpr char kHostDefaults[] = R"({
  "burstbuffer_network_address": "", "boards": 1, "comment": "",
  "cpu_binding": 0, "extra": "", "last_busy": 0,
  "gres_drained": "N/A", "mcs_label": "", "next_state_after_reboot": "invalid",
  "next_state_after_reboot_flags": [], "operating_system": "", "owner": null, "port": 0,
  "reason_changed_at": 0, "reason_set_by_user": null})";

// The document around a list.
std::string document(const char* name, Json list, const char* plugin) {
  const Json meta = {
      {"plugin", {{"type", plugin}, {"name", "XCE"}}},
      {"Slurm",
       {{"version", {{"major", 22}, {"micro", 8}, {"minor", 5}}}, {"release", "22.05.8"}}}};
  Json all = {{"meta", meta}, {"errors", Json::array()}};
  all[name] = std::move(list);
  return json_text(all, true) + "\n";
}

Json none_for(uint64_t value) { return value == 0 ? Json(nullptr) : Json(value); }

Json job_json(const JobRow& row) {
  static const Json defaults = parse_json<Json>(kJobDefaults);
  const Job& job = row.job;
  const JobOptions& options = job.spec.options.get();
  const Facts& facts = *row.facts;
  Json out = {
      {"job_id", shown_id(row)},
      {"name", job.spec.name},
      {"job_state", state_word(job)},
      {"state_reason", reason_word(job)},
      {"state_description", job.reason.text()},
      {"array_job_id", job.array_id},
      {"array_task_id", job.array_id == 0 || job.tasks > 1 ? Json(nullptr) : Json(job.array_index)},
      {"array_max_tasks", job.spec.array_limit},
      {"array_task_string", job.tasks > 1 ? indices_text(row) : ""},
      {"user_id", job.spec.uid},
      {"user_name", job.spec.user},
      {"group_id", job.spec.gid},
      {"group_name", group_text(job)},
      {"account", job.spec.account.get()},
      {"qos", qos_text(job)},
      {"partition", queues_text(job)},
      {"cluster", facts.cluster},
      {"resv_name", options.reservation},
      {"priority", priority_of(job)},
      {"nice", job.spec.priority < 0 ? Json(-int64_t{job.spec.priority}) : Json(nullptr)},
      {"comment", job.spec.comment.get()},
      {"admin_comment", options.admin_comment},
      {"contiguous", options.contiguous},
      {"deadline", options.deadline_ms / 1000},
      {"time_minimum", options.min_time_s / 60},
      {"tasks_per_socket", none_for(options.tasks_per_socket)},
      {"prefer", options.preferred_features},
      {"minimum_tmp_disk_per_node", options.min_tmp_mb},
      {"command", options.command},
      {"current_working_directory", job.spec.work_dir},
      {"standard_input", file_text(job, kStdin)},
      {"standard_output", file_text(job, kStdout)},
      {"standard_error", file_text(job, kStderr)},
      {"batch_flag", options.launch != Launch::kHold},
      {"batch_host", job.allocs.empty() ? "" : job.allocs[0].host},
      {"nodes", hosts_text(job)},
      {"node_count", nodes_of(job)},
      {"max_nodes", options.max_nodes},
      {"cpus", cpus_of(job)},
      {"max_cpus", 0},
      {"cpus_per_task", job.spec.cpus},  // null in Slurm 22.05, but earlier releases had it
      {"tasks", tasks_of(job)},
      {"tasks_per_node", options.tasks_per_host},
      {"het_job_id", row.het_job_id},
      {"het_job_id_set", het_ids_text(row)},
      {"het_job_offset", row.het_offset},
      {"minimum_cpus_per_node", job.spec.cpus},
      {"memory_per_node", none_for(options.memory_per_cpu_mb != 0 ? 0 : job.spec.memory_mb)},
      {"memory_per_cpu", none_for(options.memory_per_cpu_mb)},
      {"required_nodes", options.wanted_hosts},
      {"excluded_nodes", options.refused_hosts},
      {"features", options.features},
      {"licenses", gres_text(options.licenses)},
      {"shared", job.spec.exclusive ? Json("none") : Json(nullptr)},
      {"tres_per_job", gres_text(options.total_gpus, "gres:")},
      {"tres_per_node", gres_text(job.spec.gres, "gres:")},
      {"tres_per_task", gres_text(options.task_gres, "gres:")},
      {"tres_req_str", job_tres_text(facts, without_allocation(job))},
      {"tres_alloc_str", job.allocs.empty() ? "" : job_tres_text(facts, job)},
      {"dependency", dependency_text(job)},
      {"requeue", !options.never_again},
      {"restart_cnt", restarts_of(job)},
      {"exit_code", job.exit_signal != 0 ? int64_t{job.exit_signal} : job.exit_code * 256},
      {"derived_exit_code", row.worst_step},
      {"submit_time", job.submit_ms / 1000},
      {"eligible_time", job.eligible_ms / 1000},
      {"accrue_time", job.eligible_ms / 1000},
      {"last_sched_evaluation", job.eligible_ms / 1000},
      {"start_time", (is_waiting(job.state) ? job.estimated_start_ms : job.start_ms) / 1000},
      {"end_time", expected_end_ms(job) / 1000},
      {"suspend_time", suspend_time_ms(job) / 1000},
      {"pre_sus_time", ran_before_suspension_s(job)},
      {"time_limit", none_for((limit_s(job) + 59) / 60)},
  };
  Json held = Json::array(), gres = Json::array();
  for (const Alloc& alloc : job.allocs) {
    held.push_back({{"nodename", alloc.host},
                    {"cpus_used", alloc.cpus},
                    {"memory_allocated", alloc.memory_mb}});
    gres.push_back(gres_text(alloc.gres));
  }
  out["gres_detail"] = std::move(gres);
  out["job_resources"] = {{"nodes", hosts_text(job)},
                          {"allocated_cpus", job.allocs.empty() ? 0 : cpus_of(job)},
                          {"allocated_hosts", job.allocs.size()},
                          {"allocated_nodes", std::move(held)}};
  out.update(defaults);
  return out;
}

Json seconds_json(uint64_t ms) {
  return {{"seconds", ms / 1000}, {"microseconds", ms % 1000 * 1000}};
}

Json exit_json(const Job& job) {
  if (job.exit_signal != 0)
    return {{"status", "SIGNALED"},
            {"return_code", nullptr},
            {"signal", {{"signal_id", job.exit_signal}, {"name", ""}}}};
  return {{"status", !is_ended(job.state) ? "PENDING"
                     : job.exit_code == 0 ? "SUCCESS"
                                          : "ERROR"},
          {"return_code", job.exit_code}};
}

// This version of the document lists the memory after the CPUs, even if there is none.
Json tres_json(std::vector<Tres> all) {
  if (!all.empty() && (all.size() == 1 || all[1].type != "mem"))
    all.insert(all.begin() + 1, tres_named("mem", 0));
  Json out = Json::array();
  for (const Tres& one : all)
    out.push_back({{"type", one.type},
                   {"name", one.name.empty() ? Json(nullptr) : Json(one.name)},
                   {"id", one.id},
                   {"count", one.count}});
  return out;
}

// The text has the billing and the sums per kind, but may have rounded the memory.
std::vector<Tres> tres_of(const Facts& facts, const Job& job, bool billing) {
  const std::string text = job_tres_text(facts, job, billing);
  std::vector<Tres> all;
  for (const absl::string_view part : absl::StrSplit(text, ',')) {
    const std::string name(part.substr(0, part.rfind('=')));
    uint64_t count = memory_mb_of(job);
    if (name == "mem" || absl::SimpleAtoi(part.substr(part.rfind('=') + 1), &count))
      all.push_back(tres_named(name, count));
  }
  return all;
}

Json times_json(const JobRow& row) {
  const Job& job = row.job;
  return {{"elapsed", elapsed_s(job, row.facts->now_ms)},
          {"start", job.start_ms / 1000},
          {"end", job.end_ms / 1000},
          {"suspended", paused_s(job, row.facts->now_ms)},
          {"total", seconds_json(job.usage->cpu_ms)},
          {"user", seconds_json(non_system_cpu_ms(job.usage))},
          {"system", seconds_json(job.usage->system_cpu_ms)}};
}

Json ended_json(const JobRow& row) {
  const Job& job = row.job;
  const JobOptions& options = job.spec.options.get();
  Json times = times_json(row);
  times["submission"] = job.submit_ms / 1000;
  times["eligible"] = job.eligible_ms / 1000;
  times["limit"] = none_for((limit_s(job) + 59) / 60);
  const Json killer = job.ended_by == 0 ? Json(nullptr) : Json(std::to_string(job.ended_by - 1));
  return {
      {"job_id", shown_id(row)},
      {"name", job.spec.name},
      {"state", {{"current", state_word(job)}, {"reason", reason_word(job)}}},
      {"exit_code", exit_json(job)},
      {"derived_exit_code",
       {{"status", row.worst_step == 0 ? "SUCCESS" : "ERROR"}, {"return_code", row.worst_step}}},
      {"time", std::move(times)},
      {"user", job.spec.user},
      {"group", group_text(job)},
      {"account", job.spec.account.get()},
      {"association",
       {{"account", job.spec.account.get()},
        {"cluster", row.facts->cluster},
        {"partition", nullptr},
        {"user", job.spec.user}}},
      {"cluster", row.facts->cluster},
      {"partition", queues_text(job)},
      {"qos", qos_text(job)},
      {"priority", priority_of(job)},
      {"array",
       {{"job_id", job.array_id},
        {"limits", {{"max", {{"running", {{"tasks", job.spec.array_limit}}}}}}},
        {"task", job.tasks > 1 ? Json(indices_text(row)) : Json(nullptr)},
        {"task_id", job.array_id == 0 || job.tasks > 1 ? Json(nullptr) : Json(job.array_index)}}},
      {"nodes", job.allocs.empty() ? "None assigned" : hosts_text(job)},
      {"allocation_nodes", job.allocs.size()},
      {"required", {{"CPUs", requested_cpus(job)}, {"memory", memory_mb_of(job)}}},
      {"tres",
       {{"allocated", tres_json(allocated_tres(row))},
        {"requested", tres_json(requested_tres(row))}}},
      {"constraints", options.features},
      {"reservation", {{"id", 0}, {"name", options.reservation}}},
      {"comment",
       {{"administrator", nullptr}, {"job", job.spec.comment.get()}, {"system", nullptr}}},
      {"kill_request_user", killer},
      {"working_directory", job.spec.work_dir},
      {"container", nullptr},
      {"flags", Json::array()},
      {"het",
       {{"job_id", row.het_job_id},
        {"job_offset", row.het_job_id == 0 ? Json(nullptr) : Json(row.het_offset)}}},
      {"mcs", {{"label", ""}}},
      {"wckey", {{"wckey", ""}, {"flags", Json::array()}}},
      {"steps", Json::array()},
  };
}

Json step_json(const JobRow& row) {
  const Job& job = row.job;
  Json hosts = Json::array();
  for (const Alloc& alloc : job.allocs) hosts.push_back(alloc.host);
  const auto memory = [](uint64_t kb) {
    return Json::array({{{"type", "mem"}, {"name", nullptr}, {"id", 2}, {"count", kb * 1024}}});
  };
  return {
      {"step",
       {{"job_id", shown_id(row)},
        {"het", {{"component", nullptr}}},
        {"id", row.step},
        {"name", job.spec.name}}},
      {"state", state_word(job)},
      {"exit_code", exit_json(job)},
      {"time", times_json(row)},
      {"nodes", {{"list", std::move(hosts)}, {"count", nodes_of(job)}, {"range", hosts_text(job)}}},
      {"tasks", {{"count", tasks_of(job)}}},
      {"tres",
       {{"requested",
         {{"max", memory(task_usage_of(row).max_memory_kb)},
          {"total", memory(task_usage_of(row).total_memory_kb)}}},
        {"allocated", tres_json(allocated_tres(row))}}},
      {"task", {{"distribution", job.spec.step && job.spec.step->cyclic ? "Cyclic" : "Block"}}},
      {"CPU", {{"requested_frequency", {{"min", 0}, {"max", 0}}}, {"governor", Json::array()}}},
      {"statistics", {{"CPU", {{"actual_frequency", 0}}}, {"energy", {{"consumed", 0}}}}},
      {"kill_request_user", nullptr},
      {"pid", nullptr},
  };
}

}  // namespace

Tres tres_named(const std::string& name, uint64_t count) {
  constexpr int kFirstDynamicId = 1001;
  const size_t slash = name.find('/');
  if (slash != name.npos)
    return {name.substr(0, slash), name.substr(slash + 1), kFirstDynamicId, count};
  return {name, "", name == "cpu" ? 1 : name == "mem" ? 2 : name == "node" ? 4 : 5, count};
}

std::vector<Tres> allocated_tres(const JobRow& row) {
  if (row.job.allocs.empty()) return {};
  return tres_of(*row.facts, row.job, row.step.empty());
}

std::vector<Tres> requested_tres(const JobRow& row) {
  return tres_of(*row.facts, without_allocation(row.job), true);
}

Job without_allocation(Job job) {
  job.allocs.clear();
  return job;
}

std::string queue_json(const std::vector<JobRow>& rows) {
  Json jobs = Json::array();
  for (const JobRow& row : rows) jobs.push_back(job_json(row));
  return document("jobs", std::move(jobs), "openapi/v0.0.38");
}

std::string account_json(const std::vector<JobRow>& rows) {
  Json jobs = Json::array();
  for (const JobRow& row : rows) {
    if (row.step.empty())
      jobs.push_back(ended_json(row));
    else if (!jobs.empty())
      jobs.back()["steps"].push_back(step_json(row));
  }
  return document("jobs", std::move(jobs), "openapi/dbv0.0.38");
}

std::string host_json(const std::vector<HostRow>& rows) {
  static const Json defaults = parse_json<Json>(kHostDefaults);
  std::map<std::string, Json> hosts;
  for (const HostRow& row : rows) {
    for (const Host* const host : row.hosts) {
      const HostAttrs& attrs = host->attrs;
      const auto [at, first] = hosts.emplace(attrs.name, Json());
      Json& out = at->second;
      if (!first) {
        out["partitions"].push_back(row.queue->name);
        continue;
      }
      const std::string full = full_host_state(*host) + reserved_flags(*host, *row.facts);
      const size_t plus = full.find('+');
      std::vector<std::string> flags;
      if (plus != full.npos)
        flags = absl::StrSplit(absl::AsciiStrToUpper(full.substr(plus + 1)), '+');
      const bool up = host->is_changing_power() ? !is_drained_while_off(*host)
                                                : host->state == HostState::kUp && !host->drained;
      out = {
          {"name", attrs.name},
          {"hostname", attrs.name},
          {"address", attrs.address},
          {"architecture", attrs.hardware.get().architecture},
          {"state", full.substr(0, plus)},
          {"state_flags", flags},
          {"reason", host->drain_reason.text()},
          {"partitions", Json::array({row.queue->name})},
          {"cpus", attrs.cpus},
          {"temporary_disk", attrs.tmp_mb},
          {"weight", std::max(host->weight, kDefaultHostWeight)},
          {"alloc_cpus", busy_cpus(*host)},
          {"idle_cpus", up ? attrs.cpus - busy_cpus(*host) : 0},
          {"real_memory", attrs.memory_mb},
          {"alloc_memory", host->used_memory_mb},
          {"sockets", std::max(attrs.sockets, 1u)},
          {"cores", attrs.cores == 0 ? attrs.cpus : attrs.cores},
          {"threads", std::max(attrs.threads, 1u)},
          {"features", absl::StrJoin(attrs.features, ",")},
          {"active_features", absl::StrJoin(attrs.features, ",")},
          {"gres", gres_text(attrs.gres)},
          {"gres_used", used_gres_text(*host, *row.facts)},
          {"tres", tres_text(*row.facts, attrs.cpus, attrs.memory_mb, 0, attrs.gres)},
          {"tres_used", busy_cpus(*host) == 0
                            ? ""
                            : tres_text(*row.facts, busy_cpus(*host), host->used_memory_mb, 0,
                                        host->used_gres, false)},
          {"slurmd_start_time", host->joined_ms / 1000},
          {"boot_time", host->load->boot_ms / 1000},
          {"cpu_load", host->load->load_average_percent},
          {"free_memory", free_memory_mb(*host).value_or(0)},
          {"slurmd_version", attrs.version},
      };
      out.update(defaults);
      if (reason_time_ms(*host) == 0) continue;
      out["reason_changed_at"] = reason_time_ms(*host) / 1000;
      out["reason_set_by_user"] = reason_user(*host);
    }
  }
  Json list = Json::array();
  for (auto& [name, host] : hosts) list.push_back(std::move(host));
  return document("nodes", std::move(list), "openapi/v0.0.38");
}

}  // namespace xce::slurm
