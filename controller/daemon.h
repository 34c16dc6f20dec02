// The controller, put together: consensus, state, service and gateway, started and stopped in
// order. Thread: the caller's, which becomes the consensus thread in run(); stop() from any thread.
#ifndef XCE_CONTROLLER_DAEMON_H_
#define XCE_CONTROLLER_DAEMON_H_

#include <uv.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>

#include "absl/status/status.h"
#include "common/base/version.h"
#include "controller/client_port/audit_log.h"
#include "controller/client_port/connection.h"
#include "controller/client_port/gateway.h"
#include "controller/client_port/runner.h"
#include "controller/consensus/node.h"
#include "controller/filter/submit_filter.h"
#include "controller/history/history.h"
#include "controller/huge_heap.h"
#include "controller/service/admin/certificate_expiry.h"
#include "controller/service/admin/telemetry.h"
#include "controller/service/service.h"
#include "controller/state/state.h"
#include "controller/turn_meter.h"

namespace xce::service {

struct DaemonOptions {
  std::string listen_host = "127.0.0.1";  // an IP address
  uint16_t listen_port = 9990;            // 0: any free one
  std::string metrics_host;  // an IP address for /metrics, /livez, /readyz, /leader; empty: none
  uint16_t metrics_port = 0;
  std::string port_file;  // gets the port once it listens; empty: none
  consensus::Options consensus;
  history::Options history;
  ServiceOptions service;
  AuditOptions audit;
  FilterOptions filter;
  Limits limits;
  std::shared_ptr<net::TlsCredentials> tls;  // null: without TLS. Of clients and of peers.
  bool catch_signals = true;                 // SIGTERM and SIGINT stop it gracefully
};

class Daemon : private consensus::StateMachine, private consensus::Listener {
 public:
  explicit Daemon(DaemonOptions options);
  ~Daemon() override;

  // Listens, reads the log, starts to take part. Errors are in words for the person who started it.
  absl::Status start();
  uint16_t port() const { return gateway_.port(); }
  uint16_t metrics_port() const { return gateway_.http_port(); }
  // Serves until a signal or stop(). Hands the primary role over first and answers what is under
  // way.
  void run();
  void stop();  // any thread
  // Why run() returned: the disk that had failed can be written again, and another Daemon would
  // take part again.
  bool wants_restart() const { return restart_; }

 private:
  enum class Phase { kServing, kHandingOver, kDraining, kStopped };

  void apply(uint64_t index, uint64_t term, std::string_view entry) override;
  void replay(uint64_t index, uint64_t term, std::string_view entry) override;
  void skip(uint64_t index, std::string_view entry) override;
  std::optional<StateDigest> take_digest() override { return service_.take_digest(); }
  // `before` is the cluster's version before the entry at `index`, which has just been applied.
  void follow_version(ClusterVersion before, uint64_t index);
  std::string describe(std::string_view entry) const override;
  absl::Status open(const std::string& data_dir) override;
  bool can_apply() const override { return loading_ == nullptr && !history_.full(); }
  double loaded_share() const override;
  void flush_to(uint64_t index) override {
    history_.flush_to(index);
    audit_.flush_to(index);
  }
  uint64_t flushed_index() const override {
    return std::min<uint64_t>(history_.flushed_index(), audit_.flushed_index());
  }
  uint64_t stored_index() const override { return history_.stored_index(); }
  void pack(uint64_t after, std::function<void(absl::StatusOr<std::string>)> done) override {
    history_.pack(after, std::move(done));
  }
  absl::Status unpack(const std::string& path) override { return history_.unpack(path); }
  bool save(const std::function<bool(std::string_view)>& write) const override;
  absl::Status check_saved(const std::function<size_t(char*, size_t)>& read) const override;
  absl::StatusOr<std::unique_ptr<Restored>> load(
      const std::function<size_t(char*, size_t)>& read) override;
  void restore(uint64_t index, Restored* state) override;
  void use_state(state::State* loaded);
  void load_more();
  void on_role(const consensus::RoleInfo& role) override;
  void on_fatal(absl::Status status) override;
  void begin_stop();
  void drain();
  void drained_or_not_yet();
  void end();
  absl::Status write_port_file() const;
  absl::Status serve_http();
  void publish();  // the newest telemetry
  void watch_surroundings();
  void try_disk();
  void measure_disk();
  void on_disk_measured();
  bool has_audit_log_in(const std::string& directory) const;

  const DaemonOptions options_;
  uv_loop_t loop_;
  HugeHeap heap_;
  const std::thread::id thread_ = std::this_thread::get_id();
  state::State state_;
  struct Loading;
  std::unique_ptr<Loading> loading_;  // after a start; state_ is empty until it is done
  Mailbox<std::function<void()>> from_history_;
  history::History history_;
  AuditLog audit_;
  consensus::Node replica_;
  Service service_;
  Runner runner_;
  TurnMeter turns_;
  Gateway gateway_;
  SubmitFilter filter_;
  uv_signal_t term_, int_;
  uv_async_t stopper_;
  uv_idle_t loader_;
  uv_timer_t timer_;
  uv_timer_t publisher_;
  uv_timer_t watch_;  // looks at what this process needs, now and then
  uv_work_t trial_;   // writes to a disk that has failed
  uv_fs_t statfs_;
  bool measuring_ = false;  // the disk, with statfs_
  TelemetryBoard board_;
  CertificateExpiry certificate_expiry_;
  bool started_ = false;
  bool stopping_ = false;     // asked to
  bool disk_failed_ = false;  // in a way that may pass
  bool trying_ = false;       // the disk
  std::atomic<bool> disk_works_{false};
  bool restart_ = false;
  Phase phase_ = Phase::kServing;
  uint64_t drain_until_ms_ = 0;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_DAEMON_H_
