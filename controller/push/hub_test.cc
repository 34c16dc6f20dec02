#include "controller/push/hub.h"

#include <gtest/gtest.h>

namespace xce::push {
namespace {

std::vector<Event> job(JobId id, const std::string& host = "",
                       JobState state = JobState::kRunning) {
  Job job;
  job.id = id;
  job.state = host.empty() ? JobState::kPending : state;
  if (!host.empty()) job.allocs.push_back({host, 1, 0, {}});
  return {job};
}

std::vector<JobId> jobs_to(const Hub::Out& out, ConnId conn) {
  std::vector<JobId> ids;
  for (const Delivery& delivery : out.deliveries)
    for (ConnId to : delivery.to)
      if (to == conn)
        for (const Item& item : delivery.batch->items)
          if (const auto* event = std::get_if<EventPtr>(&item))
            if (const auto* job = std::get_if<Job>(event->get())) ids.push_back(job->id);
  return ids;
}

std::shared_ptr<Flow> flow() { return std::make_shared<Flow>(); }

TEST(Hub, EverySubscriberGetsTheSameBatch) {
  Hub hub;
  hub.join(1, Role::kScheduler, "", flow(), nullptr);
  hub.join(2, Role::kApiserver, "", flow(), nullptr);
  hub.add(1, job(1));
  hub.add(2, job(2));
  const auto out = hub.flush();
  ASSERT_EQ(out.deliveries.size(), 1u);
  EXPECT_EQ(out.deliveries[0].to.size(), 2u);
  EXPECT_EQ(out.deliveries[0].batch->revision, 2u);
  EXPECT_TRUE(hub.flush().deliveries.empty());
}

TEST(Hub, ASecondWorkerOfAHostEndsTheFirst) {
  Hub hub;
  hub.join(1, Role::kWorker, "n1", flow(), nullptr);
  hub.join(2, Role::kWorker, "n1", flow(), nullptr);
  hub.join(2, Role::kWorker, "n1", flow(), nullptr);
  EXPECT_FALSE(hub.subscribed(1));
  EXPECT_EQ(hub.flush().finished, std::vector<ConnId>{1});
}

TEST(Hub, ServesManyWorkersOverSeveralFlushesAndStarvesNone) {
  HubOptions options;
  options.queues_per_flush = 2;
  Hub hub(options);
  for (ConnId conn = 1; conn <= 5; ++conn)
    hub.join(conn, Role::kWorker, std::to_string(conn), flow(), nullptr);
  hub.join(6, Role::kScheduler, "", flow(), nullptr);
  Index index = 0;
  for (const std::vector<size_t>& expected : std::vector<std::vector<size_t>>{
           {1, 1, 0, 0, 0, 5}, {0, 0, 2, 2, 0, 5}, {0, 0, 0, 0, 3, 5}, {3, 3, 0, 0, 0, 5}}) {
    for (JobId id = 1; id <= 5; ++id) hub.add(++index, job(id, std::to_string(id)));
    const auto out = hub.flush();
    std::vector<size_t> got;
    for (ConnId conn = 1; conn <= 6; ++conn) got.push_back(jobs_to(out, conn).size());
    EXPECT_EQ(got, expected);
    EXPECT_TRUE(out.more);
  }
  EXPECT_TRUE(hub.flush().more);
  EXPECT_FALSE(hub.flush().more);
}

TEST(Hub, ReportsProgressWithinTheHostsOfOneJob) {
  std::vector<Event> events = job(1, "n0");
  for (int i = 1; i < 1024; ++i)
    std::get<Job>(events[0]).allocs.push_back({"n" + std::to_string(i), 1, 0, {}});
  int calls = 0;
  Hub().add(1, std::move(events), [&calls] { ++calls; });
  EXPECT_EQ(calls, 4);
}

TEST(Hub, ManyOldEventsAreFreedOverSeveralFlushes) {
  HubOptions options;
  options.ring_events = 10;
  Hub hub(options);
  hub.join(1, Role::kWorker, "n1", flow(), nullptr);
  for (JobId id = 1; id <= 10'000; ++id) hub.add(id, job(id));
  EXPECT_TRUE(hub.flush().more);
  EXPECT_TRUE(hub.flush().more);
  EXPECT_FALSE(hub.flush().more);
}

TEST(Hub, WorkersThatDoNotReadTakeNoTurn) {
  HubOptions options;
  options.queues_per_flush = 1;
  Hub hub(options);
  for (ConnId conn = 1; conn <= 3; ++conn) {
    const auto unsent = flow();
    if (conn < 3) unsent->bytes = options.high_water_bytes;
    hub.join(conn, Role::kWorker, std::to_string(conn), unsent, nullptr);
    hub.add(conn, job(conn, std::to_string(conn)));
  }
  const auto out = hub.flush();
  EXPECT_EQ(jobs_to(out, 3), std::vector<JobId>{3});
  EXPECT_FALSE(out.more);
}

TEST(Hub, WorkersGetNoDependencies) {
  Hub hub;
  hub.join(1, Role::kWorker, "n1", flow(), nullptr);
  hub.join(2, Role::kWorker, "n2", flow(), nullptr);
  hub.send_digests(2);
  Job wide;
  wide.id = 1;
  wide.state = JobState::kStarting;
  wide.allocs = {{"n1", 1, 0, {}}, {"n2", 1, 0, {}}};
  wide.spec.dependencies = std::vector<Dependency>(2000);
  hub.add(1, {wide});
  const auto out = hub.flush();
  ASSERT_EQ(out.deliveries.size(), 2u);
  for (const Delivery& delivery : out.deliveries) {
    const Event& event = *std::get<EventPtr>(delivery.batch->items.at(0));
    EXPECT_TRUE(std::get<Job>(event).spec.dependencies.empty());
  }
}

TEST(Hub, OnlyTheOwnerAndAdministratorsGetPrivateFields) {
  Hub hub;
  hub.join(1, Role::kApiserver, "", flow(), nullptr);
  ConnId conn = 1;
  for (const std::string user : {"ann", "bob", "root"}) {
    hub.subscribe(++conn, Role::kUser, "", flow(), 0, nullptr);
    hub.reveal_jobs_of(conn, user, user == "root");
    hub.watch(++conn, Role::kUser, flow(), {1}, nullptr);
    hub.reveal_jobs_of(conn, user, user == "root");
  }
  Job secret;
  secret.id = 1;
  secret.spec.user = "ann";
  JobOptions options;
  options.command = "job.sh --token=x";
  secret.spec.options = options;
  hub.add(1, {secret});
  std::map<ConnId, bool> sees;
  for (const Delivery& delivery : hub.flush().deliveries)
    for (const ConnId to : delivery.to)
      sees[to] = !std::get<Job>(*std::get<EventPtr>(delivery.batch->items.at(0)))
                      .spec.options->command.empty();
  const std::map<ConnId, bool> expected = {{1, false}, {2, true}, {3, true}, {4, false},
                                           {5, false}, {6, true}, {7, true}};
  EXPECT_EQ(sees, expected);
}

TEST(Hub, AWorkerHearsOfItsHostAlone) {
  Hub hub;
  hub.join(1, Role::kWorker, "h1", flow(), nullptr);
  hub.join(2, Role::kWorker, "h2", flow(), nullptr);
  hub.add(1, job(1, "h1"));
  hub.add(2, job(2));
  hub.add(3, {Event(OutboxApplied{"h2", 9})});
  const auto out = hub.flush();
  EXPECT_EQ(jobs_to(out, 1), std::vector<JobId>{1});
  EXPECT_TRUE(jobs_to(out, 2).empty());
  EXPECT_EQ(out.deliveries.size(), 2u);  // h2: its outbox
}

std::string host_name(ConnId conn) { return "h" + std::to_string(conn); }

Job wide_job(ConnId hosts, JobState state) {
  Job job;
  job.id = 2;
  job.state = state;
  job.spec.body = std::make_shared<const JobBody>(JobBody{"#!/bin/sh\n", {}, {}});
  for (ConnId conn = 1; conn <= hosts; ++conn)
    job.allocs.push_back({host_name(conn), static_cast<uint32_t>(conn), 0, {}});
  return job;
}

// What workers 1 to `hosts` get of this record. Worker 3 takes no digests.
Hub::Out sent_to_workers(ConnId hosts, const Job& job) {
  Hub hub;
  for (ConnId conn = 1; conn <= hosts; ++conn) {
    hub.join(conn, Role::kWorker, host_name(conn), flow(), nullptr);
    if (conn != 3) hub.send_digests(conn);
  }
  hub.add(1, {job});
  return hub.flush();
}

Job record_for(const Hub::Out& out, ConnId conn) {
  for (const Delivery& delivery : out.deliveries)
    if (delivery.to.front() == conn)
      return std::get<Job>(*std::get<EventPtr>(delivery.batch->items.front()));
  return {};
}

TEST(Hub, OnlyTheWorkerThatLaunchesAJobGetsItsFullRecord) {
  const Job starting = wide_job(100, JobState::kStarting);
  const auto out = sent_to_workers(100, starting);
  for (const ConnId conn : {1, 3}) {
    EXPECT_EQ(record_for(out, conn).allocs, starting.allocs);
    EXPECT_EQ(record_for(out, conn).spec.body, starting.spec.body);
  }
  EXPECT_EQ(record_for(out, 7).allocs, (std::vector{starting.allocs[0], starting.allocs[6]}));
  EXPECT_EQ(record_for(out, 7).spec.body, nullptr);

  const auto later = sent_to_workers(100, wide_job(100, JobState::kRunning));
  EXPECT_EQ(record_for(later, 1).allocs, std::vector{starting.allocs[0]});
  EXPECT_EQ(record_for(later, 1).spec.body, nullptr);
  EXPECT_EQ(record_for(later, 3).allocs, starting.allocs);
}

TEST(Hub, ADigestKeepsTheOrdersForTheWorker) {
  Job step = wide_job(1, JobState::kRunning);
  step.spec.step = std::make_shared<const Step>(Step{1, {"h1", "h2"}, 4});
  step.spec.time_limit_s = 60;
  step.desired = Desired::kKill;
  step.kill_signal = 9;
  Recovery recovery;
  recovery.grace_s = 30;
  step.spec.recovery = recovery;
  AttemptLog log;
  log.earlier.resize(3);
  log.lease_ms = 2000;
  log.lost_host = "h2";
  step.attempts = log;
  const Job digest = record_for(sent_to_workers(1, step), 1);
  EXPECT_EQ(digest.spec.step->job, 1u);
  EXPECT_EQ(digest.spec.step->attempt, 4u);
  EXPECT_EQ(digest.spec.time_limit_s, 60u);
  EXPECT_EQ(digest.desired, Desired::kKill);
  EXPECT_EQ(digest.kill_signal, 9);
  EXPECT_EQ(digest.spec.recovery->grace_s, 30u);
  EXPECT_EQ(digest.attempts->lease_ms, 2000u);
  EXPECT_EQ(digest.attempts->lost_host, "h2");
  EXPECT_TRUE(digest.spec.step->hosts.empty());
  EXPECT_TRUE(digest.attempts->earlier.empty());
}

TEST(Hub, ADigestOmitsTheHostsOfAnAttemptWhoseOutcomeWasAssumed) {
  Job job = wide_job(100, JobState::kPending);
  AttemptLog log;
  log.assumed_allocs = job.allocs.get();
  job.attempts = log;
  const Job digest = record_for(sent_to_workers(100, job), 7);
  EXPECT_EQ(digest.id, job.id);
  EXPECT_TRUE(digest.attempts->assumed_allocs.empty());
}

TEST(Hub, OnlySchedulersGetAWideStepWithoutItsHostList) {
  Job step = wide_job(1, JobState::kRunning);
  step.spec.step = std::make_shared<const Step>(Step{1, std::vector<std::string>(100, "h")});
  Hub hub;
  hub.join(1, Role::kScheduler, "", flow(), nullptr);
  hub.join(2, Role::kApiserver, "", flow(), nullptr);
  hub.add(1, {step});
  const auto out = hub.flush();
  EXPECT_EQ(record_for(out, 1).spec.step->job, 1u);
  EXPECT_TRUE(record_for(out, 1).spec.step->hosts.empty());
  EXPECT_EQ(record_for(out, 2).spec.step->hosts.size(), 100u);
}

TEST(Hub, TheBytesSentToWorkersGrowLinearlyWithTheHostsOfAJob) {
  const auto bytes = [](ConnId hosts) {
    int64_t sum = 0;
    for (const Delivery& delivery :
         sent_to_workers(hosts, wide_job(hosts, JobState::kStarting)).deliveries)
      sum += delivery.batch->estimated_bytes * static_cast<int64_t>(delivery.to.size());
    return sum;
  };
  EXPECT_LE(bytes(1000), 11 * bytes(100));
}

TEST(Hub, WhoWatchesJobsHearsOfThemAlone) {
  Hub hub;
  hub.watch(1, Role::kUser, flow(), {7, 9, 9}, nullptr);
  hub.watch(2, Role::kUser, flow(), {9}, nullptr);
  hub.join(3, Role::kWorker, "h1", flow(), nullptr);
  hub.add(1, job(7, "h1"));
  hub.add(2, job(8));
  hub.add(3, job(9));
  hub.add(4, {Event(Host{})});
  const auto out = hub.flush();
  EXPECT_EQ(jobs_to(out, 1), (std::vector<JobId>{7, 9}));
  EXPECT_EQ(jobs_to(out, 2), (std::vector<JobId>{9}));
  EXPECT_EQ(jobs_to(out, 3), (std::vector<JobId>{7}));
  hub.add(5, job(8));
  EXPECT_TRUE(hub.flush().deliveries.empty()) << "what nobody watches costs nobody anything";
  hub.add(6, {Event(JobRemoved{9})});
  EXPECT_EQ(hub.flush().deliveries.size(), 2u);
}

// One record for tasks 11..20 of an array: each watcher hears of its own.
TEST(Hub, WhoWatchesTasksHearsOfTheRecordThatStandsForThem) {
  const auto record = [](JobState state) {
    Job job;
    job.id = job.array_id = 11;
    job.tasks = 10;
    job.indices = TaskIndices(std::vector<IndexRange>{{100, 10, 2}});
    job.state = state;
    return std::vector<Event>{job};
  };
  const auto told = [](const Hub::Out& out, ConnId conn) {
    std::string line;
    for (const Delivery& delivery : out.deliveries)
      for (const Item& item : delivery.to[0] == conn ? delivery.batch->items : std::vector<Item>())
        if (const auto* job = std::get_if<Job>(std::get<EventPtr>(item).get()))
          line += std::to_string(job->id) + "+" + std::to_string(job->tasks) + "[" +
                  std::to_string(job->array_index) + "] ";
        else if (const auto* gone = std::get_if<JobRemoved>(std::get<EventPtr>(item).get()))
          line += std::to_string(gone->id) + "+" + std::to_string(gone->tasks) + " gone ";
    return line;
  };
  Hub hub;
  hub.watch(1, Role::kUser, flow(), {13}, nullptr);
  hub.watch(2, Role::kUser, flow(), {3, 12, 17, 21}, nullptr);
  hub.watch(3, Role::kUser, flow(), {10, 21}, nullptr);
  hub.add(1, record(JobState::kKilled));
  hub.add(2, {Event(JobRemoved{11, 10})});
  const auto out = hub.flush();
  EXPECT_EQ(told(out, 1), "13+1[104] 13+1 gone ");
  EXPECT_EQ(told(out, 2), "12+6[102] 12+6 gone ");
  EXPECT_EQ(told(out, 3), "");
}

TEST(Hub, BodiesAreForWorkersAlone) {
  Hub hub;
  hub.join(1, Role::kWorker, "h1", flow(), nullptr);
  hub.join(2, Role::kScheduler, "", flow(), nullptr);
  std::vector<Event> events = job(1, "h1");
  std::get<Job>(events[0]).spec.body = std::make_shared<JobBody>();
  hub.add(1, std::move(events));
  for (const Delivery& delivery : hub.flush().deliveries) {
    const auto& event = std::get<EventPtr>(delivery.batch->items.at(0));
    EXPECT_EQ(std::get<Job>(*event).spec.body != nullptr, delivery.to[0] == 1);
  }
}

TEST(Hub, WatchingEndsWithTheConnectionOrTheNextSubscription) {
  Hub hub;
  hub.watch(1, Role::kUser, flow(), {7}, nullptr);
  hub.watch(2, Role::kUser, flow(), {7}, nullptr);
  hub.remove(2);
  hub.watch(1, Role::kUser, flow(), {8}, nullptr);
  hub.add(1, job(7));
  EXPECT_TRUE(hub.flush().deliveries.empty());
  hub.add(2, job(8));
  EXPECT_EQ(jobs_to(hub.flush(), 1), (std::vector<JobId>{8}));
  hub.end_all();
  EXPECT_EQ(hub.flush().finished, (std::vector<ConnId>{1}));
  hub.add(3, job(8));
  EXPECT_TRUE(hub.flush().deliveries.empty());
}

TEST(Hub, AWorkerHearsOfTheJobThatItLoses) {
  Hub hub;
  hub.join(1, Role::kWorker, "h1", flow(), nullptr);
  hub.add(1, job(1, "h1"));
  hub.add(2, job(1));  // requeued
  hub.add(3, job(1));
  EXPECT_EQ(jobs_to(hub.flush(), 1), (std::vector<JobId>{1, 1}));
}

TEST(Hub, ItemsForOneConsumerComeInOrderWithItsEvents) {
  HubOptions options;
  options.batch_events = 1;
  Hub hub(options);
  hub.join(1, Role::kScheduler, "", flow(), nullptr);
  hub.join(2, Role::kScheduler, "", flow(), nullptr);
  hub.add(1, job(1));
  hub.add(2, job(2));
  hub.add(3, job(3));
  hub.to_schedulers(Wakeup{});
  const auto out = hub.flush();
  EXPECT_EQ(jobs_to(out, 1), (std::vector<JobId>{1, 2, 3}));
  EXPECT_EQ(jobs_to(out, 2), (std::vector<JobId>{1, 2, 3}));
}

TEST(Hub, ALaggingConsumerCatchesUpInOrder) {
  HubOptions options;
  options.batch_events = 2;
  Hub hub(options);
  const auto slow = flow();
  hub.join(1, Role::kScheduler, "", slow, nullptr);
  slow->bytes = options.high_water_bytes;
  for (Index i = 1; i <= 3; ++i) hub.add(i, job(i));
  EXPECT_TRUE(hub.flush().deliveries.empty());
  EXPECT_TRUE(slow->blocked.load());
  hub.join(2, Role::kScheduler, "", flow(), nullptr);
  slow->bytes = 0;
  for (Index i = 4; i <= 6; ++i) hub.add(i, job(i));
  const auto out = hub.flush();
  EXPECT_EQ(jobs_to(out, 1), (std::vector<JobId>{1, 2, 3, 4, 5, 6}));
  EXPECT_EQ(jobs_to(out, 2), (std::vector<JobId>{4, 5, 6}));
}

TEST(Hub, WhoFallsOutOfTheRingIsDropped) {
  HubOptions options;
  options.ring_events = 1;
  options.lag_events = 2;
  Hub hub(options);
  const auto slow = flow();
  hub.join(1, Role::kScheduler, "", slow, nullptr);
  slow->bytes = options.high_water_bytes;
  for (Index i = 1; i <= 3; ++i) hub.add(i, job(i));
  EXPECT_EQ(hub.flush().too_slow, std::vector<ConnId>{1});
  EXPECT_FALSE(hub.subscribed(1));
}

// Large events count for what they are: the ring is bounded in memory, too.
TEST(Hub, TheRingIsBoundedInBytes) {
  const auto large = [](JobId id) {
    std::vector<Event> events = job(id);
    std::get<Job>(events[0]).spec.comment = std::string(4000, 'c');
    return events;
  };
  HubOptions options;
  constexpr int64_t kEachBytes = 4200 + sizeof(Event);
  options.ring_bytes = 3 * kEachBytes + kEachBytes / 2;
  options.lag_bytes = 8 * kEachBytes + kEachBytes / 2;
  Hub hub(options);
  for (Index i = 1; i <= 5; ++i) hub.add(i, large(i));
  const auto resumes = [&](ConnId conn, Index from) {
    hub.subscribe(conn, Role::kUser, "", flow(), from, nullptr);
    return jobs_to(hub.flush(), conn).size();
  };
  EXPECT_EQ(resumes(1, 2), 3u);
  EXPECT_EQ(resumes(2, 1), 0u);  // that is gone
  hub.remove(2);
  const auto slow = flow();
  hub.join(3, Role::kScheduler, "", slow, nullptr);
  slow->bytes = options.high_water_bytes;
  for (Index i = 6; i <= 13; ++i) hub.add(i, large(i));
  EXPECT_TRUE(hub.flush().too_slow.empty());
  for (Index i = 14; i <= 16; ++i) hub.add(i, large(i));
  EXPECT_EQ(hub.flush().too_slow, std::vector<ConnId>{3});
}

TEST(Hub, ABatchThatCutsAnEntryPromisesLess) {
  HubOptions options;
  options.batch_events = 2;
  Hub hub(options);
  hub.join(1, Role::kScheduler, "", flow(), nullptr);
  std::vector<Event> three = {job(1)[0], job(2)[0], job(3)[0]};
  hub.add(7, three);
  const auto out = hub.flush();
  ASSERT_EQ(out.deliveries.size(), 2u);
  EXPECT_EQ(out.deliveries[0].batch->revision, 6u);
  EXPECT_EQ(out.deliveries[1].batch->revision, 7u);
}

TEST(Hub, ResumesFromARevisionOrTellsOfTheGap) {
  HubOptions options;
  options.ring_events = 3;
  Hub hub(options);
  for (Index i = 1; i <= 5; ++i) hub.add(i, job(i));
  hub.subscribe(1, Role::kUser, "", flow(), 3, nullptr);
  hub.subscribe(2, Role::kUser, "", flow(), 1, nullptr);
  hub.subscribe(3, Role::kUser, "", flow(), 5, nullptr);
  hub.subscribe(4, Role::kUser, "", flow(), 0, nullptr);
  const auto out = hub.flush();
  EXPECT_EQ(jobs_to(out, 1), (std::vector<JobId>{4, 5}));
  ASSERT_EQ(out.deliveries.size(), 2u);
  bool gap = false;
  for (const Delivery& delivery : out.deliveries)
    if (delivery.to[0] == 2) gap = std::holds_alternative<Gap>(delivery.batch->items[0]);
  EXPECT_TRUE(gap);
}

TEST(Hub, EndTellsOfTheGapLast) {
  Hub hub;
  hub.join(1, Role::kScheduler, "", flow(), nullptr);
  hub.end_all();
  hub.add(1, job(1));
  const auto out = hub.flush();
  ASSERT_EQ(out.deliveries.size(), 1u);
  EXPECT_TRUE(std::holds_alternative<Gap>(out.deliveries[0].batch->items[0]));
  EXPECT_EQ(out.finished, std::vector<ConnId>{1});
}

}  // namespace
}  // namespace xce::push
