#include "slurm/display/rows.h"

#include <time.h>

#include <algorithm>
#include <cmath>
#include <csignal>
#include <map>
#include <mutex>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "common/base/user_database.h"
#include "model/accounting/budget.h"
#include "model/accounting/inheritance.h"
#include "model/codes/code.h"
#include "model/fit/parts.h"
#include "model/types/attempts.h"
#include "model/types/cpu_time.h"
#include "model/types/exit_severity.h"
#include "model/types/gpu_fractions.h"
#include "model/types/host_names.h"
#include "model/types/job_queues.h"
#include "model/types/pauses.h"
#include "submission/slurm/words.h"
#include "model/text/words.h"
#include "slurm/display/attempt_rows.h"
#include "slurm/display/job_times.h"
#include "slurm/display/part_rows.h"

namespace xce::slurm {
namespace {

AttemptLog only_pauses(const AttemptLog& from) {
  AttemptLog log;
  log.suspended_ms = from.suspended_ms;
  log.paused_at_ms = from.paused_at_ms;
  return log;
}

// What the script itself did, on the job's first host.
JobRow batch_row(const Job& job, const Facts& facts) {
  JobRow row{job, "batch", &facts};
  row.job.spec.name = "batch";
  AttemptLog log = only_pauses(job.attempts);  // the script of a preempted job is CANCELLED
  log.gpu_usage = job.attempts->gpu_usage;     // it is not measured per step
  row.job.attempts = std::move(log);
  if (!job.attempts->gpu_usage.empty()) row.gpus = current_attempt(job).gpus;
  if (!row.job.allocs.empty()) row.job.allocs = {job.allocs.front()};
  JobOptions options = job.spec.options;
  options.tasks = 1;
  row.job.spec.options = std::move(options);
  return row;
}

// At the job's time limit its parts are cancelled. So is a part that a signal has killed.
JobState state_of_part(const Job& part, const Job& job) {
  const bool both = part.state == JobState::kTimeout && job.state == JobState::kTimeout;
  const bool signalled =
      part.state == JobState::kFailed && part.exit_signal != 0 &&
      (part.spec.step != nullptr ? part.why != Why::kMemory : part.why == Why::kSignal);
  return both || signalled ? JobState::kKilled : part.state;
}

uint64_t peak_task_kb(const Usage& usage) {
  return usage.peak_task_memory_kb != 0 ? usage.peak_task_memory_kb : usage.peak_memory_kb;
}

void add_usage(const Usage& more, Rare<Usage>* to) {
  Usage sum = *to;
  add_cpu_time(more, &sum);
  sum.peak_memory_kb = std::max(sum.peak_memory_kb, more.peak_memory_kb);
  *to = sum;
}

// Orders the results of a step's hosts. An exceeded limit explains the other hosts' failures.
int severity_of(const Job& record) {
  const bool over_limit = record.why == Why::kMemory || record.state == JobState::kTimeout;
  return exit_severity(record.exit_code, record.exit_signal) + (over_limit ? kMaxExitSeverity : 0);
}

void derive_exit_code(const Job& step, JobRow* job) {
  if (exit_severity(step.exit_code, step.exit_signal) <=
      exit_severity(job->worst_step, job->worst_signal))
    return;
  job->worst_step = step.exit_code;
  job->worst_signal = step.exit_signal;
}

// If tasks outlast that SIGTERM, the step is killed, and only its job has the failed task's result.
void restore_first_failure(const Job& job, Job* step) {
  const TaskFailure& failure = job.attempts->first_failure;
  if (failure.empty() || failure.step != step->spec.step->number || step->why == Why::kMemory ||
      (step->exit_signal != SIGTERM && step->exit_signal != SIGKILL))
    return;
  if (step->state == JobState::kKilled) step->state = JobState::kFailed;
  step->exit_code = failure.exit_code;
  step->exit_signal = static_cast<uint8_t>(failure.exit_signal);
}

// Adds what one more host did in a step.
void add_record(const Job& record, Job* step) {
  const bool worse = !is_ended(record.state) ||
                     (is_ended(step->state) && (severity_of(record) > severity_of(*step) ||
                                                step->state == JobState::kCompleted));
  if (worse) {
    step->state = record.state;
    step->why = record.why;
    step->exit_code = record.exit_code;
    step->exit_signal = record.exit_signal;
  }
  for (const Alloc& alloc : record.allocs) step->allocs.push_back(alloc);
  add_usage(record.usage, &step->usage);
  if (step->start_ms == 0 || (record.start_ms != 0 && record.start_ms < step->start_ms))
    step->start_ms = record.start_ms;
  step->end_ms = is_ended(step->state) ? std::max(step->end_ms, record.end_ms) : 0;
}

// The dependencies on the job that the reason names. All of them if they are alternatives, or if
// the reason names none.
std::vector<Dependency> failed_dependencies(const Job& job) {
  const std::string_view named = argument_of(job.reason, "job");
  std::vector<Dependency> failed;
  for (const Dependency& one : job.spec.dependencies)
    if (absl::StrCat(one.job) == named) failed.push_back(one);
  if (failed.empty() || job.spec.options->any_dependency)
    failed.assign(job.spec.dependencies.begin(), job.spec.dependencies.end());
  return failed;
}

std::string relative_time(tm now, tm when) {
  const auto days = [](tm day) {  // since the epoch, by the calendar
    day.tm_hour = 12;
    day.tm_min = day.tm_sec = 0;
    return ::timegm(&day) / 86400;
  };
  const int64_t ahead = days(when) - days(now);
  const char* const format = ahead == 0                    ? "%H:%M:%S"
                             : ahead == 1                  ? "Tomorr %H:%M"
                             : ahead == -1                 ? "Ystday %H:%M"
                             : ahead > 0 && ahead < 7      ? "%a %H:%M"
                             : when.tm_year == now.tm_year ? "%-d %b %H:%M"
                                                           : "%-d %b %Y";
  char text[64];
  return std::string(text, ::strftime(text, sizeof(text), format, &when));
}

std::vector<JobRow> rows_of_parts(const std::vector<Job>& jobs, std::vector<Job> records,
                                  const Facts& facts) {
  std::vector<Job> all;
  for (const Job& job : jobs) {
    if (!fit::is_heterogeneous(job.spec)) all.push_back(job);
    for (Job& part : shown_parts_of(job)) all.push_back(std::move(part));
  }
  assign_steps_to_parts(all, &records);
  return rows_of(all, records, facts);
}

JobRow row_of_step(const Job& step, int step_part, const JobRow& job) {
  JobRow row{step, absl::StrCat(step.spec.step->number), job.facts};
  row.het_job_id = job.het_job_id;
  row.het_offset = job.het_offset;
  row.het_size = job.het_size;
  row.step_part = step_part;
  const uint32_t per_cpu_mb = job.job.spec.options->memory_per_cpu_mb;
  if (per_cpu_mb != 0 && memory_mb_of(step) == 0) {
    JobOptions options = step.spec.options;
    options.memory_per_cpu_mb = per_cpu_mb;  // the step shows its share of the job's memory
    row.job.spec.options = std::move(options);
  }
  return row;
}

}  // namespace

std::vector<JobRow> rows_of(const std::vector<Job>& jobs, const std::vector<Job>& records,
                            const Facts& facts) {
  const auto is_whole = [](const Job& job) { return fit::is_heterogeneous(job.spec); };
  if (std::any_of(jobs.begin(), jobs.end(), is_whole)) return rows_of_parts(jobs, records, facts);
  // By job, its attempt, number and part: a restarted job numbers its steps from 0 again.
  std::map<std::tuple<JobId, uint32_t, uint32_t, int>, Job> steps;
  std::map<const Job*, std::vector<Usage>> host_usage;  // by the entry in `steps`
  for (const Job& record : records) {
    const Step& of = *record.spec.step;
    const auto [step, first] =
        steps.emplace(std::tuple{of.job, of.attempt, of.number, step_part_of(record)}, record);
    host_usage[&step->second].push_back(record.usage.get());
    if (first || paused_s(record, facts.now_ms) > paused_s(step->second, facts.now_ms))
      step->second.attempts = only_pauses(record.attempts);  // as in batch_row()
    if (!first) add_record(record, &step->second);
    JobOptions options = step->second.spec.options;
    const uint32_t tasks = record.allocs.empty() ? 1 : std::max(record.allocs[0].tasks, 1u);
    options.tasks = tasks + (first ? 0 : options.tasks);
    step->second.spec.options = std::move(options);
  }
  std::vector<JobRow> rows;
  for (const Job& job : jobs) {
    const size_t own = rows.size();
    const auto add_part = [&](JobRow row) {
      row.job.state = state_of_part(row.job, job);
      rows.push_back(std::move(row));
    };
    rows.push_back({job, "", &facts});
    const bool has_script = job.start_ms != 0 && job.spec.options->launch != Launch::kHold &&
                            rows[own].het_offset == 0;
    if (has_script) add_part(batch_row(job, facts));
    Rare<Usage> of_steps;
    // A requeued job keeps the number of its previous attempt until it starts again.
    const bool started = job.start_ms != 0 && !is_waiting(job.state);
    for (auto at = started ? steps.lower_bound({job.id, 0, 0, -1}) : steps.end();
         at != steps.end() && at->second.spec.step->job == job.id; ++at) {
      Job& step = at->second;
      if (!is_step_of(step, job)) continue;
      restore_first_failure(job, &step);
      add_part(row_of_step(step, std::get<3>(at->first), rows[own]));
      rows.back().host_usage = host_usage[&step];
      derive_exit_code(step, &rows[own]);
      rows[own].has_steps = true;
      if (has_hosts(step.state))
        for (const Alloc& alloc : step.allocs) rows[own].held_by_steps.push_back(alloc);
      add_usage(step.usage, &of_steps);
    }
    rows[own].job.usage = total_usage(job, of_steps);
    if (has_script) rows[own + 1].job.usage = script_usage(job, of_steps);
  }
  return rows;
}

std::vector<JobRow> job_rows_of(const std::vector<Job>& jobs, const std::vector<Job>& records,
                                const Facts& facts) {
  std::vector<JobRow> rows;
  for (JobRow& row : rows_of(jobs, records, facts))
    if (row.step.empty()) rows.push_back(std::move(row));
  return rows;
}

void join_arrays(std::vector<Job>* jobs) {
  const auto add_indices = [](const Job& job, std::vector<uint32_t>* to) {
    if (job.indices.empty()) to->push_back(job.array_index);
    for (uint32_t i = job.indices_at; i < job.indices_at + job.tasks && i < job.indices->size();
         ++i)
      to->push_back(job.indices->at(i));
  };
  std::map<std::tuple<JobId, JobState, std::string, std::string, uint32_t>, size_t> first;
  std::map<size_t, std::vector<uint32_t>> joined;  // by place
  std::vector<Job> out;
  for (Job& job : *jobs) {
    if (job.array_id != 0 && is_waiting(job.state)) {
      // A task with several queues keeps the time limit of the one in which it has run.
      const uint32_t limit_s = waits_in_queues(job) ? job.spec.time_limit_s : 0;
      const auto [at, alone] = first.emplace(
          std::tuple{job.array_id, job.state, reason_word(job), queues_text(job), limit_s},
          out.size());
      if (!alone) {
        std::vector<uint32_t>& indices = joined[at->second];
        if (indices.empty()) add_indices(out[at->second], &indices);
        add_indices(job, &indices);
        out[at->second].tasks += job.tasks;
        continue;
      }
    }
    out.push_back(std::move(job));
  }
  for (auto& [place, indices] : joined) {
    std::sort(indices.begin(), indices.end());
    out[place].indices = TaskIndices(indices);
    out[place].indices_at = 0;
  }
  *jobs = std::move(out);
}

std::string indices_text(const JobRow& row) {
  const Job& job = row.job;
  if (job.array_id == 0) return "";
  if (job.tasks == 1) return absl::StrCat(job.array_index);
  std::string text = text_of(job.indices->part(job.indices_at, job.tasks, kShownRanges), job.tasks);
  if (row.facts->most_indices != 0 && text.size() > row.facts->most_indices)
    text = text.substr(0, text.rfind(',', row.facts->most_indices)) + ",...";
  if (job.spec.array_limit != 0) absl::StrAppend(&text, "%", job.spec.array_limit);
  return text;
}

std::string reason_text(const Job& job) {
  if (waits_for_queue_hosts(job))
    return "Nodes required for job are DOWN, DRAINED or reserved for jobs in higher priority "
           "partitions";
  if (job.state == JobState::kHeld && has_failed_prolog(job)) return "launch failed requeued held";
  return job.why == Why::kRequeuedHeld ? "job requeued in held state" : reason_word(job);
}

Place place_of(const Job& job) {
  const Step* const step = job.spec.step.get();
  if (step != nullptr) return {step->job, step->array_id, step->array_index};
  return {job.id, job.array_id, job.array_index};
}

std::string id_text(const JobRow& row) {
  const Place place = place_of(row.job);
  std::string end = row.step.empty() ? "" : "." + row.step;
  if (row.step_part >= 0) absl::StrAppend(&end, "+", row.step_part);
  if (row.het_job_id != 0) return absl::StrCat(row.het_job_id, "+", row.het_offset, end);
  if (place.array == 0) return absl::StrCat(place.job, end);
  if (row.job.tasks > 1 && row.step.empty())
    return absl::StrCat(place.array, "_[", indices_text(row), "]");
  return absl::StrCat(place.array, "_", place.index, end);
}

std::string het_ids_text(const JobRow& row) {
  if (row.het_job_id == 0) return "";
  if (row.het_size == 1) return absl::StrCat(row.het_job_id);
  return absl::StrCat(row.het_job_id, "-", row.het_job_id + row.het_size - 1);
}

uint32_t nodes_of(const Job& job) {
  return job.allocs.empty() ? std::max(job.spec.nodes, 1u)
                            : static_cast<uint32_t>(job.allocs.size());
}

uint32_t tasks_of(const Job& job) {
  uint32_t of_parts = 0;
  for (const JobPart& part : job.spec.options->parts) of_parts += std::max(part.tasks, part.nodes);
  if (of_parts != 0) return of_parts;
  return job.spec.options->tasks != 0 ? job.spec.options->tasks : nodes_of(job);
}

uint32_t requested_cpus(const Job& job) {
  if (fit::has_parts(job.spec) || job.spec.options->cpus_per_gpu != 0)
    return static_cast<uint32_t>(fit::totals_of(job.spec).cpus);
  return tasks_of(job) * std::max(job.spec.cpus, 1u);
}

uint32_t cpus_of(const Job& job) {
  const auto held = static_cast<uint32_t>(job.allocs.cpus());
  if (held != 0) return held;
  return std::max(requested_cpus(job), nodes_of(job) * job.spec.options->min_cpus);
}

uint64_t memory_mb_of(const Job& job) {
  const uint64_t held = job.allocs.memory_mb();
  if (held != 0) return held;
  if (fit::has_parts(job.spec) || job.spec.options->memory_per_gpu_mb != 0)
    return fit::totals_of(job.spec).memory_mb;
  const uint64_t of_cpu = job.spec.options->memory_per_cpu_mb;
  return of_cpu != 0 ? of_cpu * cpus_of(job) : job.spec.memory_mb * nodes_of(job);
}

std::vector<Gres> gres_of(const Job& job) {
  std::vector<Gres> all;
  const auto add = [&all](const std::vector<Gres>& some, uint32_t times) {
    for (const Gres& gres : some) {
      const auto same =
          std::find_if(all.begin(), all.end(), [&](const Gres& a) { return a.name == gres.name; });
      if (same == all.end())
        all.push_back({gres.name, gres.count * times});
      else
        same->count += gres.count * times;
    }
  };
  for (const Alloc& alloc : job.allocs) add(alloc.gres, 1);
  if (job.allocs.empty()) add(fit::totals_of(job.spec).gres, 1);
  return all;
}

std::string hosts_text(const Job& job) {
  std::vector<std::string> hosts;
  for (const Alloc& alloc : job.allocs)
    if (!alloc.host.empty()) hosts.push_back(alloc.host);  // see earlier_attempts()
  // Hosts in racks stay in the order of the ranks, as in SLURM_JOB_NODELIST.
  const auto has_location = [](const Alloc& alloc) { return !alloc.location.empty(); };
  if (std::none_of(job.allocs.begin(), job.allocs.end(), has_location))
    std::sort(hosts.begin(), hosts.end(), is_before);
  return fold(hosts);
}

std::string hosts_text(const Facts& facts, const Job& job) {
  if (!facts.sorting) return hosts_text(job);
  std::string first = "~";
  for (const Alloc& alloc : job.allocs)
    if (is_before(alloc.host, first)) first = alloc.host;
  return first;
}

int64_t elapsed_s(const Job& job, int64_t now_ms) {
  if (job.start_ms == 0 || is_waiting(job.state)) return 0;
  const int64_t end = job.end_ms != 0 ? job.end_ms : now_ms;
  return std::max<int64_t>(end / 1000 - job.start_ms / 1000 - paused_s(job, now_ms), 0);
}

int64_t preempt_time_ms(const Job& job) {
  return job.attempts->stop == StopCause::kPreempted ? job.attempts->stopping_ms : 0;
}

int64_t suspend_time_ms(const Job& job) {
  return is_paused(job) ? job.attempts->paused_at_ms : job.attempts->resumed_at_ms;
}

int64_t ran_before_suspension_s(const Job& job) {
  if (job.start_ms == 0) return 0;
  const int64_t span_s = suspend_time_ms(job) / 1000 - job.start_ms / 1000;
  return std::max<int64_t>(span_s - finished_pauses_s(job), 0);
}

uint32_t limit_s(const Job& job) {
  return job.spec.time_limit_s == kUnlimitedS ? 0 : job.spec.time_limit_s;
}

int64_t expected_end_ms(const Job& job) {
  if (is_ended(job.state)) return job.end_ms;
  const int64_t start = start_time_ms(job);
  const int64_t by_limit = start == 0 || limit_s(job) == 0
                               ? 0
                               : start + (int64_t{limit_s(job)} + finished_pauses_s(job)) * 1000;
  if (job.attempts->notice_s == 0 || preempt_time_ms(job) == 0) return by_limit;
  const int64_t by_notice = preempt_time_ms(job) + int64_t{job.attempts->notice_s} * 1000;
  return by_limit == 0 ? by_notice : std::min(by_limit, by_notice);
}

JobSpec largest_request(const Job& job) {
  return fit::has_parts(job.spec) ? fit::with_largest_part(job.spec) : job.spec;
}

uint64_t least_memory_mb(const Job& job) {
  const uint32_t of_cpu = job.spec.options->memory_per_cpu_mb;
  const uint64_t of_parts = fit::has_parts(job.spec) ? largest_request(job).memory_mb : 0;
  return of_parts != 0 ? of_parts : of_cpu != 0 ? of_cpu : job.spec.memory_mb;
}

uint32_t restarts_of(const Job& job) {
  return job.start_ms == 0 || job.starts == 0 ? job.starts : job.starts - 1u;
}

int64_t priority_of(const Job& job) {
  const bool was_held = job.state == JobState::kKilled && job.start_ms == 0 &&
                        job.eligible_ms == 0 && job.spec.dependencies.empty();
  return job.state == JobState::kHeld || was_held ? 0 : std::max(job.spec.priority, 1);
}

std::string dependency_text(const Job& job) {
  const bool never = job.why == Why::kNeverDependency;
  // A job that waits for something else has no open ones.
  const bool open = job.state == JobState::kHeld || job.why == Why::kDependency ||
                    job.why == Why::kNone || job.why == Why::kBegin;
  if (!never && !(is_waiting(job.state) && open)) return "";
  const auto append = [&](std::string* out, const Dependency& one) {
    absl::StrAppend(out, name_of(one.kind));
    if (one.job != 0) absl::StrAppend(out, ":", one.job);
    if (one.delay_s != 0) absl::StrAppend(out, "+", one.delay_s / 60);
    absl::StrAppend(out, never ? "(failed)" : "(unfulfilled)");
  };
  const char* const separator = job.spec.options->any_dependency ? "?" : ",";
  return never ? absl::StrJoin(failed_dependencies(job), separator, append)
               : absl::StrJoin(job.spec.dependencies, separator, append);
}

std::string file_text(const Job& job, File file) {
  if (file == kStdin && job.spec.stdin_path.empty()) return "/dev/null";
  const bool error = file == kStderr && !job.spec.stderr_path.empty();
  const std::string& opened = error ? job.stderr_file : job.stdout_file;
  if (file != kStdin && !opened.empty()) return opened;
  const std::string& asked = file == kStdin ? job.spec.stdin_path
                             : error        ? job.spec.stderr_path
                                            : job.spec.stdout_path;
  return asked.empty() || asked[0] == '/' ? asked : job.spec.work_dir + "/" + asked;
}

std::string group_name(uint32_t gid) {
  static auto* const mutex = new std::mutex;
  static auto* const known = new std::map<uint32_t, std::string>;
  {
    const std::lock_guard<std::mutex> lock(*mutex);
    if (const auto found = known->find(gid); found != known->end()) return found->second;
  }
  const std::string name = unix_group_name(gid).entry.value_or(absl::StrCat(gid));
  const std::lock_guard<std::mutex> lock(*mutex);
  return (*known)[gid] = name;
}

std::string group_text(const Job& job) { return group_name(job.spec.gid); }

std::string time_text(const Facts& facts, int64_t ms, const char* none) {
  if (ms == 0) return none;
  if (facts.sorting) return absl::StrCat(ms / 1000);
  const time_t seconds = ms / 1000, now = facts.now_ms / 1000;
  tm local{}, today{};
  ::localtime_r(&seconds, &local);
  ::localtime_r(&now, &today);
  if (facts.time_format == "relative") return relative_time(today, local);
  const bool own = !facts.time_format.empty() && facts.time_format != "standard";
  char text[256];
  return std::string(
      text, ::strftime(text, sizeof(text), own ? facts.time_format.c_str() : "%Y-%m-%dT%H:%M:%S",
                       &local));
}

std::string short_duration(const Facts& facts, int64_t s) {
  return facts.sorting ? absl::StrCat(s) : cli::clock_duration(s * 1000);
}

std::string long_duration(const Facts& facts, int64_t s) {
  if (facts.sorting) return absl::StrCat(s);
  return absl::StrCat(s >= 86400 ? absl::StrCat(s / 86400, "-") : "",
                      absl::StrFormat("%02d:%02d:%02d", s / 3600 % 24, s / 60 % 60, s % 60));
}

std::string size_text(const Facts& facts, uint64_t size, char unit) {
  constexpr std::string_view kUnits = "KMGTP";
  if (size == 0) return "0";
  size_t at = kUnits.find(unit);
  double number = static_cast<double>(size);
  const size_t wanted = facts.sorting ? 0 : kUnits.find(facts.unit);
  if (wanted != std::string_view::npos) {
    for (; at > wanted; --at) number *= 1024;
    for (; at < wanted; ++at) number /= 1024;
  } else if (facts.unit != '-') {
    for (; number >= 1024 && std::fmod(number, 512) == 0 && at + 1 < kUnits.size(); ++at)
      number /= 1024;
  }
  return absl::StrFormat("%.*f%c", number == std::floor(number) ? 0 : 2, number, kUnits[at]);
}

std::string or_null(const std::string& text) { return text.empty() ? "(null)" : text; }

std::string tres_text(const Facts& facts, uint64_t cpus, uint64_t mb, uint64_t nodes,
                      const std::vector<Gres>& gres, bool billing) {
  std::string out = absl::StrCat("cpu=", cpus);
  if (mb != 0) absl::StrAppend(&out, ",mem=", size_text(facts, mb, 'M'));
  if (nodes != 0) absl::StrAppend(&out, ",node=", nodes);
  if (billing) absl::StrAppend(&out, ",billing=", cpus);
  std::map<std::string, uint64_t> kinds;  // a type's count is also that of its kind
  for (const Gres& one : gres) {
    const size_t colon = one.name.find(':');
    kinds[one.name] += one.count;
    if (colon != std::string::npos) kinds[one.name.substr(0, colon)] += one.count;
  }
  for (const auto& [name, count] : kinds) absl::StrAppend(&out, ",gres/", name, "=", count);
  return out;
}

std::string job_tres_text(const Facts& facts, const Job& job, bool billing) {
  const uint64_t cpus = cpus_of(job), memory_mb = memory_mb_of(job);
  const std::vector<Gres> gres = gres_of(job);
  std::string text = tres_text(facts, cpus, memory_mb, nodes_of(job), gres, billing);
  const auto weights = facts.billing_weights.find(job.spec.queue);
  if (weights == facts.billing_weights.end()) return text;
  std::vector<Gres> charged = gres;
  const uint32_t ppm = fraction_ppm_in(job.allocs.empty() ? job.spec.gres.get() : job.allocs.front().gres);
  for (Gres& one : charged) one.fraction_ppm = is_gpu(one.name) ? ppm : 0;
  const Resources rates = BillingWeights::parse(weights->second)
                              .value_or(BillingWeights())
                              .of(cpus, memory_mb, nodes_of(job), charged);
  return absl::StrReplaceAll(text, {{absl::StrCat(",billing=", cpus),
                                     absl::StrCat(",billing=", rates[Resources::kBilling])}});
}

std::string qos_text(const Job& job) {
  return job.spec.options->qos.empty() ? kNormalQos : job.spec.options->qos;
}

std::string gres_text(const std::vector<Gres>& gres, const std::string& begin) {
  return absl::StrJoin(gres, ",", [&](std::string* out, const Gres& one) {
    absl::StrAppend(out, begin, one.name, ":", one.count);
  });
}

TaskUsage task_usage_of(const JobRow& step) {
  const Usage& all = step.job.usage;
  if (step.host_usage.empty())  // a batch script
    return {all.cpu_ms, all.cpu_ms, all.peak_memory_kb, all.peak_memory_kb, all.peak_memory_kb};
  const uint32_t tasks = std::max(tasks_of(step.job), 1u);
  uint64_t max_cpu_ms = 0, memory_kb = 0, max_memory_kb = 0;
  for (const Usage& host : step.host_usage) {
    max_cpu_ms = std::max(max_cpu_ms, host.cpu_ms);
    memory_kb += host.peak_memory_kb;
    max_memory_kb = std::max(max_memory_kb, peak_task_kb(host));
  }
  TaskUsage usage{all.cpu_ms / tasks, max_cpu_ms, memory_kb / tasks, max_memory_kb, memory_kb};
  if (tasks > step.host_usage.size()) usage.max_cpu_ms.reset();
  return usage;
}

std::string exit_text(const Job& job) {
  const int code = job.exit_signal != 0 || has_failed_prolog(job) ? 0 : job.exit_code;
  return absl::StrCat(code, ":", job.exit_signal);
}

}  // namespace xce::slurm
