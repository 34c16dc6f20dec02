#include "cli/commands/jobs/job_attempts.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands.h"
#include "common/base/status_macros.h"
#include "frontend/text/labels.h"
#include "model/text/words.h"
#include "model/types/attempt_numbers.h"
#include "model/types/attempts.h"
#include "model/types/host_names.h"
#include "model/types/pauses.h"

namespace xce::cli {
namespace {

constexpr size_t kShownSteps = 20;
constexpr size_t kMaxStepRecords = 20000;  // a step has one record per host

std::string seconds_words(uint32_t seconds) {
  return seconds < 60 ? absl::StrCat(seconds, " s") : long_duration(int64_t{seconds} * 1000);
}

std::string retry_words(const Recovery& recovery) {
  std::string words = absl::StrCat("up to ", recovery.retries);
  if (!recovery.retry_on.empty())
    absl::StrAppend(&words, ", on exit code ", absl::StrJoin(recovery.retry_on, " or "));
  if (recovery.retry_delay_s != 0)
    absl::StrAppend(&words, ", the first after ", seconds_words(recovery.retry_delay_s));
  if (recovery.retry_memory_percent != 0)
    absl::StrAppend(&words, ", with ", recovery.retry_memory_percent,
                    "% more memory after an out-of-memory failure");
  return words;
}

std::string span_words(int64_t start_ms, int64_t end_ms, int64_t now_ms, int64_t pause_s) {
  if (start_ms == 0) return "-";
  const int64_t span_ms = (end_ms != 0 ? end_ms : now_ms) - start_ms;
  return clock_duration(std::max<int64_t>(span_ms - pause_s * 1000, 0));
}

// What all hosts of one step did.
struct StepSummary {
  Job worst;  // the record that decides the step's state
  std::vector<std::string> hosts = {};
  Usage usage = {};
  int64_t start_ms = 0, end_ms = 0;

  void add(const Job& record) {
    const auto rank = [](const Job& job) { return std::pair(!is_ended(job.state), job.state); };
    if (rank(record) > rank(worst)) worst = record;
    for (const Alloc& alloc : record.allocs) hosts.push_back(alloc.host);
    usage.cpu_ms += record.usage->cpu_ms;
    usage.peak_memory_kb = std::max(usage.peak_memory_kb, record.usage->peak_memory_kb);
    if (record.start_ms != 0 && (start_ms == 0 || record.start_ms < start_ms))
      start_ms = record.start_ms;
    end_ms = std::max(end_ms, record.end_ms);
  }

  std::vector<Cell> row(int64_t now_ms) {
    std::reverse(hosts.begin(), hosts.end());  // the records are read newest first
    const bool ended = is_ended(worst.state);
    return {absl::StrCat(worst.spec.step->number),
            absl::StrCat(attempt_number(*worst.spec.step)),
            absl::StrCat(first_id(worst)),
            worst.spec.name,
            Cell(name_of(worst.state), colour_of(worst.state)),
            span_words(start_ms, ended ? end_ms : 0, now_ms, paused_s(worst, now_ms)),
            ended ? long_duration(static_cast<int64_t>(usage.cpu_ms)) : "-",
            ended ? memory_words((usage.peak_memory_kb + 1023) / 1024) : "-",
            fold(hosts)};
  }

  static JobId first_id(const Job& record) {
    return record.array_id != 0 ? record.array_id : record.id;
  }
};

}  // namespace

void add_recovery_options(const JobSpec& spec, Sheet* sheet) {
  const Recovery& recovery = spec.recovery;
  if (spec.requeue)
    sheet->line("Requeue",
                absl::StrCat("when a host is lost", recovery.expedite ? ", expedited" : ""));
  if (recovery.no_kill) sheet->line("No kill", "continues if a host other than the first is lost");
  if (recovery.retries != 0) sheet->line("Retries", retry_words(recovery));
  if (recovery.grace_s != 0) sheet->line("Grace period", seconds_words(recovery.grace_s));
  if (recovery.progress_timeout_s != 0)
    sheet->line("Hung after", seconds_words(recovery.progress_timeout_s) + " without progress");
}

void add_first_failure(const Job& job, Sheet* sheet) {
  const AttemptLog& log = job.attempts;
  if (!log.first_failure.empty() && job.state != JobState::kCompleted)
    sheet->line("Failed first", explanation_of(log.first_failure));
  for (const FailedLaunch& failure : log.failed_launches)
    sheet->line("Not started", printable(failure.reason.text()));
  if (log.avoided.empty() || !is_waiting(job.state)) return;
  const bool has_failed = !log.earlier.empty() || !log.failed_launches.empty();
  sheet->line("Avoids", absl::StrCat(printable(log.avoided->hosts), " until ",
                                     local_time(log.avoided->until_ms),
                                     has_failed ? ", because an attempt failed there"
                                     : !job.spec.options->service.empty()
                                         ? ", because other replicas run there"
                                         : ", because only other users' jobs run there"));
}

void add_progress(const Job& job, int64_t now_ms, Sheet* sheet) {
  const AttemptLog& log = job.attempts;
  if (!log.checkpoint.empty() && job.spec.step == nullptr)
    sheet->line("Checkpoint", absl::StrCat(printable(log.checkpoint), " (",
                                           relative_time(now_ms, log.checkpoint_ms), ")"));
  const auto share = useful_share(job, now_ms);
  if (log.first_start_ms == 0 || !share) return;
  sheet->line("Time lost",
              absl::StrCat(long_duration(static_cast<int64_t>(time_lost_ms(job, now_ms))), "; ",
                           std::lround(*share * 100),
                           "% of the time since the first start was useful work"));
}

std::string attempts_table(const Job& job, int64_t now_ms) {
  if (job.attempts->earlier.empty()) return "";
  Table table({{"ATTEMPT"},
               {"STATE"},
               {"STARTED", Align::kLeft, 0, 1},
               {"TIME", Align::kRight},
               {"CPU TIME", Align::kRight, 0, 2},
               {"HOSTS", Align::kLeft, 30},
               {"CAUSE"}});
  for (const Attempt& attempt : attempts_of(job))
    table.add_row(
        {absl::StrCat(attempt.number), Cell(name_of(attempt.state), colour_of(attempt.state)),
         attempt.start_ms != 0 ? local_time(attempt.start_ms) : "-",
         span_words(attempt.start_ms, attempt.end_ms, now_ms,
                    is_ended(attempt.state) ? static_cast<int64_t>(attempt.suspended_ms / 1000)
                                            : paused_s(job, now_ms)),
         is_ended(attempt.state) ? long_duration(static_cast<int64_t>(attempt.usage.cpu_ms)) : "-",
         attempt.hosts, explanation_of(attempt)});
  return "\n" + table.render(terminal_width(), use_colour());
}

absl::StatusOr<std::string> steps_table(Session& session, const Job& job, int64_t now_ms) {
  if (job.attempt == 0 || job.spec.step != nullptr) return std::string();
  JobFilter filter;
  filter.steps = Steps::kOnly;
  filter.steps_of = {job.id};
  filter.descending = true;
  std::vector<StepSummary> steps;
  size_t records = 0;
  bool more = false;
  RETURN_IF_ERROR(session.all_jobs(filter, [&](const Job& record) {
    if (steps.empty() ||
        StepSummary::first_id(steps.back().worst) != StepSummary::first_id(record)) {
      more = steps.size() == kShownSteps || records >= kMaxStepRecords;
      if (more) return false;
      steps.push_back({record});
    }
    ++records;
    steps.back().add(record);
    return true;
  }));
  if (steps.empty()) return std::string();
  Table table({{"STEP"},
               {"ATTEMPT"},
               {"ID", Align::kLeft, 0, 1},
               {"NAME", Align::kLeft, 24},
               {"STATE"},
               {"TIME", Align::kRight},
               {"CPU TIME", Align::kRight, 0, 2},
               {"MEMORY", Align::kRight, 0, 3},
               {"HOSTS"}});
  for (auto step = steps.rbegin(); step != steps.rend(); ++step) table.add_row(step->row(now_ms));
  return absl::StrCat("\n", table.render(terminal_width(), use_colour()),
                      more ? "Earlier steps are not shown.\n" : "");
}

}  // namespace xce::cli
