// See supervisor.h. Launching jobs, and what must be so for that, is in launching.cc; taking up
// jobs after a restart in adoption.cc.
#include "worker/agent/supervisor.h"

#include <fcntl.h>
#include <signal.h>
#include <spdlog/spdlog.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cinttypes>
#include <cstdio>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "worker/agent/clock.h"

namespace xce::worker {
namespace {

// Descriptors that are not spent on watching jobs: who cannot open files takes living jobs for
// dead.
constexpr rlim_t kForFiles = 64;
constexpr int64_t kVanishingMs = 2000;

JobState outcome_of(const std::string& word) {
  JobState state = JobState::kFailed;
  parse_job_state(word, &state);
  return state;
}

Exited exited_event(Key key, const StatusExit& exit) {
  Exited event;
  event.key = key;
  event.time_ms = exit.time_ms;
  event.outcome = outcome_of(exit.outcome);
  event.exit_code = exit.exit_code;
  event.exit_signal = exit.exit_signal;
  event.usage = {exit.cpu_ms, exit.peak_memory_kb, exit.wall_ms};
  event.message = exit.message;
  event.why = static_cast<Why>(exit.why);
  return event;
}

}  // namespace

Supervisor::Supervisor(Options options, Outbox* outbox)
    : options_(std::move(options)),
      outbox_(outbox),
      store_(options_.data_dir, options_.host, options_.jobs),
      launcher_(options_.shepherd_binary, options_.data_dir, options_.jobs.launcher_cgroups),
      health_(options_.data_dir, options_.health),
      site_(options_.site, options_.data_dir),
      private_tmp_(options_.jobs.private_tmp),
      boot_id_(options_.boot_id.empty() ? boot_id() : options_.boot_id),
      lifecycle_(options_.host) {}

Supervisor::~Supervisor() {
  site_.set_news_handler(nullptr);
  if (options_.jobs.submitters != nullptr) options_.jobs.submitters->set_news_handler(nullptr);
  for (auto& [key, track] : tracks_) {
    if (track.pidfd >= 0) close(track.pidfd);
  }
  for (int fd : {epoll_fd_, wake_fd_, events_fd_}) {
    if (fd >= 0) close(fd);
  }
}

absl::Status Supervisor::start() {
  absl::Status status = store_.prepare();
  if (!status.ok()) return status;
  epoll_fd_ = epoll_create1(EPOLL_CLOEXEC);
  wake_fd_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  // Read and write, so that it never reads as closed while no shepherd writes.
  events_fd_ = open(store_.events_fifo().c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC);
  if (epoll_fd_ < 0 || wake_fd_ < 0 || events_fd_ < 0) {
    return absl::UnavailableError(
        absl::StrCat("cannot open ", store_.events_fifo(), ": ", std::strerror(errno)));
  }
  for (int fd : {wake_fd_, events_fd_}) {
    epoll_event event{EPOLLIN, {.fd = fd}};
    epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, fd, &event);
  }
  if (options_.jobs.submitters != nullptr)
    options_.jobs.submitters->set_news_handler([this] { post(News{}); });
  site_.set_news_handler([this] { post(News{}); });
  status = launcher_.start();
  if (!status.ok()) return status;
  epoll_event event{EPOLLIN, {.fd = launcher_.fd()}};
  epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, launcher_.fd(), &event);
  lease_ = read_lease(options_.data_dir).value_or(Lease());
  const std::vector<Site::Left> left = site_.restore();
  adopt_jobs();
  adopt_prologs(left);
  end_orphans();
  look_at_health();
  after_commit();
  adopt_private_tmp();
  return absl::OkStatus();
}

void Supervisor::run() {
  for (;;) {
    {
      absl::MutexLock lock(&mutex_);
      if (stopping_) break;
    }
    turn();
  }
  const absl::Status status = outbox_->commit();
  if (!status.ok()) spdlog::error("{}", status.ToString());
}

void Supervisor::stop() {
  absl::MutexLock lock(&mutex_);
  stopping_ = true;
  const uint64_t one = 1;
  if (write(wake_fd_, &one, sizeof one) < 0)
    spdlog::error("cannot wake the worker's job supervisor thread: {}", std::strerror(errno));
}

void Supervisor::post(Input input) {
  absl::MutexLock lock(&mutex_);
  inputs_.push_back(std::move(input));
  if (inputs_.size() != 1) return;  // it has been woken already
  const uint64_t one = 1;
  if (write(wake_fd_, &one, sizeof one) < 0)
    spdlog::error("cannot wake the worker's job supervisor thread: {}", std::strerror(errno));
}

void Supervisor::observe(Job job) { post(Event(Observed{std::move(job)})); }
void Supervisor::disown(Key key, std::string why) { post(Event(Disowned{key, std::move(why)})); }
void Supervisor::disown_all(JobId job, std::string why) { post(DisownAll{job, std::move(why)}); }
void Supervisor::confirm(uint64_t seq) { post(ConfirmUpTo{seq}); }
void Supervisor::joined(uint64_t applied, uint64_t revision, std::string fault) {
  post(JoinedAt{applied, revision, std::move(fault)});
}
void Supervisor::reconciled() { post(Reconciled{}); }
void Supervisor::renew_lease(int64_t until_ms, int64_t confirmed_ms) {
  post(RenewLease{until_ms, confirmed_ms});
}

std::string Supervisor::fault() const {
  absl::MutexLock lock(&mutex_);
  return fault_;
}

std::vector<Key> Supervisor::alive() const {
  std::vector<Key> keys;
  absl::MutexLock lock(&lifecycle_mutex_);
  for (const auto& [key, job] : lifecycle_.jobs()) {
    if (job.phase != Phase::kEnded) keys.push_back(key);
  }
  return keys;
}

std::optional<Supervisor::OutputFiles> Supervisor::output_files(JobId job) const {
  std::optional<OutputFiles> files;
  absl::MutexLock lock(&lifecycle_mutex_);
  const auto& jobs = lifecycle_.jobs();
  for (auto it = jobs.lower_bound(Key{job, 0}); it != jobs.end() && it->first.job == job; ++it) {
    files = OutputFiles{it->second.stdout_file, it->second.stderr_file,
                        it->second.phase == Phase::kEnded};
  }
  return files;
}

std::string Supervisor::usage(JobId job) const {
  std::optional<Key> newest;
  {
    absl::MutexLock lock(&lifecycle_mutex_);
    const auto& jobs = lifecycle_.jobs();
    for (auto it = jobs.lower_bound(Key{job, 0}); it != jobs.end() && it->first.job == job; ++it)
      newest = it->first;
  }
  if (!newest) return "";
  const Status status = store_.read_status(*newest);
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

// A backlog of jobs that start or end keeps the CPUs or the controllers busy for about 1 ms each. A
// pause of that length lets many jobs share one sync, one report and one scheduling round.
void Supervisor::let_events_gather() const {
  constexpr int64_t kMaxPauseMs = 20;
  static const int64_t cpus = std::max(1L, sysconf(_SC_NPROCESSORS_ONLN));
  if (static_cast<int64_t>(tracks_.size()) < 4 * cpus) return;
  const int64_t backlog = std::count_if(tracks_.begin(), tracks_.end(), [](const auto& item) {
    return !item.second.started || item.second.exited;
  });
  if (backlog >= 4 * cpus) usleep(1000 * std::min(backlog / cpus, kMaxPauseMs));
}

void Supervisor::turn() {
  let_events_gather();
  const bool retry = outbox_failing_ || !unsent_.empty() || !to_ask_.empty();
  const int64_t most_ms = !vanishing_.empty() ? 10 : retry ? 50 : options_.look_ms;
  const int64_t wait = std::clamp<int64_t>(next_look_ms_ - monotonic_ms(), 0, most_ms);
  epoll_event events[128];
  const int n = epoll_wait(epoll_fd_, events, 128, static_cast<int>(wait));
  bool launcher_spoke = false;
  for (int i = 0; i < n; ++i) {
    const int fd = events[i].data.fd;
    if (fd == wake_fd_) {
      uint64_t count;
      while (read(wake_fd_, &count, sizeof count) > 0) continue;
    } else if (fd == events_fd_) {
      handle_events_fifo();
    } else if (fd == launcher_.fd()) {
      launcher_spoke = true;
    } else if (auto it = by_pidfd_.find(fd); it != by_pidfd_.end()) {
      watched_ended(it->second);
    }
  }
  if (launcher_spoke) handle_answers();
  handle_inputs();
  std::vector<Order> orders;
  orders.swap(unsent_);
  for (const Order& order : orders) send_order(order);
  end_vanishing();
  if (monotonic_ms() >= next_look_ms_) look_at_all();
  look_at_attempts();
  after_commit();
}

void Supervisor::handle_inputs() {
  std::vector<Input> inputs;
  {
    absl::MutexLock lock(&mutex_);
    inputs.swap(inputs_);
  }
  for (Input& input : inputs) {
    if (auto* event = std::get_if<Event>(&input)) {
      step(*event);
    } else if (auto* all = std::get_if<DisownAll>(&input)) {
      for (Key key : alive()) {
        if (key.job == all->job) step(Disowned{key, all->why});
      }
    } else if (auto* confirmed = std::get_if<ConfirmUpTo>(&input)) {
      confirm_now(confirmed->seq);
    } else if (auto* joined = std::get_if<JoinedAt>(&input)) {
      joined_now(*joined);
    } else if (auto* renewal = std::get_if<RenewLease>(&input)) {
      renew_now(*renewal);
    } else if (std::holds_alternative<Reconciled>(input)) {
      reconciling_ = false;
    } else {
      look_at_health();
      launch_put_off();
    }
  }
}

void Supervisor::confirm_now(uint64_t seq) {
  for (Key key : outbox_->confirm(seq)) step(FinalConfirmed{key});
}

void Supervisor::joined_now(const JoinedAt& joined) {
  if (joined.revision < revision_ || joined.applied < outbox_->confirmed()) {
    spdlog::warn(
        "the controllers reverted to an earlier state (now at revision {}, previously {}); job IDs "
        "may be reused",
        joined.revision, revision_);
    step(ControllersReset{});
  }
  // What was put off may have been given to another host by now; what is still ours is observed
  // again.
  std::vector<Launch> put_off;
  put_off.swap(put_off_);
  for (const Launch& launch : put_off) {
    step(NotLaunched{launch.key});
    release(launch.key);
  }
  told_fault_ = joined.fault;
  revision_ = joined.revision;
  reconciling_ = !alive().empty();
  confirm_now(joined.applied);
  outbox_->rebase(joined.applied);
}

void Supervisor::step(const Event& event) {
  std::vector<Action> actions;
  {
    absl::MutexLock lock(&lifecycle_mutex_);
    actions = lifecycle_.step(event, wall_ms());
  }
  for (const Action& action : actions) act(action);
}

void Supervisor::act(const Action& action) {
  if (auto* l = std::get_if<Launch>(&action)) {
    spdlog::debug("launching job {} (attempt {})", l->key.job, l->key.attempt);
    launch(*l);
  } else if (auto* send = std::get_if<Send>(&action)) {
    const Report& report = send->report;
    spdlog::debug("job {} (attempt {}): report {} {} {}", report.job, report.attempt,
                  static_cast<int>(report.kind), name_of(report.outcome), report.message);
    outbox_->add_report(report);
  } else if (auto* order = std::get_if<Order>(&action)) {
    send_order(*order);
  } else if (auto* remove = std::get_if<Remove>(&action)) {
    to_remove_.push_back(remove->key);
  } else if (auto* free = std::get_if<Release>(&action)) {
    release(free->key);
  } else if (auto* note = std::get_if<Note>(&action)) {
    spdlog::log(note->warning ? spdlog::level::warn : spdlog::level::info, "{}", note->text);
  }
}

void Supervisor::send_order(const Order& order) {
  {
    absl::MutexLock lock(&lifecycle_mutex_);
    const LocalJob* job = lifecycle_.find(order.key);
    if (job == nullptr || job->phase == Phase::kEnded) return;
  }
  if (order.control == Control::kKill && end_put_off(order.key)) return;
  auto earlier = [&](const Order& other) { return other.key == order.key; };
  const bool wait =
      std::any_of(unsent_.begin(), unsent_.end(), earlier);  // orders keep their order
  if (!wait && store_.send(order).ok()) return;
  // Somebody removed the directory: the shepherd still hears signals.
  const auto track = tracks_.find(order.key);
  if (order.control == Control::kKill && track != tracks_.end() && track->second.pidfd >= 0 &&
      !store_.launched(order.key)) {
    syscall(SYS_pidfd_send_signal, track->second.pidfd, SIGTERM, nullptr, 0);
    return;
  }
  unsent_.push_back(order);  // tried again until it is taken or the job has ended
}

// What may happen only once the outbox is on disk.
void Supervisor::after_commit() {
  const absl::Status status = outbox_->commit();
  if (!status.ok()) {
    if (!outbox_failing_)
      spdlog::error("{}; no jobs will be started or reported until the file is writable",
                    std::string(status.message()));
    outbox_failing_ = true;
    return;
  }
  if (outbox_failing_) spdlog::info("the file of unsent job reports is writable again");
  outbox_failing_ = false;
  std::vector<Key> keys;
  keys.swap(to_ask_);
  for (size_t i = 0; i < keys.size(); ++i) {
    const absl::Status asked = launcher_.ask(keys[i]);
    if (asked.ok()) continue;
    to_ask_.assign(keys.begin() + static_cast<long>(i), keys.end());
    if (absl::IsUnavailable(asked)) restart_launcher();
    break;
  }
  for (Key key : to_remove_) {
    auto it = tracks_.find(key);
    if (it != tracks_.end()) {
      unwatch(&it->second);
      tracks_.erase(it);
    }
    store_.remove(key);
  }
  to_remove_.clear();
  if (on_reports_) on_reports_();
}

void Supervisor::restart_launcher() {
  spdlog::warn("the job launcher process exited; restarting it");
  epoll_ctl(epoll_fd_, EPOLL_CTL_DEL, launcher_.fd(), nullptr);
  const absl::Status status = launcher_.start();
  if (!status.ok()) {
    spdlog::error("{}", std::string(status.message()));
    return;
  }
  epoll_event event{EPOLLIN, {.fd = launcher_.fd()}};
  epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, launcher_.fd(), &event);
  // What was asked for and not launched is asked for again; asking twice starts nothing twice.
  absl::MutexLock lock(&lifecycle_mutex_);
  for (const auto& [key, job] : lifecycle_.jobs()) {
    if (job.phase != Phase::kLaunching || tracks_.count(key) == 0 || store_.launched(key)) continue;
    if (std::find(to_ask_.begin(), to_ask_.end(), key) == to_ask_.end()) to_ask_.push_back(key);
  }
}

void Supervisor::handle_answers() {
  std::vector<LauncherClient::Answer> answers;
  const bool there = launcher_.read_answers(&answers);
  for (const LauncherClient::Answer& answer : answers) {
    if (answer.pid > 0) {
      const auto track = tracks_.find(answer.key);
      if (track == tracks_.end()) continue;
      track->second.shepherd = answer.pid;
      if (track->second.started) begin_watching(answer.key);
    } else if (!answer.launched_before) {
      host_failed(answer.error);
      step(GivenBack{
          answer.key, wall_ms(),
          absl::StrCat("host ", options_.host, " could not start the job: ", answer.error)});
    }
  }
  if (!there) restart_launcher();
}

void Supervisor::begin_watching(Key key) {
  const auto it = tracks_.find(key);
  if (it == tracks_.end() || it->second.exited || it->second.shepherd == 0) return;
  watch(key, std::exchange(it->second.shepherd, 0));
}

void Supervisor::watch(Key key, pid_t shepherd) {
  auto it = tracks_.find(key);
  if (it == tracks_.end() || it->second.pidfd >= 0) return;
  const int fd =
      static_cast<int>(syscall(SYS_pidfd_open, shepherd, 0));  // glibc 2.36 declares it for C only
  const bool none = fd < 0 && errno == ESRCH;
  if (none || !store_.alive(key)) {  // it is gone already (and its pid may be another's)
    if (fd >= 0) close(fd);
    look_at(key, true);
    return;
  }
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  if (fd < 0 || static_cast<rlim_t>(fd) + kForFiles >= limit.rlim_cur) {
    if (fd >= 0) close(fd);
    return;  // the look at all jobs does it
  }
  it->second.pidfd = fd;
  by_pidfd_[fd] = key;
  epoll_event event{EPOLLIN, {.fd = fd}};
  epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, fd, &event);
}

void Supervisor::unwatch(Track* track) {
  if (track->pidfd < 0) return;
  by_pidfd_.erase(track->pidfd);
  close(track->pidfd);  // also leaves the epoll set
  track->pidfd = -1;
}

// What was watched of a job with a lease is its guard: its shepherd may live on and end the job.
void Supervisor::watched_ended(Key key) {
  const bool dead = !store_.alive(key);
  if (!dead) unwatch(&tracks_[key]);  // the look at all jobs does it from now on
  look_at(key, dead);
}

void Supervisor::handle_events_fifo() {
  char buffer[4096];
  for (ssize_t n; (n = read(events_fd_, buffer, sizeof buffer)) > 0;)
    event_lines_.append(buffer, static_cast<size_t>(n));
  size_t begin = 0;
  for (size_t end; (end = event_lines_.find('\n', begin)) != std::string::npos; begin = end + 1) {
    Key key;
    if (parse_dir_name(event_lines_.substr(begin, end - begin), &key.job, &key.attempt))
      look_at(key, false);
  }
  event_lines_.erase(0, begin);
}

// Reads what the shepherd wrote and passes on what is new. `dead`: the shepherd is known to have
// ended.
void Supervisor::look_at(Key key, bool dead) {
  auto it = tracks_.find(key);
  if (it == tracks_.end()) return;
  Track* track = &it->second;
  if (track->exited) {
    if (dead) unwatch(track);
    return;
  }
  const Status status = store_.read_status(key);
  if (status.started && !track->started) {
    track->started = true;
    health_.launch_succeeded();
    step(Started{key, status.started->time_ms, status.started->stdout_file,
                 status.started->stderr_file});
  }
  for (; track->changes < status.changes.size(); ++track->changes) {
    const StatusChange& change = status.changes[track->changes];
    if (change.suspended) {
      step(Suspended{key, change.time_ms});
    } else {
      step(Resumed{key, change.time_ms});
    }
  }
  if (status.exit) {
    track->exited = true;
    exited(key, *status.exit, status.started.has_value());
  } else if (dead) {
    track->exited = true;
    vanished(key, status);
  }
  if (track->exited) unwatch(track);
  if (track->started) begin_watching(key);
}

void Supervisor::exited(Key key, const StatusExit& exit, bool started) {
  const Exited event = exited_event(key, exit);
  if (event.outcome == JobState::kPending) {
    host_failed(exit.message);
    step(GivenBack{
        key, exit.time_ms,
        absl::StrCat("host ", options_.host, " could not start the job: ", exit.message)});
    return;
  }
  if (!started && event.why == Why::kLaunch) {
    if (const auto spec = store_.read_spec(key); spec.ok()) launch_failed(spec->job);
  }
  step(event);
}

// A shepherd that was killed: its job goes too, as nobody is left to watch it.
void Supervisor::vanished(Key key, const Status& status) {
  if (status.started && status.started->boot_id != boot_id_) {
    step(
        Vanished{key, wall_ms(), JobState::kLost,
                 absl::StrCat("host ", options_.host, " was restarted while the job was running")});
    return;
  }
  if (status.started) {
    const pid_t pid = status.started->pid;
    const uint64_t ticks = start_ticks(pid);
    if (ticks == 0 || ticks == status.started->start_ticks) {
      for (const pid_t member : session_members(pid))
        signal_process(member, SIGKILL, [&] { return getsid(member) == pid; });
    }
  }
  vanishing_[key] = {
      store_.launched(key)
          ? "the job's supervising process (xce_shepherd) was killed"
          : absl::StrCat("the job's directory on host ", options_.host,
                         " was removed while the job was running, so its exit status is unknown"),
      monotonic_ms() + kVanishingMs, cgroups_of(key)};
}

void Supervisor::look_at_all() {
  next_look_ms_ = monotonic_ms() + options_.look_ms;
  if (launcher_.kill_if_silent())
    spdlog::error("the job launcher process was not responding and was killed");
  look_at_health();
  if (health_.fault().empty()) outbox_->keep_reserve();
  if (options_.jobs.submitters != nullptr) launch_put_off();  // or say that nobody answers
  for (Key key : alive()) {
    begin_watching(key);
    if (!store_.launched(key)) continue;
    // Asked before reading: a shepherd that writes its last word between the two is not taken for
    // one that left none.
    const bool dead = !store_.alive(key);
    look_at(key, dead);
  }
}

}  // namespace xce::worker
