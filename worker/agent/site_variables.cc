#include "worker/agent/site_variables.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/fit/parts.h"
#include "submission/layout/job_hosts.h"
#include "submission/layout/job_variables.h"
#include "submission/slurm/words.h"
#include "worker/shepherd/slurm_variables.h"
#include "worker/shepherd/start_job.h"

namespace xce::worker {
namespace {

// Linux refuses to start a program with a longer variable, and that failure would drain the host.
constexpr size_t kMaxSiteVariableBytes = (size_t{128} << 10) - 1;

// An empty value leaves the variable unset.
void set_site_variable(const char* name, const std::string& value, std::vector<std::string>* env) {
  const std::string prefix = absl::StrCat(name, "=");
  const auto is_old = [&prefix](const std::string& entry) {
    return absl::StartsWith(entry, prefix);
  };
  env->erase(std::remove_if(env->begin(), env->end(), is_old), env->end());
  if (!value.empty()) env->push_back(prefix + value);
}

// As in Slurm, patterns such as %j are not expanded.
std::string in_work_dir(const JobSpec& spec, const std::string& path) {
  if (path.empty() || path.front() == '/' || spec.work_dir.empty()) return path;
  return absl::StrCat(spec.work_dir, absl::EndsWith(spec.work_dir, "/") ? "" : "/", path);
}

void add_request_for_site(const Job& job, std::vector<std::string>* env) {
  const JobSpec& spec = job.spec;
  const JobOptions& options = spec.options;
  const bool has_files = options.launch != xce::Launch::kHold;  // unlike a job of salloc or srun
  const std::string input = spec.stdin_path.empty() ? "/dev/null" : spec.stdin_path.get();
  const bool names_output =
      has_files && spec.stdout_path.get() != layout::default_output(job.array_id != 0);
  const auto append_license = [](std::string* out, const Gres& license) {
    absl::StrAppend(out, license.name, ":", license.count);
  };
  const std::vector<std::pair<const char*, std::string>> variables = {
      {"SLURM_JOB_COMMENT", spec.comment.get()},
      {"SLURM_JOB_CONSTRAINTS", options.features},
      {"SLURM_JOB_CORE_SPEC_COUNT", "0"},
      {"SLURM_JOB_CORE_SPEC_TYPE", "cores"},
      {"SLURM_JOB_LICENSES", absl::StrJoin(options.licenses, ",", append_license)},
      {"SLURM_JOB_NTASKS", options.tasks == 0 ? "" : absl::StrCat(options.tasks)},
      {"SLURM_JOB_OVERSUBSCRIBE", spec.exclusive ? "NO" : "OK"},
      {"SLURM_JOB_RESTART_COUNT", absl::StrCat(job.starts)},
      {"SLURM_JOB_STDERR", in_work_dir(spec, spec.stderr_path)},
      {"SLURM_JOB_STDIN", has_files ? in_work_dir(spec, input) : ""},
      {"SLURM_JOB_STDOUT", names_output ? in_work_dir(spec, spec.stdout_path) : ""},
      {"SLURM_JOB_WORK_DIR", spec.work_dir}};
  for (const auto& [name, value] : variables) set_site_variable(name, value, env);
  if (job.placed_ms != 0) set_slurm_times(job, job.placed_ms / 1000, env);
}

// As in Slurm, each part of a heterogeneous job is a job of its own to the programs on its hosts.
void add_own_part_for_site(const ShepherdSpec& spec, std::vector<std::string>* env) {
  const auto is_here = [&spec](const Alloc& alloc) { return alloc.host == spec.host; };
  for (const Job& part : fit::views_of_parts(spec.job)) {
    if (std::none_of(part.allocs.begin(), part.allocs.end(), is_here)) continue;
    add_request_for_site(part, env);
    for (const char* name : {"SLURM_HET_JOB_ID", "SLURM_PACK_JOB_ID"})
      set_site_variable(name, absl::StrCat(spec.job.id), env);
    set_site_variable("SLURM_HET_JOB_OFFSET", absl::StrCat(part.id - spec.job.id), env);
  }
}

std::vector<std::string> site_environment(ShepherdSpec spec, const char* context) {
  spec.env.clear();
  spec.job.attempts.clear();  // has the checkpoint's path
  JobOptions options = layout::options_for_site(spec.job.spec.options);
  options.slurm = true;  // sites bring programs that know no other names
  spec.job.spec.options = std::move(options);
  std::vector<std::string> env = job_environment(spec, "", false);
  set_site_variable("SLURM_SCRIPT_CONTEXT", context, &env);
  set_site_variable("SLURM_UID", absl::StrCat(spec.job.spec.uid), &env);
  if (spec.job.spec.step == nullptr) add_request_for_site(spec.job, &env);
  add_own_part_for_site(spec, &env);
  const auto is_too_long = [](const std::string& entry) {
    return entry.size() > kMaxSiteVariableBytes;
  };
  env.erase(std::remove_if(env.begin(), env.end(), is_too_long), env.end());
  return env;
}

// As wait() returns it.
std::string wait_status_text(int32_t exit_code, uint32_t exit_signal) {
  return absl::StrCat(exit_signal != 0 ? int64_t{exit_signal} : int64_t{exit_code} * 256);
}

}  // namespace

std::vector<std::string> prolog_environment(const ShepherdSpec& spec) {
  return site_environment(spec, "prolog_slurmd");
}

std::vector<std::string> epilog_environment(const ShepherdSpec& spec,
                                            const std::optional<SiteResult>& result) {
  std::vector<std::string> env = site_environment(spec, "epilog_slurmd");
  if (!result) return env;
  const int32_t code = result->exit_signal != 0 ? 0 : result->exit_code;
  set_site_variable("SLURM_JOB_END_TIME", absl::StrCat(result->end_ms / 1000), &env);
  set_site_variable("SLURM_JOB_EXIT_CODE", wait_status_text(code, result->exit_signal), &env);
  set_site_variable("SLURM_JOB_EXIT_CODE2", absl::StrCat(code, ":", result->exit_signal), &env);
  if (const std::optional<TaskFailure>& task = result->first_failure) {
    set_site_variable("SLURM_JOB_DERIVED_EC", wait_status_text(task->exit_code, task->exit_signal),
                      &env);
  }
  return env;
}

}  // namespace xce::worker
