// A cluster whose hosts n1 to n4 have four GPUs each.
#ifndef XCE_CONTROLLER_STATE_TESTING_GPU_TESTUTIL_H_
#define XCE_CONTROLLER_STATE_TESTING_GPU_TESTUTIL_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "controller/state/snapshot.h"
#include "controller/state/testing/attempts_testutil.h"

namespace xce::state {

class GpuCluster : public AttemptCluster {
 public:
  explicit GpuCluster(ClusterVersion version = since(kVersion05)) : AttemptCluster(4, version) {
    for (const char* const name : {"n1", "n2", "n3", "n4"}) join_domain(name, "", 0);
  }

  void join_domain(const std::string& name, const std::string& domain, uint32_t channels) {
    Join join{Role::kWorker, host(name).attrs, 1, 30000};
    join.host.gres = {{"gpu", 4}};
    Hardware hardware;
    hardware.nvlink_domain = domain;
    hardware.imex_channels = channels;
    join.host.hardware = std::move(hardware);
    EXPECT_EQ(run(a_daemon(Role::kWorker, name), join).message, "");
  }
  // Submits a job with one GPU per host, and dispatches it.
  JobId start_on_gpus(const std::vector<std::string>& hosts = {"n1", "n2"}) {
    JobSpec spec = job_with(/*requeue=*/true);
    spec.nodes = static_cast<uint32_t>(hosts.size());
    spec.gres = std::vector<Gres>{{"gpu", 1}};
    const JobId id = run(alice(), std::move(spec)).job;
    dispatch_on_gpus(id, hosts);
    return id;
  }
  void dispatch_on_gpus(JobId id, const std::vector<std::string>& hosts = {"n1", "n2"}) {
    Dispatch item = plan(id, hosts);
    for (Alloc& alloc : item.allocs) alloc.gres = {{"gpu", 1}};
    dispatch(item);
    if (has_hosts(job(id).state)) notify(hosts[0], {report(hosts[0], NotifyKind::kStart, id)});
  }
  // A worker's report about one GPU over the last ten seconds.
  Report gpu_report(const std::string& name, JobId id, uint64_t percent, uint32_t idle_s = 0) {
    Report item = report(name, NotifyKind::kChkpt, id);
    item.site_event = SiteEvent::kGpuUsage;
    item.site_job = std::exchange(item.job, 0);
    GpuUsage usage;
    usage.interval_s = 10;
    usage.measured_ms = {10'000};
    usage.busy_ms = {100 * percent};
    usage.peak_memory_mb = percent;
    usage.idle_s = idle_s;
    item.gpu_usage = std::move(usage);
    return item;
  }
  // As after a restart from a snapshot.
  void reload() {
    StateBuilder builder;
    state.save(builder);
    state.swap(**builder.finish());
  }
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TESTING_GPU_TESTUTIL_H_
