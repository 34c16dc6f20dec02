#include "worker/agent/supervisor.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <utility>

#include "worker/agent/local_host.h"
#include "worker/common/process_tree.h"

namespace xce::worker {
namespace {

uint64_t free_mb_at(const std::string& path) {
  struct statvfs fs;
  if (statvfs(path.c_str(), &fs) != 0) return 0;
  if (fs.f_files != 0 && fs.f_favail == 0) return 0;  // no file can be made
  const uint64_t blocks = geteuid() == 0 ? fs.f_bfree : fs.f_bavail;
  return blocks * fs.f_frsize / (1024 * 1024);
}

Supervision::Settings settings_of(const Supervisor::Options& options) {
  Supervision::Settings settings;
  settings.host = options.host;
  settings.data_dir = options.data_dir;
  settings.boot_id = options.boot_id.empty() ? boot_id() : options.boot_id;
  settings.health = options.health;
  if (!settings.health.free_mb) settings.health.free_mb = free_mb_at;
  settings.look_ms = options.look_ms;
  settings.gpu_report_interval_ms = options.gpu_report_interval_ms;
  settings.cpus = std::max(1L, sysconf(_SC_NPROCESSORS_ONLN));
  return settings;
}

}  // namespace

Supervisor::Supervisor(const Options& options, Outbox* outbox)
    : SupervisorLoop(settings_of(options), make_local_host(options), outbox, options.stall),
      store_(options.data_dir, options.host, options.jobs) {}

std::string Supervisor::usage(JobId job) const {
  const std::optional<OutputFiles> newest = output_files(job);
  if (!newest) return "";
  const Status status = store_.read_status(newest->key);
  if (!status.started || status.exit) return "";
  return usage_line(status.started->pid, status.started->earlier_cpu_ms);
}

std::vector<Supervisor::Use> Supervisor::uses() const {
  std::vector<Use> uses;
  for (const Key key : alive()) {
    Use use{key.job, key.job};
    if (std::sscanf(usage(key.job).c_str(), "cpu_ms %" SCNu64 " memory_kb %" SCNu64, &use.cpu_ms,
                    &use.memory_kb) != 2)
      continue;
    const absl::StatusOr<ShepherdSpec> spec = store_.read_spec(key);
    if (!spec.ok()) continue;  // the job that it counts for is unknown
    if (spec->job.spec.step != nullptr) use.job = spec->job.spec.step->job;
    use.gpus = spec->gpus;
    uses.push_back(std::move(use));
  }
  return uses;
}

std::vector<ShepherdSpec> Supervisor::specs() const {
  std::vector<ShepherdSpec> specs;
  for (const Key key : alive())
    if (auto spec = store_.read_spec(key); spec.ok()) specs.push_back(*std::move(spec));
  return specs;
}

}  // namespace xce::worker
