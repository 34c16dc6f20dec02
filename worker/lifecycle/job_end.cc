#include "worker/lifecycle/job_end.h"

#include <cstring>
#include <utility>

namespace xce::worker {
namespace {

constexpr char kNotOpened[] =
    "the job never started because it got stuck opening its input or output file (check for a FIFO "
    "with no reader or an unreachable file server)";
constexpr char kNoSessionYet[] =
    "the job never started because it got stuck opening its PAM session, input file or output file "
    "(check for a hung PAM module, a FIFO with no reader or an unreachable file server)";

void explain(Why why, std::string message, StatusExit* exit) {
  exit->why = static_cast<uint32_t>(why);
  exit->message = std::move(message);
}

void append_to(const std::string& text, std::string* message) {
  if (!message->empty()) *message += "; ";
  *message += text;
}

// The outcome and its message, once exit code and signal are known.
void decide(const ShepherdSpec& spec, const Course& course, const EndEvidence& evidence,
            StatusExit* exit) {
  if (course.lost != nullptr) {
    exit->outcome = "LOST";
    explain(Why::kHostLost, course.lost, exit);
  } else if (course.timed_out) {
    exit->outcome = "TIMEOUT";
    explain(Why::kTimeLimit,
            "ended at its time limit of " + std::to_string(spec.job.spec.time_limit_s) + " s",
            exit);
  } else if (course.over_memory ||
             (!course.killed && evidence.killed_for_memory() &&
              (spec.job.spec.step == nullptr || exit->exit_signal == kSigKill))) {
    exit->outcome = "FAILED";
    explain(Why::kMemory,
            !course.over_memory && evidence.host_ran_out_of_memory()
                ? "killed because host " + spec.host + " ran out of memory"
                : "used more than its " + std::to_string(spec.job.spec.memory_mb) +
                      " MiB of memory; request more with --memory",
            exit);
  } else if (course.over_processes) {
    exit->outcome = "FAILED";
    explain(Why::kProcesses,
            "exceeded this host's limit of " + std::to_string(spec.max_processes) +
                " processes per job",
            exit);
  } else if (course.killed ||
             (course.user_signal != 0 && exit->exit_signal == course.user_signal)) {
    exit->outcome = "KILLED";
  } else if (const std::string full = evidence.full_disk(); !full.empty()) {
    exit->outcome = "FAILED";
    explain(Why::kExitCode, full, exit);
  } else {
    exit->outcome = exit->exit_code == 0 ? "COMPLETED" : "FAILED";
    if (exit->exit_signal != 0) {
      explain(Why::kSignal,
              "ended by signal " + std::to_string(exit->exit_signal) + " (" +
                  strsignal(static_cast<int>(exit->exit_signal)) + ")",
              exit);
    } else if (exit->exit_code != 0) {
      explain(Why::kExitCode, "", exit);
    }
    if (exit->exit_code != 0 && evidence.refused_a_process())
      append_to("the job reached this host's limit of " + std::to_string(spec.max_processes) +
                    " processes per job",
                &exit->message);
  }
}

}  // namespace

void describe_end(const ShepherdSpec& spec, const Course& course, const EndEvidence& evidence,
                  StatusExit* exit) {
  exit->exit_code = course.end.code;
  exit->exit_signal = course.end.signal;
  decide(spec, course, evidence, exit);
  if (!course.opened)
    append_to(spec.pam_service.empty() ? kNotOpened : kNoSessionYet, &exit->message);
  if (course.stuck) append_to("some of the job's processes could not be killed", &exit->message);
}

}  // namespace xce::worker
