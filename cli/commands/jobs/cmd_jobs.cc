// xce jobs and xce job: what there is, and everything about one.
#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/admin/device_words.h"
#include "cli/commands/jobs/array_report.h"
#include "cli/commands/jobs/array_usage.h"
#include "cli/commands/jobs/failure_advice.h"
#include "cli/commands/jobs/job_attempts.h"
#include "cli/commands/jobs/job_gpu_usage.h"
#include "cli/commands/jobs/job_list.h"
#include "cli/commands/jobs/job_table.h"
#include "cli/commands/jobs/tagged_jobs.h"
#include "cli/suggestions.h"
#include "common/base/status_macros.h"
#include "frontend/session/caller.h"
#include "frontend/session/own_script.h"
#include "frontend/text/labels.h"
#include "model/fit/host_need.h"
#include "model/fit/parts.h"
#include "model/json/array_description.h"
#include "model/text/words.h"
#include "model/types/job_output.h"
#include "model/types/job_queues.h"
#include "model/types/pauses.h"
#include "submission/sheet/sheet_rows.h"

namespace xce::cli {
namespace {

constexpr uint64_t kTableRows = 50;

struct JobsOptions : JobSelection {
  bool all = false, steps = false;
};

// Such a filter is not limited to the last hour.
bool searches(const JobFilter& filter) {
  return !filter.name_contains.empty() || filter.submitted_since_ms != 0 ||
         filter.submitted_until_ms != 0 || !filter.tags.empty();
}

// Whether archived jobs may match. Compares the history with the list page by page, and stops at
// the first difference, so that it never scans a long history.
absl::StatusOr<bool> may_match_archived(Session& session, JobFilter filter) {
  filter.states = filter.states == 0 ? kEndedStates : filter.states & kEndedStates;
  if (filter.states == 0) return false;
  filter.descending = false;
  const auto read = [&](auto source) {
    return session.read<client::JobPage>(
        "cannot list jobs",
        [&](xcecli_ctx_t ctx, client::JobPage* to) { return source(ctx, filter, to, false); });
  };
  do {
    ASSIGN_OR_RETURN(const client::JobPage all, read(client::history));
    ASSIGN_OR_RETURN(const client::JobPage listed, read(client::jobs));
    if (all.next_after_id != 0 && all.next_after_id != listed.next_after_id) return true;
    std::set<JobId> ids;
    for (const Job& job : listed.jobs) ids.insert(job.id);
    for (const Job& job : all.jobs)
      if (ids.count(job.id) == 0) return true;
    filter.after_id = all.next_after_id;
  } while (filter.after_id != 0);
  return false;
}

void warn_of_archived_jobs(Session& session, const JobFilter& filter) {
  if (filter.tags.empty() && may_match_archived(session, filter).value_or(true))
    complain("archived jobs are not listed; use 'xce history' with the same filters to find them");
}

absl::StatusOr<int> run_jobs(const Context& context, const JobsOptions& options) {
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  JobFilter filter = for_caller(options.filter, context.connection);
  // Unless told otherwise the jobs alive, then those that ended in the last hour.
  const bool usual = filter.states == 0 && !options.all && options.refs.empty() &&
                     options.causes.empty() && !searches(filter);
  const uint64_t rows = options.limit.value_or(context.json ? 0 : kTableRows);
  if (options.recurring) {
    JobList list(context, rows, series_columns(), series_row);
    if (usual) filter.states = kAliveStates;
    RETURN_IF_ERROR(list.add(*session, filter, options, false));
    return list.finish();
  }
  if (!context.json && options.refs.empty() && options.causes.empty()) {
    if (!options.steps) filter.steps = Steps::kNone;
    ASSIGN_OR_RETURN(const JobTable jobs, read_job_table(*session, filter, usual, rows));
    print(jobs.table.render(terminal_width(), use_colour()));
    if (jobs.more)
      complain(absl::StrCat("only ", count_words(rows, "job is", "jobs are"),
                            " shown; use --limit 0 to show all"));
    if (jobs.table.rows() == 0) warn_of_unknown_names(*session, filter);
    if (jobs.table.rows() == 0 && searches(filter))
      complain(filter.tags.empty() ? "no job matches; to search archived jobs too, use 'xce history'"
                                   : "no job matches");
    else if (!usual && !jobs.more)
      warn_of_archived_jobs(*session, filter);
    return kOk;
  }
  ASSIGN_OR_RETURN(const int64_t now, session->now_ms());
  JobList list(context, rows, job_columns(), [&](const Job& job) { return job_row(job, now); });
  if (usual) filter.states = kAliveStates;
  RETURN_IF_ERROR(list.add(*session, filter, options, false));
  if (usual) {
    filter.states = kEndedStates;
    filter.since_ms = now - kRecentMs;
    RETURN_IF_ERROR(list.add(*session, filter, options, true));
  }
  ASSIGN_OR_RETURN(const int code, list.finish());
  if (!usual && options.refs.empty()) warn_of_archived_jobs(*session, filter);
  return code;
}

// ---- xce job ID ----

std::string why(const Job& job) {
  std::string reason = printable(readable_text(job.reason));
  if (needs_release(job)) {
    return absl::StrCat(reason.empty() ? "held" : reason, "; run 'xce release ", id_of(job),
                        "' to let it start");
  }
  if (job.state == JobState::kPending && reason.empty())
    return "the scheduler has not considered this job yet; many jobs may be ahead of it";
  return reason;
}

std::string quoted(const std::string& word) {
  if (!word.empty() && word.find_first_of(" \t\n'\"\\$`;&|<>()*?[]#~") == std::string::npos)
    return word;
  std::string out = "'";
  for (char c : word) {
    if (c == '\'') {
      out += "'\\''";
    } else {
      out += c;
    }
  }
  return out + "'";
}

std::string command_of(const JobSpec& spec) {
  if (spec.body == nullptr) return "";
  std::vector<std::string> words;
  if (!spec.body->script.empty())
    words.push_back(
        absl::StrCat("a script of ", count_words(spec.body->script.size(), "byte", "bytes")));
  for (const std::string& word : spec.body->args) words.push_back(quoted(word));
  return printable(absl::StrJoin(words, " "));
}

// "gpu:6 in total, 4 cpus per GPU".
std::string total_gpu_words(const JobOptions& options) {
  std::string words = gres_words(options.total_gpus) + " in total";
  if (options.cpus_per_gpu != 0)
    absl::StrAppend(&words, ", ", count_words(options.cpus_per_gpu, "cpu", "cpus"), " per GPU");
  if (options.memory_per_gpu_mb != 0)
    absl::StrAppend(&words, ", ", exact_memory_words(options.memory_per_gpu_mb), " memory per GPU");
  return words;
}

// "1 cpu, 200M memory on 1 host", "4 cpus, 8G memory and gpu:1 per host, on 2 hosts".
std::string request_words(const JobSpec& spec) {
  const JobOptions& options = spec.options;
  std::vector<std::string> parts, per_host;
  for (const JobSpec& part : fit::parts_of(spec)) {
    const std::string& features = part.options->features;
    parts.push_back(request_words(part) + (features.empty() ? "" : ", with features " + features) +
                    (part.queue == spec.queue ? "" : ", in queue " + printable(part.queue)));
  }
  if (!parts.empty()) return absl::StrJoin(parts, "; and ");
  const std::string cpus = count_words(spec.cpus, "cpu", "cpus");
  if (!options.total_gpus.empty()) parts.push_back(total_gpu_words(options));
  if (options.tasks == 0 && options.cpus_per_gpu == 0)
    per_host.push_back(count_words(std::max(spec.cpus, options.min_cpus), "cpu", "cpus"));
  if (options.tasks != 0)
    parts.push_back(absl::StrCat(count_words(options.tasks, "task", "tasks"), " with ", cpus,
                                 options.task_gres.empty() ? "" : ", ",
                                 gres_words(options.task_gres), " each"));
  if (options.tasks == 0 && !options.task_gres.empty())
    per_host.push_back(gres_words(options.task_gres));
  // The tasks may already account for this minimum, as with --ntasks-per-node.
  if (options.tasks != 0 &&
      uint64_t{options.min_cpus} * spec.nodes > uint64_t{spec.cpus} * options.tasks)
    per_host.push_back("at least " + count_words(options.min_cpus, "cpu", "cpus"));
  if (spec.memory_mb != 0) per_host.push_back(exact_memory_words(spec.memory_mb) + " memory");
  if (options.all_memory) per_host.emplace_back("all memory");
  if (!spec.gres.empty()) per_host.push_back(gres_words(spec.gres));
  const bool several =
      std::max({spec.nodes, options.max_nodes, options.tasks}) > 1 || !options.total_gpus.empty();
  if (several && per_host.size() > 1) {
    per_host[per_host.size() - 2] += " and " + per_host.back();
    per_host.pop_back();
  }
  if (!per_host.empty())
    parts.push_back(absl::StrJoin(per_host, ", ") + (several ? " per host" : ""));
  if (options.memory_per_cpu_mb != 0)
    parts.push_back(exact_memory_words(options.memory_per_cpu_mb) + " memory per CPU");
  return absl::StrCat(absl::StrJoin(parts, ", "), several ? ", on " : " on ",
                      options.max_nodes > spec.nodes
                          ? absl::StrCat(spec.nodes, " to ", options.max_nodes, " hosts")
                          : count_words(spec.nodes, "host", "hosts"),
                      spec.exclusive ? ", exclusively" : "");
}

std::string rack_words(const JobOptions& options) {
  std::vector<std::string> parts;
  if (options.segment != 0)
    parts.push_back("segments of " + count_words(options.segment, "host", "hosts"));
  if (options.spread_segments) parts.emplace_back("one segment per rack");
  if (options.consolidate_segments) parts.emplace_back("all in one group of racks");
  if (options.max_racks != 0)
    parts.push_back("at most " + count_words(options.max_racks, "rack", "racks"));
  if (options.max_racks_wait_s != 0)
    parts.push_back("any racks after " + clock_duration(int64_t{options.max_racks_wait_s} * 1000));
  if (options.exclusive_racks) parts.emplace_back("not shared with other jobs");
  return absl::StrJoin(parts, ", ");
}

// "spine1/rack7 (16), spine1/rack8 (2)", in the order of the ranks. "" if no host has a location.
std::string location_words(const Allocation& allocs) {
  std::vector<std::pair<std::string, size_t>> runs;
  for (const Alloc& alloc : allocs) {
    if (runs.empty() || runs.back().first != alloc.location.get())
      runs.emplace_back(alloc.location.get(), 0);
    ++runs.back().second;
  }
  if (runs.size() == 1) return runs[0].first;
  return absl::StrJoin(runs, ", ", [](std::string* out, const auto& run) {
    absl::StrAppend(out, run.first.empty() ? "no location" : run.first, " (", run.second, ")");
  });
}

void add_request(const JobSpec& spec, Sheet* sheet) {
  const JobOptions& options = spec.options;
  sheet->line("Asks for", printable(request_words(spec)));
  sheet->line("Tags", printable(absl::StrJoin(options.tags, ", ")));
  sheet->line("Snapshot", printable(options.snapshot));
  sheet->line("Features", printable(options.features));
  sheet->line("On", printable(options.wanted_hosts));
  sheet->line("Not on", printable(options.refused_hosts));
  sheet->line("Racks", rack_words(options));
  sheet->line("Licenses", printable(gres_words(options.licenses)));
  sheet->line("Reservation", printable(options.reservation));
  sheet->line("Image", printable(options.container_image));
  sheet->line("Container", printable(options.container_name));
  sheet->line("Mounts", printable(absl::StrJoin(options.container_mounts, ",")));
  sheet->line("Schedule", printable(options.calendar));
  sheet->line("Mail to", printable(options.mail));
  sheet->line("Webhook", printable(options.webhook));
  if (options.begin_ms != 0 && options.calendar.empty())
    sheet->line("Not before", local_time(options.begin_ms));
  std::string limit =
      spec.time_limit_s == 0 ? "none" : clock_duration(int64_t{spec.time_limit_s} * 1000);
  if (spec.warn_signal != 0)
    absl::StrAppend(&limit, ", ", signal_name(spec.warn_signal), " ",
                    typed_duration(spec.warn_before_s), " before");
  sheet->line("Time limit", limit);
  sheet->line("Priority", absl::StrCat(spec.priority));
  add_recovery_options(spec, sheet);
  sheet->line("Depends on",
              absl::StrJoin(spec.dependencies, ", ", [](std::string* out, const Dependency& one) {
                absl::StrAppend(out, name_of(one.kind));
                if (one.job != 0) absl::StrAppend(out, " ", one.job);
              }));
}

void add_timeline(const Job& job, int64_t now_ms, Sheet* sheet) {
  const auto at = [&](int64_t ms) {
    return absl::StrCat(local_time(ms), " (", relative_time(now_ms, ms), ")");
  };
  sheet->line("Submitted", at(job.submit_ms));
  if (job.eligible_ms > job.submit_ms + 1000) sheet->line("Eligible", at(job.eligible_ms));
  if (job.estimated_start_ms > now_ms) {
    sheet->line("Starts",
                absl::StrCat("at about ", local_time(job.estimated_start_ms), " (",
                             relative_time(now_ms, job.estimated_start_ms),
                             "), estimated from other jobs' time limits and past run times"));
  }
  if (job.start_ms != 0) {
    const int64_t since = job.eligible_ms != 0 ? job.eligible_ms : job.submit_ms;
    sheet->line(
        "Started",
        absl::StrCat(at(job.start_ms), ", after waiting ", long_duration(job.start_ms - since),
                     job.starts > 1 ? absl::StrCat(", start number ", job.starts) : ""));
  }
  if (const int64_t pause_s = paused_s(job, now_ms); pause_s != 0) {
    sheet->line("Suspended", absl::StrCat("for ", long_duration(pause_s * 1000),
                                          ", which does not count as run time"));
  }
  if (job.end_ms != 0) {
    const int64_t ran = run_ms(job, now_ms);
    sheet->line("Ended", absl::StrCat(at(job.end_ms), ran < 0 ? ", never started"
                                                              : ", after " + long_duration(ran)));
  }
}

// The variables that a task gets from its sample sheet.
std::string row_words(const Job& task) {
  std::vector<std::string> words;
  for (const std::string& entry :
       with_own_row({std::string(sheet_in(task.spec.body->env))}, task.array_index))
    if (const size_t equals = entry.find('='); equals != std::string::npos)
      words.push_back(entry.substr(0, equals + 1) + quoted(entry.substr(equals + 1)));
  return printable(absl::StrJoin(words, " "));
}

std::string sheet_of(const Job& job, int64_t now_ms) {
  Sheet sheet(absl::StrCat(paint(absl::StrCat("Job ", id_of(job)), Colour::kBold, use_colour()),
                           " ", printable(job.spec.name)));
  std::string state = paint(name_of(job.state), colour_of(job.state), use_colour());
  if (!is_ended(job.state) && job.desired == Desired::kKill)
    absl::StrAppend(&state, is_completing(job) ? " (epilog)" : " (being killed)");
  if (job.desired == Desired::kSuspend && job.state == JobState::kRunning)
    absl::StrAppend(&state, " (being suspended)");
  sheet.line("State", state);
  sheet.line(is_ended(job.state) ? "Outcome" : "Why", why(job));
  // Nobody knows how a lost job ended.
  if (is_ended(job.state) && job.start_ms != 0 && job.state != JobState::kLost)
    sheet.line("Exit code", exit_code_words(job.exit_code, job.exit_signal));
  add_first_failure(job, &sheet);
  if (job.array_id != 0) {
    sheet.line("Array", absl::StrCat("task ", job.array_index, " of array ", job.array_id, " (job ",
                                     job.id, ")"));
  }
  if (job.spec.step != nullptr)
    sheet.line("Inside",
               absl::StrCat("job ", job.spec.step->job, " (this step ends when that job ends)"));
  if (job.spec.body != nullptr && !job.spec.options->sheet_columns.empty())
    sheet.line("Row", row_words(job));
  sheet.line("User", printable(job.spec.user));
  sheet.line("Queue", printable(queues_text(job)));
  sheet.line("Account", printable(job.spec.account.get()));
  sheet.line("QOS", printable(job.spec.options->qos));
  sheet.line("Hosts", printable(hosts_of(job)));
  if (job.attempts->port != 0) sheet.line("Port", absl::StrCat(job.attempts->port));
  sheet.line("Service", printable(job.spec.options->service));
  sheet.line("Location", printable(location_words(job.allocs)));
  for (const Alloc& alloc : job.allocs) {
    if (!alloc.gres.empty())
      sheet.line("Has", printable(absl::StrCat(gres_words(alloc.gres), " on ", alloc.host)));
    add_gpu_identities(alloc, &sheet);
  }
  add_timeline(job, now_ms, &sheet);
  if (job.usage->wall_ms != 0 || job.usage->cpu_ms != 0 || job.usage->peak_memory_kb != 0) {
    sheet.line(
        "Used",
        absl::StrCat(long_duration(static_cast<int64_t>(job.usage->cpu_ms)), " CPU time, ",
                     memory_words((job.usage->peak_memory_kb + 1023) / 1024), " peak memory"));
  }
  add_gpu_usage(job, &sheet);
  add_progress(job, now_ms, &sheet);
  add_request(job.spec, &sheet);
  if (const uint64_t memory_mb = job.allocs.memory_mb();
      memory_mb != 0 && job.spec.step == nullptr && fit::host_need_of(job.spec, 1).default_memory &&
      !fit::has_parts(job.spec))
    sheet.line("Memory", exact_memory_words(memory_mb) + " in all, by default");
  sheet.line("Runs", job.deleted == DeletedPart::kBody ? "(deleted from the history)"
                                                       : command_of(job.spec));
  sheet.line("In", printable(job.spec.work_dir));
  const auto opened = [](const std::string& file, const std::string& asked) {
    return printable(file.empty() ? asked : file);
  };
  const OutputPlace place = output_place(job);
  const std::string output = opened(place.host ? *place.stdout_file : "", job.spec.stdout_path);
  const std::string errors = opened(place.host ? *place.stderr_file : "", job.spec.stderr_path);
  sheet.line("Output", output);
  if (errors != output) sheet.line("Errors to", errors);
  if (job.spec.submit_key.rfind("xce-", 0) != 0)  // libxce's own say nothing to people
    sheet.line("Submit key", printable(job.spec.submit_key));
  sheet.line("Comment", printable(job.spec.comment.get()));
  return sheet.text();
}

struct InState {                  // an array's tasks in one state
  std::vector<uint32_t> indices;  // of very many ranges only the first few are known
  uint32_t tasks = 0;

  void add(const Job& row) {
    tasks += row.tasks;
    for (const uint32_t index : task_indices_of(row)) indices.push_back(index);
  }
  std::string text() const { return indices_text(indices, tasks, indices.size()); }
};

absl::StatusOr<Job> job_in_full(Session& session, JobId id) {
  auto page = session.read<client::JobPage>(
      absl::StrCat("cannot read job ", id),
      [id](xcecli_ctx_t ctx, client::JobPage* to) { return client::job(ctx, id, to); });
  if (absl::IsNotFound(page.status()) || (page.ok() && page->jobs.empty()))
    return no_visible_job(session, absl::StrCat(id));
  if (!page.ok()) return page.status();
  add_own_stop(&page->jobs.front());
  return std::move(page->jobs[0]);
}

// A step on several hosts is listed like an array, with one row per host.
absl::StatusOr<int> show_step(Session& session, const Job& first, int64_t now_ms) {
  Table hosts({{"ID"}, {"HOST"}, {"STATE"}, {"OUTCOME"}});
  JobFilter filter;
  filter.array_id = first.array_id;
  RETURN_IF_ERROR(session.all_jobs(filter, [&](const Job& row) {
    hosts.add_row(
        {id_of(row), hosts_of(row), Cell(name_of(row.state), colour_of(row.state)), why(row)});
    return true;
  }));
  const Step& step = *first.spec.step;
  Sheet sheet(absl::StrCat(
      paint(absl::StrCat("Step ", step.number, " of job ", step.job), Colour::kBold, use_colour()),
      " ", printable(first.spec.name)));
  sheet.line("User", printable(first.spec.user));
  sheet.line("Submitted", absl::StrCat(local_time(first.submit_ms), " (",
                                       relative_time(now_ms, first.submit_ms), ")"));
  sheet.line("Runs", command_of(first.spec));
  sheet.line("In", printable(first.spec.work_dir));
  print(absl::StrCat(sheet.text(), "\n", hosts.render(terminal_width(), use_colour()),
                     "Show one host: xce job ", id_of(first), "\n"));
  return kOk;
}

absl::StatusOr<int> show_array(const Context& context, Session& session, const Job& first,
                               int64_t now_ms) {
  std::map<JobState, InState> states;
  ArrayDescription array;
  JobFilter filter;
  filter.array_id = first.array_id;
  RETURN_IF_ERROR(session.all_jobs(filter, [&](const Job& row) {
    array.add(row);
    states[row.state].add(row);
    return true;
  }));
  Json json = array.json();
  if (context.json) {
    for (const auto& [state, all] : states) json["indices"][name_of(state)] = all.text();
    json["first_task"] = json_of(first, true);
    print_json(json);
    return kOk;
  }
  Sheet sheet(
      absl::StrCat(paint(absl::StrCat("Job array ", first.array_id), Colour::kBold, use_colour()),
                   " ", printable(first.spec.name)));
  std::string limit;
  if (first.spec.array_limit != 0)
    limit = absl::StrCat(", at most ", first.spec.array_limit, " at once");
  sheet.line("Tasks", absl::StrCat(json["tasks"].get<uint64_t>(), limit));
  for (const auto& [state, all] : states) {
    const std::string word = name_of(state);
    sheet.line(paint(word, colour_of(state), use_colour()) +
                   std::string(word.size() < 12 && use_colour() ? 12 - word.size() : 0, ' '),
               absl::StrCat(all.tasks, " (", all.text(), ")"));
  }
  sheet.line("User", printable(first.spec.user));
  sheet.line("Queue", printable(queues_text(first)));
  sheet.line("Submitted", absl::StrCat(local_time(first.submit_ms), " (",
                                       relative_time(now_ms, first.submit_ms), ")"));
  if (is_waiting(first.state)) sheet.line("Why", why(first));
  sheet.line("Variables", printable(absl::StrJoin(first.spec.options->sheet_columns, ", ")));
  add_request(first.spec, &sheet);
  sheet.line("Runs", command_of(first.spec));
  sheet.line("In", printable(first.spec.work_dir));
  const std::string table = failures_table(first.array_id, array.failures());
  print(absl::StrCat(sheet.text(), table.empty() ? "" : "\n", table, "Show one task: xce job ", id_of(first),
                     "   List all: xce jobs ", first.array_id, "\n"));
  return kOk;
}

struct ShownJob {
  std::optional<JobRef> ref;
  std::vector<std::string> tags;
  bool usage = false;
};

absl::StatusOr<int> run_job(const Context& context, const ShownJob& shown) {
  if (!shown.ref && shown.tags.empty())
    return absl::InvalidArgumentError("ID is missing: a job, an array, or a task (17[3])");
  if (shown.ref && !shown.tags.empty())
    return absl::InvalidArgumentError("specify one job ID, or --usage with --tag");
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  if (shown.usage) {
    ASSIGN_OR_RETURN(const auto named,
                     shown.ref ? resolve_all(*session, {*shown.ref})
                               : resolve_tags(*session, context.connection, shown.tags));
    return show_usage_of_tasks(context, *session, named);
  }
  const JobRef& ref = *shown.ref;
  uint64_t id = ref.id;
  if (ref.indices.has_value()) {
    ASSIGN_OR_RETURN(const auto task, resolve_one(*session, ref));
    id = task.id;
  }
  ASSIGN_OR_RETURN(const auto job, job_in_full(*session, id));
  ASSIGN_OR_RETURN(const auto now, session->now_ms());
  if (job.array_id == ref.id && !ref.indices.has_value())
    return job.spec.step != nullptr && !context.json ? show_step(*session, job, now)
                                                     : show_array(context, *session, job, now);
  if (context.json) {
    print_json(json_of(job, true));
    return kOk;
  }
  ASSIGN_OR_RETURN(const std::string steps, steps_table(*session, job, now));
  print(sheet_of(job, now) + attempts_table(job, now) + steps);
  // A script that searches the standard output for a state must not find the job's own output.
  write_all(STDERR_FILENO, failure_advice(context.connection, job));
  return kOk;
}

}  // namespace

void register_jobs(Registry* registry) {
  auto [jobs, options] = registry->add_with<JobsOptions>(
      "jobs", "list running and pending jobs, and those that finished in the last hour",
      "  xce jobs                          at most 50 rows\n"
      "  xce jobs --all --limit 0          include older jobs; see also 'xce history'\n"
      "  xce jobs -s failed,timeout        jobs in these states, unless archived\n"
      "  xce jobs -u ada -q night          one user's jobs in one queue\n"
      "  xce jobs --name-contains llama --submitted-since yesterday\n"
      "  xce jobs 20 --cause memory        the tasks of an array that ran out of memory\n"
      "  xce jobs 17 20[0-4]               specific jobs, one row per array task\n"
      "  xce jobs --output json            JSON, with no row limit by default",
      run_jobs);
  add_selection(jobs.app, &options, {});
  jobs.app->add_flag("-a,--all", options.all,
                     "include older finished jobs that are not archived yet; 'xce history' also lists archived ones");
  jobs.app->add_flag("--recurring", options.recurring,
                     "list the recurring jobs, with their schedules");
  jobs.app->add_flag("--steps", options.steps,
                     "also list job steps (always included in JSON output)");

  auto [job, shown] = registry->add_with<ShownJob>(
      "job", "show a job's details, including why it is pending or how it ended",
      "  xce job 17       a job, or the summary of an array\n"
      "  xce job 20[3]    a task of an array",
      run_job);
  add_parsed(job.app, "ID", &shown.ref, parse_job_ref, "a job, an array, or a task (17[3])", "");
  CLI::Option* const usage =
      job.app->add_flag("--usage", shown.usage,
                        "show the peak memory, run time and CPU time over the tasks of an array");
  add_tag_option(job.app, &shown.tags, "with --usage: over your jobs with this tag")->needs(usage);
}

}  // namespace xce::cli
