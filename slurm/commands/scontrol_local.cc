#include "slurm/commands/scontrol_local.h"

#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "frontend/session/terminal.h"
#include "model/text/words.h"
#include "slurm/command.h"
#include "slurm/display/show.h"

namespace xce::slurm {
namespace {

struct JobProcess {
  JobId job = 0;
  std::string array;  // empty unless the job is a task of one
  std::string step = "batch", local_rank = "0", rank = "0";
};

// Empty if no worker started the process or one of its ancestors.
std::optional<JobProcess> job_process(uint32_t pid) {
  std::ifstream in(absl::StrCat("/proc/", pid, "/environ"));
  JobProcess process;
  bool on_worker = false, is_task = false;
  for (std::string entry; std::getline(in, entry, '\0');) {
    const std::string name = entry.substr(0, entry.find('='));
    const std::string value = cli::printable(entry.substr(entry.find('=') + 1));
    on_worker = on_worker || name == "XCE_HOST";
    if (name == "XCE_JOB_ID" && !absl::SimpleAtoi(value, &process.job)) return std::nullopt;
    if (name == "XCE_ARRAY_ID") process.array = value;
    if (name == "SLURM_STEP_ID") process.step = value;
    if (name == "SLURM_LOCALID") process.local_rank = value;
    if (name == "SLURM_PROCID") process.rank = value;
    if (name == "SLURM_TASK_PID") is_task = value == absl::StrCat(pid);
  }
  std::string program;
  std::ifstream(absl::StrCat("/proc/", pid, "/comm")) >> program;
  if (!is_task || program == "xce_step") process.local_rank = process.rank = "-";
  return on_worker && process.job != 0 ? std::optional(process) : std::nullopt;
}

bool is_this_host(const std::string& name) {
  char own[256] = "";
  ::gethostname(own, sizeof own - 1);
  const char* const worker = std::getenv("SLURMD_NODENAME");
  return name == own || (worker != nullptr && name == worker);
}

}  // namespace

int scontrol_listpids(const std::vector<std::string>& words) {
  const std::string wanted = words.empty() || words[0] == "*" ? "" : words[0];
  if (words.size() > 2 || (words.size() == 2 && !is_this_host(words[1])))
    return complain("listpids accepts at most one job, and can list processes only on this host");
  std::map<uint32_t, std::string> lines;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator("/proc", ignored)) {
    uint32_t pid = 0;
    if (!absl::SimpleAtoi(entry.path().filename().string(), &pid)) continue;
    const std::optional<JobProcess> process = job_process(pid);
    if (process &&
        (wanted.empty() || wanted == process->array || wanted == absl::StrCat(process->job) ||
         wanted == absl::StrCat(process->job, ".", process->step)))
      lines[pid] = absl::StrFormat("%-8d %-8d %-6s %-7s %-8s\n", pid, process->job, process->step,
                                   process->local_rank, process->rank);
  }
  if (lines.empty() && wanted.find('.') != wanted.npos)
    return complain("StepId=" + wanted + " does not exist on this node.");
  if (lines.empty()) return complain("No job steps exist on this node.");
  cli::print("PID      JOBID    STEPID LOCALID GLOBALID\n");
  for (const auto& [pid, line] : lines) cli::print(line);
  return 0;
}

int scontrol_pidinfo(const std::vector<std::string>& words) {
  constexpr char kPidCall[] = "slurm_pid2jobid";
  uint32_t pid = 0;
  if (words.size() != 1 || !absl::SimpleAtoi(words[0], &pid))
    return complain("specify a process ID");
  const std::optional<JobProcess> process = job_process(pid);
  if (!process) return complain(kPidCall, absl::NotFoundError(""));
  const auto session = connect();
  if (!session.ok()) return complain(kPidCall, session.status());
  const auto now_ms = (*session)->now_ms();
  JobFilter filter;
  filter.ids = {process->job};
  std::optional<int64_t> end_ms;
  absl::Status read = (*session)->all_jobs(filter, [&](const Job& job) {
    end_ms = expected_end_ms(job);
    return false;
  });
  read.Update(end_ms ? now_ms.status() : absl::NotFoundError(""));
  if (!read.ok()) return complain(kPidCall, read);
  if (*end_ms == 0)
    return cli::print(absl::StrCat("Slurm JobId=", process->job, " has no time limit\n")), 0;
  cli::print(absl::StrCat("Slurm JobId=", process->job, " ends at ", date_line(*end_ms),
                          "Job remaining time is ", (*end_ms - *now_ms) / 1000, " seconds\n"));
  return 0;
}

}  // namespace xce::slurm
