#include "controller/service/dependency_limits.h"

#include <algorithm>
#include <variant>

#include "absl/strings/str_cat.h"
#include "libxce/model/size.h"

namespace xce::service {
namespace {

// Jobs times dependencies, in one request. Every event of every job carries the whole list.
constexpr size_t kMaxListedDependencies = 10'000'000;
// The scheduler evaluates all of these again whenever one of them changes.
constexpr size_t kMaxCorrespondingArrays = 1024;
// Leaves room in a frame for the job's hosts and attempts.
constexpr size_t kMaxModifiedJobBytes = size_t{3} << 20;

const JobSpec* spec_carried_by(const Op& op) {
  const auto* const control = std::get_if<JobControl>(&op);
  return control != nullptr ? &control->modify : std::get_if<JobSpec>(&op);
}

std::string long_modification_refusal(const state::State& state, const JobControl& control) {
  for (const JobId id : control.ids) {
    const Job* const job = state.job(id);
    // An archived job may be a task of an array whose other tasks still wait.
    if (control.whole_array && (job != nullptr ? job->array_id != 0 : id < state.next_job()))
      return absl::StrCat("cannot give job ", id, " more than ", kMaxDependencies04,
                          " dependencies: it is an array, or it has ended");
    if (job == nullptr) continue;
    JobSpec modified = job->spec;
    modified.dependencies = control.modify.dependencies;
    if (const size_t bytes = encoded_bytes(modified, /*full=*/true); bytes > kMaxModifiedJobBytes)
      return absl::StrCat("job ", id, " would be too large with these dependencies (", bytes,
                          " bytes, limit ", kMaxModifiedJobBytes, "); list fewer jobs");
  }
  return "";
}

}  // namespace

bool has_long_dependencies(const Op& op) {
  const JobSpec* const spec = spec_carried_by(op);
  return spec != nullptr && spec->dependencies.size() > kMaxDependencies04;
}

std::string dependency_refusal(const state::State& state, const Op& op) {
  if (!has_long_dependencies(op)) return "";
  const JobSpec& spec = *spec_carried_by(op);
  const auto* const control = std::get_if<JobControl>(&op);
  const auto corresponding = static_cast<size_t>(
      std::count_if(spec.dependencies.begin(), spec.dependencies.end(),
                    [](const Dependency& one) { return one.kind == DependencyKind::kAfterCorr; }));
  if (corresponding > kMaxCorrespondingArrays)
    return absl::StrCat("a job can have at most ", kMaxCorrespondingArrays,
                        " aftercorr dependencies, but this one has ", corresponding);
  const size_t jobs = control != nullptr ? control->ids.size() : spec.array.size();
  const size_t most_jobs = kMaxListedDependencies / spec.dependencies.size();
  if (jobs > most_jobs)
    return absl::StrCat("at most ", most_jobs, " jobs or array tasks can share a list of ",
                        spec.dependencies.size(),
                        " dependencies; give the list to one job, and let the others wait for it");
  return control != nullptr ? long_modification_refusal(state, *control) : "";
}

}  // namespace xce::service
