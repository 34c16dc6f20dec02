#include "cli/commands/jobs/changed_scripts.h"

#include <sys/stat.h>
#include <xce/config.h>

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/files.h"
#include "common/base/status_macros.h"
#include "frontend/launch/tasks.h"
#include "frontend/session/terminal.h"
#include "model/text/script.h"
#include "model/text/words.h"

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

std::vector<std::string_view> option_lines_of(const std::string& script) {
  std::vector<std::string_view> lines;
  for (const char* const mark : {"#XCE", "#SBATCH", "#PBS", "#BSUB"}) {
    for (const MarkedLine& marked : find_marks(script, mark)) {
      if (marked.in_head) lines.push_back(marked.rest);
    }
  }
  return lines;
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
                          "kill the job and add --script ",
                          printable(path)));
  }
}

absl::StatusOr<std::string> read_new_script(const std::string& path) {
  absl::StatusOr<std::string> text = read_whole_file(path, XCE_MAX_SCRIPT_BYTES);
  if (!text.ok()) return absl::InvalidArgumentError(text.status().message());
  const std::string notice = convert_script(path, &*text, XCE_MAX_SCRIPT_BYTES);
  if (!notice.empty()) complain(notice);
  RETURN_IF_ERROR(check_script(path, *text, XCE_MAX_SCRIPT_BYTES));
  return text;
}

void warn_of_changed_options(Session& session, JobId job, const std::string& script) {
  const absl::StatusOr<Job> old = read_job(session, job);
  if (!old.ok() || old->spec.body == nullptr || old->spec.body->script.empty() ||
      option_lines_of(script) == option_lines_of(old->spec.body->script)) {
    return;
  }
  complain(absl::StrCat("the script's option lines have changed, but job ",
                        old->array_id != 0 ? old->array_id : job,
                        " keeps its options; to apply them, use 'xce submit'"));
}

}  // namespace xce::cli
