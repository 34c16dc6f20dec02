// What a pass, its reasons and the estimates cost with many jobs and hosts, in easy and in
// hard workloads. By hand:
//   bazel run --config=release //scheduler/policy:policy_bench -- [jobs] [hosts] [--racks]
//       [workload...]
// --racks puts the hosts into racks of 18, which the workloads with GPUs always have.
// Events wait during the passes, the reasons and the slices, but not during "the rest".
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <string>
#include <vector>

#include "scheduler/policy/explain/estimate.h"
#include "scheduler/policy/policy_testutil.h"
#include "scheduler/policy/view/snapshot.h"
#include "scheduler/pools/planner.h"

namespace xce::sched {
namespace {

// CPU time, which varies less than the clock on a busy machine.
double cpu_ms() { return 1000.0 * static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

// Times of one kind of work.
class Times {
 public:
  template <typename Work>
  void take(Work work) {
    const double begin_ms = cpu_ms();
    work();
    const double ms = cpu_ms() - begin_ms;
    sum_ += ms;
    max_ = std::max(max_, ms);
    ++n_;
  }
  void print(const char* what) const {
    printf("  %-40s mean %8.3f ms, longest %8.3f ms\n", what, n_ == 0 ? 0 : sum_ / n_, max_);
  }

 private:
  double sum_ = 0, max_ = 0;
  int n_ = 0;
};

struct Workload {
  const char* name;
  const char* what;
  std::function<void(int, Job*)> fill;
  uint32_t host_cpus = 64;
  uint64_t host_memory_mb = 100'000;
  Backfill backfill = Backfill::kEasy;
  bool fair_share = false, preemption = false, accounts = false;
  bool gpus = false;  // 8 per host
  std::vector<uint32_t> block_sizes = {};
  bool weights = false, guarantees = false, pool = false;
};

void basic(int i, Job* job) {
  job->spec.cpus = 1 + i % 8;
  job->spec.user = "user" + std::to_string(i % 50);
  job->spec.queue = "queue" + std::to_string(i % 4);
  job->spec.time_limit_s = 600 * (1 + i % 24);
}
// Every job is a kind of its own.
void different(int i, Job* job) {
  basic(i, job);
  job->spec.cpus = 2 + i % 7;
  job->spec.memory_mb = 1 + i % 100'000;
}
// What is missing is memory, which hosts are not sorted by.
void no_memory(int i, Job* job) {
  basic(i, job);
  job->spec.cpus = 1 + i % 2;
  job->spec.memory_mb = 12'000 + i % 20'000;
}
void many_hosts(int i, Job* job) {
  different(i, job);
  job->spec.nodes = 1 + i % 32;
}
void many_users(int i, Job* job) {
  different(i, job);
  job->spec.user = "user" + std::to_string(i % 5000);
}
template <typename Ask>
void ask(Job* job, Ask ask) {
  JobOptions options = job->spec.options.get();
  ask(&options);
  job->spec.options = std::move(options);
}
// Unequal shares: tasks over as few hosts as it takes.
void tasks(int i, Job* job) {
  different(i, job);
  job->spec.cpus = 2 + i % 3;
  ask(job, [&](JobOptions* o) { o->tasks = 2 + i % 200; });
}
// Each job with an own choice of hosts, or one of a few.
void features(int i, Job* job) {
  different(i, job);
  ask(job, [&](JobOptions* o) {
    o->features = i % 2 ? "a&(b|c)" : "[a|b]";
    if (i % 10 == 0) o->refused_hosts = "host" + std::to_string(10000 + i % 1000);
  });
}
void accounts(int i, Job* job) {
  many_users(i, job);
  job->spec.account = "account" + std::to_string(i % 5000 % 200);
}
void accounts_without_memory(int i, Job* job) {
  accounts(i, job);
  job->spec.cpus = 1 + i % 2;
  job->spec.memory_mb = 12'000 + i % 20'000;
}
// Fractions of a GPU, 1 to 8 GPUs, and a tenth on 2 to 32 whole hosts, some of those in segments.
void training(int i, Job* job) {
  basic(i, job);
  const uint32_t gpus = i % 10 < 6 ? 1 : i % 10 < 9 ? 2 << (i % 10 - 6) : 8;
  job->spec.gres = std::vector<Gres>{{"gpu", gpus, {}, i % 10 == 0 ? 250'000U : 0U}};
  job->spec.cpus = gpus * (4 + i / 10 % 4);
  job->spec.memory_mb = gpus * 10'000;
  if (i % 10 != 9) return;
  job->spec.nodes = 2 << (i / 10 % 5);
  if (i / 10 % 3 == 0) ask(job, [](JobOptions* o) { o->segment = 8; });
}
void different_training(int i, Job* job) {
  training(i, job);
  job->spec.memory_mb += i / 10 % 2000;
  job->spec.time_limit_s += i % 599;
}

std::vector<Workload> workloads() {
  std::vector<Workload> all = {
      {"alike", "600 kinds of jobs, hosts full", basic},
      {"different", "each job another kind, one cpu left on each host", different, 65},
      {"memory", "each job another kind, hosts have cpus left but no memory", no_memory},
      {"wide", "each job another kind, on 1 to 32 hosts", many_hosts, 65},
      {"users", "fair share among 5,000 users", many_users, 65},
      {"preempt", "jobs of higher queues push out those of the lowest", different, 65},
      {"conservative", "conservative backfill, each job another kind", different, 65},
      {"conservative-memory", "the same, memory missing", no_memory},
      {"tasks", "2 to 201 tasks, over as many hosts as it takes", tasks, 65},
      {"tasks-conservative", "the same with conservative backfill", tasks, 65},
      {"features", "features, and hosts that are refused", features, 65},
      {"accounts", "fair share among 5,000 users in 200 accounts with limits", accounts, 65},
      {"gpus", "GPU jobs on up to 32 hosts, in racks of 18", training},
      {"gpus-different", "the same, each job another kind", different_training},
      {"gpus-blocks", "the same in strict blocks", different_training},
      {"weights", "the accounts, with priority weights", accounts, 65},
      {"guarantees", "the accounts, each with a guarantee", accounts, 65},
      {"everything", "the accounts, with weights, guarantees and a pool of 100 hosts", accounts, 65},
      {"everything-memory", "the same, hosts have cpus left but no memory", accounts_without_memory},
      {"everything-shortest", "as everything, but the shortest jobs backfill first", accounts, 65},
  };
  for (size_t i = 15; i <= 19; ++i) all[i].fair_share = all[i].accounts = true;
  all[15].weights = all[16].guarantees = true;
  for (size_t i = 17; i <= 19; ++i) all[i].weights = all[i].guarantees = all[i].pool = true;
  all[4].fair_share = true;
  all[5].preemption = true;
  all[6].backfill = all[7].backfill = all[9].backfill = Backfill::kConservative;
  all[19].backfill = Backfill::kShortest;
  all[11].fair_share = all[11].accounts = true;
  all[12].gpus = all[13].gpus = all[14].gpus = true;
  all[14].block_sizes = {18, 72};
  return all;
}

void put_hosts(const Workload& workload, int hosts, bool racks, Story* s) {
  for (int i = 0; i < hosts; ++i) {
    Host host;
    host.attrs.name = "host" + std::to_string(10000 + i);
    host.attrs.cpus = workload.host_cpus;
    host.attrs.memory_mb = workload.host_memory_mb;
    host.attrs.features = {i % 3 ? "a" : "b", i % 2 ? "b" : "c"};
    if (workload.gpus) host.attrs.gres.push_back({"gpu", 8});
    if (workload.gpus || racks) {
      host.location = "spine" + std::to_string(i / 72) + "/rack" + std::to_string(i / 18);
    }
    host.modify_index = ++s->revision;
    s->view.put_host(host);
  }
  Policy blocks;
  blocks.kind = PolicyKind::kTopology;
  blocks.topology = Topology{{}, workload.block_sizes};
  s->put(blocks);
}

void put_pool(const Workload& workload, Story* s) {
  Pool pool;
  pool.name = "cloud";
  pool.max_hosts = 100;
  pool.cpus = workload.host_cpus;
  pool.memory_mb = workload.host_memory_mb;
  Policy policy;
  policy.kind = PolicyKind::kPool;
  policy.pool = pool;
  s->put(policy);
}

void time_pool_plan(const PassOptions& limits, Story* s) {
  Times locked, rest;
  const PlanOptions options{limits};
  Snapshot snapshot = Snapshot::for_pools(options.max_jobs);
  for (bool more = true; more;) locked.take([&] { more = snapshot.read(s->view); });
  HostDemand demand;
  rest.take([&] { demand = find_demand(snapshot.build(s->now_ms).get(), s->now_ms, options); });
  locked.take([&] { plan_for_demand(&s->view, s->now_ms, options, std::move(demand)); });
  locked.print("the pool: a slice of the view");
  rest.print("the pool: the rest");
}

void run(const Workload& workload, int jobs, int hosts, bool racks) {
  printf("%s: %s\n", workload.name, workload.what);
  Story s;
  if (workload.fair_share) s.view.set_fair_share(3'600'000);
  if (workload.weights) {
    OrderSettings order;
    order.weights.age = order.weights.size = order.weights.fair_share = 1000;
    s.view.set_order(order);
  }
  if (workload.pool) put_pool(workload, &s);
  PassOptions limits;
  limits.backfill = workload.backfill;
  put_hosts(workload, hosts, racks, &s);
  for (int i = 0; i < (workload.accounts ? 5000 : 0); ++i) {
    const std::string account = "account" + std::to_string(i % 200);
    if (i < 200) {
      Policy policy;
      policy.association.account = account;
      policy.association.shares = 1 + i % 3;
      policy.association.quota = Quota{1000};
      policy.association.guaranteed_cpus = workload.guarantees ? hosts * workload.host_cpus / 400 : 0;
      s.put(policy);
    }
    s.account(account, "user" + std::to_string(i), 1, Quota{100});
  }
  for (int q = 0; q < 4; ++q) s.queue("queue" + std::to_string(q)).priority = q;
  s.queue("queue0").preemptible = workload.preemption;
  for (int i = 1; i <= jobs + hosts * (workload.gpus ? 1 : 8); ++i) workload.fill(i, &s.job(i));
  Times hear, fill, idle, one_ends, reasons, outlook, rest;
  size_t started = 0;
  const auto fill_hosts = [&] {
    for (bool goes_on = true; goes_on;) {
      Plan plan;
      std::optional<Pass> pass;
      do {
        fill.take([&] {
          if (!pass) pass.emplace(&s.view, s.now_ms, limits);
          plan.append(pass->step());
        });
      } while (!pass->has_ended());
      for (const Dispatch& dispatch : plan.dispatches) s.accept(dispatch);
      started += plan.dispatches.size();
      goes_on = !plan.dispatches.empty() || plan.more;
    }
  };
  // The first ones fill the hosts from a queue that gives way; the others come after them.
  const JobId low = workload.preemption ? hosts * 16 : 0;
  for (auto& [id, job] : s.jobs) {
    if (low != 0) job.spec.queue = id <= low ? "queue0" : "queue" + std::to_string(1 + id % 3);
    if (id <= low) s.tell(id);
  }
  s.tell_queues();
  if (low != 0) fill_hosts();
  hear.take([&] { s.tell(); });
  fill_hosts();
  printf("  %zu started, %zu wait\n", started, s.view.waiting());
  for (int i = 0; i < 5; ++i) idle.take([&] { run_pass(&s.view, s.now_ms, limits); });
  JobId ends = 1;
  for (int i = 0; i < 20; ++i) {
    while (s.jobs.count(ends) == 0 || s.jobs[ends].state != JobState::kRunning) ++ends;
    s.now_ms += 10;
    one_ends.take([&] {
      s.end(ends);
      s.round(limits);
    });
  }
  ReasonLimits of_reasons;
  of_reasons.backfill = limits.backfill;
  for (int i = 0; i < 20; ++i)
    reasons.take([&] { collect_reasons(&s.view, s.now_ms += 1000, of_reasons, nullptr); });
  std::optional<Outlook> copy;
  size_t estimates = 0;
  outlook.take([&] { copy.emplace(s.view, s.now_ms, EstimateLimits{limits}); });
  for (bool more = true; more;) outlook.take([&] { more = copy->read(s.view); });
  rest.take([&] { estimates = estimate_starts(*std::move(copy), {limits}).size(); });
  fill.print("a step that starts jobs");
  idle.print("a pass in which nothing starts");
  one_ends.print("one job ends, and a pass");
  reasons.print("a pass over the reasons");
  outlook.print("estimates: a slice of the view");
  rest.print("estimates: the rest");
  if (workload.pool) time_pool_plan(limits, &s);
  hear.print("the view hears of all jobs");
  printf("  %zu jobs have an estimate\n", estimates);
}

}  // namespace
}  // namespace xce::sched

int main(int argc, char** argv) {
  const int jobs = argc > 1 ? atoi(argv[1]) : 100'000, hosts = argc > 2 ? atoi(argv[2]) : 1000;
  const bool racks = argc > 3 && std::string(argv[3]) == "--racks";
  const int first = racks ? 4 : 3;
  for (const auto& workload : xce::sched::workloads()) {
    const auto named = [&](const char* arg) { return std::string(arg) == workload.name; };
    if (argc <= first || std::any_of(argv + first, argv + argc, named))
      run(workload, jobs, hosts, racks);
  }
  return 0;
}
