// How costs grow with the size of a cluster: hollow hosts (hollow/host.h) with ten running jobs each,
// and a hundred that wait.
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "bench/bench.h"
#include "bench/simulated_hosts.h"
#include "libxce/client/operations.h"

namespace xce::bench {
namespace {

using absl::StrCat;
using absl::StrFormat;

// Ten jobs of two processors leave one free on each host.
constexpr int kRunningAHost = 10, kJobCpus = 2, kHostCpus = kRunningAHost * kJobCpus + 1;
constexpr int kHostsWithSpares = 102;  // or more: see reconnect_spread_ms()
constexpr int kLongS = 86400;
constexpr milliseconds kLimit{180'000};

JobSpec sleeper(uint32_t cpus, int seconds, int tasks = 0) {
  JobSpec spec;
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"sleep", StrCat(seconds)}});
  spec.cpus = cpus;
  spec.time_limit_s = seconds + 60;
  spec.work_dir = "/tmp";
  for (int i = 0; i < tasks; ++i) spec.array.push_back(static_cast<uint32_t>(i));
  return spec;
}

// Runs a program with these additional variables, and discards its output. Returns whether it
// succeeded. Unlike e2e::run, this neither copies the benchmark's memory nor polls for the exit.
bool run_to_exit(const std::vector<std::string>& args, const std::vector<std::string>& env) {
  std::vector<char*> argv, envp;
  for (const std::string& arg : args) argv.push_back(const_cast<char*>(arg.c_str()));
  for (const std::string& entry : env) envp.push_back(const_cast<char*>(entry.c_str()));
  for (char** entry = environ; *entry != nullptr; ++entry) envp.push_back(*entry);
  argv.push_back(nullptr);
  envp.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  pid_t pid = 0;
  const int error = posix_spawn(&pid, argv[0], &actions, nullptr, argv.data(), envp.data());
  posix_spawn_file_actions_destroy(&actions);
  int status = 0;
  return error == 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

class Scale {
 public:
  Scale(Run* run, Cluster* cluster, int hosts)
      : run_(run),
        cluster_(cluster),
        hosts_(hosts),
        client_(run->client(cluster, 120000)),
        simulated_(cluster, run->settings.tls) {}

  void measure() {
    if (!start_hosts() || !start_jobs()) return;
    const Settings& settings = run_->settings;
    if (settings.waiting_a_host != 0) add_waiting_jobs();
    if (settings.wants({"idle"}) && wait_for_spares()) idle();
    if (settings.wants({"start"})) starts();
    lists();
    if (settings.wants({"kill", "back", "connections", "restart"})) failovers();
    if (settings.wants({"array", "round"})) add_waiting_arrays();
    if (settings.wants({"round"})) rounds();
  }

 private:
  using Counts = SimulatedHosts::Counts;

  // most: the target; 0: there is none.
  void add(const std::string& id, const std::string& what, double value, const char* unit,
           double most, const std::string& detail = "") {
    if (!run_->settings.wants({id.c_str()})) return;
    Row row{StrCat(id, "-", hosts_), StrCat(hosts_, " hosts: ", what), value, unit, detail};
    if (most != 0) {
      row.target = StrCat("<= ", most, " ", unit);
      row.met = value <= most;
      row.ratio = value / most;
      row.beside = "the target";
      row.beside_is_target = true;
    }
    note(StrCat(row.what, ": ", value, " ", unit, " ", detail));
    run_->report.add(std::move(row));
  }

  bool until(const char* what, const std::function<bool()>& ready) {
    const auto seldom = [&] {
      return ready() || (std::this_thread::sleep_for(milliseconds(40)), false);
    };
    if (wait_until(seldom, kLimit)) return true;
    run_->failed(StrCat("not in time: ", what, "; ", counts().in_step, " hosts are in step\n",
                        cluster_->log_tails()));
    return false;
  }

  Counts counts() const { return simulated_.counts(); }

  ClusterStatus status() {
    ClusterStatus status;
    client::cluster_status(client_->ctx(), &status);
    return status;
  }
  int primary() { return std::max(0, cluster_->wait_primary(-1, kLimit)); }

  JobId write(const Op& op) {
    Result result;
    const int rc = client::write(client_->ctx(), op, &result);
    if (rc < 0) run_->failed(StrCat("a write failed: ", xce_strerror(rc)));
    return result.job;
  }

  bool start_hosts() {
    note(StrCat("starting ", hosts_, " hosts"));
    const absl::Status started = simulated_.start(hosts_, kHostCpus);
    if (!started.ok()) run_->failed(started.ToString());
    return started.ok();
  }

  // The steady state of a large cluster, in which each host has a connection to every controller.
  bool wait_for_spares() {
    const int spares = hosts_ < kHostsWithSpares ? 0 : hosts_ * (cluster_->controllers() - 1);
    return until("all spare connections are open", [&] { return counts().spares >= spares; });
  }

  bool start_jobs() {
    note("starting their jobs");
    const auto begin = Clock::now();
    for (int i = 0; i < kRunningAHost; ++i) write(sleeper(kJobCpus, kLongS, hosts_));
    JobFilter running;
    running.states = 1 << XCE_JOB_RUNNING;
    running.limit = 1;
    client::JobPage page;
    const auto all_run = [&] {
      return client::jobs(client_->ctx(), running, &page) >= 0 &&
             page.total == hosts_ * kRunningAHost;
    };
    if (!until("all jobs run", all_run)) return false;
    add("fill", "jobs start on empty hosts", hosts_ * kRunningAHost / since_us(begin) * 1e6,
        "jobs/s", 0);
    return true;
  }

  void add_waiting_jobs() {
    const int jobs = hosts_ * run_->settings.waiting_a_host;
    const pid_t pid = cluster_->controller(primary()).pid();
    const double before = resident_bytes(pid);
    const auto begin = Clock::now();
    std::atomic<int> next{0};
    std::vector<std::thread> threads(128);
    for (std::thread& thread : threads)
      thread = std::thread([&] {
        while (next++ < jobs && run_->errors == 0) write(sleeper(kJobCpus, kLongS));
      });
    for (std::thread& thread : threads) thread.join();
    const double took_s = since_us(begin) / 1e6;
    settle();
    add("memory", "memory of the primary, a waiting job", (resident_bytes(pid) - before) / jobs,
        "bytes", 600,
        StrFormat("%d jobs submitted in %.0f s; %.0f MB in all", jobs, took_s,
                  resident_bytes(pid) / 1e6));
  }

  void add_waiting_arrays() {
    constexpr int kArrays = 10, kTasks = 100'000;
    const pid_t pid = cluster_->controller(primary()).pid();
    const double before = resident_bytes(pid);
    for (int i = 0; i < kArrays; ++i) write(sleeper(kJobCpus, kLongS, kTasks));
    add("array", "memory of the primary, a waiting task of an array",
        (resident_bytes(pid) - before) / (kArrays * kTasks), "bytes", 0);
  }

  // Until the log has not grown for a second, or half a minute is over.
  void settle() {
    Index last = 0;
    for (int i = 0; i < 30 && std::exchange(last, status().commit) != status().commit; ++i)
      std::this_thread::sleep_for(milliseconds(1000));
  }

  void idle() {
    const pid_t pid = cluster_->controller(primary()).pid(),
                scheduler = cluster_->scheduler(0).pid();
    const double before = cpu_us(pid), schedulers = cpu_us(scheduler);
    const Index commit = status().commit;
    const auto begin = Clock::now();
    std::this_thread::sleep_for(milliseconds(5000));
    add("idle", "primary, idle", (cpu_us(pid) - before) / since_us(begin) * 100, "% of a core", 20,
        StrFormat("scheduler %.0f %%; %d log entries",
                  (cpu_us(scheduler) - schedulers) / since_us(begin) * 100,
                  status().commit - commit));
  }

  void starts() {
    Samples samples;
    for (const auto first = Clock::now(); samples.us.size() < 100 && since_us(first) < 20e6;) {
      const auto begin = Clock::now();
      const JobId id = write(sleeper(1, 0));
      client::JobPage page;
      if (!wait_until(
              [&] {
                return client::job(client_->ctx(), id, &page) >= 0 && page.jobs[0].starts != 0;
              },
              milliseconds(30000)))
        return run_->failed("a job did not start on a free processor");
      samples.add(since_us(begin));
    }
    add("start", "submit -> its start is known (p99)", samples.quantile(0.99) / 1000, "ms", 300,
        "p50 " + ms(samples.quantile(0.5)));
  }

  void lists() {
    time_xce("jobs", 50);
    time_xce("hosts", hosts_ <= 100 ? 20 : 50);
    if (!run_->settings.wants({"rest"})) return;
    const double us =
        median_us({"/usr/bin/curl", "-sf", "-H", "Authorization: Bearer " + cluster_->api_token(),
                   StrCat("http://", cluster_->api_address(), "/api/v1/jobs")});
    add("rest", "first page over REST by curl, the whole process (p50)", us / 1000, "ms", 50);
  }

  // A standby is listed first. As in a login session, there is a runtime directory, in which the
  // first command notes the primary. Without one, every command is redirected.
  void time_xce(const char* command, double target_ms) {
    if (!run_->settings.wants({command})) return;
    const e2e::ClientTls tls = cluster_->user_certificate();
    std::vector<std::string> masters;
    for (int i = 1, last = primary(); i <= cluster_->controllers(); ++i)
      masters.push_back(cluster_->address((last + i) % cluster_->controllers()));
    const auto time_with = [&](const std::string& runtime_dir) {
      return median_us({e2e::find_program("cli/xce"), command},
                       {"XCE_MASTERS=" + absl::StrJoin(masters, ","), "XCE_TLS_CA=" + tls.ca,
                        "XCE_TLS_CERT=" + tls.cert, "XCE_TLS_KEY=" + tls.key,
                        "XDG_RUNTIME_DIR=" + runtime_dir});
    };
    const double us = time_with(cluster_->dir()), redirected_us = time_with("");
    add(command, StrCat("xce ", command, ", the whole process (p50)"), us / 1000, "ms", target_ms,
        StrCat(ms(redirected_us), " with a redirect"));
  }

  double median_us(const std::vector<std::string>& argv, const std::vector<std::string>& env = {}) {
    Samples samples;
    for (int i = 0; i < 21; ++i) {
      const auto begin = Clock::now();
      if (!run_to_exit(argv, env)) run_->failed(StrCat(argv[0], " ", argv[1], " failed"));
      samples.add(since_us(begin));
    }
    return samples.quantile(0.5);
  }

  void failovers() {
    Samples writes, returns, restarts, loads;
    double connections = 0;
    const int kills = run_->settings.pick(2, 5, 15);
    for (int i = 0; i < kills; ++i) {
      if (!wait_for_spares()) return;
      const int node = primary();
      const Counts before = counts();
      auto begin = Clock::now();
      cluster_->controller(node).signal(SIGKILL);
      run_->submit_held(client_.get(), i);
      writes.add(since_us(begin));
      if (!until("all hosts are back", [&] {
            const Counts now = counts();
            return now.renewals >= before.renewals + hosts_ && now.in_step == hosts_;
          }))
        return;
      returns.add(since_us(begin));
      note(StrCat("every host is back after ", ms(returns.us.back())));
      connections =
          std::max(connections, 1.0 * (counts().connections - before.connections) / hosts_);
      cluster_->controller(node).kill9();  // reaps it
      if (i + 1 == kills && !run_->settings.wants({"restart", "array", "round"})) break;
      begin = Clock::now();
      if (!cluster_->start_controller(node).ok() || !wait_whole(client_.get(), kLimit))
        return run_->failed("a controller did not come back");
      restarts.add(since_us(begin));
      until("its state is loaded", [&] {
        return times_logged(cluster_, "loading the cluster state from") ==
               times_logged(cluster_, "finished loading the cluster state");
      });
      loads.add(since_us(begin));
      settle();
    }
    const size_t marked = times_logged(cluster_, "has sent no heartbeat");
    const std::string of = StrCat(" (longest of ", writes.us.size(), ")");
    add("kill", "kill -9 -> first write" + of, writes.quantile(1) / 1000, "ms", 500,
        "p50 " + ms(writes.quantile(0.5)));
    const int lost_leases = counts().lost_leases;
    add("back", "kill -9 -> every host has joined and renewed its lease" + of,
        returns.quantile(1) / 1e6, "s", 5,
        StrCat(lost_leases, " leases lost, ", marked, " hosts marked unreachable; ",
               hosts_ * run_->settings.waiting_a_host, " jobs pending"));
    add("connections", "connections for that", connections, "a host", 2);
    add("restart", "restart of a controller until it votes" + of, restarts.quantile(1) / 1e6, "s",
        2,
        StrCat("p50 ", ms(restarts.quantile(0.5)), "; its state is loaded after ",
               ms(loads.quantile(1))));
    if (marked != 0) run_->failed("healthy hosts were marked unreachable");
    if (lost_leases != 0) run_->failed("healthy hosts lost their leases");
  }

  void rounds() {
    cluster_->scheduler(0).terminate(kLimit);
    const std::vector<std::string> parts =
        absl::StrSplit(cluster_->log("scheduler1"), "the longest round took ");
    if (parts.size() != 2) return run_->failed("the scheduler did not tell of its rounds");
    add("round", "longest scheduling round of the whole run", std::stod(parts[1]), "ms", 100);
  }

  Run* const run_;
  Cluster* const cluster_;
  const int hosts_;
  const std::unique_ptr<Client> client_;
  SimulatedHosts simulated_;
};

}  // namespace

void many_hosts(Run* run) {
  const int most = run->settings.hosts;
  for (int hosts = run->settings.size == Size::kQuick ? most : 100;; hosts *= 10) {
    ClusterOptions options;
    options.schedulers = 1;
    options.apiserver = true;
    if (const auto cluster = run->cluster(options))
      Scale(run, cluster.get(), std::min(hosts, most)).measure();
    if (hosts >= most) return;
  }
}

}  // namespace xce::bench
