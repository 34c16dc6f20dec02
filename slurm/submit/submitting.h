// What sbatch, srun and salloc do alike with the world around them. I/O; main thread.
#ifndef XCE_SLURM_SUBMIT_SUBMITTING_H_
#define XCE_SLURM_SUBMIT_SUBMITTING_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "frontend/launch/tasks.h"
#include "frontend/session/session.h"
#include "submission/slurm/options.h"
#include "submission/slurm/submit.h"

namespace xce::slurm {

inline constexpr int kUsage = 255;  // exit code after wrong options
using cli::kPatientMs;

absl::StatusOr<Surroundings> surroundings();  // this process's; see own_inheritance()
// Whether the options depend on the cluster's hosts and queues, which add_cluster() reads.
bool needs_cluster(const Given& given);
absl::Status add_cluster(cli::Session& session, Surroundings* around);

// With --verbose, lists the options on standard error.
void print_options(const Given& given);

// At most one byte more than a script may have. NotFound: it cannot be opened.
absl::StatusOr<std::string> read_file(const std::string& path);
// The same as plain text (model/text/plain_text.h).
absl::StatusOr<std::string> read_text_file(const std::string& path);

// Options whose value names a file say what is in it instead: --nodelist, --nodefile, --exclude,
// --export-file.
absl::StatusOr<Given> with_files(const Given& given);

// The jobs that one waits for become its dependencies. Only tasks of arrays are looked up, and are
// InvalidArgument if they do not exist. The controllers check the others.
absl::Status find_awaited(cli::Session& session, const std::vector<Awaited>& awaited, JobSpec* job);

// Adds to the job what depends on the cluster: its queues, dependencies and stored names.
absl::Status complete_submission(cli::Session& session, Submission* asked);

// Makes the job that the options ask for, finds the jobs that it waits for, and calls `go` with it.
// Says what is wrong. Gives the exit code: that of `go`,
// which may be any, or an error's. call: what has failed when the cluster refuses the job.
using Go = std::function<absl::StatusOr<int>(cli::Session& session, JobSpec job)>;
int submit_with(const Given& given, Program program, const std::string& call, const Go& go);

// The executable file that PATH has for a command here, or "".
std::string find_command(const std::string& name);

// Why the last call of this thread was refused.
Why last_refusal();

// Submits until the cluster has said yes or no, however long that takes. One submit key stands for
// all attempts: they make one job, whatever becomes of the answers.
absl::StatusOr<JobId> submit(cli::Session& session, JobSpec job);

// Gets hosts for commands that run here. Tells people when it has to wait, unless --quiet; gives up
// as --immediate says. `queued` is called before the notice that it waits.
absl::StatusOr<std::unique_ptr<cli::Allocation>> allocate(
    cli::Session& session, JobSpec job, const Given& given,
    const std::function<void(JobId)>& queued = nullptr);

// --test-only: tells when and where it would start.
absl::StatusOr<int> tell_start(cli::Session& session, JobSpec job);

}  // namespace xce::slurm

#endif  // XCE_SLURM_SUBMIT_SUBMITTING_H_
