#include "model/types/attempts.h"

#include <string>
#include <vector>

#include "controller/state/testing/attempts_testutil.h"
#include "model/accounting/budget.h"
#include "model/types/precedence.h"

namespace xce::state {
namespace {

class Attempts : public testing::Test {
 protected:
  JobId start(bool requeue, Recovery recovery = {},
              const std::vector<std::string>& hosts = {"n1", "n2"}) {
    return c.start(AttemptCluster::job_with(requeue, std::move(recovery)), hosts);
  }
  void lose(const std::string& host, HostAction evidence) {
    c.silence(host);
    EXPECT_EQ(c.give_up(evidence, host), 0);
  }
  Attempt last(JobId id) const { return attempts_of(c.job(id)).back(); }
  static Recovery retries(uint32_t count) {
    Recovery recovery;
    recovery.retries = count;
    return recovery;
  }

  AttemptCluster c;
};

// ---- lost hosts ---------------------------------------------------------------------------------

TEST_F(Attempts, LosingAnotherHostKillsTheRestAndRequeues) {
  const JobId id = start(true), step = c.start_step(id);
  c.silence("n2");
  EXPECT_EQ(c.shows(id), "RUNNING @n1 @n2");
  c.give_up(HostAction::kGiveUp, "n2");
  EXPECT_EQ(c.shows(step + 1), "LOST");
  for (const JobId survivor : {id, step}) {
    EXPECT_EQ(c.job(survivor).kill_signal, 9);
    EXPECT_EQ(c.job(survivor).attempts->stop, StopCause::kHostLost);
    EXPECT_EQ(c.job(survivor).attempts->lost_host, "n2");
  }
  c.end(id, JobState::kKilled, 137);
  EXPECT_EQ(c.shows(id), "HELD") << "its step on n1 still runs";
  c.end(step, JobState::kKilled, 137);
  EXPECT_EQ(c.shows(id), "PENDING");
  EXPECT_EQ(last(id).state, JobState::kLost);
  EXPECT_EQ(last(id).why, Why::kHostLost);
  EXPECT_EQ(last(id).reason, "host n2 was lost");
  EXPECT_EQ(last(id).hosts, "n[1-2]");
}

TEST_F(Attempts, LosingAHostWithoutAStepEndsTheAttempt) {
  const JobId id = start(true, {}, {"n1", "n2", "n3"});
  lose("n3", HostAction::kGiveUp);
  c.end(id, JobState::kKilled);
  EXPECT_EQ(c.shows(id), "PENDING");
  EXPECT_EQ(last(id).lost_host, "n3");
}

TEST_F(Attempts, RanksThatFailFirstDoNotHideTheLostHost) {
  const JobId id = start(true), plain = start(false), step = c.start_step(id);
  c.end(step, JobState::kFailed, 1);
  c.end(id, JobState::kFailed, 1);
  c.end(plain, JobState::kFailed, 1);
  EXPECT_EQ(c.shows(id), "RUNNING to-kill @n1 @n2");
  c.silence("n2");
  EXPECT_EQ(c.shows(plain), "LOST");
  EXPECT_EQ(c.job(plain).reason, "host n2 was lost");
  EXPECT_EQ(c.shows(id), "HELD") << "the lease of its step on n2 has not expired";
  c.give_up(HostAction::kGiveUp, "n2");
  EXPECT_EQ(c.shows(id), "PENDING");
}

TEST_F(Attempts, AFailureStandsOnceAllHostsAreConfirmed) {
  const JobId id = start(true), done = start(true);
  c.end(done, JobState::kCompleted);
  EXPECT_EQ(c.shows(done), "COMPLETED");
  EXPECT_TRUE(c.job(done).attempts.empty());
  c.end(id, JobState::kFailed, 3);
  c.end(id, JobState::kLost);  // from a restarted worker, which has forgotten the script
  EXPECT_EQ(c.about(alice(), JobAction::kConfirmHosts, id, 1), E_XCE_PERM);
  EXPECT_EQ(c.about(controller(), JobAction::kConfirmHosts, id, 1), 0);
  EXPECT_EQ(c.shows(id), "FAILED");
  EXPECT_EQ(c.job(id).exit_code, 3);
  EXPECT_EQ(c.job(id).why, Why::kExitCode);
}

TEST_F(Attempts, AStepThatItsWorkerLostEndsTheAttempt) {
  const JobId id = start(true), step = c.start_step(id);
  c.end(step + 1, JobState::kLost);
  EXPECT_EQ(c.job(id).attempts->lost_host, "n2");
  EXPECT_EQ(c.shows(id), "RUNNING to-kill @n1 @n2");
}

TEST_F(Attempts, NoKillContinuesOnTheRemainingHosts) {
  Recovery recovery;
  recovery.no_kill = true;
  const JobId id = start(false, recovery, {"n1", "n2", "n3"}), step = c.start_step(id);
  lose("n2", HostAction::kTimeOut);
  EXPECT_EQ(c.shows(id), "RUNNING @n1 @n3");
  EXPECT_EQ(c.shows(step + 1), "LOST");
  EXPECT_EQ(c.shows(step + 2), "RUNNING @n3");
  EXPECT_EQ(c.host("n2").used_cpus, 0u);
  EXPECT_EQ(c.shows(c.start_step(id) + 1), "RUNNING @n3");
  lose("n1", HostAction::kTimeOut);
  EXPECT_EQ(c.shows(id), "LOST");
}

TEST_F(Attempts, ADroppedHostIsChargedUntilItsLoss) {
  Policy account;
  account.association.account = "lab";
  EXPECT_EQ(c.run(root(), PolicyControl{false, account}).message, "");
  account.association.user = "alice";
  EXPECT_EQ(c.run(root(), PolicyControl{false, account}).message, "");
  Recovery recovery;
  recovery.no_kill = true;
  const JobId id = start(false, recovery, {"n1", "n2", "n3"});
  c.time_ms += 100'000;
  lose("n2", HostAction::kTimeOut);
  c.time_ms += 10'000;
  c.end(id, JobState::kCompleted);
  const std::vector<TimeUsed>& used = used_of(c.state.policies().at("account lab"));
  for (const char* resource : {"cpu", "node", "billing"})
    EXPECT_EQ(used_seconds(used, resource), 3 * 100u + 2 * 10u) << resource;
  EXPECT_EQ(used_seconds(used, "wall"), 110u);
}

TEST_F(Attempts, AStepOfAnEarlierAttemptIsRefused) {
  const JobId id = start(true);
  lose("n1", HostAction::kGiveUp);
  c.start_again(id, {"n2", "n3"});
  const auto request = [&](uint32_t attempt) {
    JobSpec spec = a_job();
    spec.step = std::make_shared<const Step>(Step{id, {}, attempt});
    return c.run(alice(), spec).status;
  };
  EXPECT_EQ(request(1), E_XCE_STALE);
  EXPECT_EQ(request(2), 0);
  EXPECT_EQ(request(0), 0) << "from outside the job";
}

TEST_F(Attempts, ARebootEndsAttemptsAtOnceButKeepsUndeliveredResults) {
  const JobId id = start(true), local = start(true, {}, {"n2"});
  c.boot("n2");
  EXPECT_EQ(c.shows(id), "RUNNING @n1 @n2") << "only its worker restarted";
  c.boot("n2", "second");
  EXPECT_EQ(c.shows(id), "RUNNING to-kill @n1 @n2");
  c.end(local, JobState::kCompleted);
  EXPECT_EQ(c.shows(local), "COMPLETED");
}

TEST_F(Attempts, EvidenceCountsOnlyWhileTheHostIsUnreachable) {
  const JobId id = start(false, expedited(), {"n1"});
  c.silence("n1");
  c.boot("n1");
  for (const HostAction late : {HostAction::kExpire, HostAction::kFenced, HostAction::kTimeOut})
    EXPECT_EQ(c.give_up(late, "n1"), E_XCE_BUSY);
  EXPECT_EQ(c.shows(id), "RUNNING @n1");
  c.silence("n1");
  EXPECT_EQ(c.run(root(), HostControl{HostAction::kExpire, "n1", ""}).status, E_XCE_PERM);
  EXPECT_EQ(c.run(root(), HostControl{HostAction::kFenced, "n1", ""}).status, 0);
  EXPECT_EQ(c.shows(id), "PENDING");
}

TEST_F(Attempts, EachKindOfEvidenceEndsOnlyWhatItCovers) {
  const JobId quick = start(false, expedited(), {"n1"}), leased = start(true, {}, {"n1"}),
              plain = start(false, {}, {"n1"});
  lose("n1", HostAction::kExpire);
  EXPECT_EQ(c.shows(quick), "PENDING");
  EXPECT_EQ(c.shows(leased), "RUNNING @n1");
  c.give_up(HostAction::kTimeOut, "n1");
  EXPECT_EQ(c.shows(plain), "LOST");
  EXPECT_EQ(c.shows(leased), "RUNNING @n1");
  c.give_up(HostAction::kGiveUp, "n1");
  EXPECT_EQ(c.shows(leased), "PENDING");
}

TEST_F(Attempts, RemovingALostHostFreesItFromEveryJob) {
  const JobId second = start(true), first = start(false, expedited(), {"n2", "n1"});
  c.start_step(first);
  lose("n2", HostAction::kRemoveLost);
  EXPECT_EQ(c.shows(second), "RUNNING to-kill @n1");
  EXPECT_EQ(c.shows(first), "HELD");
}

// ---- no job runs forever ------------------------------------------------------------------------

TEST_F(Attempts, CancelFinishesWhenTheFirstHostIsDead) {
  const JobId before = start(true), after = start(true), step = c.start_step(after);
  c.control(alice(), JobAction::kKill, {before});
  c.silence("n1");
  EXPECT_EQ(c.shows(before), "KILLED");
  c.control(alice(), JobAction::kKill, {after}, 9);
  EXPECT_EQ(c.shows(after), "KILLED");
  EXPECT_EQ(c.job(after).reason,
            "killed by alice while its host n1 was unreachable; it may run there until the host "
            "comes back");
  EXPECT_EQ(c.shows(step), "KILLED");
  EXPECT_EQ(c.shows(step + 1), "RUNNING to-kill @n2");
  EXPECT_EQ(c.host("n2").used_cpus, 0u);
}

TEST_F(Attempts, TheTimeLimitAppliesOnADeadHost) {
  JobSpec spec = a_job();
  spec.time_limit_s = 60;
  const JobId id = c.start(spec), unlimited = start(false);
  c.pass(64'000);
  lose("n1", HostAction::kOverdue);
  EXPECT_EQ(c.shows(id), "RUNNING @n1 @n2");
  c.pass(1000);
  c.give_up(HostAction::kOverdue, "n1");
  EXPECT_EQ(c.shows(id), "TIMEOUT");
  EXPECT_EQ(c.shows(unlimited), "RUNNING @n1 @n2");
}

TEST_F(Attempts, AJobThatMayStillRunIsNeverRestarted) {
  const JobId script = start(false, {}, {"n2"}), with_step = start(false);
  const JobId step = c.start_step(with_step);
  c.control(alice(), JobAction::kRequeue, {script, with_step});
  c.end(step, JobState::kKilled);
  c.end(with_step, JobState::kKilled);
  lose("n2", HostAction::kTimeOut);
  for (const JobId id : {script, with_step}) {
    EXPECT_TRUE(is_ended(c.job(id).state));
    EXPECT_EQ(c.job(id).reason,
              "host n2 was lost; not requeued: it may still run on an unreachable host");
  }
}

TEST_F(Attempts, KillingAStepDoesNotShortenItsLease) {
  const JobId id = start(true), step = c.start_step(id);
  c.silence("n2");
  c.control(alice(), JobAction::kKill, {step + 1});
  EXPECT_EQ(c.shows(step + 1), "RUNNING to-kill @n2");
}

// ---- expedited jobs -----------------------------------------------------------------------------

TEST_F(Attempts, AnExpeditedJobHoldsItsHostsUntilItIsPending) {
  const JobId id = start(false, expedited(), {"n1", "n2", "n3"}), step = c.start_step(id);
  EXPECT_TRUE(c.job(id).spec.requeue);
  EXPECT_EQ(c.job(step).attempts->lease_ms, 2000u);
  lose("n1", HostAction::kExpire);
  c.end(step + 1, JobState::kKilled);
  EXPECT_EQ(c.shows(id), "RUNNING to-kill @n1 @n2 @n3");
  c.end(step + 2, JobState::kKilled);
  EXPECT_EQ(c.shows(id), "PENDING");
  EXPECT_EQ(c.job(id).attempts->kept_hosts, "n[2-3]");
}

TEST_F(Attempts, AnExpeditedJobKeepsPrecedenceForOneTimeLimit) {
  JobSpec spec = AttemptCluster::job_with(false, expedited());
  spec.time_limit_s = 10;
  const JobId id = c.start(spec, {"n1"});
  for (const bool used_up : {false, false, true, false}) {
    c.pass(4000);
    c.about(controller(), JobAction::kHung, id, c.job(id).attempt);
    c.end(id, JobState::kKilled);
    EXPECT_EQ(has_used_up_precedence(c.job(id)), used_up) << "attempt " << c.job(id).attempt;
    c.start_again(id, {"n1"});
  }
}

TEST_F(Attempts, OneOldWorkerRulesOutTheShortLease) {
  c.boot("n2", "first", /*short_leases=*/false);
  const JobId id = start(false, expedited());
  EXPECT_EQ(c.job(id).attempts->lease_ms, 0u);
  lose("n1", HostAction::kExpire);
  EXPECT_EQ(c.shows(id), "RUNNING @n1 @n2");
}

// ---- retries and grace periods ------------------------------------------------------------------

TEST_F(Attempts, RetriesChosenExitCodesWithADoublingDelay) {
  Recovery recovery = retries(2);
  recovery.retry_on = {75};
  recovery.retry_delay_s = 10;
  const JobId id = start(false, recovery, {"n1"}), other = start(false, recovery, {"n1"});
  c.end(other, JobState::kFailed, 1);
  EXPECT_EQ(c.shows(other), "FAILED");
  for (const int64_t delay_ms : {10'000, 20'000}) {
    c.end(id, JobState::kFailed, 75);
    EXPECT_EQ(c.shows(id), "PENDING");
    EXPECT_EQ(c.job(id).spec.options->begin_ms, c.time_ms + delay_ms);
    c.pass(delay_ms);
    c.start_again(id, {"n1"});
  }
  c.end(id, JobState::kFailed, 75);
  EXPECT_EQ(c.shows(id), "FAILED");
  EXPECT_EQ(attempts_of(c.job(id)).size(), 3u);
}

TEST_F(Attempts, ACancelledJobIsNotRetried) {
  const JobId id = start(false, retries(1), {"n1"});
  c.control(alice(), JobAction::kKill, {id});
  c.end(id, JobState::kFailed, 1);
  EXPECT_EQ(c.shows(id), "FAILED");
}

TEST_F(Attempts, ARetryAfterAnOutOfMemoryKillGetsMoreMemory) {
  Recovery recovery = retries(5);
  recovery.retry_memory_percent = 50;
  JobSpec spec = AttemptCluster::job_with(false, recovery);
  spec.memory_mb = 500;
  const JobId id = c.start(spec, {"n1"});
  c.end(id, JobState::kFailed, 1);
  EXPECT_EQ(c.job(id).spec.memory_mb, 500u);
  c.start_again(id, {"n1"});
  c.end(id, JobState::kFailed, 137, {}, Why::kMemory);
  EXPECT_EQ(c.job(id).spec.memory_mb, 750u);
  c.start_again(id, {"n1"});
  c.end(c.start_step(id), JobState::kFailed, 137, {}, Why::kMemory);
  c.end(id, JobState::kFailed, 1);
  EXPECT_EQ(c.job(id).spec.memory_mb, 1000u) << "no host has more";
}

TEST_F(Attempts, ARetryGetsNoMoreMemoryThanTheSubmitFilterAccepted) {
  Recovery recovery = retries(5);
  recovery.retry_memory_percent = 1000;
  recovery.retry_memory_limit_mb = 100;
  JobSpec spec = AttemptCluster::job_with(false, recovery);
  spec.memory_mb = 64;
  const JobId id = c.start(spec, {"n1"});
  c.end(id, JobState::kFailed, 137, {}, Why::kMemory);
  EXPECT_EQ(c.job(id).spec.memory_mb, 100u);
}

TEST_F(Attempts, ARetryKeepsItsMemoryIfItsQueueHasNoLargerHost) {
  c.join_host("small", 4, 600);
  QueueControl control{QueueAction::kUpdate, {}, bit_of(QueueChange::hosts)};
  control.queue.name = "default";
  control.queue.hosts = "small";
  ASSERT_EQ(c.run(root(), control).status, 0);
  Recovery recovery = retries(1);
  recovery.retry_memory_percent = 50;
  JobSpec spec = AttemptCluster::job_with(false, recovery);
  spec.memory_mb = 500;
  const JobId id = c.start(spec, {"small"});
  c.end(id, JobState::kFailed, 137, {}, Why::kMemory);
  EXPECT_EQ(c.shows(id), "PENDING");
  EXPECT_EQ(c.job(id).spec.memory_mb, 500u);
}

TEST_F(Attempts, AJobCannotMoveToAQueueWithAShorterGracePeriod) {
  QueueControl control;
  control.queue.name = "brief";
  control.queue.grace_s = 10;
  ASSERT_EQ(c.run(root(), control).status, 0);
  Recovery recovery;
  recovery.grace_s = 11;
  JobControl move{{c.run(alice(), AttemptCluster::job_with(false, recovery)).job},
                  JobAction::kModify};
  move.modify.queue = "brief";
  move.modify_mask = bit_of(JobChange::queue);
  EXPECT_EQ(c.run(alice(), move).message,
            "queue 'brief' allows a grace period of at most 10 s, but the job asks for 11 s");
}

TEST_F(Attempts, RefusesOptionsOutOfBounds) {
  std::vector<Recovery> bad(6, retries(1));
  bad[0].retries = 1001;
  bad[1].retry_on = {256};
  bad[2].retry_delay_s = 86'401;
  bad[3].retry_memory_percent = 1001;
  bad[4].grace_s = 121;
  bad[5].retries = 0;
  bad[5].retry_delay_s = 1;
  for (const Recovery& recovery : bad)
    EXPECT_EQ(c.run(alice(), AttemptCluster::job_with(false, recovery)).status, E_XCE_INVALID);
}

TEST_F(Attempts, AQueueSetsTheDefaults) {
  QueueControl control{QueueAction::kUpdate,
                       {},
                       bit_of(QueueChange::requeue) | bit_of(QueueChange::grace_s) |
                           bit_of(QueueChange::preemptible)};
  control.queue.name = "default";
  control.queue.requeue = control.queue.preemptible = true;
  control.queue.grace_s = 30;
  ASSERT_EQ(c.run(root(), control).status, 0);
  const JobSpec spec = c.job(c.run(alice(), a_job()).job).spec;
  EXPECT_TRUE(spec.requeue);
  EXPECT_EQ(spec.recovery->grace_s, 30u);
  const JobSpec once = Cluster::with([](JobOptions& options) { options.never_again = true; });
  EXPECT_FALSE(c.job(c.run(alice(), once).job).spec.requeue);
  Recovery longer;
  longer.grace_s = 31;
  EXPECT_EQ(c.run(alice(), AttemptCluster::job_with(false, longer)).status, E_XCE_INVALID);
}

TEST_F(Attempts, StepsGetTheGracePeriodAfterTheScriptHasEnded) {
  Recovery recovery;
  recovery.grace_s = 60;
  const JobId id = start(false, recovery), step = c.start_step(id);
  c.control(alice(), JobAction::kRequeue, {id});
  c.end(id, JobState::kKilled);
  EXPECT_EQ(c.shows(step), "RUNNING to-kill @n1");
  EXPECT_EQ(c.job(step).kill_signal, 0);
  EXPECT_EQ(c.job(step).spec.recovery->grace_s, 60u);
  EXPECT_EQ(c.job(step).attempts->stop, StopCause::kRequeued);
  EXPECT_EQ(c.about(alice(), JobAction::kCheckpoint, id, 1, "/saved"), 0);
  c.end(step, JobState::kKilled);
  EXPECT_EQ(c.shows(id), "RUNNING to-kill @n1 @n2");
  c.end(step + 1, JobState::kKilled);
  EXPECT_EQ(c.shows(id), "PENDING");
}

// ---- checkpoints --------------------------------------------------------------------------------

TEST_F(Attempts, OnlyTheRunningAttemptStoresACheckpoint) {
  const JobId id = start(true, {}, {"n1"});
  EXPECT_EQ(c.about(bob(), JobAction::kCheckpoint, id, 1, "/bob"), E_XCE_PERM);
  EXPECT_EQ(c.about(alice(), JobAction::kCheckpoint, id, 1, ""), E_XCE_INVALID);
  EXPECT_EQ(c.about(alice(), JobAction::kCheckpoint, id, 1, std::string(4096, 'x')), E_XCE_INVALID);
  EXPECT_EQ(c.about(alice(), JobAction::kCheckpoint, id, 1, "/one"), 0);
  lose("n1", HostAction::kGiveUp);
  EXPECT_EQ(c.about(alice(), JobAction::kCheckpoint, id, 1, "/stale"), E_XCE_STALE);
  c.start_again(id, {"n2"});
  EXPECT_EQ(c.about(alice(), JobAction::kCheckpoint, id, 1, "/stale"), E_XCE_STALE);
  EXPECT_EQ(c.about(alice(), JobAction::kProgress, id, 1), E_XCE_STALE);
  EXPECT_EQ(c.job(c.start_step(id)).attempts->checkpoint, "/one");
}

TEST_F(Attempts, AHungJobRestartsUntilTenStartsBringNoCheckpoint) {
  Recovery recovery;
  recovery.progress_timeout_s = 60;
  const JobId id = start(false, recovery, {"n1"});
  for (uint32_t attempt = 1; attempt <= 25; ++attempt) {
    if (attempt > 1) c.start_again(id, {"n1"});
    if (attempt <= 15) c.about(alice(), JobAction::kCheckpoint, id, attempt, "/saved");
    ASSERT_EQ(c.about(controller(), JobAction::kHung, id, attempt), 0);
    c.end(id, JobState::kKilled);
  }
  EXPECT_EQ(c.shows(id), "TIMEOUT");
  EXPECT_EQ(c.job(id).why, Why::kHung);
  EXPECT_EQ(c.job(id).reason,
            c.state.version() < kVersion08
                ? "no progress for 60 s; not requeued: it has already been started 10 times"
                : "no progress for 60 s; not requeued: 10 of its attempts were lost or hung "
                  "without a new checkpoint");
  EXPECT_EQ(attempts_of(c.job(id)).size(), 25u);
}

TEST_F(Attempts, AJobKeepsHundredsOfAttemptsAndCountsTheOlderOnes) {
  const JobId id = start(false, {}, {"n1"});
  JobControl requeue;
  requeue.ids = {id};
  requeue.action = JobAction::kRequeue;
  for (size_t run = 0; run < kMaxEarlierAttempts + 3; ++run) {
    c.end(id, JobState::kFailed, 1);
    ASSERT_EQ(c.run(alice(), requeue).count, 1u);
    c.start_again(id, {"n1"});
  }
  const std::vector<Attempt> attempts = attempts_of(c.job(id));
  ASSERT_EQ(attempts.size(), kMaxEarlierAttempts + 1);
  EXPECT_EQ(attempts.front().number, 4u);
  EXPECT_EQ(attempts.front().state, JobState::kFailed);
  EXPECT_EQ(omitted_attempts(c.job(id)), 3u);
  EXPECT_EQ(c.state.check_invariants(), std::vector<std::string>{});
}

// ---- bad hosts and the record -------------------------------------------------------------------

TEST_F(Attempts, DrainsAHostAfterThreeOutagesButNotTheWholeCluster) {
  for (const std::string host : {"n1", "n2"}) {
    for (int outage = 0; outage < 3; ++outage) {
      EXPECT_FALSE(c.host(host).drained);
      start(false, {}, {host});
      start(false, {}, {host});
      c.pass(1000);
      lose(host, HostAction::kFenced);
      c.boot(host, std::to_string(outage));
    }
  }
  EXPECT_EQ(c.host("n1").state, HostState::kDrained);
  EXPECT_EQ(
      c.host("n1").drain_reason,
      "lost 3 times in 24 hours, interrupting job 2 attempt 1, job 4 attempt 1, job 6 attempt 1");
  EXPECT_FALSE(c.host("n2").drained);
  c.run(root(), HostControl{HostAction::kResume, "n1", ""});
  EXPECT_TRUE(c.host("n1").losses.empty());
}

TEST_F(Attempts, OnlyASlurmJobsWarningMayBeDueFromTheStart) {
  c.upgrade_to(since(kVersion06));
  JobSpec spec = a_job();
  spec.time_limit_s = 60;
  spec.warn_signal = 12;
  spec.warn_before_s = 90;
  EXPECT_NE(c.run(alice(), spec).status, 0);
  JobOptions options;
  options.slurm = true;
  spec.options = options;
  EXPECT_EQ(c.job(c.run(alice(), spec).job).spec.warn_before_s, 30u);
}

TEST_F(Attempts, UsageIsTheSumOfTheScriptAndItsSteps) {
  const JobId id = start(false), step = c.start_step(id), late = c.start_step(id);
  EXPECT_EQ(c.state.queues().at("default").running, 1u);
  EXPECT_EQ(c.state.stats().running, 1u);
  c.end(step, JobState::kCompleted, 0, {1000, 200, 5, 900, 100});
  c.end(step + 1, JobState::kCompleted, 0, {2000, 300, 5});
  c.end(id, JobState::kCompleted, 0, {10, 20, 9, 7, 3});
  c.end(late, JobState::kKilled, 0, {500, 1, 5});
  EXPECT_EQ(c.job(id).usage->cpu_ms, 3510u);
  EXPECT_EQ(c.job(id).usage->user_cpu_ms, 907u);
  EXPECT_EQ(c.job(id).usage->system_cpu_ms, 103u);
  EXPECT_EQ(c.job(id).usage->peak_memory_kb, 500u);
  EXPECT_EQ(c.job(id).usage->wall_ms, 9u);
  c.control(alice(), JobAction::kRequeue, {id});
  c.end(late + 1, JobState::kKilled, 0, {90, 1, 5});
  EXPECT_EQ(last(id).usage.cpu_ms, 3600u);
  EXPECT_EQ(last(id).state, JobState::kCompleted);
}

TEST_F(Attempts, TimeAfterTheLastCheckpointAndWaitingAreLost) {
  const JobId id = start(true, {}, {"n1"});
  c.pass(60'000);
  c.about(alice(), JobAction::kCheckpoint, id, 1, "/saved");
  c.pass(15'000);
  lose("n1", HostAction::kGiveUp);
  c.pass(5000);
  c.start_again(id, {"n2"});
  c.pass(20'000);
  c.end(id, JobState::kCompleted);
  EXPECT_EQ(time_lost_ms(c.job(id), 0), 20'000u);
  EXPECT_DOUBLE_EQ(useful_share(c.job(id), 0).value_or(0), 0.8);
}

}  // namespace
}  // namespace xce::state
