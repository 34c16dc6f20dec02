#include "cli/commands/setup/private_worker.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <map>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/commands/setup/daemons.h"
#include "cli/commands/setup/machine_file.h"
#include "cli/commands/setup/pool_host.h"
#include "cli/commands/setup/renewal.h"
#include "common/base/data_dir.h"
#include "common/base/detached.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"
#include "frontend/session/terminal.h"
#include "worker/common/process_tree.h"
#include "worker/exit_status.h"

namespace xce::cli {
namespace {

namespace fs = std::filesystem;
using absl::StrCat;

constexpr int kOrderlyMs = 7000;  // more than a shepherd takes from SIGTERM to SIGKILL
constexpr int kKillMs = 10000;
constexpr int kPollMs = 10;

// ---- the jobs' processes ----

// Processes with their start times, which tell them from later ones with the same pid.
using Processes = std::map<pid_t, uint64_t>;

void add_process(pid_t pid, Processes* processes) {
  if (const uint64_t ticks = worker::start_ticks(pid); ticks != 0) processes->emplace(pid, ticks);
}

void signal_all(const Processes& processes, int signal) {
  for (const auto& process : processes)
    worker::signal_process(process.first, signal,
                           [&] { return worker::start_ticks(process.first) == process.second; });
}

// Includes the jobs of an earlier run in the same directory, which are not descendants.
Processes processes_of_jobs(const std::string& data_dir) {
  while (waitpid(-1, nullptr, WNOHANG) > 0) continue;
  Processes found;
  for (const pid_t pid : worker::descendants(getpid())) add_process(pid, &found);
  for (const worker::MarkedProcess& process : worker::marked_processes(data_dir))
    add_process(process.pid, &found);
  return found;
}

// The shepherds that have a job, also if its environment is empty or cannot be read.
Processes shepherds_of(const std::string& data_dir) {
  Processes found;
  std::error_code error;
  for (fs::directory_iterator entry("/proc", error), end; !error && entry != end;
       entry.increment(error)) {
    if (pid_t pid = 0; absl::SimpleAtoi(entry->path().filename().string(), &pid))
      add_process(worker::shepherd_above(pid, data_dir), &found);
  }
  return found;
}

// The shepherds stop their jobs and remove their cgroups. Whatever remains is killed. The worker
// must have exited.
absl::Status stop_jobs(const std::string& data_dir) {
  Processes asked = shepherds_of(data_dir);
  for (const auto& process : processes_of_jobs(data_dir))
    if (worker::shepherd_above(process.first, data_dir) == 0) asked.insert(process);
  signal_all(asked, SIGTERM);
  for (const long long begin_ms = steady_ms();; sleep_ms(kPollMs)) {
    Processes left = processes_of_jobs(data_dir);
    // Only its shepherd knows a process of an earlier run that has cleared its environment.
    for (const auto& [pid, ticks] : asked) {
      if (worker::start_ticks(pid) != ticks) continue;
      for (const pid_t below : worker::descendants(pid)) add_process(below, &left);
    }
    const long long passed_ms = steady_ms() - begin_ms;
    if (left.empty()) return absl::OkStatus();
    if (passed_ms > kOrderlyMs + kKillMs)
      return absl::FailedPreconditionError(
          StrCat("process ", left.begin()->first, " of a job cannot be killed"));
    if (passed_ms >= kOrderlyMs) signal_all(left, SIGKILL);
  }
}

// ---- the directory ----

bool has_flag(const std::vector<std::string>& flags, const std::string& name) {
  return std::any_of(flags.begin(), flags.end(), [&](const std::string& flag) {
    return flag == name || absl::StartsWith(flag, name + "=");
  });
}

// Returns its absolute path. Jobs that run as other users must reach their scripts below it.
absl::StatusOr<std::string> make_directory(const std::string& dir, bool has_other_users) {
  DataDirKind kind;
  kind.title = "a directory of 'xce join --run'";
  kind.option = "--run directory";
  kind.mode = has_other_users ? 0711 : 0700;
  kind.marks = {{"lock", "instance"}};
  kind.unmarked = {"lock"};
  kind.written = {"lock", "instance", "pki", "voucher", "worker"};
  if (const std::string unsafe = make_data_dir(dir, kind); !unsafe.empty())
    return absl::FailedPreconditionError(unsafe);
  std::error_code error;
  std::string path = fs::canonical(dir, error);
  if (!error)
    fs::permissions(path, static_cast<fs::perms>(kind.mode), fs::perm_options::add, error);
  if (!error) return path;
  return absl::FailedPreconditionError(StrCat("cannot use ", dir, ": ", error.message()));
}

absl::StatusOr<UniqueFd> lock_directory(const std::string& dir) {
  UniqueFd lock(open((dir + "/lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (lock && flock(lock.get(), LOCK_EX | LOCK_NB) == 0) return lock;
  return absl::FailedPreconditionError(
      errno == EWOULDBLOCK ? StrCat("another 'xce join --run' is using ", dir)
                           : StrCat("cannot lock ", dir, ": ", std::strerror(errno)));
}

// Discards what an earlier instance has left there.
absl::Status claim_directory(const std::string& dir, const std::string& instance_key) {
  ASSIGN_OR_RETURN(const std::string earlier, read_setup_file_if_any(dir + "/instance"));
  if (earlier == instance_key) return absl::OkStatus();
  if (!earlier.empty()) RETURN_IF_ERROR(stop_jobs(dir + "/worker"));
  for (const char* part : {"/worker", "/pki"}) {
    std::error_code error;
    if (!earlier.empty()) fs::remove_all(dir + part, error);
    if (access((dir + part).c_str(), F_OK) == 0)
      return absl::FailedPreconditionError(
          StrCat(dir, part, " already exists; give --run a directory of its own"));
  }
  return write_new_file(dir + "/instance", instance_key, 0600);
}

// The address of a socket is short, and has no commas in a list of vouchers. `directory` must stay
// open.
std::string voucher_path(const std::string& dir, const UniqueFd& directory) {
  std::string path = dir + "/voucher";
  if (path.size() < sizeof sockaddr_un::sun_path && !absl::StrContains(path, ',')) return path;
  return StrCat("/proc/", getpid(), "/fd/", directory.get(), "/voucher");
}

// ---- the worker ----

absl::StatusOr<std::vector<std::string>> worker_command(const net::HostCredential& credential,
                                                        const std::string& dir,
                                                        const std::vector<std::string>& flags) {
  for (const char* own : {"--peers", "--name", "--data-dir", "--tls-ca", "--tls-cert", "--tls-key"})
    if (has_flag(flags, own))
      return absl::InvalidArgumentError(StrCat("'xce join' sets the worker's ", own, " itself"));
  ASSIGN_OR_RETURN(const std::string program, find_program("worker", "xcecd"));
  std::vector<std::string> argv = {
      program,         "--peers",    credential.masters, "--name",
      credential.host, "--data-dir", dir + "/worker",    "--exit-if-dismissed"};
  if (!credential.ca.empty()) {
    const net::TlsFiles files = worker_files_in(dir + "/pki");
    argv.insert(argv.end(),
                {"--tls-ca", files.ca, "--tls-cert", files.cert, "--tls-key", files.key});
  }
  // The machine's own worker has nothing to do with this one.
  if (!has_flag(flags, "--config")) argv.insert(argv.end(), {"--config", "/dev/null"});
  argv.insert(argv.end(), flags.begin(), flags.end());
  return argv;
}

// A provider may pass on the environment of the scheduler, or of another worker.
void drop_inherited_settings() {
  for (const char* name : {"XCE_TLS_CA", "XCE_TLS_CERT", "XCE_TLS_KEY", "XCE_JOBS_UNIT",
                           "XCE_WORKER_ID", "XCE_UNIT_REBOOT_PROGRAM", "NOTIFY_SOCKET"})
    unsetenv(name);
}

absl::Status keep_renewing(const std::string& masters, const std::string& pki_dir) {
  const bool runs = run_detached([authorities = authorities_beside(masters), pki_dir] {
    for (;; sleep_ms(kRenewalCheckMs))
      if (const auto done = renew_host_certificate(authorities, pki_dir, /*forced=*/false);
          !done.ok())
        complain(std::string(done.status().message()));
  });
  return runs ? absl::OkStatus() : absl::UnavailableError("cannot start a thread");
}

absl::Status supervise(Daemons* daemons, const std::vector<std::string>& argv,
                       const std::string& host) {
  RETURN_IF_ERROR(daemons->start("worker", argv, ""));
  const absl::StatusOr<int> signal = daemons->run(
      {worker::kExitBadSettings, worker::kExitInstanceEnded, worker::kExitCredentialUsed});
  if (!signal.ok() || *signal != 0) return signal.status();
  switch (daemons->last_exit_code()) {
    case worker::kExitInstanceEnded:
      complain(StrCat("the pool has stopped this instance of host ", host));
      return absl::OkStatus();
    case worker::kExitCredentialUsed:
      return absl::UnauthenticatedError(
          StrCat("the credential of host ", host, " has already been used"));
    default:
      return absl::InvalidArgumentError("the worker refused its settings; see the messages above");
  }
}

}  // namespace

std::string private_settings_path(const std::string& dir) { return dir + "/worker/xce.toml"; }

absl::Status run_private_worker(const net::HostCredential& credential, const std::string& given_dir,
                                const std::vector<std::string>& worker_flags) {
  umask(022);
  const bool has_other_users = geteuid() == 0 && !has_flag(worker_flags, "--jobs-as-root");
  ASSIGN_OR_RETURN(const std::string dir, make_directory(given_dir, has_other_users));
  ASSIGN_OR_RETURN(const auto argv, worker_command(credential, dir, worker_flags));
  ASSIGN_OR_RETURN(const UniqueFd lock, lock_directory(dir));
  Daemons daemons;  // blocks signals, before the voucher's threads exist
  RETURN_IF_ERROR(claim_directory(dir, credential.instance_key));
  RETURN_IF_ERROR(install_host_certificate(credential, dir + "/pki"));
  const UniqueFd directory(open(dir.c_str(), O_PATH | O_CLOEXEC));
  const std::string voucher = voucher_path(dir, directory);
  mkdir((dir + "/worker").c_str(), 0755);
  RETURN_IF_ERROR(write_new_file(private_settings_path(dir),
                                 private_worker_settings(credential, dir + "/pki", voucher), 0644));
  drop_inherited_settings();
  if (!credential.ca.empty()) {
    // A directory with other files keeps its mode, so it may not protect the socket.
    const mode_t mode = has_other_users ? 0666 : 0600;
    RETURN_IF_ERROR(serve_voucher(voucher, worker_files_in(dir + "/pki"), mode));
    RETURN_IF_ERROR(keep_renewing(credential.masters, dir + "/pki"));
  }
  prctl(PR_SET_CHILD_SUBREAPER, 1);  // jobs outlive the worker, but not this process
  absl::Status status = supervise(&daemons, argv, credential.host);
  daemons.stop();
  status.Update(stop_jobs(dir + "/worker"));
  return status;
}

}  // namespace xce::cli
