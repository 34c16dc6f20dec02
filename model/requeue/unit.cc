#include "model/requeue/unit.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/codes/requeues.h"
#include "model/failures/failures.h"

namespace xce::requeue {
namespace {

constexpr size_t kIdsPerRead = 500;

bool needs_success(const Dependency& dependency) {
  return dependency.kind == DependencyKind::kAfterOk ||
         dependency.kind == DependencyKind::kAfterCorr;
}

}  // namespace

UnitFinder::UnitFinder(const std::vector<Job>& selected, const std::vector<Job>& dependents,
                       ReadJobs read)
    : read_(std::move(read)), ancestry_(read_) {
  std::vector<JobId> ids;
  learn(selected, &ids);
  selected_.insert(ids.begin(), ids.end());
  learn(dependents, &dependents_);
  std::sort(dependents_.begin(), dependents_.end());
}

// The first reading of a task counts.
void UnitFinder::learn(const std::vector<Job>& records, std::vector<JobId>* ids) {
  for (const Job& read : records) {
    const Job* record = nullptr;
    const std::vector<uint32_t> indices = task_indices_of(read);
    for (uint32_t i = 0; i < read.tasks; ++i) {
      ids->push_back(read.id + i);
      if (tasks_.count(read.id + i) != 0) continue;
      if (record == nullptr) record = &records_.emplace(read.id + i, read).first->second;
      tasks_.emplace(read.id + i, Task{record, i < indices.size() ? indices[i] : 0});
    }
    if (read.array_id != 0) first_tasks_.emplace(read.array_id, read.first_task_id());
  }
}

absl::Status UnitFinder::read_inputs(const Job& record) {
  if (!with_inputs_.insert(&record).second) return absl::OkStatus();
  std::vector<JobId> unknown;
  for (const Dependency& dependency : record.spec.dependencies) {
    const auto first = first_tasks_.find(dependency.job);
    const bool is_known = first == first_tasks_.end()
                              ? tasks_.count(dependency.job) != 0
                              : !dependency.one_task || tasks_.count(first->second) != 0;
    if (dependency.job != 0 && !is_known) unknown.push_back(dependency.job);
  }
  std::vector<JobId> ids;
  for (size_t at = 0; at < unknown.size(); at += kIdsPerRead) {
    JobFilter filter;
    filter.ids.assign(unknown.data() + at,
                      unknown.data() + std::min(at + kIdsPerRead, unknown.size()));
    ASSIGN_OR_RETURN(const std::vector<Job> found, read_(filter));
    learn(found, &ids);
  }
  for (const Dependency& dependency : record.spec.dependencies) {
    JobFilter filter;
    filter.array_id = dependency.job;
    if (dependency.one_task || first_tasks_.count(filter.array_id) == 0 ||
        arrays_.count(filter.array_id) != 0) {
      continue;
    }
    ASSIGN_OR_RETURN(const std::vector<Job> found, read_(filter));
    ids.clear();
    learn(found, &ids);
    Array& array = arrays_[filter.array_id];
    for (const JobId id : ids) {
      const Task& task = tasks_.at(id);
      const JobState state = task.record->state;
      array.tasks.emplace(task.index, id);
      array.is_alive = array.is_alive || !is_ended(state);
      if (is_ended(state) && state != JobState::kCompleted) array.unsuccessful.push_back(id);
    }
  }
  return absl::OkStatus();
}

// As the scheduler reads it: a task without a partner waits for the whole array.
UnitFinder::Input UnitFinder::input_of(const Dependency& dependency, const Task& task) const {
  const auto first = first_tasks_.find(dependency.job);
  if (first == first_tasks_.end() || dependency.one_task) {
    const JobId id = first == first_tasks_.end() ? dependency.job : first->second;
    return {tasks_.count(id) != 0 ? id : 0, 0};
  }
  if (dependency.kind == DependencyKind::kAfterCorr && task.record->array_id != 0) {
    const std::map<uint32_t, JobId>& partners = arrays_.at(dependency.job).tasks;
    if (const auto partner = partners.find(task.index); partner != partners.end()) {
      return {partner->second, 0};
    }
  }
  return {0, dependency.job};
}

void UnitFinder::include(JobId id) {
  unit_.insert(id);
  if (const JobId array = tasks_.at(id).record->array_id; array != 0) unit_arrays_.insert(array);
}

bool UnitFinder::may_follow_unit(const Job& record) const {
  return std::any_of(record.spec.dependencies.begin(), record.spec.dependencies.end(),
                     [this](const Dependency& dependency) {
                       return unit_.count(dependency.job) + unit_arrays_.count(dependency.job) != 0;
                     });
}

bool UnitFinder::follows_unit(const Task& task) const {
  const auto& dependencies = task.record->spec.dependencies;
  return std::any_of(dependencies.begin(), dependencies.end(), [&](const Dependency& dependency) {
    const Input input = input_of(dependency, task);
    return unit_.count(input.job) + unit_arrays_.count(input.array) != 0;
  });
}

// One pass is enough, unless a modification has made a job depend on a later one.
absl::Status UnitFinder::add_downstream() {
  for (size_t before = 0; std::exchange(before, unit_.size()) != unit_.size();) {
    for (const JobId id : dependents_) {
      const Task& task = tasks_.at(id);
      const bool is_settled = unit_.count(id) + excluded_.count(id) + waiting_.count(task.record);
      if (is_settled || !may_follow_unit(*task.record)) continue;
      RETURN_IF_ERROR(read_inputs(*task.record));
      if (!follows_unit(task)) continue;
      if (is_waiting(task.record->state)) {
        waiting_.emplace(task.record, id);
      } else {
        include(id);
      }
    }
  }
  return absl::OkStatus();
}

JobId UnitFinder::failure_outside_unit(JobId array) const {
  const auto [known, is_new] = failures_.try_emplace(array, 0);
  if (!is_new) return known->second;
  const std::vector<JobId>& failed = arrays_.at(array).unsuccessful;
  const auto outside =
      std::find_if(failed.begin(), failed.end(), [this](JobId id) { return unit_.count(id) == 0; });
  return known->second = outside == failed.end() ? 0 : *outside;
}

CodedText UnitFinder::obstacle(const Dependency& dependency, JobId id) const {
  const bool needs_failure = dependency.kind == DependencyKind::kAfterNotOk;
  if (!needs_success(dependency) && !needs_failure) return {};
  Input input = input_of(dependency, tasks_.at(id));
  if (input.array != 0) {
    input.job = failure_outside_unit(input.array);
    if ((input.job != 0) == needs_failure) return {};
    if (needs_failure) {
      if (arrays_.at(input.array).is_alive || unit_arrays_.count(input.array) != 0) return {};
      return code::kRequeueInputCompleted(label_of(id), input.array);
    }
  }
  if (input.job == 0) return code::kRequeueInputUnknown(label_of(id), dependency.job);
  const JobState state = tasks_.at(input.job).record->state;
  if (!is_ended(state) || unit_.count(input.job) != 0 ||
      (state == JobState::kCompleted) != needs_failure) {
    return {};
  }
  return needs_failure
             ? code::kRequeueInputCompleted(label_of(id), label_of(input.job))
             : code::kRequeueInputIncomplete(label_of(id), label_of(input.job), name_of(state));
}

bool UnitFinder::leave_out_hopeless() {
  const size_t before = excluded_.size();
  for (const JobId id : std::vector<JobId>(unit_.begin(), unit_.end())) {
    const Job& record = *tasks_.at(id).record;
    if (is_waiting(record.state)) continue;
    CodedText first;
    bool is_one_possible = false;
    for (const Dependency& dependency : record.spec.dependencies) {
      CodedText why = obstacle(dependency, id);
      is_one_possible = is_one_possible || why.empty();
      if (first.empty()) first = std::move(why);
    }
    if (first.empty() || (is_one_possible && record.spec.options->any_dependency)) continue;
    const bool is_needless = first.is(code::kRequeueInputCompleted);
    leave_out(id, is_needless ? Effect::kUnchanged : Effect::kRefused, std::move(first));
  }
  return excluded_.size() != before;
}

// A job that the caller has named is repeated in any case.
absl::StatusOr<bool> UnitFinder::leave_out_replaced(bool by_filter) {
  std::map<JobId, JobId> replacers;
  for (const JobId id : unit_) {
    if (!by_filter && selected_.count(id) != 0) continue;
    ASSIGN_OR_RETURN(const JobId parent, ancestry_.replacer_of(record_of(id), unit_));
    if (parent != 0) replacers.emplace(id, parent);
  }
  for (const auto& [id, parent] : replacers) {
    const std::string label = tasks_.count(parent) != 0 ? label_of(parent) : absl::StrCat(parent);
    leave_out(id, Effect::kUnchanged, code::kRequeueJobReplaced(label_of(id), label));
  }
  return !replacers.empty();
}

void UnitFinder::leave_out(JobId id, Effect effect, CodedText why) {
  const Job& record = *tasks_.at(id).record;
  JobEffect& one = left_out_.emplace_back();
  one.job = id;
  one.tasks = 1;
  one.label = label_of(id);
  one.array_id = record.array_id;
  one.name = record.spec.name;
  one.state = record.state;
  one.effect = effect;
  one.downstream = selected_.count(id) == 0;
  one.message = std::move(why);
  excluded_.insert(id);
  unit_.erase(id);
  failures_.erase(record.array_id);
}

std::string UnitFinder::label_of(JobId id) const {
  const Task& task = tasks_.at(id);
  const JobId array = task.record->array_id;
  return array == 0 ? absl::StrCat(id) : absl::StrCat(array, "[", task.index, "]");
}

void UnitFinder::exclude(const JobEffect& refusal) {
  refusals_.push_back(refusal);
  refusals_.back().downstream = selected_.count(refusal.job) == 0;
}

absl::StatusOr<Unit> UnitFinder::find(bool by_filter) {
  // A refused job submits nothing, so what was left out for its sake can return.
  left_out_ = refusals_;
  excluded_.clear();
  for (const JobEffect& refusal : refusals_) {
    for (uint32_t i = 0; i < refusal.tasks; ++i) excluded_.insert(refusal.job + i);
  }
  for (bool has_shrunk = true; has_shrunk;) {
    unit_.clear();
    unit_arrays_.clear();
    waiting_.clear();
    failures_.clear();
    for (const JobId id : selected_) {
      if (excluded_.count(id) != 0) continue;
      include(id);
      RETURN_IF_ERROR(read_inputs(*tasks_.at(id).record));
    }
    RETURN_IF_ERROR(add_downstream());
    if (leave_out_hopeless()) continue;
    ASSIGN_OR_RETURN(has_shrunk, leave_out_replaced(by_filter));
  }
  Unit unit;
  unit.left_out = left_out_;
  for (const JobId id : unit_) {
    const Job& record = *tasks_.at(id).record;
    const bool only_follows = by_filter && record.state == JobState::kKilled &&
                              record.start_ms == 0 && follows_unit(tasks_.at(id));
    (selected_.count(id) != 0 && !only_follows ? unit.selected : unit.downstream).push_back(id);
    unit.finished += is_ended(record.state) ? 1 : 0;
    unit.without_environment += record.deleted == DeletedPart::kEnvironment ? 1 : 0;
  }
  for (const auto& [record, id] : waiting_) unit.downstream.push_back(id);
  std::sort(unit.downstream.begin(), unit.downstream.end());
  return unit;
}

}  // namespace xce::requeue
