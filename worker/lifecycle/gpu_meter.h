// Turns samples of this host's GPUs into reports for the jobs that hold them, whether or not a
// process of the job runs here.
//
// All jobs are reported together once per interval, and each when it ends. A job gets no periodic
// report while its previous one is unconfirmed: its time adds up instead. That bounds the outbox,
// and controller/service/monitors/idle_gpu_monitor.h relies on it.
//
// A job's idle time restarts whenever it might not be the job's own fault, or is not known: after
// a missing sample, a suspension, or a loss of contact with the controllers.
//
// PURE; not thread safe: the supervisor's.
#ifndef XCE_WORKER_LIFECYCLE_GPU_METER_H_
#define XCE_WORKER_LIFECYCLE_GPU_METER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "worker/lifecycle/clocks.h"
#include "worker/lifecycle/journal.h"

namespace xce::worker {

inline constexpr int64_t kDefaultGpuReportIntervalMs = 60'000;

struct GpuLoad {
  int percent = -1;  // utilization; -1: unknown
  uint64_t memory_mb = 0;
};
struct GpusSampled {
  std::vector<GpuLoad> loads;  // by the GPUs' numbers
};

class GpuMeter {
 public:
  // The pointers must outlive it.
  GpuMeter(std::string host, int64_t report_interval_ms, Journal* journal, const Clocks* clocks)
      : host_(std::move(host)),
        report_interval_ms_(report_interval_ms),
        journal_(journal),
        clocks_(clocks) {}

  // The newest record of an attempt that has not ended on this host.
  void observe(const Job& job);
  // The controllers have answered a heartbeat.
  void note_contact() { contact_ms_ = clocks_->monotonic_ms(); }
  void add(const GpusSampled& sample);
  // Reports the rest of the attempt's time, and forgets the attempt.
  void end(Key key);

  // The time that should pass between two samples; 0: none are needed. It is short while a job is
  // new, so that short jobs are measured too.
  int64_t sample_period_ms() const;

 private:
  struct Meter {
    std::vector<uint32_t> gpus;
    bool shares_gpu = false;  // so the memory in use is not only its own
    bool running = false;
    uint32_t short_lease_ms = 0;
    int64_t sampled_ms = 0, reported_ms = 0;  // monotonic, like the next
    std::optional<int64_t> idle_since_ms;
    uint32_t reported_idle_s = 0;
    uint64_t busy_ms = 0, measured_ms = 0, peak_memory_mb = 0;  // since the last report
  };

  int64_t usual_period_ms() const;
  void add_sample(const std::vector<GpuLoad>& loads, int64_t now_ms, Meter* meter) const;
  void report(Key key, Meter* meter);

  const std::string host_;
  const int64_t report_interval_ms_;
  Journal* const journal_;
  const Clocks* const clocks_;
  std::map<Key, Meter> meters_;
  int64_t next_report_ms_ = 0, newest_job_ms_ = 0, contact_ms_ = 0;
};

}  // namespace xce::worker

#endif  // XCE_WORKER_LIFECYCLE_GPU_METER_H_
