// The columns of sacct and sstat.
#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "model/accounting/inheritance.h"
#include "model/text/parse.h"
#include "model/types/cpu_time.h"
#include "model/types/gpu_series.h"
#include "model/types/job_queues.h"
#include "model/types/pauses.h"
#include "slurm/cluster_name.h"
#include "slurm/display/array_ids.h"
#include "slurm/display/job_times.h"
#include "slurm/display/records.h"
#include "slurm/display/rows.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

#define TEXT(...)                                     \
  [](const JobRow& row) -> std::string {              \
    [[maybe_unused]] const Job& job = row.job;        \
    [[maybe_unused]] const Facts& facts = *row.facts; \
    return __VA_ARGS__;                               \
  }
// Of a job alone, and of its steps alone.
#define JOB_TEXT(...) TEXT(!row.step.empty() ? "" : __VA_ARGS__)
#define STEP_TEXT(...) TEXT(row.step.empty() ? "" : __VA_ARGS__)
constexpr auto kNothing = TEXT("");  // XCE does not know it

// "00:00.043", "12:07.500", "2-03:04:05".
std::string cpu_text(const Facts& facts, uint64_t ms) {
  if (ms == 0 || ms >= 3600 * 1000) return long_duration(facts, static_cast<int64_t>(ms / 1000));
  return absl::StrFormat("%02d:%02d.%03d", ms / 60000, ms / 1000 % 60, ms % 1000);
}

std::string by_name(const std::string& tres) {
  std::vector<std::string> parts = cli::split_commas(tres);
  std::sort(parts.begin(), parts.end());
  return absl::StrJoin(parts, ",");
}

std::string held_text(const JobRow& row) {
  const Job& job = row.job;
  if (job.allocs.empty()) return "";
  return by_name(job_tres_text(*row.facts, job, row.step.empty()));
}

std::string asked_text(const JobRow& row) {
  Job job = row.job;
  job.allocs.clear();
  return by_name(job_tres_text(*row.facts, job));
}

std::string state_text(const JobRow& row) {
  const std::string word = state_word(row.job);
  const bool by = row.step.empty() && row.job.state == JobState::kKilled && row.job.ended_by != 0;
  return by ? absl::StrCat(word, " by ", row.job.ended_by - 1) : word;
}

// What a signal did is told of the steps.
std::string code_text(const JobRow& row) {
  if (row.step == "batch" && has_failed_prolog(row.job) && row.job.exit_signal == 0) return "";
  const JobState state = row.job.state;
  if (state == JobState::kKilled && row.job.why == Why::kDeadline) return "1:0";
  return row.step.empty() && (state == JobState::kKilled || state == JobState::kTimeout)
             ? "0:0"
             : exit_text(row.job);
}

int64_t ran_s(const JobRow& row) { return elapsed_s(row.job, row.facts->now_ms); }
int64_t held_s(const JobRow& row) { return ran_s(row) * cpus_of(row.job); }

int64_t waited_s(const JobRow& row) {
  const Job& job = row.job;
  const int64_t since = job.eligible_ms != 0 ? job.eligible_ms : job.submit_ms;
  const int64_t until = job.start_ms != 0 ? job.start_ms
                        : job.end_ms != 0 ? job.end_ms
                                          : row.facts->now_ms;
  return std::max<int64_t>(until - since, 0) / 1000;
}

// The usage of a step is stored when it ends.
bool has_step_usage(const JobRow& row) {
  return !row.step.empty() && (is_ended(row.job.state) || !row.job.usage.empty());
}

// The script, as a step, is submitted when it starts.
int64_t submit_time_ms(const JobRow& row) {
  return row.step == "batch" ? row.job.start_ms : row.job.submit_ms;
}

std::string held_cpus_text(const JobRow& row) {
  return absl::StrCat(row.job.allocs.empty() ? 0 : cpus_of(row.job));
}

std::string frequency_text(const JobRow& row) { return row.step == "batch" ? "0" : "Unknown"; }

// Slurm spreads a step's tasks round-robin if no host gets a second task or CPU.
std::string task_layout_text(const Job& step) {
  if (step.spec.step == nullptr) return "Unknown";
  const bool thin = step.spec.cpus <= 1 && tasks_of(step) <= nodes_of(step);
  return thin || step.spec.step->cyclic ? "Cyclic" : "Block";
}

// XCE stores the QOS that applies, so a job that has the default counts as not having asked.
std::string requested_qos_text(const Job& job) {
  const std::string& qos = job.spec.options->qos;
  return qos == kNormalQos ? "" : qos;
}

// With --units, Slurm scales the number of hosts like a size in bytes.
std::string requested_nodes_text(const JobRow& row) {
  const uint32_t nodes = row.step.empty() ? std::max(row.job.spec.nodes, 1U) : nodes_of(row.job);
  const char unit = row.facts->unit;
  const size_t place = std::string_view("KMGTP").find(unit);
  if (place == std::string_view::npos) return absl::StrCat(nodes);
  return absl::StrFormat("%.2f%c", std::ldexp(nodes, -10 * static_cast<int>(place + 1)), unit);
}

std::string memory_text(const JobRow& row, uint64_t kb) {
  return has_step_usage(row) ? size_text(*row.facts, kb, 'K') : "";
}

std::string cpu_seconds_text(const JobRow& row, uint64_t ms) {
  return long_duration(*row.facts, static_cast<int64_t>(ms / 1000));
}

// As in Slurm, the utilization is a sum over the GPUs: two busy GPUs have 200.
std::string gpu_usage_text(const JobRow& row) {
  const GpuUsage& usage = row.job.attempts->gpu_usage;
  const auto percent = total_of(usage).percent();
  if (!percent) return "";
  return absl::StrCat(",gres/gpumem=", size_text(*row.facts, usage.peak_memory_mb, 'M'),
                      ",gres/gpuutil=", std::lround(*percent * row.gpus));
}

std::string usage_text(const JobRow& row, std::optional<uint64_t> cpu_ms, uint64_t memory_kb) {
  if (!has_step_usage(row) && row.gpus == 0) return "";
  return absl::StrCat(cpu_ms ? ",cpu=" + cpu_seconds_text(row, *cpu_ms) : "", gpu_usage_text(row),
                      ",mem=", memory_text(row, memory_kb))
      .substr(1);
}

std::string mean_usage_text(const JobRow& row) {
  const TaskUsage usage = task_usage_of(row);
  return usage_text(row, usage.mean_cpu_ms, usage.mean_memory_kb);
}

std::string limit_text(const JobRow& row, bool minutes) {
  const uint32_t limit = limit_s(row.job);
  if (!row.step.empty()) return "";
  if (limit == 0) return "UNLIMITED";
  return minutes ? absl::StrCat((limit + 59) / 60) : long_duration(*row.facts, limit);
}

constexpr Field<JobRow> field(const char* name, int width, std::string (*text)(const JobRow&)) {
  return {name, '\0', name, width, text};
}

constexpr Field<JobRow> kFields[] = {
    field("Account", 10, TEXT(job.spec.account)),
    field("AdminComment", 15, JOB_TEXT(job.spec.options->admin_comment)),
    field("AllocCPUS", 10, held_cpus_text),
    field("AllocNodes", 10, TEXT(absl::StrCat(job.allocs.size()))),
    field("AllocTRES", 10, held_text),
    field("AssocID", 7, kNothing),
    field("AveCPU", 10,
          TEXT(has_step_usage(row) ? cpu_seconds_text(row, task_usage_of(row).mean_cpu_ms) : "")),
    field("AveCPUFreq", 10, kNothing),
    field("AveDiskRead", 14, kNothing),
    field("AveDiskWrite", 14, kNothing),
    field("AvePages", 10, kNothing),
    field("AveRSS", 10, TEXT(memory_text(row, task_usage_of(row).mean_memory_kb))),
    field("AveVMSize", 10, kNothing),
    field("BlockID", 16, kNothing),
    field("Cluster", 10, TEXT(cluster_name())),
    field("Comment", 14, JOB_TEXT(job.spec.comment.get())),
    field("Constraints", 19, JOB_TEXT(job.spec.options->features)),
    field("ConsumedEnergy", 14, kNothing),
    field("ConsumedEnergyRaw", 17, kNothing),
    field("Container", 19, kNothing),
    field("CPUTime", 10, TEXT(long_duration(facts, held_s(row)))),
    field("CPUTimeRAW", 10, TEXT(absl::StrCat(held_s(row)))),
    field("DBIndex", -21, TEXT(absl::StrCat(place_of(job).job))),
    field("DerivedExitCode", 15, JOB_TEXT(derived_exit_text(row))),
    field("Elapsed", 10, TEXT(long_duration(facts, ran_s(row)))),
    field("ElapsedRaw", 10, TEXT(absl::StrCat(ran_s(row)))),
    field(
        "Eligible", 19,
        TEXT(time_text(facts, row.step.empty() ? eligible_time_ms(job) : job.start_ms, "Unknown"))),
    field("End", 19, TEXT(time_text(facts, job.end_ms, "Unknown"))),
    field("ExitCode", 8, code_text),
    field("Extra", 14, kNothing),
    field("FailedNode", 8, kNothing),
    field("Flags", 19, kNothing),
    field("GID", 6, JOB_TEXT(absl::StrCat(job.spec.gid))),
    field("Group", 9, JOB_TEXT(group_text(job))),
    field("JobID", -12, id_text),
    field("JobIDRaw", -12,
          TEXT(absl::StrCat(shown_id(row), row.step.empty() ? "" : ".", row.step))),
    field("JobName", 10, TEXT(job.spec.name)),
    field("Layout", 9, STEP_TEXT(task_layout_text(job))),
    field("Licenses", 10, JOB_TEXT(gres_text(job.spec.options->licenses))),
    field("MaxDiskRead", 12, kNothing),
    field("MaxDiskReadNode", 15, kNothing),
    field("MaxDiskReadTask", 15, kNothing),
    field("MaxDiskWrite", 12, kNothing),
    field("MaxDiskWriteNode", 16, kNothing),
    field("MaxDiskWriteTask", 16, kNothing),
    field("MaxPages", 8, kNothing),
    field("MaxPagesNode", 12, kNothing),
    field("MaxPagesTask", 14, kNothing),
    field("MaxRSS", 10, TEXT(memory_text(row, task_usage_of(row).max_memory_kb))),
    field("MaxRSSNode", 10, kNothing),
    field("MaxRSSTask", 10, kNothing),
    field("MaxVMSize", 10, kNothing),
    field("MaxVMSizeNode", 14, kNothing),
    field("MaxVMSizeTask", 14, kNothing),
    field("McsLabel", 12, kNothing),
    field("MinCPU", 10, kNothing),
    field("MinCPUNode", 10, kNothing),
    field("MinCPUTask", 10, kNothing),
    field("NCPUS", 10, held_cpus_text),
    field("NNodes", 8, TEXT(absl::StrCat(nodes_of(job)))),
    field("NodeList", 15, TEXT(job.allocs.empty() ? "None assigned" : hosts_text(job))),
    field("NTasks", 8, STEP_TEXT(absl::StrCat(tasks_of(job)))),
    field("Partition", 10, JOB_TEXT(queues_text(job))),
    field("Planned", 10, JOB_TEXT(long_duration(facts, waited_s(row)))),
    field("PlannedCPU", 10, JOB_TEXT(long_duration(facts, waited_s(row) * cpus_of(job)))),
    field("PlannedCPURAW", 13, JOB_TEXT(absl::StrCat(waited_s(row) * cpus_of(job)))),
    field("Priority", 10, JOB_TEXT(absl::StrCat(priority_of(job)))),
    field("QOS", 10, JOB_TEXT(qos_text(job))),
    field("QOSRAW", 6, kNothing),
    field("QOSREQ", 10, JOB_TEXT(requested_qos_text(job))),
    field("Reason", 22, JOB_TEXT(is_waiting(job.state) ? reason_word(job) : "None")),
    field("ReqCPUFreq", 10, frequency_text),
    field("ReqCPUFreqGov", 13, frequency_text),
    field("ReqCPUFreqMax", 13, frequency_text),
    field("ReqCPUFreqMin", 13, frequency_text),
    field("ReqCPUS", 8, TEXT(absl::StrCat(row.step.empty() ? requested_cpus(job) : cpus_of(job)))),
    field("ReqMem", 10, JOB_TEXT(size_text(facts, memory_mb_of(job), 'M'))),
    field("ReqNodes", 8, requested_nodes_text),
    field("ReqTRES", 10, JOB_TEXT(asked_text(row))),
    field("Reservation", 20, JOB_TEXT(job.spec.options->reservation)),
    field("ReservationId", 8, kNothing),
    field("Reserved", 10, JOB_TEXT(long_duration(facts, waited_s(row)))),
    field("Restarts", 8, JOB_TEXT(absl::StrCat(restarts_of(job)))),
    field("ResvCPU", 10, JOB_TEXT(long_duration(facts, waited_s(row) * cpus_of(job)))),
    field("ResvCPURAW", 10, JOB_TEXT(absl::StrCat(waited_s(row) * cpus_of(job)))),
    field("SLUID", 14, kNothing),
    field(
        "Start", 19,
        TEXT(time_text(facts, accounted_start_ms(row), is_ended(job.state) ? "None" : "Unknown"))),
    field("State", 10, state_text),
    field("StdErr", 20, JOB_TEXT(file_pattern_text(row, kStderr))),
    field("StdIn", 20, JOB_TEXT(file_pattern_text(row, kStdin))),
    field("StdOut", 20, JOB_TEXT(file_pattern_text(row, kStdout))),
    field("Submit", 19, TEXT(time_text(facts, submit_time_ms(row), "Unknown"))),
    field("SubmitLine", 20, kNothing),
    field("Suspended", 10, TEXT(long_duration(facts, paused_s(job, facts.now_ms)))),
    field("SystemComment", 15, kNothing),
    field("SystemCPU", 10, TEXT(cpu_text(facts, job.usage->system_cpu_ms))),
    field("Timelimit", 10, TEXT(limit_text(row, false))),
    field("TimelimitRaw", 10, TEXT(limit_text(row, true))),
    field("TotalCPU", 10, TEXT(cpu_text(facts, job.usage->cpu_ms))),
    field("TRESUsageInAve", 14, mean_usage_text),
    field("TRESUsageInMax", 14,
          TEXT(usage_text(row, task_usage_of(row).max_cpu_ms, task_usage_of(row).max_memory_kb))),
    field("TRESUsageInMaxNode", 18, kNothing),
    field("TRESUsageInMaxTask", 18, kNothing),
    field("TRESUsageInMin", 14, kNothing),
    field("TRESUsageInMinNode", 18, kNothing),
    field("TRESUsageInMinTask", 18, kNothing),
    field("TRESUsageInTot", 14,
          TEXT(usage_text(row, job.usage->cpu_ms, task_usage_of(row).total_memory_kb))),
    field("TRESUsageOutAve", 15, kNothing),
    field("TRESUsageOutMax", 15, kNothing),
    field("TRESUsageOutMaxNode", 19, kNothing),
    field("TRESUsageOutMaxTask", 19, kNothing),
    field("TRESUsageOutMin", 15, kNothing),
    field("TRESUsageOutMinNode", 19, kNothing),
    field("TRESUsageOutMinTask", 19, kNothing),
    field("TRESUsageOutTot", 15, kNothing),
    field("UID", 6, JOB_TEXT(absl::StrCat(job.spec.uid))),
    field("User", 9, JOB_TEXT(job.spec.user)),
    field("UserCPU", 10, TEXT(cpu_text(facts, non_system_cpu_ms(job.usage)))),
    field("WCKey", 10, kNothing),
    field("WCKeyID", 10, JOB_TEXT("0")),
    field("WorkDir", 20, JOB_TEXT(job.spec.work_dir)),
};
#undef STEP_TEXT
#undef JOB_TEXT
#undef TEXT

}  // namespace

std::string derived_exit_text(const JobRow& row) {
  return absl::StrCat(row.worst_signal != 0 ? 0 : row.worst_step, ":", row.worst_signal);
}

Fields<JobRow> account_fields() { return kFields; }

bool overflows_column(std::string_view field_name) {
  for (const char* const name :
       {"AllocCPUS",  "CPUTime",       "CPUTimeRAW", "DBIndex",   "Elapsed",
        "ElapsedRaw", "GID",           "NCPUS",      "NTasks",    "Planned",
        "PlannedCPU", "PlannedCPURAW", "Priority",   "ReqCPUS",   "Reserved",
        "Restarts",   "ResvCPU",       "ResvCPURAW", "Suspended", "UID"}) {
    if (field_name == name) return true;
  }
  return false;
}

}  // namespace xce::slurm
