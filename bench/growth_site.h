// A cluster for the growth benchmarks (rows_growth.h), and the operations that they share. Every
// operation checks its answer, so that a benchmark stops before it reports a wrong figure. I/O; one
// thread.
#ifndef XCE_BENCH_GROWTH_SITE_H_
#define XCE_BENCH_GROWTH_SITE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "bench/bench.h"
#include "bench/simulated_hosts.h"
#include "libxce/client/operations.h"

namespace xce::bench::growth {

inline constexpr int kDayS = 86400;
inline constexpr milliseconds kPatience{180'000};
inline constexpr uint32_t kRunning = 1 << XCE_JOB_RUNNING;
inline constexpr uint32_t kUnfinished =
    1 << XCE_JOB_PENDING | 1 << XCE_JOB_HELD | 1 << XCE_JOB_STARTING | kRunning;

// A job that a simulated worker completes after this time.
JobSpec sleep_job(uint32_t cpus, int seconds);
// One that runs for a day on this number of hosts.
JobSpec job_on_hosts(int hosts);
// What srun submits for one task on each of these hosts.
JobSpec srun_step(JobId job, std::vector<std::string> hosts, StepShare share, int seconds);

// The median costs of a command.
struct Cost {
  double wall_us = 0, command_cpu_us = 0, primary_cpu_us = 0;
  double cpu_us() const { return command_cpu_us + primary_cpu_us; }
  std::string cpu_text() const;
};

// A row in milliseconds, with its ratio to the same measurement in the smaller case `with`.
Row ratio_row(const std::string& id, const std::string& what, double us, double smaller_us,
              const std::string& with, const std::string& detail);

class Site {
 public:
  struct Shape {
    int controllers = 1;
    int hosts = 0;  // simulated
    int cpus_per_host = 1;
    bool has_pools = false;   // without hosts or pools, there is no scheduler
    bool is_watched = false;  // the controllers have metrics, and clocks that can be set
  };
  using Lines = std::vector<std::string>;

  static absl::StatusOr<std::unique_ptr<Site>> start(Run* run, const Shape& shape);

  Cluster& cluster() { return *cluster_; }
  Client& admin() { return admin_; }
  absl::StatusOr<int> primary();
  // The CPU time of all controllers and the scheduler so far.
  double daemons_cpu_us();

  // Writes as the administrator. Returns the ID of the first job that was submitted, if any.
  absl::StatusOr<JobId> write(const Op& op);
  // Calls `use` with a connection of this user.
  absl::Status connect_as(const std::string& user,
                          const std::function<absl::Status(xcecli_ctx_t)>& use);
  // Submits as this user, who has no privileges.
  absl::StatusOr<JobId> submit_as(const std::string& user, const JobSpec& spec);
  // Submits spec_of(0) to spec_of(count - 1), many at a time. Several threads call spec_of.
  // Without a connection, it submits as the administrator.
  absl::Status submit_many(int count, const std::function<JobSpec(int)>& spec_of,
                           xcecli_ctx_t ctx = nullptr);

  absl::StatusOr<Job> job(JobId id);
  // Waits until exactly this number of records is in one of the states (a mask of 1 << JobState).
  absl::Status wait_for_records(uint32_t states, uint64_t count);

  // Runs a Slurm command `times` times. Fails unless it succeeds and `is_right` accepts its output.
  absl::StatusOr<Cost> time_command(const std::vector<std::string>& words, int times,
                                    const std::function<bool(Lines)>& is_right);

 private:
  Site(std::unique_ptr<Cluster> cluster, bool tls);

  const std::unique_ptr<Cluster> cluster_;
  Client admin_;
  SimulatedHosts hosts_;
};

// The error of the calling thread's last libxce call, if `rc` is negative.
absl::Status status_of_call(int rc);

}  // namespace xce::bench::growth

#endif  // XCE_BENCH_GROWTH_SITE_H_
