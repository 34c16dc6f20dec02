// ./dev bench: XCE's figures beside this machine's limits and, where they are installed, beside
// etcd and Slurm; all in one run, as ratios, since absolute figures drift on shared machines. Three
// controllers on this machine. Bounded in count and time.
#include "bench/bench.h"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <thread>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "bench/rows_growth.h"
#include "libxce/client/operations.h"

namespace xce::bench {

double since_us(Clock::time_point begin) {
  return std::chrono::duration<double, std::micro>(Clock::now() - begin).count();
}

void note(const std::string& what) { fprintf(stderr, "bench: %s ...\n", what.c_str()); }

std::string ms(double us) { return absl::StrFormat("%.*f ms", us < 10000 ? 2 : 0, us / 1000); }

double resident_bytes(pid_t pid) {
  std::ifstream file(absl::StrCat("/proc/", pid, "/statm"));
  double size = 0, resident = 0;
  file >> size >> resident;
  return resident * static_cast<double>(sysconf(_SC_PAGESIZE));
}

double cpu_us(pid_t pid) {
  clockid_t clock = 0;
  timespec used{};
  if (clock_getcpuclockid(pid, &clock) == 0) clock_gettime(clock, &used);
  return static_cast<double>(used.tv_sec) * 1e6 + static_cast<double>(used.tv_nsec) / 1e3;
}

Beside* beside() {
  static Beside found;
  return &found;
}

Run::Run(Settings s)
    : settings(std::move(s)),
      report(absl::StrCat("Three controllers on this machine, ",
                          settings.tls ? "TLS between all" : "without TLS"),
             [](const std::string& lines) {
               fputs(lines.c_str(), stdout);
               fflush(stdout);
             }) {}

void Run::failed(const std::string& what) {
  ++errors;
  fprintf(stderr, "bench: %s\n", what.c_str());
}

std::unique_ptr<Cluster> Run::cluster(ClusterOptions options) {
  options.tls = settings.tls;
  auto started = Cluster::start(options);
  if (!started.ok()) {
    failed(started.status().ToString());
    return nullptr;
  }
  // One user makes the load of a whole site. Without TLS, only root may lift the limits.
  const Client root((*started)->masters(), 30000, (*started)->certificate("user", "root"));
  for (const char* whose : {"", "*"}) xce::client::write(root.ctx(), LimitControl{whose, {}, 0x3f});
  return std::move(*started);
}

std::unique_ptr<Client> Run::client(Cluster* cluster, int deadline_ms) {
  return std::make_unique<Client>(cluster->masters(), deadline_ms, cluster->user_certificate());
}

int64_t Run::submit_held(Client* client, int number) {
  xce_job_spec_t spec;
  xce_job_spec_init(&spec);
  const char* args[] = {"/bin/true"};
  const std::string name = absl::StrCat("bench-", number);
  spec.args = args;
  spec.nargs = 1;
  spec.name = name.c_str();
  spec.work_dir = "/tmp";
  spec.hold = true;
  const int64_t id = client->submit(spec);
  if (id < 0) failed("a submission failed");
  return id;
}

bool wait_whole(Client* client, milliseconds limit) {
  return wait_until(
      [&] {
        xce_cluster_status_t* status = nullptr;
        if (xcecli_clusterstatus(client->ctx(), &status) < 0) return false;
        bool good = status->nnodes > 0 && std::string(status->role) == "leader" && status->ready;
        for (size_t i = 0; i < status->nnodes; ++i) {
          const xce_node_t& node = status->nodes[i];
          good = good && (node.id == status->node_id ||
                          (node.connected && node.match_index + 100 >= status->last_index));
        }
        xce_free_cluster_status(status);
        if (!good) xcecli_hello(client->ctx(), nullptr);  // on to the primary
        return good;
      },
      limit);
}

void wait_idle(Cluster* cluster) {
  const auto used_us = [&] {
    double sum = 0;
    for (int node = 0; node < cluster->controllers(); ++node)
      sum += cpu_us(cluster->controller(node).pid());
    return sum;
  };
  const auto idle = [&] {
    const double before = used_us();
    std::this_thread::sleep_for(milliseconds(100));
    return used_us() - before < 20'000;
  };
  wait_until(idle, milliseconds(30000));
}

size_t times_logged(Cluster* cluster, const std::string& words) {
  size_t times = 0;
  for (int node = 1; node <= cluster->controllers(); ++node) {
    const std::string log = cluster->log(absl::StrCat("controller", node));
    for (size_t at = log.find(words); at != std::string::npos; at = log.find(words, at + 1))
      ++times;
  }
  return times;
}

static void measure(Run* run) {
  if (run->settings.hosts != 0) {
    many_hosts(run);
  } else if (run->settings.loaded_minutes != 0) {
    suspicions(run);
  } else {
    for (auto* part : {durable_writes, etcd_beside, slurm_beside, failovers, whole_jobs, many_jobs,
                       large_history, yearly_report, recoveries, pools, service_beside_nginx,
                       file_copies, growth::measure_all})
      part(run);
  }
  e2e::kill_descendants();
}

}  // namespace xce::bench

int main(int argc, char** argv) {
  CLI::App app{"Benchmarks XCE and compares it with this machine's limits, etcd and Slurm."};
  xce::bench::Settings settings;
  bool quick = false, full = false;
  std::string json;
  std::vector<std::string> only;
  app.add_flag("--quick", quick, "run fewer repetitions");
  app.add_flag("--full", full, "run all benchmarks with more repetitions and a million pending jobs");
  int tls = 0;
  app.add_flag("--tls,!--no-tls", tls,
               "measure only with TLS, or only without TLS (default: both)");
  app.add_option("--loaded", settings.loaded_minutes,
                 "instead of the usual benchmarks, run under load for this many minutes and count "
                 "how often the primary is wrongly suspected of having failed")
      ->check(CLI::Range(1, 1440));
  app.add_option("--spinners", settings.spinners, "number of busy threads per core during --loaded")
      ->check(CLI::Range(0, 100))
      ->capture_default_str();
  app.add_option(
         "--hosts", settings.hosts,
         "instead of the usual benchmarks, measure clusters of 100, 1,000, ... up to this many "
         "simulated workers (with --quick, only the largest). In this mode, --only accepts: " +
             absl::StrJoin(xce::bench::kHostRows, " "))
      ->check(CLI::Range(1, 50000));
  app.add_option(
         "--waiting", settings.waiting_a_host,
         "number of pending jobs per host during --hosts; defaults to 0 if --only omits 'memory'")
      ->check(CLI::Range(0, 1000))
      ->capture_default_str();
  app.add_option("--json", json, "also write the results to this file, as a JSON list of runs");
  app.add_option(
         "--only", only,
         "run only these benchmarks (comma-separated): durable-write submissions kill stop "
         "cut term transfer running end-to-end array memory listing kill-big history "
         "report recovery pools service cp etcd slurm, and the two parts of 'turns': host-turns "
         "job-turns; 'growth' selects all of these: " +
             absl::StrJoin(xce::bench::growth::kRows, " ") +
             "; 'all' selects every benchmark (default: " +
             absl::StrJoin(xce::bench::kDefaultRows, " ") + ")")
      ->delimiter(',');
  CLI11_PARSE(app, argc, argv);
  using xce::bench::Size;
  settings.size = quick ? Size::kQuick : full ? Size::kFull : Size::kNormal;
  settings.only.insert(only.begin(), only.end());
  if (only.empty() && !full && settings.hosts == 0)
    for (const char* row : xce::bench::kDefaultRows) settings.only.insert(row);
  if (settings.only.count("all") != 0) settings.only.clear();
  if (settings.only.count("growth") != 0)
    for (const char* row : xce::bench::growth::kRows) settings.only.insert(row);
  if (settings.hosts != 0) {
    for (const std::string& row : only)
      if (!absl::c_linear_search(xce::bench::kHostRows, row))
        return app.exit(CLI::ValidationError(
            "--only", "benchmark '" + row + "' is not available with --hosts"));
    if (app.count("--waiting") == 0 && !settings.wants({"memory"})) settings.waiting_a_host = 0;
    if (settings.waiting_a_host == 0 && settings.only.count("memory") != 0)
      return app.exit(
          CLI::ValidationError("--waiting", "the 'memory' benchmark needs pending jobs"));
  }

  int errors = 0;
  std::string runs;
  for (const bool with_tls : {false, true}) {
    if (tls != 0 && (tls > 0) != with_tls) continue;
    settings.tls = with_tls;
    xce::bench::Run run(settings);
    xce::bench::measure(&run);
    if (run.report.empty() && run.errors == 0) {
      fprintf(stderr, "bench: nothing was measured; see --help for the list of benchmarks\n");
      return 2;
    }
    errors += run.errors;
    absl::StrAppend(&runs, runs.empty() ? "" : ",", run.report.json());
  }
  if (errors > 0) printf("\n%d calls failed: the results are unreliable\n", errors);
  if (!json.empty() && !(std::ofstream(json) << "[" << runs << "]" << std::endl)) {
    fprintf(stderr, "bench: cannot write %s\n", json.c_str());
    return 1;
  }
  return errors == 0 ? 0 : 1;
}
