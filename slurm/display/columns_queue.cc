// The columns of squeue: of jobs, and of steps.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "model/codes/reasons.h"
#include "model/types/job_queues.h"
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
// What XCE has nothing of.
constexpr auto kNull = TEXT("(null)");
constexpr auto kNone = TEXT("N/A");
constexpr auto kNoFederation = TEXT("NA");
constexpr auto kZero = TEXT("0");

std::string number_or(uint32_t number, const char* none) {
  return number == 0 ? none : absl::StrCat(number);
}

// "0", "10M", "2G"
std::string disk_text(const Facts& facts, uint32_t mb) {
  if (facts.sorting) return absl::StrCat(mb);
  return mb == 0 ? "0" : mb % 1024 == 0 ? absl::StrCat(mb / 1024, "G") : absl::StrCat(mb, "M");
}

std::string shape_text(const JobOptions& options) {
  return absl::StrCat(number_or(options.min_sockets, "*"), ":", number_or(options.min_cores, "*"),
                      ":", number_or(options.min_threads, "*"));
}

std::string limit_text(const JobRow& row) {
  const uint32_t limit = limit_s(row.job);
  return limit == 0 ? "UNLIMITED" : short_duration(*row.facts, limit);
}

std::string left_text(const JobRow& row) {
  const int64_t limit = limit_s(row.job);
  if (limit == 0) return "UNLIMITED";
  return short_duration(*row.facts,
                        std::max<int64_t>(limit - elapsed_s(row.job, row.facts->now_ms), 0));
}

// Where it runs or ran; why it waits or has failed.
std::string place_text(const JobRow& row) {
  const JobState state = row.job.state;
  if (is_waiting(state) || state == JobState::kFailed || state == JobState::kTimeout)
    return absl::StrCat("(", reason_text(row.job), ")");
  return hosts_text(row.job);
}

std::string per_host(const JobRow& row) {
  const std::string gres = gres_text(largest_request(row.job).gres, "gres/");
  return gres.empty() ? "N/A" : gres;
}
std::string per_job(const JobRow& row) {
  const std::string gres = gres_text(row.job.spec.options->total_gpus, "gres/");
  return gres.empty() ? "N/A" : gres;
}
std::string per_task(const JobRow& row, const char* none) {
  const std::string gres = gres_text(row.job.spec.options->task_gres, "gres/");
  if (row.job.spec.cpus <= 1) return gres.empty() ? none : gres;
  return absl::StrCat("cpu=", row.job.spec.cpus, gres.empty() ? "" : ",", gres);
}

std::string min_cpus_text(const JobRow& row) {
  const JobSpec& spec = row.job.spec;
  const uint32_t of_tasks = spec.options->tasks_per_host * std::max(spec.cpus, 1U);
  if (of_tasks > spec.options->min_cpus) return absl::StrCat(of_tasks);
  return absl::StrCat(std::max(largest_request(row.job).cpus, spec.options->min_cpus));
}

// Unlike the other sizes, those in squeue's list of resources ignore --noconvert.
std::string converted_tres_text(const JobRow& row) {
  if (row.facts->unit == '\0') return job_tres_text(*row.facts, row.job);
  Facts facts = *row.facts;
  facts.unit = '\0';
  return job_tres_text(facts, row.job);
}

// As a step, the script holds nothing of its own here, unlike in sacct.
bool is_script(const JobRow& row) { return row.step == "batch"; }

std::string het_value(const JobRow& row, const std::string& value) {
  return row.het_job_id == 0 ? "N/A" : value;
}

// Unlike sacct, squeue names the part of a heterogeneous job by its own ID here: "18.2".
std::string step_id_text(const JobRow& row) {
  return row.het_job_id == 0 ? id_text(row) : absl::StrCat(place_of(row.job).job, ".", row.step);
}

constexpr Field<JobRow> kFields[] = {
    // which
    {"JobArrayID", 'i', "JOBID", 0, id_text},
    {"JobID", 'A', "JOBID", 0, TEXT(absl::StrCat(shown_id(row)))},
    {"ArrayJobID", 'F', "ARRAY_JOB_ID", 0,
     TEXT(absl::StrCat(job.array_id == 0 ? job.id : job.array_id))},
    {"ArrayTaskID", 'K', "ARRAY_TASK_ID", 0, TEXT(job.array_id == 0 ? "N/A" : indices_text(row))},
    {"Name", 'j', "NAME", 0, TEXT(job.spec.name)},
    {"Comment", 'k', "COMMENT", 0, TEXT(or_null(job.spec.comment))},
    {"Command", 'o', "COMMAND", 0, TEXT(or_null(job.spec.options->command))},
    {"WorkDir", 'Z', "WORK_DIR", 0, TEXT(job.spec.work_dir)},
    {"STDIN", 0, "STDIN", 0, TEXT(file_pattern_text(row, kStdin))},
    {"STDOUT", 0, "STDOUT", 0, TEXT(file_pattern_text(row, kStdout))},
    {"STDERR", 0, "STDERR", 0, TEXT(or_null(file_pattern_text(row, kStderr)))},
    // whose
    {"UserName", 'u', "USER", 0, TEXT(job.spec.user)},
    {"UserID", 'U', "UID", 0, TEXT(absl::StrCat(job.spec.uid))},
    {"GroupName", 'g', "GROUP", 0, TEXT(group_text(job))},
    {"GroupID", 'G', "GROUP", 0, TEXT(absl::StrCat(job.spec.gid))},
    {"Account", 'a', "ACCOUNT", 0, TEXT(or_null(job.spec.account))},
    {"QOS", 'q', "QOS", 0, TEXT(qos_text(job))},
    {"Partition", 'P', "PARTITION", 0, TEXT(queues_text(job))},
    {"Reservation", 'v', "RESERVATION", 0, TEXT(or_null(job.spec.options->reservation))},
    {"Priority", 'p', "PRIORITY", 0,
     TEXT(absl::StrFormat("%.14f", static_cast<double>(priority_of(job)) / 4294967296.0))},
    {"PriorityLong", 'Q', "PRIORITY", 0, TEXT(absl::StrCat(priority_of(job)))},
    {"Nice", 'y', "NICE", 0,
     TEXT(absl::StrCat(job.spec.priority < 0 ? -int64_t{job.spec.priority} : 0))},
    // how it is
    {"StateCompact", 't', "ST", 0,
     TEXT(job.reason.is(code::kHeldReservationGone) ? "RD" : short_state_word(job))},
    {"State", 'T', "STATE", 0,
     TEXT(job.reason.is(code::kHeldReservationGone) ? "RESV_DEL_HOLD" : state_word(job))},
    {"Reason", 'r', "REASON", 0, TEXT(reason_text(job))},
    {"ReasonList", 'R', "NODELIST(REASON)", 0, place_text},
    {"NodeList", 'N', "NODELIST", 0, TEXT(hosts_text(facts, job))},
    {"BatchHost", 'B', "EXEC_HOST", 0,
     TEXT(!job.allocs.empty() ? job.allocs[0].host
          : facts.sorting     ? ""
                              : "n/a")},
    {"SchedNodes", 'Y', "SCHEDNODES", 0, kNull},
    {"Dependency", 'E', "DEPENDENCY", 0, TEXT(or_null(dependency_text(job)))},
    {"exit_code", 0, "EXIT_CODE", 0, TEXT(exit_text(job))},
    {"DerivedEC", 0, "DERIVED_EC", 0, derived_exit_text},
    {"RestartCnt", 0, "RESTART_COUNT", 0, TEXT(absl::StrCat(restarts_of(job)))},
    {"Requeue", 0, "REQUEUE", 0,
     TEXT(job.spec.requeue && !job.spec.options->never_again ? "1" : "0")},
    {"BatchFlag", 0, "BATCH_FLAG", 0, TEXT(job.spec.options->launch == Launch::kHold ? "0" : "1")},
    // when
    {"SubmitTime", 'V', "SUBMIT_TIME", 0, TEXT(time_text(facts, job.submit_ms, "N/A"))},
    {"EligibleTime", 0, "ELIGIBLE_TIME", 0, TEXT(time_text(facts, eligible_time_ms(job), "N/A"))},
    {"AccrueTime", 0, "ACCRUE_TIME", 0, TEXT(time_text(facts, accrue_time_ms(job), "N/A"))},
    {"LastSchedEval", 0, "LAST_SCHED_EVAL", 0,
     TEXT(time_text(facts, std::max(job.submit_ms, job.start_ms), "N/A"))},
    {"StartTime", 'S', "START_TIME", 0, TEXT(time_text(facts, start_or_end_time_ms(job), "N/A"))},
    {"EndTime", 'e', "END_TIME", 0,
     TEXT(time_text(facts, planned_end_time_ms(job), facts.sorting ? "0" : "N/A"))},
    {"TimeUsed", 'M', "TIME", 0, TEXT(short_duration(facts, elapsed_s(job, facts.now_ms)))},
    {"TimeLimit", 'l', "TIME_LIMIT", 0, limit_text},
    {"TimeLeft", 'L', "TIME_LEFT", 0, left_text},
    {"MinTime", 0, "TIME_MIN", 0, TEXT(short_duration(facts, job.spec.options->min_time_s))},
    {"PendingTime", 0, "PENDING_TIME", 0,
     TEXT(
         absl::StrCat(((job.start_ms != 0 ? job.start_ms : facts.now_ms) - job.submit_ms) / 1000))},
    {"Deadline", 0, "DEADLINE", 0, TEXT(time_text(facts, job.spec.options->deadline_ms, "N/A"))},
    {"DelayBoot", 0, "DELAY_BOOT", 0, TEXT("0:00")},
    {"PreemptTime", 0, "PREEMPT_TIME", 0, TEXT(time_text(facts, preempt_time_ms(job), "N/A"))},
    {"ResizeTime", 0, "RESIZE_TIME", 0, kNone},
    {"Wait4Switch", 0, "WAIT4SWITCH", 0,
     TEXT(short_duration(facts, job.spec.options->max_racks_wait_s))},
    // how much
    {"NumNodes", 'D', "NODES", 0, TEXT(absl::StrCat(nodes_of(job)))},
    {"NumCPUs", 'C', "CPUS", 0, TEXT(absl::StrCat(cpus_of(job)))},
    {"NumTasks", 0, "TASKS", 0, TEXT(absl::StrCat(tasks_of(job)))},
    {"MaxNodes", 0, "MAX_NODES", 0,
     TEXT(absl::StrCat(std::max(job.spec.options->max_nodes, nodes_of(job))))},
    {"MaxCPUs", 0, "MAX_CPUS", 0, TEXT(absl::StrCat(cpus_of(job)))},
    {"MinCpus", 'c', "MIN_CPUS", 0, min_cpus_text},
    {"cpus-per-task", 0, "CPUS_PER_TASK", 0, TEXT(absl::StrCat(job.spec.cpus))},
    {"MinMemory", 'm', "MIN_MEMORY", 0, TEXT(size_text(facts, least_memory_mb(job), 'M'))},
    {"MinTmpDisk", 'd', "MIN_TMP_DISK", 0, TEXT(disk_text(facts, job.spec.options->min_tmp_mb))},
    {"tres-alloc", 0, "TRES_ALLOC", 0, converted_tres_text},
    {"tres", 0, "TRES_ALLOC", 0, converted_tres_text},
    {"gres", 0, "TRES_PER_NODE", 0, per_host},
    {"tres-per-node", 'b', "TRES_PER_NODE", 0, per_host},
    {"tres-per-task", 0, "TRES_PER_TASK", 0, TEXT(per_task(row, "N/A"))},
    {"tres-per-job", 0, "TRES_PER_JOB", 0, per_job},
    {"tres-per-socket", 0, "TRES_PER_SOCKET", 0, kNone},
    {"tres-bind", 0, "TRES_BIND", 0, kNone},
    {"tres-freq", 0, "TRES_FREQ", 0, kNone},
    {"cpus-per-tres", 0, "CPUS_PER_TRES", 0, kNone},
    {"mem-per-tres", 0, "MEM_PER_TRES", 0, kNone},
    {"Licenses", 'W', "LICENSES", 0, TEXT(or_null(gres_text(job.spec.options->licenses)))},
    {"OverSubscribe", 'h', "OVER_SUBSCRIBE", 0, TEXT(job.spec.exclusive ? "NO" : "OK")},
    {"NTPerNode", 0, "NTASKS_PER_NODE", 0, TEXT(absl::StrCat(job.spec.options->tasks_per_host))},
    {"NTPerBoard", 0, "NTASKS_PER_BOARD", 0, kZero},
    {"NTPerCore", 0, "NTASKS_PER_CORE", 0, kNone},
    {"NTPerSocket", 0, "NTASKS_PER_SOCKET", 0,
     TEXT(number_or(job.spec.options->tasks_per_socket, "N/A"))},
    // where it may run
    {"Feature", 'f', "FEATURES", 0, TEXT(or_null(job.spec.options->features))},
    {"Prefer", 0, "PREFER", 0, TEXT(or_null(job.spec.options->preferred_features))},
    {"ClusterFeature", 0, "CLUSTER_FEATURES", 0, kNull},
    {"ReqNodes", 'n', "REQ_NODES", 0, TEXT(job.spec.options->wanted_hosts)},
    {"ExcNodes", 'x', "EXC_NODES", 0, TEXT(job.spec.options->refused_hosts)},
    {"Contiguous", 'O', "CONTIGUOUS", 0, TEXT(job.spec.options->contiguous ? "1" : "0")},
    {"ReqSwitch", 0, "REQ_SWITCH", 0, TEXT(absl::StrCat(job.spec.options->max_racks))},
    {"Sockets", 'H', "SOCKETS_PER_NODE", 0, TEXT(number_or(job.spec.options->min_sockets, "*"))},
    {"Cores", 'I', "CORES_PER_SOCKET", 0, TEXT(number_or(job.spec.options->min_cores, "*"))},
    {"Threads", 'J', "THREADS_PER_CORE", 0, TEXT(number_or(job.spec.options->min_threads, "*"))},
    {"SCT", 'z', "S:C:T", 0, TEXT(shape_text(job.spec.options))},
    {"CoreSpec", 'X', "CORE_SPEC", 0, kNone},
    {"BoardsPerNode", 0, "BOARDS_PER_NODE", 0, kZero},
    {"SPerBoard", 0, "SOCKETS_PER_BOARD", 0, kZero},
    // what only Slurm has
    {"WCKey", 'w', "WCKEY", 0, kNull},
    {"admin_comment", 0, "ADMIN_COMMENT", 0, TEXT(or_null(job.spec.options->admin_comment))},
    {"system_comment", 0, "SYSTEM_COMMENT", 0, kNull},
    {"AllocNodes", 0, "ALLOC_NODES", 0, kNull},
    {"AllocSID", 0, "ALLOC_SID", 0, kZero},
    {"AssocID", 0, "ASSOC_ID", 0, kZero},
    {"BurstBuffer", 0, "BURST_BUFFER", 0, kNull},
    {"BurstBufferState", 0, "BURST_BUFFER_STATE", 0, kNull},
    {"Cluster", 0, "CLUSTER", 0, TEXT(cluster_name())},
    {"Container", 0, "CONTAINER", 0, kNull},
    {"ContainerID", 0, "CONTAINERID", 0, kNull},
    {"HetJobID", 0, "HET_JOB_ID", 0, TEXT(het_value(row, absl::StrCat(row.het_job_id)))},
    {"HetJobIDSet", 0, "HET_JOB_ID_SET", 0, TEXT(het_value(row, het_ids_text(row)))},
    {"HetJobOffset", 0, "HET_JOB_OFFSET", 0, TEXT(het_value(row, absl::StrCat(row.het_offset)))},
    {"MCSLabel", 0, "MCSLABEL", 0, kNull},
    {"Network", 0, "NETWORK", 0, kNull},
    {"Profile", 0, "PROFILE", 0, TEXT("NotSet")},
    {"Reboot", 0, "REBOOT", 0, kZero},
    {"Origin", 0, "ORIGIN", 0, kNoFederation},
    {"OriginRaw", 0, "ORIGIN_RAW", 0, kNoFederation},
    {"SiblingsActive", 0, "ACTIVE_SIBLINGS", 0, kNoFederation},
    {"SiblingsActiveRaw", 0, "ACTIVE_SIBLINGS_RAW", 0, kNoFederation},
    {"SiblingsViable", 0, "VIABLE_SIBLINGS", 0, kNoFederation},
    {"SiblingsViableRaw", 0, "VIALBLE_SIBLINGS_RAW", 0, kNoFederation},
};

constexpr Field<JobRow> kStepFields[] = {
    {"StepID", 'i', "STEPID", 0, step_id_text},
    {"JobID", 0, "JOB_ID", 0, TEXT(absl::StrCat(place_of(job).job))},
    {"ArrayJobID", 0, "ARRAY_JOB_ID", 0, TEXT(absl::StrCat(place_of(job).array))},
    {"ArrayTaskID", 0, "ARRAY_TASK_ID", 0,
     TEXT(place_of(job).array == 0 ? "N/A" : absl::StrCat(place_of(job).index))},
    {"StepName", 'j', "NAME", 0, TEXT(job.spec.name)},
    {"StepState", 0, "STATE", 0, TEXT(state_word(job))},
    {"UserName", 'u', "USER", 0, TEXT(job.spec.user)},
    {"UserID", 'U', "UID", 0, TEXT(absl::StrCat(job.spec.uid))},
    {"Partition", 'P', "PARTITION", 0, TEXT(queues_text(job))},
    {"StartTime", 'S', "START_TIME", 0, TEXT(time_text(facts, job.start_ms, "N/A")), Apart::kNever,
     /*left_heading=*/true},
    {"TimeUsed", 'M', "TIME", 0, TEXT(short_duration(facts, elapsed_s(job, facts.now_ms)))},
    {"TimeLimit", 'l', "TIME_LIMIT", 0, limit_text},
    {"Nodes", 'N', "NODELIST", 0, TEXT(hosts_text(facts, job))},
    {"NumTasks", 'A', "TASKS", 0, TEXT(absl::StrCat(tasks_of(job)))},
    {"NumCPUs", 0, "NUM_CPUS", 0, TEXT(absl::StrCat(is_script(row) ? 0 : cpus_of(job)))},
    {"tres-per-node", 'b', "TRES_PER_JOB", 0,  // Slurm's heading
     TEXT(or_null(is_script(row) || job.allocs.empty() ? ""
                                                       : gres_text(job.allocs[0].gres, "gres/")))},
    {"tres-per-job", 0, "TRES_PER_JOB", 0, kNull},
    {"tres-per-step", 0, "TRES_PER_STEP", 0, kNull},
    {"tres-per-task", 0, "TRES_PER_TASK", 0,
     TEXT(is_script(row) ? "(null)" : per_task(row, "(null)"))},
    {"tres-per-socket", 0, "TRES_PER_SOCKET", 0, kNull},
    {"tres-bind", 0, "TRES_BIND", 0, kNull},
    {"tres-freq", 0, "TRES_FREQ", 0, kNull},
    {"cpus-per-tres", 0, "CPUS_PER_TRES", 0, kNull},
    {"mem-per-tres", 0, "MEM_PER_TRES", 0, kNull},
    {"Cluster", 0, "CLUSTER", 0, TEXT(cluster_name())},
    {"Container", 0, "CONTAINER", 0, kNull},
    {"ContainerID", 0, "CONTAINERID", 0, kNull},
    {"CPUFreq", 0, "CPU_FREQ", 0, TEXT(is_script(row) ? "0-0:0" : "Unknown-Unknown:Unknown")},
    {"Network", 0, "NETWORK", 0, kNull},
    {"ResvPort", 0, "RESV_PORTS", 0, kNull},
};
#undef TEXT

}  // namespace

Fields<JobRow> queue_fields() { return kFields; }
Fields<JobRow> step_fields() { return kStepFields; }

}  // namespace xce::slurm
