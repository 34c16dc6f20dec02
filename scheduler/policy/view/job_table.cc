#include "scheduler/policy/view/job_table.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <set>
#include <utility>

#include "common/base/check.h"
#include "scheduler/policy/hosts/host_profile.h"

namespace xce::sched {
namespace {

// A job that ended while the clock was ahead has an end in the future. A delay after it then counts
// from the submission of the waiting job.
int64_t plausible_due_ms(const JobRecord& record, int64_t due_ms, int64_t now_ms) {
  constexpr int64_t kClockSlackMs = 120'000;
  if (due_ms <= now_ms + kClockSlackMs) return due_ms;
  int64_t delay_ms = 0;
  for (const Dependency& dependency : record.waits->dependencies())
    delay_ms = std::max(delay_ms, int64_t{dependency.delay_s} * 1000);
  return due_ms - delay_ms > now_ms + kClockSlackMs ? record.submit_ms + delay_ms : due_ms;
}

}  // namespace

// Calls `replace` for the ids from `first` on of which nothing newer is known, in stretches as long
// as possible. A task that holds hosts is a stretch of its own: its record keeps what was decided
// here.
void JobTable::each_older(JobId first, JobId end,
                          const std::function<bool(JobRecord*)>& newer_record,
                          const std::function<bool(const EndedJobs::Entry&)>& newer_end,
                          const std::function<void(JobId, JobId)>& replace) {
  JobId from = first;
  for (JobId at = first; at < end;) {
    const JobId next = tracker_.ended().next_edge(at, next_edge(jobs_, at, end));
    auto record = place_of(jobs_, at);
    const EndedJobs::Entry* entry = record == jobs_.end() ? tracker_.ended().find(at) : nullptr;
    const bool newer = record != jobs_.end() ? newer_record(&record->second)
                                             : entry != nullptr && newer_end(*entry);
    const bool alone = record != jobs_.end() && record->second.place == Place::kHolding;
    if (newer || alone) {
      if (from < at) replace(from, at);
      if (!newer) replace(at, next);
      from = next;
    }
    at = next;
  }
  if (from < end) replace(from, end);
}

void JobTable::put_job(const Job& job) {
  const JobId end = job.id + std::max<uint32_t>(job.tasks, 1);
  last_id_ = std::max(last_id_, end - 1);
  if (job.own_array_id) tracker_.note_own_id(job.array_id);
  if (!is_ended(job.state)) {
    each_older(
        job.id, end,
        [&](JobRecord* known) {
          if (job.modify_index >= known->modify_index) return false;
          known->seen = seen_;
          return true;
        },
        [&](const EndedJobs::Entry& known) { return job.modify_index <= known.modify_index; },
        [&](JobId from, JobId until) { put_alive(job, from, until); });
    return;
  }
  JobFate fate;
  fate.known = true;
  fate.started = job.starts > 0;
  fate.state = job.state;
  fate.array_id = job.array_id;
  fate.start_ms = job.start_ms;
  fate.end_ms = job.end_ms;
  each_older(
      job.id, end, [&](JobRecord* known) { return job.modify_index < known->modify_index; },
      [&](const EndedJobs::Entry& known) {
        return known.fate.known && job.modify_index < known.modify_index;
      },
      [&](JobId from, JobId until) {
        auto it = place_of(jobs_, from);
        if (it != jobs_.end() && job.end_ms > 0) usage_.uncharge(&it->second, job.end_ms);
        if (it != jobs_.end() && job.start_ms > 0 && job.end_ms > job.start_ms && !job.spec.step)
          usage_.note_run(it->second.key, job.end_ms - job.start_ms);
        put_ended(from, until, fate, job.modify_index);
      });
}

void JobTable::remove_jobs(JobId first, uint32_t tasks, Index revision) {
  each_older(
      first, first + std::max<uint32_t>(tasks, 1),
      [&](JobRecord* known) { return revision < known->modify_index; },
      // Its fate is known: that it left the books changes nothing.
      [](const EndedJobs::Entry& known) { return known.fate.known; },
      [&](JobId from, JobId until) { put_ended(from, until, JobFate{}, revision); });
}

void JobTable::set_unknown(JobId id) {
  const JobId job = tracker_.first_task(id);
  if (!tracker_.knows(job)) put_ended(job, job + 1, JobFate{}, 0);
  if (job != id) tracker_.fate_changed(id);
}

// Makes one record of the ids from `first` on, which replaces what was known of them.
void JobTable::put_alive(const Job& job, JobId first, JobId end) {
  split_at(first);
  split_at(end);
  uint32_t alive = 0, started = 0;  // tasks that were
  const bool fresh = jobs_.count(first) == 0;
  for (auto old = jobs_.lower_bound(first); old != jobs_.end() && old->first < end;) {
    alive += old->second.tasks;
    if (old->second.started()) started += old->second.tasks;
    old = old->first == first ? std::next(old) : forget(old);
  }
  JobRecord& record = jobs_[first];
  const uint64_t old_name_key = record.name_key;
  if (!fresh) {
    tracker_.count_tasks(record, -1);
    unplace(&record);
    singletons_.remove(record);
  }
  record.id = first;
  record.tasks = static_cast<uint32_t>(end - first);
  record.seen = seen_;
  reader_.fill(&record, job, now_ms_);
  if (fresh && !record.step) {
    hosts_.learn(record.key.need, job.spec.options->features);
    for (size_t i = 0; i < record.key.parts(); ++i)
      hosts_.learn(record.key.terms->parts[i].need, record.key.terms->parts[i].features);
  }
  expedited_.erase(first);
  if (auto expedited = expedited_of(job)) expedited_.emplace(first, *std::move(expedited));
  singletons_.add(record);
  tracker_.count_tasks(record, 1);
  tracker_.wait_for(&record, job);
  place(&record);
  usage_.update_charge(&record, job, now_ms_);
  tracker_.follow_partners(&record);
  // Requeued after their end, or not known before.
  if (alive < end - first) tracker_.put_revived(first, end, job.array_id);
  if (alive < end - first || started != (record.started() ? alive : 0))
    tracker_.fates_changed(first, end);
  tracker_.fate_changed(job.array_id);
  if (!fresh && old_name_key != record.name_key) reconsider_singletons(old_name_key);
  reconsider_singletons(record.name_key);
}

void JobTable::put_ended(JobId first, JobId end, const JobFate& fate, Index modify_index) {
  split_at(first);
  split_at(end);
  tracker_.put_ended(first, end, fate, modify_index);
  std::set<uint64_t> names;
  for (auto it = jobs_.lower_bound(first); it != jobs_.end() && it->first < end;) {
    names.insert(it->second.name_key);
    it = forget(it);
  }
  for (const uint64_t name_key : names) reconsider_singletons(name_key);
  tracker_.fates_changed(first, end);
  tracker_.fate_changed(fate.array_id);
}

// A record that reaches over this id becomes two, of which the second begins with it.
void JobTable::split_at(JobId id) {
  auto it = place_of(jobs_, id);
  if (it == jobs_.end() || it->first == id) return;
  JobRecord& record = it->second;
  JobRecord& rest = jobs_.emplace_hint(std::next(it), id, record)->second;
  rest.id = id;
  rest.tasks = static_cast<uint32_t>(record.end() - id);
  rest.place = Place::kNowhere;
  rest.counted_limit_s = 0;
  record.tasks -= rest.tasks;
  singletons_.add(rest);
  if (rest.waits) rest.waits->records.insert(id);
  place(&rest);
  reconsider(&record);
}

// Returns the record after it. What others make of it is the caller's to see to.
JobRecords::iterator JobTable::forget(JobRecords::iterator it) {
  JobRecord& record = it->second;
  usage_.uncharge(&record, now_ms_);
  tracker_.count_tasks(record, -1);
  unplace(&record);
  tracker_.wait_no_more(&record);
  singletons_.remove(record);
  expedited_.erase(record.id);
  return jobs_.erase(it);
}

void JobTable::begin_retake() {
  ++seen_;
  tracker_.set_retaking(true);
}

void JobTable::end_retake() {
  std::set<uint64_t> names;
  for (auto it = jobs_.begin(); it != jobs_.end();) {
    if (it->second.seen == seen_) {
      ++it;
      continue;
    }
    const JobId first = it->second.id, end = it->second.end(), array_id = it->second.array_id;
    names.insert(it->second.name_key);
    it = forget(it);
    tracker_.lose_tasks(array_id);
    tracker_.fates_changed(first, end);  // what became of them is asked for
    tracker_.fate_changed(array_id);
  }
  for (const uint64_t name_key : names) reconsider_singletons(name_key);
  tracker_.set_retaking(false);
}

// ---- copies

void JobTable::adopt(std::deque<JobRecord> records, std::map<JobId, Expedited> expedited,
                     JobId last_id) {
  reader_.follow_other_reader();
  last_id_ = last_id;
  std::vector<std::pair<JobRecord*, std::shared_ptr<const Waits>>> adopted;
  adopted.reserve(records.size());
  for (; !records.empty(); records.pop_front()) {  // the table reuses their memory
    JobRecord& from = records.front();
    JobRecord& record = jobs_.emplace_hint(jobs_.end(), from.id, std::move(from))->second;
    record.place = Place::kNowhere;
    record.counted_limit_s = 0;
    singletons_.add(record);
    if (auto node = expedited.extract(record.id)) expedited_.insert(std::move(node));
    adopted.emplace_back(&record, std::move(record.waits));
  }
  for (const auto& [record, waits] : adopted) {
    if (waits) tracker_.wait_for(record, waits->dependencies(), waits->partners(), waits->any());
    place(record);
  }
  followed_changes_ = hosts_.changes();
}

void JobTable::rewrite(JobId id, const std::function<void(JobRecord*)>& edit) {
  split_at(id);
  split_at(id + 1);
  JobRecord& record = jobs_.at(id);
  const bool had_started = record.started();
  tracker_.count_tasks(record, -1);
  unplace(&record);
  edit(&record);
  if (!is_waiting(record.state)) {
    tracker_.wait_no_more(&record);
    expedited_.erase(id);
  }
  tracker_.count_tasks(record, 1);
  place(&record);
  if (record.place != Place::kHolding) usage_.uncharge(&record, now_ms_);
  if (had_started != record.started()) tracker_.fates_changed(id, id + 1);
  tracker_.fate_changed(record.array_id);
  reconsider_singletons(record.name_key);
}

void JobTable::hold_back(JobId id) {
  JobRecord& record = jobs_.at(id);
  unplace(&record);
  record.state = JobState::kHeld;
  place(&record);
}

void JobTable::end(JobId id, JobState state) {
  const JobRecord& record = jobs_.at(id);
  if (record.start_ms != 0 && now_ms_ > record.start_ms && !record.step)
    usage_.note_run(record.key, now_ms_ - record.start_ms);
  const JobFate fate{true, false, true, false, state, record.array_id, record.start_ms, now_ms_};
  put_ended(id, id + 1, fate, record.modify_index);
}

void JobTable::follow_hosts() {
  if (in_trial_ || std::exchange(followed_changes_, hosts_.changes()) == hosts_.changes()) return;
  for (const JobId id : std::vector<JobId>(host_dependent_.begin(), host_dependent_.end())) {
    JobRecord& record = jobs_.at(id);
    if (!usage_.is_outdated(record)) continue;
    unplace(&record);
    place(&record);
    if (record.charged_units != 0) usage_.charge(&record, now_ms_);
  }
}

// ---- decisions of this scheduler

uint32_t JobTable::start_locally(JobId id, std::vector<Alloc> allocs, int64_t now_ms, NameId queue,
                                 uint32_t time_limit_s) {
  if (in_trial_) before_trial_starts_.push_back(jobs_.at(id));
  split_at(id + 1);
  JobRecord& record = jobs_.at(id);
  // Starting a job that holds hosts would run it twice.
  XCE_CHECK(record.place != Place::kHolding && record.tasks == 1);
  unplace(&record);
  const uint32_t attempt = record.attempt + 1;
  Dispatch dispatch{id, attempt, std::move(allocs), record.version + 1, rules_.index()};
  dispatch.time_limit_s = time_limit_s;
  record.each_key([&](const ClassKey& key) {
    if (!key.other_queue || key.queue != queue) return;
    record.key = key;
    dispatch.queue = names_.name(queue);
  });
  record.planned = std::make_shared<Dispatch>(std::move(dispatch));
  record.placed_ms = record.start_ms = now_ms;
  place(&record);
  usage_.charge(&record, now_ms);
  return attempt;
}

void JobTable::roll_back(JobId id, uint32_t attempt, int64_t retry_ms) {
  auto it = jobs_.find(id);
  if (it == jobs_.end() || !it->second.planned || it->second.planned->attempt != attempt) return;
  JobRecord& record = it->second;
  unplace(&record);
  usage_.uncharge(&record, record.charged_from_ms);  // it never ran
  record.planned.reset();
  if (record.queue_keys) record.key = record.queue_keys->front();
  record.start_ms = 0;
  record.retry_ms = retry_ms;
  if (retry_ms != 0) ++record.refusals;
  place(&record);
  reconsider_singletons(record.name_key);
}

// Also reverses split_at(). The later starts have been undone, so the rest is one record again.
void JobTable::undo_trial_start() {
  JobRecord& before = before_trial_starts_.back();
  JobRecord& record = jobs_.at(before.id);
  unplace(&record);
  usage_.uncharge(&record, record.charged_from_ms);
  if (before.tasks > 1) {
    JobRecord& rest = jobs_.at(before.id + 1);
    unplace(&rest);
    singletons_.remove(rest);
    if (rest.waits) rest.waits->records.erase(rest.id);
    jobs_.erase(before.id + 1);
  }
  record = std::move(before);
  record.counted_limit_s = 0;
  before_trial_starts_.pop_back();
  place(&record);
}

void JobTable::evict_locally(JobId id, int64_t ends_ms) {
  auto it = jobs_.find(id);
  if (it == jobs_.end() || it->second.place != Place::kHolding) return;
  JobRecord& record = it->second;
  unplace(&record);
  record.evicted = record.attempt;
  record.evicted_ends_ms = ends_ms;
  record.preempted_ms = now_ms_;
  evictions_.emplace(ends_ms, id);
  place(&record);
}

void JobTable::undo_eviction(JobId id, uint32_t attempt) {
  auto it = jobs_.find(id);
  if (it == jobs_.end() || it->second.evicted != attempt) return;
  unplace(&it->second);
  it->second.evicted = 0;
  if (!it->second.stopping) it->second.preempted_ms = 0;
  place(&it->second);
}

// The controllers ignore an eviction that they do not allow, so its refusal shows only in the job's
// record. The job is then spared for a while, so that other victims are tried.
void JobTable::expire_evictions(int64_t now_ms) {
  constexpr int64_t kSparedMs = 120'000;
  while (!evictions_.empty() && evictions_.begin()->first <= now_ms) {
    const auto [due_ms, id] = evictions_.extract(evictions_.begin()).value();
    const auto it = jobs_.find(id);
    if (it == jobs_.end()) continue;
    JobRecord& record = it->second;
    if (record.place != Place::kHolding || !is_evicted(record) || record.stopping ||
        record.evicted_ends_ms != due_ms)
      continue;
    undo_eviction(id, record.attempt);
    record.spared_until_ms = now_ms + kSparedMs;
  }
}

void JobTable::set_now(int64_t now_ms) {
  now_ms_ = now_ms;
  waiting_.erase_empty_classes();
  if (!in_trial_) usage_.reprice(&jobs_, now_ms);
}

void JobTable::release_parked(int64_t now_ms) {
  expire_evictions(now_ms);
  while (!waiting_.parked().empty() && waiting_.parked().begin()->first <= now_ms) {
    JobRecord& record = jobs_.at(waiting_.parked().begin()->second);
    unplace(&record);
    record.retry_ms = 0;
    place(&record);
  }
}

void JobTable::set_reason(JobId id, Why why, uint64_t hash, int64_t now_ms) {
  auto it = jobs_.find(id);
  if (it == jobs_.end()) return;
  it->second.why = why;
  it->second.reason_hash = hash;
  it->second.reason_ms = now_ms;
  waiting_.set_explained(id);
}

void JobTable::forget_reason(JobId id) {
  auto it = jobs_.find(id);
  if (it == jobs_.end()) return;
  it->second.reason_hash = 0;
  it->second.reason_ms = 0;
  waiting_.explain_again(it->second);
}

// ---- places

int64_t JobTable::latest_end_ms(const JobRecord& record) const {
  const uint32_t lowered_s = record.planned ? record.planned->time_limit_s : 0;
  const int64_t limit_s = lowered_s != 0 ? lowered_s : rules_.time_limit_s(record.key);
  int64_t stop_ms = limit_s > 0 && record.start_ms > 0 && !record.paused
                        ? record.start_ms + (limit_s + record.suspended_s) * 1000
                        : kNever;
  if (is_evicted(record) || record.preempted)
    stop_ms = std::min(stop_ms, record.preempted_ms + rules_.notice_ms(record.key));
  else if (record.stopping)
    stop_ms = std::min(stop_ms, record.preempted_ms);
  return stop_ms == kNever ? 0 : stop_ms + int64_t{record.key.grace_s} * 1000;
}

void JobTable::hold(const JobRecord& record) {
  const int64_t ends_ms = latest_end_ms(record);
  const Need& need = record.key.need;
  const std::vector<uint32_t>& lent = record.lent_cpus.get();
  size_t place = 0;
  for (Alloc alloc : record.held()) {
    if (place < lent.size()) alloc.cpus -= std::min(alloc.cpus, lent[place++]);
    hosts_.hold(record.id, Hold{std::move(alloc), ends_ms, need.exclusive, need.owner,
                                record.key.racks.exclusive, false, &record});
  }
  hold_licenses(record);
}

void JobTable::hold_licenses(const JobRecord& record) {
  if (const Need* const licenses = record.key.licenses()) {
    hosts_.hold(record.id, Hold{Alloc{"", 0, 0, licenses->gres}, latest_end_ms(record)});
  }
}

void JobTable::set_counted(const JobRecord& record, bool is_counted) {
  usage_.count(record, is_counted ? 1 : -1);
  if (is_counted) {
    hold_licenses(record);
  } else if (record.key.licenses() != nullptr) {
    hosts_.release("", record.id);
  }
}

void JobTable::count_limit(JobRecord* record) {
  const uint32_t limit_s = rules_.time_limit_s(record->key);
  record->counted_limit_s = limit_s == 0 ? UINT32_MAX : limit_s;
  ++limits_s_[record->counted_limit_s];
}

void JobTable::place(JobRecord* record) {
  ++steps_;
  // A record is placed once, or its time limit is counted twice.
  XCE_CHECK(record->counted_limit_s == 0);
  if (record->step || !is_waiting(record->state) || record->planned) {  // steps need no scheduler
    record->place = Place::kHolding;
    if (record->step) return;
    singletons_.enter(*record);
    hold(*record);
    count_limit(record);
    if (usage_.measure(record)) host_dependent_.insert(record->id);
    usage_.count(*record, 1);
    if (is_leaving(*record)) ++leaving_;
    return;
  }
  if (record->state == JobState::kHeld) {
    record->place = Place::kHeld;
  } else if (singletons_.first_of_name(*record) != 0 || tracker_.is_blocked(*record)) {
    record->place = Place::kBlocked;
  } else {
    const int64_t due = plausible_due_ms(*record, tracker_.due_ms(*record), now_ms_);
    if (due > now_ms_) record->retry_ms = std::max(record->retry_ms, due);
    record->place = record->retry_ms != 0 ? Place::kParked : Place::kReady;
  }
  if (record->place == Place::kReady) count_limit(record);
  singletons_.enter(*record);
  waiting_.enter(*record);
}

void JobTable::unplace(JobRecord* record) {
  const uint32_t limit_s = std::exchange(record->counted_limit_s, 0);
  // Planning takes its horizon from these counts.
  XCE_CHECK(limit_s == 0 || limits_s_.count(limit_s) != 0);
  if (limit_s != 0 && --limits_s_[limit_s] == 0) limits_s_.erase(limit_s);
  if (record->place != Place::kNowhere && !record->step) {
    singletons_.leave(*record);
    if (record->place == Place::kHolding) {
      for (const Alloc& alloc : record->held()) hosts_.release(alloc.host, record->id);
      if (record->key.licenses() != nullptr) hosts_.release("", record->id);
      usage_.count(*record, -1);
      host_dependent_.erase(record->id);
      if (is_leaving(*record)) --leaving_;
    } else {
      waiting_.leave(*record);
    }
  }
  if (record->place == Place::kHeld || record->place == Place::kBlocked)
    record->eligible_ms = std::max(record->eligible_ms, now_ms_);
  record->place = Place::kNowhere;
}

void JobTable::reconsider(JobRecord* record) {
  if (record->place == Place::kHolding) return;
  unplace(record);
  place(record);
}

void JobTable::reconsider_singletons(uint64_t name_key) {
  for (const JobId id : singletons_.affected(name_key)) reconsider(&jobs_.at(id));
}

// ---- reading

const JobRecord* JobTable::find(JobId id) const {
  auto it = place_of(jobs_, id);
  return it == jobs_.end() ? nullptr : &it->second;
}

DependencyVerdict JobTable::dependencies(const JobRecord& job, Dependency* which,
                                         JobFate* fate) const {
  const DependencyVerdict verdict = tracker_.verdict(job, which, fate);
  const JobId first = singletons_.first_of_name(job);
  if (verdict != DependencyVerdict::kMet || first == 0) return verdict;
  *which = Dependency{DependencyKind::kSingleton, first};
  fate->known = fate->alive = true;
  return DependencyVerdict::kWaits;
}

}  // namespace xce::sched
