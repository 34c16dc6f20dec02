#include "worker/ssh/ssh_logins.h"

#include <fcntl.h>
#include <sched.h>
#include <spdlog/spdlog.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "common/base/status_macros.h"
#include "worker/common/process_tree.h"
#include "worker/gpu/gpus.h"
#include "worker/shepherd/job_cgroup.h"
#include "worker/shepherd/mounts.h"
#include "worker/shepherd/shepherd.h"
#include "worker/ssh/protocol.h"

namespace xce::worker {
namespace {

absl::Status system_error(const std::string& what) {
  return absl::UnavailableError(absl::StrCat(what, ": ", std::strerror(errno)));
}

std::string packet(char kind, const std::string& text = "") { return kind + text; }

bool is_active(const Job& job) { return job.desired == Desired::kRun; }

const Job* newest_running_job(const std::vector<Job>& jobs, uint32_t uid) {
  const Job* newest = nullptr;
  for (const Job& job : jobs) {
    if (job.spec.step != nullptr || job.spec.uid != uid || job.state != JobState::kRunning ||
        !is_active(job))
      continue;
    if (newest == nullptr || job.start_ms >= newest->start_ms) newest = &job;
  }
  return newest;
}

const Job* find_ssh_step(const std::vector<Job>& jobs, const Job& job) {
  const auto found = std::find_if(jobs.begin(), jobs.end(), [&job](const Job& step) {
    return is_ssh_step(step) && is_active(step) && step.spec.step->job == job.id &&
           step.spec.step->attempt == job.attempt;
  });
  return found == jobs.end() ? nullptr : &*found;
}

void copy_affinity(pid_t from, pid_t to) {
  std::array<cpu_set_t, 16> cpus{};  // 16,384 CPUs
  if (sched_getaffinity(from, sizeof cpus, cpus.data()) == 0)
    sched_setaffinity(to, sizeof cpus, cpus.data());
}

}  // namespace

SshLogins::SshLogins(const std::string& data_dir, std::string host, client::Link* link)
    : store_(data_dir, host, {}), host_(std::move(host)), link_(link) {}

absl::Status SshLogins::start() {
  const std::string path = store_.data_dir() + "/" XCE_SSH_SOCKET;
  const UniqueFd dir(open(store_.data_dir().c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  sockaddr_un address{AF_UNIX, {}};  // too short for some directories' paths
  absl::StrCat("/proc/self/fd/", dir.get(), "/" XCE_SSH_SOCKET)
      .copy(address.sun_path, sizeof address.sun_path - 1);
  unlink(path.c_str());
  listener_.reset(socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  if (!listener_ ||
      bind(listener_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      chmod(path.c_str(), 0600) != 0 || listen(listener_.get(), SOMAXCONN) != 0)
    return system_error("cannot listen on " + path);
  thread_ = std::thread([this] {
    for (;;) {
      const UniqueFd fd(accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
      if (fd) {
        serve(fd.get());
      } else if (errno == EINVAL) {  // stop() was called
        return;
      } else {
        absl::SleepFor(absl::Milliseconds(100));  // out of descriptors
      }
    }
  });
  return absl::OkStatus();
}

void SshLogins::stop() {
  if (!thread_.joinable()) return;
  shutdown(listener_.get(), SHUT_RDWR);
  thread_.join();
}

void SshLogins::serve(int fd) {
  const timeval limit{5, 0};
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  ucred peer{};
  socklen_t size = sizeof peer;
  if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0 || peer.uid != geteuid() ||
      peer.pid == 0)
    return;
  std::string request(kSshMaxPacket, '\0');
  const ssize_t received = TEMP_FAILURE_RETRY(recv(fd, request.data(), request.size(), 0));
  if (received <= 0) return;
  request.resize(static_cast<size_t>(received));
  const absl::StatusOr<Packets> settings = answer(request, peer.pid);
  Packets packets = settings.value_or(Packets());
  packets.push_back(
      packet(settings.ok() ? kSshAdmit : kSshRefuse, std::string(settings.status().message())));
  for (const std::string& each : packets)
    send(fd, each.data(), each.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

absl::StatusOr<SshLogins::Packets> SshLogins::answer(const std::string& request, pid_t sender) {
  const uint64_t sender_ticks = start_ticks(sender);
  const std::pair<std::string, std::string> words =
      absl::StrSplit(request.substr(1), absl::MaxSplits(' ', 1));
  const std::string& user = words.second;
  uint32_t uid = 0;
  if ((request[0] != kSshCheck && request[0] != kSshEnter) || user.empty() ||
      !absl::SimpleAtoi(words.first, &uid))
    return absl::InvalidArgumentError("the worker received an invalid SSH login request");
  ASSIGN_OR_RETURN(const std::vector<Job> jobs, list_jobs(user));
  const Job* const job = newest_running_job(jobs, uid);
  if (job == nullptr)
    return absl::PermissionDeniedError(absl::StrCat(user, " has no running job on ", host_));
  if (request[0] == kSshCheck) return Packets();

  const Job* const existing = find_ssh_step(jobs, *job);
  ASSIGN_OR_RETURN(const JobId id, existing != nullptr ? existing->id : submit_step(*job));
  ASSIGN_OR_RETURN(const Key step, wait_until_running(id));
  if (start_ticks(sender) != sender_ticks)
    return absl::CancelledError("the SSH login process exited before it could be added to the job");
  spdlog::info("adding the login session of {} (process {}) to job {}", user, sender, job->id);
  return move_into(step, sender);
}

absl::Status SshLogins::link_error() {
  return absl::UnavailableError("the request to the controllers failed: " + link_->last_error());
}

absl::StatusOr<std::vector<Job>> SshLogins::list_jobs(const std::string& user) {
  JobFilter filter;
  filter.user = user;
  filter.host = host_;
  for (const JobState state : {JobState::kStarting, JobState::kRunning})
    filter.states |= 1U << static_cast<uint32_t>(state);
  std::vector<Job> jobs;
  do {
    client::JobPage page;
    if (link_->jobs(filter, &page) < 0) return link_error();
    jobs.insert(jobs.end(), page.jobs.begin(), page.jobs.end());
    filter.after_id = page.next_after_id;
  } while (filter.after_id != 0);
  return jobs;
}

absl::StatusOr<JobId> SshLogins::submit_step(const Job& job) {
  JobSpec spec;
  spec.name = "ssh";
  spec.work_dir = "/";
  spec.stdout_path = std::string("/dev/null");
  spec.step = std::make_shared<const Step>(Step{job.id, {host_}});
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"--idle"}, {}});
  JobOptions options;
  options.launch = xce::Launch::kHold;
  spec.options = std::move(options);
  Result result;
  if (link_->write(spec, &result) < 0) return link_error();
  return result.job;
}

absl::StatusOr<Key> SshLogins::wait_until_running(JobId step) {
  const absl::Time deadline = absl::Now() + absl::Seconds(int{kSshStartTimeoutS});
  for (; absl::Now() < deadline; absl::SleepFor(absl::Milliseconds(50))) {
    client::JobPage page;
    if (link_->job(step, &page) < 0 || page.jobs.empty()) return link_error();
    const Job& found = page.jobs.front();
    if (found.state == JobState::kRunning) return Key{found.id, found.attempt};
    if (found.state == JobState::kStarting) continue;
    return absl::UnavailableError(
        absl::StrCat("the job step for SSH logins is not running (its state is ",
                     name_of(found.state), "): ", found.reason.text()));
  }
  return absl::DeadlineExceededError("the job step for SSH logins has not started yet; try again");
}

absl::StatusOr<SshLogins::Packets> SshLogins::move_into(Key step, pid_t sender) {
  ASSIGN_OR_RETURN(const ShepherdSpec spec, store_.read_spec(step));
  const CgroupName name = cgroup_name(store_.data_dir(), dir_name(step.job, step.attempt), spec);
  std::vector<std::string> procs_files;
  for (const std::string& parent : spec.cgroups) {
    // A version 1 hierarchy in which the step has no limit has no cgroup for it.
    std::string procs = absl::StrCat(parent, "/", name.job, "/", name.step, "/cgroup.procs");
    if (access(procs.c_str(), F_OK) == 0) procs_files.push_back(std::move(procs));
  }
  if (!enter_cgroups(procs_files, sender)) return system_error("cannot enter the job's cgroup");
  // If the step's process is still there, its shepherd will see the new member before it exits.
  const std::optional<StatusStarted> started = store_.read_status(step).started;
  if (!started || start_ticks(started->pid) != started->start_ticks)
    return absl::UnavailableError("the job ended during the login");
  const std::vector<pid_t> below = descendants(started->pid);  // if that holds a PAM session
  copy_affinity(below.empty() ? started->pid : below.front(), sender);

  std::vector<std::string> env = {absl::StrCat("XCE_JOB_ID=", spec.job.spec.step->job)};
  tell_gpus(spec, spec.must_isolate_gpus && !rules_against_gpus(spec).empty(), &env);
  Packets packets;
  packets.reserve(env.size() + 2);
  for (const std::string& variable : env) packets.push_back(packet(kSshVariable, variable));
  if (!spec.private_tmp.empty()) {  // /tmp is replaced last because both may be below it
    packets.push_back(packet(kSshPrivateShm, spec.private_tmp + kPrivateShm));
    packets.push_back(packet(kSshPrivateTmp, spec.private_tmp + kPrivateTmp));
  }
  return packets;
}

}  // namespace xce::worker
