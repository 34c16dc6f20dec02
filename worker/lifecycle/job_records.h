// What the worker and a job's shepherd tell each other: the spec of the job, and its status. Their
// form on disk is in worker/common/job_files.h. PURE.
#ifndef XCE_WORKER_LIFECYCLE_JOB_RECORDS_H_
#define XCE_WORKER_LIFECYCLE_JOB_RECORDS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "model/types/grace.h"
#include "model/types/job.h"

namespace xce::worker {

// What has failed, for StopCause::kHostLost.
struct HostFault {
  std::string host;       // may be empty
  bool only_gpu = false;  // the host itself still works
};

// What to run. The file has the job as the controllers gave it, but for its script, which is a file
// of its own, and what this host adds.
struct ShepherdSpec {
  Job job;  // without its body; its cpus and memory are what it may use on this host
  std::string host;
  uint64_t cluster_id = 0;  // 0: not known
  bool has_script = false;
  std::vector<std::string> args;  // of the script, or the command and its arguments
  std::vector<std::string> env;
  uint32_t kill_wait_ms = 5000;      // the longest grace period of an abandoned attempt
  std::vector<std::string> cgroups;  // writable parents for the job's control groups: job_cgroup.h
  bool limit_cpus = false;           // to the job's, where a control group can
  uint32_t max_processes = 0;        // of the whole job at once; 0: any
  uint32_t job_cpus = 0;             // of the whole job here, where `job` is a step; 0: not known
  std::string processors;            // that it is bound to, "0,8,1,9"; "": none in particular
  std::string job_processors;        // likewise of the whole job here
  int64_t lease_segment = 0;         // with the next: a SharedLease::Name
  uint64_t lease_cookie = 0;
  std::vector<uint32_t> gpus;  // that it was given, by their numbers on this host
  // Set by assign_gpus(): the device files of these GPUs and of all, and their UUIDs if all have
  // one.
  std::vector<std::string> gpu_devices, host_gpu_devices, gpu_uuids;
  // Their positions among the cards that exist now, if these differ from their numbers.
  std::vector<uint32_t> gpu_positions;
  bool amd_gpus = false;
  bool gpus_by_number = false;  // the vendor's variable lists numbers, even if UUIDs are known
  std::string container_runtime, container_dir;  // the worker's settings
  bool no_new_privs = false;
  uint32_t imex_major = 0, imex_channels = 0;  // of the ImexDriver; 0: its channels stay open
  bool run_as = false;  // switch to uid, gid and groups, which the worker looked up
  uint32_t uid = 0, gid = 0;
  std::vector<uint32_t> groups;
  // A PAM session around the job: its service, or the path of the service's file; "": none. And for
  // which user.
  std::string pam_service, pam_user;
  bool must_isolate_gpus = false;  // this host can close GPUs, so the job must not run otherwise
  std::string private_tmp;         // the job's private directory (mounts.h); "": none

  // Such a job is paused while the host's lease has expired.
  bool leased() const { return job.spec.requeue; }
  // The short lease of an expedited attempt (lease.h); 0: none.
  int64_t short_lease_ms() const { return leased() ? job.attempts->lease_ms : 0; }
  // The number of a step's tasks on this host; 0 if this is no step.
  uint32_t step_tasks() const {
    return job.spec.step == nullptr || job.allocs.empty() ? 0 : job.allocs.front().tasks;
  }
  // From SIGTERM to SIGKILL, when the job is cancelled, preempted or reaches its time limit.
  int64_t grace_ms() const { return int64_t{grace_period_s(job.spec)} * 1000; }
};
#define XCE_SHEPHERD_SPEC_FIELDS(F) \
  F(host)                           \
  F(cluster_id)                     \
  F(has_script)                     \
  F(args)                           \
  F(env)                            \
  F(kill_wait_ms)                   \
  F(cgroups)                        \
  F(limit_cpus)                     \
  F(max_processes)                  \
  F(job_cpus)                       \
  F(processors)                     \
  F(job_processors)                 \
  F(lease_segment)                  \
  F(lease_cookie)                   \
  F(gpus)                           \
  F(gpu_devices)                    \
  F(host_gpu_devices)               \
  F(gpu_uuids)                      \
  F(gpu_positions)                  \
  F(amd_gpus)                       \
  F(gpus_by_number)                 \
  F(container_runtime)              \
  F(container_dir)                  \
  F(no_new_privs)                   \
  F(imex_major)                     \
  F(imex_channels)                  \
  F(run_as)                         \
  F(uid)                            \
  F(gid)                            \
  F(groups)                         \
  F(pam_service)                    \
  F(pam_user)                       \
  F(must_isolate_gpus)              \
  F(private_tmp)

struct StatusStarted {
  int32_t shepherd_pid = 0;
  uint64_t shepherd_start_ticks = 0;
  int32_t pid = 0;  // of the job's first process, which leads its session
  uint64_t start_ticks = 0;
  std::string boot_id;
  int64_t time_ms = 0;
  std::string stdout_file, stderr_file;
  uint64_t earlier_cpu_ms = 0;  // that the shepherd and its earlier jobs had used
  // The members of OutputStart.
  bool output_start_known = false;
  uint64_t stdout_start_bytes = 0, stderr_start_bytes = 0;
  uint32_t port = 0;  // with JobOptions::free_port

  OutputStart output_start() const {
    return {output_start_known, stdout_start_bytes, stderr_start_bytes};
  }
};
#define XCE_STATUS_STARTED_FIELDS(F) \
  F(shepherd_pid)                    \
  F(shepherd_start_ticks)            \
  F(pid)                             \
  F(start_ticks)                     \
  F(boot_id)                         \
  F(time_ms)                         \
  F(stdout_file)                     \
  F(stderr_file)                     \
  F(earlier_cpu_ms)                  \
  F(output_start_known)              \
  F(stdout_start_bytes)              \
  F(stderr_start_bytes)              \
  F(port)

struct StatusExit {
  int64_t time_ms = 0;
  // COMPLETED, FAILED, KILLED, TIMEOUT, LOST (the host shut down, or its guard died), or PENDING
  // (a fault of the host kept it from starting)
  std::string outcome;
  int32_t exit_code = 0;
  uint32_t exit_signal = 0;
  uint64_t cpu_ms = 0, peak_memory_kb = 0, wall_ms = 0;
  CodedText message;
  uint32_t why = 0;  // a Why
  // The parts of cpu_ms. Shepherds before 0.6 write neither.
  uint64_t user_cpu_ms = 0, system_cpu_ms = 0;
  uint64_t peak_task_memory_kb = 0;  // as in Usage
};
#define XCE_STATUS_EXIT_FIELDS(F) \
  F(time_ms)                      \
  F(outcome)                      \
  F(exit_code)                    \
  F(exit_signal)                  \
  F(cpu_ms)                       \
  F(peak_memory_kb)               \
  F(wall_ms)                      \
  F(message)                      \
  F(why)                          \
  F(user_cpu_ms)                  \
  F(system_cpu_ms)                \
  F(peak_task_memory_kb)

struct StatusChange {  // suspended or resumed
  bool suspended = false;
  int64_t time_ms = 0;
};

// The verdict that a script was still running when its stop began. After one in a notice, a second
// one marks the end of the notice.
struct StatusStopping {
  int64_t time_ms = 0;
  uint32_t cause = 0;  // a StopCause
  std::string host;    // at fault
  bool in_notice = false;
};
#define XCE_STATUS_STOPPING_FIELDS(F) \
  F(time_ms)                          \
  F(cause)                            \
  F(host)                             \
  F(in_notice)

struct Status {
  std::optional<StatusStarted> started;
  std::vector<StatusChange> changes;
  std::vector<StatusStopping> stops;
  uint32_t lease_paused_s = 0;  // the length of all finished pauses for an expired lease
  std::optional<StatusExit> exit;
};

// Whether this is the step in which a job's ssh logins run (worker/ssh/ssh_logins.h).
inline bool is_ssh_step(const Job& job) {
  return job.spec.step != nullptr && job.spec.options->launch == xce::Launch::kHold;
}

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_JOB_RECORDS_H_
