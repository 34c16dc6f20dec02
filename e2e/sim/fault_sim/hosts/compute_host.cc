#include "e2e/sim/fault_sim/hosts/compute_host.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "e2e/sim/fault_sim/hosts/job_run.h"
#include "e2e/sim/fault_sim/hosts/shared_host.h"
#include "e2e/sim/fault_sim/hosts/worker_process.h"

namespace xce::sim {

class ComputeHost::Impl {
 public:
  Impl(World* world, Clients* clients, Workload* workload, ComputeHost* self, Options options)
      : host{world, workload, self, std::move(options)}, clients(clients) {}

  SharedHost host;
  Clients* const clients;
  std::unique_ptr<WorkerProcess> worker;
  int boots = 0;
};

ComputeHost::ComputeHost(World* world, Clients* clients, Workload* workload, Options options)
    : impl_(std::make_unique<Impl>(world, clients, workload, this, std::move(options))) {}

ComputeHost::~ComputeHost() { lose_power(); }

const std::string& ComputeHost::name() const { return impl_->host.options.attrs.name; }

HostId ComputeHost::address() const { return impl_->host.options.address; }

Clock& ComputeHost::clock() { return impl_->host.clock; }

bool ComputeHost::powered() const { return impl_->host.jobs != nullptr; }

SimulatedGpus& ComputeHost::gpus() { return impl_->host.gpus; }

uint64_t ComputeHost::data_directory_id() const { return impl_->host.disk.data().id; }

uint64_t ComputeHost::survivors_since() const {
  uint64_t since = UINT64_MAX;
  for (const auto& [pid, run] : impl_->host.runs) since = std::min(since, run->survivor_since());
  return since;
}

void ComputeHost::boot() {
  if (powered()) return;
  SharedHost& host = impl_->host;
  impl_->clients->network()->power_back(address());
  host.clock.reboot();
  host.gpus.renumber();
  host.boot_id = absl::StrCat("boot ", ++impl_->boots);
  host.jobs = std::make_unique<Process>(host.world, &host.clock);
  start_worker();
}

void ComputeHost::lose_power() {
  if (!powered()) return;
  SharedHost& host = impl_->host;
  impl_->clients->network()->power_lost(address());
  kill_worker();
  host.jobs->end();
  host.jobs.reset();
  for (const auto& [pid, run] : std::exchange(host.runs, {}))
    if (run->payload() != nullptr) run->payload()->lose_power();
  host.lease = nullptr;
  host.disk.lose_power();
}

void ComputeHost::kill_worker() { impl_->worker.reset(); }

void ComputeHost::stop_worker() {
  impl_->host.is_stopping_worker = true;
  kill_worker();
  impl_->host.is_stopping_worker = false;
}

void ComputeHost::start_worker() {
  if (!powered() || impl_->worker != nullptr) return;
  impl_->worker = std::make_unique<WorkerProcess>(&impl_->host, impl_->clients);
  impl_->worker->set_frozen(impl_->host.jobs->frozen());
}

void ComputeHost::wipe_data_directory() {
  if (impl_->worker != nullptr) return;
  impl_->host.disk.wipe();
  impl_->host.lease = nullptr;
}

void ComputeHost::move_data_directory() {
  wipe_data_directory();
  impl_->host.data_dir += "-new";
}

void ComputeHost::reconfigure(uint32_t cpus, std::vector<Gres> gres) {
  impl_->host.gpus.rename(gres);
  impl_->host.options.attrs.cpus = cpus;
  impl_->host.options.attrs.gres = std::move(gres);
}

void ComputeHost::rename(const std::string& name) { impl_->host.options.attrs.name = name; }

void ComputeHost::reinstall(const HostAttrs& attrs, HostCredential credential) {
  wipe_data_directory();
  reconfigure(attrs.cpus, attrs.gres);
  impl_->host.options.attrs.features = attrs.features;
  impl_->host.options.attrs.own_location = attrs.own_location;
  impl_->host.options.credential = std::move(credential);
}

void ComputeHost::kill_shepherd(uint64_t choice) {
  std::vector<JobRun*> running;
  for (const auto& [pid, run] : impl_->host.runs)
    if (run->has_shepherd() && run->has_processes()) running.push_back(run.get());
  if (running.empty()) return;
  JobRun* const run = running[choice % running.size()];
  if (choice >> 63 != 0) return run->terminate_leader();
  run->signal_shepherd(worker::GuardedShepherd::Signal::kKill);
}

stream::StopKind ComputeHost::ask_shepherd(JobId job, uint32_t attempt,
                                           const stream::StopRequest& request) {
  for (const auto& [pid, run] : impl_->host.runs)
    if (run->key() == worker::Key{job, attempt}) return run->ask(request);
  return stream::StopKind::kNone;
}

void ComputeHost::set_frozen(bool frozen) {
  if (!powered()) return;
  impl_->host.jobs->set_frozen(frozen);
  if (impl_->worker != nullptr) impl_->worker->set_frozen(frozen);
  const auto runs = impl_->host.runs;  // a copy: a pending signal may end one
  for (const auto& [pid, run] : runs)
    if (run->payload() != nullptr) run->payload()->set_frozen(frozen);
}

void ComputeHost::set_disk_delay(uint64_t low, uint64_t high) {
  impl_->host.disk.set_delay(low, high);
}

void ComputeHost::set_disk_hung(bool hung) { impl_->host.disk.set_hung(hung); }

void ComputeHost::fail_launches(uint64_t until) {
  impl_->host.launches_fail_until = std::max(impl_->host.launches_fail_until, until);
}

void ComputeHost::make_unkillable(uint64_t until) {
  impl_->host.unkillable_until = std::max(impl_->host.unkillable_until, until);
}

}  // namespace xce::sim
