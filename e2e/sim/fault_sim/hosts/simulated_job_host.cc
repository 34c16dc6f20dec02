#include "e2e/sim/fault_sim/hosts/simulated_job_host.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "e2e/sim/fault_sim/hosts/job_run.h"
#include "model/codes/devices.h"
#include "model/codes/worker.h"
#include "worker/lifecycle/orders.h"
#include "worker/lifecycle/prologs.h"

namespace xce::sim {
namespace {

using worker::JobProcess;
using worker::Key;
using worker::Preparation;

// What the launcher process does for one request.
worker::LaunchAnswer launch_shepherd(SharedHost* host, Key key) {
  const std::shared_ptr<JobDirectory> directory = host->disk.data().find(key);
  if (directory == nullptr) return {key, 0, false, "the job's directory does not exist"};
  if (directory->launched) return {key, 0, true, ""};
  return {key, JobRun::start(host, key, directory), false, ""};
}

class SimulatedJobHost final : public worker::JobHost {
 public:
  explicit SimulatedJobHost(SharedHost* host) : host_(host), data_(host->disk.data()) {}
  SimulatedJobHost(const SimulatedJobHost&) = delete;
  SimulatedJobHost& operator=(const SimulatedJobHost&) = delete;
  ~SimulatedJobHost() override {
    host_->notify_worker = nullptr;
    for (const auto& [pid, run] : host_->runs) run->set_watched(false);
  }

  absl::Status open() override {
    host_->notify_worker = [this](const worker::HostEvent& event) { post(event); };
    return absl::OkStatus();
  }
  std::vector<worker::HostEvent> wait(int64_t timeout_ms) override {
    if (!woken_) Process::wait(this, timeout_ms * static_cast<int64_t>(kMs));
    woken_ = false;
    return std::exchange(events_, {});
  }
  void wake() override {
    woken_ = true;
    Process::wake(this, /*all=*/true);
  }
  void set_cluster_id(uint64_t id) override { cluster_id_ = id; }
  std::string site_fault() override { return ""; }
  bool owes_epilog(Key job) override { return prologs_.owes_epilog(job); }
  std::vector<worker::SiteFailure> take_site_failures() override {
    return prologs_.take_failures();
  }
  bool has_site_programs() const override { return host_->options.prolog; }
  bool runs_prolog_at_placement() const override { return host_->options.prolog_at_placement; }
  void describe(const Job& job) override {
    const Key key{job.id, job.attempt};
    if (!prologs_.owes_epilog(key)) described_.erase(key);
    described_.emplace(key, job);
  }
  bool begin_prolog(Key job) override;
  void owe_epilog(Key job) override {
    if (!process_->ending() && prologs_.owe_epilog(job))
      data_.prologs[job] = {false, /*script_is_elsewhere=*/true};
  }
  void note_result(Key /*job*/, const worker::SiteResult& /*result*/) override {}

  std::optional<worker::Lease> read_lease() override {
    if (host_->lease == nullptr) host_->lease = std::make_shared<worker::Lease>();
    return *host_->lease;
  }
  void share_lease(const worker::Lease& lease) override {
    if (!process_->ending()) *host_->lease = lease;
  }
  absl::Status write_lease(const worker::Lease& /*lease*/) override {
    host_->disk.write();
    return absl::OkStatus();
  }

  Preparation prepare(const worker::Launch& launch, Key job, worker::HeldResources held) override;
  void watch_failed_launch(const JobSpec& /*job*/, const CodedText& /*error*/) override {
    awaits_repair_ = true;
  }
  bool take_launch_repair() override {
    return !launches_fail() && std::exchange(awaits_repair_, false);
  }
  void release(Key key) override;
  void remove(Key key) override {
    if (host_->disk.write()) data_.jobs.erase(key);
  }
  std::vector<Key> scan() override {
    std::vector<Key> keys;
    keys.reserve(data_.jobs.size());
    for (const auto& [key, directory] : data_.jobs) keys.push_back(key);
    return keys;
  }
  absl::StatusOr<worker::ShepherdSpec> read_spec(Key key) override {
    const auto directory = data_.find(key);
    if (directory != nullptr && directory->spec) return *directory->spec;
    return absl::DataLossError("the spec is missing");
  }
  worker::Status read_status(Key key) override {
    const auto directory = data_.find(key);
    return directory == nullptr ? worker::Status() : directory->status();
  }
  bool launched(Key key) override {
    const auto directory = data_.find(key);
    return directory != nullptr && directory->launched;
  }
  bool alive(Key key) override {
    const auto directory = data_.find(key);
    return directory != nullptr && directory->lock_holders > 0;
  }
  bool send(const worker::Order& order) override;
  std::vector<worker::PreparedJob> restore_prologs() override;

  absl::Status ask_for_shepherd(Key key) override;
  absl::Status restart_launcher() override { return absl::OkStatus(); }

  bool watch(Key key, int32_t pid) override;
  void unwatch(Key key) override {
    if (JobRun* const run = watched(key)) run->set_watched(false);
    watched_.erase(key);
  }
  bool terminate_watched(Key key) override {
    JobRun* const run = watched(key);
    if (run != nullptr) run->terminate_leader();
    return run != nullptr;
  }
  bool is_same_shepherd(const worker::StatusStarted& started) override {
    const JobRun* const run = find(started.shepherd_pid);
    return run != nullptr && run->has_leader();
  }
  void kill_session(const worker::StatusStarted& started) override { kill({started.pid, "", {}}); }
  bool kill_cgroups(Key /*key*/) override { return false; }
  void note_survivors(Key key) override {
    for (const auto& [pid, run] : host_->runs)
      if (run->key() == key && !process_->ending()) run->note_survivors();
  }
  CodedText survivors_fault() override {
    for (const auto& [pid, run] : host_->runs)
      if (run->survivor_since() != UINT64_MAX)
        return code::kProcessCannotBeKilled(pid, run->key().job);
    return {};
  }
  std::vector<JobProcess> job_processes() override;
  void kill(const JobProcess& process) override {
    const JobRun* const run = find(process.pid);
    if (run != nullptr && run->has_processes()) run->payload()->signal(worker::kSigKill);
  }
  int32_t shepherd_of(const JobProcess& process) override {
    const JobRun* const run = find(process.pid);
    return run != nullptr && run->has_shepherd() ? process.pid : 0;
  }
  void terminate_shepherd(const JobProcess& /*process*/, int32_t shepherd) override {
    if (JobRun* const run = find(shepherd)) run->terminate_leader();
  }
  void sleep_ms(int64_t ms) override {
    Process::sleep(host_->clock.true_duration(ms * static_cast<int64_t>(kMs)));
  }

 private:
  bool launches_fail() const { return host_->world->now() < host_->launches_fail_until; }
  JobRun* find(int32_t pid) const {
    const auto found = host_->runs.find(pid);
    return found == host_->runs.end() || process_->ending() ? nullptr : found->second.get();
  }
  JobRun* watched(Key key) const {
    const auto found = watched_.find(key);
    return found == watched_.end() ? nullptr : find(found->second);
  }
  void post(const worker::HostEvent& event) {
    events_.push_back(event);
    wake();
  }
  void unblock_launches() {
    events_.emplace_back(worker::LaunchesUnblocked{});
    wake();
  }
  void run_prolog(const Job& launched, Key job);
  void run_epilog(Key job);
  void end_site_program(Key job, bool is_epilog);

  SharedHost* const host_;
  DataDirectory& data_;
  Process* const process_ = Process::current();
  // Events and threads that can outlive this object hold a weak pointer to this.
  const std::shared_ptr<bool> lifetime_ = std::make_shared<bool>();
  std::vector<worker::HostEvent> events_;
  bool woken_ = false, awaits_repair_ = false;
  uint64_t cluster_id_ = 0;
  std::map<Key, int32_t> watched_;
  worker::Prologs prologs_;
  std::map<Key, Job> described_;
};

Preparation SimulatedJobHost::prepare(const worker::Launch& launch, Key job,
                                      worker::HeldResources /*held*/) {
  if (!host_->disk.write()) return {Preparation::Result::kWait};
  if (launches_fail() && launch.job.spec.step == nullptr)
    return {Preparation::Result::kRefused,
            code::kWorkDirUnusable("/home", host_->options.attrs.name, "Stale file handle")};
  const std::optional<CodedText> obstacle =
      host_->gpus.obstacle_to(launch.job.allocs.front(), launch.job.spec.step != nullptr);
  if (!obstacle) return {Preparation::Result::kWait};
  if (!obstacle->empty()) return {Preparation::Result::kDeviceFault, *obstacle};
  if (host_->options.prolog) {
    const worker::Prologs::Next next = prologs_.enter(job);
    const auto whole = described_.find(job);
    if (next == worker::Prologs::Next::kRunProlog)
      run_prolog(whole == described_.end() ? launch.job : whole->second, job);
    if (next != worker::Prologs::Next::kStart) return {Preparation::Result::kWait};
  }
  std::shared_ptr<JobDirectory>& directory = data_.jobs[launch.key];
  if (directory == nullptr) directory = std::make_shared<JobDirectory>();
  worker::ShepherdSpec& spec = directory->spec.emplace();
  spec.job = launch.job;
  spec.host = host_->options.attrs.name;
  spec.cluster_id = cluster_id_;
  return {};
}

bool SimulatedJobHost::begin_prolog(Key job) {
  if (process_->ending()) return false;
  if (prologs_.enter(job) == worker::Prologs::Next::kRunProlog) run_prolog(described_.at(job), job);
  return prologs_.has_begun(job);
}

void SimulatedJobHost::run_prolog(const Job& launched, Key job) {
  const Step* const step = launched.spec.step.get();
  const std::vector<std::string> hosts = step != nullptr ? step->hosts : launched.allocs.hosts();
  data_.prologs[job] = {false, !hosts.empty() && hosts.front() != host_->options.attrs.name};
  host_->world->after(0, [this, launched, job, lifetime = std::weak_ptr<bool>(lifetime_)] {
    if (lifetime.expired()) return;
    process_->after(host_->workload->prolog(launched, host_->self),
                    [this, job] { end_site_program(job, /*is_epilog=*/false); });
  });
}

void SimulatedJobHost::run_epilog(Key job) {
  host_->world->after(0, [this, job, lifetime = std::weak_ptr<bool>(lifetime_)] {
    if (lifetime.expired()) return;
    process_->after(host_->workload->epilog(job.job, job.attempt, host_->self),
                    [this, job] { end_site_program(job, /*is_epilog=*/true); });
  });
}

void SimulatedJobHost::end_site_program(Key job, bool is_epilog) {
  const bool ok = host_->workload->site_program_ended(job.job, job.attempt, host_->self, is_epilog);
  if (!ok) prologs_.add_failure({job, is_epilog, "ended with 1"});
  if (is_epilog)
    data_.prologs.erase(job);
  else
    data_.prologs[job].ended = ok;
  if (prologs_.ended(job, ok)) run_epilog(job);
  unblock_launches();
}

void SimulatedJobHost::release(Key key) {
  described_.erase(key);
  if (!process_->ending() && prologs_.leave(key)) run_epilog(key);
}

std::vector<worker::PreparedJob> SimulatedJobHost::restore_prologs() {
  std::vector<worker::PreparedJob> jobs;
  for (const auto& [job, prolog] : data_.prologs) {
    prologs_.restore(job, prolog.ended);
    jobs.push_back({job, prolog.script_is_elsewhere});
  }
  return jobs;
}

bool SimulatedJobHost::send(const worker::Order& order) {
  const auto directory = data_.find(order.key);
  if (process_->ending() || directory == nullptr || !directory->listening) return false;
  directory->orders += worker::encode_order(order);
  Process::wake(directory.get(), /*all=*/true);
  return true;
}

// The launcher serves a request even if the worker is killed meanwhile.
absl::Status SimulatedJobHost::ask_for_shepherd(Key key) {
  if (process_->ending()) return absl::OkStatus();
  host_->jobs->spawn([this, host = host_, key, lifetime = std::weak_ptr<bool>(lifetime_)] {
    if (!host->disk.write()) return;
    const worker::LaunchAnswer answer = launch_shepherd(host, key);
    if (!lifetime.expired()) post(answer);
  });
  return absl::OkStatus();
}

bool SimulatedJobHost::watch(Key key, int32_t pid) {
  JobRun* const run = find(pid);
  if (run == nullptr || !run->has_leader()) return false;
  run->set_watched(true);
  watched_[key] = pid;
  return true;
}

std::vector<JobProcess> SimulatedJobHost::job_processes() {
  std::vector<JobProcess> processes;
  for (const auto& [pid, run] : host_->runs) {
    const Key key = run->key();
    if (run->has_processes() && run->data_dir() == host_->data_dir && !process_->ending())
      processes.push_back({pid, absl::StrCat(key.job, ".", key.attempt), key});
  }
  return processes;
}

}  // namespace

std::unique_ptr<worker::JobHost> make_job_host(SharedHost* host) {
  return std::make_unique<SimulatedJobHost>(host);
}

}  // namespace xce::sim
