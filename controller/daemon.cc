#include "controller/daemon.h"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/check.h"
#include "common/base/new_file.h"
#include "common/base/version.h"
#include "controller/clock_anchor.h"
#include "controller/consensus/recovery.h"
#include "controller/consensus/snapshots/snapshot_file.h"
#include "controller/consensus/uv_runtime.h"
#include "controller/disk/disk_budget.h"
#include "controller/disk_trial.h"
#include "controller/memory_watch.h"
#include "controller/saved_state/saved_check.h"
#include "controller/saved_state/state_codec.h"
#include "controller/service/admin/describe_entry.h"
#include "spdlog/spdlog.h"

namespace xce::service {
namespace {

constexpr uint64_t kHandOverMs = 1000;
constexpr uint64_t kDrainMs = 500;
constexpr uint64_t kPollMs = 5;
constexpr uint64_t kPublishMs = 200;
constexpr uint64_t kWatchMs = 1000;
// A start only verifies the checksums of a larger snapshot. It is then read again and decoded
// while the controller votes and stores entries.
constexpr size_t kLoadAtOnceBytes = size_t{4} << 20;

Service::Clock clock_with_anchor(const DaemonOptions& options) {
  const std::string& dir = options.consensus.data_dir;
  Service::Clock clock = Runner::clock();
  clock.load_anchor = [dir] { return load_clock_anchor(dir); };
  clock.save_anchor = [dir](int64_t anchor_ms) { save_clock_anchor(dir, anchor_ms); };
  return clock;
}

uv_loop_t* init(uv_loop_t* loop) {
  if (uv_loop_init(loop) != 0) abort_because("no file descriptors for the event loop");
  return loop;
}

ServiceOptions with_filter(const DaemonOptions& options, SubmitFilter* filter) {
  ServiceOptions service = options.service;
  if (!options.filter.path.empty())
    service.submit_filter = [filter](Request request) { filter->add(std::move(request)); };
  return service;
}

consensus::Options with_tls(const DaemonOptions& options) {
  consensus::Options out = options.consensus;
  out.tls = options.tls;
  return out;
}

}  // namespace

struct Daemon::Loading {
  absl::Status step() {
    if (!file.ok()) return file.status();
    return loader.step([this](char* to, size_t n) { return (*file)->read(to, n); });
  }

  absl::StatusOr<std::unique_ptr<consensus::SnapshotReader>> file;
  StateLoader loader = {};
};

Daemon::Daemon(DaemonOptions options)
    : options_(std::move(options)),
      history_(
          options_.history,
          [this](std::function<void()> work) { from_history_.post(std::move(work)); },
          [this](absl::Status status) { replica_.fail(std::move(status)); },
          [this] { replica_.resume(); }),
      audit_(options_.audit,
             [this](std::function<void()> work) { from_history_.post(std::move(work)); }),
      replica_(consensus::uv_runtime(init(&loop_)), with_tls(options_), this, this),
      service_(
          with_filter(options_, &filter_), clock_with_anchor(options_), &state_, &replica_,
          [this](std::vector<Outgoing> outgoing) { gateway_.post(std::move(outgoing)); },
          &history_),
      runner_(&loop_, &service_, &replica_),
      turns_(&loop_),
      gateway_(options_.limits, options_.tls,
               [this](std::vector<Inbound> inbound) { runner_.post(std::move(inbound)); }),
      filter_(options_.filter, [this](Request request) { runner_.post({std::move(request)}); }) {
  service_.set_auditor(&audit_);
  service_.set_outbox(gateway_.outbox());
  from_history_.open(&loop_, [](std::vector<std::function<void()>> works) {
    for (const auto& work : works) work();
  });
  uv_signal_init(&loop_, &term_);
  uv_signal_init(&loop_, &int_);
  uv_idle_init(&loop_, &loader_);
  uv_timer_init(&loop_, &timer_);
  uv_timer_init(&loop_, &publisher_);
  uv_timer_init(&loop_, &watch_);
  uv_async_init(&loop_, &stopper_,
                [](uv_async_t* a) { static_cast<Daemon*>(a->data)->begin_stop(); });
  loader_.data = term_.data = int_.data = timer_.data = publisher_.data = watch_.data =
      stopper_.data = this;
}

Daemon::~Daemon() {
  if (phase_ != Phase::kStopped) {
    end();
    uv_run(&loop_, UV_RUN_DEFAULT);
  }
  if (uv_loop_close(&loop_) != 0)
    spdlog::error("the consensus event loop was still busy at shutdown");
}

absl::Status Daemon::start() {
  absl::Status status = gateway_.listen(options_.listen_host, options_.listen_port);
  if (!status.ok()) return status;
  service_.set_own_address(options_.listen_host, gateway_.port());
  status = replica_.start();
  if (!status.ok()) return status;
  status = serve_http();
  if (!status.ok()) return status;
  status = write_port_file();
  if (!status.ok()) return status;
  if (options_.catch_signals) {
    const auto on_signal = [](uv_signal_t* s, int number) {
      spdlog::info("{}: stopping", number == SIGTERM ? "SIGTERM" : "SIGINT");
      static_cast<Daemon*>(s->data)->begin_stop();
    };
    uv_signal_start(&term_, on_signal, SIGTERM);
    uv_signal_start(&int_, on_signal, SIGINT);
  }
  uv_timer_start(
      &watch_, [](uv_timer_t* t) { static_cast<Daemon*>(t->data)->watch_surroundings(); }, kWatchMs,
      kWatchMs);
  gateway_.start();
  started_ = true;
  spdlog::info("xce_controller ready on {}:{} (node {}, cluster size {}, {} TLS)",
               options_.listen_host, gateway_.port(), options_.consensus.self,
               replica_.members().all.size(), options_.tls ? "with" : "without");
  return absl::OkStatus();
}

absl::Status Daemon::serve_http() {
  if (options_.metrics_host.empty()) return absl::OkStatus();
  const absl::Status status =
      gateway_.listen_http(options_.metrics_host, options_.metrics_port,
                           [this](const std::string& path, const GatewayCounts& counts) {
                             return answer_http(path, *board_.get(), counts, uv_hrtime() / 1000);
                           });
  if (!status.ok())
    return absl::Status(status.code(),
                        absl::StrCat("--metrics-listen: ", std::string(status.message())));
  publish();
  uv_timer_start(
      &publisher_, [](uv_timer_t* t) { static_cast<Daemon*>(t->data)->publish(); }, kPublishMs,
      kPublishMs);
  spdlog::info("metrics on http://{}:{}/metrics", options_.metrics_host, gateway_.http_port());
  return absl::OkStatus();
}

void Daemon::publish() {
  if (options_.metrics_host.empty()) return;
  Telemetry telemetry = service_.telemetry();
  certificate_expiry_.scan(state_.certificates(), state_.hosts());
  telemetry.certificate_ends_s = certificate_expiry_.earliest_s();
  telemetry.stopping = stopping_;
  telemetry.inbox = runner_.inbox();
  telemetry.turn_cpu_s = turns_.seconds();
  board_.put(std::move(telemetry));
}

absl::Status Daemon::write_port_file() const {
  if (options_.port_file.empty()) return absl::OkStatus();
  return write_new_file(options_.port_file, absl::StrCat(gateway_.port(), "\n"), 0644);
}

void Daemon::run() { uv_run(&loop_, UV_RUN_DEFAULT); }

void Daemon::stop() { uv_async_send(&stopper_); }

void Daemon::apply(uint64_t index, uint64_t, std::string_view entry) {
  const ClusterVersion before = state_.version();
  service_.apply(index, entry);
  follow_version(before, index);
  heap_.advise();
}

void Daemon::replay(uint64_t index, uint64_t, std::string_view entry) {
  const ClusterVersion before = state_.version();
  service_.replay(index, entry);
  follow_version(before, index);
  heap_.advise();
}

void Daemon::skip(uint64_t index, std::string_view entry) {
  const ClusterVersion before = state_.version();
  service_.apply(index, entry, true);
  follow_version(before, index);
}

void Daemon::follow_version(ClusterVersion before, uint64_t index) {
  if (state_.version() > own_version())
    replica_.fail(absl::FailedPreconditionError(too_old(state_.version())));
  else if (state_.version() > before)
    replica_.want_snapshot(index);  // so that no later start replays entries under the old rules
}

std::string Daemon::describe(std::string_view entry) const { return describe_entry(entry); }

namespace {
struct LoadedState : consensus::StateMachine::Restored {
  StateLoader loader;
  std::shared_ptr<void> overtaken;  // a Loading, to be destroyed with this one, on another thread
};
}  // namespace

bool Daemon::has_audit_log_in(const std::string& directory) const {
  return options_.audit.path.rfind(directory + "/", 0) == 0;
}

absl::Status Daemon::open(const std::string& data_dir) {
  const std::string history = data_dir + "/history";
  // Only an audit log outside the directory can outlast the data that it is about.
  const bool starts_over = !has_audit_log_in(data_dir) && access(history.c_str(), F_OK) != 0;
  const absl::Status status = audit_.open(starts_over);
  return status.ok() ? history_.open(history) : status;
}

bool Daemon::save(const std::function<bool(std::string_view)>& write) const {
  return save_state(state_, write);
}

absl::Status Daemon::check_saved(const std::function<size_t(char*, size_t)>& read) const {
  return service::check_saved(state_, read);
}

absl::StatusOr<std::unique_ptr<consensus::StateMachine::Restored>> Daemon::load(
    const std::function<size_t(char*, size_t)>& read) {
  const bool starting = std::this_thread::get_id() == thread_;
  size_t bytes = 0;
  const auto source = [&](char* to, size_t n) {
    n = read(to, n);
    bytes += n;
    return n;
  };
  auto loaded = std::make_unique<LoadedState>();
  while (loaded->loader.loaded() == nullptr && (!starting || bytes <= kLoadAtOnceBytes))
    if (absl::Status status = loaded->loader.step(source); !status.ok()) return status;
  if (loaded->loader.loaded() == nullptr)
    for (char rest[16384]; read(rest, sizeof rest) > 0;) continue;
  if (const Index applied = loaded->loader.applied(); applied > history_.stored_index())
    return absl::OutOfRangeError(
        absl::StrCat("the history of ended jobs in ", options_.consensus.data_dir,
                     "/history is incomplete: it ends at log entry ", history_.stored_index(),
                     ", but the snapshot is at entry ", applied));
  return loaded;
}

void Daemon::restore(uint64_t index, Restored* state) {
  auto* const from = static_cast<LoadedState*>(state);
  if (from->loader.applied() > index) {
    spdlog::critical(
        "internal error: the snapshot should end at log entry {}, but ends at entry {}; please "
        "report this",
        index, from->loader.applied());
    std::abort();  // entries would be applied twice
  }
  from->overtaken = std::move(loading_);
  if (from->loader.loaded() != nullptr) return use_state(from->loader.loaded());
  spdlog::info(
      "loading the cluster state from the snapshot; meanwhile, this controller takes part in "
      "elections and replication");
  const consensus::Options& node = options_.consensus;
  loading_.reset(new Loading{consensus::SnapshotReader::open(
      node.fs != nullptr ? node.fs : consensus::posix_file_system(),
      consensus::snapshot_path(consensus::snapshots_directory(node.data_dir), index))});
  service_.set_loading(true);
  uv_idle_start(&loader_, [](uv_idle_t* i) { static_cast<Daemon*>(i->data)->load_more(); });
}

void Daemon::use_state(state::State* loaded) {
  state_.swap(*loaded);
  service_.restored();
}

void Daemon::load_more() {
  if (loading_ != nullptr) {  // else a newer snapshot has come from the primary
    heap_.advise();
    if (const absl::Status status = loading_->step(); !status.ok()) {
      uv_idle_stop(&loader_);
      return replica_.fail(absl::DataLossError(absl::StrCat(
          "the newest snapshot in ", options_.consensus.data_dir,
          " cannot be loaded: ", status.message(),
          ". Move the directory aside and rebuild this controller with `xce cluster replace ",
          options_.consensus.self, "`")));
    }
    if (loading_->loader.loaded() == nullptr) return;
    use_state(std::exchange(loading_, nullptr)->loader.loaded());
  }
  uv_idle_stop(&loader_);
  spdlog::info("finished loading the cluster state");
  service_.set_loading(false);
  on_role(replica_.role());
  replica_.resume();
}

double Daemon::loaded_share() const {
  constexpr double kAlmostAll = 0.999;  // the file may be read, but not yet decoded
  if (loading_ == nullptr) return 1;
  return loading_->file.ok() ? kAlmostAll * (*loading_->file)->share_read() : 0;
}

void Daemon::on_role(const consensus::RoleInfo& role) {
  // A leader that is still loading is not ready, so it holds requests as it does during a replay.
  const bool known = loading_ == nullptr || role.role == consensus::NodeRole::kLeader;
  service_.role_changed(known ? role : consensus::RoleInfo());
  if (started_) publish();
}

void Daemon::on_fatal(absl::Status status) {
  disk_failed_ = absl::IsResourceExhausted(status) || absl::IsUnavailable(status);
  service_.failed(
      absl::StrCat(std::string(status.message()),
                   disk_failed_ ? " The controller then rejoins the cluster automatically" : ""));
  if (started_) publish();
}

void Daemon::watch_surroundings() {
  service_.set_shortage(memory_shortage(memory_use()));
  if (const int64_t time_ms = service_.agreed_time_ms(); time_ms != 0 && options_.tls != nullptr)
    options_.tls->set_time_s(time_ms / 1000);
  if (disk_failed_ && !trying_ && phase_ == Phase::kServing) try_disk();
  if (!measuring_) measure_disk();
}

void Daemon::measure_disk() {
  statfs_.data = this;
  const auto done = [](uv_fs_t* request) {
    auto* const self = static_cast<Daemon*>(request->data);
    self->measuring_ = false;
    if (request->result == 0 && self->phase_ == Phase::kServing) self->on_disk_measured();
    uv_fs_req_cleanup(request);
  };
  measuring_ = uv_fs_statfs(&loop_, &statfs_, options_.consensus.data_dir.c_str(), done) == 0;
}

void Daemon::on_disk_measured() {
  const auto& found = *static_cast<const uv_statfs_t*>(statfs_.ptr);
  const disk::Space space{found.f_blocks * found.f_bsize, found.f_bavail * found.f_bsize};
  if (space.total_bytes == 0) return;  // the file system does not report its size
  const uint64_t needed_bytes = disk::needed_bytes(space, state_.job_bytes());
  history_.set_room(
      disk::history_room_bytes(space, needed_bytes, history_.bytes(), history_.peak_bytes()));
  if (has_audit_log_in(options_.consensus.data_dir))
    audit_.set_room(disk::audit_room_bytes(space), /*may_grow=*/space.free_bytes >= needed_bytes);
  service_.report_disk({space.free_bytes, needed_bytes, history_.take_displaced_until_ms()});
}

void Daemon::try_disk() {
  trying_ = true;
  trial_.data = this;
  uv_queue_work(
      &loop_, &trial_,
      [](uv_work_t* work) {
        auto* const self = static_cast<Daemon*>(work->data);
        self->disk_works_ = has_room(self->options_.consensus.data_dir);
      },
      [](uv_work_t* work, int) {
        auto* const self = static_cast<Daemon*>(work->data);
        self->trying_ = false;
        if (!self->disk_works_ || self->phase_ != Phase::kServing) return;
        spdlog::info("the disk can be written again: this controller is restarting");
        self->restart_ = true;
        self->begin_stop();
      });
}

// ---- the end ------------------------------------------------------------------------------------

void Daemon::begin_stop() {
  if (phase_ != Phase::kServing && restart_) {
    restart_ = false;  // somebody wants it to end now
    return;
  }
  if (phase_ != Phase::kServing) {
    spdlog::warn("received a second stop signal; exiting immediately");
    std::_Exit(1);
  }
  stopping_ = true;
  publish();
  if (replica_.role().role != consensus::NodeRole::kLeader || replica_.members().voters() < 2) {
    drain();
    return;
  }
  phase_ = Phase::kHandingOver;
  uv_timer_start(
      &timer_, [](uv_timer_t* t) { static_cast<Daemon*>(t->data)->drain(); }, kHandOverMs, 0);
  replica_.transfer(0, [this](const absl::Status& status) {
    if (!status.ok())
      spdlog::warn("the primary role could not be handed over: {}", std::string(status.message()));
    drain();
  });
}

void Daemon::drain() {
  if (phase_ >= Phase::kDraining) return;
  phase_ = Phase::kDraining;
  gateway_.post({StopAccepting{}});
  service_.end_pushes();
  drain_until_ms_ = uv_hrtime() / 1000000 + kDrainMs;
  uv_timer_start(
      &timer_, [](uv_timer_t* t) { static_cast<Daemon*>(t->data)->drained_or_not_yet(); }, kPollMs,
      kPollMs);
}

void Daemon::drained_or_not_yet() {
  if (!service_.idle() && uv_hrtime() / 1000000 < drain_until_ms_) return;
  end();
}

void Daemon::end() {
  if (phase_ == Phase::kStopped) return;
  phase_ = Phase::kStopped;
  replica_.stop();  // answers the waiting callers
  filter_.stop();
  runner_.close();  // hands the last answers to the gateway
  turns_.close();
  gateway_.stop();
  from_history_.close();
  uv_close(reinterpret_cast<uv_handle_t*>(&term_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&int_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&loader_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&timer_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&publisher_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&watch_), nullptr);
  uv_close(reinterpret_cast<uv_handle_t*>(&stopper_), nullptr);
  if (started_) spdlog::info("stopped");
}

}  // namespace xce::service
