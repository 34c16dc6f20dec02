#include "scheduler/policy/view/dependencies.h"

#include <iterator>
#include <utility>

#include "model/codes/scheduler.h"

namespace xce::sched {

DependencyVerdict judge(const Dependency& dependency, const JobFate& fate) {
  if (fate.unasked) return DependencyVerdict::kUnasked;
  const bool ended = fate.known && !fate.alive;
  switch (dependency.kind) {
    case DependencyKind::kAfter:
      return fate.started || !fate.alive ? DependencyVerdict::kMet : DependencyVerdict::kWaits;
    case DependencyKind::kAfterCorr:
    case DependencyKind::kAfterOk:
      if (fate.alive) return DependencyVerdict::kWaits;
      return ended && fate.state == JobState::kCompleted ? DependencyVerdict::kMet
                                                         : DependencyVerdict::kNever;
    case DependencyKind::kAfterNotOk:
      if (fate.alive) return DependencyVerdict::kWaits;
      return ended && fate.state != JobState::kCompleted ? DependencyVerdict::kMet
                                                         : DependencyVerdict::kNever;
    case DependencyKind::kAfterAny:  // a job that is no longer known has ended too
    case DependencyKind::kSingleton:
      return fate.alive ? DependencyVerdict::kWaits : DependencyVerdict::kMet;
  }
  return DependencyVerdict::kNever;
}

int64_t due_ms(const Dependency& dependency, const JobFate& fate) {
  if (dependency.delay_s == 0) return 0;
  const bool by_start = dependency.kind == DependencyKind::kAfter && fate.start_ms != 0;
  return (by_start ? fate.start_ms : fate.end_ms) + int64_t{dependency.delay_s} * 1000;
}

JobFate fate_of_array(JobId id, const ArrayFate& array) {
  JobFate fate;
  fate.known = true;
  fate.array_id = id;
  fate.alive = array.alive > 0;
  fate.started = array.unstarted == 0;
  fate.state = fate.alive ? JobState::kPending : array.worst;
  fate.start_ms = array.start_ms;
  fate.end_ms = array.end_ms;
  return fate;
}

CodedText dependency_words(const Dependency& dependency, DependencyVerdict verdict,
                           const JobFate& fate) {
  const bool array = fate.array_id != 0 && fate.array_id == dependency.job &&
                     !dependency.one_task && dependency.kind != DependencyKind::kAfterCorr;
  const char* const kind = array ? "array" : "job";
  const JobId id = dependency.job;
  if (verdict == DependencyVerdict::kUnasked) return code::kWaitingForDependency(kind, id);
  if (verdict == DependencyVerdict::kNever) {
    if (!fate.known) return code::kDependencyJobUnknown(kind, id);
    switch (fate.state) {
      case JobState::kCompleted: return code::kDependencyJobCompleted(kind, id);
      case JobState::kFailed:
        return array ? code::kDependencyTaskFailed(id) : code::kDependencyJobFailed(id);
      case JobState::kKilled:
        return array ? code::kDependencyTaskKilled(id) : code::kDependencyJobKilled(id);
      case JobState::kTimeout:
        return array ? code::kDependencyTaskTimedOut(id) : code::kDependencyJobTimedOut(id);
      default: return array ? code::kDependencyTaskLost(id) : code::kDependencyJobLost(id);
    }
  }
  switch (dependency.kind) {
    case DependencyKind::kAfter: return code::kWaitingForJobStart(kind, id);
    case DependencyKind::kAfterCorr:
    case DependencyKind::kAfterOk: return code::kWaitingForJobSuccess(kind, id);
    case DependencyKind::kAfterNotOk: return code::kWaitingForJobFailure(kind, id);
    case DependencyKind::kAfterAny: return code::kWaitingForJobEnd(kind, id);
    case DependencyKind::kSingleton: return code::kWaitingForSingleton(id);
  }
  return {};
}

Waits::Waits(uint64_t number, std::vector<Dependency> dependencies, std::vector<JobId> partners,
             bool any)
    : number_(number),
      dependencies_(std::move(dependencies)),
      partners_(std::move(partners)),
      any_(any),
      verdicts_(dependencies_.size(), DependencyVerdict::kMet) {
  for (const Dependency& d : dependencies_) delayed_ = delayed_ || d.delay_s != 0;
}

bool Waits::set(uint32_t place, DependencyVerdict verdict) {
  if (verdicts_[place] == verdict) return false;
  const uint32_t told_before = told_place();
  verdicts_[place] = verdict;
  unmet_.erase(place);
  never_.erase(place);
  if (verdict == DependencyVerdict::kNever)
    never_.insert(place);
  else if (verdict != DependencyVerdict::kMet)
    unmet_.insert(place);
  if (!is_long() || !never_.contains(told_never_))
    told_never_ = never_.empty() ? kNone : *never_.begin();
  return told_before == place || told_place() != told_before;
}

uint32_t Waits::told_place() const {
  if (any_) {
    if (unmet_.size() + never_.size() < dependencies_.size()) return kNone;
    if (!unmet_.empty()) return *unmet_.begin();
  }
  return !never_.empty() ? told_never_ : !unmet_.empty() ? *unmet_.begin() : kNone;
}

const Dependency* Waits::told() const {
  const uint32_t place = told_place();
  return place == kNone ? nullptr : &dependencies_[place];
}

DependencyVerdict Waits::verdict() const {
  const uint32_t place = told_place();
  return place == kNone ? DependencyVerdict::kMet : verdicts_[place];
}

void EndedJobs::split_at(JobId id) {
  auto it = place_of(entries_, id);
  if (it == entries_.end() || it->first == id) return;
  Entry rest = it->second;
  rest.tasks -= static_cast<uint32_t>(id - it->first);
  it->second.tasks -= rest.tasks;
  if (rest.in_ring) ring_.push_back(id);
  entries_.emplace_hint(std::next(it), id, rest);
}

void EndedJobs::erase(JobId first, JobId end) {
  split_at(first);
  split_at(end);
  entries_.erase(entries_.lower_bound(first), entries_.lower_bound(end));
}

void EndedJobs::put(JobId first, uint32_t tasks, const JobFate& fate, Index modify_index) {
  auto same = entries_.find(first);
  if (same == entries_.end() || same->second.tasks != tasks) {
    erase(first, first + tasks);
    same = entries_.emplace(first, Entry{}).first;
  }
  Entry& entry = same->second;
  entry.tasks = tasks;
  entry.fate = fate;
  entry.modify_index = modify_index;
  if (entry.in_ring) return;
  entry.in_ring = true;
  ring_.push_back(first);
  trim();
}

const EndedJobs::Entry* EndedJobs::find(JobId id) const {
  auto it = place_of(entries_, id);
  return it == entries_.end() ? nullptr : &it->second;
}

void EndedJobs::set_frozen(bool frozen) {
  frozen_ = frozen;
  trim();
}

void EndedJobs::trim() {
  while (!frozen_ && ring_.size() > kRing) {
    const JobId id = ring_.front();
    ring_.pop_front();
    auto it = entries_.find(id);
    if (it == entries_.end()) continue;
    it->second.in_ring = false;
    auto target = targets_.lower_bound(id);
    const bool begins_awaited_array = it->second.fate.array_id == id - 1 && targets_.count(id - 1);
    const bool referred = (target != targets_.end() && target->first - id < it->second.tasks) ||
                          begins_awaited_array ||
                          followers_.count(id) + followers_.count(it->second.fate.array_id) > 0;
    if (!referred) entries_.erase(it);
  }
}

Target* EndedJobs::refer(Waits* waits, uint32_t place) {
  Target& target = targets_[waits->dependencies()[place].job];
  target.waits.insert({waits, place});
  return &target;
}

void EndedJobs::unrefer(Waits& waits) {
  for (uint32_t place = 0; place < waits.dependencies().size(); ++place) {
    const JobId id = waits.dependencies()[place].job;
    auto it = targets_.find(id);
    if (it == targets_.end()) continue;
    it->second.waits.erase(WaitsPlace{&waits, place});
    if (!it->second.waits.empty()) continue;
    targets_.erase(it);
    // Kept a little longer: somebody else may soon wait for it, too.
    let_go(place_of(entries_, id));
    if (const auto first = entries_.find(id + 1);
        first != entries_.end() && first->second.fate.array_id == id)
      let_go(first);
  }
  for (const JobId array_id : waits.partners()) {
    auto array = followers_.find(array_id);
    if (array == followers_.end()) continue;
    array->second.erase(waits.number());
    if (!array->second.empty()) continue;
    followers_.erase(array);
    auto entry = entries_.lower_bound(array_id);
    do let_go(entry);
    while (entry != entries_.end() && ++entry != entries_.end() &&
           (entry->second.fate.array_id == array_id || !entry->second.fate.known));
  }
}

void EndedJobs::let_go(Entries::iterator entry) {
  if (entry == entries_.end() || std::exchange(entry->second.in_ring, true)) return;
  ring_.push_back(entry->first);
}

void EndedJobs::follow(Waits* waits) {
  for (const JobId array_id : waits->partners())
    followers_[array_id].emplace(waits->number(), waits);
}

}  // namespace xce::sched
