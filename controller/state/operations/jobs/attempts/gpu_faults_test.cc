// The identities of a job's GPUs, and what happens when one of them fails.
#include <gtest/gtest.h>

#include "controller/state/testing/attempts_testutil.h"
#include "model/codes/devices.h"
#include "model/types/attempts.h"
#include "model/types/gpu_devices.h"

namespace xce::state {
namespace {

constexpr char kFailure[] = "GPU 1 (GPU-n1-1 at 0000:01:00.0) of host n1 failed: Xid 79";

// n1 to n3 have four GPUs each.
class GpuFaultTest : public ::testing::Test, protected AttemptCluster {
 protected:
  GpuFaultTest() {
    for (const char* name : {"n1", "n2", "n3"}) EXPECT_EQ(join_with(name, gpus_of(name)).status, 0);
  }
  static Hardware gpus_of(const std::string& name, uint32_t count = 4) {
    Hardware hardware;
    for (uint32_t i = 0; i < count; ++i) {
      GpuDevice& gpu = hardware.gpus.emplace_back();
      gpu.number = i;
      gpu.uuid = "GPU-" + name + "-" + std::to_string(i);
      gpu.pci_address = "0000:0" + std::to_string(i) + ":00.0";
    }
    return hardware;
  }
  Result join_with(const std::string& name, Hardware hardware) {
    Join join{Role::kWorker, host(name).attrs, 1, 30000};
    join.short_leases = true;
    join.short_lease_ms = 2000;
    join.host.gres = {{"gpu", static_cast<uint32_t>(hardware.gpus.size())}};
    join.host.hardware = std::move(hardware);
    return run(a_daemon(Role::kWorker, name), join);
  }
  void fail_gpu(const std::string& name, uint32_t number) {
    Hardware hardware = gpus_of(name);
    hardware.gpus[number].fault = "Xid 79";
    EXPECT_EQ(join_with(name, hardware).status, 0);
  }
  void place(JobId id, const std::vector<std::string>& hosts) {
    Dispatch item = plan(id, hosts, job(id).spec.cpus);
    for (Alloc& alloc : item.allocs) alloc.gres = job(id).spec.gres;
    dispatch(item);
    EXPECT_EQ(job(id).state, JobState::kStarting);
  }
  JobId placed(JobSpec spec, const std::vector<std::string>& hosts, uint32_t gpus = 2) {
    spec.nodes = static_cast<uint32_t>(hosts.size());
    spec.gres = {{"gpu", gpus}};
    const JobId id = run(alice(), std::move(spec)).job;
    place(id, hosts);
    return id;
  }
  JobId begin(JobId id) {
    const std::string first = job(id).allocs[0].host;
    notify(first, {report(first, NotifyKind::kStart, id)});
    return id;
  }
  // "0=GPU-n1-0 1=GPU-n1-1 "
  std::string gpus_held(JobId id) const {
    std::string text;
    const Job held = job(id);
    for (const Alloc& alloc : held.allocs) {
      const Gres& gres = alloc.gres.at(0);
      EXPECT_EQ(gres.devices.size(), gres.indices.size());
      for (size_t i = 0; i < gres.indices.size(); ++i)
        text += std::to_string(gres.indices[i]) + "=" + device_at(gres, i).uuid + " ";
    }
    return text;
  }
};

TEST_F(GpuFaultTest, AFailedGpuRestartsOnlyItsOwnJob) {
  const JobId id = begin(placed(job_with(/*requeue=*/true), {"n1"}));
  const JobId other = begin(placed(a_job(), {"n1"}, 1));
  EXPECT_EQ(gpus_held(id), "0=GPU-n1-0 1=GPU-n1-1 ");
  fail_gpu("n1", 1);
  EXPECT_EQ(host("n1").state, HostState::kUp);
  EXPECT_EQ(host("n1").attrs.gres.at(0).indices, (std::vector<uint32_t>{0, 2, 3}));
  EXPECT_EQ(shows(other), "RUNNING @n1");
  EXPECT_EQ(shows(id), "RUNNING to-kill @n1") << "the next attempt must wait for this one's end";
  end(id, JobState::kKilled);
  ASSERT_EQ(shows(id), "PENDING");
  const Attempt first = job(id).attempts->earlier.at(0);
  EXPECT_EQ(first.state, JobState::kLost);
  EXPECT_EQ(first.reason, kFailure);
  EXPECT_EQ(first.devices.get().at(1).uuid, "GPU-n1-1");
  place(id, {"n1"});
  EXPECT_EQ(gpus_held(begin(id)), "0=GPU-n1-0 3=GPU-n1-3 ");
  fail_gpu("n1", 1);  // as reported again after a failover
  EXPECT_EQ(shows(id), "RUNNING @n1");
}

TEST_F(GpuFaultTest, AWarningWithdrawsAGpuButKeepsItsJob) {
  upgrade_to(since(kVersion06));
  const JobId id = begin(placed(a_job(), {"n1"}));
  Hardware hardware = gpus_of("n1");
  hardware.gpus[1].warning = "hot";
  EXPECT_EQ(join_with("n1", hardware).status, 0);
  EXPECT_EQ(host("n1").attrs.gres.at(0).indices, (std::vector<uint32_t>{0, 2, 3}));
  EXPECT_EQ(shows(id), "RUNNING @n1");
  EXPECT_EQ(gpus_held(placed(a_job(), {"n1"})), "2=GPU-n1-2 3=GPU-n1-3 ");
  end(id, JobState::kCompleted);
  EXPECT_EQ(job(id).state, JobState::kCompleted);
}

TEST_F(GpuFaultTest, AHeldGpuStaysHeldUnderAnotherName) {
  upgrade_to(since(kVersion06));
  begin(placed(a_job(), {"n2", "n1"}));
  Join join{Role::kWorker, host("n1").attrs, 1, 30000};
  join.host.gres = {{"gpu:a", 3, {0, 1, 2}}, {"gpu:b", 1, {3}}};
  ASSERT_EQ(run(a_daemon(Role::kWorker, "n1"), join).status, 0);
  JobSpec spec = a_job();
  spec.gres = {{"gpu", 1}};
  const auto start_with = [&](Gres gres) {
    const JobId id = run(alice(), spec).job;
    Dispatch item = plan(id, {"n1"});
    item.allocs[0].gres = {std::move(gres)};
    dispatch(item);
    return job(id).state == JobState::kStarting ? gpus_held(id) : "refused";
  };
  EXPECT_EQ(start_with({"gpu:a", 1, {1}}), "refused");
  EXPECT_EQ(start_with({"gpu:a", 1}), "2=GPU-n1-2 ");
  EXPECT_EQ(start_with({"gpu:a", 1}), "refused");
  EXPECT_EQ(start_with({"gpu:b", 1}), "3=GPU-n1-3 ");
}

TEST_F(GpuFaultTest, AFaultExplainsAFailureThatWasReportedJustBefore) {
  const JobId id = begin(placed(a_job(), {"n1"}));
  end(id, JobState::kFailed, 1);
  EXPECT_TRUE(job(id).attempts->unconfirmed);
  fail_gpu("n1", 1);
  EXPECT_EQ(job(id).state, JobState::kLost);
  EXPECT_EQ(job(id).why, Why::kHostLost);
  EXPECT_EQ(job(id).reason, kFailure);
  EXPECT_TRUE(job(id).reason.is(code::kGpuFailed));
}

TEST_F(GpuFaultTest, AFaultExplainsAFailureThatOvertookAPreemption) {
  const JobId id = begin(placed(job_with(/*requeue=*/true), {"n1"}));
  preempt(id);
  fail_gpu("n1", 1);
  end(id, JobState::kFailed, 1);
  ASSERT_EQ(shows(id), "PENDING");
  EXPECT_EQ(job(id).attempts->earlier.at(0).state, JobState::kLost);
  EXPECT_EQ(job(id).attempts->earlier.at(0).reason, kFailure);
}

TEST_F(GpuFaultTest, ASuccessACancelAndAConfirmedFailureStand) {
  const JobId failed = begin(placed(job_with(true), {"n1"}));
  end(failed, JobState::kFailed, 1);
  about(controller(), JobAction::kConfirmHosts, failed, 1);
  EXPECT_EQ(job(failed).state, JobState::kFailed);
  const JobId done = begin(placed(job_with(true), {"n1"}));
  const JobId cancelled = begin(placed(job_with(true), {"n2"}));
  fail_gpu("n1", 1);
  fail_gpu("n2", 1);
  end(done, JobState::kCompleted);
  order(alice(), JobAction::kKill, cancelled);
  end(cancelled, JobState::kKilled);
  EXPECT_EQ(job(done).state, JobState::kCompleted);
  EXPECT_EQ(job(cancelled).state, JobState::kKilled);
}

TEST_F(GpuFaultTest, AnExpeditedJobKeepsItsOtherHosts) {
  const JobId id = begin(placed(job_with(true, expedited()), {"n2", "n1"}));
  const JobId step = start_step(id);
  fail_gpu("n1", 1);
  end(id, JobState::kKilled);
  end(step, JobState::kKilled);
  EXPECT_EQ(shows(id), "RUNNING to-kill @n2 @n1");
  end(step + 1, JobState::kKilled);
  EXPECT_EQ(shows(id), "PENDING");
  EXPECT_EQ(job(id).attempts->kept_hosts, "n2");
  EXPECT_EQ(job(id).attempts->earlier.at(0).reason, kFailure);
}

TEST_F(GpuFaultTest, ANoKillJobLosesOnlyItsStepsOnAnotherHost) {
  Recovery no_kill;
  no_kill.no_kill = true;
  const JobId id = begin(placed(job_with(true, no_kill), {"n2", "n1"}));
  const JobId step = start_step(id);
  fail_gpu("n1", 1);
  EXPECT_EQ(shows(id), "RUNNING @n2 @n1");
  EXPECT_EQ(shows(step), "RUNNING @n2");
  EXPECT_EQ(shows(step + 1), "RUNNING to-kill @n1");
  silence("n1");
  end(id, JobState::kFailed, 1);
  about(controller(), JobAction::kConfirmHosts, id, 1);
  EXPECT_EQ(job(id).state, JobState::kFailed);
}

TEST_F(GpuFaultTest, AJobThatIsStartingIsStoppedOnlyIfItDoesStart) {
  const JobId id = placed(a_job(), {"n1"});
  fail_gpu("n1", 1);
  EXPECT_EQ(shows(id), "STARTING @n1");
  EXPECT_EQ(shows(begin(id)), "RUNNING to-kill @n1");
}

TEST_F(GpuFaultTest, AnotherCardWithTheSameNumberIsNotTheJobs) {
  const JobId id = begin(placed(a_job(), {"n1"}));
  Hardware swapped = gpus_of("other");
  swapped.gpus[1].fault = "Xid 79";
  join_with("n1", swapped);
  EXPECT_EQ(shows(id), "RUNNING @n1");
}

TEST_F(GpuFaultTest, StepsGetTheIdentitiesOfTheirOwnGpus) {
  JobSpec two_cpus = a_job();
  two_cpus.cpus = 2;
  const JobId id = begin(placed(two_cpus, {"n1"}, 3));
  for (const char* expected : {"0=GPU-n1-0 ", "1=GPU-n1-1 "}) {
    Step step{id, {"*"}};
    step.tasks = step.gpus = {1};
    step.share = StepShare::kExact;
    JobSpec spec = a_job();
    spec.step = std::make_shared<const Step>(step);
    const Result result = run(alice(), spec);
    ASSERT_EQ(result.message, "");
    EXPECT_EQ(gpus_held(result.job), expected);
  }
}

TEST_F(GpuFaultTest, AnAttemptListsABoundedNumberOfGpus) {
  ASSERT_EQ(join_with("n1", gpus_of("n1", 40)).status, 0);
  const Attempt attempt = current_attempt(job(placed(a_job(), {"n1"}, 40)));
  EXPECT_EQ(attempt.gpus, 40U);
  EXPECT_EQ(attempt.devices.size(), 32U);
}

TEST_F(GpuFaultTest, RefusesAnInvalidDescription) {
  const auto refusal = [this](void (*spoil)(Hardware&)) {
    Hardware hardware = gpus_of("n1");
    spoil(hardware);
    return join_with("n1", hardware).message.code();
  };
  EXPECT_EQ(refusal([](Hardware& h) { h = gpus_of("n1", kMaxHostGpus + 1); }),
            "host_has_too_many_devices");
  EXPECT_EQ(refusal([](Hardware& h) { h.gpus[0].fault.assign(kMaxDeviceTextBytes + 1, 'x'); }),
            "host_device_text_too_long");
  EXPECT_EQ(refusal([](Hardware& h) { h.gpus[0].uuid = h.gpus[1].uuid; }), "host_gpu_repeated");
  EXPECT_EQ(refusal([](Hardware& h) { h.gpus[0].number = 1; }), "host_gpu_repeated");
  EXPECT_EQ(refusal([](Hardware& h) { h.gpus[0].peers = {4}; }), "host_gpu_peer_unknown");
}

}  // namespace
}  // namespace xce::state
