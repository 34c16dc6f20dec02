// What the options of sbatch, srun and salloc ask for, as a job of XCE. Reads the time zone, else
// values alone.
#ifndef XCE_SUBMISSION_SLURM_SUBMIT_H_
#define XCE_SUBMISSION_SLURM_SUBMIT_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "model/types/host.h"
#include "model/types/job.h"
#include "submission/slurm/options.h"
#include "model/text/parse.h"

namespace xce::slurm {

// What a command finds around itself.
struct Surroundings {
  std::string dir, host;
  std::vector<std::string> environment;  // KEY=VALUE
  std::vector<std::string> login;        // the same, of HOME and so on, for jobs that have none
  uint16_t umask = 022;
  int64_t now_ms = 0;
  std::string user = {};
  std::string limits = {};  // resource limits: see resource_limits.h
  // The cluster's, if the options depend on them: see needs_hosts() and heterogeneous.h.
  std::vector<Host> hosts = {};
  std::vector<Queue> queues = {};
  std::string last_step_host = {};  // see layout::Request
  bool is_part = false;             // likewise
  std::vector<uint32_t> free_cpus = {};  // likewise
};

// What is to run, and what it is called unless --job-name says otherwise.
struct Program {
  std::string name;
  std::string script;             // empty: args are a command
  std::vector<std::string> args;  // of the script, or the command with its arguments
  std::string typed;              // as squeue shows it
  bool of_srun = false;           // the job is for one step
  bool has_typed_parts = false;   // the command line of sbatch has a ":"
};

// A job that this one waits for, as typed: only the cluster knows a task's number.
struct Awaited {
  DependencyKind kind = DependencyKind::kAfterAny;
  cli::JobRef job = {};  // none for kSingleton
  uint32_t delay_s = 0;
};

struct Submission {
  JobSpec spec;                     // but for queue and dependencies
  std::vector<std::string> queues;  // it starts in any of them; none: the cluster's
  std::vector<Awaited> awaited;
  std::vector<std::string> warnings;
};

// InvalidArgument: an option has a wrong value. *refused is set if Slurm lets its controller find
// that, since the exit code is another then. With kNextPart, the job is heterogeneous.
absl::StatusOr<Submission> submission_of(const Given& given, const Surroundings& around,
                                         Program program, Why* refused);

// `path` as seen from `dir`; "": `dir`.
std::string absolute(const std::string& path, const std::string& dir);

// Minutes, M:S, H:M:S, D-H, D-H:M:S; "UNLIMITED". In seconds, up to whole minutes.
absl::StatusOr<uint32_t> parse_limit(const std::string& text);

// --dependency: "afterok:17:18_3,after:19+5", "afterany:17?afterok:18", "singleton". any: one of
// them is enough.
absl::StatusOr<std::vector<Awaited>> parse_dependencies(std::string_view text, bool* any);

// A file's name for hosts: a backslash turns all signs off.
// Outside an array, %a is 4294967294.
std::string script_pattern(const std::string& pattern, bool array = true);

// Gives a batch job its default output file, and applies script_pattern() to its file names.
void settle_script_files(JobSpec* job);

}  // namespace xce::slurm

#endif  // XCE_SUBMISSION_SLURM_SUBMIT_H_
