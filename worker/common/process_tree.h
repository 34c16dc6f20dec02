// Processes: who descends from whom, which boot this is, whether a recorded process is still the
// same. Reads /proc. Standard library only. Thread safe.
#ifndef XCE_WORKER_COMMON_PROCESS_TREE_H_
#define XCE_WORKER_COMMON_PROCESS_TREE_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace xce::worker {

// Every process that is listed in /proc.
std::vector<pid_t> all_pids();

// Every living descendant of `root`, itself not included. A subreaper thus finds daemonized
// grandchildren as well. Parents precede their children, so that a script or xce_step that is
// killed in this order cannot react to the end of its children.
std::vector<pid_t> descendants(pid_t root);

// Whether the process `pid` is a living descendant of `root`.
bool descends_from(pid_t pid, pid_t root);

// Sends a signal to the process that has this pid now if `is_it` then says yes. So it reaches no
// other process that was given the pid after it was read somewhere. Without pidfd_open, the pid
// could still be reused between the question and the signal. A `mark` other than 0 is sent along as
// by sigqueue(3), except with a real-time signal, which could then be refused.
void signal_process(pid_t pid, int signal, const std::function<bool()>& is_it, int mark = 0);

// Every living process of that session, its leader included.
std::vector<pid_t> session_members(pid_t session);

// What processes use at this moment, together.
struct TreeUsage {
  uint64_t memory_kb = 0;  // resident, without cached files; shared pages count once a process
  uint64_t mapped_files_kb = 0;  // the most that one process has of those files
  uint32_t processes = 0;
};
TreeUsage usage_of(const std::vector<pid_t>& pids);

// The variables with which a process was started, each after a NUL. Empty if they cannot be read.
std::string environment_of_process(pid_t pid);
// The value of one of them, or "".
std::string variable_in(const std::string& environment, const std::string& name);

// Processes of jobs of the worker with this data directory, by what their environment says
// (kMarkVariable), whether or not anything else is known of them. Only those whose environment may
// be read: all for root, the own ones for others.
struct MarkedProcess {
  pid_t pid = 0;
  std::string job_dir_name;  // "17.2"
};
inline constexpr char kMarkVariable[] = "XCE_JOB_MARK";  // = DATA/jobs/17.2
std::vector<MarkedProcess> marked_processes(const std::string& data_dir);
// The job directory that a process is marked with, or "".
std::string mark_of(pid_t pid, const std::string& data_dir);

// The shepherd that a process of a job descends from, or 0: it has none any more.
pid_t shepherd_above(pid_t pid, const std::string& data_dir);

// The peak memory of a step's largest task. A task is a child of xce_step with its descendants.
struct TaskPeak {
  size_t tasks = 0;
  uint64_t seen_kb = 0;

  // At least an even share of the step's peak, which also counts the processes of no task, so that
  // the maximum is never below the mean.
  uint64_t estimate_kb(uint64_t step_peak_kb) const;
};
// Among the tasks that run now. `step` lists the step's processes, parents before their children.
TaskPeak largest_task(const std::vector<pid_t>& step);

// What the job with this first process uses now, its steps apart, as "cpu_ms 5 memory_kb 4096
// peak_memory_kb 4100 processes 2": also the time of processes that have ended, and the most memory
// that is known of. "": it is gone. `earlier_cpu_ms` is StatusStarted's.
std::string usage_line(pid_t first_process, uint64_t earlier_cpu_ms);

// When the process started, in clock ticks since boot; 0 when there is none. Tells apart two
// processes of one pid.
uint64_t start_ticks(pid_t pid);

// Whether a signal has stopped the process.
bool is_stopped(pid_t pid);

// The kernel's id of this boot; "" when it has none.
std::string boot_id();

// The content of a small file, `limit` bytes at most; "" when it cannot be read.
std::string read_small_file(const std::string& path, size_t limit = size_t{64} << 20);
// The same for /proc/PID/NAME, if only the process's owner may read that (private_files.h).
std::string read_private_file(pid_t pid, const std::string& name);

}  // namespace xce::worker

#endif  // XCE_WORKER_COMMON_PROCESS_TREE_H_
