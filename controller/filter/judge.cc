#include "controller/filter/judge.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "controller/filter/protocol.h"
#include "controller/state/operations/commands/control.h"
#include "controller/state/operations/commands/revival.h"
#include "controller/state/operations/jobs/attempts/recovery.h"
#include "model/fit/parts.h"
#include "model/types/job_queues.h"

namespace xce::service {
namespace {

bool is_final(const FilterVerdict& verdict) { return verdict.rejected || verdict.busy; }

// Limits the job's retries to the memory that the filter accepts, because larger hosts may join.
FilterVerdict judge_retries(const Request& request, JobId requeue_of, const RunFilter& run,
                            JobSpec* spec) {
  const uint64_t most_mb = request.largest_memory_mb != 0 ? request.largest_memory_mb
                                                          : std::numeric_limits<uint32_t>::max();
  Op largest = state::with_largest_retry_memory(*spec, most_mb);
  const uint64_t largest_mb = state::retry_memory_mb(std::get<JobSpec>(largest));
  FilterVerdict verdict;
  if (largest_mb > state::retry_memory_mb(*spec))
    verdict = run(submission_input(std::get<JobSpec>(largest), requeue_of, true), &largest);
  if (verdict.rejected)
    verdict.message =
        absl::StrCat("a retry could get ", largest_mb, " MiB of memory: ", verdict.message);
  const uint64_t accepted_mb = state::retry_memory_mb(std::get<JobSpec>(largest));
  state::set_retry_memory_limit(std::max<uint64_t>(std::min(largest_mb, accepted_mb), 1), spec);
  return verdict;
}

// The job as its user asked for it, but with the memory and the retries that the filter gave it.
JobSpec with_memory_of(const JobSpec& judged, JobSpec asked) {
  JobOptions options = asked.options;
  options.memory_per_cpu_mb = judged.options->memory_per_cpu_mb;
  options.all_memory = judged.options->all_memory;
  options.tasks = judged.options->tasks;
  options.tasks_per_host = judged.options->tasks_per_host;
  asked.options = std::move(options);
  asked.cpus = judged.cpus;
  asked.nodes = judged.nodes;
  asked.memory_mb = judged.memory_mb;
  asked.recovery = judged.recovery;
  return asked;
}

FilterVerdict judge_in_queue(const Request& request, JobId requeue_of, const RunFilter& run,
                             Op* op) {
  const JobSpec asked = std::get<JobSpec>(*op);
  FilterVerdict verdict = run(submission_input(std::get<JobSpec>(*op), requeue_of, false), op);
  JobSpec& spec = std::get<JobSpec>(*op);
  if (is_final(verdict) || spec.recovery->retry_memory_percent == 0) return verdict;
  // The filter would take its own changes for the user's request.
  JobSpec shown = with_memory_of(spec, asked);
  const FilterVerdict on_retries = judge_retries(request, requeue_of, run, &shown);
  spec.recovery = shown.recovery;
  return is_final(on_retries) ? on_retries : verdict;
}

bool differ_only_in_queue(const JobSpec& a, const JobSpec& b) {
  return submission_input(only_in_queue(a, ""), 0, false) ==
         submission_input(only_in_queue(b, ""), 0, false);
}

// The job with the queue and the parts of another one.
JobSpec with_parts_of(const JobSpec& other, JobSpec spec) {
  JobOptions options = spec.options;
  options.parts = other.options->parts;
  options.max_nodes = other.options->max_nodes;
  spec.options = std::move(options);
  spec.queue = other.queue;
  spec.nodes = other.nodes;
  return spec;
}

bool look_alike_to_filter(const JobSpec& a, const JobSpec& b) {
  return submission_input(a, 0, false) == submission_input(b, 0, false);
}

FilterVerdict refuse_part_queues(const std::string& cause) {
  return {true, false,
          absl::StrCat("the site's submit filter ", cause, "; use one queue for all parts")};
}

// Judges the parts in each queue as a job in that queue. Changes apply to the whole job, so all
// runs that make any must make the same ones.
FilterVerdict judge_part_queues(const Request& request, JobId requeue_of, const RunFilter& run,
                                Op* op) {
  const JobSpec asked = std::get<JobSpec>(*op);
  if (fit::queues_of_parts(asked).size() > kMaxJobQueues)
    return refuse_part_queues(absl::StrCat("checks at most ", kMaxJobQueues, " queues per job"));
  JobSpec result = asked;
  FilterVerdict first;  // that has a message
  for (const JobSpec& own : fit::split_by_queue(asked)) {
    Op one = own;
    FilterVerdict verdict = judge_in_queue(request, requeue_of, run, &one);
    if (is_final(verdict)) return verdict;
    if (first.message.empty()) first = std::move(verdict);
    const JobSpec& judged = std::get<JobSpec>(one);
    if (requeue_of != 0 || look_alike_to_filter(judged, own)) continue;
    if (!look_alike_to_filter(judged, with_parts_of(own, judged)))
      return refuse_part_queues("would change the parts in queue " + own.queue);
    JobSpec whole = with_parts_of(asked, judged);
    if (!look_alike_to_filter(result, asked) && !look_alike_to_filter(result, whole))
      return refuse_part_queues("would change the job differently for each queue");
    result = std::move(whole);
  }
  *op = std::move(result);
  return first;
}

// A filter may look only at the field `queue`, so it judges the job once for each queue. A new job
// keeps the queues for which the filter accepts it with the same changes as for the first of them.
FilterVerdict judge_job(const Request& request, JobId requeue_of, const RunFilter& run, Op* op) {
  if (const JobSpec& spec = std::get<JobSpec>(*op); spec.options->queues.empty()) {
    if (spec.options->parts.size() > fit::kMaxParts) return {};  // the state machine refuses it
    return fit::queues_of_parts(spec).empty() ? judge_in_queue(request, requeue_of, run, op)
                                              : judge_part_queues(request, requeue_of, run, op);
  }
  const JobSpec asked = std::get<JobSpec>(*op);
  if (asked.options->queues.size() > kMaxJobQueues) return {};  // the state machine refuses it
  FilterVerdict first;  // for the first queue that is kept, or else the first rejection
  std::vector<std::string> kept, left_out;
  for (const std::string& queue : asked.options->queues) {
    Op one = only_in_queue(asked, queue);
    FilterVerdict verdict = judge_in_queue(request, requeue_of, run, &one);
    if (verdict.busy || (verdict.rejected && requeue_of != 0)) return verdict;
    const JobSpec& judged = std::get<JobSpec>(one);
    if (verdict.rejected ||
        (!kept.empty() && !differ_only_in_queue(judged, std::get<JobSpec>(*op)))) {
      if (kept.empty() && left_out.empty()) first = std::move(verdict);
      left_out.push_back(queue);
      continue;
    }
    if (kept.empty()) {
      first = std::move(verdict);
      *op = judged;
    }
    kept.push_back(judged.queue);
    kept.insert(kept.end(), judged.options->queues.begin(), judged.options->queues.end());
  }
  if (kept.empty()) return first;
  set_queues(kept, &std::get<JobSpec>(*op));
  if (!left_out.empty())
    absl::StrAppend(&first.message, first.message.empty() ? "" : "; ",
                    "the site's submit filter keeps the job out of ",
                    absl::StrJoin(left_out, ", "));
  return first;
}

// Also once for each queue. A modification cannot be altered, so any rejection counts.
FilterVerdict judge_change(const Identity& who, const RunFilter& run, Op* op) {
  JobControl control = std::get<JobControl>(*op);
  std::vector<std::string> queues = control.modify.options->queues;
  if (queues.empty() || queues.size() > kMaxJobQueues) queues = {control.modify.queue};
  FilterVerdict verdict;
  for (size_t i = 0; i < queues.size() && !is_final(verdict); ++i) {
    control.modify.queue = queues[i];
    verdict = run(modification_input(who, control), op);
  }
  return verdict;
}

}  // namespace

FilterVerdict judge_request(Request* request, const RunFilter& run) {
  Op& op = std::get<Op>(request->what);
  if (std::holds_alternative<JobSpec>(op)) return judge_job(*request, 0, run, &op);
  const bool modifies = std::get<JobControl>(op).action == JobAction::kModify;
  FilterVerdict on_change;
  if (modifies || std::get<JobControl>(op).modify_mask != 0) {
    on_change = judge_change(*request->who, run, &op);
    if (is_final(on_change)) return on_change;
  }
  JobControl& control = std::get<JobControl>(op);
  state::set_retry_memory_limit(0, &control.modify);
  uint64_t limit_mb = 0;  // of retries: the lowest that the filter accepts for any of the tasks
  for (const Job& job : std::exchange(request->filter_jobs, {})) {
    JobSpec changed = job.spec;
    if (state::is_selected(control, job)) {
      changed = state::with_changes(job.spec, control.modify, control.modify_mask);
      if (state::changes_body(control)) changed.body = state::changed_body(*changed.body, control);
    }
    FilterVerdict verdict;
    if (Op copy = changed; !modifies) verdict = judge_job(*request, job.id, run, &copy);
    if (!is_final(verdict) && state::renews_retry_limit(control) &&
        state::is_selected(control, job) && changed.recovery->retry_memory_limit_mb != 0) {
      state::set_retry_memory_limit(0, &changed);
      verdict = judge_retries(*request, modifies ? 0 : job.id, run, &changed);
      const uint64_t accepted_mb = changed.recovery->retry_memory_limit_mb;
      limit_mb = limit_mb == 0 ? accepted_mb : std::min(limit_mb, accepted_mb);
    }
    if (verdict.rejected) verdict.message = absl::StrCat("job ", job.id, ": ", verdict.message);
    if (is_final(verdict)) return verdict;
  }
  state::set_retry_memory_limit(limit_mb, &control.modify);
  return modifies ? on_change : FilterVerdict();
}

}  // namespace xce::service
