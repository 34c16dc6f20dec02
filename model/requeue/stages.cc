#include "model/requeue/stages.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "model/codes/requeues.h"

namespace xce::requeue {
namespace {

// Without "." and "..".
std::string normal_path(const std::string& path) {
  std::vector<absl::string_view> parts;
  for (const absl::string_view part : absl::StrSplit(path, '/', absl::SkipEmpty())) {
    if (part == ".." && !parts.empty()) {
      parts.pop_back();
    } else if (part != ".") {
      parts.push_back(part);
    }
  }
  return absl::StrCat("/", absl::StrJoin(parts, "/"));
}

// The script's file, or else the job's name.
std::string program_of(const JobSpec& spec) {
  const std::string& command = spec.options->command;
  return absl::StartsWith(command, "/") ? normal_path(command) : spec.name;
}

CodedText limit_to_script(const Selection& selection, const std::string& path,
                          const std::vector<Job>& pipeline, JobControl* control,
                          std::set<JobId>* others) {
  std::set<std::string> programs;
  for (const auto& [id, spec] : selection) programs.insert(program_of(*spec));
  if (programs.count(path) == 0) {
    const auto runs_it = [&path](const Job& job) { return program_of(job.spec) == path; };
    if (!programs.empty() && std::any_of(pipeline.begin(), pipeline.end(), runs_it)) {
      return code::kRequeueScriptOfOtherStage(path, *programs.begin());
    }
    if (programs.size() <= 1) return {};
    return code::kRequeueSeveralScripts(*programs.begin(), *programs.rbegin());
  }
  control->ids.clear();
  for (const auto& [id, spec] : selection) {
    const bool is_of_stage = program_of(*spec) == path;
    (is_of_stage ? control->ids : control->downstream).push_back(id);
    if (!is_of_stage) others->insert(id);
  }
  std::sort(control->downstream.begin(), control->downstream.end());
  return {};
}

}  // namespace

CodedText limit_to_stage(const Selection& selection, const std::string& script_path,
                         const std::vector<Job>& pipeline, JobControl* control,
                         std::set<JobId>* others) {
  if (!control->script.empty()) {
    CodedText why = limit_to_script(selection, normal_path(script_path), pipeline, control, others);
    if (!why.empty()) return why;
  }
  if (!control->replaces_args) return {};
  for (const JobId id : control->ids) {
    const JobSpec &first = *selection.at(control->ids[0]), &spec = *selection.at(id);
    if (spec.name != first.name || program_of(spec) != program_of(first)) {
      return code::kRequeueSeveralStages(control->ids[0], id);
    }
  }
  return {};
}

}  // namespace xce::requeue
