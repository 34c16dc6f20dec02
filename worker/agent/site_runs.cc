#include "worker/agent/site_runs.h"

#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <random>
#include <set>
#include <system_error>
#include <thread>

#include "absl/strings/str_cat.h"
#include "worker/common/proc_field.h"
#include "worker/common/process_tree.h"

namespace xce::worker {
namespace {

constexpr char kRunVariable[] = "XCE_SITE_RUN";
constexpr std::chrono::seconds kDyingTime{2};
constexpr std::chrono::milliseconds kKillInterval{10};

std::string new_run_mark() {
  std::random_device random;
  return absl::StrCat(random(), "-", random(), "-", random());
}

uint64_t forks_since_boot() {
  return proc_field(read_small_file("/proc/stat"), "processes ").value_or(0);
}

uint64_t highest_pid() {
  return proc_field(read_small_file("/proc/sys/kernel/pid_max"), "").value_or(0);
}

}  // namespace

ProgramEnd SiteRuns::run(const std::string& program, std::vector<std::string> env,
                         std::chrono::milliseconds limit, const std::atomic<bool>* stop) {
  Run run{new_run_mark()};
  env.push_back(absl::StrCat(kRunVariable, "=", run.mark));
  mkdir(dir_.c_str(), 0700);
  write_file(run);
  ProgramEnd end = run_site_program(program, std::move(env), limit, stop, [&](int pid) {
    run.session = pid;
    run.start_ticks = start_ticks(pid);
    run.forks = forks_since_boot();
    write_file(run);
  });
  if (end.exit_code < 0) {
    run.forks = forks_since_boot();
    kill_all(run, std::chrono::steady_clock::now() + kDyingTime);
  } else {
    unlink(file_of(run).c_str());
  }
  return end;
}

// No sync is needed, because no process outlasts a power cut.
void SiteRuns::write_file(const Run& run) const {
  std::ofstream out(file_of(run));
  if (run.session != 0)
    out << run.session << " " << run.start_ticks << " " << run.forks << " " << boot_id_ << "\n";
  if (!out.flush())
    spdlog::warn("cannot write {}; processes of a prolog or epilog may outlast a restart",
                 file_of(run));
}

void SiteRuns::kill_interrupted() {
  const auto until = std::chrono::steady_clock::now() + kDyingTime;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(dir_, error)) {
    Run run{entry.path().filename().string()};
    std::ifstream in(entry.path());
    std::string boot;
    in >> run.session >> run.start_ticks >> run.forks >> std::ws;
    if (!std::getline(in, boot) || boot != boot_id_) run.session = 0;
    kill_all(run, until);
  }
}

bool SiteRuns::is_marked(const Run& run, pid_t pid) {
  return variable_in(environment_of_process(pid), kRunVariable) == run.mark;
}

// A session without its leader may be a later one, unless process IDs cannot have wrapped around.
std::vector<pid_t> SiteRuns::session_of(const Run& run) {
  if (run.session <= 1) return {};
  std::vector<pid_t> members = session_members(run.session);
  const uint64_t ticks = start_ticks(run.session);
  const auto has_mark = [&run](pid_t pid) { return is_marked(run, pid); };
  const bool is_same = ticks != 0 ? ticks == run.start_ticks
                                  : forks_since_boot() - run.forks < highest_pid() / 2 ||
                                        std::any_of(members.begin(), members.end(), has_mark);
  if (!is_same) members.clear();
  return members;
}

std::vector<pid_t> SiteRuns::processes_of(const Run& run) {
  std::set<pid_t> roots;
  for (const pid_t pid : session_of(run)) roots.insert(pid);
  for (const pid_t pid : all_pids())
    if (is_marked(run, pid)) roots.insert(pid);
  roots.erase(getpid());  // a prolog may have restarted the worker
  std::set<pid_t> all = roots;
  for (const pid_t root : roots)
    for (const pid_t pid : descendants(root)) all.insert(pid);
  std::vector<pid_t> found;
  for (const pid_t pid : all)
    if (pid != getpid() && start_ticks(pid) != 0) found.push_back(pid);
  return found;
}

pid_t SiteRuns::kill_once(const Run& run) const {
  const std::vector<pid_t> pids = processes_of(run);
  for (const pid_t pid : pids) kill(pid, SIGKILL);
  if (!pids.empty()) return pids.front();
  unlink(file_of(run).c_str());
  return 0;
}

void SiteRuns::kill_all(const Run& run, std::chrono::steady_clock::time_point until) {
  while (kill_once(run) != 0) {
    if (std::chrono::steady_clock::now() >= until) {
      const absl::MutexLock lock(&mutex_);
      return surviving_.push_back(run);
    }
    std::this_thread::sleep_for(kKillInterval);
  }
}

pid_t SiteRuns::survivor() {
  const absl::MutexLock lock(&mutex_);
  for (; !surviving_.empty(); surviving_.pop_back())
    if (const pid_t pid = kill_once(surviving_.back()); pid != 0) return pid;
  return 0;
}

}  // namespace xce::worker
