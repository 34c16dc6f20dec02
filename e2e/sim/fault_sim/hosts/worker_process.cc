#include "e2e/sim/fault_sim/hosts/worker_process.h"

#include <chrono>
#include <thread>
#include <utility>

#include "common/base/version.h"
#include "e2e/sim/fault_sim/hosts/job_run.h"
#include "e2e/sim/fault_sim/hosts/simulated_job_host.h"
#include "worker/agent/connector.h"
#include "worker/agent/outbox.h"
#include "worker/agent/reporter.h"
#include "worker/agent/supervisor_loop.h"

namespace xce::sim {
namespace {

constexpr size_t kOutboxCompactBytes = 16 << 10;  // small, so that simulations reach it
constexpr int kCallDeadlineMs = 10000;            // xcecd's default
constexpr int64_t kGpuReportIntervalMs = 2000;

worker::Supervision::Settings settings_of(const SharedHost& host) {
  worker::Supervision::Settings settings;
  settings.host = host.options.attrs.name;
  settings.data_dir = host.data_dir;
  settings.boot_id = host.boot_id;
  settings.health.free_mb = [](const std::string& /*path*/) { return UINT64_MAX; };
  settings.cpus = host.options.attrs.cpus;
  settings.gpu_report_interval_ms = kGpuReportIntervalMs;
  return settings;
}

worker::MembershipFile membership_file(SharedHost* host) {
  return {"cluster_id", [host] { return host->disk.data().membership; },
          [host](const std::string& text) {
            if (!Process::current()->ending() || host->is_stopping_worker)
              host->disk.data().membership = text;
            return absl::OkStatus();
          }};
}

// These stand in for worker/agent/former_jobs.h. All jobs of a simulated host have the same tag.
bool is_former(const SharedHost& host, const JobRun& run) {
  return run.has_processes() && run.data_dir() != host.data_dir;
}

bool signal_former_jobs(const SharedHost& host, int signal) {
  bool any = false;
  for (const auto& [pid, run] : host.runs) {
    if (!is_former(host, *run)) continue;
    any = true;
    if (signal != 0 && !Process::current()->ending()) run->payload()->signal(signal);
  }
  return any;
}

uint64_t cluster_of_former_jobs(const SharedHost& host) {
  for (const auto& [pid, run] : host.runs)
    if (is_former(host, *run)) return run->cluster_id();
  return 0;
}

class SimulatedReboot final : public worker::RebootProgram {
 public:
  SimulatedReboot(const SharedHost* host, const worker::SupervisorLoop* supervisor)
      : host_(host), supervisor_(supervisor) {}

  bool host_is_idle() override { return supervisor_->alive().empty(); }
  void start(Index order) override { failure_ = host_->options.reboot(order, host_->boot_id); }
  std::string failure() override { return failure_; }

 private:
  const SharedHost* const host_;
  const worker::SupervisorLoop* const supervisor_;
  std::string failure_;
};

}  // namespace

WorkerProcess::WorkerProcess(SharedHost* host, Clients* clients)
    : host_(host), clients_(clients), process_(host->world, &host->clock) {
  host_->gpus.worker_started([this] {
    process_.after(0, [this] {
      if (connector_ != nullptr) connector_->rejoin();
    });
  });
  process_.spawn([this] { main(); });
}

WorkerProcess::~WorkerProcess() {
  host_->gpus.worker_started(nullptr);
  process_.end([this] {
    if (supervisor_ != nullptr) supervisor_->stop();
    Process::wake(&queries_, /*all=*/true);
    host_->disk.interrupt_waits();
  });
}

HostAttrs WorkerProcess::attributes() const {
  HostAttrs attrs = host_->options.attrs;
  attrs.has_prolog = attrs.has_epilog = host_->options.prolog;
  attrs.version = kRelease;
  attrs.boot_id = host_->boot_id;
  if (attrs.worker_id == 0)
    attrs.worker_id =
        host_->options.fixed_worker_id ? host_->options.address : host_->disk.data().id;
  attrs.data_dir_id = host_->disk.data().id;
  return attrs;
}

// Simulated jobs have no output.
void WorkerProcess::answer_queries(client::Link* link) {
  while (!process_.ending()) {
    if (queries_.empty()) Process::wait(&queries_, Process::kNever);
    for (const OutputQuery& query : std::exchange(queries_, {})) {
      OutputChunk chunk;
      chunk.query_id = query.query_id;
      chunk.eof = true;
      link->answer_output(chunk);
    }
  }
}

void WorkerProcess::sample_gpus(worker::SupervisorLoop* supervisor) {
  while (host_->options.gpu_percents && !process_.ending()) {
    const int64_t period_ms = supervisor->gpu_sample_period_ms();
    std::this_thread::sleep_for(std::chrono::milliseconds(period_ms != 0 ? period_ms : 1000));
    if (period_ms == 0 || process_.ending()) continue;
    worker::GpusSampled sample;
    for (const int percent : host_->options.gpu_percents()) sample.loads.push_back({percent});
    supervisor->post(std::move(sample));
  }
}

void WorkerProcess::main() {
  HostDisk& disk = host_->disk;
  if (!disk.sync()) return;
  if (disk.data().id == 0) disk.data().id = host_->random.next() | 1;
  const auto outbox = worker::Outbox::open(disk.open_outbox(), kOutboxCompactBytes);
  if (process_.ending()) return;
  if (!outbox.ok()) return host_->world->wrong(std::string(outbox.status().message()));
  worker::SupervisorLoop supervisor(settings_of(*host_), make_job_host(host_), outbox->get());
  if (!supervisor.start().ok() || process_.ending()) return;

  const std::string& name = host_->options.attrs.name;
  client::ContextPtr context = clients_->connect(
      &process_, host_->options.address, {"", Role::kWorker, name, "", "", "", kCallDeadlineMs},
      host_->options.credential);
  client::ContextLink link(context.get());
  worker::Connector::Options options;
  options.host = attributes();
  options.devices = [this](HostAttrs* attrs) { host_->gpus.announce(attrs); };
  options.membership_file = membership_file(host_);
  options.signal_former_jobs = [this](uint64_t /*cluster_id*/, int signal) {
    return signal_former_jobs(*host_, signal);
  };
  if (host_->options.fixed_worker_id)
    options.cluster_of_former_jobs = [this] { return cluster_of_former_jobs(*host_); };
  SimulatedReboot reboot(host_, &supervisor);
  if (host_->options.reboot) options.reboot_program = &reboot;
  options.instance = host_->random.next() | 1;
  worker::Connector connector(options, &link, &supervisor, [this](const OutputQuery& query) {
    queries_.push_back(query);
    Process::wake(&queries_, /*all=*/true);
  });
  worker::Reporter reporter({name, options.instance}, &link, outbox->get(), &connector);
  supervisor.set_reports_handler([&] { reporter.wake(); });
  supervisor.set_fault_handler([&] { connector.rejoin(); });
  connector.set_handlers([&] { reporter.rejoined(); }, nullptr);
  std::thread output_reader([&] { answer_queries(&link); });
  std::thread sampler([&] { sample_gpus(&supervisor); });
  reporter.start();
  connector.start();
  supervisor_ = &supervisor;
  connector_ = &connector;
  supervisor.run();
  supervisor_ = nullptr;
  connector_ = nullptr;
  link.stop();
  connector.stop();
  reporter.stop();
  output_reader.join();
  sampler.join();
  context.reset();  // its pushes go to the connector
}

}  // namespace xce::sim
