// sbcast: copies a file to every host of a running job or step.
#include <sys/stat.h>

#include <cstdlib>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/base/status_macros.h"
#include "frontend/session/terminal.h"
#include "model/fit/parts.h"
#include "slurm/commands.h"
#include "slurm/display/show.h"
#include "slurm/submit/broadcast.h"
#include "slurm/submit/submitting.h"

namespace xce::slurm {
namespace {

absl::StatusOr<std::vector<std::string>> hosts_of_step(cli::Session& session, JobId id,
                                                       const std::string& step) {
  ASSIGN_OR_RETURN(const Job job, cli::read_job(session, id));
  if (step == "batch" && !job.allocs.empty()) return std::vector<std::string>{job.allocs[0].host};
  ASSIGN_OR_RETURN(const std::vector<Job> records, read_steps(session, {job}, false));
  std::vector<std::string> hosts;
  for (const Job& record : records)
    if (absl::StrCat(record.spec.step->number) == step && !record.allocs.empty())
      hosts.push_back(record.allocs[0].host);
  if (hosts.empty())
    return absl::NotFoundError(absl::StrCat("step ", id, ".", step, " is not running"));
  return hosts;
}

absl::Status copy_file(const Given& given) {
  if (given.words.size() != 2)
    return absl::InvalidArgumentError("specify a source file and a destination");
  const char* own = std::getenv("SLURM_JOB_ID");
  if (own == nullptr) own = std::getenv("XCE_JOB_ID");
  if (!given.has("jobid") && own == nullptr)
    return absl::InvalidArgumentError("Need a job id to run this command; use --jobid");
  const std::string id = given.has("jobid") ? given.text("jobid") : own;
  const size_t dot = id.find('.');
  ASSIGN_OR_RETURN(const cli::JobRef ref, cli::parse_job_ref(id.substr(0, id.find_first_of("+."))));
  ASSIGN_OR_RETURN(const std::vector<StepRef> refs, parse_steps(id));

  Broadcast copy;
  copy.job = ref.id;
  copy.source = given.words[0];
  ASSIGN_OR_RETURN(const Surroundings around, surroundings());
  copy.destination = absolute(given.words[1], around.dir);
  copy.force = given.has("force");
  copy.preserve = given.has("preserve");
  if (struct stat info{}; given.has("verbose") && ::stat(copy.source.c_str(), &info) == 0)
    cli::write_all(2,
                   absl::StrFormat("size = %d\nmodes = %o\n", info.st_size, info.st_mode & 0777));

  ASSIGN_OR_RETURN(const auto session, connect(kPatientMs));
  if (ref.indices) {
    ASSIGN_OR_RETURN(const cli::Resolved task, cli::resolve_one(*session, ref));
    copy.job = task.id;
  }
  ASSIGN_OR_RETURN(const auto part, find_part(*session, refs.front()));
  if (!part && refs.front().part) return cli::no_such_job(id);
  if (part) {
    copy.job = part->job.id;
    copy.hosts = fit::views_of_parts(part->job)[part->number].allocs.hosts();
  }
  if (dot != std::string::npos) {
    ASSIGN_OR_RETURN(copy.hosts, hosts_of_step(*session, copy.job, id.substr(dot + 1)));
  }
  return broadcast(*session, copy);
}

int run_sbcast(const Given& given) {
  const absl::Status status = copy_file(given);
  return status.ok() ? 0 : complain(std::string(status.message()));
}

}  // namespace

Command sbcast() {
  constexpr Option::Value kNo = Option::kNo, kNeeded = Option::kNeeded, kMay = Option::kMay;
  constexpr Effect kHonoured = Effect::kHonoured, kHarmless = Effect::kHarmless;
  Command command{
      "sbcast",
      {
          {"compress", 'C', kMay, kHarmless, "", "the file is always sent uncompressed"},
          {"exclude", 0, kNeeded, kHarmless, "", "shared libraries are never sent"},
          {"fanout", 'F', kNeeded, kHarmless, "", "sbcast sends the file directly to every host"},
          {"force", 'f', kNo, kHonoured, "FORCE", "replace an existing file"},
          {"jobid", 'j', kNeeded, kHonoured, "",
           "copy to the hosts of this job or step, e.g. 17 or 17.2"},
          {"no-allocation", 'Z', kMay, Effect::kRefused, "", "run sbcast inside a job"},
          {"nodelist", 'w', kMay, Effect::kRefused, "",
           "use --jobid=JOB.STEP to reach only the hosts of a step"},
          {"preserve", 'p', kNo, kHonoured, "PRESERVE", "preserve the file's modification time"},
          {"send-libs", 0, kMay, Effect::kRefused, "",
           "copy each library with a separate sbcast command"},
          {"size", 's', kNeeded, kHarmless, "", "the block size is chosen automatically"},
          {"timeout", 't', kNeeded, kHarmless, "",
           "the transfer has no timeout; it fails if a host is lost"},
          {"treewidth", 0, kNeeded, kHarmless, "", "sbcast sends the file directly to every host"},
          {"verbose", 'v', kNo, kHonoured, "", "print the options in effect"},
      },
      run_sbcast};
  command.variables = "SBCAST_";
  command.words = "SOURCE DEST";
  return command;
}

}  // namespace xce::slurm
