// A cluster with the hosts n1 to n4, for tests of attempts.
#ifndef XCE_CONTROLLER_STATE_TESTING_ATTEMPTS_TESTUTIL_H_
#define XCE_CONTROLLER_STATE_TESTING_ATTEMPTS_TESTUTIL_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/testing/state_testutil.h"

namespace xce::state {

class AttemptCluster : public Cluster {
 public:
  explicit AttemptCluster(int hosts = 4, ClusterVersion version = since(kVersion05),
                          Compatibility initial = tested_compatibility())
      : Cluster(version, initial) {
    join_scheduler("s", 1);
    for (int i = 1; i <= hosts; ++i) boot("n" + std::to_string(i));
  }

  // Changes the fields of the default queue that the mask names, such as bit_of(QueueChange::hosts).
  void change_queue(uint32_t mask, Queue to) {
    to.name = "default";
    EXPECT_EQ(run(root(), QueueControl{QueueAction::kUpdate, std::move(to), mask}).message, "");
  }
  void set_queue(QueueAction action) {
    QueueControl control{action};
    control.queue.name = "default";
    EXPECT_EQ(run(root(), control).message, "");
  }
  // Creates or replaces an account, or a user in it.
  void put_account(const std::string& account, const std::string& user = "", Quota quota = {}) {
    Policy policy;
    policy.association.account = account;
    policy.association.user = user;
    policy.association.quota = quota;
    EXPECT_EQ(run(root(), PolicyControl{false, policy, true}).message, "");
  }
  // The status of a job control.
  int order(const Identity& who, JobAction action, JobId id, uint32_t signal = 0) {
    control(who, action, {id}, signal);
    return applied.results.at(0).status;
  }
  void preempt(JobId id) {
    Queue preemptible;
    preemptible.preemptible = true;
    change_queue(bit_of(QueueChange::preemptible), preemptible);
    run(a_daemon(Role::kScheduler, "s"),
        Dispatches{state.scheduler().epoch, {}, {{id, job(id).attempt, "preempted"}}});
  }

  // The host's worker joins.
  void boot(const std::string& name, const std::string& boot_id = "first",
            bool short_leases = true) {
    Join join;
    join.role = Role::kWorker;
    join.host.name = name;
    join.host.cpus = 4;
    join.host.memory_mb = 1000;
    join.host.worker_id = 7;
    join.host.boot_id = boot_id;
    join.host.version = worker_release;
    join.instance = 1;
    join.lease_ms = 30000;
    join.short_leases = short_leases;
    join.short_lease_ms = 2000;
    join.drain_after = 3;
    EXPECT_EQ(run(a_daemon(Role::kWorker, name), join).status, 0);
  }
  static JobSpec job_with(bool requeue, Recovery recovery = {}) {
    JobSpec spec = a_job();
    spec.requeue = requeue;
    spec.recovery = std::move(recovery);
    return spec;
  }
  // Submits a job and starts it on these hosts.
  JobId start(JobSpec spec, const std::vector<std::string>& hosts = {"n1", "n2"}) {
    spec.nodes = static_cast<uint32_t>(hosts.size());
    const Result result = run(alice(), std::move(spec));
    EXPECT_EQ(result.message, "");
    start_again(result.job, hosts);
    return result.job;
  }
  void start_again(JobId id, const std::vector<std::string>& hosts = {"n1", "n2"}) {
    Dispatch item = plan(id, hosts);
    for (Alloc& alloc : item.allocs) alloc.memory_mb = job(id).spec.memory_mb;
    dispatch(item);
    notify(hosts[0], {report(hosts[0], NotifyKind::kStart, id)});
    EXPECT_EQ(job(id).state, JobState::kRunning);
  }
  // Starts a step on all hosts of the job. Its records have consecutive IDs.
  JobId start_step(JobId id) {
    JobSpec spec = a_job();
    spec.step = std::make_shared<const Step>(Step{id, {"*"}});
    const Result result = run(alice(), spec);
    EXPECT_EQ(result.message, "");
    for (JobId step = result.job; step < result.job + result.count; ++step) {
      const std::string host = job(step).allocs[0].host;
      notify(host, {report(host, NotifyKind::kStart, step)});
    }
    return result.job;
  }
  // The worker reports the end of a script or step.
  void end(JobId id, JobState outcome, int32_t exit_code = 0, Usage usage = {},
           Why why = Why::kNone) {
    const std::string host = job(id).allocs[0].host;
    Report item = report(host, NotifyKind::kFinish, id);
    item.outcome = outcome;
    item.exit_code = exit_code;
    item.usage = usage;
    item.why = why;
    notify(host, {item});
  }
  void silence(const std::string& host) { run(controller(), HostLost{host}); }
  int give_up(HostAction evidence, const std::string& host) {
    return run(controller(), HostControl{evidence, host, ""}).status;
  }
  int about(const Identity& who, JobAction action, JobId id, uint32_t attempt,
            const std::string& checkpoint = "") {
    JobControl control;
    control.ids = {id};
    control.action = action;
    control.attempt = attempt;
    control.checkpoint = checkpoint;
    return run(who, control).status;
  }
  // Such as "RUNNING to-kill @n1 @n2".
  std::string shows(JobId id) const {
    const std::string line = Tell{}(job(id));
    return line.substr(line.find(' ', 4) + 1);
  }
  const Host& host(const std::string& name) const { return state.hosts().at(name); }

  std::string worker_release;  // for boot(). Without one, attempts have no verdicts
};

inline Recovery expedited() {
  Recovery recovery;
  recovery.expedite = true;
  return recovery;
}

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TESTING_ATTEMPTS_TESTUTIL_H_
