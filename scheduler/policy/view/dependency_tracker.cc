#include "scheduler/policy/view/dependency_tracker.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

namespace xce::sched {
namespace {

bool same(const std::vector<Dependency>& a, const std::vector<Dependency>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const Dependency& x, const Dependency& y) {
                      return x.kind == y.kind && x.job == y.job && x.delay_s == y.delay_s &&
                             x.one_task == y.one_task;
                    });
}

}  // namespace

JobId DependencyTracker::first_task(JobId id) const {
  const auto array = arrays_.find(id);
  return array != arrays_.end() && array->second.own_id ? id + 1 : id;
}

JobFate DependencyTracker::fate_of_task(JobId id) const {
  JobFate fate;
  if (const JobRecord* record = find(id)) {
    fate.known = fate.alive = true;
    fate.array_id = record->array_id;
    fate.started = record->started();
    fate.start_ms = record->start_ms;
  } else if (const EndedJobs::Entry* entry = ended_.find(id)) {
    fate = entry->fate;
  } else {
    fate.unasked = true;
  }
  return fate;
}

// Of the array, if it is the id of one.
JobFate DependencyTracker::fate_of(JobId id) const {
  JobFate fate = fate_of_task(first_task(id));
  auto array = arrays_.find(id);
  // The history may have lost the first task of an array that has not ended.
  if (!fate.known && !fate.unasked && array != arrays_.end() && array->second.alive > 0)
    return fate_of_array(id, array->second);
  if (fate.array_id != id) return fate;
  if (array != arrays_.end() && array->second.whole) return fate_of_array(id, array->second);
  fate.unasked = true;
  return fate;
}

bool DependencyTracker::is_blocked(const JobRecord& record) const {
  if (!record.waits) return false;
  Dependency which;
  JobFate fate;
  return record.waits->verdict() != DependencyVerdict::kMet ||
         correspond(record, record.id, &which, &fate) != DependencyVerdict::kMet;
}

DependencyVerdict DependencyTracker::verdict(const JobRecord& job, Dependency* which,
                                             JobFate* fate) const {
  if (const Dependency* told = job.waits ? job.waits->told() : nullptr) {
    *which = *told;
    *fate = ended_.targets().at(told->job).fate_for(*told);
    return job.waits->verdict();
  }
  return correspond(job, job.id, which, fate);
}

// From now on the record waits for what the job's dependencies say. The lists of dependencies are
// entered once for all records that come of one.
void DependencyTracker::wait_for(JobRecord* record, const Job& job) {
  std::vector<Dependency> dependencies;
  std::vector<JobId> partners;
  if (is_waiting(job.state)) {
    for (const Dependency& d : job.spec.dependencies) {
      if (d.kind == DependencyKind::kAfterCorr)
        partners.push_back(d.job);
      else if (d.kind != DependencyKind::kSingleton)
        dependencies.push_back(d);
    }
  }
  wait_for(record, std::move(dependencies), std::move(partners), job.spec.options->any_dependency);
}

void DependencyTracker::set_history(History history) {
  ended_.set_frozen(true);  // nothing refers to the entries yet
  for (const auto& [id, entry] : history.ended) ended_.put(id, entry.tasks, entry.fate, 0);
  arrays_ = std::move(history.arrays);
  indices_ = std::move(history.indices);
}

void DependencyTracker::wait_for(JobRecord* record, std::vector<Dependency> dependencies,
                                 std::vector<JobId> partners, bool any) {
  if (record->waits && same(record->waits->dependencies(), dependencies) &&
      record->waits->partners() == partners && record->waits->any() == any)
    return;
  wait_no_more(record);
  if (dependencies.empty() && partners.empty()) return;
  dependencies.shrink_to_fit();
  record->waits =
      std::make_shared<Waits>(++last_waits_, std::move(dependencies), std::move(partners), any);
  record->waits->records.insert(record->id);
  ended_.follow(record->waits.get());
  for (const JobId array_id : record->waits->partners()) arrays_[array_id].followed.reset();
  for (uint32_t place = 0; place < record->waits->dependencies().size(); ++place) {
    ++steps_;
    const Dependency& dependency = record->waits->dependencies()[place];
    Target* target = ended_.refer(record->waits.get(), place);
    if (target->waits.size() == 1) {
      target->fate = fate_of(dependency.job);
      target->task_fate = fate_of_task(first_task(dependency.job));
    }
    if (target->fate.unasked) unasked_.insert(dependency.job);
    record->waits->set(place, judge(dependency, target->fate_for(dependency)));
  }
}

void DependencyTracker::wait_no_more(JobRecord* record) {
  if (!record->waits) return;
  record->waits->records.erase(record->id);
  if (record->waits->records.empty()) ended_.unrefer(*record->waits);
  record->waits.reset();
}

void DependencyTracker::put_ended(JobId first, JobId end, const JobFate& fate, Index modify_index) {
  if (fate.array_id != 0) {
    ArrayFate& array = arrays_[fate.array_id];
    if (array.worst == JobState::kCompleted) array.worst = fate.state;
    array.end_ms = std::max(array.end_ms, fate.end_ms);
    sweep_arrays();
  }
  ended_.put(first, static_cast<uint32_t>(end - first), fate, modify_index);
}

void DependencyTracker::put_revived(JobId first, JobId end, JobId array_id) {
  ended_.erase(first, end);
  ask_for_ends_again(array_id);
}

void DependencyTracker::fates_changed(JobId first, JobId end) {
  const auto& targets = ended_.targets();
  for (auto it = targets.lower_bound(first); it != targets.end() && it->first < end; ++it)
    fate_changed(it->first);
  partners_changed(first, end);
}

// Evaluates the dependencies on this job or array again, if the change can matter to them.
void DependencyTracker::fate_changed(JobId id) {
  judge_followers_if_changed(id);
  auto it = ended_.targets().find(id);
  if (it == ended_.targets().end()) return;
  ++steps_;
  Target& target = it->second;
  const JobFate fate = fate_of(id), task_fate = fate_of_task(first_task(id));
  if (fate == target.fate && task_fate == target.task_fate) return;
  target.fate = fate;
  target.task_fate = task_fate;
  if (fate.unasked) unasked_.insert(id);
  for (const auto& [waits, place] : target.waits)
    judge_again(waits, place, target.fate_for(waits->dependencies()[place]));
}

void DependencyTracker::judge_again(Waits* waits, uint32_t place, const JobFate& fate) {
  ++steps_;
  if (!waits->set(place, judge(waits->dependencies()[place], fate))) return;
  const std::vector<JobId> records(waits->records.begin(), waits->records.end());
  for (const JobId id : records) listener_.reconsider(&jobs_.at(id));
}

// When the delays of a job's dependencies are over, all of which are met; or one is, if that does.
int64_t DependencyTracker::due_ms(const JobRecord& record) const {
  if (!record.waits || !record.waits->delayed()) return 0;
  int64_t first_ms = INT64_MAX, last_ms = 0;
  for (const Dependency& d : record.waits->dependencies()) {
    const JobFate& fate = ended_.targets().at(d.job).fate_for(d);
    if (judge(d, fate) != DependencyVerdict::kMet) continue;
    first_ms = std::min(first_ms, sched::due_ms(d, fate));
    last_ms = std::max(last_ms, sched::due_ms(d, fate));
  }
  return record.waits->any() ? first_ms : last_ms;
}

// ---- tasks that wait for those with the same indices in other arrays. As in Slurm, a task that has
// no such partner waits for the success of the whole array.

void DependencyTracker::follow_partners(JobRecord* record) {
  if (!record->waits || record->waits->partners().empty()) return;
  Dependency which;
  JobFate fate;
  record->partners = {correspond(*record, record->id, &which, &fate), fate.known};
  split_by_partners(record->id, record->end());
}

const ArrayIndices* DependencyTracker::indices_of(JobId array_id) const {
  static const auto* const none = new ArrayIndices;
  if (const auto known = indices_.find(array_id); known != indices_.end())
    return known->second.get();
  const auto array = arrays_.find(array_id);
  return array != arrays_.end() && array->second.has_no_indices ? none : nullptr;
}

// Nothing until the indices of both arrays are known.
std::optional<Pairing> DependencyTracker::pairing(const JobRecord& record, JobId task,
                                                  JobId array_id) const {
  if (record.array_id == 0) return Pairing();
  const ArrayIndices *const own = indices_of(record.array_id), *const other = indices_of(array_id);
  if (own == nullptr || other == nullptr) return std::nullopt;
  return own->pair_with(*other, task);
}

std::vector<JobId> DependencyTracker::take_unasked_indices() {
  if (retaking_) return {};
  const absl::btree_set<JobId> arrays = std::exchange(unasked_indices_, {});
  return {arrays.begin(), arrays.end()};
}

void DependencyTracker::put_indices(JobId array_id, ArrayIndices indices) {
  unasked_indices_.erase(array_id);
  arrays_[array_id].has_no_indices = indices.empty();
  if (!indices.empty())
    indices_[array_id] = std::make_shared<const ArrayIndices>(std::move(indices));
  judge_followers(array_id);
  JobId end = array_id;  // of the array's own tasks, which may be followers
  for (auto it = jobs_.lower_bound(array_id); it != jobs_.end() && it->second.array_id == array_id;
       ++it)
    end = it->second.end();
  split_by_partners(array_id, end);
}

// How the partners of one of the record's tasks stand: met, or the one that decides.
DependencyVerdict DependencyTracker::correspond(const JobRecord& record, JobId task,
                                                Dependency* which, JobFate* fate) const {
  DependencyVerdict verdict = DependencyVerdict::kMet;
  if (!record.waits) return verdict;
  for (const JobId array_id : record.waits->partners()) {
    const std::optional<Pairing> paired = pairing(record, task, array_id);
    const bool has_partner = paired && paired->partner != 0;
    const Dependency partner = has_partner ? Dependency{DependencyKind::kAfterCorr, paired->partner}
                                           : Dependency{DependencyKind::kAfterOk, array_id};
    JobFate of = has_partner ? fate_of_task(partner.job) : fate_of(array_id);
    of.unasked = of.unasked || !paired;
    const DependencyVerdict judged = judge(partner, of);
    if (judged == DependencyVerdict::kMet || verdict == DependencyVerdict::kNever) continue;
    if (verdict != DependencyVerdict::kMet && judged != DependencyVerdict::kNever) continue;
    verdict = judged;
    *which = partner;
    *fate = of;
  }
  return verdict;
}

void DependencyTracker::judge_followers(JobId array_id) {
  const auto array = ended_.followers().find(array_id);
  if (array == ended_.followers().end()) return;
  for (const auto& [number, waits] : array->second)
    split_by_partners(*waits->records.begin(), jobs_.at(*waits->records.rbegin()).end());
}

// For the tasks that wait for the array, or the job, as a whole.
void DependencyTracker::judge_followers_if_changed(JobId array_id) {
  if (ended_.followers().count(array_id) == 0) return;
  const JobFate fate = fate_of(array_id);
  if (std::exchange(arrays_[array_id].followed, fate) == fate) return;
  judge_followers(array_id);
}

// Something has happened to these jobs: tasks that wait for them are judged anew.
void DependencyTracker::partners_changed(JobId first, JobId end) {
  const EndedJobs::Followers& followers = ended_.followers();
  for (auto it = followers.lower_bound(first); it != followers.end() && it->first < end; ++it)
    judge_followers_if_changed(it->first);
  auto indices = indices_.upper_bound(first);
  if (indices == indices_.begin()) return;
  --indices;  // arrays do not overlap
  const auto array = followers.find(indices->first);
  if (array == followers.end()) return;
  for (const auto& [number, waits] : array->second) {
    const ArrayIndices* const own = indices_of(jobs_.at(*waits->records.begin()).array_id);
    for (JobId id = first; own != nullptr && id < end;) {
      const Pairing paired = indices->second->pair_with(*own, id);
      const JobId tasks = std::min(paired.tasks, end - id);
      if (paired.partner != 0)
        split_by_partners(paired.partner, paired.partner + (tasks - 1) * paired.stride + 1);
      id += tasks;
    }
  }
}

// Returns the end, at most `end`, of the tasks whose partners in that array stand as that of the
// task `first` does. Notes what must be asked for to judge them.
JobId DependencyTracker::follow_stretch(const JobRecord& record, JobId first, JobId end,
                                        JobId array_id) {
  const std::optional<Pairing> paired = pairing(record, first, array_id);
  if (!paired) {
    for (const JobId id : {record.array_id, array_id})
      if (indices_of(id) == nullptr) unasked_indices_.insert(id);
    return end;
  }
  JobId tasks = std::min(paired->tasks, end - first);
  const JobId id = paired->partner, stride = paired->stride;
  if (id == 0) {
    if (fate_of(array_id).unasked) unasked_.insert(array_id);
    return first + tasks;
  }
  const JobId edge = ended_.next_edge(id, next_edge(jobs_, id, id + tasks * stride));
  tasks = (edge - id + stride - 1) / stride;
  for (JobId i = 0; i < tasks && !knows(id); ++i) unasked_.insert(id + i * stride);
  return first + tasks;
}

// Of these ids, those whose partners stand differently than the rest of their record's become
// records of their own.
void DependencyTracker::split_by_partners(JobId first, JobId end) {
  while (first < end) {
    auto it = place_of(jobs_, first);
    if (it == jobs_.end()) it = jobs_.lower_bound(first);
    if (it == jobs_.end() || it->first >= end) return;
    JobRecord& record = it->second;
    first = std::max(first, record.id);
    JobId next = std::min(end, record.end());
    if (record.waits && !record.waits->partners().empty()) {
      ++steps_;
      for (const JobId array_id : record.waits->partners())
        next = follow_stretch(record, first, next, array_id);
      Dependency which;
      JobFate fate;
      const Partners stand{correspond(record, first, &which, &fate), fate.known};
      if (stand != record.partners) {
        listener_.split_at(first);
        listener_.split_at(next);
        JobRecord& part = jobs_.at(first);
        part.partners = stand;
        listener_.reconsider(&part);
      }
    }
    first = next;
  }
}

std::vector<JobId> DependencyTracker::take_unasked() {
  std::vector<JobId> ids;
  if (retaking_) return ids;
  for (const JobId id : unasked_) {
    auto target = ended_.targets().find(id);
    const auto& followers = ended_.followers();
    const bool waited_for = target != ended_.targets().end()
                                ? target->second.fate.unasked
                                : followers.count(id) != 0 && fate_of(id).unasked;
    const bool followed = followers.upper_bound(id) != followers.begin() && !knows(id);
    if (!waited_for && !followed) continue;
    ids.push_back(id);
    if (waited_for) arrays_[id].asked = true;
  }
  unasked_.clear();
  return ids;
}

void DependencyTracker::count_tasks(const JobRecord& record, int by) {
  if (record.array_id == 0) return;
  ArrayFate& array = arrays_[record.array_id];
  array.alive += by * record.tasks;
  array.start_ms = std::max(array.start_ms, record.start_ms);
  if (!record.started()) array.unstarted += by * record.tasks;
}

// A task is alive that was not: the worst end known may have been its own.
void DependencyTracker::ask_for_ends_again(JobId array_id) {
  auto array = arrays_.find(array_id);
  if (array == arrays_.end() || array->second.worst == JobState::kCompleted) return;
  array->second.worst = JobState::kCompleted;
  array->second.whole = array->second.asked = false;
}

// Forgets arrays that are over and of no interest, now and then.
void DependencyTracker::sweep_arrays() {
  if (arrays_.size() < sweep_at_) return;
  for (auto it = arrays_.begin(); it != arrays_.end();) {
    const bool over = it->second.alive == 0 && ended_.targets().count(it->first) == 0 &&
                      ended_.followers().count(it->first) == 0;
    if (over) indices_.erase(it->first);
    it = over ? arrays_.erase(it) : std::next(it);
  }
  sweep_at_ = std::max<size_t>(2 * arrays_.size(), 4096);
}

void DependencyTracker::set_array_told(JobId array_id) {
  ArrayFate& array = arrays_[array_id];
  array.whole = array.asked;
  if (!array.whole) unasked_.insert(array_id);  // something came in between
  fate_changed(array_id);
}

}  // namespace xce::sched
