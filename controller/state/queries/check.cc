#include "controller/state/queries/check.h"

#include <array>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controller/state/queries/present_capacity.h"
#include "model/fit/parts.h"
#include "model/types/gpu_fractions.h"
#include "model/types/pauses.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

class Faults {
 public:
  template <typename... Words>
  void unless(bool good, const Words&... words) {
    if (!good && found_.size() < kMaxFaults) found_.push_back(absl::StrCat(words...));
  }
  std::vector<std::string> take() { return std::move(found_); }

 private:
  std::vector<std::string> found_;
};

// What the job table should say if it were made anew from the jobs.
struct Recount {
  uint64_t waiting = 0, holding = 0;    // tasks
  uint64_t ended = 0, ended_bytes = 0;  // records
  std::map<std::string, Queue> queues;
  std::map<std::string, User> users;
  std::map<std::string, Host> hosts;
  std::array<size_t, kJobStates> states{}, tasks{};
  JobUse live;
  JobId last_sheet = 0;  // the array whose sample sheet was counted last
};

template <typename Counted>
void tally(Counted& counted, const Job& job) {
  if (is_waiting(job.state)) counted.pending += job.tasks;
  counted.running += has_hosts(job.state);
}

// What is alike in many tasks may be one record.
void check_tasks(const Job& job, Faults& faults) {
  const TaskIndices& indices = job.indices;
  faults.unless(
      job.tasks == 1 ? indices.empty() : uint64_t{job.indices_at} + job.tasks <= indices.size(),
      "job ", job.id, " stands for ", job.tasks, " tasks and has ", indices.size(),
      " indices from place ", job.indices_at);
  if (job.tasks == 1) return;
  faults.unless(job.array_id != 0 && job.first_task_id() <= job.id, "job ", job.id,
                " stands for tasks of no array");
  faults.unless(job.array_index == indices.at(job.indices_at), "job ", job.id, " has index ",
                job.array_index, ", not its first task's");
  faults.unless(!has_hosts(job.state) && job.starts == 0 && job.allocs.empty(), "job ", job.id,
                " stands for ", job.tasks, " tasks and has run");
}

void check_holds(const Tables& tables, const Job& job, Faults& faults) {
  if (!tables.follows(rule::kHoldFlags)) {
    faults.unless(!job.user_hold && !job.admin_suspend && !job.admin_kill &&
                      !job.awaits_earlier_run && job.version == 0 && job.placed_ms == 0,
                  "job ", job.id, " has fields of a later cluster version");
    return;
  }
  if (has_hosts(job.state)) {
    faults.unless(!job.awaits_earlier_run, "job ", job.id, " runs beside an earlier run");
    faults.unless(!job.admin_suspend || job.desired != Desired::kRun, "job ", job.id,
                  " runs although an administrator has suspended it");
    faults.unless(!is_paused(job) || job.desired != Desired::kRun, "job ", job.id,
                  " runs although its clock is stopped");
    faults.unless(!job.admin_kill || (job.desired == Desired::kKill &&
                                      !tables.requeue_wanted.contains(job.id)),
                  "job ", job.id, " continues although an administrator has killed it");
  }
  if (!is_waiting(job.state)) return;
  faults.unless((job.state == JobState::kHeld) == (is_held(job) || job.awaits_earlier_run), "job ",
                job.id, " is ", name_of(job.state), ", which does not match its holds");
  faults.unless(!job.admin_suspend && !job.admin_kill, "job ", job.id,
                " waits although an administrator has suspended or killed it");
  faults.unless(job.awaits_earlier_run || tables.jobs.steps_of(job.id).empty(), "job ", job.id,
                " does not wait for the steps of its last attempt");
  faults.unless(tables.jobs.steps_of(job.id).empty() || tables.ended_with_steps.contains(job.id),
                "requeued job ", job.id, " is missing in the index of ended jobs with steps");
  const JobId predecessor = job.attempts->predecessor;
  faults.unless(!job.awaits_earlier_run || predecessor == 0 ||
                    tables.successors.count({predecessor, job.id}),
                "job ", job.id, " is missing in the index of successors");
}

void check_unfenced(const Tables& tables, Faults& faults) {
  for (const auto& [index, id] : tables.jobs.ended())
    faults.unless(tables.jobs.steps_of(id).empty() || tables.ended_with_steps.contains(id), "job ",
                  id, " is missing in the index of ended jobs with steps");
  size_t runs = 0;
  for (const auto& [name, host] : tables.hosts.all()) {
    runs += host.unfenced.size();
    for (const UnfencedRun& run : host.unfenced)
      faults.unless(tables.unfenced.has(run.job, run.attempt), "job ", run.job,
                    " is missing in the index of unfenced runs");
  }
  faults.unless(runs == tables.unfenced.size(), "counted ", runs, " unfenced runs, not ",
                tables.unfenced.size());
}

void check_pools(const Tables& tables, Faults& faults) {
  std::map<std::string, std::pair<uint32_t, uint32_t>> counts;  // hosts and billed hosts, by pool
  const auto& meters = tables.ledger.meters();
  auto spare_meters = std::distance(meters.lower_bound(kFirstHostMeter), meters.end());
  for (const auto& [name, host] : tables.hosts.all()) {
    const Instance& instance = host.instance_of_pool;
    if (instance.empty()) continue;
    ++counts[instance.pool].first;
    if (instance.started_ms != 0) ++counts[instance.pool].second;
    if (instance.started_ms != 0 && tables.follows(rule::kPoolSpending)) {
      faults.unless(meters.count(host_meter_id(instance.key)) != 0, "host ", name, " has no meter");
      --spare_meters;
    }
    faults.unless(tables.policies.pool(instance.pool) != nullptr, "host ", name, " has no pool");
    const bool is_silent = instance.stopping() && host.state >= HostState::kUnreachable &&
                           tables.follows(rule::kStopSilentHosts);
    faults.unless(!host.is_changing_power() || is_silent ||
                      (host.state == HostState::kGone && host.running_jobs == 0),
                  "host ", name, " is in use while it is ", name_of(instance.phase));
  }
  faults.unless(spare_meters == 0, "the meters of hosts do not match the pools");
  for (const Pool* const pool : tables.policies.pools())
    faults.unless(counts[pool->name] == std::pair(pool->status.hosts, pool->status.billed_hosts),
                  "pool ", pool->name, " has miscounted its hosts");
}

void check_job(const Tables& tables, const Job& job, Faults& faults) {
  const bool holds = has_hosts(job.state);
  faults.unless(job.id != 0 && job.tasks != 0 && job.id + job.tasks <= tables.jobs.next_id(),
                "job ", job.id, " has an id that was never given");
  check_tasks(job, faults);
  check_holds(tables, job, faults);
  faults.unless(job.modify_index <= tables.applied, "job ", job.id, " was changed in the future");
  faults.unless(job.spec.body != nullptr, "job ", job.id, " has no body");
  faults.unless(!holds || !job.allocs.empty(), "job ", job.id, " is ", name_of(job.state),
                " without hosts");
  faults.unless(!is_waiting(job.state) || job.allocs.empty(), "job ", job.id,
                " waits and yet holds hosts");
  faults.unless(holds || job.attempts->outcome == JobState::kPending, "job ", job.id,
                " waits for the end of an attempt that has no hosts");
  faults.unless(!job.attempts->unconfirmed || tables.jobs.monitored().contains(job.id), "job ",
                job.id, " waits for a confirmation that will not come");
  faults.unless(!is_completing(job) || script_has_ended(job), "job ", job.id,
                " is completing without a result");
  faults.unless(job.starts <= job.attempt, "job ", job.id,
                " started more often than it was dispatched");
  faults.unless(is_ended(job.state) == (job.end_ms != 0), "job ", job.id, " is ",
                name_of(job.state), " with end time ", job.end_ms);
  faults.unless(!job.end_ms || tables.jobs.ended().count({job.modify_index, job.id}), "job ",
                job.id, " is not among the ended");
  faults.unless(tables.jobs.of_state(job.state).count(job.id), "job ", job.id,
                " is missing in the index of its state");
  faults.unless(tables.jobs.of_queue(job.spec.queue).count(job.id), "job ", job.id,
                " is missing in the index of its queue");
  faults.unless(tables.jobs.of_user(job.spec.user).count(job.id), "job ", job.id,
                " is missing in the index of its user");
  faults.unless(!job.array_id || tables.jobs.of_array(job.array_id).count(job.id), "job ", job.id,
                " is missing in the index of its array");
  faults.unless(is_ended(job.state) || tables.queues.count(job.spec.queue), "job ", job.id,
                " is alive in no queue");
  if (job.spec.step) {
    const bool among = tables.jobs.steps_of(job.spec.step->job).count(job.id) != 0;
    faults.unless(is_ended(job.state) != among, "job ", job.id,
                  " is a step and not rightly among those of job ", job.spec.step->job);
  }
  for (const Alloc& alloc : job.allocs) {
    faults.unless(tables.jobs.of_host(alloc.host).count(job.id), "job ", job.id,
                  " is missing in the index of host ", alloc.host);
    faults.unless(!holds || tables.hosts.find(alloc.host), "job ", job.id, " holds host ",
                  alloc.host, ", which is gone");
  }
}

Recount recount(const Tables& tables, Faults& faults) {
  Recount sum;
  JobId next = 1;
  for (const auto& entry : tables.jobs.all()) {
    const JobId id = entry.first;
    const Job& job = tables.jobs.row(entry);
    faults.unless(id == job.id, "job ", job.id, " is kept under ", id);
    faults.unless(id >= next, "job ", id, " is part of two records");
    next = id + job.tasks + fit::reserved_ids(job.spec);
    check_job(tables, job, faults);
    sum.ended += is_ended(job.state);
    if (is_ended(job.state)) sum.ended_bytes += JobTable::bytes_of(job);
    if (is_ended(job.state) && std::exchange(sum.last_sheet, job.array_id) != job.array_id)
      sum.ended_bytes += JobTable::sheet_bytes_of(job);
    ++sum.states[static_cast<size_t>(job.state)];
    if (!is_ended(job.state)) sum.live.add(job);
    if (job.spec.step) continue;
    if (is_waiting(job.state)) sum.waiting += job.tasks;
    sum.holding += has_hosts(job.state);
    sum.tasks[static_cast<size_t>(job.state)] += job.tasks;
    tally(sum.queues[job.spec.queue], job);
    tally(sum.users[job.spec.user], job);
    if (!has_hosts(job.state)) continue;
    size_t place = 0;
    for (const Alloc& alloc : job.allocs) {
      Host& host = sum.hosts[alloc.host];
      host.used_cpus += alloc.cpus - lent_cpus(job, place++);
      host.used_memory_mb += alloc.memory_mb;
      ++host.running_jobs;
      for (const Gres& gres : alloc.gres) host.used_gres.push_back(gres);
    }
  }
  return sum;
}

void check_counters(const Tables& tables, Recount& sum, Faults& faults) {
  const JobTable& jobs = tables.jobs;
  faults.unless(sum.waiting == jobs.waiting(), "counted ", sum.waiting, " waiting jobs, not ",
                jobs.waiting());
  faults.unless(sum.holding == jobs.holding(), "counted ", sum.holding, " running jobs, not ",
                jobs.holding());
  faults.unless(sum.ended == jobs.ended().size(), "counted ", sum.ended, " ended jobs, not ",
                jobs.ended().size());
  faults.unless(sum.ended_bytes == jobs.ended_bytes(), "counted ", sum.ended_bytes,
                " bytes of ended jobs, not ", jobs.ended_bytes());
  faults.unless(sum.ended <= jobs.finished(), "more ended jobs than ever ended");
  for (int state = 0; state < kJobStates; ++state) {
    const size_t indexed = jobs.of_state(static_cast<JobState>(state)).size();
    faults.unless(indexed == sum.states[state], "index of state ",
                  name_of(static_cast<JobState>(state)), " has ", indexed, " jobs, not ",
                  sum.states[state]);
    faults.unless(jobs.tasks_of_states()[state] == sum.tasks[state], "counted ", sum.tasks[state],
                  " jobs that are ", name_of(static_cast<JobState>(state)), ", not ",
                  jobs.tasks_of_states()[state]);
  }
  faults.unless(sum.live == jobs.live(), "counted ", sum.live.all().records, " records of ",
                sum.live.all().bytes, " bytes that wait or run, not ", jobs.live().all().records,
                " of ", jobs.live().all().bytes);
  int defaults = 0;
  for (const auto& [name, queue] : tables.queues) {
    const Queue& counted = sum.queues[name];
    faults.unless(queue.name == name, "queue ", queue.name, " is kept under ", name);
    faults.unless(queue.pending == counted.pending && queue.running == counted.running, "queue ",
                  name, " counts ", queue.pending, "+", queue.running, " jobs, not ",
                  counted.pending, "+", counted.running);
    defaults += queue.is_default;
  }
  faults.unless(defaults == 1, "there are ", defaults, " default queues");
  for (const auto& [name, record] : jobs.users()) {
    const User& counted = sum.users[name];
    faults.unless(record.user.pending == counted.pending && record.user.running == counted.running,
                  "user ", name, " counts ", record.user.pending, "+", record.user.running,
                  " jobs, not ", counted.pending, "+", counted.running);
  }
}

void check_host(const Tables& tables, const Host& host, const Host& counted, Faults& faults) {
  const std::string& name = host.attrs.name;
  faults.unless(host.used_cpus == counted.used_cpus &&
                    host.used_memory_mb == counted.used_memory_mb &&
                    host.running_jobs == counted.running_jobs,
                "host ", name, " counts ", host.used_cpus, " CPUs of ", host.running_jobs,
                " jobs in use, not ", counted.used_cpus, " of ", counted.running_jobs);
  std::map<std::string, uint64_t> gres;
  std::map<std::string, std::map<uint32_t, uint64_t>> held;
  for (const Gres& item : counted.used_gres) {
    gres[item.name] += item.count;
    faults.unless(item.indices.empty() || item.indices.size() == item.count, "host ", name,
                  " tells a job ", item.indices.size(), " of ", item.count, " ", item.name);
    for (const uint32_t index : item.indices) {
      uint64_t& ppm = held[item.name][index];
      if (ppm != 0) --gres[item.name];  // a shared device counts once
      ppm += held_ppm(item);
      faults.unless(ppm <= kWholeDevicePpm, "host ", name, " gives away ", item.name, " ", index,
                    " twice");
    }
  }
  faults.unless(gres.size() == host.used_gres.size(), "host ", name,
                " counts other generic resources than its jobs hold");
  for (const auto& [what, count] : gres) {
    faults.unless(count == count_of(host.used_gres, what), "host ", name, " miscounts ", what);
    faults.unless(tables.hosts.has_shrunk(name) || count <= count_of(host.attrs.gres, what),
                  "host ", name, " gives away ", count, " ", what, " and has ",
                  count_of(host.attrs.gres, what));
  }
  faults.unless(tables.hosts.has_shrunk(name) || (host.used_cpus <= host.attrs.cpus &&
                                                  host.used_memory_mb <= host.attrs.memory_mb),
                "host ", name, " gives away ", host.used_cpus, " CPUs and ", host.used_memory_mb,
                " MB and has ", host.attrs.cpus, " and ", host.attrs.memory_mb);
  for (const CompletingJob& each : host.completing) {
    const Job* const job = tables.jobs.find(each.job);
    faults.unless(job != nullptr && is_completing(*job), "host ", name, " lists job ", each.job,
                  ", which is not completing");
  }
  const JobId holder = tables.hosts.exclusive_holder(name);
  faults.unless(!holder || host.running_jobs == 1, "host ", name, " is exclusively held by job ",
                holder, " among ", host.running_jobs);
}

void check_books(const Tables& tables, Faults& faults) {
  if (tables.books.head().began == 0) return;
  HostCapacity capacity(tables.queues);
  count_all_hosts(tables, &capacity);
  faults.unless(tables.books.has_capacity(capacity.take_changes()),
                "the recorded capacity does not match the hosts");
  size_t open = 0;
  for (const auto& [name, periods] : tables.host_history.all()) {
    if (periods.back().end_ms != 0) continue;
    ++open;
    const Host* const host = tables.hosts.find(name);
    faults.unless(host != nullptr && condition_of(*host) == periods.back().condition, "host ", name,
                  " is not in its recorded condition");
  }
  faults.unless(open == tables.hosts.all().size(), "a host has no recorded condition");
}

void check_ledger(const Tables& tables, Faults& faults) {
  faults.unless(tables.ledger.is_consistent(), "the ledger does not match the running attempts");
  for (const auto& [id, meter] : tables.ledger.meters()) {
    if (id >= kFirstHostMeter) break;  // see check_pools()
    const Job* const job = tables.jobs.find(id);
    const bool runs = job != nullptr && has_hosts(job->state);
    faults.unless(runs, "job ", id, " is being charged but has no hosts");
    faults.unless(!runs || meter.paused() == (is_paused(*job) || is_completing(*job)), "job ", id,
                  " and its charge are not paused together");
  }
}

void check_sessions(const Sessions& sessions, Faults& faults) {
  std::map<std::string, size_t> places;
  size_t all = 0;
  for (const auto& [client, session] : sessions.all()) {
    faults.unless(session.results.size() <= kWindow, "a session keeps ", session.results.size(),
                  " results");
    faults.unless(session.owner->by_use.count({session.used_ms, client}),
                  "a session is missing in the order of use");
    size_t bytes = 0;
    for (const auto& [seq, result] : session.results) bytes += sessions.bytes_of(result);
    faults.unless(session.bytes == bytes, "a session keeps ", bytes, " bytes, not ", session.bytes);
    places[std::string(session.owner->name)] += session.places();
    all += session.places();
    faults.unless(session.results.empty() || session.results.begin()->first >= session.lowest,
                  "a session keeps answered results");
  }
  faults.unless(all == sessions.places(), "sessions have ", all, " places, not ",
                sessions.places());
  faults.unless(places.size() == sessions.owners().size(), "a user without sessions is remembered");
  for (const auto& [name, owner] : sessions.owners())
    faults.unless(places[name] == owner.places, name, " has ", places[name], " places, not ",
                  owner.places);
}

}  // namespace

std::vector<std::string> find_faults(const Tables& tables) {
  Faults faults;
  Recount sum = recount(tables, faults);
  check_counters(tables, sum, faults);
  for (const auto& [name, host] : tables.hosts.all())
    check_host(tables, host, sum.hosts[name], faults);
  check_unfenced(tables, faults);
  check_pools(tables, faults);
  check_ledger(tables, faults);
  check_books(tables, faults);
  check_sessions(tables.sessions, faults);
  for (const JobId id : tables.requeue_wanted) {
    const Job* job = tables.jobs.find(id);
    faults.unless(job && has_hosts(job->state), "job ", id, " is to be requeued and does not run");
  }
  for (const auto& entry : tables.jobs.all()) {
    const JobId id = entry.first;
    const Job& job = tables.jobs.row(entry);
    if (job.spec.submit_key.empty()) continue;
    const SubmitKeys::Made* made = tables.keys.find(job.spec.user, job.spec.submit_key);
    const JobId first = !made ? 0 : made->job == job.array_id ? job.first_task_id() : made->job;
    faults.unless(
        made && made->kept >= job.tasks && first <= id && id + job.tasks <= first + made->count,
        "job ", id, " is not known by its key");
  }
  return faults.take();
}

}  // namespace xce::state
