// Jobs and steps, as the controller and as accounting show them.
#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "model/text/parse.h"
#include "model/types/cpu_time.h"
#include "model/types/job_queues.h"
#include "model/types/mail_events.h"
#include "model/types/pauses.h"
#include "slurm/cluster_name.h"
#include "slurm/display/array_ids.h"
#include "slurm/display/completing.h"
#include "slurm/display/job_times.h"
#include "slurm/display/records.h"
#include "slurm/json/keys.h"

namespace xce::slurm::json {
namespace {

// ---- parts of several tables --------------------------------------------------------------------

// Slurm's numbers for a missing value, and for a time that never comes.
constexpr int64_t kNoValue = 4294967294, kNever = 4294967295;
constexpr uint32_t kMaxMaskedIndex = 65535;  // keeps a mask of tasks within 16 KiB

struct Exit {
  int code = 0, signal = 0;
};

Exit exit_of(const Job& job) {
  return {has_failed_prolog(job) ? 0 : job.exit_code, job.exit_signal};
}

const char* exit_status(const Exit& exit) {
  if (exit.signal != 0) return "SIGNALED";
  return exit.code == 0 ? "SUCCESS" : "ERROR";
}

std::string short_signal_name(int signal) {
  return signal == 0 ? "" : std::string(absl::StripPrefix(cli::signal_name(signal), "SIG"));
}

const Table<Exit>& exit_table() {
  static const auto* const kTable = new Table<Exit>(
      "exit_code", {{"status", AS_FLAG(exit_status(row))},
                    {"return_code", AS_OPTIONAL(only_if(row.signal == 0, row.code))},
                    {"signal/id", AS_OPTIONAL(unset_if_zero(row.signal))},
                    {"signal/name", AS_TEXT(short_signal_name(row.signal))}});
  return *kTable;
}

// The state that a job will have once its processes have stopped.
const char* state_after_completing(const Job& job) {
  const Job accounted = as_accounted(job);
  if (is_ended(accounted.state)) return state_word(accounted);
  const StopCause stop = job.attempts->stop;
  if (stop == StopCause::kTimeLimit) return "TIMEOUT";
  return stop == StopCause::kCancelled ? "CANCELLED" : "PENDING";
}

// In Slurm, COMPLETING and CONFIGURING are flags that follow a base state.
std::vector<std::string> state_flags(const Job& job) {
  std::vector<std::string> flags(1, state_word(job));
  if (flags[0] == "COMPLETING") {
    flags.insert(flags.begin(), state_after_completing(job));
  } else if (flags[0] == "CONFIGURING") {
    flags.insert(flags.begin(), "RUNNING");
  }
  return flags;
}

Optional task_index(const Job& job) {
  return only_if(job.array_id != 0 && job.tasks == 1, job.array_index);
}

// Unlike in a table, it is not shortened.
std::string task_range(const JobRow& row) {
  if (row.job.tasks == 1) return "";
  Facts facts;
  facts.most_indices = 0;
  return indices_text({row.job, "", &facts});
}

Optional memory_per_cpu(const Job& job) {
  return unset_if_zero(job.spec.options->memory_per_cpu_mb);
}

Optional memory_per_node(const Job& job) {
  if (job.spec.options->all_memory) return 0;
  return memory_per_cpu(job) ? std::nullopt : unset_if_zero(job.spec.memory_mb);
}

Optional time_limit_minutes(const Job& job) { return infinite_if_zero(minutes_of(limit_s(job))); }

int64_t eligible_s(const Job& job) { return eligible_time_ms(job) / 1000; }

// The text of a column, or "" where that shows no value.
std::string column_value(Fields<JobRow> fields, const char* name, const JobRow& row) {
  const std::string text = find_name(fields, name)->text(row);
  return text == "N/A" || text == "(null)" ? "" : text;
}

std::string squeue_value(const char* name, const JobRow& row) {
  return column_value(queue_fields(), name, row);
}

std::string step_value(const char* name, const JobRow& row) {
  return column_value(step_fields(), name, row);
}

std::string sacct_value(const char* name, const JobRow& row) {
  return column_value(account_fields(), name, row);
}

// A script has no CPU frequency, where that of a step is unknown.
Optional cpu_frequency(const JobRow& row) { return only_if(row.step == "batch", 0); }

// "17.batch"
std::string step_name(const JobRow& row) { return absl::StrCat(shown_id(row), ".", row.step); }

// ---- the controller's jobs ----------------------------------------------------------------------

struct HeldHost {
  const Alloc* alloc;
  size_t index;
  uint64_t used_cpus = 0, used_memory_mb = 0;  // by steps, of which the script is not one
};

// A step without memory of its own uses the job's: all of it, or the share of its CPUs.
std::vector<HeldHost> held_hosts(const JobRow& row) {
  const uint64_t per_cpu_mb = row.job.spec.options->memory_per_cpu_mb;
  std::multimap<std::string_view, const Alloc*> steps;
  for (const Alloc& step : row.held_by_steps) steps.emplace(step.host, &step);
  std::vector<HeldHost> hosts;
  for (const Alloc& alloc : row.job.allocs) {
    uint64_t cpus = 0, mb = 0;
    for (auto at = steps.lower_bound(alloc.host); at != steps.upper_bound(alloc.host); ++at) {
      const Alloc& step = *at->second;
      const uint64_t inherited_mb = per_cpu_mb != 0 ? per_cpu_mb * step.cpus : alloc.memory_mb;
      cpus += step.cpus;
      mb += step.memory_mb != 0 ? step.memory_mb : inherited_mb;
    }
    hosts.push_back({&alloc, hosts.size(), std::min<uint64_t>(cpus, alloc.cpus),
                     std::min<uint64_t>(mb, alloc.memory_mb)});
  }
  return hosts;
}

const Table<HeldHost>& held_host_table() {
  static const auto* const kTable = new Table<HeldHost>(
      "job_node",
      {
          {"nodename", AS_TEXT(row.alloc->host), until(40)},
          {"cpus_used", AS_INTEGER(row.used_cpus), until(40)},
          {"memory_used", AS_INTEGER(row.used_memory_mb), until(40)},
          {"memory_allocated", AS_INTEGER(row.alloc->memory_mb), until(40)},
          {"sockets", kEmptyObject, until(40)},
          {"index", AS_INTEGER(row.index), since(41)},
          {"name", AS_TEXT(row.alloc->host), since(41)},
          {"cpus/count", AS_INTEGER(row.alloc->cpus), since(41)},
          {"cpus/used", AS_INTEGER(row.used_cpus), since(41)},
          {"memory/used", AS_INTEGER(row.used_memory_mb), since(41)},
          {"memory/allocated", AS_INTEGER(row.alloc->memory_mb), since(41)},
          {"sockets", kEmptyList, since(41)},  // only the worker knows which cores a job has
      });
  return *kTable;
}

const Table<JobRow>& allocation_table() {
  static const auto* const kTable = new Table<JobRow>(
      "job_resources",
      {
          {"nodes", AS_TEXT(hosts_text(row.job)), until(40)},
          {"allocated_cores", kZero, until(40)},
          {"allocated_cpus", AS_INTEGER(cpus_of(row.job)), until(40)},
          {"allocated_hosts", AS_INTEGER(nodes_of(row.job)), until(40)},
          {"allocated_nodes", AS_LIST(held_host_table, held_hosts(row)), until(40)},
          {"select_type", AS_FLAG("CPU"), {41, 44}},
          {"select_type", AS_FLAG("CR_CPU_MEMORY"), since(45)},
          {"nodes/count", AS_INTEGER(nodes_of(row.job)), since(41)},
          {"nodes/select_type", AS_FLAG(row.job.spec.exclusive ? "RESERVED" : "ONE_ROW"),
           since(41)},
          {"nodes/list", AS_TEXT(hosts_text(row.job)), since(41)},
          {"nodes/whole", AS_BOOLEAN(row.job.spec.exclusive), since(41)},
          {"nodes/allocation", AS_LIST(held_host_table, held_hosts(row)), since(41)},
          {"cpus", AS_INTEGER(cpus_of(row.job)), since(41)},
          {"threads_per_core", AS_OPTIONAL(unset_if_zero(row.job.spec.options->min_threads)),
           since(41)},
      });
  return *kTable;
}

void write_allocation(const JobRow& row, Writer& out) {
  if (row.job.allocs.empty()) {
    out.json += out.version == 40 ? "{}" : "null";
  } else {
    allocation_table().write(row, out);
  }
}

std::vector<std::string> gres_details(const Job& job) {
  std::vector<std::string> details;
  if (!has_hosts(job.state) || gres_of(job).empty()) return details;
  for (const Alloc& alloc : job.allocs) details.push_back(held_gres_text(alloc));
  return details;
}

std::optional<double> billing_of(const JobRow& row) {
  if (row.job.allocs.empty()) return std::nullopt;
  for (const Tres& tres : allocated_tres(row)) {
    if (tres.type == "billing") return static_cast<double>(tres.count);
  }
  return std::nullopt;
}

const char* mail_type_of(const JobOptions& options) {
  if (options.mail.empty()) return "";
  if ((options.mail_events & kNoMailAtEnd) == 0)
    return options.notify_failure_only ? "FAIL" : "END";
  for (const auto& [event, name] :
       {std::pair(kMailAtStart, "BEGIN"), std::pair(kMailAtRequeue, "REQUEUE"),
        std::pair(kMailAt50Percent, "TIME=50%"), std::pair(kMailAt80Percent, "TIME=80%"),
        std::pair(kMailAt90Percent, "TIME=90%")}) {
    if ((options.mail_events & event) != 0) return name;
  }
  return "INVALID_DEPENDENCY";
}

// Slurm has a description for only a few reasons.
std::string reason_description(const Job& job) {
  const std::string text = reason_text(job);
  return text == reason_word(job) ? "" : text;
}

Optional task_count(const Job& job) {
  const bool never_ran = is_ended(job.state) && job.start_ms == 0;
  return only_if(!never_ran || job.spec.options->tasks != 0, tasks_of(job));
}

int64_t min_cpus_per_node(const JobSpec& spec) {
  const uint32_t of_tasks = std::max(spec.options->tasks_per_host, 1U) * spec.cpus;
  return std::max(of_tasks, spec.options->min_cpus);
}

int64_t max_nodes_of(const Job& job) {
  if (!job.allocs.empty()) return 0;
  const uint32_t most = std::max(nodes_of(job), job.spec.options->max_nodes);
  return most > 1 || is_ended(job.state) ? most : job.spec.options->max_nodes;
}

std::string requested_text(const JobRow& row) {
  return job_tres_text(*row.facts, without_allocation(row.job));
}

std::string allocated_text(const JobRow& row) {
  return row.job.allocs.empty() ? "" : job_tres_text(*row.facts, row.job, row.step.empty());
}

const Table<JobRow>& job_table() {
  static const auto* const kTable = new Table<JobRow>(
      "job",
      {
          // identity
          {"job_id", AS_INTEGER(shown_id(row))},
          {"step_id/job_id", AS_OPTIONAL(shown_id(row)), since(44)},
          {"step_id/sluid step_id/step_id", kNoText, since(44)},
          {"step_id/step_het_component", kNotSet, since(44)},
          {"name", AS_TEXT(row.job.spec.name)},
          {"array_job_id", AS_OPTIONAL(row.job.array_id)},
          {"array_task_id", AS_OPTIONAL(task_index(row.job))},
          {"array_max_tasks", AS_OPTIONAL(row.job.spec.array_limit)},
          {"array_task_string", AS_TEXT(task_range(row))},
          {"het_job_id", AS_OPTIONAL(row.het_job_id)},
          {"het_job_id_set", AS_TEXT(het_ids_text(row))},
          {"het_job_offset", AS_OPTIONAL(row.het_offset)},
          {"user_id", AS_INTEGER(row.job.spec.uid)},
          {"user_name", AS_TEXT(row.job.spec.user)},
          {"group_id", AS_INTEGER(row.job.spec.gid)},
          {"group_name", AS_TEXT(group_text(row.job))},
          {"account", AS_TEXT(row.job.spec.account.get())},
          {"qos", AS_TEXT(qos_text(row.job))},
          {"partition", AS_TEXT(queues_text(row.job))},
          {"cluster", AS_TEXT(cluster_name())},
          {"resv_name", AS_TEXT(row.job.spec.options->reservation)},
          {"comment", AS_TEXT(row.job.spec.comment.get())},
          {"admin_comment", AS_TEXT(row.job.spec.options->admin_comment)},
          // state
          {"job_state", AS_TEXTS(state_flags(row.job))},
          {"state_reason", AS_TEXT(reason_word(row.job))},
          {"state_description", AS_TEXT(reason_description(row.job))},
          {"hold", AS_BOOLEAN(priority_of(row.job) == 0)},
          {"priority", AS_OPTIONAL(priority_of(row.job))},
          {"nice", AS_INTEGER(std::max<int64_t>(-int64_t{row.job.spec.priority}, 0))},
          {"dependency", AS_TEXT(dependency_text(row.job))},
          {"requeue", AS_BOOLEAN(row.job.spec.requeue && !row.job.spec.options->never_again)},
          {"restart_cnt", AS_INTEGER(restarts_of(row.job))},
          {"exit_code", AS_OBJECT(exit_table, exit_of(row.job))},
          {"derived_exit_code", AS_OBJECT(exit_table, Exit{row.worst_step, row.worst_signal})},
          // times
          {"submit_time", AS_OPTIONAL(row.job.submit_ms / 1000)},
          {"eligible_time", AS_OPTIONAL(eligible_s(row.job))},
          {"accrue_time", AS_OPTIONAL(accrue_time_ms(row.job) / 1000)},
          {"last_sched_evaluation",
           AS_OPTIONAL(std::max(row.job.submit_ms, row.job.start_ms) / 1000)},
          {"start_time", AS_OPTIONAL(start_or_end_time_ms(row.job) / 1000)},
          {"end_time", AS_OPTIONAL(planned_end_time_ms(row.job) / 1000)},
          {"preempt_time", AS_OPTIONAL(preempt_time_ms(row.job) / 1000)},
          {"suspend_time", AS_OPTIONAL(suspend_time_ms(row.job) / 1000)},
          {"pre_sus_time", AS_OPTIONAL(ran_before_suspension_s(row.job))},
          {"deadline", AS_OPTIONAL(row.job.spec.options->deadline_ms / 1000)},
          {"time_limit", AS_OPTIONAL(time_limit_minutes(row.job))},
          {"time_minimum", AS_OPTIONAL(minutes_of(row.job.spec.options->min_time_s))},
          {"cron", AS_TEXT(row.job.spec.options->calendar)},
          // program, files and mail
          {"batch_flag", AS_BOOLEAN(row.job.spec.options->launch != Launch::kHold)},
          {"command", AS_TEXT(row.job.spec.options->command)},
          {"submit_line", kNoText, since(44)},
          {"current_working_directory", AS_TEXT(row.job.spec.work_dir)},
          {"standard_input", AS_TEXT(file_text(row.job, kStdin))},
          {"standard_output", AS_TEXT(expanded_file(row.job, kStdout))},
          {"standard_error", AS_TEXT(expanded_file(row.job, kStderr))},
          {"stdin_expanded", AS_TEXT(expanded_file(row.job, kStdin)), since(43)},
          {"stdout_expanded", AS_TEXT(expanded_file(row.job, kStdout)), since(43)},
          {"stderr_expanded", AS_TEXT(expanded_file(row.job, kStderr)), since(43)},
          {"mail_type", AS_FLAG(mail_type_of(row.job.spec.options))},
          {"mail_user", AS_TEXT(row.job.spec.options->mail.empty() ? row.job.spec.user
                                                                   : row.job.spec.options->mail)},
          // request
          {"node_count", AS_OPTIONAL(nodes_of(row.job))},
          {"max_nodes", AS_OPTIONAL(max_nodes_of(row.job))},
          {"cpus", AS_OPTIONAL(cpus_of(row.job))},
          {"tasks", AS_OPTIONAL(task_count(row.job))},
          {"tasks_per_node", AS_OPTIONAL(row.job.spec.options->tasks_per_host)},
          {"tasks_per_socket",
           AS_OPTIONAL(infinite_if_zero(row.job.spec.options->tasks_per_socket))},
          {"cpus_per_task", AS_OPTIONAL(row.job.spec.cpus)},
          {"minimum_cpus_per_node", AS_OPTIONAL(min_cpus_per_node(row.job.spec))},
          {"sockets_per_node", AS_OPTIONAL(unset_if_zero(row.job.spec.options->min_sockets))},
          {"cores_per_socket", AS_OPTIONAL(unset_if_zero(row.job.spec.options->min_cores))},
          {"threads_per_core", AS_OPTIONAL(unset_if_zero(row.job.spec.options->min_threads))},
          {"memory_per_cpu", AS_OPTIONAL(memory_per_cpu(row.job))},
          {"memory_per_node", AS_OPTIONAL(memory_per_node(row.job))},
          {"minimum_tmp_disk_per_node", AS_OPTIONAL(row.job.spec.options->min_tmp_mb)},
          {"required_nodes", AS_TEXT(row.job.spec.options->wanted_hosts)},
          {"excluded_nodes", AS_TEXT(row.job.spec.options->refused_hosts)},
          {"features", AS_TEXT(row.job.spec.options->features)},
          {"prefer", AS_TEXT(row.job.spec.options->preferred_features)},
          {"contiguous", AS_BOOLEAN(row.job.spec.options->contiguous)},
          {"licenses", AS_TEXT(gres_text(row.job.spec.options->licenses))},
          {"shared", AS_FLAG(row.job.spec.exclusive ? "none" : "")},
          {"exclusive", AS_FLAG(row.job.spec.exclusive ? "true" : ""), until(41)},
          {"oversubscribe", AS_BOOLEAN(!row.job.spec.exclusive), until(41)},
          {"minimum_switches", AS_INTEGER(row.job.spec.options->max_racks), until(41)},
          {"required_switches", AS_INTEGER(row.job.spec.options->max_racks), since(42)},
          {"maximum_switch_wait_time", AS_INTEGER(row.job.spec.options->max_racks_wait_s)},
          {"segment_size", AS_INTEGER(row.job.spec.options->segment), since(43)},
          {"tres_per_job", AS_TEXT(gres_text(row.job.spec.options->total_gpus, "gres/"))},
          {"tres_per_node", AS_TEXT(gres_text(row.job.spec.gres, "gres/"))},
          {"tres_per_task", AS_TEXT(squeue_value("tres-per-task", row))},
          {"tres_req_str", AS_TEXT(requested_text(row))},
          // allocation
          {"nodes", AS_TEXT(hosts_text(row.job))},
          {"batch_host", AS_TEXT(row.job.allocs.empty() ? "" : row.job.allocs[0].host)},
          {"job_resources",
           XCE_JSON_VALUE(kObjectOrNull, &allocation_table(), write_allocation(row, out))},
          {"gres_detail", AS_TEXTS(gres_details(row.job))},
          {"tres_alloc_str", AS_TEXT(allocated_text(row))},
          {"billable_tres", AS_OPTIONAL_NUMBER(billing_of(row))},
          {"licenses_allocated",
           AS_TEXT(row.job.allocs.empty() ? "" : gres_text(row.job.spec.options->licenses)),
           since(43)},
          // what XCE does not have
          {"allocating_node batch_features burst_buffer burst_buffer_state cluster_features "
           "container container_id cpus_per_tres extra failed_node federation_origin "
           "federation_siblings_active federation_siblings_viable mcs_label memory_per_tres "
           "network scheduled_nodes selinux_context system_comment tres_bind tres_freq "
           "tres_per_socket wckey",
           kNoText},
          {"container_type", kNoText, {45, 45}},
          {"layout runtime/type", kNoText, since(46)},
          {"kv", kEmptyObject, since(46)},
          {"max_pids", kNotSet, since(46)},
          {"relay_io", kFalse, since(46)},
          {"slurm_rc", kZero, since(46)},
          {"association_id core_spec sockets_per_board", kZero},
          {"memory_update_delay memory_update_margin", kZero, since(45)},
          {"thread_spec", Shape{Kind::kInteger, "32766"}},
          {"cpu_frequency_minimum cpu_frequency_maximum cpu_frequency_governor", kNotSet},
          {"delay_boot max_cpus preemptable_time resize_time tasks_per_board tasks_per_tres",
           kSetToZero},
          {"tasks_per_core", kNoLimit},
          {"flags job_size_str", kNoTexts},
          {"show_flags", kNoTexts, until(41)},
          {"power/flags", kNoTexts, until(44)},
          {"priority_by_partition", kEmptyList, since(42)},
          {"profile", AS_FLAG("NOT_SET")},
          {"reboot", kFalse},
      });
  return *kTable;
}

// Unlike squeue, this names a part of a heterogeneous job by its own ID.
std::string state_id(const JobRow& row) {
  return row.het_job_id == 0 ? id_text(row) : absl::StrCat(row.job.id, "+", row.het_offset);
}

const Table<JobRow>& job_state_table() {
  static const auto* const kTable = new Table<JobRow>(
      "job_state", {{"job_id", AS_TEXT(state_id(row))}, {"state", AS_TEXTS(state_flags(row.job))}});
  return *kTable;
}

int64_t step_task_index(const Job& step) {
  const Place place = place_of(step);
  return place.array == 0 ? kNoValue : int64_t{place.index};
}

const Table<JobRow>& step_table() {
  static const auto* const kTable = new Table<JobRow>(
      "step",
      {
          {"id", AS_TEXT(step_name(row))},
          {"name", AS_TEXT(row.job.spec.name)},
          {"array/job_id", AS_INTEGER(place_of(row.job).array)},
          {"array/task_id", AS_INTEGER(step_task_index(row.job))},
          {"cluster", AS_TEXT(cluster_name())},
          {"partition", AS_TEXT(row.job.spec.queue)},
          {"user", AS_TEXT(row.job.spec.user)},
          {"state", AS_TEXTS(state_flags(row.job))},
          {"nodes", AS_TEXT(hosts_text(row.job))},
          {"number_cpus", AS_INTEGER(row.step == "batch" ? 0 : cpus_of(row.job))},
          {"number_tasks", AS_INTEGER(tasks_of(row.job))},
          {"task/distribution", AS_TEXT(sacct_value("Layout", row))},
          {"time/start", AS_OPTIONAL(row.job.start_ms / 1000)},
          {"time/running", AS_OPTIONAL(elapsed_s(row.job, row.facts->now_ms))},
          {"time/limit",
           AS_OPTIONAL(row.step == "batch" ? kInfinite : time_limit_minutes(row.job))},
          {"tres/allocation", AS_TEXT(row.step == "batch" ? "" : sacct_value("AllocTRES", row))},
          {"tres/per/node", AS_TEXT(step_value("tres-per-node", row))},
          {"tres/per/task", AS_TEXT(step_value("tres-per-task", row))},
          {"container container_id network reserved_ports srun/host submit_line tres/binding "
           "tres/frequency tres/per/cpu tres/per/memory tres/per/socket tres/per/step",
           kNoText},
          {"srun/pid", kZero},
          {"runtime/type step_dependency", kNoText, since(46)},
          {"state_reason", AS_TEXT("None"), since(46)},
          {"max_pids", kNotSet, since(46)},
          {"cpu/frequency/min cpu/frequency/max cpu/frequency/governor",
           AS_OPTIONAL(cpu_frequency(row))},
      });
  return *kTable;
}

// ---- accounting ---------------------------------------------------------------------------------

const Table<uint64_t>& cpu_time_table() {
  static const auto* const kTable = new Table<uint64_t>(
      "cpu_time",
      {{"seconds", AS_INTEGER(row / 1000)}, {"microseconds", AS_INTEGER(row % 1000 * 1000)}});
  return *kTable;
}

std::vector<std::string> host_names_of(const Job& job) {
  std::vector<std::string> names;
  for (const Alloc& alloc : job.allocs) names.push_back(alloc.host);
  return names;
}

// CPU time in milliseconds, and memory in bytes.
std::vector<Tres> used_tres(const JobRow& step, std::optional<uint64_t> cpu_ms,
                            uint64_t memory_kb) {
  std::vector<Tres> used;
  if (step.job.usage.empty()) return used;
  if (cpu_ms) used.push_back(tres_named("cpu", *cpu_ms));
  used.push_back(tres_named("mem", memory_kb * 1024));
  return used;
}

const Table<JobRow>& accounted_step_table() {
  static const auto* const kTable = new Table<JobRow>(
      "accounted_step",
      {
          {"step/id", AS_TEXT(step_name(row))},
          {"step/name", AS_TEXT(row.job.spec.name)},
          {"state", AS_FLAG(state_word(row.job))},
          {"exit_code", AS_OBJECT(exit_table, exit_of(row.job))},
          {"time/start", AS_OPTIONAL(row.job.start_ms / 1000)},
          {"time/end", AS_OPTIONAL(row.job.end_ms / 1000)},
          {"time/elapsed", AS_INTEGER(elapsed_s(row.job, row.facts->now_ms))},
          {"time/suspended", AS_INTEGER(paused_s(row.job, row.facts->now_ms))},
          {"time/limit", AS_OPTIONAL(time_limit_minutes(row.job)), since(43)},
          {"time/total", AS_OBJECT(cpu_time_table, row.job.usage->cpu_ms)},
          {"time/user", AS_OBJECT(cpu_time_table, non_system_cpu_ms(row.job.usage))},
          {"time/system", AS_OBJECT(cpu_time_table, row.job.usage->system_cpu_ms)},
          {"nodes/count", AS_INTEGER(nodes_of(row.job))},
          {"nodes/range", AS_TEXT(hosts_text(row.job))},
          {"nodes/list", AS_TEXTS(host_names_of(row.job))},
          {"tasks/count", AS_INTEGER(tasks_of(row.job))},
          {"task/distribution", AS_TEXT(sacct_value("Layout", row))},
          {"tres/allocated", AS_LIST(tres_table, allocated_tres(row))},
          {"tres/requested/max", AS_LIST(tres_table, used_tres(row, task_usage_of(row).max_cpu_ms,
                                                               task_usage_of(row).max_memory_kb))},
          {"tres/requested/average",
           AS_LIST(tres_table, used_tres(row, task_usage_of(row).mean_cpu_ms,
                                         task_usage_of(row).mean_memory_kb))},
          {"tres/requested/total",
           AS_LIST(tres_table,
                   used_tres(row, row.job.usage->cpu_ms, task_usage_of(row).total_memory_kb))},
          {"tres/requested/min tres/consumed/max tres/consumed/min "
           "tres/consumed/average tres/consumed/total",
           kEmptyList},
          {"CPU/governor", AS_TEXT(sacct_value("ReqCPUFreqGov", row))},
          {"CPU/requested_frequency/min CPU/requested_frequency/max",
           AS_OPTIONAL(cpu_frequency(row))},
          {"statistics/CPU/actual_frequency", kZero},
          {"statistics/energy/consumed", kSetToZero},
          {"kill_request_user", kNoText},
          {"pid", kNoText, until(44)},
          {"step/stdin step/stdout step/stderr step/stdin_expanded step/stdout_expanded "
           "step/stderr_expanded",
           kNoText, since(43)},
          {"submit_line", kNoText, since(45)},
      });
  return *kTable;
}

struct AccountedJob : JobRow {
  std::vector<JobRow> steps;
};

// As in sacct, only the steps of a job that was stopped show the signal.
Exit accounted_exit(const Job& job) {
  if (job.state == JobState::kKilled && job.why == Why::kDeadline) return {1, 0};
  const bool stopped = job.state == JobState::kKilled || job.state == JobState::kTimeout;
  return stopped ? Exit() : exit_of(job);
}

std::string killer_of(const Job& job) {
  if (job.ended_by == 0) return "";
  const uint32_t uid = job.ended_by - 1;
  if (uid == job.spec.uid) return job.spec.user;
  return uid == 0 ? "root" : absl::StrCat(uid);
}

// How long the job has waited since it became eligible.
int64_t planned_s(const JobRow& row) {
  const Job& job = row.job;
  if (eligible_s(job) == 0) return 0;
  const int64_t until_ms = is_waiting(job.state) ? row.facts->now_ms : start_or_end_time_ms(job);
  return std::max<int64_t>(until_ms / 1000 - eligible_s(job), 0);
}

int64_t accounted_start_s(const JobRow& row) {
  const int64_t start_ms = accounted_start_ms(row);
  return start_ms == 0 && is_ended(row.job.state) ? kNoValue : start_ms / 1000;
}

int64_t accounted_eligible_s(const Job& job) {
  return is_waiting(job.state) && job.why == Why::kArrayLimit ? kNever : eligible_s(job);
}

// "0x3C" for the tasks 2 to 5. A record with more ranges than a list carries, or with a very high
// index, keeps task_range().
std::string task_mask(const JobRow& row) {
  const Job& job = row.job;
  if (job.tasks == 1 || job.indices->size() < job.indices_at + job.tasks) return task_range(row);
  std::string digits;  // the lowest first
  for (uint32_t i = 0; i < job.tasks; ++i) {
    const uint32_t index = job.indices->at(job.indices_at + i);
    if (index > kMaxMaskedIndex) return task_range(row);
    digits.resize(std::max<size_t>(digits.size(), index / 4 + 1));
    digits[index / 4] = static_cast<char>(digits[index / 4] | 1 << (index % 4));
  }
  std::string mask = "0x";
  for (auto digit = digits.rbegin(); digit != digits.rend(); ++digit) {
    mask += std::string_view("0123456789ABCDEF")[*digit];
  }
  return mask;
}

// Slurm lists a job's energy as unknown, unless the job has ended and a step has reported 0.
std::vector<Tres> allocated_tres_with_energy(const JobRow& row) {
  constexpr int kEnergyId = 3;
  constexpr auto kUnknown = static_cast<uint64_t>(-2);
  std::vector<Tres> all = allocated_tres(row);
  if (all.empty() || (is_ended(row.job.state) && row.has_steps)) return all;
  auto place = all.begin();
  while (place != all.end() && place->id < kEnergyId) ++place;
  all.insert(place, {"energy", "", kEnergyId, kUnknown});
  return all;
}

// The name as it was asked for, with its patterns.
std::string requested_path(const Job& job, const std::string& name) {
  return name.empty() || name[0] == '/' ? name : job.spec.work_dir + "/" + name;
}

uint64_t billed_s(const JobRow& row) {
  for (const Tres& tres : allocated_tres(row)) {
    if (tres.type == "billing") return tres.count * elapsed_s(row.job, row.facts->now_ms);
  }
  return 0;
}

const Table<AccountedJob>& accounted_job_table() {
  static const auto* const kTable = new Table<AccountedJob>(
      "accounted_job",
      {
          {"job_id", AS_INTEGER(shown_id(row))},
          {"name", AS_TEXT(row.job.spec.name)},
          {"array/job_id", AS_INTEGER(row.job.array_id)},
          {"array/task_id", AS_OPTIONAL(task_index(row.job))},
          {"array/task", AS_TEXT(task_mask(row))},
          {"array/limits/max/running/tasks",
           AS_INTEGER(is_waiting(row.job.state) ? row.job.spec.array_limit : 0)},
          {"het/job_id", AS_INTEGER(row.het_job_id)},
          {"het/job_offset", AS_OPTIONAL(only_if(row.het_job_id != 0, row.het_offset))},
          {"user association/user", AS_TEXT(row.job.spec.user)},
          {"group", AS_TEXT(group_text(row.job))},
          {"account association/account", AS_TEXT(row.job.spec.account.get())},
          {"cluster association/cluster", AS_TEXT(cluster_name())},
          {"partition", AS_TEXT(queues_text(row.job))},
          {"qos", AS_TEXT(qos_text(row.job))},
          {"reservation/name", AS_TEXT(row.job.spec.options->reservation)},
          {"reservation/requested", AS_TEXT(row.job.spec.options->reservation), since(43)},
          {"comment/job", AS_TEXT(row.job.spec.comment.get())},
          {"comment/administrator", AS_TEXT(row.job.spec.options->admin_comment)},
          {"state/current", AS_FLAG(state_word(row.job))},
          {"state/reason", AS_TEXT(is_waiting(row.job.state) ? reason_word(row.job) : "None")},
          {"hold", AS_BOOLEAN(priority_of(row.job) == 0)},
          {"priority", AS_OPTIONAL(priority_of(row.job))},
          {"restart_cnt", AS_INTEGER(restarts_of(row.job)), since(42)},
          {"exit_code", AS_OBJECT(exit_table, accounted_exit(row.job))},
          {"derived_exit_code", AS_OBJECT(exit_table, Exit{row.worst_step, row.worst_signal})},
          {"kill_request_user", AS_TEXT(killer_of(row.job))},
          {"time/submission", AS_INTEGER(row.job.submit_ms / 1000)},
          {"time/eligible", AS_INTEGER(accounted_eligible_s(row.job))},
          {"time/planned", AS_OPTIONAL(planned_s(row)), since(41)},
          {"time/start", AS_INTEGER(accounted_start_s(row))},
          {"time/end", AS_INTEGER(row.job.end_ms / 1000)},
          {"time/elapsed", AS_INTEGER(elapsed_s(row.job, row.facts->now_ms))},
          {"time/suspended", AS_INTEGER(paused_s(row.job, row.facts->now_ms))},
          {"time/limit", AS_OPTIONAL(time_limit_minutes(row.job))},
          {"time/total", AS_OBJECT(cpu_time_table, row.job.usage->cpu_ms)},
          {"time/user", AS_OBJECT(cpu_time_table, non_system_cpu_ms(row.job.usage))},
          {"time/system", AS_OBJECT(cpu_time_table, row.job.usage->system_cpu_ms)},
          {"submit_line", kNoText},
          {"working_directory", AS_TEXT(row.job.spec.work_dir)},
          {"stdin stdin_expanded", AS_TEXT(file_text(row.job, kStdin)), since(41)},
          {"stdout", AS_TEXT(requested_path(row.job, row.job.spec.stdout_path.get())), since(41)},
          {"stderr", AS_TEXT(requested_path(row.job, row.job.spec.stderr_path.get())), since(41)},
          {"stdout_expanded", AS_TEXT(expanded_file(row.job, kStdout)), since(41)},
          {"stderr_expanded",
           AS_TEXT(row.job.spec.stderr_path.empty() ? "" : expanded_file(row.job, kStderr)),
           since(41)},
          {"required/CPUs", AS_INTEGER(requested_cpus(row.job))},
          {"required/memory_per_cpu", AS_OPTIONAL(memory_per_cpu(row.job))},
          {"required/memory_per_node", AS_OPTIONAL(memory_per_node(row.job))},
          {"constraints", AS_TEXT(row.job.spec.options->features)},
          {"licenses", AS_TEXT(gres_text(row.job.spec.options->licenses))},
          {"segment_size", AS_INTEGER(row.job.spec.options->segment), since(43)},
          {"exclusive", AS_TEXT(row.job.spec.exclusive ? "NODE" : "NO"), since(45)},
          {"oversubscribe", AS_TEXT("NO"), since(45)},
          {"tres/requested", AS_LIST(tres_table, requested_tres(row))},
          {"tres/allocated", AS_LIST(tres_table, allocated_tres_with_energy(row))},
          {"nodes", AS_TEXT(row.job.allocs.empty() ? "None assigned" : hosts_text(row.job))},
          {"allocation_nodes", AS_INTEGER(row.job.allocs.size())},
          {"steps", AS_LIST(accounted_step_table, row.steps)},
          {"association/partition block comment/system container extra failed_node mcs/label "
           "script used_gres wckey/wckey",
           kNoText},
          {"qosreq", AS_TEXT(sacct_value("QOSREQ", row)), since(42)},
          {"sluid original_sluid", kNoText, since(45)},
          {"billing_raw", AS_INTEGER(billed_s(row)), since(46)},
          {"kv", kEmptyObject, since(46)},
          {"layout", kNoText, since(46)},
          {"slurm_rc", kZero, since(46)},
          {"association/id reservation/id", kZero},
          {"flags wckey/flags", kNoTexts},
      });
  return *kTable;
}

const Table<Uncancelled>& uncancelled_table() {
  static const auto* const kTable = new Table<Uncancelled>(
      "cancellation_error", {{"step_id", AS_TEXT(row.name)},
                             {"job_id", AS_OPTIONAL(unset_if_zero(row.id))},
                             {"error/code", AS_INTEGER(row.error.number)},
                             {"error/string error/message", AS_TEXT(row.error.text)},
                             {"federation/sibling", kNoText}});
  return *kTable;
}

}  // namespace

const TableBase* job_table_of(Subject subject) {
  switch (subject) {
    case Subject::kJobs: return &job_table();
    case Subject::kJobStates: return &job_state_table();
    case Subject::kSteps: return &step_table();
    case Subject::kAccountedJobs: return &accounted_job_table();
    case Subject::kCancellation:
    case Subject::kCancellations: return &uncancelled_table();
    default: return nullptr;
  }
}

Content jobs_content(const std::vector<JobRow>& rows, int version) {
  return {Subject::kJobs, job_table().items(rows, version)};
}

Content job_states_content(const std::vector<JobRow>& rows, int version) {
  return {Subject::kJobStates, job_state_table().items(rows, version)};
}

Content steps_content(const std::vector<JobRow>& rows, int version) {
  return {Subject::kSteps, step_table().items(rows, version)};
}

Content accounted_jobs_content(const std::vector<JobRow>& rows, int version) {
  std::vector<AccountedJob> jobs;
  for (const JobRow& row : rows) {
    if (row.step.empty()) {
      jobs.push_back({row, {}});
    } else if (!jobs.empty()) {
      jobs.back().steps.push_back(row);
    }
  }
  return {Subject::kAccountedJobs, accounted_job_table().items(jobs, version)};
}

Content cancellation_content(const std::vector<Uncancelled>& jobs, int version) {
  return {Subject::kCancellation, uncancelled_table().items(jobs, version)};
}

}  // namespace xce::slurm::json
