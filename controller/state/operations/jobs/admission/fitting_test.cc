// What jobs ask of their hosts: tasks, features, names, memory a processor.
#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

// n1 to n4 with 16 processors each; n4 has the feature big and two gpus of a kind.
struct FourHosts : Cluster {
  FourHosts() {
    upgrade_to(since(kSlurmVersion));
    join_scheduler("s", 1);
    for (const std::string name : {"n1", "n2", "n3", "n4"}) {
      Join join;
      join.role = Role::kWorker;
      join.host.name = name;
      join.host.cpus = 16;
      join.host.memory_mb = 64000;
      join.host.features = {name == "n4" ? "big" : "small"};
      if (name == "n4") join.host.gres = {{"gpu:h100", 2, {4, 5}}};
      join.instance = 1;
      run(a_daemon(Role::kWorker, name), join);
    }
    Queue queue;
    queue.name = "short";
    queue.hosts = "n[1-2]";
    queue.max_time_s = 600;
    queue.default_memory_per_cpu_mb = 100;
    run(root(), QueueControl{QueueAction::kCreate, queue});
  }
  // Of a submission that must fit: why it is refused.
  Why refusal(JobSpec spec) {
    spec = with([](JobOptions& options) { options.must_fit = true; }, std::move(spec));
    return run(alice(), std::move(spec)).why;
  }
  // With so many tasks on each host.
  std::string place(JobId id, std::vector<std::pair<std::string, uint32_t>> hosts) {
    Dispatch item = plan(id, {});
    for (auto& [host, tasks] : hosts) {
      Alloc alloc;
      alloc.host = std::move(host);
      alloc.cpus = tasks * state.job(id)->spec.cpus;
      alloc.tasks = tasks;
      item.allocs.push_back(std::move(alloc));
    }
    return dispatch(std::move(item));
  }
};

TEST(MustFit, RefusesWhatNoHostsOfTheClusterCouldEverRun) {
  FourHosts c;
  JobSpec job = a_job();
  EXPECT_EQ(c.refusal(job), Why::kNone);
  job.nodes = 9;
  EXPECT_EQ(c.refusal(job), Why::kBadNodes);
  job = a_job();
  job.cpus = 64;
  EXPECT_EQ(c.refusal(job), Why::kBadResources);
  job = a_job();
  job.memory_mb = 900'000;
  EXPECT_EQ(c.refusal(job), Why::kBadResources);
  job = a_job();
  job.gres = {{"gpu", 9}};
  EXPECT_EQ(c.refusal(job), Why::kBadResources);
  job.gres = {{"gpu", 2}};
  EXPECT_EQ(c.refusal(job), Why::kNone);
  job.queue = "short";  // has no gpus
  EXPECT_EQ(c.refusal(job), Why::kBadResources);
  EXPECT_EQ(c.refusal(c.with([](JobOptions& o) { o.wanted_hosts = "n9"; })), Why::kBadHost);
  EXPECT_EQ(c.refusal(c.with([](JobOptions& o) { o.features = "nofeature"; })), Why::kBadFeature);
  EXPECT_EQ(c.refusal(c.with([](JobOptions& o) { o.tasks = 64; })), Why::kNone);
  EXPECT_EQ(c.refusal(c.with([](JobOptions& o) { o.tasks = 65; })), Why::kBadResources);
  job = a_job();
  job.nodes = 9;
  job = c.with([](JobOptions& o) { o.wait_for_hosts = true; }, job);
  EXPECT_EQ(c.run(alice(), job).status, 0) << "hosts may come";
}

struct FourHostsOf06 : FourHosts {
  FourHostsOf06() {
    upgrade_to(since(kVersion06));
  }
};

TEST(MustFit, RefusesARequiredHostThatLacksResources) {
  FourHostsOf06 c;
  JobSpec job = a_job();
  job.gres = {{"gpu", 1}};
  EXPECT_EQ(c.refusal(c.with([](JobOptions& o) { o.wanted_hosts = "n4"; }, job)), Why::kNone);
  EXPECT_EQ(c.refusal(c.with([](JobOptions& o) { o.wanted_hosts = "n1"; }, job)),
            Why::kBadResources);
}

TEST(MustFit, RefusesContiguousHostsIfAllChoicesHaveAGap) {
  FourHostsOf06 c;
  const auto fits = [&c](uint32_t nodes, uint32_t tasks, const char* refused, const char* wanted) {
    JobSpec job = c.with([&](JobOptions& o) {
      o.contiguous = true;
      o.max_nodes = 4;
      o.tasks = tasks;
      o.refused_hosts = refused;
      o.wanted_hosts = wanted;
    });
    job.nodes = nodes;
    return c.refusal(job) == Why::kNone;
  };
  EXPECT_FALSE(fits(2, 0, "n[2-3]", ""));
  EXPECT_TRUE(fits(1, 0, "n[2-3]", ""));
  EXPECT_TRUE(fits(2, 0, "n2", "n4"));
  EXPECT_FALSE(fits(2, 0, "n2", "n1"));
  EXPECT_TRUE(fits(1, 32, "n2", ""));
  EXPECT_FALSE(fits(1, 33, "n2", ""));
}

TEST(Refusals, SayInAWordWhatIsWrong) {
  FourHosts c;
  const auto why = [&](JobSpec spec) { return c.run(alice(), std::move(spec)).why; };
  JobSpec job = a_job();
  job.queue = "nonesuch";
  EXPECT_EQ(why(job), Why::kBadQueue);
  job.queue = "short";
  job.time_limit_s = 3600;
  EXPECT_EQ(why(job), Why::kBadTime);
  job = a_job();
  job.dependencies = {{DependencyKind::kAfterOk, 999'999}};
  EXPECT_EQ(why(job), Why::kBadDependency);
  job = a_job();
  job.array = {1, 1};
  EXPECT_EQ(why(job), Why::kBadArray);
  EXPECT_EQ(why(c.with([](JobOptions& o) { o.reservation = "nonesuch"; })), Why::kBadReservation);
  EXPECT_EQ(why(c.with([](JobOptions& o) { o.features = "a&&b"; })), Why::kBadFeature);
  EXPECT_EQ(why(c.with([](JobOptions& o) { o.licenses = {{"matlab", 1}}; })), Why::kBadResources);
}

TEST(Dispatches, GiveEachTaskItsProcessorsOnAsManyHostsAsWereAskedFor) {
  FourHosts c;
  JobSpec job = c.with([](JobOptions& o) {
    o.tasks = 5;
    o.max_nodes = 3;
    o.tasks_per_host = 3;
  });
  job.cpus = 2;
  job.nodes = 2;
  const JobId id = c.run(alice(), job).job;
  EXPECT_EQ(c.place(id, {{"n1", 5}}), "INVALID: ") << "one host is too few";
  EXPECT_EQ(c.place(id, {{"n1", 4}, {"n2", 1}}), "INVALID: ") << "four tasks are too many there";
  EXPECT_EQ(c.place(id, {{"n1", 2}, {"n2", 2}}), "INVALID: ") << "one task is missing";
  EXPECT_EQ(c.place(id, {{"n1", 3}, {"n2", 2}}),
            "ok: host n1 UP 6/16, host n2 UP 4/16, job 1 STARTING @n1 @n2");
}

TEST(Dispatches, GoToHostsThatTheJobAndItsQueueAllow) {
  FourHosts c;
  JobSpec job = a_job();
  job.queue = "short";
  const JobId of_queue = c.run(alice(), job).job;
  EXPECT_EQ(c.job(of_queue).spec.options->memory_per_cpu_mb, 100u);
  job = c.with([](JobOptions& o) { o.features = "big"; });
  const JobId big = c.run(alice(), job).job;
  job = c.with([](JobOptions& o) { o.wanted_hosts = "n3"; });
  const JobId third = c.run(alice(), job).job;
  job = c.with([](JobOptions& o) { o.begin_ms = 2'000'000; });
  const JobId later = c.run(alice(), job).job;
  EXPECT_EQ(c.job(later).why, Why::kBegin);
  Dispatch item = c.plan(of_queue, {"n3"});
  item.allocs[0].memory_mb = 100;
  EXPECT_EQ(c.dispatch(item), "STALE: ");
  EXPECT_EQ(c.dispatch(c.plan(big, {"n1"})), "STALE: ");
  EXPECT_EQ(c.dispatch(c.plan(third, {"n1"})), "STALE: ");
  EXPECT_EQ(c.dispatch(c.plan(later, {"n1"})), "STALE: ");
  item.allocs[0].host = "n2";
  EXPECT_EQ(c.dispatch(item), "ok: host n2 UP 1/16, job 1 STARTING @n2");
  EXPECT_EQ(c.dispatch(c.plan(big, {"n4"})), "ok: host n4 UP 1/16, job 2 STARTING @n4");
  EXPECT_EQ(c.dispatch(c.plan(third, {"n3"})), "ok: host n3 UP 1/16, job 3 STARTING @n3");
  c.pass(1'000'000);
  EXPECT_EQ(c.dispatch(c.plan(later, {"n1"})), "ok: host n1 UP 1/16, job 4 STARTING @n1");
}

TEST(Resources, OfATypeHaveTheNumbersThatTheirHostTells) {
  FourHosts c;
  JobSpec job = a_job();
  job.gres = {{"gpu", 1}};
  const JobId id = c.run(alice(), job).job;
  Dispatch item = c.plan(id, {"n4"});
  EXPECT_EQ(c.dispatch(item), "INVALID: ");
  item.allocs[0].gres = {{"gpu:h100", 1}};
  c.dispatch(item);
  EXPECT_EQ(c.job(id).allocs[0].gres[0].indices, std::vector<uint32_t>{4});
}

}  // namespace
}  // namespace xce::state
