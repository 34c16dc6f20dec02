#include "cli/commands/jobs/changed_scripts.h"

#include <sys/stat.h>
#include <xce/config.h>

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "frontend/launch/tasks.h"
#include "frontend/session/terminal.h"
#include "common/base/files.h"
#include "common/text/script.h"
#include "common/text/words.h"

namespace xce::cli {
namespace {

// Each costs a request. Further jobs are nearly always tasks of the same arrays.
constexpr size_t kMaxComparedScripts = 20;

// False if the file cannot be read here.
bool script_has_changed(const JobSpec& spec) {
  const std::string& path = spec.options->command;
  struct stat facts {};
  if (spec.body == nullptr || spec.body->script.empty() || !absl::StartsWith(path, "/") ||
      stat(path.c_str(), &facts) != 0 || !S_ISREG(facts.st_mode)) {
    return false;
  }
  absl::StatusOr<std::string> script = read_whole_file(path, XCE_MAX_SCRIPT_BYTES);
  if (!script.ok() || *script == spec.body->script) return false;
  convert_script(path, &*script, XCE_MAX_SCRIPT_BYTES);
  return *script != spec.body->script;
}

}  // namespace

void warn_of_changed_scripts(Session& session, const std::vector<JobId>& jobs) {
  std::set<std::string> changed;
  const size_t count = std::min(jobs.size(), kMaxComparedScripts);
  for (size_t i = 0; i < count; ++i) {
    const absl::StatusOr<Job> job = read_job(session, jobs[i * jobs.size() / count]);
    if (!job.ok()) return;
    const std::string& path = job->spec.options->command;
    if (changed.count(path) != 0 || !script_has_changed(job->spec)) continue;
    changed.insert(path);
    complain(absl::StrCat(printable(path), " has changed since job ",
                          job->array_id != 0 ? job->array_id : job->id,
                          " was submitted, but the job runs its old copy; to run the new script, "
                          "kill the job and submit it again"));
  }
}

}  // namespace xce::cli
