#include "worker/agent/local_host.h"

#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <map>
#include <random>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/unique_fd.h"
#include "model/codes/devices.h"
#include "model/codes/worker.h"
#include "model/container/running_container.h"
#include "submission/inheritance/default_variables.h"
#include "worker/agent/gpu_cores.h"
#include "worker/agent/job_tmp.h"
#include "worker/agent/launch_probe.h"
#include "worker/agent/launcher_client.h"
#include "worker/agent/private_tmp.h"
#include "worker/common/process_tree.h"
#include "worker/gpu/imex_devices.h"
#include "worker/lifecycle/membership.h"
#include "worker/shepherd/job_cgroup.h"
#include "worker/shepherd/lease.h"
#include "worker/shepherd/shepherd.h"
#include "worker/shepherd/survivors.h"

namespace xce::worker {
namespace {

// Descriptors that are not spent on watching jobs, because the worker must be able to open files.
constexpr rlim_t kDescriptorsForFiles = 64;
constexpr size_t kEventsPerWait = 128;

class LocalHost final : public JobHost {
 public:
  explicit LocalHost(const Supervisor::Options& options)
      : options_(options),
        store_(options.data_dir, options.host, options.jobs),
        launcher_(options.shepherd_binary, options.data_dir, options.jobs.launcher_cgroups),
        site_(options.site, options.data_dir),
        private_tmp_(options.jobs.private_tmp),
        job_tmp_(options.jobs.tmp_parent, options.data_dir + "/tmp"),
        probe_(options.jobs, options.host) {}
  LocalHost(const LocalHost&) = delete;
  LocalHost& operator=(const LocalHost&) = delete;
  ~LocalHost() override { set_news_handler(nullptr); }

  absl::Status open() override;
  std::vector<HostEvent> wait(int64_t timeout_ms) override;
  void wake() override;
  std::string site_fault() override { return site_.fault(); }
  bool owes_epilog(Key job) override { return site_.owes_epilog(job); }
  std::vector<SiteFailure> take_site_failures() override { return site_.take_failures(); }
  bool has_site_programs() const override { return site_.has_programs(); }
  bool runs_prolog_at_placement() const override { return site_.runs_prolog_at_placement(); }
  void describe(const Job& job) override;
  bool begin_prolog(Key job) override { return site_.begin_prolog(job); }
  void owe_epilog(Key job) override { site_.owe_epilog(job); }
  void note_result(Key job, const SiteResult& result) override { site_.note_result(job, result); }

  std::optional<Lease> read_lease() override;
  void share_lease(const Lease& lease) override {
    if (shared_lease_ != nullptr) shared_lease_->write(lease);
  }
  absl::Status write_lease(const Lease& lease) override;

  Preparation prepare(const Launch& launch, Key job, HeldResources held) override;
  void watch_failed_launch(const JobSpec& job, const CodedText& error) override {
    probe_.watch(job, error);
  }
  bool take_launch_repair() override { return probe_.take_repair(); }
  void set_cluster_id(uint64_t id) override { cluster_id_ = id; }
  void release(Key key) override;
  void remove(Key key) override {
    imex_.release(key);
    store_.remove(key);
  }
  std::vector<Key> scan() override { return store_.scan(); }
  absl::StatusOr<ShepherdSpec> read_spec(Key key) override { return store_.read_spec(key); }
  Status read_status(Key key) override { return store_.read_status(key); }
  bool launched(Key key) override { return store_.launched(key); }
  bool alive(Key key) override { return store_.alive(key); }
  bool send(const Order& order) override { return store_.send(order).ok(); }

  std::vector<PreparedJob> restore_prologs() override;
  std::vector<PreparedJob> restore_private_tmp() override;
  void remove_private_tmp(Key job) override {
    private_tmp_.remove(job);
    job_tmp_.remove(job);
  }
  void restore_binding(Key key, const ShepherdSpec& spec) override;

  absl::Status ask_for_shepherd(Key key) override { return launcher_.ask(key); }
  absl::Status restart_launcher() override;
  bool kill_silent_launcher() override { return launcher_.kill_if_silent(); }

  bool watch(Key key, int32_t pid) override;
  void unwatch(Key key) override;
  bool terminate_watched(Key key) override;
  bool is_same_shepherd(const StatusStarted& started) override {
    return start_ticks(started.shepherd_pid) == started.shepherd_start_ticks;
  }
  void kill_session(const StatusStarted& started) override;
  bool kill_cgroups(Key key) override;
  void note_survivors(Key key) override;
  CodedText survivors_fault() override;
  std::vector<JobProcess> job_processes() override;
  void kill(const JobProcess& process) override {
    signal_process(process.pid, SIGKILL,
                   [&] { return mark_of(process.pid, options_.data_dir) == process.mark; });
  }
  int32_t shepherd_of(const JobProcess& process) override {
    return shepherd_above(process.pid, options_.data_dir);
  }
  void terminate_shepherd(const JobProcess& process, int32_t shepherd) override {
    signal_process(shepherd, SIGTERM, [&] { return shepherd_of(process) == shepherd; });
  }
  void sleep_ms(int64_t ms) override { usleep(static_cast<useconds_t>(ms * 1000)); }

 private:
  void set_news_handler(const std::function<void()>& handler);
  SharedLease::Name shared_lease_name() const {
    return shared_lease_ != nullptr ? shared_lease_->name() : SharedLease::Name();
  }
  void poll_for(int fd) const;
  void read_events_fifo(std::vector<HostEvent>* out);
  Preparation find_user(const JobSpec& spec, std::optional<UserOnHost>* user) const;
  void bind(Key key, Key job, const std::set<Key>* lenders, ShepherdSpec* spec) const;
  void set_founder(std::vector<std::string>* env);
  absl::Status prepare_tmp(const PreparedJob& job, ShepherdSpec* spec);

  const Supervisor::Options options_;
  JobStore store_;
  LauncherClient launcher_;
  Site site_;
  PrivateTmp private_tmp_;
  JobTmp job_tmp_;
  LaunchProbe probe_;
  ImexDevices imex_;
  const UniqueFd epoll_{epoll_create1(EPOLL_CLOEXEC)};
  const UniqueFd wake_{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::unique_ptr<SharedLease> shared_lease_;
  uint64_t cluster_id_ = 0;
  Membership membership_;  // as last read from the worker's file
  UniqueFd events_;
  std::string event_lines_;  // not yet whole
  std::map<Key, UniqueFd> pidfds_;
  std::map<int, Key> watched_;  // by pidfd
  std::atomic<bool> unblocked_{false};
};

absl::Status LocalHost::open() {
  if (absl::Status status = store_.prepare(); !status.ok()) return status;
  for (const Key key : store_.scan())
    if (const auto spec = store_.read_spec(key); spec.ok()) imex_.restore(key, *spec);
  // Opened for writing too, so that it never reads as closed while no shepherd writes.
  events_.reset(::open(store_.events_fifo().c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
  if (!epoll_ || !wake_ || !events_)
    return absl::UnavailableError(
        absl::StrCat("cannot open ", store_.events_fifo(), ": ", std::strerror(errno)));
  poll_for(wake_.get());
  poll_for(events_.get());
  set_news_handler([this] {
    unblocked_ = true;
    wake();
  });
  return restart_launcher();
}

void LocalHost::set_news_handler(const std::function<void()>& handler) {
  site_.set_news_handler(handler);
  if (options_.jobs.submitters != nullptr) options_.jobs.submitters->set_news_handler(handler);
}

void LocalHost::poll_for(int fd) const {
  epoll_event event{EPOLLIN, {.fd = fd}};
  epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event);
}

absl::Status LocalHost::restart_launcher() {
  if (launcher_.fd() >= 0) epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, launcher_.fd(), nullptr);
  absl::Status status = launcher_.start();
  if (status.ok()) poll_for(launcher_.fd());
  return status;
}

void LocalHost::wake() {
  const uint64_t one = 1;
  if (write(wake_.get(), &one, sizeof one) < 0)
    spdlog::error("cannot wake the worker's job supervisor thread: {}", std::strerror(errno));
}

std::vector<HostEvent> LocalHost::wait(int64_t timeout_ms) {
  std::array<epoll_event, kEventsPerWait> ready{};
  const int count =
      epoll_wait(epoll_.get(), ready.data(), ready.size(), static_cast<int>(timeout_ms));
  std::vector<HostEvent> events;
  bool answered = false;
  for (int i = 0; i < count; ++i) {
    const int fd = ready.at(i).data.fd;
    if (fd == wake_.get()) {
      eventfd_t wakes = 0;
      eventfd_read(fd, &wakes);
    } else if (fd == events_.get()) {
      read_events_fifo(&events);
    } else if (fd == launcher_.fd()) {
      answered = true;
    } else if (const auto it = watched_.find(fd); it != watched_.end()) {
      events.emplace_back(WatchedEnded{it->second});
    }
  }
  std::vector<LaunchAnswer> answers;
  const bool exited = answered && !launcher_.read_answers(&answers);
  events.insert(events.end(), answers.begin(), answers.end());
  if (exited) events.emplace_back(LauncherExited{});
  if (unblocked_.exchange(false)) events.emplace_back(LaunchesUnblocked{});
  return events;
}

void LocalHost::read_events_fifo(std::vector<HostEvent>* out) {
  std::array<char, 4096> buffer{};
  for (ssize_t n = 0; (n = read(events_.get(), buffer.data(), buffer.size())) > 0;)
    event_lines_.append(buffer.data(), static_cast<size_t>(n));
  size_t begin = 0;
  for (size_t end = 0; (end = event_lines_.find('\n', begin)) != std::string::npos;
       begin = end + 1) {
    Key key;
    if (parse_dir_name(event_lines_.substr(begin, end - begin), &key.job, &key.attempt))
      out->emplace_back(StatusWritten{key});
  }
  event_lines_.erase(0, begin);
}

std::optional<Lease> LocalHost::read_lease() {
  SharedLease::Name name;
  const std::optional<Lease> written = worker::read_lease(options_.data_dir, &name);
  shared_lease_ = SharedLease::attach(name, /*writable=*/true);
  if (shared_lease_ != nullptr) return shared_lease_->read();
  std::random_device random;
  const uint64_t cookie = (uint64_t{random()} << 32) | random() | 1;
  shared_lease_ = SharedLease::create(cookie, written.value_or(Lease()));
  if (shared_lease_ == nullptr) {
    spdlog::warn(
        "cannot create System V shared memory for the host's lease: {}; a slow disk may pause "
        "jobs that can restart",
        std::strerror(errno));
  } else if (const absl::Status named = write_lease(shared_lease_->read()); !named.ok()) {
    spdlog::warn("{}", std::string(named.message()));
  }
  return written;
}

absl::Status LocalHost::write_lease(const Lease& lease) {
  if (worker::write_lease(options_.data_dir, lease, shared_lease_name())) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("cannot write the lease file in ", options_.data_dir,
                                             ": ", std::strerror(errno)));
}

// ---- launches -----------------------------------------------------------------------------------

Preparation LocalHost::find_user(const JobSpec& spec, std::optional<UserOnHost>* user) const {
  *user = options_.jobs.all_as;
  if (const std::string& only = options_.jobs.only_user; !only.empty() && spec.user != only)
    return {Preparation::Result::kRefused, code::kHostIsForOneUser(options_.host, only)};
  if (options_.jobs.submitters == nullptr) return {};
  const auto found = options_.jobs.submitters->find(spec.uid, spec.gid);
  if (!found) return {Preparation::Result::kWait};
  if (!found->ok())
    return {Preparation::Result::kHostFault, code::kJobUserLookupFailed(found->status().message())};
  *user = **found;
  CodedText refused = refusal(options_.jobs, options_.host, spec, **user);
  if (refused.empty()) return {};
  return {Preparation::Result::kRefused, std::move(refused)};
}

// A job runs near its GPUs. A step runs on its job's CPUs, or on its own share of them.
void LocalHost::bind(Key key, Key job, const std::set<Key>* lenders, ShepherdSpec* spec) const {
  if (options_.processors == nullptr) return;
  const Hardware hardware = options_.jobs.gpus ? options_.jobs.gpus->hardware() : Hardware();
  const std::vector<int32_t> near = numa_nodes_of(spec->gpus, hardware);
  tell_gpu_cores(near, *options_.processors, &spec->env);
  spec->job_processors = options_.processors->take(job, {}, spec->job_cpus, lenders, near);
  const Step* const step = spec->job.spec.step.get();
  if (step != nullptr && step->share == StepShare::kExact)
    spec->processors = options_.processors->take(key, job, spec->job.spec.cpus, nullptr, near);
  if (spec->processors.empty()) spec->processors = spec->job_processors;
}

// The submitter's environment may have the variable from another cluster.
void LocalHost::set_founder(std::vector<std::string>* env) {
  const std::string prefix = absl::StrCat(kFounderVariable, "=");
  const auto is_founder = [&](const std::string& entry) { return absl::StartsWith(entry, prefix); };
  env->erase(std::remove_if(env->begin(), env->end(), is_founder), env->end());
  const auto is_known = [this] {
    return membership_.cluster_id == cluster_id_ && membership_.founder_id != 0;
  };
  if (!is_known())
    membership_ = parse_membership(read_small_file(options_.data_dir + "/cluster_id"));
  if (is_known() && membership_.founder_id != cluster_id_)
    env->push_back(absl::StrCat(prefix, membership_.founder_id));
}

absl::Status LocalHost::prepare_tmp(const PreparedJob& job, ShepherdSpec* spec) {
  spec->private_tmp = private_tmp_.dir(job.job);
  if (!spec->private_tmp.empty()) {
    set_default("TMPDIR", "/tmp", &spec->env);
    return private_tmp_.create(job.job, job.script_is_elsewhere);
  }
  if (has_variable(spec->env, "TMPDIR")) return absl::OkStatus();
  const absl::StatusOr<std::string> directory = job_tmp_.create(job, *spec);
  if (directory.ok()) set_default("TMPDIR", *directory, &spec->env);
  return directory.status();
}

Preparation LocalHost::prepare(const Launch& launch, Key job, HeldResources held) {
  std::optional<UserOnHost> user;
  if (Preparation found = find_user(launch.job.spec, &user);
      found.result != Preparation::Result::kReady)
    return found;
  for (const Alloc& alloc : launch.job.allocs) {
    if (options_.jobs.gpus == nullptr || alloc.host != options_.host) continue;
    const std::optional<CodedText> obstacle =
        options_.jobs.gpus->obstacle_to(alloc, launch.job.spec.step != nullptr);
    if (!obstacle) return {Preparation::Result::kWait};
    if (!obstacle->empty()) return {Preparation::Result::kDeviceFault, *obstacle};
  }
  ShepherdSpec spec = store_.spec_of(launch.job, user, held);
  if (!site_.prepare(job, spec)) return {Preparation::Result::kWait};
  if (held.cpus != 0) bind(launch.key, job, held.lenders, &spec);
  spec.lease_segment = shared_lease_name().segment;
  spec.lease_cookie = shared_lease_name().cookie;
  spec.cluster_id = cluster_id_;
  set_founder(&spec.env);
  spec.must_isolate_gpus = options_.jobs.isolates_gpus;
  const std::vector<std::string> hosts = hosts_of(launch.job);
  absl::Status status = prepare_tmp({job, !hosts.empty() && hosts.front() != options_.host}, &spec);
  const bool offers_imex = options_.jobs.gpus && options_.jobs.gpus->hardware().imex_channels != 0;
  if (status.ok()) status = imex_.prepare(launch.key, offers_imex, &spec);
  const auto& body = launch.job.spec.body;
  if (status.ok()) status = store_.create(launch.key, spec, body ? body->script : "");
  if (status.ok()) return {};
  return {Preparation::Result::kHostFault, code::kJobDirectorySetupFailed(status.message())};
}

void LocalHost::describe(const Job& job) {
  ShepherdSpec spec = store_.spec_of(job, std::nullopt, {});
  spec.job.spec.work_dir = job.spec.work_dir;  // its default is in the job's environment
  site_.describe({job.id, job.attempt}, std::move(spec));
}

void LocalHost::release(Key key) {
  if (options_.processors != nullptr) options_.processors->give_back(key);
  remove_private_tmp(key);
  imex_.release(key);
  site_.leave(key);
}

std::vector<PreparedJob> LocalHost::restore_prologs() {
  std::vector<PreparedJob> jobs;
  for (const Site::Left& left : site_.restore())
    jobs.push_back({left.job, left.first_host != options_.host});
  return jobs;
}

std::vector<PreparedJob> LocalHost::restore_private_tmp() {
  std::vector<PreparedJob> jobs = job_tmp_.scan();
  for (const PrivateTmp::Entry& entry : private_tmp_.scan())
    jobs.push_back({entry.job, entry.script_is_elsewhere});
  return jobs;
}

void LocalHost::restore_binding(Key key, const ShepherdSpec& spec) {
  if (options_.processors == nullptr) return;
  const Key part_of = job_of_step(spec.job);
  options_.processors->restore(part_of.job != 0 ? part_of : key, {}, spec.job_processors);
  if (spec.processors != spec.job_processors)
    options_.processors->restore(key, part_of, spec.processors);
}

// ---- processes ----------------------------------------------------------------------------------

bool LocalHost::watch(Key key, int32_t pid) {
  if (pidfds_.count(key) != 0) return true;
  // glibc 2.36 declares pidfd_open() only for C.
  UniqueFd pidfd(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
  if (!pidfd) return errno != ESRCH;
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  if (static_cast<rlim_t>(pidfd.get()) + kDescriptorsForFiles >= limit.rlim_cur) return true;
  poll_for(pidfd.get());
  watched_[pidfd.get()] = key;
  pidfds_.emplace(key, std::move(pidfd));
  return true;
}

void LocalHost::unwatch(Key key) {
  const auto it = pidfds_.find(key);
  if (it == pidfds_.end()) return;
  watched_.erase(it->second.get());
  pidfds_.erase(it);  // closing it also removes it from the epoll set
}

bool LocalHost::terminate_watched(Key key) {
  const auto it = pidfds_.find(key);
  if (it == pidfds_.end()) return false;
  syscall(SYS_pidfd_send_signal, it->second.get(), SIGTERM, nullptr, 0);
  return true;
}

void LocalHost::kill_session(const StatusStarted& started) {
  const uint64_t ticks = start_ticks(started.pid);
  if (ticks != 0 && ticks != started.start_ticks) return;  // the PID has been reused
  for (const pid_t member : session_members(started.pid))
    signal_process(member, SIGKILL, [&] { return getsid(member) == started.pid; });
}

bool LocalHost::kill_cgroups(Key key) {
  const ShepherdSpec spec = store_.read_spec(key).value_or(ShepherdSpec());
  const CgroupName name = cgroup_name(options_.data_dir, dir_name(key.job, key.attempt), spec);
  const bool spec_is_gone = spec.job.id == 0;
  bool any = false;
  for (const std::string& parent : spec_is_gone ? options_.jobs.cgroups : spec.cgroups)
    if (kill_cgroup(absl::StrCat(parent, "/", name.job, name.step.empty() ? "" : "/", name.step)))
      any = true;
  return any;
}

void LocalHost::note_survivors(Key key) {
  const ShepherdSpec spec = store_.read_spec(key).value_or(ShepherdSpec());
  const std::string attempt = dir_name(key.job, key.attempt);
  const CgroupName name = cgroup_name(options_.data_dir, attempt, spec);
  std::vector<pid_t> pids;
  for (const JobProcess& process : job_processes())
    if (process.key == key) pids.push_back(process.pid);
  const JobId job = spec.job.spec.step != nullptr ? spec.job.spec.step->job : key.job;
  const auto& parents = spec.job.id == 0 ? options_.jobs.cgroups : spec.cgroups;
  record_survivors(options_.data_dir, attempt, {job, pids, parents, name.job, name.step});
}

CodedText LocalHost::survivors_fault() {
  const std::optional<Survivor> survivor = find_survivor(options_.data_dir);
  if (!survivor) return {};
  return code::kProcessCannotBeKilled(survivor->pid, survivor->job);
}

std::vector<JobProcess> LocalHost::job_processes() {
  std::vector<JobProcess> processes;
  for (const MarkedProcess& marked : marked_processes(options_.data_dir)) {
    Key key;
    if (!parse_dir_name(marked.job_dir_name, &key.job, &key.attempt)) key = {};
    processes.push_back({marked.pid, marked.job_dir_name, key});
  }
  return processes;
}

}  // namespace

std::unique_ptr<JobHost> make_local_host(const Supervisor::Options& options) {
  return std::make_unique<LocalHost>(options);
}

}  // namespace xce::worker
