#include "controller/service/writes/dependency_limits.h"

#include <algorithm>
#include <cstddef>
#include <variant>

#include "model/codes/service.h"
#include "model/types/size.h"

namespace xce::service {
namespace {

// Lists up to this length are cheap enough to need no further limits.
constexpr size_t kMaxShortList = 1024;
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

CodedText long_modification_refusal(const state::State& state, const JobControl& control) {
  for (const JobId id : control.ids) {
    const Job* const job = state.job(id);
    // An archived job may be a task of an array whose other tasks still wait.
    if (control.whole_array && (job != nullptr ? job->array_id != 0 : id < state.next_job()))
      return code::kLongDependenciesOnArray(id, kMaxShortList);
    if (job == nullptr) continue;
    JobSpec modified = job->spec;
    modified.dependencies = control.modify.dependencies;
    if (const size_t bytes = encoded_bytes(modified, /*full=*/true); bytes > kMaxModifiedJobBytes)
      return code::kDependenciesTooLarge(id, bytes, kMaxModifiedJobBytes);
  }
  return {};
}

}  // namespace

CodedText dependency_refusal(const state::State& state, const Op& op) {
  const JobSpec* const carried = spec_carried_by(op);
  if (carried == nullptr || carried->dependencies.size() <= kMaxShortList) return {};
  const JobSpec& spec = *carried;
  const auto* const control = std::get_if<JobControl>(&op);
  const auto corresponding = static_cast<size_t>(
      std::count_if(spec.dependencies.begin(), spec.dependencies.end(),
                    [](const Dependency& one) { return one.kind == DependencyKind::kAfterCorr; }));
  if (corresponding > kMaxCorrespondingArrays)
    return code::kTooManyAftercorr(kMaxCorrespondingArrays, corresponding);
  const size_t jobs = control != nullptr ? control->ids.size() : spec.array.size();
  const size_t most_jobs = kMaxListedDependencies / spec.dependencies.size();
  if (jobs > most_jobs)
    return code::kTooManySharedDependencies(most_jobs, spec.dependencies.size());
  return control != nullptr ? long_modification_refusal(state, *control) : CodedText();
}

}  // namespace xce::service
