// The primary's timers for attempts: short leases, the site timeout, time limits on silent hosts,
// fencing, progress timeouts, and the check of a failed job's hosts. docs/internals/attempts.md
// explains the rules.
//
// The inputs are the state, the times when hosts were last heard, and the time. The outputs are
// operations for the log. Nothing here is replicated: a new primary starts counting again.
// Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_MONITORS_ATTEMPT_MONITOR_H_
#define XCE_CONTROLLER_SERVICE_MONITORS_ATTEMPT_MONITOR_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "controller/service/monitors/liveness.h"
#include "controller/service/options.h"
#include "controller/state/state.h"

namespace xce::service {

// Time that a host has to pause its processes after a short lease has expired.
inline constexpr uint64_t kPauseMarginMs = 500;

class AttemptMonitor {
 public:
  // All must outlive it.
  AttemptMonitor(const ServiceOptions* options, const state::State* state, const Liveness* liveness)
      : options_(options), state_(state), liveness_(liveness) {}

  // This node has become the primary.
  void restart();
  // A job was changed by an applied entry.
  void on_job(const Job& job, uint64_t now_ms);
  // Appends the operations to propose. now_ms is monotonic, and time_ms is the cluster time.
  // write_stall_ms is how long writes have been waiting without any of them finishing.
  void scan(uint64_t now_ms, int64_t time_ms, uint64_t write_stall_ms, std::vector<Op>* ops);
  // When a scan last found a mass silence in which no host answered. No job could restart then, so
  // giving up a paused one would only lose its work.
  uint64_t isolated_ms() const { return isolated_ms_; }

 private:
  struct JobTimers {
    uint32_t attempt = 0;
    uint64_t placed_ms = 0;    // when this primary first saw the attempt
    uint64_t failed_ms = 0;    // when it saw that the script had failed; 0: not yet
    uint64_t active_ms = 0;    // start of the progress timeout
    int64_t progress_ms = 0;   // AttemptLog::progress_ms at that time
    uint64_t proposed_ms = 0;  // of the last operation; 0: none
    bool in_outage = false;    // writes were stalled for long at the last scan
    bool had_outage = false;   // such a stall has ended since the job's last report
  };
  struct ShortLease {  // of one host, over all its attempts
    uint32_t length_ms = 0;
    uint64_t placed_ms = 0;
  };
  struct Outage {                   // of a host that is unreachable, or late with a short lease
    uint64_t heard_ms = 0;          // identifies the outage
    uint64_t guarded_ms = 0;        // when it was last part of a mass silence
    uint64_t lease_guarded_ms = 0;  // the same, unless that silence was confined to its rack
    std::map<HostAction, uint64_t> proposed_ms;
    uint64_t reported_ms = 0;  // when HostLost was proposed
    bool fencing = false;
    std::optional<int64_t> idle;  // it had no jobs, with this Host::unreachable_ms
  };
  struct Silence {                        // of the whole cluster, in one scan
    size_t late = 0;                      // reachable hosts that have missed a heartbeat
    std::vector<int64_t> unreachable_ms;  // sorted
    std::vector<const Host*> unreachable;
    std::vector<const Host*> quiet;  // reachable, but not heard within a heartbeat interval
    size_t answering = 0;
  };

  JobTimers& timers_of(const Job& job, uint64_t now_ms);
  void scan_job(const Job& job);
  bool is_own_failure(const Job& job, uint64_t failed_ms) const;
  bool hosts_heard_since(const Job& job, uint64_t since_ms) const;
  void scan_host(const Host& host);
  void scan_short_lease(const Host& host, const ShortLease& lease, Outage& outage);
  void report_quiet_neighbours(const Host& host);
  void scan_unreachable(const Host& host, Outage& outage);
  void take_fenced();
  bool is_mass_silence(const Host& host);
  bool is_confined_to_rack(const Host& host) const;
  int64_t silence_window_ms() const;
  int64_t silent_at_ms(const Host& host) const;
  Silence survey() const;
  uint64_t silence_ms(const Host& host, uint64_t not_before_ms) const;
  uint64_t short_silence_ms(const Host& host, const ShortLease& lease) const;
  // Whether to propose now: an operation that was lost is repeated after a while.
  bool is_due(uint64_t* proposed_ms) const;
  void propose(HostAction action, const Host& host, Outage& outage, const char* what);

  const ServiceOptions* const options_;
  const state::State* const state_;
  const Liveness* const liveness_;
  std::map<JobId, JobTimers> jobs_;
  std::map<std::string, Outage> outages_;
  uint64_t resumed_ms_ = 0;  // after this process last stalled
  uint64_t isolated_ms_ = 0;
  // Of the current scan:
  uint64_t now_ms_ = 0;
  int64_t time_ms_ = 0;
  uint64_t write_stall_ms_ = 0;
  uint64_t spread_ms_ = 0;
  std::vector<Op>* ops_ = nullptr;
  std::map<std::string, ShortLease> short_leases_;
  std::optional<Silence> silence_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_MONITORS_ATTEMPT_MONITOR_H_
