// Makes views for tests in a few words: `Story s; s.host("h1", 8); s.job(1).cpus(2); s.round();`
#ifndef XCE_SCHEDULER_POLICY_POLICY_TESTUTIL_H_
#define XCE_SCHEDULER_POLICY_POLICY_TESTUTIL_H_

#include <map>
#include <string>
#include <vector>

#include "scheduler/policy/explain/reasons.h"
#include "scheduler/policy/pass/pass.h"
#include "scheduler/policy/pass/trial.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

class Story {
 public:
  int64_t now_ms = 1'000'000;
  Index revision = 1;
  View view;
  std::map<JobId, Job> jobs;  // as the controller has them

  void host(const std::string& name, uint32_t cpus, uint64_t memory_mb = 100'000,
            std::vector<Gres> gres = {}, std::vector<std::string> features = {}) {
    Host host;
    host.attrs.name = name;
    host.attrs.cpus = cpus;
    host.attrs.memory_mb = memory_mb;
    host.attrs.gres = std::move(gres);
    host.attrs.features = std::move(features);
    host.modify_index = ++revision;
    view.put_host(host);
  }

  void host_state(const std::string& name, uint32_t cpus, HostState state) {
    Host host;
    host.attrs.name = name;
    host.attrs.cpus = cpus;
    host.state = state;
    host.drained = state == HostState::kDrained;
    host.modify_index = ++revision;
    view.put_host(host);
  }

  Queue& queue(const std::string& name) {
    Queue& queue = queues_[name];
    queue.name = name;
    return queue;
  }

  // A job to be filled in, then handed to tell().
  Job& job(JobId id, uint32_t cpus = 1) {
    Job& job = jobs[id];
    job.id = id;
    job.spec.cpus = cpus;
    job.spec.user = "ann";
    job.spec.queue = "default";
    job.submit_ms = now_ms;
    return job;
  }

  // The same with what few jobs ask for: options(1, 2, [](JobOptions& o) { o.tasks = 4; }).
  template <typename Ask>
  Job& options(JobId id, uint32_t cpus, Ask ask) {
    Job& with = jobs.count(id) > 0 ? jobs[id] : job(id, cpus);
    JobOptions options = with.spec.options.get();
    ask(options);
    with.spec.options = std::move(options);
    return with;
  }

  // Accounts, qualities of service and licences.
  void account(const std::string& name, const std::string& user = "", uint32_t shares = 1,
               const Quota& quota = {}, const std::string& parent = "") {
    Policy policy;
    policy.association.account = name;
    policy.association.user = user;
    policy.association.parent = parent;
    policy.association.shares = shares;
    policy.association.quota = quota;
    put(policy);
  }
  void license(const std::string& name, uint32_t total, uint32_t elsewhere = 0) {
    Policy policy;
    policy.kind = PolicyKind::kLicense;
    policy.license = {name, total, elsewhere};
    put(policy);
  }
  void put(Policy policy) {
    policy.modify_index = ++revision;
    view.put_policy(policy);
  }

  // The waiting tasks of an array, as one record.
  Job& array(JobId first, uint32_t tasks, uint32_t cpus = 1) {
    Job& record = job(first, cpus);
    record.array_id = first;
    record.tasks = tasks;
    return record;
  }
  // The task gets a record of its own, as the controllers make one when something happens to it
  // alone. Nobody is told.
  Job& take_out(JobId id) {
    const auto it = place_of(jobs, id);
    if (it == jobs.end()) return jobs[id];
    const Job record = it->second;
    const auto before = static_cast<uint32_t>(id - record.id), after = record.tasks - before - 1;
    if (before > 0) it->second = part_of(record, record.id, before);
    if (after > 0) jobs[id + 1] = part_of(record, id + 1, after);
    return jobs[id] = part_of(record, id, 1);
  }

  // The view hears of everything that the story changed.
  void tell_queues() {
    for (auto& [name, queue] : queues_) {
      queue.modify_index = ++revision;
      view.put_queue(queue);
    }
  }
  void tell() {
    tell_queues();
    for (auto& [id, job] : jobs) tell(id);
  }
  void tell(JobId id) {
    jobs[id].modify_index = ++revision;
    view.put_job(jobs[id]);
  }

  // The ids that start now, in order. The controller accepts them, and they run.
  std::vector<JobId> round(const PassOptions& limits = {}) {
    std::vector<JobId> started;
    for (const Dispatch& dispatch : run_pass(&view, now_ms, limits).dispatches) {
      started.push_back(dispatch.job);
      accept(dispatch);
    }
    return started;
  }
  void accept(const Dispatch& dispatch) {
    Job& job = take_out(dispatch.job);
    job.state = JobState::kRunning;
    job.attempt = dispatch.attempt;
    job.starts = 1;
    job.allocs = dispatch.allocs;
    job.start_ms = now_ms;
    tell(dispatch.job);
  }

  void end(JobId id, JobState state = JobState::kCompleted) {
    take_out(id).state = state;
    jobs[id].end_ms = now_ms;
    tell(id);
    jobs.erase(id);
  }

  // Jobs of the queue `default` that count as running.
  uint32_t running() {
    JobSpec spec;
    spec.queue = "default";
    return view.running().of({Holder::kQueue, view.class_of(spec, false).queue}).jobs;
  }
  // "h1:4 h2:2": the job's hosts with its tasks there.
  std::string tasks_of(JobId id) {
    std::string out;
    for (const Alloc& alloc : jobs[id].allocs)
      out +=
          (out.empty() ? "" : " ") + alloc.host + ":" + std::to_string(std::max(alloc.tasks, 1u));
    return out;
  }
  std::string host_of(JobId id) { return jobs[id].allocs.empty() ? "" : jobs[id].allocs[0].host; }

  // What a pass over the reasons says now, merged with what was said before.
  std::string reason(JobId id) {
    now_ms += 60'000;
    for (const PendReason& item : collect_reasons(&view, now_ms, {}, nullptr))
      said_[item.job] = item;
    return said_[id].reason;
  }
  CodedText coded_reason(JobId id) {
    reason(id);
    return said_[id].reason;
  }
  Why why(JobId id) {
    reason(id);
    return said_[id].why;
  }

 private:
  std::map<std::string, Queue> queues_;
  std::map<JobId, PendReason> said_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_POLICY_TESTUTIL_H_
