// What the benchmark's parts share. Each part (rows_*.cc) measures some rows on a cluster of its
// own and adds them to the report. I/O; one thread, but for the load that a part makes.
#ifndef XCE_BENCH_BENCH_H_
#define XCE_BENCH_BENCH_H_

#include <atomic>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "bench/limits.h"
#include "bench/report.h"
#include "e2e/framework/cluster.h"

namespace xce::bench {

using e2e::Client;
using e2e::Clock;
using e2e::Cluster;
using e2e::ClusterOptions;
using e2e::milliseconds;
using e2e::wait_until;

enum class Size { kQuick, kNormal, kFull };

struct Settings {
  Size size = Size::kNormal;
  bool tls = false;
  int hosts = 0;  // hollow ones; then only their rows are measured
  int waiting_a_host = 100;    // 0: no jobs wait
  int loaded_minutes = 0;      // then only wrong suspicions are counted
  int spinners = 10;           // meanwhile, for each core
  std::set<std::string> only;  // ids of rows; empty: all
  int pick(int quick, int normal, int full) const {
    return size == Size::kQuick ? quick : size == Size::kNormal ? normal : full;
  }
  // Whether any of these rows is wanted.
  bool wants(std::initializer_list<const char*> ids) const {
    if (only.empty()) return true;
    for (const char* id : ids)
      if (only.count(id) != 0) return true;
    return false;
  }
};

// One run.
struct Run {
  Settings settings;
  Report report;
  std::atomic<int> errors{0};  // calls that failed: the figures are not to be trusted then

  explicit Run(Settings s);
  std::unique_ptr<Cluster> cluster(ClusterOptions options);  // null: it says why
  std::unique_ptr<Client> client(Cluster* cluster, int deadline_ms = 30000);
  // A job that waits for ever. Its id, or a negative status, which is counted.
  int64_t submit_held(Client* client, int number);
  void failed(const std::string& what);
};

double since_us(Clock::time_point begin);
void note(const std::string& what);  // progress, on standard error
std::string ms(double us);           // "1.23 ms"
double resident_bytes(pid_t pid);
// Processor time of a process so far, all its threads together.
double cpu_us(pid_t pid);
// Waits until every controller is connected to the primary and has nearly all of its log.
bool wait_whole(Client* client, milliseconds limit);
// Waits until the controllers use less than a fifth of a core.
void wait_idle(Cluster* cluster);
// How often these words stand in the logs of all controllers.
size_t times_logged(Cluster* cluster, const std::string& words);

void durable_writes(Run* run);  // rows_write.cc
void failovers(Run* run);       // rows_failover.cc
void suspicions(Run* run);      // rows_failover.cc
void many_jobs(Run* run);       // rows_queue.cc: memory, listing, failover with much memory
void large_history(Run* run);   // rows_history.cc
void yearly_report(Run* run);   // rows_usage.cc
void whole_jobs(Run* run);      // rows_jobs.cc: submit -> running, end to end
void many_hosts(Run* run);      // rows_hosts.cc
void recoveries(Run* run);      // rows_recovery.cc
void pools(Run* run);           // rows_pools.cc
void file_copies(Run* run);     // rows_files.cc
void etcd_beside(Run* run);     // rows_etcd.cc
void slurm_beside(Run* run);    // rows_slurm.cc

void service_beside_nginx(Run* run);  // rows_services.cc

// Without --only or --full. With and without TLS, they take about five minutes on two cores.
inline constexpr const char* kDefaultRows[] = {"durable-write", "submissions", "slurm",
                                               "kill",          "stop",        "running",
                                               "end-to-end",    "array",       "memory"};

// The rows of many_hosts(), as --only names them.
inline constexpr const char* kHostRows[] = {"fill",        "memory",  "idle",  "start", "jobs",
                                            "hosts",       "rest",    "kill",  "back",
                                            "connections", "restart", "array", "round"};

// What rows_write.cc found, for the rows that stand beside it; 0: not measured.
struct Beside {
  double write_us = 0;
  double submissions_per_s = 0;
};
Beside* beside();

}  // namespace xce::bench

#endif  // XCE_BENCH_BENCH_H_
