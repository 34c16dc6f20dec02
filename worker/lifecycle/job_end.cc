#include "worker/lifecycle/job_end.h"

#include <cstring>
#include <utility>

#include "model/codes/worker.h"

namespace xce::worker {
namespace {

void explain(Why why, CodedText message, StatusExit* exit) {
  exit->why = static_cast<uint32_t>(why);
  exit->message = std::move(message);
}

// The first message determines the code.
void append_to(const CodedText& more, CodedText* message) {
  *message = message->empty() ? more : message->with_text(message->text() + "; " + more.text());
}

// The outcome and its message, once exit code and signal are known.
void decide(const ShepherdSpec& spec, const Course& course, const EndEvidence& evidence,
            StatusExit* exit) {
  if (!course.lost.empty()) {
    exit->outcome = "LOST";
    explain(Why::kHostLost, course.lost, exit);
  } else if (course.timed_out) {
    exit->outcome = "TIMEOUT";
    explain(Why::kTimeLimit, code::kEndedAtTimeLimit(spec.job.spec.time_limit_s), exit);
  } else if (course.over_memory ||
             (!course.killed && evidence.killed_for_memory() &&
              (spec.job.spec.step == nullptr || exit->exit_signal == kSigKill))) {
    exit->outcome = "FAILED";
    explain(Why::kMemory,
            !course.over_memory && evidence.host_ran_out_of_memory()
                ? code::kHostOutOfMemory(spec.host)
                : code::kMemoryLimitExceeded(spec.job.spec.memory_mb),
            exit);
  } else if (course.over_processes) {
    exit->outcome = "FAILED";
    explain(Why::kProcesses, code::kProcessLimitExceeded(spec.max_processes), exit);
  } else if (course.killed ||
             (course.user_signal != 0 && exit->exit_signal == course.user_signal)) {
    exit->outcome = "KILLED";
  } else if (const std::string file = evidence.output_on_full_disk(); !file.empty()) {
    // Someone else may have filled it, and the job may have had nothing to write.
    exit->outcome = exit->exit_code == 0 ? "COMPLETED" : "FAILED";
    if (exit->exit_code == 0)
      exit->message = code::kOutputMayBeIncomplete(file);
    else
      explain(Why::kExitCode, code::kOutputDiskFull(file), exit);
  } else {
    exit->outcome = exit->exit_code == 0 ? "COMPLETED" : "FAILED";
    if (exit->exit_signal != 0) {
      const char* const description = strsignal(static_cast<int>(exit->exit_signal));
      explain(Why::kSignal, code::kEndedBySignal(exit->exit_signal, description), exit);
    } else if (exit->exit_code != 0) {
      explain(Why::kExitCode, {}, exit);
    }
    if (exit->exit_code != 0 && evidence.refused_a_process())
      append_to(code::kProcessLimitReached(spec.max_processes), &exit->message);
  }
}

}  // namespace

void describe_end(const ShepherdSpec& spec, const Course& course, const EndEvidence& evidence,
                  StatusExit* exit) {
  exit->exit_code = course.end.code;
  exit->exit_signal = course.end.signal;
  decide(spec, course, evidence, exit);
  if (!course.opened) {
    append_to(spec.pam_service.empty() ? code::kStuckOpeningFiles() : code::kStuckOpeningSession(),
              &exit->message);
  }
  if (course.stuck) append_to(code::kProcessesNotKilled(), &exit->message);
}

}  // namespace xce::worker
