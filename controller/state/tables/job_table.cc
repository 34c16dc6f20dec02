#include "controller/state/tables/job_table.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/state/tables/policy_table.h"
#include "model/accounting/inheritance.h"
#include "common/base/check.h"
#include "model/fit/parts.h"
#include "model/tags/tags.h"
#include "model/types/attempt_numbers.h"
#include "model/types/attempts.h"
#include "model/types/gpu_devices.h"
#include "model/types/job_queues.h"
#include "model/types/size.h"
#include "submission/sheet/sheet_rows.h"

namespace xce::state {
namespace {

// A few tasks that are left of a large array do not keep the indices of all.
void shrink_indices(Job& job) {
  const TaskIndices& all = job.indices;
  if (job.tasks == 1 || job.tasks > all.size() / 2) return;
  job.indices = TaskIndices(all.part(job.indices_at, job.tasks, job.tasks));
  job.indices_at = 0;
}

// Calls each(holder, user) for whatever counts the jobs that ask for this.
template <typename Each>
void each_holder(const JobSpec& spec, bool waits, const Each& each) {
  if (spec.step) return;
  each(absl::StrCat("queue ", spec.queue), spec.user);
  if (spec.account.empty() && spec.options.empty()) return;  // as with most jobs
  std::string others;
  for (const std::string& other : spec.options->queues) {
    if (!waits || other == spec.queue) continue;
    each(absl::StrCat("queue ", other), spec.user);
    absl::StrAppend(&others, ",", other);
  }
  // A QOS can apply to such a job in several ways, and counts it once: see account_rules.cc.
  if (!others.empty() || !spec.options->qos.empty()) {
    const std::string ways = absl::StrCat("in ", spec.queue, others, " ", spec.options->qos);
    each(ways, spec.user);
    each(ways, std::string());
  }
  if (!spec.account.empty())  // for a user's limits per queue
    each(absl::StrCat("for ", spec.account.get(), " ", spec.queue, others), spec.user);
  for (const auto& [kind, name] :
       {std::pair{"account ", &spec.account.get()}, {"qos ", &spec.options->qos}}) {
    if (name->empty()) continue;
    each(kind + *name, spec.user);
    each(kind + *name, std::string());
  }
}

}  // namespace

const IdSet& JobTable::none() {
  static const IdSet* empty = new IdSet;
  return *empty;
}

const IdSet& JobTable::of_user(const std::string& user) const {
  const auto it = users_.find(user);
  return it == users_.end() ? none() : it->second.jobs;
}

const Job* JobTable::find(JobId id) const {
  auto it = jobs_.upper_bound(id);
  if (it == jobs_.begin()) return nullptr;
  --it;
  if (it->second == nullptr) return it->first == id ? &open_row(id) : nullptr;
  return it->second->stands_for(id) ? it->second : nullptr;
}

const Job* JobTable::find_by_part(JobId id) const {
  const auto after = jobs_.lower_bound(id);
  const Job* const job = after == jobs_.begin() ? nullptr : std::prev(after)->second;
  return job != nullptr && id - job->id <= fit::reserved_ids(job->spec) ? job : nullptr;
}

Job& JobTable::at(JobId id) {
  Job* const job = jobs_.at(id);
  return job != nullptr ? *job : open_row(id);
}

const StepRecord* JobTable::step_with(JobId id) const {
  const auto after = step_records_.upper_bound(id);
  if (after == step_records_.begin()) return nullptr;
  const StepRecord& step = std::prev(after)->second;
  return step.status(id) != nullptr ? &step : nullptr;
}

JobTable::StepPlace JobTable::place_of_row(JobId id) const {
  if (const Job* const row = jobs_.at(id))
    return {row->spec.step.get(), row->array_id, row->array_index,
            row->allocs.empty() ? Alloc() : row->allocs.front()};
  const StepRecord& step = *step_with(id);
  const StepStatus& status = *step.status(id);
  return {step.common().spec.step.get(), step.common().array_id, status.array_index,
          {status.host, status.held_cpus, status.memory_mb, status.gres, status.tasks}};
}

Job& JobTable::open_row(JobId id) const {
  const StepRecord& step = *step_with(id);
  open_rows_.insert(id);
  return *(jobs_.at(id) = pool_.make(row_of(step.common(), id, *step.status(id))));
}

void JobTable::close_steps(const std::function<void()>& on_row) {
  // All old statuses go first, so that a change to every row becomes the new common part.
  for (const JobId id : open_rows_) step_records_[jobs_.at(id)->array_id].erase(id);
  for (const JobId id : open_rows_) {
    if (on_row) on_row();
    Job*& row = jobs_.at(id);
    const auto step = step_records_.try_emplace(row->array_id).first;
    if (step->second.put(*row)) pool_.release(std::exchange(row, nullptr));
    if (step->second.empty()) step_records_.erase(step);
  }
  open_rows_.clear();
}

void JobTable::count(const Job& job, JobState state, int sign) {
  if (job.spec.step) return index_step(job, state, sign);
  const int64_t delta = int64_t{sign} * job.tasks;
  // Limits and listings rely on these counts.
  XCE_CHECK(sign > 0 || tasks_[static_cast<size_t>(state)] >= job.tasks);
  tasks_[static_cast<size_t>(state)] += delta;
  if (is_ended(state)) return;
  if (!job.spec.options.empty() && job.array_id != 0 && job.spec.options->notifies() &&
      (notifying_[job.array_id] += delta) == 0)
    notifying_.erase(job.array_id);
  User& user = users_[job.spec.user].user;
  const auto queue = queues_->find(job.spec.queue);
  auto& by_holder = is_waiting(state) ? waiting_of_ : holding_of_;
  each_holder(job.spec, is_waiting(state), [&](std::string holder, const std::string& of) {
    const auto own = by_holder.try_emplace({std::move(holder), of}, 0).first;
    own->second += delta;
    if (own->second == 0) by_holder.erase(own);
  });
  if (totals_tree_ != 0 && !job.spec.account.empty()) {
    const auto change = unapplied_changes_.try_emplace(job.spec.account, 0).first;
    if ((change->second += delta) == 0) unapplied_changes_.erase(change);
  }
  if (is_waiting(state)) {
    waiting_ += delta;
    user.pending += delta;
    if (queue != queues_->end()) queue->second.pending += delta;
  } else if (has_hosts(state)) {
    holding_ += delta;
    user.running += sign;
    if (queue != queues_->end()) queue->second.running += sign;
    const Recovery& recovery = job.spec.recovery;
    if (sign < 0)
      monitored_.erase(job.id);
    else if (job.allocs.size() > 1 || recovery.expedite || recovery.progress_timeout_s != 0 ||
             has_known_gpus(job.allocs))
      monitored_.insert(job.id);
  }
}

void JobTable::index_step(const Job& step, JobState state, int sign) {
  if (is_ended(state)) return;
  const JobId inside = step.spec.step->job;
  const bool shares = step.spec.step->share != StepShare::kNone;
  for (auto* const steps : {&steps_, is_waiting(state) ? &waiting_steps_
                                     : shares          ? &sharing_steps_
                                                       : nullptr}) {
    if (steps == nullptr) continue;
    if (sign > 0)
      (*steps)[inside].insert(step.id);
    else
      drop(*steps, inside, step.id);
  }
}

uint64_t JobTable::waiting(const std::string& holder, const std::string& user) const {
  const auto it = waiting_of_.find({holder, user});
  return it == waiting_of_.end() ? 0 : it->second;
}

uint64_t JobTable::unfinished(const std::string& holder, const std::string& user) const {
  const auto it = holding_of_.find({holder, user});
  return waiting(holder, user) + (it == holding_of_.end() ? 0 : it->second);
}

uint64_t JobTable::unfinished_below(const std::string& account, const PolicyTable& policies) const {
  if (std::exchange(totals_tree_, policies.account_tree()) != policies.account_tree()) {
    const std::string prefix = "account ";
    account_totals_.clear();
    unapplied_changes_.clear();
    each_total(prefix, [&](const std::string& holder, uint64_t jobs) {
      unapplied_changes_[holder.substr(prefix.size())] += static_cast<int64_t>(jobs);
    });
  }
  for (const auto& [changed, jobs] : unapplied_changes_)
    for (const Association* const link : account_chain(policies.all(), changed, ""))
      account_totals_[link->account] += jobs;
  unapplied_changes_.clear();
  const auto total = account_totals_.find(account);
  return total == account_totals_.end() ? 0 : static_cast<uint64_t>(total->second);
}

size_t JobTable::bytes_of(const Job& job) {
  // Only attempts beyond those that 0.4 keeps count. record_attempt() adds one while the job
  // is still ended, and may drop the oldest; neither changes this count.
  constexpr size_t kAttemptBytes = 256;
  const std::vector<Attempt>& earlier = job.attempts->earlier;
  const bool recorded =
      !earlier.empty() && !job.allocs.empty() && attempt_id(earlier.back()) == job.attempt;
  const size_t attempts = std::clamp<size_t>(earlier.size() - (recorded ? 1 : 0),
                                             kMaxDetailedAttempts, kMaxEarlierAttempts - 1);
  return encoded_bytes(job.spec, true) - sheet_bytes_of(job) + encoded_bytes(job.allocs) +
         (attempts - kMaxDetailedAttempts) * kAttemptBytes;
}

size_t JobTable::sheet_bytes_of(const Job& job) {
  if (job.array_id == 0 || job.spec.options->sheet_columns.empty()) return 0;
  return job.spec.body == nullptr ? 0 : sheet_in(job.spec.body->env).size();
}

void JobTable::count_ended(const Job& job, bool add) {
  size_t bytes = bytes_of(job);
  if (const size_t sheet_bytes = sheet_bytes_of(job); sheet_bytes != 0) {
    size_t& records = ended_with_sheet_[job.array_id];
    if (add ? records++ == 0 : --records == 0) bytes += sheet_bytes;
    if (records == 0) ended_with_sheet_.erase(job.array_id);
  }
  // A sum that wraps would archive every ended job at once.
  XCE_CHECK(add || ended_bytes_ >= bytes);
  ended_bytes_ = add ? ended_bytes_ + bytes : ended_bytes_ - bytes;
  const auto user = ended_by_user_.try_emplace(job.spec.user, 0).first;
  user->second =
      add ? user->second + bytes : user->second - std::min<uint64_t>(user->second, bytes);
  if (user->second == 0) ended_by_user_.erase(user);
}

void JobTable::index_deadline(const Job& job, bool add) {
  const bool has_deadline = !job.spec.options.empty() && job.spec.options->deadline_ms != 0;
  const bool avoids = !job.attempts.empty() && !job.attempts->avoided.empty();
  if ((!has_deadline && !avoids) || !is_waiting(job.state)) return;
  const int64_t due_ms = std::min(has_deadline ? latest_start_ms(job.spec) : INT64_MAX,
                                  avoids ? job.attempts->avoided->until_ms : INT64_MAX);
  if (add)
    by_latest_start_.insert({due_ms, job.id});
  else
    by_latest_start_.erase({due_ms, job.id});
}

void JobTable::index_other_queues(const Job& job, bool add) {
  if (job.spec.options.empty()) return;  // as with most jobs
  const auto index = [&](const std::string& queue) {
    if (queue.empty() || queue == job.spec.queue) return;
    if (add)
      by_queue_[queue].insert(job.id);
    else
      drop(by_queue_, queue, job.id);
  };
  for (const JobPart& part : job.spec.options->parts) index(part.queue);
  if (!waits_in_queues(job)) return;
  for (const std::string& queue : job.spec.options->queues) index(queue);
}

void JobTable::set_avoided(Job& job, AvoidedHosts avoided) {
  index_deadline(job, false);
  AttemptLog log = job.attempts;
  log.avoided = std::move(avoided);
  job.attempts = std::move(log);
  index_deadline(job, true);
}

void JobTable::enter(const Job& job) {
  index_deadline(job, true);
  const auto into = [&job](IdSet& ids) { ids.insert(ids.end(), job.id); };  // mostly the highest
  UserRecord& user = users_[job.spec.user];
  user.user.name = job.spec.user;
  into(user.jobs);
  into(by_state_[static_cast<size_t>(job.state)]);
  into(by_queue_[job.spec.queue]);
  if (!job.spec.account.empty()) into(by_account_[job.spec.account]);
  for (const std::string& term : search_terms_of(job.spec)) into(by_tag_[term]);
  index_other_queues(job, true);
  if (job.array_id != 0) into(by_array_[job.array_id]);
  if (job.spec.step) into(all_steps_[job.spec.step->job]);
  for (const Alloc& alloc : job.allocs) into(by_host_[alloc.host]);
  if (!is_ended(job.state)) live_.add(job);
  if (job.end_ms == 0) return;
  ended_.insert({job.modify_index, job.id});
  count_ended(job, true);
}

void JobTable::leave(const Job& job) {
  index_deadline(job, false);
  users_[job.spec.user].jobs.erase(job.id);
  by_state_[static_cast<size_t>(job.state)].erase(job.id);
  drop(by_queue_, job.spec.queue, job.id);
  if (!job.spec.account.empty()) drop(by_account_, job.spec.account.get(), job.id);
  for (const std::string& term : search_terms_of(job.spec)) drop(by_tag_, term, job.id);
  index_other_queues(job, false);
  if (job.array_id != 0) drop(by_array_, job.array_id, job.id);
  if (job.spec.step) drop(all_steps_, job.spec.step->job, job.id);
  for (const Alloc& alloc : job.allocs) drop(by_host_, alloc.host, job.id);
  if (!is_ended(job.state)) live_.remove(job);
  if (job.end_ms == 0) return;
  ended_.erase({job.modify_index, job.id});
  count_ended(job, false);
}

Job& JobTable::append(Job&& job) {
  const JobId id = job.id;
  XCE_CHECK(jobs_.empty() || id > jobs_.rbegin()->first);  // job IDs never repeat
  Job& kept = *jobs_.emplace_hint(jobs_.end(), id, pool_.make(std::move(job)))->second;
  if (is_row_of_step(kept)) open_rows_.insert(id);
  enter(kept);
  count(kept, kept.state, 1);
  return kept;
}

Job& JobTable::add(Job&& job) {
  if (job.own_array_id) ++next_id_;
  job.id = next_id_;
  next_id_ += job.tasks + fit::reserved_ids(job.spec);
  return append(std::move(job));
}

Job& JobTable::put_back(Job&& job) {
  const JobId id = job.id;
  XCE_CHECK(is_ended(job.state) && !job.spec.step && id + job.tasks <= next_id_ && !find(id));
  Job& kept = *jobs_.emplace(id, pool_.make(std::move(job))).first->second;
  enter(kept);
  count(kept, kept.state, 1);
  return kept;
}

Job& JobTable::take_out(JobId first, uint32_t count) {
  Job& record = at(std::prev(jobs_.upper_bound(first))->first);
  // Otherwise tasks would be invented or lost.
  XCE_CHECK(first + count <= record.id + record.tasks);
  if (record.tasks == count) return record;
  leave(record);
  const Job whole = std::move(record);
  const auto keep = [&](JobId from, JobId to) {
    if (from == to) return;
    Job*& part = jobs_[from];
    if (part == nullptr) part = pool_.make(Job());
    *part = part_of(whole, from, static_cast<uint32_t>(to - from));
    shrink_indices(*part);
    enter(*part);
  };
  keep(whole.id, first);
  keep(first, first + count);
  keep(first + count, whole.id + whole.tasks);
  return at(first);
}

Job JobTable::remove(JobId id) {
  const auto it = jobs_.find(id);
  Job job = std::move(it->second != nullptr ? *it->second : open_row(id));
  pool_.release(it->second);
  jobs_.erase(it);
  if (is_row_of_step(job)) {
    open_rows_.erase(id);
    const auto step = step_records_.try_emplace(job.array_id).first;
    step->second.erase(id);
    if (step->second.empty()) step_records_.erase(step);
  }
  if (!to_notify_.empty()) to_notify_.erase(id);
  leave(job);
  count(job, job.state, -1);
  const auto user = users_.find(job.spec.user);
  if (user->second.jobs.empty() && users_.size() > kMaxUsers) users_.erase(user);
  return job;
}

void JobTable::set_state(Job& job, JobState state) {
  if (job.state == state) return;
  // It waits for the same holders.
  const bool waits_on = is_waiting(job.state) && is_waiting(state) && !job.spec.step;
  if (waits_on) {
    tasks_[static_cast<size_t>(job.state)] -= job.tasks;
    tasks_[static_cast<size_t>(state)] += job.tasks;
  } else {
    count(job, job.state, -1);
  }
  by_state_[static_cast<size_t>(job.state)].erase(job.id);
  if (is_ended(state) && !is_ended(job.state)) {
    finished_ += job.tasks;
    users_[job.spec.user].user.finished += job.tasks;
    live_.remove(job);
  }
  if (!is_ended(state) && is_ended(job.state)) live_.add(job);
  index_deadline(job, false);
  index_other_queues(job, false);
  job.state = state;
  index_other_queues(job, true);
  index_deadline(job, true);
  IdSet& others = by_state_[static_cast<size_t>(state)];
  others.insert(others.end(), job.id);  // mostly the highest
  if (!waits_on) count(job, state, 1);
}

void JobTable::set_spec(Job& job, JobSpec spec) {
  count(job, job.state, -1);
  live_.remove(job);
  index_other_queues(job, false);
  if (spec.queue != job.spec.queue) {
    drop(by_queue_, job.spec.queue, job.id);
    by_queue_[spec.queue].insert(job.id);
  }
  if (spec.account.get() != job.spec.account.get()) {
    if (!job.spec.account.empty()) drop(by_account_, job.spec.account.get(), job.id);
    if (!spec.account.empty()) by_account_[spec.account].insert(job.id);
  }
  index_deadline(job, false);
  job.spec = std::move(spec);
  index_other_queues(job, true);
  index_deadline(job, true);
  live_.add(job);
  count(job, job.state, 1);
}

void JobTable::set_allocs(Job& job, std::vector<Alloc> allocs) {
  for (const Alloc& alloc : job.allocs) drop(by_host_, alloc.host, job.id);
  job.allocs = std::move(allocs);
  for (const Alloc& alloc : job.allocs) by_host_[alloc.host].insert(job.id);
}

void JobTable::set_end(Job& job, int64_t end_ms) {
  if (job.end_ms != 0 && ended_.erase({job.modify_index, job.id}) != 0) count_ended(job, false);
  job.end_ms = end_ms;
  if (end_ms == 0) return;
  ended_.insert(ended_.end(), {job.modify_index, job.id});  // mostly the highest
  count_ended(job, true);
}

bool JobTable::restore(Job job) {
  const JobId next = jobs_.empty() ? 1 : jobs_.rbegin()->first + row(*jobs_.rbegin()).tasks;
  if (job.id < next || job.id >= next_id_ || job.tasks == 0 || job.tasks > next_id_ - job.id)
    return false;
  append(std::move(job));
  return true;
}

void JobTable::restore_user(const User& user) {
  User& kept = users_[user.name].user;
  kept.name = user.name;
  kept.finished = user.finished;
  kept.cpu_ms = user.cpu_ms;
}

void JobTable::restore_counts(JobId next_id, uint64_t finished) {
  next_id_ = next_id;
  finished_ = finished;
}

void JobTable::add_cpu(const Job& job, uint64_t cpu_ms) {
  users_[job.spec.user].user.cpu_ms += cpu_ms;
}

}  // namespace xce::state
