// Tasks inside a running job, with this process's terminal and files, and allocations: what srun,
// salloc, `xce run --tasks` and `xce alloc` share. The hosts connect to this process
// (model/stream/messages.h), which goes on through failovers and broken connections. I/O; for the
// main thread, which must be the only one to use the session.
#ifndef XCE_FRONTEND_LAUNCH_TASKS_H_
#define XCE_FRONTEND_LAUNCH_TASKS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "frontend/launch/task_layout.h"
#include "frontend/session/session.h"
#include "model/types/job.h"

namespace xce::stream {
class Turn;
}

namespace xce::cli {

class Allocation;

// Where some consecutive ranks of a heterogeneous step write. TaskRun documents the members.
struct PartFiles {
  uint32_t first_rank = 0;
  JobId job = 0;     // for %j
  std::string name;  // for %x
  std::string out, err;
  std::optional<uint32_t> out_rank, err_rank;
};

struct TaskRun {
  // The command; `step` names the running job, and with it the share of it; `cpus` are of each task.
  JobSpec step;
  uint32_t tasks = 0;                       // 0: one a host
  uint32_t hosts = 0;                       // 0: all of the job's that get a task
  uint32_t tasks_per_host = 0;              // at most; without `tasks` as many on each; 0: any
  std::string wanted_hosts, refused_hosts;  // of the job's: "n[1-3]"; "": any
  bool cyclic = false;                      // ranks go round the hosts

  enum { kAll, kOne, kNone } input = kAll;  // who reads this process's input
  uint32_t input_rank = 0;                  // with kOne
  // Files instead of this process's own input and output; "": its own. %t is the rank, %n the
  // number and %N the name of its host, %j the job, %s the step, %x its name, %u the user; %4t has
  // four digits.
  std::string in, out, err;
  bool append = false;  // to these files
  bool label = false;   // the rank before each line
  bool unbuffered = false;  // do not wait for whole lines, except to label them
  bool pty = false;     // a terminal for rank 0
  // Connections to this listening socket go to that port on the first host.
  int forward_from = -1;
  uint16_t forward_to = 0;

  bool end_all_on_failure = false;   // of one task
  uint32_t wait_s = 0;               // for the others after the first task has ended; 0: for ever
  bool keep_on_host_loss = false;    // or that of an MPI task; else the other tasks end, too
  std::string mpi;                   // none, pmi or pmix; "": as xce.toml says, else pmi
  bool bind = true;                  // tasks to processors
  uint32_t gpus_per_task = 0;        // 0: each has all of the step's
  Allocation* allocation = nullptr;  // that was made for it, if any

  // For a caller that places the tasks itself: the job as it has read it, and where they run.
  std::optional<Job> job;
  std::optional<TaskPlaces> places;
  std::string order;                      // of the ranks: see stream::Layout::ordered
  std::vector<std::string> step_options;  // further options of xce_step
  std::optional<uint32_t> out_rank, err_rank;  // show only this task's output or errors
  std::vector<PartFiles> part_files;           // by rank, instead of those and `out` and `err`
  bool create_dirs = false;                    // of `out` and `err`
  uint32_t start_within_s = 0;                 // give up if it still waits by then; 0: never
  // What Ctrl-C does. kReport prints the state of the tasks, and a second one within a second ends
  // them.
  enum { kForward, kReport, kEnd } interrupt = kForward;
  bool verbose = false;  // print where the tasks start
  // Gets the notices that these options cause.
  std::function<void(const std::string& text)> notice = [](const std::string&) {};
};

struct TaskEnd {
  uint32_t rank = 0;
  std::string host;
  int exit_code = 0;    // as a shell tells it: 128 + signal
  uint32_t signal = 0;  // that ended it
  std::string words;    // why, when the task itself could not tell: its host was lost
};

// The options of xce_step that may differ between the parts of a step.
std::vector<std::string> options_of_tasks(const TaskRun& run);

// Reads a job. NotFound: there is none.
absl::StatusOr<Job> read_job(Session& session, JobId id);

// Runs the tasks to their end and tells `each` of each end. Returns the highest exit code. Signals
// go to the tasks; the second Ctrl-C kills them, the third leaves at once. InvalidArgument: the job
// has no such hosts, or is too small.
absl::StatusOr<int> run_tasks(Session& session, const TaskRun& run,
                              const std::function<void(const TaskEnd&)>& each);

// A job that holds hosts for commands that run here. It ends with this object, or with this process.
class Allocation {
 public:
  // Submits the job and waits until it runs. `waits` is told each time when it still does not.
  // Cancelled: by a signal, after the job was killed.
  static absl::StatusOr<std::unique_ptr<Allocation>> get(
      Session& session, JobSpec job, const std::function<void(const Job&)>& waits);
  ~Allocation();
  Allocation(const Allocation&) = delete;
  Allocation& operator=(const Allocation&) = delete;

  const Job& job() const;                             // as it began to run
  const std::vector<std::string>& variables() const;  // "XCE_JOB_ID=17"

  // Runs a command here, with these variables added to this process's own; it has the terminal.
  // Returns its exit code, 128 + signal. When the job ends before it, it gets `end_signal` (0: SIGHUP),
  // and *revoked becomes true.
  absl::StatusOr<int> run(const std::vector<std::string>& command, bool* revoked,
                          int end_signal = 0);
  // Has a poll loop keep it, while this process does something else: for run_tasks.
  void join(stream::Turn* turn);
  // Gives the hosts back. The job ends with this exit code, also while no controller answers.
  void end(int exit_code);

 private:
  struct Holder;
  explicit Allocation(std::unique_ptr<Holder> holder);
  const std::unique_ptr<Holder> holder_;
};

}  // namespace xce::cli

#endif  // XCE_FRONTEND_LAUNCH_TASKS_H_
