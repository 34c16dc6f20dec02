// Jobs that run: from submission to the first instruction, and through to the end.
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fstream>
#include <thread>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "bench/bench.h"
#include "e2e/cluster/run.h"

namespace xce::bench {
namespace {

void submit_to_running(Run* run, Cluster* cluster, Samples* spawn) {
  note("submit -> running");
  const auto client = run->client(cluster);
  const std::string work = cluster->dir() + "/started";  // nothing but the jobs' marks are in it
  if (mkdir(work.c_str(), 0700) != 0) return run->failed("cannot make " + work);
  const int watch = inotify_init1(IN_CLOEXEC);
  inotify_add_watch(watch, work.c_str(), IN_CREATE);
  Samples samples;
  for (int i = 0; i < run->settings.pick(30, 150, 300); ++i) {
    const auto begin = Clock::now();
    xce_job_spec_t spec;
    xce_job_spec_init(&spec);
    const std::string command = absl::StrCat(": > ", work, "/", i);
    const char* args[] = {"/bin/sh", "-c", command.c_str()};
    spec.args = args;
    spec.nargs = 3;
    spec.name = "latency";
    spec.work_dir = "/tmp";
    spec.stdout_path = "/dev/null";
    if (client->submit(spec) < 0) {
      run->failed("a submission failed");
      continue;
    }
    char event[512];
    alarm(30);
    if (read(watch, event, sizeof event) <= 0) run->failed("the job did not start");
    alarm(0);
    samples.add(since_us(begin));
    usleep(20000);  // the cluster is to be idle before the next
  }
  close(watch);
  Row row;
  row.id = "running";
  row.what = "submit -> the job's first command, idle (p50)";
  row.value = samples.quantile(0.5) / 1000;
  row.unit = "ms";
  row.detail = absl::StrFormat("p99 %s", ms(samples.quantile(0.99)));
  row.beside = absl::StrFormat("fork+exec+wait, %s", ms(spawn->quantile(0.5)));
  row.ratio = samples.quantile(0.5) / spawn->quantile(0.5);
  row.target = "p50 <= 5 ms";
  row.met = row.value <= 5;
  row.bound =
      "two durable writes (submission, dispatch), the shepherd's record on disk, three execs";
  run->report.add(std::move(row));
}

// Processor time that the whole machine has spent. Nobody waits for shepherds, so their time is in
// no parent's account: the worker's share is what the other roles leave, which needs a quiet machine.
double machine_cpu_us() {
  std::string name;
  double user = 0, nice = 0, system = 0, idle = 0, disk = 0, irq = 0, softirq = 0;
  std::ifstream("/proc/stat") >> name >> user >> nice >> system >> idle >> disk >> irq >> softirq;
  return (user + nice + system + irq + softirq) * 1e6 / static_cast<double>(sysconf(_SC_CLK_TCK));
}

struct RoleTimes {  // microseconds of processor time so far
  double primary = 0, standbys = 0, scheduler = 0, worker = 0, client = 0;

  explicit RoleTimes(Cluster* cluster)
      : scheduler(cpu_us(cluster->scheduler(0).pid())), client(cpu_us(getpid())) {
    const int leads = cluster->primary();
    for (int node = 0; node < cluster->controllers(); ++node)
      (node == leads ? primary : standbys) += cpu_us(cluster->controller(node).pid());
    worker = machine_cpu_us() - primary - standbys - scheduler - client;
  }
};

// `program` prints a peer's processor time a job, with that of the command.
void add_peer_cost(Run* run, const std::string& id, const std::string& peer, const char* program,
                   const std::vector<std::string>& args, double command_us) {
  Row row{id, "the same of " + peer, 0, "us"};
  const e2e::Finished done = e2e::run(program, args, {absl::StrCat("PATH=", std::getenv("PATH"))},
                                      "", milliseconds(240000));
  if (done.code != 0 || !absl::SimpleAtod(done.out, &row.value))
    return run->report.skip(id, row.what, done.err.substr(0, done.err.find('\n')));
  row.value -= command_us;
  row.beside = "fork+exec+wait of the command";
  row.ratio = row.value / command_us;
  run->report.add(std::move(row));
}

void add_cost_row(Run* run, const RoleTimes& before, const RoleTimes& after, int jobs) {
  const double spent = machine_cpu_us();
  spawns(jobs);
  const double command = (machine_cpu_us() - spent) / jobs;
  const auto each = [&](double RoleTimes::*role) { return (after.*role - before.*role) / jobs; };
  const double worker = each(&RoleTimes::worker) - command;
  Row row{"cost", "processor time of all daemons for one job", 0, "us"};
  row.value =
      each(&RoleTimes::primary) + each(&RoleTimes::standbys) + each(&RoleTimes::scheduler) + worker;
  row.detail = absl::StrFormat(
      "primary %.0f, two standbys %.0f, scheduler %.0f, worker, shepherd and kernel %.0f; the "
      "client %.0f",
      each(&RoleTimes::primary), each(&RoleTimes::standbys), each(&RoleTimes::scheduler), worker,
      each(&RoleTimes::client));
  row.beside = absl::StrFormat("fork+exec+wait of the command, %.0f us", command);
  row.ratio = row.value / command;
  row.target = "<= 1 x, the worker <= 0.33 x";
  row.met = *row.ratio <= 1 && worker <= command / 3;
  run->report.add(std::move(row));
  add_peer_cost(run, "cost-hq", "HyperQueue with its client, nothing on disk",
                "bench/hyperqueue_cost.py", {absl::StrCat(jobs)}, command);
  if (geteuid() != 0 || access("/usr/sbin/slurmd", X_OK) != 0)
    return run->report.skip("cost-slurm", "the same of Slurm",
                            "needs root, and apt-get install slurmctld slurmd slurm-client munge");
  add_peer_cost(run, "cost-slurm", "Slurm, tasks of one array", "bench/slurm.sh", {"128", "cost"},
                command);
}

void end_to_end(Run* run, Cluster* cluster, Samples* spawn) {
  note("end to end");
  const int count = run->settings.pick(500, 2000, 10000);
  const auto client = run->client(cluster);
  const RoleTimes before(cluster);
  const auto begin = Clock::now();
  std::vector<std::thread> threads;
  threads.reserve(4);
  for (int t = 0; t < 4; ++t)
    threads.emplace_back([&, t] {
      const auto own = run->client(cluster);
      for (int i = t; i < count; i += 4) {
        xce_job_spec_t spec;
        xce_job_spec_init(&spec);
        const char* args[] = {"/bin/true"};
        spec.args = args;
        spec.nargs = 1;
        spec.name = "true";
        spec.work_dir = "/tmp";
        spec.stdout_path = "/dev/null";
        if (own->submit(spec) < 0) run->failed("a submission failed");
      }
    });
  for (std::thread& thread : threads) thread.join();
  const bool ended = wait_until(
      [&] {
        xce_cluster_status_t* status = nullptr;
        if (xcecli_clusterstatus(client->ctx(), &status) < 0) return false;
        const bool done = status->jobs_pending + status->jobs_running == 0;
        xce_free_cluster_status(status);
        return done;
      },
      milliseconds(120000));
  if (!ended) run->failed("jobs did not end");
  const double rate = count / since_us(begin) * 1e6;
  add_cost_row(run, before, RoleTimes(cluster), count);
  const double limit = 1e6 / spawn->quantile(0.5);
  Row row;
  row.id = "end-to-end";
  row.what = absl::StrCat("end to end, one worker, ", count, " x true");
  row.value = rate;
  row.unit = "jobs/s";
  row.beside = absl::StrFormat("fork+exec+wait one by one, %.0f /s", limit);
  row.ratio = rate / limit;
  row.target = ">= 0.8 x";
  row.met = *row.ratio >= 0.8;
  row.bound =
      "two cores for everything: two forks and two synced records a job beside the three "
      "controllers";
  run->report.add(std::move(row));
}

}  // namespace

void whole_jobs(Run* run) {
  if (!run->settings.wants({"running", "end-to-end"})) return;
  ClusterOptions options;
  options.workers = 1;
  options.schedulers = 1;
  options.worker_cpus = 64;
  const auto cluster = run->cluster(options);
  if (cluster == nullptr) return;
  Samples spawn = spawns(run->settings.pick(300, 1000, 2000));
  if (run->settings.wants({"running"})) submit_to_running(run, cluster.get(), &spawn);
  if (run->settings.wants({"end-to-end"})) end_to_end(run, cluster.get(), &spawn);
}

}  // namespace xce::bench
