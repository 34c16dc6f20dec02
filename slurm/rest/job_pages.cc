#include "slurm/rest/job_pages.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/text/labels.h"
#include "slurm/display/part_rows.h"
#include "slurm/display/show.h"

namespace xce::slurm::rest {
namespace {

constexpr uint32_t kPageJobs = 250;  // about 1 MiB of JSON
constexpr size_t kMaxNamedJobs = 1000;

using ListJobs = int (*)(xcecli_ctx_t, const JobFilter&, client::JobPage*, bool);

absl::StatusOr<client::JobPage> read_job_page(Call& call, ListJobs list, JobFilter filter) {
  filter.steps = Steps::kNone;
  filter.after_id = call.cursor.after;
  filter.limit = kPageJobs;
  return call.session().read<client::JobPage>(
      "cannot list jobs",
      [&](xcecli_ctx_t ctx, client::JobPage* page) { return list(ctx, filter, page, false); });
}

// Unfinished jobs are read first, so that a job that ends between the two reads is not missed.
absl::StatusOr<client::JobPage> page_of_all_jobs(Call& call, const JobSelection& selection) {
  JobFilter filter = selection.filter;
  filter.states = kAliveStates;
  ASSIGN_OR_RETURN(client::JobPage alive, read_job_page(call, client::jobs, filter));
  filter.states = 0;
  filter.since_ms = std::max<int64_t>(selection.ended_since_ms, 1);
  ASSIGN_OR_RETURN(client::JobPage ended, read_job_page(call, client::history, filter));
  if (ended.deleted_until_ms != 0 && call.cursor.after == 0)
    call.warn("the list may be incomplete: the history has deleted jobs of this period");

  client::JobPage page;  // ends where the first of the two does
  page.next_after_id = alive.next_after_id == 0 || ended.next_after_id == 0
                           ? std::max(alive.next_after_id, ended.next_after_id)
                           : std::min(alive.next_after_id, ended.next_after_id);
  std::map<JobId, Job*> newest;
  for (Job& job : alive.jobs) newest[job.id] = &job;
  for (Job& job : ended.jobs) newest[job.id] = &job;
  for (const auto& entry : newest) {
    if (page.next_after_id != 0 && entry.first > page.next_after_id) break;
    std::vector<Job> parts = shown_parts_of(*entry.second);  // filters apply to each part
    if (parts.empty()) page.jobs.push_back(std::move(*entry.second));
    for (Job& part : parts) page.jobs.push_back(std::move(part));
  }
  return page;
}

absl::StatusOr<client::JobPage> page_of_named_job(Call& call, const JobSelection& selection) {
  const StepRef& ref = selection.refs.at(call.cursor.ref);
  JobFilter filter = selection.filter;
  filter.states = 0;
  std::vector<std::string> missing;
  ASSIGN_OR_RETURN(const auto found, cli::resolve(call.session(), {ref.job}, &missing));
  if (found.size() == 1 && found[0].array) {
    filter.array_id = found[0].id;
    return read_job_page(call, client::jobs, filter);
  }
  client::JobPage page;
  RETURN_IF_ERROR(read_jobs(call.session(), filter, {ref}, false,
                            [&page](const Job& job) { page.jobs.push_back(job); }));
  return page;
}

// The controllers return the tasks of a record separately if they are asked for by ID.
absl::StatusOr<std::vector<Job>> next_tasks(Call& call) {
  Cursor& at = call.cursor;
  JobFilter filter;
  const JobId last = std::min(at.tasks_until, at.after + kPageJobs);
  for (JobId id = at.after + 1; id <= last; ++id) filter.ids.push_back(id);
  std::vector<Job> tasks;
  RETURN_IF_ERROR(call.session().all_jobs(filter, [&tasks](const Job& task) {
    tasks.push_back(task);
    return true;
  }));
  at.after = last;
  return tasks;
}

// Splits records into tasks until the page is full. A record that does not fit ends the page, and
// is left to next_tasks().
absl::Status split_into_tasks(Call& call, client::JobPage* page) {
  size_t tasks = 0;
  const auto overflows = [&tasks](const Job& job) {
    tasks += job.tasks - 1;
    return tasks > kPageJobs;
  };
  const auto large = std::find_if(page->jobs.begin(), page->jobs.end(), overflows);
  if (large != page->jobs.end()) {
    page->next_after_id = large->id;  // its first task is still part of this page
    call.cursor.tasks_until = large->id + large->tasks - 1;
    *large = part_of(*large, large->id, 1);
    page->jobs.erase(large + 1, page->jobs.end());
  }
  for (const Job& record : std::exchange(page->jobs, {})) {
    ASSIGN_OR_RETURN(const RecordTasks all, read_tasks(call.session(), record));
    for (size_t i = 0; i < all.size(); ++i) page->jobs.push_back(all.at(i));
  }
  std::sort(page->jobs.begin(), page->jobs.end(),
            [](const Job& a, const Job& b) { return a.id < b.id; });
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<StepRef>> parse_job_ids(Call& call, const std::string& text) {
  std::vector<StepRef> refs;
  size_t count = 0;
  // One at a time, because a short range can stand for a million tasks.
  for (size_t begin = 0; begin < text.size();) {
    const size_t mark = text.find_first_of(",[", begin);
    const bool has_range = mark != std::string::npos && text[mark] == '[';
    const size_t end =
        std::min(has_range ? text.find(',', text.find(']', mark)) : mark, text.size());
    auto some = parse_steps(text.substr(begin, end - begin));
    if (!some.ok()) return call.reject(absl::StrCat("invalid job ID: ", some.status().message()));
    for (StepRef& ref : *some) {
      count += ref.job.indices ? ref.job.indices->size() : 1;
      refs.push_back(std::move(ref));
    }
    if (count > kMaxNamedJobs) {
      return call.reject(absl::StrCat("too many job IDs: the limit is ", kMaxNamedJobs));
    }
    begin = end + 1;
  }
  if (refs.empty() && !text.empty()) return call.reject("invalid job ID: " + text);
  return refs;
}

absl::StatusOr<std::vector<Job>> next_job_page(Call& call, const JobSelection& selection) {
  Cursor& at = call.cursor;
  call.has_more = true;
  if (at.after < at.tasks_until) return next_tasks(call);
  ASSIGN_OR_RETURN(client::JobPage page, selection.refs.empty()
                                             ? page_of_all_jobs(call, selection)
                                             : page_of_named_job(call, selection));
  if (selection.each_task) RETURN_IF_ERROR(split_into_tasks(call, &page));
  if (page.next_after_id == 0) {
    at.after = at.tasks_until = 0;
    call.has_more = ++at.ref < selection.refs.size();
  } else {
    // Skips all tasks of the last record, which may be divided before the next page is read.
    const JobId last = page.jobs.empty() ? 0 : page.jobs.back().id + page.jobs.back().tasks - 1;
    at.after = std::max(page.next_after_id, last);
  }
  return std::move(page.jobs);
}

absl::StatusOr<std::vector<Job>> next_job_page_with_heir(Call& call,
                                                         const JobSelection& selection) {
  if (selection.refs.empty()) return next_job_page(call, selection);
  Cursor& at = call.cursor;
  if (at.after == 0) at.heir = at.heir_end = 0;
  ASSIGN_OR_RETURN(std::vector<Job> jobs, next_job_page(call, selection));
  const auto was_listed = [&at](const Job& job) {
    return job.id >= at.heir && job.id < at.heir_end;
  };
  jobs.erase(std::remove_if(jobs.begin(), jobs.end(), was_listed), jobs.end());
  // Tasks have consecutive IDs, so only the last array can continue on the next page.
  const JobId array = jobs.empty() || at.after == 0 ? 0 : jobs.back().array_id;
  const auto is_finished_first = [array](const Job& job) {
    return array != 0 && job.answers_for(array) && is_ended(job.state);
  };
  if (std::none_of(jobs.begin(), jobs.end(), is_finished_first)) return jobs;
  JobFilter filter = selection.filter;
  filter.array_id = array;
  filter.states = kAliveStates;
  filter.descending = true;
  filter.limit = 1;
  RETURN_IF_ERROR(call.session().all_jobs(filter, [&](const Job& last) {
    if (last.id <= at.after) return false;
    at.heir = last.id;
    at.heir_end = last.id + last.tasks;
    jobs.push_back(last);
    return false;
  }));
  return jobs;
}

}  // namespace xce::slurm::rest
