#include "bench/short_jobs.h"

#include <unistd.h>

#include <fstream>
#include <functional>
#include <memory>
#include <numeric>
#include <optional>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "e2e/framework/run.h"
#include "libxce/client/operations.h"

namespace xce::bench {
namespace {

// Nobody waits for shepherds, so their CPU time is in no parent's account. The worker's share is
// what the other roles leave of the whole machine's, which needs a quiet machine.
double machine_cpu_us() {
  std::string name;
  double user = 0, nice = 0, system = 0, idle = 0, disk = 0, irq = 0, softirq = 0;
  std::ifstream("/proc/stat") >> name >> user >> nice >> system >> idle >> disk >> irq >> softirq;
  return (user + nice + system + irq + softirq) * 1e6 / static_cast<double>(sysconf(_SC_CLK_TCK));
}

struct RoleTimes {  // CPU time so far, in microseconds
  double primary = 0, standbys = 0, scheduler = 0, worker = 0, client = 0;

  explicit RoleTimes(Cluster* cluster)
      : scheduler(cpu_us(cluster->scheduler(0).pid())), client(cpu_us(getpid())) {
    const int leads = cluster->primary();
    for (int node = 0; node < cluster->controllers(); ++node)
      (node == leads ? primary : standbys) += cpu_us(cluster->controller(node).pid());
    worker = machine_cpu_us() - primary - standbys - scheduler - client;
  }
};

struct Throughput {
  double cpu_us = 0;  // per job, without the command's own
  double per_s = 0;
  std::string shares;          // of the CPU time
  bool is_standalone = false;  // of HyperQueue; only then is a ratio fair
};

// The CPU time to start `true` and wait for it.
double command_cpu_us(int count) {
  const double before = machine_cpu_us();
  spawns(count);
  return (machine_cpu_us() - before) / count;
}

JobSpec true_job() {
  JobSpec spec;
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"/bin/true"}});
  spec.name = "true";
  spec.work_dir = "/tmp";
  spec.stdout_path = std::string("/dev/null");
  return spec;
}

uint64_t completed_jobs(Client* client) {
  JobFilter filter;
  filter.states = 1 << XCE_JOB_COMPLETED;
  filter.limit = 1;
  client::JobPage page;
  return client::jobs(client->ctx(), filter, &page) >= 0 ? page.total : 0;
}

// `submit` submits `count` jobs.
Throughput run_on_xce(Run* run, Cluster* cluster, int count, double command_us,
                      const std::function<void()>& submit) {
  const auto client = run->client(cluster);
  const uint64_t completed = completed_jobs(client.get());
  const RoleTimes before(cluster);
  const auto begin = Clock::now();
  submit();
  const auto all_ended = [&] {
    std::this_thread::sleep_for(milliseconds(10));
    ClusterStatus status;
    return client::cluster_status(client->ctx(), &status) >= 0 &&
           status.jobs_pending + status.jobs_running == 0;
  };
  if (!wait_until(all_ended, milliseconds(120000))) run->failed("jobs did not end");
  const double per_s = count / since_us(begin) * 1e6;
  const RoleTimes after(cluster);
  if (completed_jobs(client.get()) != completed + count) run->failed("not all jobs completed");
  const auto each = [&](double RoleTimes::*role) { return (after.*role - before.*role) / count; };
  const double primary = each(&RoleTimes::primary), standbys = each(&RoleTimes::standbys),
               scheduler = each(&RoleTimes::scheduler),
               worker = each(&RoleTimes::worker) - command_us;
  return {primary + standbys + scheduler + worker, per_s,
          absl::StrFormat("primary %.0f, standbys %.0f, scheduler %.0f, worker and kernel %.0f",
                          primary, standbys, scheduler, worker)};
}

// `program` prints a peer's CPU time per job including the command, and optionally its rate.
std::optional<Throughput> run_on_peer(Run* run, const std::string& id, const char* program,
                                      const std::vector<std::string>& args, double command_us) {
  const e2e::Finished done = e2e::run(program, args, {}, "", milliseconds(240000));
  Throughput peer;
  std::istringstream figures(done.out);
  if (done.code != 0 || !(figures >> peer.cpu_us)) {
    run->report.skip(id, program, done.err.substr(0, done.err.find('\n')));
    return std::nullopt;
  }
  figures >> peer.per_s;
  peer.cpu_us -= command_us;
  return peer;
}

std::optional<Throughput> run_on_python_hyperqueue(Run* run, const char* shape, int count,
                                                   double command_us) {
  return run_on_peer(run, "cost-hq", "bench/hyperqueue_cost.py", {shape, absl::StrCat(count)},
                     command_us);
}

// Separate jobs have no such measurement: hq starts a process for each, and XCE's clients do not.
std::optional<Throughput> run_array_on_hyperqueue(Run* run, int count, double command_us) {
  if (e2e::run("/bin/sh", {"-c", "command -v hq"}).code != 0)
    return run_on_python_hyperqueue(run, "array", count, command_us);
  auto peer = run_on_peer(run, "cost-hq", "bench/hyperqueue_standalone.py", {absl::StrCat(count)},
                          command_us);
  if (peer) peer->is_standalone = true;
  return peer;
}

const char* name_of(const Throughput& hyperqueue) {
  return hyperqueue.is_standalone ? "standalone HyperQueue"
                                  : "HyperQueue inside Python (slower than its standalone program)";
}

void compare_rate(Row* row, const std::optional<Throughput>& hyperqueue) {
  if (!hyperqueue) return;
  row->beside = absl::StrFormat("%s, %.0f /s", name_of(*hyperqueue), hyperqueue->per_s);
  if (hyperqueue->is_standalone) row->ratio = row->value / hyperqueue->per_s;
}

void add_cost_row(Run* run, Row row, const Throughput& ours,
                  const std::optional<Throughput>& hyperqueue, double command_us) {
  row.value = ours.cpu_us;
  row.unit = "us";
  row.detail = absl::StrFormat("%s; without the command's %.0f", ours.shares, command_us);
  if (hyperqueue)
    row.beside = absl::StrFormat("%s, %.0f us", name_of(*hyperqueue), hyperqueue->cpu_us);
  if (hyperqueue && hyperqueue->is_standalone) {
    absl::StrAppendFormat(&row.detail, "; with it %.2f x the peer",
                          (ours.cpu_us + command_us) / (hyperqueue->cpu_us + command_us));
    row.ratio = ours.cpu_us / hyperqueue->cpu_us;
    row.target = "<= 0.7 x";
    row.met = *row.ratio <= 0.7;
  }
  run->report.add(std::move(row));
}

void add_slurm_row(Run* run, double command_us) {
  Row row{"cost-slurm", "CPU time per task of Slurm", 0, "us"};
  if (geteuid() != 0 || access("/usr/sbin/slurmd", X_OK) != 0)
    return run->report.skip(row.id, row.what,
                            "needs root, and apt-get install slurmctld slurmd slurm-client munge");
  const auto slurm = run_on_peer(run, row.id, "bench/slurm.sh", {"128"}, command_us);
  if (!slurm) return;
  row.value = slurm->cpu_us;
  row.beside = "fork+exec+wait of the command";
  row.ratio = row.value / command_us;
  run->report.add(std::move(row));
}

double xargs_per_s(Run* run, int count) {
  const std::string command =
      absl::StrCat("seq ", count, " | xargs -n 1 -P ", 4 * sysconf(_SC_NPROCESSORS_ONLN), " true");
  const auto begin = Clock::now();
  if (e2e::run("/bin/sh", {"-c", command}).code != 0) run->failed("xargs failed");
  return count / since_us(begin) * 1e6;
}

}  // namespace

void measure_short_jobs(Run* run, Cluster* cluster) {
  note("short jobs");
  constexpr int kClients = 4;
  const int count = run->settings.pick(1000, 3000, 10000);
  const double command_us = command_cpu_us(count);
  const Throughput ours = run_on_xce(run, cluster, count, command_us, [&] {
    std::vector<std::thread> threads(kClients);
    for (std::thread& thread : threads)
      thread = std::thread([&] {
        const auto own = run->client(cluster);
        for (int i = 0; i < count / kClients; ++i)
          if (client::write(own->ctx(), true_job()) < 0) run->failed("a submission failed");
      });
    for (std::thread& thread : threads) thread.join();
  });
  const auto hyperqueue = run_on_python_hyperqueue(run, "jobs", count, command_us);
  add_cost_row(run, {"cost", "CPU time of all daemons per true job"}, ours, hyperqueue, command_us);
  add_slurm_row(run, command_us);
  Row row{"end-to-end", absl::StrCat(count, " true jobs on one worker"), ours.per_s, "jobs/s"};
  compare_rate(&row, hyperqueue);
  run->report.add(std::move(row));
}

void measure_short_array(Run* run, Cluster* cluster) {
  note("an array of short tasks");
  const int count = run->settings.pick(1000, 3000, 10000);
  const double command_us = command_cpu_us(count);
  JobSpec array = true_job();
  std::vector<uint32_t> indices(count);
  std::iota(indices.begin(), indices.end(), 0);
  array.array = std::move(indices);
  const auto client = run->client(cluster);
  const Throughput ours = run_on_xce(run, cluster, count, command_us, [&] {
    if (client::write(client->ctx(), array) < 0) run->failed("the array was refused");
  });
  const auto hyperqueue = run_array_on_hyperqueue(run, count, command_us);
  Row row{"array", absl::StrCat("an array of ", count, " true tasks"), ours.per_s, "tasks/s"};
  row.detail = absl::StrFormat("%.2f x xargs -P", ours.per_s / xargs_per_s(run, count));
  compare_rate(&row, hyperqueue);
  if (row.ratio) {
    row.target = ">= 1.5 x";
    row.met = *row.ratio >= 1.5;
  }
  run->report.add(std::move(row));
  add_cost_row(run, {"array-cost", "CPU time of all daemons per task"}, ours, hyperqueue,
               command_us);
}

}  // namespace xce::bench
