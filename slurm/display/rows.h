// What Slurm's commands show of jobs and their steps. Reads the time zone, else values alone.
#ifndef XCE_SLURM_DISPLAY_ROWS_H_
#define XCE_SLURM_DISPLAY_ROWS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "model/fit/parts.h"
#include "model/types/host.h"
#include "model/types/job.h"
#include "submission/slurm/words.h"
#include "slurm/display/format.h"

namespace xce::slurm {

// What rows need to know beside their own records.
struct Facts {
  int64_t now_ms = 0;
  std::string time_format;          // as SLURM_TIME_FORMAT has it
  char unit = '\0';                 // of sizes: 'K', 'M', ...; '-': as they are; 0: what fits
  size_t most_indices = 64;         // bytes for the tasks of an array; 0: any
  bool sorting = false;             // durations and times as plain numbers
  std::set<std::string> gres = {};  // kinds that any host has: "gpu"
  std::map<std::string, std::string> billing_weights = {};  // by queue; see read_billing_weights()
  struct Reserved {
    std::string reservation;  // "": the host is only planned
    bool maintenance = false;
    bool planned = false;  // a pending job waits for the host's free CPUs
  };
  std::map<std::string, Reserved> reserved = {};  // by host; see read_reserved_hosts()
  bool expands_patterns = false;  // in the names of files
  std::map<JobId, JobId> array_heirs = {};  // by array; see array_ids.h
};

// A job, or a step of one.
struct JobRow {
  Job job;           // of a step: what all its hosts did
  std::string step;  // "0", "batch"; "": the job
  const Facts* facts;
  int worst_step = 0, worst_signal = 0;  // of a job: the exit code and signal of its worst step
  uint32_t gpus = 0;                     // of a script with a GpuUsage: those of its whole job
  // Of a part of a heterogeneous job, which `job` then describes alone. 0: it is no such part.
  JobId het_job_id = fit::is_view_of_part(job) ? fit::whole_job_id(job) : 0;
  uint32_t het_offset = job.spec.options->part_number, het_size = job.spec.options->part_count;
  int step_part = -1;  // the 1 of 17.0+1; -1: the step has no parts, or its job has them
  // Of a job: whether it has started a step, and what its running steps hold, per step and host.
  bool has_steps = false;
  std::vector<Alloc> held_by_steps = {};
  std::vector<Usage> host_usage = {};  // of a step that srun has started, one per host
  bool truncated = false;  // its times are clipped to a period, so it has an end
};

// The steps of these jobs, in their order, each job before its own. records: jobs that are steps,
// one a host. A heterogeneous job has rows for each of its parts.
std::vector<JobRow> rows_of(const std::vector<Job>& jobs, const std::vector<Job>& records,
                            const Facts& facts);
// The same without the rows of the steps.
std::vector<JobRow> job_rows_of(const std::vector<Job>& jobs, const std::vector<Job>& records,
                                const Facts& facts);

// Waiting records of one array become one if nothing but their tasks tells them apart.
void join_arrays(std::vector<Job>* jobs);

// ---- values -------------------------------------------------------------------------------------

// "17", "17_3", "17_[3-9%2]", "17_3.batch", "17+1.0".
std::string id_text(const JobRow& row);
// "17-19", the IDs of all parts; "": the job is not heterogeneous.
std::string het_ids_text(const JobRow& row);
// "3-9%2", "3"; "": no array.
std::string indices_text(const JobRow& row);
// As reason_word, in the words that squeue has for some.
std::string reason_text(const Job& job);

uint32_t cpus_of(const Job& job);   // held, or asked for
uint32_t requested_cpus(const Job& job);
uint32_t nodes_of(const Job& job);  // the same
uint32_t tasks_of(const Job& job);
uint64_t memory_mb_of(const Job& job);      // on all hosts
std::vector<Gres> gres_of(const Job& job);  // the same
std::string hosts_text(const Job& job);     // "n[1-3]"
// The same, but for sorting it is the first host, and a job without hosts comes last.
std::string hosts_text(const Facts& facts, const Job& job);
int64_t elapsed_s(const Job& job, int64_t now_ms);
// When an administrator last suspended or resumed the job; 0: never.
int64_t suspend_time_ms(const Job& job);
// When a preempted job's notice or stop began, or else 0.
int64_t preempt_time_ms(const Job& job);
int64_t ran_before_suspension_s(const Job& job);
uint32_t limit_s(const Job& job);         // of its time; 0: none
int64_t expected_end_ms(const Job& job);  // 0: not known

// The job's request. With parts, the most that any of them asks for on one host.
JobSpec largest_request(const Job& job);
uint64_t least_memory_mb(const Job& job);  // a processor or a host, as it was asked for
uint32_t restarts_of(const Job& job);
int64_t priority_of(const Job& job);          // 0: it is held, or was cancelled while held
std::string dependency_text(const Job& job);  // "afterok:17(unfulfilled)"; "": none is open
enum File { kStdin, kStdout, kStderr };
std::string file_text(const Job& job, File file);
std::string group_name(uint32_t gid);    // any thread; the number, if it has no name
std::string group_text(const Job& job);  // its name, by this machine
// The job of a step, with its array and index there; a job's own.
struct Place {
  JobId job = 0, array = 0;
  uint32_t index = 0;
};
Place place_of(const Job& job);

std::string time_text(const Facts& facts, int64_t ms, const char* none);
std::string short_duration(const Facts& facts, int64_t s);  // "0:07", "1:02:03", "2-03:04:05"
std::string long_duration(const Facts& facts, int64_t s);   // "00:00:07", "2-03:04:05"
// "2880K", "2G", "62.50G": in a larger unit if it comes out even. unit: of `size`, K or M.
std::string size_text(const Facts& facts, uint64_t size, char unit);
std::string or_null(const std::string& text);  // "(null)" for nothing
// "cpu=2,mem=200M,node=1,billing=2,gres/gpu=1"; of a step without billing.
std::string tres_text(const Facts& facts, uint64_t cpus, uint64_t mb, uint64_t nodes,
                      const std::vector<Gres>& gres, bool billing = true);
// The same for a job, with the billing that its queue's weights give.
std::string job_tres_text(const Facts& facts, const Job& job, bool billing = true);
std::string qos_text(const Job& job);  // "normal" if it has none
// "gpu:2,gpu:h100:1"; begin: before each.
std::string gres_text(const std::vector<Gres>& gres, const std::string& begin = "");
// What a step's tasks have used.
struct TaskUsage {
  uint64_t mean_cpu_ms = 0;
  std::optional<uint64_t> max_cpu_ms;  // unknown if a host has two tasks: workers measure per host
  uint64_t mean_memory_kb = 0, max_memory_kb = 0, total_memory_kb = 0;
};
TaskUsage task_usage_of(const JobRow& step);
// "3:0": its code and the signal that ended it.
std::string exit_text(const Job& job);
// The same for the worst step of a job.
std::string derived_exit_text(const JobRow& row);

// ---- tables -------------------------------------------------------------------------------------

Fields<JobRow> queue_fields();    // squeue
Fields<JobRow> step_fields();     // squeue --steps
Fields<JobRow> account_fields();  // sacct, in alphabetical order
// Whether this field of sacct or sstat is a number or duration that Slurm does not cut.
bool overflows_column(std::string_view field_name);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_ROWS_H_
